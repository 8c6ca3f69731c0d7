// Seed 004: lines of JSON; and the same without a server's part in it, for bench/limit.
//
//     seed004   {"command":"ACTIVITY_MESSAGE",...,"activity":{...}}  ──►  ACTIVITY_BROADCAST to everyone
//     cursors   the same                                             ──►  with where to go on, to everyone
//     rooms     {"command":"ROOM_MESSAGE",...,"to":"r0007",...}      ──►  ROOM_BROADCAST to who is in that group
//     stored    the same with a key                                  ──►  and an acknowledgement to the publisher
//     bare      {"command":"ACTIVITY_BROADCAST","activity":{...}}    ──►  the same bytes to everyone
//
// What clients hear has as many bytes in seed004 and bare, so that a server of `bare` has the same sends to make.
#include "dialect.h"

#include <string.h>

static int greet(struct buf *out, const struct greeter *greeter) {
    if (buf_append_text(out, "{\"command\":\"LOGIN\",") != 0 ||
        buf_append_str(out, greeter->credentials) != 0)
        return -1;
    return buf_append_text(out, "}\n");
}

// The same for who goes on by cursors.
static int greet_with_cursors(struct buf *out, const struct greeter *greeter) {
    if (greet(out, greeter) != 0) return -1;
    buf_truncate(out, out->len - 1);
    return buf_append_text(out, "\t\t\t\n");
}

static int greet_with_rooms(struct buf *out, const struct greeter *greeter) {
    if (greet(out, greeter) != 0) return -1;
    buf_truncate(out, out->len - 1);
    return buf_append_text(out, "\t\t\t\t\n");
}

static size_t frame(const char *data, size_t len) {
    const char *end = memchr(data, '\n', len);
    return end == NULL ? 0 : (size_t)(end - data) + 1;
}

static enum sight judge(const struct message *message, struct sighting *seen) {
    switch (message->command) {
    case COMMAND_ACTIVITY_BROADCAST: // somebody else's
    case COMMAND_ROOM_BROADCAST: return SIGHT_NOTHING;
    case COMMAND_HERALD:
        if (message->stored != 0) return SIGHT_STORED;
        if (message->refused.len == 0) return SIGHT_NOTHING;
        (void)str_copy(message->refused, seen->what, sizeof seen->what);
        return SIGHT_WRONG;
    case COMMAND_LOGIN_SUCCESS: return SIGHT_IN;
    case COMMAND_REDIRECT:
        seen->port = (uint16_t)message->port;
        if (str_copy(message->hostname, seen->what, sizeof seen->what)) return SIGHT_MOVE;
        strcpy(seen->what, "REDIRECT hostname too long");
        return SIGHT_WRONG;
    default: break;
    }
    struct buf what = {0};
    if (buf_append_text(&what, command_name(message->command)) == 0 &&
        (message->info.len == 0 || buf_append_text(&what, ": ") == 0) &&
        buf_append_str(&what, message->info) == 0)
        str_copy(buf_str(&what), seen->what, sizeof seen->what);
    buf_free(&what);
    return SIGHT_WRONG;
}

static enum sight look(struct parser *parser, struct str line, struct sighting *seen) {
    struct message message;
    struct err err;
    enum sight sight = SIGHT_WRONG;
    line.len--;
    if (line.len > 0 && line.ptr[line.len - 1] == '\r') line.len--;
    if (str_equal(line, STR("\t"))) return SIGHT_NOTHING; // a heartbeat
    if (message_parse(parser, line, &message, &err) == 0)
        sight = judge(&message, seen);
    else
        (void)str_copy(str_of(err.text), seen->what, sizeof seen->what);
    parser_forget(parser);
    return sight;
}

static int before(struct buf *out, const struct greeter *greeter, size_t size) {
    (void)size;
    if (buf_append_text(out, "{\"command\":\"ACTIVITY_MESSAGE\",") != 0 ||
        buf_append_str(out, greeter->credentials) != 0)
        return -1;
    return buf_append_text(out, ",\"activity\":");
}

static int before_room(struct buf *out, const struct greeter *greeter, size_t size) {
    (void)size;
    if (buf_append_text(out, "{\"command\":\"ROOM_MESSAGE\",") != 0 ||
        buf_append_str(out, greeter->credentials) != 0)
        return -1;
    return buf_printf(out, ",\"to\":\"%s\",\"activity\":", greeter->room);
}

static int before_stored(struct buf *out, const struct greeter *greeter, size_t size) {
    (void)size;
    return buf_printf(out, "{\"command\":\"ROOM_MESSAGE\",\"to\":\"%s\",\"key\":\"%s\",\"activity\":",
                      greeter->room, DIALECT_KEY);
}

// As heraldd writes it; its own member, which it puts into the activity, stands beside it here.
static int before_bare(struct buf *out, const struct greeter *greeter, size_t size) {
    (void)greeter, (void)size;
    return buf_append_text(
        out, "{\"command\":\"ACTIVITY_BROADCAST\",\"authenticated_user\":\"anonymous\",\"activity\":");
}

const struct dialect dialect_seed004 = {.name = "seed004",
                                        .last = '\n',
                                        .after = "}\n",
                                        .greet = greet,
                                        .frame = frame,
                                        .look = look,
                                        .before = before};

const struct dialect dialect_cursors = {.name = "cursors",
                                        .last = '\n',
                                        .after = "}\n",
                                        .greet = greet_with_cursors,
                                        .frame = frame,
                                        .look = look,
                                        .before = before};

const struct dialect dialect_rooms = {.name = "rooms",
                                      .last = '\n',
                                      .rooms = true,
                                      .after = "}\n",
                                      .greet = greet_with_rooms,
                                      .frame = frame,
                                      .look = look,
                                      .before = before_room};

const struct dialect dialect_stored = {.name = "stored",
                                       .last = '\n',
                                       .rooms = true,
                                       .acknowledged = true,
                                       .after = "}\n",
                                       .greet = greet_with_rooms,
                                       .frame = frame,
                                       .look = look,
                                       .before = before_stored};

const struct dialect dialect_bare = {.name = "bare",
                                     .last = '\n',
                                     .after = "}\n",
                                     .greet = greet,
                                     .frame = frame,
                                     .look = look,
                                     .before = before_bare};

// Who it is was asked when the WebSocket was opened. It begins with its place.
static int greet_not(struct buf *out, const struct greeter *greeter) {
    (void)out, (void)greeter;
    return 0;
}

static enum sight look_web(struct parser *parser, struct str line, struct sighting *seen) {
    const struct str place = STR("{\"command\":\"HERALD\",\"version\":");
    return line.len > place.len && memcmp(line.ptr, place.ptr, place.len) == 0 ? SIGHT_IN
                                                                               : look(parser, line, seen);
}

const struct dialect dialect_seed004_web = {.name = "seed004-web",
                                            .path = "/v1/stream",
                                            .last = '\n',
                                            .after = "}\n",
                                            .greet = greet_not,
                                            .frame = frame,
                                            .look = look_web,
                                            .before = before};
