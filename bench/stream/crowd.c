// Many clients in one loop. See crowd.h.
//
//   connections ──► on_heard ──► hear: activities, in bulk
//                         └────► a frame of another kind: dialect->look ──► the member's state
#include "crowd.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STARTS     64         // connections begun in one turn
#define QUIET_NS   300000000u // so long must nothing change for everyone to be where he stays
#define LOGIN_HEAD "{\"command\":\"LOGIN\","
#define STUCK_ROOM 4096 // bytes that the kernel is asked to take for a member that will not read

static void crowd_fail(struct crowd *crowd, const struct member *member, const char *what,
                       const char *detail) {
    if (crowd->failed) return;
    crowd->failed = true;
    err_set(&crowd->err, ERR_SYSTEM, "client %u at %s: %s%s%s", member->index,
            crowd->places[member->place].where.text, what, detail[0] != '\0' ? ": " : "", detail);
}

static void set_state(struct crowd *crowd, struct member *member, enum member_state state) {
    if (member->state == IN) crowd->in--, crowd->places[member->place].members--;
    if (state == IN) crowd->in++, crowd->places[member->place].members++;
    if (state == GONE) crowd->gone++;
    member->state = state;
    crowd->changed_ns = gauge_now_ns();
}

static void lose(struct crowd *crowd, struct member *member, const char *what, const char *detail) {
    crowd_fail(crowd, member, what, detail);
    connection_hang_up(&member->connection);
    set_state(crowd, member, GONE);
}

// --- places ------------------------------------------------------------------------------------------------

// The place of that address, a new one if need be; -1: there is no room for it.
static int keep_place(struct crowd *crowd, const struct place *place, struct err *err) {
    for (size_t i = 0; i < crowd->place_count; i++) {
        const struct place *other = &crowd->places[i].where;
        if (other->len == place->len && memcmp(&other->address, &place->address, place->len) == 0)
            return (int)i;
    }
    if (crowd->place_count == CROWD_MAX_PLACES)
        return err_set(err, ERR_LIMIT, "more than %d servers", CROWD_MAX_PLACES);
    crowd->places[crowd->place_count].where = *place;
    return (int)crowd->place_count++;
}

// --- connecting --------------------------------------------------------------------------------------------

static void dial(struct crowd *crowd, struct member *member, unsigned at) {
    set_state(crowd, member, CONNECTING);
    member->place = at;
    connection_dial(&crowd->connections, &member->connection, &crowd->places[at].where,
                    member->index >= crowd->count - crowd->stuck ? STUCK_ROOM : 0);
}

// Of a WebSocket each thing that is said is a frame.
static bool wrap(struct connection *connection, size_t at) {
    struct buf *out = &connection->out;
    return connection->framing != FRAMING_WEBSOCKET || out->len == at || websocket_wrap(out, at) != 0;
}

static bool pong(const struct crowd *crowd, struct connection *connection) {
    size_t at = connection->out.len;
    return buf_append_text(&connection->out, crowd->dialect->pong) == 0 && wrap(connection, at);
}

static void on_opened(void *context, struct connection *connection) {
    struct crowd *crowd = context;
    struct member *member = (struct member *)connection;
    set_state(crowd, member, member->index < crowd->posters ? IN : ASKING);
    struct greeter greeter = crowd_greeter(crowd, member);
    size_t at = connection->out.len;
    if (crowd->dialect->greet(&connection->out, &greeter) != 0 || !wrap(connection, at))
        lose(crowd, member, "out of memory", "");
    else
        crowd_send(crowd, member);
}

static void on_lost(void *context, struct connection *connection, const char *what, const char *detail) {
    lose(context, (struct member *)connection, what, detail);
}

static void moved(struct crowd *crowd, struct member *member, const struct sighting *seen) {
    char port[8];
    struct err err;
    snprintf(port, sizeof port, "%u", seen->port);
    struct place found;
    int place = place_find(&found, seen->what, port, &err) == 0 ? keep_place(crowd, &found, &err) : -1;
    if (place < 0)
        lose(crowd, member, "REDIRECT", err.text);
    else if (crowd->hold)
        lose(crowd, member, "redirected after all clients had logged in", "");
    else if (member->hops == CROWD_MAX_HOPS)
        lose(crowd, member, "redirected more than 5 times", "");
    else {
        connection_hang_up(&member->connection);
        member->hops++;
        dial(crowd, member, (unsigned)place);
    }
}

// --- reading -----------------------------------------------------------------------------------------------

static void take_frame(struct crowd *crowd, struct member *member, struct str frame) {
    struct sighting seen;
    switch (crowd->dialect->look(crowd->parser, frame, &seen)) {
    case SIGHT_NOTHING: break;
    case SIGHT_IN:
        if (member->state != ASKING) {
            lose(crowd, member, "duplicate login confirmation", "");
            break;
        }
        member->in_ns = gauge_now_ns();
        set_state(crowd, member, IN);
        break;
    case SIGHT_PING:
        if (!pong(crowd, &member->connection))
            lose(crowd, member, "out of memory", "");
        else
            crowd_send(crowd, member);
        break;
    case SIGHT_STORED:
        if (member->unacknowledged == 0)
            lose(crowd, member, "the server acknowledged more messages than were sent", "");
        else
            member->unacknowledged--;
        break;
    case SIGHT_MOVE: moved(crowd, member, &seen); break;
    case SIGHT_WRONG: lose(crowd, member, "the server returned", seen.what); break;
    }
}

static size_t on_heard(void *context, struct connection *connection, const char *data, size_t len,
                       uint64_t now_ns) {
    struct crowd *crowd = context;
    struct member *member = (struct member *)connection;
    uint32_t serial = connection->serial;
    size_t at = 0;
    while (at < len) {
        if (member->state == IN && crowd->hear != NULL)
            at += crowd->hear(crowd->context, member, data + at, len - at, now_ns);
        size_t frame = at < len ? crowd->dialect->frame(data + at, len - at) : 0;
        if (frame == DIALECT_GARBLED) {
            lose(crowd, member, "the server violated the protocol", "");
            break;
        }
        if (frame == 0) break;
        take_frame(crowd, member, (struct str){data + at, frame});
        if (connection->serial != serial) break; // it has left this connection
        at += frame;
    }
    return at;
}

void crowd_send(struct crowd *crowd, struct member *member) {
    connection_send(&crowd->connections, &member->connection);
}

void crowd_turn(struct crowd *crowd, uint64_t until_ns) {
    connections_turn(&crowd->connections, until_ns);
}

static const struct connections_ops ops = {.opened = on_opened, .heard = on_heard, .lost = on_lost};

// --- everyone ----------------------------------------------------------------------------------------------

static bool start_some(struct crowd *crowd, const struct options *options) {
    size_t begin = options->begin < crowd->server_count ? options->begin : crowd->server_count;
    for (unsigned i = 0; i < STARTS; i++) {
        if (crowd->started == crowd->count || crowd->started - crowd->in - crowd->gone >= options->pace)
            return false;
        struct member *member = &crowd->members[crowd->started];
        member->dialled_ns = gauge_now_ns();
        dial(crowd, member, (unsigned)(crowd->started++ % begin));
    }
    return true; // there may be more, after a look at the others
}

int crowd_bring(struct crowd *crowd, const struct options *options, struct err *err) {
    uint64_t deadline_ns = (uint64_t)(options->deadline * 1e9), said_ns = gauge_now_ns();
    for (;;) {
        bool more = start_some(crowd, options);
        uint64_t now = gauge_now_ns();
        bool settled = crowd->in + crowd->gone == crowd->count;
        uint64_t quiet_ns = crowd->dialect->path == NULL ? QUIET_NS : 0; // HTTP clients are never redirected.
        uint64_t until = crowd->changed_ns + (settled ? quiet_ns : deadline_ns);
        if (now >= until) break;
        if (options->progress && now - said_ns >= 1000000000u) {
            fprintf(stderr, "load: %u of %u clients are logged in\n", crowd->in, crowd->count);
            said_ns = now;
        }
        crowd_turn(crowd, more ? now : until);
    }
    if (crowd->in == crowd->count) return 0;
    if (!crowd->failed)
        return err_set(err, ERR_SYSTEM, "only %u of %u clients are logged in, and nothing happened for %g s",
                       crowd->in, crowd->count, options->deadline);
    return err_set(err, ERR_SYSTEM, "only %u of %u clients are logged in; %.160s", crowd->in, crowd->count,
                   crowd->err.text);
}

unsigned crowd_hops(const struct crowd *crowd, uint32_t hops[CROWD_MAX_HOPS + 1]) {
    unsigned most = 0;
    for (unsigned i = 0; i <= CROWD_MAX_HOPS; i++) hops[i] = 0;
    for (uint32_t i = 0; i < crowd->count; i++) {
        const struct member *member = &crowd->members[i];
        if (member->state != IN) continue;
        hops[member->hops]++;
        if (member->hops > most) most = member->hops;
    }
    return most;
}

struct greeter crowd_greeter(const struct crowd *crowd, const struct member *member) {
    struct greeter greeter = {.index = member->index,
                              .publishes = crowd->publishes,
                              .events = member->connection.framing == FRAMING_CHUNKED,
                              .credentials = buf_str(&crowd->logins[member->index % crowd->login_count]),
                              .header = crowd->header,
                              .room = DIALECT_CHANNEL};
    if (crowd->rooms > 0)
        snprintf(greeter.room, sizeof greeter.room, DIALECT_ROOM, member->index % crowd->rooms);
    return greeter;
}

void crowd_stick(struct crowd *crowd) {
    for (uint32_t i = crowd->count - crowd->stuck; i < crowd->count; i++) {
        struct member *member = &crowd->members[i];
        if (member->state != IN) continue;
        connection_ignore(&crowd->connections, &member->connection);
        set_state(crowd, member, STUCK);
    }
}

// --- life --------------------------------------------------------------------------------------------------

static int add_login(struct crowd *crowd, struct str name, struct str secret) {
    struct buf *grown = realloc(crowd->logins, (crowd->login_count + 1) * sizeof *grown);
    if (grown == NULL) return -1;
    crowd->logins = grown;
    struct buf *login = &grown[crowd->login_count++];
    *login = (struct buf){0};
    if (message_write_login(login, COMMAND_LOGIN, name, secret, (struct str){0}) != 0) return -1;
    assert(memcmp(login->data, LOGIN_HEAD, sizeof LOGIN_HEAD - 1) == 0);
    buf_consume(login, sizeof LOGIN_HEAD - 1);
    buf_truncate(login, login->len - 2); // without "}\n"
    return 0;
}

static int read_logins(struct crowd *crowd, const char *path, struct err *err) {
    char name[LOGIN_MAX_BYTES + 1], secret[512];
    FILE *file = fopen(path, "re");
    if (file == NULL) return err_system(err, errno, "cannot read %s", path);
    int result = 0;
    while (result == 0 && fscanf(file, "%256s %511[^\n]", name, secret) == 2)
        result = add_login(crowd, str_of(name), str_of(secret));
    fclose(file);
    if (result != 0) return err_set(err, ERR_MEMORY, "out of memory");
    if (crowd->login_count == 0) return err_set(err, ERR_INVALID, "%s has no USERNAME PASSWORD line", path);
    return 0;
}

// With one server, the first members are the publishers.
static enum framing framing_of(const struct options *options, uint32_t index) {
    const struct dialect *dialect = options->dialect;
    bool publishes = index < options->publishers;
    if (dialect->path == NULL || (dialect->posts && publishes)) return FRAMING_NONE;
    return dialect->events && !publishes ? FRAMING_CHUNKED : FRAMING_WEBSOCKET;
}

int crowd_open(struct crowd *crowd, const struct options *options, size_t max_frame, struct err *err) {
    *crowd = (struct crowd){.dialect = options->dialect,
                            .count = options->clients,
                            .stuck = options->stuck,
                            .posters = options->dialect->posts ? options->publishers : 0,
                            .header = options->header,
                            .rooms = options->rooms,
                            .publishes = options->mode == MODE_LOAD,
                            .changed_ns = gauge_now_ns()};
    crowd->members = calloc(options->clients, sizeof *crowd->members);
    crowd->parser = parser_open(max_frame, 64);
    if (connections_open(&crowd->connections, max_frame, &ops, crowd, err) != 0) return -1;
    crowd->connections.path = options->dialect->path;
    if (options->tls) crowd->connections.tls = tls_client_context();
    if (crowd->members == NULL || crowd->parser == NULL || (options->tls && crowd->connections.tls == NULL))
        return err_set(err, ERR_MEMORY, "out of memory");
    for (uint32_t i = 0; i < crowd->count; i++)
        crowd->members[i] =
            (struct member){.connection = {.fd = -1, .framing = framing_of(options, i)}, .index = i};
    for (size_t i = 0; i < options->server_count; i++) {
        struct place place;
        if (place_parse(&place, options->servers[i], err) != 0 || keep_place(crowd, &place, err) < 0)
            return -1;
    }
    crowd->server_count = crowd->place_count;
    if (strcmp(options->login, LOGIN_ANONYMOUS) != 0) return read_logins(crowd, options->login, err);
    if (add_login(crowd, STR(LOGIN_ANONYMOUS), (struct str){0}) != 0)
        return err_set(err, ERR_MEMORY, "out of memory");
    return 0;
}

void crowd_close(struct crowd *crowd) {
    for (uint32_t i = 0; crowd->members != NULL && i < crowd->count; i++)
        connection_fini(&crowd->members[i].connection);
    for (size_t i = 0; i < crowd->login_count; i++) buf_wipe(&crowd->logins[i]);
    if (crowd->parser != NULL) parser_close(crowd->parser);
    connections_close(&crowd->connections);
    free(crowd->logins);
    free(crowd->members);
}
