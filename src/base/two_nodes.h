// Describes the risk of a cluster with two nodes. The list of problems and `herald cluster` use the same words.
#pragma once

#include "base/problem_list.h"
#include "base/text.h"

// Writes the risk and returns its remedy. `sole_voter` is the name of the only voter, or empty if both nodes vote.
const char *two_nodes_risk(struct str sole_voter, char risk[LISTED_TEXT_SIZE]);
