// Converts the lines `post` and `direct_post` of a bulk export into messages, and counts what it leaves out.
//
// Access check: a message goes only to the listed channel or the conversation that its line names, and the author of a
// direct message must be a member of the conversation.
#pragma once

#include "base/emoji.h"
#include "cli/mattermost/catalog.h"
#include "cli/mattermost/export_file.h"
#include "wire/file_change.h"

struct post_file {
    struct uuid id;
    struct zip_entry entry;
    char name[FILE_NAME_MAX + 1];
};

struct post_reaction {
    uint32_t author;
    char emoji[EMOJI_MAX + 4];
};

// A converted message is one block of bytes without pointers: this struct, its files, its reactions and its activity.
struct post {
    int64_t at_ms, edited_ms; // A reply is never older than its root.
    uint64_t line;
    uint32_t place, author; // their numbers in the catalog
    uint32_t thread; // The messages of a thread share a number above 0. The oldest of them is the root.
    uint32_t file_count, reaction_count, body_len;
    uint32_t text_len; // the part of the body that a search reads
    uint32_t is_pinned;
};
size_t post_size(const struct post *post);
const struct post_file *post_files(const struct post *post);
const struct post_reaction *post_reactions(const struct post *post);
struct str post_body(const struct post *post);

struct post_converter {
    struct catalog *catalog;
    struct export_file *export;
    int64_t now_ms, oldest_ms; // Messages must lie between these times.
    uint64_t file_max;         // bytes
    // Gets each message, which lasts only during the call. Returns 0 or -1.
    int (*emit)(void *context, const struct post *post, struct err *err);
    void *context;
    // Zero the remaining fields.
    uint32_t threads; // the highest number so far
    struct buf block;
    struct slack_message message;
};
// Converts one line, and ignores the lines of other types. Returns 0 or -1.
int posts_convert(struct post_converter *converter, struct str type, const struct value *content,
                  struct err *err);
void posts_fini(struct post_converter *converter);
