// What is typed, as an activity.
#include "cli/live/note.h"

#include "base/clock.h"
#include "base/glyph.h"
#include "base/scan.h"
#include "cli/connect/route.h"
#include "lists/decode.h"
#include "wire/value.h"

#include <string.h>

const char *note_actor(const struct args *args) {
    return route_user(args) || args->target->channel == CHANNEL_HTTP ? route_user(args) : LOGIN_ANONYMOUS;
}

bool note_is_posted(const struct args *args) {
    return args->file == NULL && !args->raw;
}

int note_write(struct buf *out, struct str text, const char *user, int64_t now_ms) {
    char published[CLOCK_RFC3339_SIZE];
    size_t start = out->len;
    clock_rfc3339(now_ms, published);
    if (buf_append_text(
            out, "{\"@context\":\"https://www.w3.org/ns/activitystreams\",\"type\":\"Create\",") == 0 &&
        (!user || (buf_append_text(out, "\"actor\":{\"type\":\"Person\",\"name\":") == 0 &&
                   value_write_text(out, str_of(user)) == 0 && buf_append_text(out, "},") == 0)) &&
        (now_ms == 0 || buf_printf(out, "\"published\":\"%s\",", published) == 0) &&
        buf_append_text(out, "\"object\":{\"type\":\"Note\",\"mediaType\":\"text/plain\",\"content\":") ==
            0 &&
        value_write_text(out, text) == 0 && buf_append_text(out, "}}") == 0)
        return 0;
    buf_truncate(out, start);
    return -1;
}

int note_write_mended(struct buf *out, struct str text, const char *user, int64_t now_ms) {
    struct buf mended = {0};
    if (text_is_utf8(text)) return note_write(out, text, user, now_ms);
    say("the text is not valid UTF-8; invalid bytes are replaced with \xEF\xBF\xBD");
    int status = note_mend(&mended, text) || note_write(out, buf_str(&mended), user, now_ms);
    buf_free(&mended);
    return status ? -1 : 0;
}

int note_write_words(struct buf *out, const struct args *args, size_t first, const char *user,
                     int64_t now_ms) {
    struct buf text = {0};
    int status = 0;
    for (size_t i = first; i < args->word_count && !status; i++)
        status = (i > first && buf_append_text(&text, " ")) || buf_append_text(&text, args->words[i]);
    if (!status) status = note_write_mended(out, buf_str(&text), user, now_ms);
    buf_free(&text);
    return status ? -1 : 0;
}

// Removes the closing braces of the note and of its activity, so that a field can be appended.
static void reopen_note(struct buf *out) {
    buf_truncate(out, out->len - strlen("}}"));
}

int note_add_fields(struct buf *out, struct str fields) {
    if (fields.len == 0) return 0;
    reopen_note(out);
    return buf_printf(out, ",%.*s}}", (int)fields.len, fields.ptr);
}

int note_add_attachments(struct buf *out, struct str objects) {
    reopen_note(out);
    return buf_printf(out, ",\"attachment\":[%.*s]}}", (int)objects.len, objects.ptr);
}

static int copy_field(struct buf *out, struct parser *parser, const struct value *note, const char *name) {
    const struct value *value = value_member(note, name);
    if (value == NULL) return 0;
    reopen_note(out);
    return buf_printf(out, ",\"%s\":", name) || value_write(parser, value, out) || buf_append_text(out, "}}");
}

static bool describes_deleted_file(const struct value *attachment, const struct value *message) {
    const struct str prefix = STR("/v1/files/"), url = value_member_text(attachment, "url");
    if (!str_starts_with(url, prefix.ptr)) return false;
    const struct str id = {url.ptr + prefix.len, url.len - prefix.len};
    struct value_walk files = value_walk(value_member(message, "files"));
    for (const struct value *file; (file = value_next(&files)) != NULL;)
        if (str_equal(value_member_text(file, "id"), id)) return false;
    return true;
}

int note_add_kept_fields(struct buf *out, struct parser *parser, const struct value *message) {
    const struct value *activity = value_member(message, "activity"),
                       *note = value_member(activity, "object");
    if (note == NULL) note = activity;
    const struct value *attachments = value_member(note, "attachment");
    bool is_list = value_kind(attachments) == VALUE_ARRAY;
    struct value_walk walk = value_walk(is_list ? attachments : NULL);
    struct buf kept = {0};
    int status = value_member(note, "inReplyTo") != NULL &&
                 (copy_field(out, parser, note, "inReplyTo") || copy_field(out, parser, note, "tag"));
    for (const struct value *entry = is_list ? value_next(&walk) : attachments; entry != NULL && !status;
         entry = value_next(&walk)) {
        if (value_kind(entry) == VALUE_NULL || describes_deleted_file(entry, message)) continue;
        status = (kept.len > 0 && buf_append_text(&kept, ",")) || value_write(parser, entry, &kept);
    }
    if (!status && kept.len > 0) status = note_add_attachments(out, buf_str(&kept));
    buf_free(&kept);
    return status ? -1 : 0;
}

int note_mend(struct buf *out, struct str text) {
    int status = 0;
    while (text.len > 0 && !status) {
        struct glyph glyph = glyph_next(text);
        bool broken = glyph.kind == GLYPH_BROKEN;
        status = buf_append_str(out, broken ? STR("\xEF\xBF\xBD") : (struct str){text.ptr, glyph.len});
        text = (struct str){text.ptr + glyph.len, text.len - glyph.len};
    }
    return status;
}

bool note_is_blank(struct str line) {
    size_t i = 0;
    line = decode_unmarked(line);
    while (i < line.len && line.ptr[i] && strchr(" \t\r\n", line.ptr[i])) i++;
    return i == line.len;
}

int note_publish(struct live_call *call, struct str line, bool notes, struct buf *scratch) {
    line = decode_unmarked(line);
    if (notes && !meant_begins(line)) {
        scratch->len = 0;
        if (note_write(scratch, line, note_actor(call->args), clock_wall_ms()) ||
            note_add_fields(scratch, call_reply_fields(call)))
            return err_set(&call->refusal, ERR_MEMORY, "out of memory");
        line = buf_str(scratch);
    }
    return call_publish(call, line);
}

// --- what was meant to be JSON -----------------------------------------------------------------------------

static bool is_one_of(char c, const char *these) {
    return c && strchr(these, c);
}

static struct str trim(struct str line) {
    return str_trim(line, " \t\r\n");
}

// A quote of another language is meant for one of JSON.
bool meant_begins(struct str line) {
    line = trim(line);
    if (line.len == 0 || !is_one_of(line.ptr[0], "{[")) return false;
    struct str rest = trim((struct str){line.ptr + 1, line.len - 1});
    if (rest.len == 0) return true;
    if (line.ptr[0] == '[') return rest.ptr[0] == '{';
    return is_one_of(rest.ptr[0], "\"'") || str_equal_text(rest, "}");
}

bool meant_take(struct meant *meant, struct str line) {
    char quote = 0; // no text goes over the end of a line
    for (size_t i = 0; i < line.len; i++) {
        char c = line.ptr[i];
        if (quote) {
            i += c == '\\';
            if (c == quote) quote = 0;
            continue;
        }
        if (is_one_of(c, " \t\r\n")) continue;
        if (is_one_of(c, "\"'")) quote = c;
        if (is_one_of(c, "{[") && buf_append(&meant->open, &c, 1)) return false;
        if (is_one_of(c, "}]") && meant->open.len > 0) buf_truncate(&meant->open, meant->open.len - 1);
        meant->last = c;
    }
    return meant->open.len > 0;
}

bool meant_fits(const struct meant *meant, struct str line) {
    line = trim(line);
    if (line.len == 0 || is_one_of(line.ptr[0], "\"'}],:")) return true;
    bool in_array = meant->open.data[meant->open.len - 1] == '[';
    bool value = meant->last == ':' || (in_array && is_one_of(meant->last, "[,"));
    return value && is_one_of(line.ptr[0], "{[-0123456789tfnTFN");
}

void meant_reset(struct meant *meant) {
    buf_wipe(&meant->open);
    meant->last = 0;
}
