// Finds the parts of a bulk export, and splits its lines. See export_file.h.
#include "cli/mattermost/export_file.h"

#include "base/byte_order_mark.h"

#include <string.h>

#define READ_BYTES ((size_t)256 * 1024)
#define SUFFIX     ".jsonl"
#define TYPE_SIZE  32

// --- the archive ---------------------------------------------------------------------------------------------

// The files of JSON Lines at the top of the archive, and those one folder below.
struct candidates {
    unsigned counts[2];
    struct zip_entry entries[2];
    char folder[256]; // of entries[1], with its slash
};

static void note_entry(void *context, struct str name, const struct zip_entry *entry) {
    struct candidates *found = context;
    const char *slash = memchr(name.ptr, '/', name.len);
    size_t folder_len = slash != NULL ? (size_t)(slash - name.ptr) + 1 : 0, suffix_len = strlen(SUFFIX);
    if (name.len < suffix_len ||
        !str_equal_text((struct str){name.ptr + name.len - suffix_len, suffix_len}, SUFFIX))
        return;
    // An attachment can have any name, and must never pass for the export.
    if (str_starts_with(name, "data/") || memchr(name.ptr + folder_len, '/', name.len - folder_len) != NULL ||
        (slash != NULL && !str_copy((struct str){name.ptr, folder_len}, found->folder, sizeof found->folder)))
        return;
    found->counts[slash != NULL]++;
    found->entries[slash != NULL] = *entry;
}

int export_open(struct export_file *export, int fd, struct err *err) {
    struct candidates found = {0};
    *export = (struct export_file){.zip = zip_open(fd, note_entry, &found, err)};
    if (export->zip == NULL) return -1;
    bool is_enclosed = found.counts[0] == 0;
    if (found.counts[is_enclosed] != 1)
        return err_set(err, ERR_INVALID,
                       "the archive has %s " SUFFIX
                       " file at its top: it needs exactly one, such as import" SUFFIX
                       ", beside the folder data",
                       found.counts[is_enclosed] == 0 ? "no" : "more than one");
    export->lines = found.entries[is_enclosed];
    export->size = export->lines.size;
    export->parser = parser_open(EXPORT_LINE_MAX, PARSER_DEPTH_MAX);
    const char *folder = is_enclosed ? found.folder : "";
    if (export->parser == NULL || buf_printf(&export->path, "%swarnings.txt", folder) != 0)
        return err_set(err, ERR_MEMORY, "out of memory");
    // A damaged entry of that name does not concern the import.
    export->has_warnings = zip_find(export->zip, buf_str(&export->path), &(struct zip_entry){0}, NULL) != 0;
    buf_truncate(&export->path, strlen(folder));
    if (buf_append_text(&export->path, "data/") != 0) return err_set(err, ERR_MEMORY, "out of memory");
    export->folder_len = export->path.len;
    return 0;
}

void export_close(struct export_file *export) {
    zip_stream_close(export->stream);
    zip_close(export->zip);
    parser_close(export->parser);
    buf_free(&export->path);
    buf_free(&export->text);
}

int export_find_attachment(struct export_file *export, struct str path, struct zip_entry *entry,
                           struct err *err) {
    buf_truncate(&export->path, export->folder_len);
    if (buf_append_str(&export->path, path) != 0) return err_set(err, ERR_MEMORY, "out of memory");
    bool is_folder = strchr("/\\", export->path.data[export->path.len - 1]) != NULL;
    return is_folder ? 0 : zip_find(export->zip, buf_str(&export->path), entry, err);
}

// --- lines ---------------------------------------------------------------------------------------------------

int export_rewind(struct export_file *export, struct err *err) {
    zip_stream_close(export->stream);
    buf_truncate(&export->text, 0);
    export->line = export->done = export->start = export->scanned = 0;
    export->has_ended = export->has_version = false;
    export->stream = zip_stream_open(export->zip, &export->lines, err);
    return export->stream != NULL ? 0 : -1;
}

static int read_more(struct export_file *export, struct err *err) {
    struct buf *text = &export->text;
    buf_consume(text, export->start);
    export->scanned = text->len;
    export->start = 0;
    if (buf_reserve(text, READ_BYTES) != 0) return err_set(err, ERR_MEMORY, "out of memory");
    ssize_t got = zip_stream_read(export->stream, text->data + text->len, READ_BYTES, err);
    if (got < 0) return -1;
    text->len += (size_t)got;
    export->has_ended = got == 0;
    bool is_first = export->done == 0;
    export->done += (uint64_t)got;
    return is_first ? byte_order_mark_strip(text, "the " SUFFIX " file", err) : 0;
}

// Returns 1, 0 at the end, or -1.
static int read_line(struct export_file *export, struct str *line, struct err *err) {
    const struct buf *text = &export->text;
    for (export->line++;;) {
        size_t unscanned = text->len - export->scanned;
        const char *found = unscanned > 0 ? memchr(text->data + export->scanned, '\n', unscanned) : NULL;
        size_t end = found != NULL ? (size_t)(found - text->data) : text->len;
        if (end - export->start > EXPORT_LINE_MAX)
            return err_set(err, ERR_LIMIT,
                           "the line is longer than 64 MiB: remove it, or some of its replies");
        if (found != NULL || (export->has_ended && end > export->start)) {
            *line = (struct str){text->data + export->start, end - export->start};
            export->start = export->scanned = end + (found != NULL);
            return 1;
        }
        if (export->has_ended) return 0;
        if (read_more(export, err) != 0) return -1;
    }
}

static bool is_blank(struct str line) {
    for (size_t i = 0; i < line.len; i++)
        if (line.ptr[i] != ' ' && line.ptr[i] != '\t' && line.ptr[i] != '\r') return false;
    return true;
}

static int refuse_format(struct err *err) {
    return err_set(err, ERR_INVALID,
                   "the " SUFFIX
                   " file does not start with a version line, so it is not a bulk export: create "
                   "one with mmctl export create, or with mmetl");
}

int export_next(struct export_file *export, struct str *type, const struct value **content, struct err *err) {
    char field[TYPE_SIZE];
    struct str line = {0};
    int more;
    while ((more = read_line(export, &line, err)) == 1) {
        if (is_blank(line)) continue;
        const struct value *object = value_read(export->parser, line, err);
        if (object == NULL && export->has_ended &&
            line.ptr + line.len == export->text.data + export->text.len)
            return err_set(err, ERR_INVALID,
                           "the " SUFFIX
                           " file ends within this line, so the export is cut short: create it again");
        if (object == NULL && !text_is_utf8(line))
            return err_set(err, ERR_INVALID,
                           "the line is not UTF-8: use the original export, or save the file as UTF-8");
        if (object == NULL) return -1;
        *type = value_member_text(object, "type");
        *content = str_copy(*type, field, sizeof field) ? value_member(object, field) : NULL;
        if (!str_equal_text(*type, "version")) return export->has_version ? 1 : refuse_format(err);
        if (!str_equal_text(value_text(*content), "1"))
            return err_set(err, ERR_VERSION,
                           "the export's version is not 1, which is the only one that this Herald can read");
        export->has_version = true;
        export->is_from_server =
            str_equal_text(value_member_text(value_member(object, "info"), "generator"), "mattermost-server");
    }
    if (more == 0) export->line = 0;
    return more == 0 && !export->has_version ? refuse_format(err) : more;
}

int export_convert(struct export_file *export, struct str text, const struct value *props,
                   struct slack_message *out) {
    return slack_message_convert(export->is_from_server ? SLACK_MATTERMOST : SLACK_MMETL, text,
                                 export->parser, props, out);
}

bool export_time(const struct value *object, const char *name, int64_t *ms) {
    const struct value *value = value_member(object, name);
    uint64_t number = 0;
    bool is_valid = value == NULL || value_kind(value) == VALUE_NULL ||
                    (text_parse_u64(value_text(value), &number) && number <= INT64_MAX);
    *ms = is_valid ? (int64_t)number : 0;
    return is_valid;
}
