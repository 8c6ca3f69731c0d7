// Encodes the protocol messages for rooms. See room.h.
#include "wire/room.h"

#include "wire/json.h"

static int end_with(struct json_line *line, struct str activity) {
    json_line_name(line, "activity");
    if (line->status == 0) line->status = buf_append_str(line->out, activity);
    return json_line_end(line);
}

int room_write_word(struct buf *out, const struct room_envelope *envelope, struct str activity) {
    const struct room_word *word = &envelope->word;
    struct json_line line = json_line_begin(out, command_name(COMMAND_ROOM_BROADCAST));
    char group[UUID_TEXT_SIZE];
    uuid_format(&word->group, group);
    json_line_text(&line, "to", str_of(group));
    json_line_number(&line, "clock", word->clock);
    if (word->of != word->clock) json_line_number(&line, "of", word->of);
    json_line_text(&line, "origin", envelope->name.id);
    json_line_number(&line, "sequence", envelope->name.last);
    json_line_number(&line, "at", envelope->at_ms);
    if (envelope->gone.id.len > 0) json_line_run(&line, "gone", &envelope->gone);
    if (envelope->by != 0) json_line_number(&line, "by", envelope->by);
    return end_with(&line, activity);
}

int room_write_runs(struct buf *out, struct str generation, bool heard, uint64_t clock,
                    const struct message_run *runs, size_t count, size_t *taken) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_HERALD));
    json_line_text(&line, "rooms", generation);
    json_line_runs(&line, heard, runs, count, taken);
    if (!heard) json_line_number(&line, "clock", clock);
    return json_line_end(&line);
}

int room_write_heard(struct buf *out, struct str to, struct str cursor, uint64_t at_ms,
                     const struct message_run *name, struct str activity) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_ROOM_BROADCAST));
    json_line_text(&line, "to", to);
    json_line_text(&line, "cursor", cursor);
    json_line_number(&line, "at", at_ms);
    json_line_run(&line, "name", name);
    return end_with(&line, activity);
}

int room_write_missed(struct buf *out, struct str cursor) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_HERALD));
    json_line_text(&line, "missed", STR("rooms"));
    json_line_text(&line, "cursor", cursor);
    return json_line_end(&line);
}

int room_write_refused(struct buf *out, const char *why, const char *code, uint64_t number) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_HERALD));
    json_line_text(&line, "refused", str_of(why));
    json_line_text(&line, "code", str_of(code));
    json_line_number(&line, "number", number);
    return json_line_end(&line);
}
