// Asking a server on its own machine, as its user or root: no token is needed.
//
//   {"command":"token_add","label":"backup"} ──►      ◄── {"ok":true,"id":...,"token":"herald_..."}
#pragma once

#include "base/buf.h"
#include "cli/args.h"
#include "cli/say.h"

#define CONTROL_ANSWER_MOST (20u << 20) // bytes

// The line that makes an admin token, as it is to be typed: `here`, or on another machine that has a server.
const char *control_token(bool here);

// "WHY: herald WORDS", for the same server as this command's, and for root if that is who typed this one.
void control_hint(const struct args *args, const char *why, const char *words);

// `line`: an object but for its end. What is wrong with asking is said, and what the answer says is the caller's.
enum exits control_ask(const struct args *args, struct buf *line, struct buf *answer);
