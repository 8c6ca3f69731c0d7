// Tells the modules that exchange files (cluster/files) which other nodes there are.
#pragma once

#include "cluster/files/file_repair.h"
#include "store/files/full_disk.h"

// The context of both functions is the struct member. Any thread may call them.
file_peers_finder member_file_peers;
witness_finder member_find_witness;
