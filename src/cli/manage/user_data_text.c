// Formats one user's data for reading. See user_data_text.h.
#include "cli/manage/user_data_text.h"

#include "base/glyph.h"
#include "render/activity_text.h"
#include "render/plain.h"

#include <ctype.h>

#define ID_DIGITS  12
#define NAME_START 100 // A long name keeps this many bytes of its start,
#define NAME_END   20  // and this many of its end, where the extension is.

void user_data_text_fini(struct user_data_text *text) {
    buf_free(&text->reader.scratch);
    buf_free(&text->content);
}

// Keeps spaces and tabs, which matter in code.
static int append_line(struct buf *out, struct str line) {
    int rc = 0;
    for (size_t start = 0, end = 0; end <= line.len; end++) {
        if (end < line.len && line.ptr[end] != ' ' && line.ptr[end] != '\t') continue;
        rc |= plain_append(out, (struct str){line.ptr + start, end - start});
        if (end < line.len) rc |= buf_append(out, line.ptr + end, 1);
        start = end + 1;
    }
    return rc;
}

static int append_indented(struct buf *out, struct str text) {
    int rc = 0;
    for (size_t start = 0, end = 0; start < text.len; end++) {
        if (end < text.len && text.ptr[end] != '\n') continue;
        rc |= buf_append_text(out, "    ");
        rc |= append_line(out, (struct str){text.ptr + start, end - start});
        rc |= buf_append_text(out, "\n");
        start = end + 1;
    }
    return rc;
}

// Writes a field's name such as "created_at" as "Created at".
static int append_label(struct buf *out, struct str name) {
    int rc = 0;
    for (size_t i = 0; i < name.len; i++)
        rc |= buf_printf(out, "%c",
                         i == 0               ? toupper((unsigned char)name.ptr[i])
                         : name.ptr[i] == '_' ? ' '
                                              : name.ptr[i]);
    return rc;
}

// Writes a time such as 2027-01-31T03:15:00Z as "2027-01-31 03:15:00 UTC".
static int append_time(struct buf *out, const char *before, struct str time) {
    if (time.len < strlen("2027-01-31T03:15:00Z")) return 0;
    return buf_printf(out, "%s%.10s %.8s UTC", before, time.ptr, time.ptr + strlen("2027-01-31T"));
}

static bool starts_section(struct user_data_text *text, struct str section) {
    return !str_equal_text(section, text->section) && str_copy(section, text->section, sizeof text->section);
}

int user_data_text_path(const struct value *file, struct buf *out) {
    struct str id = value_member_text(file, "id"), name = value_member_text(file, "name");
    if (id.len < ID_DIGITS) return -1;
    int rc = buf_printf(out, "files/%.*s-", ID_DIGITS, id.ptr + id.len - ID_DIGITS);
    for (size_t at = 0; at < name.len;) {
        struct glyph glyph = glyph_next((struct str){name.ptr + at, name.len - at});
        char first = name.ptr[at];
        bool is_safe = (glyph.kind == GLYPH_SHOWN || first == ' ') && strchr("/\\:*?\"<>|", first) == NULL &&
                       !(at + 1 == name.len && (first == '.' || first == ' '));
        if (at < NAME_START || at + NAME_END >= name.len)
            rc |= is_safe ? buf_append(out, name.ptr + at, glyph.len) : buf_append_text(out, "_");
        at += glyph.len;
    }
    return rc;
}

int user_data_text_message(struct user_data_text *text, const struct value *record, struct buf *out) {
    const struct value *activity = value_member(record, "activity");
    struct str with = value_member_text(record, "with"), name = value_member_text(record, "author_name");
    int rc = 0;
    if (starts_section(text, value_member_text(record, "room_number"))) {
        rc |= with.len > 0 ? plain_append_after(out, "== Conversation with ", with)
                           : plain_append_after(out, "== Room ", value_member_text(record, "room"));
        rc |= buf_append_text(out, " ==\n\n");
    }
    rc |= append_time(out, "", value_member_text(record, "at"));
    rc |= plain_append_after(out, " ", value_member_text(record, "author"));
    if (name.len > 0) rc |= plain_append_after(out, " (", name) || buf_append_text(out, ")");
    if (value_member(value_member(activity, "object"), "inReplyTo") != NULL)
        rc |= buf_append_text(out, ", as a reply");
    rc |= append_time(out, ", edited ", value_member_text(record, "edited_at"));
    rc |= buf_append_text(out, "\n");
    text->reader.verbatim = true;
    rc |= activity_render(&text->reader, text->parser, activity, &text->content);
    if (!activity_is_blank(activity)) rc |= append_indented(out, buf_str(&text->content));
    struct value_walk files = value_walk(value_member(record, "files"));
    for (const struct value *file; (file = value_next(&files)) != NULL;) {
        rc |= buf_append_text(out, "  Attached: ");
        rc |= user_data_text_path(file, out);
        rc |= buf_append_text(out, "\n");
    }
    return rc | buf_append_text(out, "\n");
}

int user_data_text_other(struct user_data_text *text, const struct value *record, struct buf *out) {
    struct value_walk fields = value_walk(record);
    struct str type = value_text(value_next(&fields));
    int rc = 0;
    if (starts_section(text, type)) {
        rc |= buf_append_text(out, "== ");
        rc |= append_label(out, type);
        rc |= buf_append_text(out, str_equal_text(type, "account") ? " ==\n\n" : "s ==\n\n");
    }
    for (const struct value *field; (field = value_next(&fields)) != NULL;) {
        struct str shown = value_is_true(field) ? STR("yes") : value_text(field);
        if (shown.len == 0) continue;
        rc |= append_label(out, fields.name);
        bool is_time = fields.name.len > 3 && memcmp(fields.name.ptr + fields.name.len - 3, "_at", 3) == 0;
        rc |= is_time ? append_time(out, ": ", shown) : plain_append_after(out, ": ", shown);
        rc |= buf_append_text(out, "\n");
    }
    return rc | buf_append_text(out, "\n");
}
