// `herald cluster reset` sets a stopped server's data aside, so that the machine can join a cluster or restore a backup.
#pragma once

#include "cli/args.h"

enum exits cluster_reset_run(struct args *args);
