// Decides which server a command uses, over which channel, and as whom. docs/reference/command-line.md has the rules for users.
//
//   the row's `needs` ─┐
//   arguments ─────────┼─► target_choose ─► struct target ─► route.h, api.h or control.h connect to it
//   probes ────────────┘   (pure)           (constant)
//
// The first server and the first identity that are present count. Nothing here or later tries the next one after a failure.
//
//      The server                                   The identity
//   1  --server and its relatives, or --data        --user, a password or --token-file
//   2  HERALD_SERVERS                               the control socket, with --data
//   3  HERALD_DATA                                  HERALD_TOKEN
//   4  the default data directory, if it has a      the user of the saved login, at that login's server, unless the
//      server's data and the command is an admin's  command can use the control socket
//   5  the server of the saved login                the saved token
//   6  127.0.0.1                                    the control socket of a data directory
//   7                                               the account that the command names, or nobody
//
// `logout` without a user skips 2 to 4. The table in target.c says which identities each kind of command accepts.
#pragma once

#include "cli/connect/addresses.h"
#include "cli/local/access_token.h"

// What `herald login --save` has saved last. `user` is NULL if there is no saved login.
struct saved_login {
    const char *user;
    const char *servers;   // in the form of HERALD_SERVERS
    const char *directory; // the data directory that led to the servers, or NULL
    struct security security;
};

// What the command finds outside its arguments. An empty variable counts as unset, and is NULL here.
struct probes {
    const char *servers, *data; // HERALD_SERVERS and HERALD_DATA
    const char *misspelled;     // NAME=VALUE of a variable whose name is one edit away from theirs
    enum default_token token;
    const char *default_directory; // NULL if it is unknown, and `directory_failure` then says why
    const char *directory_failure;
    bool has_default_data; // A server has used the default directory.
    struct saved_login login;
    bool is_login_directory; // login.directory is that of --data, else of HERALD_DATA, else the default.
};

enum target_source {
    SOURCE_OPTION, // --server, -rh, -rp, --numport or --discover
    SOURCE_DATA_OPTION,
    SOURCE_VARIABLE,
    SOURCE_DATA_VARIABLE,
    SOURCE_DEFAULT_DIRECTORY, // From here on, the command has named no server.
    SOURCE_SAVED_LOGIN,
    SOURCE_DEFAULT_ADDRESS,
};

enum target_channel {
    CHANNEL_STREAM, // the TCP protocol, or HTTP if a URL leads to no usable port (route.h)
    CHANNEL_HTTP,
    CHANNEL_SOCKET, // the control socket of `directory`
    CHANNEL_FILES,  // the files in `directory`, whose server is stopped
};

enum target_identity {
    AS_NOBODY,
    AS_USER,        // `user`, with a given, saved or typed password
    AS_OWNER,       // the account in the first argument, with a given or typed password
    AS_TOKEN,       // --token-file, or else HERALD_TOKEN, or else the saved token
    AS_LOCAL_ADMIN, // whoever can open the control socket
};

// The parts of an open server that need no credentials.
enum { PUBLIC_DIRECTORY = 1, PUBLIC_METRICS = 2 };

// The strings point into the arguments and the probes.
struct target {
    enum target_source source;
    enum target_channel channel;
    const char *directory;    // the data directory that names the server, or NULL
    struct addresses servers; // It is empty with `directory` or --discover.
    bool finds_ports;         // The stream ports of servers.urls are still to be asked for.
    const char *doubtful_url; // one of servers.urls that may be a misplaced password, or NULL
    bool one_node;            // The command must not fail over to another node of the cluster.
    bool has_default_data;    // The default data directory outranks a saved login for an admin's commands.
    struct security security;

    enum target_identity identity;
    const char *user; // --user, or the user of the saved login, or NULL
    // If the server makes this part public, AS_LOCAL_ADMIN stays anonymous. A script then copies no more than visitors see.
    unsigned stays_anonymous;
    bool guards_token;         // The saved token names no server, and an option may lead to somebody else's.
    bool accepts_admin;        // The control socket would make the command an admin's.
    bool accepts_app_password; // The server refuses app passwords for anything but messaging.
};

// The refusal for a server beyond loopback, if `guards_token` is set.
#define TARGET_FOREIGN_TOKEN                                                                                 \
    "%.80s: the saved token may be another server's; add --token-file ~/.config/herald/token or -u USER"

bool target_is_anonymous(const struct target *target); // Returns true unless `user` names an account.

// Returns -1 with the cause and the remedy in `err` if the inputs contradict each other or an address is refused.
int target_choose(struct target *target, const struct args *args, const struct probes *probes,
                  struct err *err);
