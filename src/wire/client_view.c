// Activities as a client sees them.
//
//   herald_publish ──► json_read, json_write_value ──► {"command":"ACTIVITY_MESSAGE",..,"activity":{...}}\n
//   ACTIVITY_BROADCAST ──► message_parse ──► json_write_value ──► text for the program
//
// Written anew rather than cut out of the line: white space may hold newlines, and one peer sends an activity
// as a string that holds it.
#include "wire/client_view.h"

#include "wire/json.h"

// Ends the line with the activity. It leaves out authenticated_user, so that the server's echo is the same text
// with that field appended.
static int put_activity(struct parser *parser, struct str activity, struct json_line *line, struct err *err) {
    parser_forget(parser);
    yyjson_val *value = json_read(parser, activity, parser->max_depth - 1, err);
    bool valid = value != NULL && yyjson_is_obj(value);
    if (value != NULL && !valid) err_set(err, ERR_INVALID, "an activity must be a JSON object");
    json_line_name(line, "activity");
    if (line->status == 0) line->status = valid ? json_write_unsigned(parser, value, line->out) : -1;
    json_line_raw(line, "}");
    int status = json_line_end(line);
    if (status != 0 && valid) err_set(err, ERR_MEMORY, "out of memory");
    parser_forget(parser);
    return status;
}

static struct json_line begin_as(struct buf *out, enum command command, struct str username,
                                 struct str secret) {
    struct json_line line = json_line_begin(out, command_name(command));
    json_line_text(&line, "username", username);
    if (secret.ptr != NULL) json_line_text(&line, "secret", secret);
    return line;
}

static void put_room(struct json_line *line, struct room_address room) {
    json_line_text(line, room.direct ? "with" : "to", room.name);
}

int activity_message(struct parser *parser, struct str username, struct str secret, struct str activity,
                     struct buf *out, struct err *err) {
    struct json_line line = begin_as(out, COMMAND_ACTIVITY_MESSAGE, username, secret);
    return put_activity(parser, activity, &line, err);
}

int room_message(struct parser *parser, struct str username, struct str secret, struct room_address room,
                 struct str key, struct str activity, struct buf *out, struct err *err) {
    struct json_line line = begin_as(out, COMMAND_ROOM_MESSAGE, username, secret);
    if (key.ptr != NULL) json_line_text(&line, "key", key);
    put_room(&line, room); // The outbox expects the room directly before the activity.
    return put_activity(parser, activity, &line, err);
}

int edit_message(struct parser *parser, const struct message_run *name, struct str activity, struct buf *out,
                 struct err *err) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_ACTIVITY_EDIT));
    json_line_run(&line, "name", name);
    return put_activity(parser, activity, &line, err);
}

int read_marker_message(struct room_address room, uint64_t id, struct buf *out) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_ROOM_READ));
    put_room(&line, room);
    json_line_number(&line, "id", id);
    return json_line_end(&line);
}

int room_login_message(struct str username, struct str secret, struct str since, struct room_address room,
                       struct buf *out) {
    struct json_line line = begin_as(out, COMMAND_LOGIN, username, secret);
    if (since.len > 0) json_line_text(&line, "since", since);
    if (room.name.len > 0)
        put_room(&line, room);
    else
        json_line_text(&line, "rooms", STR("all"));
    return json_line_end(&line);
}

int activity_text(struct parser *parser, const struct message *message, struct buf *out) {
    return json_write_value(parser, message->activity, out);
}

int logout_message(struct buf *out) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_LOGOUT));
    return json_line_end(&line);
}
