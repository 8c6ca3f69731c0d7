// Reads Mattermost's bulk export: a ZIP archive with one file of JSON Lines, and the attachments in the folder `data`.
// Both may be inside one enclosing folder.
#pragma once

#include "lists/zip.h"
#include "render/slack_message.h"

#define EXPORT_LINE_MAX ((size_t)64 << 20) // A line has a whole thread.

struct export_file {
    uint64_t line;       // the number of the line that was read last, or 0
    uint64_t done, size; // the bytes of the lines: those that this pass has read, and all
    bool is_from_server; // The version line names Mattermost's server as its generator, and not a converter.
    bool has_warnings;   // Mattermost has put warnings.txt beside the lines.
    // The remaining fields are private.
    struct zip *zip;
    struct zip_entry lines;
    struct buf path; // the folder of the attachments, followed by the latest path
    size_t folder_len;
    struct parser *parser;
    struct zip_stream *stream;
    struct buf text; // The bytes from `start` on are unread, and those before `scanned` have no line end.
    size_t start, scanned;
    bool has_ended, has_version;
};

// Opens the archive in the file `fd`, which stays the caller's. Call export_close whatever the result. Returns 0 or -1.
int export_open(struct export_file *export, int fd, struct err *err);
void export_close(struct export_file *export);

// Starts a pass over the lines. Returns 0 or -1.
int export_rewind(struct export_file *export, struct err *err);
// Reads the next line after the version line, such as {"type":"post","post":{...}}. Sets its type and the value of the
// field with that name, which both last until the next call. Returns 1, 0 at the end, or -1.
int export_next(struct export_file *export, struct str *type, const struct value **content, struct err *err);

// Finds the attachment with this path. Returns 1, 0 or -1.
int export_find_attachment(struct export_file *export, struct str path, struct zip_entry *entry,
                           struct err *err);

// Converts a text of the current line, and the cards in `props`, which may be NULL. See slack_message_convert.
int export_convert(struct export_file *export, struct str text, const struct value *props,
                   struct slack_message *out);

// Reads a field with milliseconds since 1970. A missing field and null are 0. Returns false for any other value.
bool export_time(const struct value *object, const char *name, int64_t *ms);
