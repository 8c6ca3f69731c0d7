// `herald post --attach`: uploads files, and posts one message with them.
#pragma once

#include "cli/args.h"

// Prints the cause unless it returns EXIT_DONE. Unless the message may have been posted, a failure deletes the uploads.
enum exits attach_post(struct args *args);
