// What the files of the control socket share. Everything here runs on the main thread.
#pragma once

#include "base/buf.h"
#include "store/store.h"
#include "wire/frame.h"
#include "wire/json_writer.h"
#include "wire/value.h"

#include <sys/un.h>

struct control {
    const struct http_server *server;
    struct loop *loop;
    struct proposer *proposer;
    struct member *member; // NULL on a single server
    struct store *store;   // the main thread's reader; not owned
    struct parser *parser;
    struct mailbox *mailbox; // receives generated keys
    struct sock *listening;  // NULL once the server is stopping
    char path[sizeof((struct sockaddr_un *)0)->sun_path];
    struct talk *talks;
    unsigned count;
};

struct talk { // one connection
    struct control *control;
    struct sock *sock;
    struct framer framer;
    struct buf out;
    bool busy;              // A command is in progress, and the connection must not be freed.
    bool over;              // The connection closes once everything is sent and no command is in progress.
    struct site_plan *plan; // NULL unless the client is `herald apply`
    struct talk *prev, *next;
};

// Every response begins with TALK_START, and so states the server's version.
#define TALK_START(ok) "{\"ok\":" ok ",\"version\":\"" HERALD_VERSION "\""
#define TALK_OK        TALK_START("true")
// Writes TALK_START, and returns a writer for the other fields.
struct json_writer talk_begin(struct talk *talk, bool ok);
// Queues an error response.
void talk_refuse(struct talk *talk, const char *code, const char *why);
// Sends the queued output. The connection may be freed afterwards.
void talk_flush(struct talk *talk);

// What `admin_link` does to the account, besides issuing the link.
enum link_effect { LINK_CREATES, LINK_PROMOTES, LINK_ONLY, LINK_REFUSED };
// Finds the effect for the line's login, and the account if it exists. LINK_REFUSED means that it has refused the command.
enum link_effect control_link_effect(struct talk *talk, const struct value *line, struct login *login,
                                     struct account *account);

// --- control_admins.c --------------------------------------------------------------------------------------
void control_admin_list(struct talk *talk, const struct value *line);
void control_admin_link_effect(struct talk *talk, const struct value *line);

// --- control_access.c --------------------------------------------------------------------------------------
void control_local_token(struct talk *talk, const struct value *line);

// --- control_apply.c ---------------------------------------------------------------------------------------
// Runs a command of `herald apply`. Returns false if `command` is none of them.
bool control_apply_run(struct talk *talk, struct str command, const struct value *line);

// --- control_apps.c ----------------------------------------------------------------------------------------
// Runs a command for applications, keys or join tokens. Returns false if `command` is none of them.
bool control_apps_run(struct talk *talk, struct str command, const struct value *line);
// These enclose the fields of a response of the form {"ok":true,"result":{...}}.
struct json_writer talk_begin_result(struct talk *talk);
void talk_end_result(struct talk *talk, struct json_writer *json);
bool control_has_signing_key(const struct control *control);

// --- control_cluster.c -------------------------------------------------------------------------------------
void control_cluster_losses(struct talk *talk, const struct value *line);
void control_cluster_recover(struct talk *talk, const struct value *line);
void control_cluster_standing(struct talk *talk, const struct value *line);
void control_cluster_conflicts(struct talk *talk, const struct value *line);

// --- control_unix.c ----------------------------------------------------------------------------------------
// Runs a command for Unix accounts and groups. Returns false if `command` is none of them.
bool control_unix_run(struct talk *talk, struct str command, const struct value *line);

// --- control_status.c --------------------------------------------------------------------------------------
void control_health(struct talk *talk, const struct value *line);
void control_status(struct talk *talk, const struct value *line);

// --- control_privacy.c -------------------------------------------------------------------------------------
// Responds with the report of GET /v1/privacy, and records that an admin has seen it.
void control_private(struct talk *talk, const struct value *line);

// --- control_tokens.c --------------------------------------------------------------------------------------
// Reads the scopes of a new admin token, and whom it may act for. Returns false after it has refused the command.
bool control_read_rights(struct talk *talk, const struct value *line, struct signin_fields *rights);
// Appends the same rights as JSON fields, each with a leading comma. Returns -1 on failure.
int control_write_rights(struct buf *out, struct store *store, const struct admin_token *token);
// Reads the expiry of a new admin token. Returns false after it has refused the command.
bool control_read_expiry(struct talk *talk, const struct value *line, struct change_extension *expiry);
// Appends the field `expires_at` with a leading comma, unless the time is 0. Returns -1 on failure.
int control_write_expiry(struct buf *out, int64_t expires_ms);
