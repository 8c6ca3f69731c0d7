// What herald.h promises: options checked, calls passed on to the session.
#include "client/session.h"

#include "base/clock.h"
#include "base/secret.h"
#include "wire/client_view.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#define MOST_SERVERS    1024u
#define MOST_USER       1024u // bytes; what a server accepts is its own affair
#define MOST_SECRET     (64u * 1024)
#define MOST_ORIGIN     1024u
#define MOST_ROOM       1024u
#define MOST_ID         ((UINT64_C(1) << 53) - 1)
#define MAX_DEPTH       1024u // of JSON: servers have their own, smaller, limit
#define CONNECT_TIMEOUT 5000u
#define MAX_REDIRECTS   8u
#define MAX_MESSAGE     (4u * 1024 * 1024)
#define MAX_UNSENT      (4u * 1024 * 1024)

// --- opening -------------------------------------------------------------------------------------------

static uint32_t or_else(uint32_t value, uint32_t usual) {
    return value ? value : usual;
}

// A copy with what a later version of the header may add, or an earlier one lacks, as zero.
static int take_options(const struct herald_options *given, struct herald_options *options, struct err *err) {
    if (!given || given->size < offsetof(struct herald_options, user))
        return err_set(err, ERR_INVALID, "set options.size to sizeof(struct herald_options)");
    size_t size = given->size < sizeof *options ? given->size : sizeof *options;
    *options = (struct herald_options){0};
    memcpy(options, given, size);
    options->connect_timeout_ms = or_else(options->connect_timeout_ms, CONNECT_TIMEOUT);
    options->max_redirects = or_else(options->max_redirects, MAX_REDIRECTS);
    options->max_message = or_else(options->max_message, MAX_MESSAGE);
    options->max_unsent = or_else(options->max_unsent, MAX_UNSENT);
    if (options->to || options->with || options->all_rooms || options->updates || options->files)
        options->rooms = 1;
    // Only by a cursor does the next server know who was put out of a room at this one.
    if (options->rooms && !options->since) options->since = "";
    return 0;
}

// The program's header has what events got together with an option: `since`, `rooms`, `updates` or `files`.
static size_t event_size(const struct herald_options *given) {
    if (given->size >= offsetof(struct herald_options, files) + sizeof given->files)
        return sizeof(struct herald_event);
    if (given->size >= offsetof(struct herald_options, updates) + sizeof given->updates)
        return offsetof(struct herald_event, files);
    if (given->size >= offsetof(struct herald_options, rooms) + sizeof given->rooms)
        return offsetof(struct herald_event, with);
    bool knows = given->size >= offsetof(struct herald_options, since) + sizeof given->since;
    return knows ? offsetof(struct herald_event, room) : offsetof(struct herald_event, cursor);
}

static bool is_anonymous(struct str user) {
    struct login login;
    return login_parse(user, &login, NULL) == 0 && login_is_anonymous(&login);
}

static int check_identity(const struct herald_options *options, struct err *err) {
    struct str user = str_of(options->user), secret = str_of(options->secret);
    if (!options->user || is_anonymous(user)) {
        if (options->rooms) return err_set(err, ERR_INVALID, "anonymous cannot use rooms; name a user");
        if (!options->do_register) return 0;
        return err_set(err, ERR_INVALID, "name a user to register; anonymous needs no registration");
    }
    if (user.len == 0 || user.len > MOST_USER || !text_is_utf8(user))
        return err_set(err, ERR_INVALID, "the username must be 1 to %u bytes of UTF-8", MOST_USER);
    if (!options->secret && !options->do_register)
        return err_set(err, ERR_INVALID, "a password is required, unless the user is being registered");
    if (secret.len > MOST_SECRET || !text_is_utf8(secret))
        return err_set(err, ERR_INVALID, "the password must be UTF-8 and at most %u bytes", MOST_SECRET);
    return 0;
}

static int take_identity(struct herald *session, const struct herald_options *options) {
    char token[SECRET_TOKEN_SIZE];
    if (!options->user || is_anonymous(str_of(options->user))) {
        session->user = strdup(LOGIN_ANONYMOUS);
        return session->user ? 0 : -1;
    }
    secret_token(token);
    session->user = strdup(options->user);
    session->secret = strdup(options->secret ? options->secret : token);
    secret_wipe(token, sizeof token);
    return session->user && session->secret ? 0 : -1;
}

// Publications to everybody differ in their activities only: what is before those has one length.
static int take_outbox(struct herald *session, const struct herald_options *options) {
    struct buf line = {0};
    int status = activity_message(session->parser, str_of(session->user), str_of(session->secret), STR("{}"),
                                  &line, NULL);
    if (status == 0) outbox_init(&session->outbox, options->max_unsent, line.len - (sizeof "{}}\n" - 1));
    session->outbox.rooms = options->rooms != 0;
    buf_wipe(&line);
    return status;
}

static bool listed(const struct where *servers, size_t count, const struct where *server) {
    for (size_t i = 0; i < count; i++)
        if (strcmp(servers[i].text, server->text) == 0) return true;
    return false;
}

static int take_servers(struct herald *session, const struct herald_options *options, struct err *err) {
    size_t count = 0;
    int status = -1;
    if (!options->servers || options->server_count == 0 || options->server_count > MOST_SERVERS)
        return err_set(err, ERR_INVALID, "specify 1 to %u servers", MOST_SERVERS);
    struct where *servers = calloc(options->server_count, sizeof *servers);
    if (!servers) return err_set(err, ERR_MEMORY, "out of memory");
    for (size_t i = 0; i < options->server_count; i++) {
        const char *text = options->servers[i];
        struct where server;
        if (!text || !where_parse(str_of(text), &server)) {
            err_set(err, ERR_INVALID,
                    "%.80s is not a server address: write host:port, [address]:port or host",
                    text ? text : "NULL");
            goto out;
        }
        if (!listed(servers, count, &server)) servers[count++] = server;
    }
    struct plan_settings settings = {.once = options->once != 0,
                                     .registers = options->do_register != 0,
                                     .rooms = options->rooms != 0,
                                     .one_room = session->room != NULL,
                                     .connect_timeout_ms = options->connect_timeout_ms,
                                     .give_up_ms = options->give_up_ms,
                                     .max_redirects = options->max_redirects};
    status =
        plan_init(&session->plan, &settings, servers, count, secret_random_u64(), &session_plan_ops, session);
    if (status) err_set(err, ERR_MEMORY, "out of memory");
out:
    free(servers);
    return status;
}

// A cursor, or a time such as 5m; which of them, the server sees.
static int take_since(struct herald *session, const char *since, struct err *err) {
    if (!since) return 0;
    session->tally.wants = true;
    for (const char *c = since; *c; c++)
        if (*c <= ' ' || *c > '~' || c - since >= RESUME_POINT_CURSOR)
            return err_set(err, ERR_INVALID,
                           "since must be a cursor, a time such as 5m, or empty for new messages only");
    if (buf_append_text(&session->tally.since, since) == 0) return 0;
    return err_set(err, ERR_MEMORY, "out of memory");
}

static int take_trust(struct herald *session, const struct herald_options *options, struct err *err) {
    if (options->tls < HERALD_TLS_REMOTE || options->tls > HERALD_TLS_OFF)
        return err_set(err, ERR_INVALID, "options.tls must be a value of enum herald_tls");
    if (options->tls == HERALD_TLS_OFF)
        return options->ca_file ? err_set(err, ERR_INVALID, "ca_file cannot be used with HERALD_TLS_OFF") : 0;
    session->trust = trust_open((enum herald_tls)options->tls, options->ca_file, err);
    return session->trust ? 0 : -1;
}

static int check_room(const char *to, const char *with, struct err *err) {
    const char *name = with ? with : to;
    if (to && with)
        return err_set(err, ERR_INVALID, "name either a group (to) or a user (with), but not both");
    if (name && name[0] && strlen(name) <= MOST_ROOM && text_is_utf8(str_of(name))) return 0;
    return err_set(err, ERR_INVALID, "the %s name must be 1 to %u bytes of UTF-8", with ? "user" : "group",
                   MOST_ROOM);
}

static int take_subscription(struct herald *session, const struct herald_options *options, struct err *err) {
    session->all_rooms = options->all_rooms != 0;
    session->updates = options->updates != 0;
    if (!options->to && !options->with) return 0;
    if (check_room(options->to, options->with, err)) return -1;
    session->direct = options->with != NULL;
    session->room = strdup(options->with ? options->with : options->to);
    return session->room ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

static int build(struct herald *session, const struct herald_options *options, struct err *err) {
    if (check_identity(options, err) || secret_init(err)) return -1;
    session->epoll = epoll_create1(EPOLL_CLOEXEC);
    if (session->epoll < 0) return err_system(err, errno, "cannot create an epoll descriptor");
    for (unsigned i = 0; i < PLAN_SLOTS; i++) conn_init(&session->conns[i], session->epoll, i);
    if (take_trust(session, options, err) || take_since(session, options->since, err) ||
        take_subscription(session, options, err))
        return -1;
    session->leaves_out = options->leave_out && !options->once;
    session->connect_timeout_ms = options->connect_timeout_ms;
    session->max_message = options->max_message;
    session->parser = parser_open(options->max_message, MAX_DEPTH);
    session->input = malloc(SESSION_INPUT);
    if (!session->parser || !session->input || take_identity(session, options) ||
        take_outbox(session, options))
        return err_set(err, ERR_MEMORY, "out of memory");
    err_set(&session->error, ERR_NONE, "no call has failed");
    return take_servers(session, options, err);
}

herald *herald_open(const struct herald_options *given, char *error, size_t capacity) {
    struct err err = {0};
    struct herald_options options;
    struct herald *session = NULL;
    if (take_options(given, &options, &err)) goto failed;
    session = calloc(1, sizeof *session);
    if (!session) {
        err_set(&err, ERR_MEMORY, "out of memory");
        goto failed;
    }
    session->epoll = -1;
    session->event_size = event_size(given);
    session->reports_files = options.files != 0;
    if (build(session, &options, &err)) goto failed;
    plan_start(&session->plan, clock_monotonic_ms());
    return session;
failed:
    if (error && capacity > 0) (void)str_copy(str_of(err.text), error, capacity);
    herald_close(session);
    return NULL;
}

static void wipe_text(char *text) {
    if (text) secret_wipe(text, strlen(text));
    free(text);
}

void herald_close(herald *session) {
    if (!session) return;
    for (unsigned i = 0; session->epoll >= 0 && i < PLAN_SLOTS; i++) {
        session->conns[i].epoll = -1; // after a fork it is shared with the other process, which may go on
        conn_close(&session->conns[i]);
    }
    trust_close(session->trust);
    finder_close(session->finder);
    plan_fini(&session->plan);
    events_fini(&session->events);
    outbox_fini(&session->outbox);
    receipts_fini(&session->receipts);
    free(session->room);
    resume_point_fini(&session->tally);
    buf_free(&session->text);
    parser_close(session->parser);
    free(session->input);
    free(session->user);
    wipe_text(session->secret);
    if (session->epoll >= 0) close(session->epoll);
    free(session);
}

// --- driving -------------------------------------------------------------------------------------------

int herald_fd(const herald *session) {
    return session->epoll;
}

// An epoll descriptor is readable when any of those in it has what is waited for.
int herald_events(const herald *session) {
    (void)session;
    return HERALD_READ;
}

int herald_timeout(const herald *session) {
    return session_timeout(session);
}

void herald_step(herald *session) {
    session_step(session);
}

void herald_wait(herald *session, int timeout_ms) {
    int due = session_timeout(session);
    if (session->events.count > 0 || session->plan.phase == PLAN_ENDED) timeout_ms = 0;
    if (due >= 0 && (timeout_ms < 0 || due < timeout_ms)) timeout_ms = due;
    struct pollfd wait = {.fd = session->epoll, .events = POLLIN};
    (void)poll(&wait, 1, timeout_ms); // a signal ends it early, which is as good
    session_step(session);
}

int herald_next(herald *session, struct herald_event *event) {
    struct herald_event next = {.kind = HERALD_ENDED,
                                .status = HERALD_NO_MEMORY,
                                .server = "",
                                .user = "",
                                .text = "out of memory",
                                .json = "",
                                .cursor = "",
                                .origin = "",
                                .room = "",
                                .code = "",
                                .with = "",
                                .room_uuid = "",
                                .author = "",
                                .key = "",
                                .files = ""};
    if (events_take(&session->events, &next)) {
        session_arm(session); // there is room again
    } else {
        if (!session->no_memory || session->told) return 0;
        session->told = true;
    }
    memcpy(event, &next, session->event_size);
    return 1;
}

// --- doing ---------------------------------------------------------------------------------------------

static int queue_full(struct herald *session) {
    err_set(&session->error, ERR_LIMIT, "max_unsent is reached: call herald_step and try again");
    return -2;
}

// Queues a message. `room` is NULL for a public message, and `key` is NULL if the message must not be resent.
static int publish(struct herald *session, const struct room_address *room, const char *key,
                   struct str activity) {
    struct str user = str_of(session->user), secret = str_of(session->secret);
    struct outbox *outbox = &session->outbox;
    struct receipt *receipt = NULL;
    size_t before = outbox->bytes.len;
    if (session->plan.phase == PLAN_ENDED || session->plan.leaving || session->no_memory)
        return err_set(&session->error, ERR_INVALID, "the session has ended or is logging out");
    if (outbox_unsent(outbox) >= outbox->max || (key && session->receipts.bytes >= outbox->max))
        return queue_full(session);
    if (room ? room_message(session->parser, user, secret, *room, str_of(key), activity, &outbox->bytes,
                            &session->error)
             : activity_message(session->parser, user, secret, activity, &outbox->bytes, &session->error))
        return -1;
    struct str line = {outbox->bytes.data + before, outbox->bytes.len - before};
    if (key && !(receipt = receipts_add(&session->receipts, outbox->added + 1, key, line))) {
        buf_truncate(&outbox->bytes, before);
        return err_set(&session->error, ERR_MEMORY, "out of memory");
    }
    enum outbox_result result = outbox_added(outbox, before);
    if (result != OUTBOX_TAKEN && receipt) receipts_remove(&session->receipts, receipt);
    switch (result) {
    case OUTBOX_TAKEN: session_arm(session); return 0;
    case OUTBOX_FULL: return queue_full(session);
    case OUTBOX_TOO_LONG: break;
    }
    return err_set(&session->error, ERR_LIMIT, "the message is longer than max_unsent");
}

static int take_address(struct herald *session, const char *to, const char *with, struct room_address *room) {
    *room = (struct room_address){str_of(with ? with : to), with != NULL};
    if (session->plan.settings.rooms) return check_room(to, with, &session->error);
    return err_set(&session->error, ERR_INVALID, "rooms are not enabled for this session: set options.rooms");
}

int herald_publish(herald *session, const char *json, size_t len) {
    return publish(session, NULL, NULL, (struct str){json, len});
}

int herald_publish_to(herald *session, const char *room, const char *json, size_t len) {
    struct room_address address;
    if (take_address(session, room, NULL, &address)) return -1;
    return publish(session, &address, NULL, (struct str){json, len});
}

int herald_publish_keyed(herald *session, const char *to, const char *with, const char *key, const char *json,
                         size_t len) {
    char generated[SECRET_TOKEN_SIZE];
    struct room_address address;
    if (take_address(session, to, with, &address)) return -1;
    if (key && (!key[0] || strlen(key) > RECEIPT_KEY_MAX || !text_is_utf8(str_of(key))))
        return err_set(&session->error, ERR_INVALID, "the key must be 1 to %d bytes of UTF-8",
                       RECEIPT_KEY_MAX);
    if (!key) secret_token(generated);
    return publish(session, &address, key ? key : generated, (struct str){json, len});
}

// Finds the buffer for a request that is not queued across connections. The request goes out before unsent
// messages, but never within one. Returns as herald_take_back does.
static int begin_request(struct herald *session, bool needs_history, struct buf **out) {
    unsigned home = plan_home(&session->plan);
    *out = NULL;
    if (session->plan.phase != PLAN_IN || home == PLAN_SLOTS)
        return err_set(&session->error, ERR_INVALID, "not connected to a server; try again later");
    if (needs_history && !session->server_stores)
        return err_set(&session->error, ERR_INVALID,
                       "this requires options.rooms and a server that stores room messages");
    if (!resume_point_has_names(&session->tally))
        return err_set(&session->error, ERR_INVALID,
                       "deleting a message requires options.since and a server that supports it");
    *out = &session->conns[home].out;
    if (!session->outbox.within && (*out)->len <= session->outbox.max) return 0;
    err_set(&session->error, ERR_LIMIT, "the send buffer is full: call herald_step and try again");
    return -2;
}

static int check_name(struct herald *session, const char *origin, uint64_t number) {
    if (origin && origin[0] && strlen(origin) <= MOST_ORIGIN && text_is_utf8(str_of(origin)) && number > 0)
        return 0;
    return err_set(&session->error, ERR_INVALID,
                   "identify the message by the origin and number of its event");
}

int herald_take_back(herald *session, const char *origin, uint64_t number) {
    struct buf *out;
    if (!session->secret)
        return err_set(&session->error, ERR_INVALID,
                       "anonymous messages cannot be deleted; log in with an account");
    if (check_name(session, origin, number)) return -1;
    int status = begin_request(session, false, &out);
    if (status) return status;
    if (message_write_delete(out, &(struct message_run){str_of(origin), number}, NULL))
        return err_set(&session->error, ERR_MEMORY, "out of memory");
    session_arm(session);
    return 0;
}

int herald_edit(herald *session, const char *origin, uint64_t number, const char *json, size_t len) {
    struct buf *out;
    if (check_name(session, origin, number)) return -1;
    int status = begin_request(session, true, &out);
    if (status) return status;
    if (edit_message(session->parser, &(struct message_run){str_of(origin), number}, (struct str){json, len},
                     out, &session->error))
        return -1;
    session->has_edited = true;
    session_arm(session);
    return 0;
}

int herald_mark_read(herald *session, const char *to, const char *with, uint64_t id) {
    struct room_address address;
    struct buf *out;
    if (take_address(session, to, with, &address)) return -1;
    if (id == 0 || id > MOST_ID)
        return err_set(&session->error, ERR_INVALID, "id must be the ID of a stored message");
    int status = begin_request(session, true, &out);
    if (status) return status;
    if (read_marker_message(address, id, out)) return err_set(&session->error, ERR_MEMORY, "out of memory");
    session->has_edited = true;
    session_arm(session);
    return 0;
}

int herald_know(herald *session, const char *server, const char *key) {
    struct where where;
    if (!session->trust)
        return err_set(&session->error, ERR_INVALID, "a key fingerprint cannot be used with HERALD_TLS_OFF");
    if (!server || !where_parse(str_of(server), &where))
        return err_set(&session->error, ERR_INVALID, "invalid server address: write host:port or host");
    if (!key || strlen(key) != TLS_FINGERPRINT_SIZE - 1 || strncmp(key, "SHA256:", 7) != 0)
        return err_set(&session->error, ERR_INVALID,
                       "a key fingerprint is SHA256: followed by 44 characters of base64");
    if (trust_know(session->trust, where.text, key) == 0) return 0;
    return err_set(&session->error, ERR_MEMORY, "out of memory");
}

size_t herald_unsent(const herald *session) {
    return outbox_unsent(&session->outbox);
}

uint64_t herald_left_out(const herald *session) {
    return session->outbox.left_out;
}

void herald_logout(herald *session) {
    if (session->plan.phase == PLAN_ENDED || session->plan.leaving) return;
    plan_logout(&session->plan, clock_monotonic_ms());
    session->ended_apart = session->plan.phase == PLAN_ENDED;
    session_arm(session);
}

const char *herald_error(const herald *session) {
    return session->error.text;
}

const char *herald_version(void) {
    return HERALD_VERSION;
}
