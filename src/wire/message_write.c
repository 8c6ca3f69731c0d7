// The encoders: one line each, members in the order of seed 004.
#include "wire/message.h"

#include "wire/json.h"

#include <assert.h>

int message_write_info(struct buf *out, enum command command, const char *info) {
    struct json_line line = json_line_begin(out, command_name(command));
    json_line_text(&line, "info", str_of(info));
    return json_line_end(&line);
}

int message_write_redirect(struct buf *out, struct str hostname, uint16_t port) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_REDIRECT));
    json_line_text(&line, "hostname", hostname);
    json_line_number(&line, "port", port);
    return json_line_end(&line);
}

static void put_identity(struct json_line *line, struct str herald_id) {
    json_line_number(line, "version", HERALD_PROTOCOL_VERSION);
    json_line_text(line, "id", herald_id);
}

int message_write_authenticate(struct buf *out, struct str secret, struct str herald_id) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_AUTHENTICATE));
    json_line_text(&line, "secret", secret);
    if (herald_id.len > 0) {
        json_line_name(&line, "herald");
        json_line_raw(&line, "{");
        put_identity(&line, herald_id);
        json_line_number(&line, "resume", 1);
        json_line_raw(&line, "}");
    }
    return json_line_end(&line);
}

int message_write_herald(struct buf *out, struct str herald_id, bool resumes) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_HERALD));
    put_identity(&line, herald_id);
    if (resumes) json_line_number(&line, "resume", 1);
    return json_line_end(&line);
}

// [["north",7,4294967298],["south"]] without its last bracket. Each run is put only if the line remains short enough.
static int put_runs(struct buf *out, const struct message_run *runs, size_t count, size_t *taken) {
    size_t start = out->len;
    for (*taken = 0; *taken < count; ++*taken) {
        const struct message_run *run = &runs[*taken];
        bool more = *taken > 0 && str_equal(run->id, run[-1].id);
        size_t before = out->len;
        if (!more && (buf_append_text(out, *taken > 0 ? "],[" : "[") || json_write_text(out, run->id)))
            return -1;
        if (run->last != 0 && (buf_append_text(out, ",") || buf_append_u64(out, run->last))) return -1;
        if (*taken == 0 || out->len - start <= MESSAGE_RUNS_LINE - 64) continue; // 64: all that is around
        buf_truncate(out, before);
        break;
    }
    return count > 0 ? buf_append_text(out, "]") : 0;
}

void json_line_runs(struct json_line *line, bool heard, const struct message_run *runs, size_t count,
                    size_t *taken) {
    json_line_name(line, heard ? "heard" : "lost");
    json_line_raw(line, "[");
    if (line->status == 0) line->status = put_runs(line->out, runs, count, taken);
    json_line_raw(line, "]");
    if (line->status == 0 && heard && *taken < count) json_line_raw(line, ",\"more\":true");
}

int message_write_runs(struct buf *out, bool heard, const struct message_run *runs, size_t count,
                       size_t *taken) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_HERALD));
    json_line_runs(&line, heard, runs, count, taken);
    return json_line_end(&line);
}

int message_write_hints(struct buf *out, const struct message_hint *hints, size_t count, struct str by,
                        uint64_t round) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_HERALD));
    json_line_name(&line, "redirected");
    for (size_t i = 0; i < count; i++) {
        json_line_raw(&line, i == 0 ? "[{" : ",{");
        json_line_text(&line, "id", hints[i].id);
        json_line_number(&line, "count", hints[i].count);
        json_line_raw(&line, "}");
    }
    json_line_raw(&line, count == 0 ? "[]" : "]");
    json_line_text(&line, "by", by);
    json_line_number(&line, "round", round);
    return json_line_end(&line);
}

int message_write_expected(struct buf *out, struct str id, struct str by, uint64_t round) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_HERALD));
    json_line_text(&line, "expected", id);
    json_line_text(&line, "by", by);
    json_line_number(&line, "round", round);
    return json_line_end(&line);
}

int message_write_goodbye(struct buf *out, struct str id) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_HERALD));
    json_line_text(&line, "goodbye", id);
    return json_line_end(&line);
}

int message_write_place(struct buf *out, struct str id, uint64_t next, struct str others, struct str roll,
                        struct str cursor) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_HERALD));
    put_identity(&line, id);
    json_line_number(&line, "next", next);
    if (others.len > 0) json_line_text(&line, "others", others);
    if (roll.len > 0) {
        json_line_text(&line, "roll", roll);
        json_line_raw(&line, ",\"stores\":true");
    }
    if (cursor.len > 0) json_line_text(&line, "cursor", cursor);
    return json_line_end(&line);
}

void json_line_run(struct json_line *line, const char *member, const struct message_run *name) {
    json_line_name(line, member);
    json_line_raw(line, "[");
    if (line->status == 0) line->status = json_write_text(line->out, name->id);
    json_line_raw(line, ",");
    if (line->status == 0) line->status = buf_append_u64(line->out, name->last);
    json_line_raw(line, "]");
}

int message_write_heard(struct buf *out, struct str cursor, uint64_t at_ms, const struct message_run *name,
                        struct str activity) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_ACTIVITY_BROADCAST));
    json_line_text(&line, "cursor", cursor);
    if (at_ms != 0) json_line_number(&line, "at", at_ms);
    json_line_run(&line, "name", name);
    json_line_name(&line, "activity");
    if (line.status == 0) line.status = buf_append_str(out, activity);
    return json_line_end(&line);
}

int message_write_gone(struct buf *out, struct str cursor, const struct message_run *name) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_HERALD));
    json_line_run(&line, "gone", name);
    json_line_text(&line, "cursor", cursor);
    return json_line_end(&line);
}

int message_write_delete(struct buf *out, const struct message_run *name, const char *info) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_ACTIVITY_DELETE));
    json_line_run(&line, "name", name);
    if (info != NULL) json_line_text(&line, "info", str_of(info));
    return json_line_end(&line);
}

int message_write_missed(struct buf *out, struct str cursor, const struct message_run *missed, size_t count) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_HERALD));
    json_line_name(&line, "missed");
    json_line_raw(&line, "[");
    for (size_t i = 0; i < count; i++) {
        json_line_raw(&line, i == 0 ? "{" : ",{");
        json_line_text(&line, "id", missed[i].id);
        json_line_number(&line, "count", missed[i].last);
        json_line_raw(&line, "}");
    }
    json_line_raw(&line, "]");
    json_line_text(&line, "cursor", cursor);
    return json_line_end(&line);
}

int message_write_announce(struct buf *out, struct str id, uint64_t load, struct str hostname, uint16_t port,
                           bool resumes) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_SERVER_ANNOUNCE));
    json_line_text(&line, "id", id);
    json_line_number(&line, "load", load);
    json_line_text(&line, "hostname", hostname);
    json_line_number(&line, "port", port);
    if (resumes) json_line_number(&line, "resume", 1);
    return json_line_end(&line);
}

int message_write_lock(struct buf *out, enum command command, struct str username, struct str secret,
                       struct str server) {
    assert(command == COMMAND_LOCK_REQUEST || command == COMMAND_LOCK_DENIED ||
           command == COMMAND_LOCK_ALLOWED);
    struct json_line line = json_line_begin(out, command_name(command));
    json_line_text(&line, "username", username);
    if (secret.ptr) json_line_text(&line, "secret", secret);
    if (server.ptr) json_line_text(&line, "server", server);
    return json_line_end(&line);
}

int message_write_login(struct buf *out, enum command command, struct str username, struct str secret,
                        struct str since) {
    assert(command == COMMAND_LOGIN || command == COMMAND_REGISTER);
    struct json_line line = json_line_begin(out, command_name(command));
    json_line_text(&line, "username", username);
    if (secret.ptr) json_line_text(&line, "secret", secret);
    if (since.ptr) json_line_text(&line, "since", since);
    return json_line_end(&line);
}
