// Asking a server on its own machine, as its user or root: no token is needed.
//
//   {"command":"token_add","label":"laptop"} ──►      ◄── {"ok":true,"id":...,"token":"herald_..."}
#pragma once

#include "base/buf.h"
#include "cli/connect/target.h"
#include "cli/say.h"
#include "wire/control_socket.h"
#include "wire/value.h"

#define CONTROL_ANSWER_MOST (20u << 20) // bytes

// Returns true if this machine has the installed service, whose socket this user cannot open.
bool control_needs_sudo(void);
bool control_is_stopped(
    int number); // Returns true if this errno of a failed connection means that no server runs.
// Prints the cause and the remedy for the errno of a failed connection, and returns the exit status.
enum exits control_say_unreachable(const struct args *args, int number);

// The line that makes an admin token, as it is to be typed: `here`, or on another machine that has a server.
const char *control_token(bool here);

// "WHY: herald WORDS", for the same server as this command's, and for root if that is who typed this one.
void control_hint(const struct args *args, const char *why, const char *words);

// A parsed response, with the memory that it points into. Start with all zeros.
struct control_response {
    struct parser *parser;
    struct buf text;
    const struct value *value;
    bool is_read; // The caller sets this if the request has no effect, so that its outcome is never unknown.
};
// Sends `line`, a JSON object without its closing brace, and parses the response. Prints the cause if no response
// arrives, if the server refuses the command, or if the server is too old.
enum exits control_request(const struct args *args, struct buf *line, struct control_response *response);
// Like control_request, for a command without parameters.
enum exits control_command(const struct args *args, const char *command, struct control_response *response);
// Sends a JSON command that has no effect and a short response, and prints nothing. Returns 0 also for a refusal. Otherwise it
// returns -1 with `err`, and sets *unreachable to the errno of a failed connection, or to 0.
int control_try(const struct args *args, const char *line, struct control_response *response,
                int *unreachable, struct err *err);
void control_response_fini(struct control_response *response);

// Returns false after it has printed that the server of this response is too old.
bool control_accept_version(const struct value *response);

// These two are for several commands on one connection, and print nothing. control_connect returns the socket, or -1
// and sets errno. control_exchange sends a complete line, and leaves response->value NULL if no valid response arrives.
int control_connect(const struct args *args);
void control_exchange(const struct args *args, int fd, struct str line, struct control_response *response);
