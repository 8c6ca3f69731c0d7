// Where a password comes from: it is given, in a file, a line of standard input, or asked for.
#pragma once

#include "cli/args.h"
#include "cli/say.h"

// Settles password->text. `option`: "--password"; `question`: what to ask with; `twice`: it is a new one.
// False: it was said what is wrong.
bool password_settle(struct args_password *password, const char *option, const char *question, bool twice);
// Asks for it at the terminal, as `twice` again. -1: it was said what is wrong.
int password_ask(const char *option, const char *question, bool twice, struct buf *answer);
// A file that holds one line, which nobody else can read; `what` names it. -1: it was said what is wrong.
int password_file(const char *path, const char *what, struct buf *line);

// Returns true if the process runs in the foreground of a terminal, where a prompt does not stop it.
bool password_can_prompt(void);
// Asks at the process's terminal, whatever its standard input is, without echo. The answer has no newline.
// -1: there is no terminal (then `instead` is what to use), or the user gave up. It is then as it was.
int prompt_secret(const char *question, const char *instead, struct buf *answer, struct err *err);
