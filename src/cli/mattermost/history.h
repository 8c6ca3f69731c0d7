// `herald message import` writes the history of Mattermost's bulk export into a stopped server's database. See job.h.
#pragma once

#include "cli/args.h"

enum exits history_import_run(struct args *args);
