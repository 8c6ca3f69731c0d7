// The name and the limits of the control socket, on which the server and `herald` must agree.
#pragma once

#define CONTROL_FILE          "control.sock" // in the data directory
#define CONTROL_LINE_MOST     4096u          // bytes of a command, with its newline
#define CONTROL_PLAN_LINE_MAX 16384u         // bytes of a command that plans an entry of a site file
