// Reads the sections and entries of a site file. See site_file.h.
#include "cli/site_file/site_file.h"

#include "lists/decode.h"
#include "wire/change.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define MISTAKES_SHOWN 100

const char *site_file_title(const struct site_file *file) {
    return strcmp(file->path, "-") == 0 ? "standard input" : file->path;
}

bool site_mistake(struct site_file *file, uint32_t line, const struct site_object *object, const char *key,
                  const char *format, ...) {
    char text[400], subject[LOGIN_MAX_BYTES + 16] = "";
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    if (object != NULL)
        (void)snprintf(subject, sizeof subject, "%s %.*s: ", site_sections[object->kind].kind,
                       LOGIN_MAX_BYTES, object->name);
    if (file->mistakes++ < MISTAKES_SHOWN)
        say("%s: line %u: %s%s%s%s", site_file_title(file), line, subject, key != NULL ? key : "",
            key != NULL ? ": " : "", text);
    return false;
}

// --- the text ----------------------------------------------------------------------------------------------

// JSON escapes an emoji as two surrogates, such as \ud83c\udfe0, which YAML reads only as \U0001f3e0.
static void join_surrogates(struct buf *text) {
    struct parser *parser = parser_open(SITE_FILE_MAX, YAML_DEPTH_MAX);
    bool is_json =
        parser != NULL && value_read(parser, decode_unmarked(buf_str(text)), &(struct err){0}) != NULL;
    size_t kept = 0;
    parser_close(parser);
    if (!is_json || text->data == NULL) return;
    for (struct str rest = buf_str(text); rest.len > 0;) {
        char high[5] = "", low[5] = "";
        if (str_starts_with(rest, "\\u")) memcpy(high, rest.ptr + 2, 4);
        size_t taken = rest.ptr[0] == '\\' ? 2 : 1;
        if (high[0] != '\0' &&
            (strtoul(high, NULL, 16) & 0xfc00) == 0xd800) { // Valid JSON has the other half too.
            memcpy(low, rest.ptr + 8, 4);
            taken = 12;
            kept += (size_t)snprintf(
                text->data + kept, taken, "\\U%08lx",
                0x10000 + ((strtoul(high, NULL, 16) & 0x3ff) << 10 | (strtoul(low, NULL, 16) & 0x3ff)));
        } else {
            memmove(text->data + kept, rest.ptr, taken);
            kept += taken;
        }
        rest = (struct str){rest.ptr + taken, rest.len - taken};
    }
    buf_truncate(text, kept);
}

// In a container, /dev/stdin may belong to another user, so this function reads the descriptor.
static int read_text(const char *path, struct buf *text, struct err *err) {
    bool is_input = strcmp(path, "-") == 0;
    int fd = is_input ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return err_system(err, errno, "cannot open the file");
    struct decode decode = {0};
    int rc = decode_open(&decode, fd, NULL, err);
    while (rc == 0 && !decode.ended && text->len <= SITE_FILE_MAX) rc = decode_more(&decode, text, err);
    decode_close(&decode);
    if (!is_input) close(fd);
    if (rc != 0)
        return err->code == ERR_INVALID
                   ? err_set(err, ERR_INVALID, "this is not plain text in UTF-8; save the file as UTF-8")
                   : -1;
    if (text->len > SITE_FILE_MAX) return err_set(err, ERR_LIMIT, "the limit is 4 MiB; split the file");
    if (str_starts_with(buf_str(text), SITE_VAULT_MARK)) return err_set(err, ERR_INVALID, SITE_IS_ENCRYPTED);
    join_surrogates(text);
    struct str rest = buf_str(text), line;
    for (unsigned number = 1; text_line(&rest, &line); number++)
        if (!text_is_utf8(line))
            return err_set(err, ERR_INVALID, "line %u: this is not UTF-8; save the file as UTF-8", number);
    return 0;
}

// Returns NULL after it has printed the cause.
static const struct tree_node *read_document(struct site_file *file) {
    struct buf text = {0};
    struct err err;
    const struct tree_node *root = read_text(file->path, &text, &err) == 0
                                       ? yaml_tree_read(&file->tree, decode_unmarked(buf_str(&text)), &err)
                                       : NULL;
    const struct tree_node *document = NULL;
    buf_wipe(&text);
    for (const struct tree_node *each = NULL;
         root != NULL && (each = site_next_item(file, root, each)) != NULL;) {
        if (yaml_tree_is_null(&file->tree, each)) continue;
        if (document == NULL)
            document = each;
        else
            site_mistake(file, each->line, NULL, NULL,
                         "a second document begins here; remove the line --- before it");
    }
    if (document == NULL)
        say("%s: %s", site_file_title(file),
            root == NULL ? err.text : "the file is empty; herald apply --help shows an example");
    if (root == NULL && strstr(err.text, "cannot start any token") != NULL)
        say("a name that starts with @ needs quotes, as in \"@general\"");
    return document;
}

// --- entries -----------------------------------------------------------------------------------------------

// Returns the entry with this name, or else prepares one at the end of the list without counting it.
static struct site_object *find_or_prepare(struct site_file *file, enum site_kind kind, const char *name,
                                           uint32_t line) {
    struct site_object *object = &file->objects[file->count];
    *object = (struct site_object){.kind = kind, .name = name, .line = line, .position = file->count};
    if (!site_sections[kind].ignores_case || group_name_parse(str_of(name), &object->parsed, NULL) != 0)
        return object;
    for (struct site_object *other = file->objects; other < object; other++)
        if (other->kind == kind && strcmp(other->parsed.fold, object->parsed.fold) == 0) return other;
    return object;
}

// `KEY: VALUE` is short for `KEY: {value: VALUE}`.
static bool read_short_setting(struct site_file *file, struct site_object *object,
                               const struct site_pair *pair) {
    object->keys.pairs = malloc(sizeof *pair);
    if (object->keys.pairs == NULL) return site_mistake(file, pair->line, NULL, NULL, "out of memory");
    object->keys.pairs[object->keys.count++] = (struct site_pair){"value", pair->line, pair->value};
    return true;
}

static void read_entry(struct site_file *file, enum site_kind kind, const struct site_pair *pair) {
    struct site_object *object = find_or_prepare(file, kind, pair->key, pair->line);
    if (object->position != file->count) {
        site_mistake(file, pair->line, object, NULL,
                     "duplicate key, because names ignore case; it is also on line %u", object->line);
        return;
    }
    file->count++;
    if (kind == SITE_SETTING && pair->value->kind != TREE_MAPPING
            ? read_short_setting(file, object, pair)
            : site_read_mapping(file, pair->value, object, &object->keys))
        site_read_keys(file, object);
}

// Returns SITE_KIND_COUNT after it has printed the mistake.
static enum site_kind find_section(struct site_file *file, const struct site_pair *pair) {
    for (enum site_kind kind = 0; kind < SITE_KIND_COUNT; kind++)
        if (strcmp(pair->key, site_sections[kind].name) == 0) return kind;
    site_mistake(file, pair->line, NULL, NULL,
                 "unknown section; use settings, users, groups, apps, webhooks or tokens");
    return SITE_KIND_COUNT;
}

static void read_section(struct site_file *file, const struct site_pair *pair) {
    enum site_kind kind = find_section(file, pair);
    struct site_mapping entries = {0};
    bool fits = kind != SITE_KIND_COUNT && site_read_mapping(file, pair->value, NULL, &entries);
    if (fits && file->count + entries.count > SITE_ENTRIES_MAX)
        fits =
            site_mistake(file, entries.pairs[SITE_ENTRIES_MAX - file->count].line, NULL, NULL, SITE_TOO_MANY);
    for (size_t i = 0; fits && i < entries.count; i++) read_entry(file, kind, &entries.pairs[i]);
    free(entries.pairs);
}

// The bots of webhooks are created with the users, so that groups and applications can name them.
static void add_bots(struct site_file *file) {
    for (size_t i = 0, count = file->count; i < count; i++) {
        const struct site_object *webhook = &file->objects[i];
        const struct site_pair *as = site_find_pair(&webhook->keys, "as");
        if (webhook->kind != SITE_WEBHOOK || webhook->absent || as == NULL) continue;
        struct site_object *user =
            find_or_prepare(file, SITE_USER, yaml_tree_text(&file->tree, as->value).ptr, as->line);
        user->posts = true;
        if (user->position == file->count) file->count++;
    }
}

// Deletions come first, so that a renamed object can keep its secret. Admins also come first, so that the last
// admin can hand over.
static size_t rank_of(const struct site_object *object) {
    return (size_t)object->kind * 2 +
           (object->absent || (object->gains_rights && !object->loses_rights) ? 0u : 1u);
}

static int compare_objects(const void *left, const void *right) {
    const struct site_object *a = left, *b = right;
    if (rank_of(a) != rank_of(b)) return rank_of(a) < rank_of(b) ? -1 : 1;
    return (a->position > b->position) - (a->position < b->position);
}

bool site_file_read(struct site_file *file, const char *path) {
    struct site_mapping sections = {0};
    file->path = path;
    const struct tree_node *document = read_document(file);
    if (document == NULL) return false;
    file->objects =
        calloc((size_t)2 * SITE_ENTRIES_MAX, sizeof *file->objects); // Each entry may bring a bot.
    if (file->objects == NULL) return site_mistake(file, document->line, NULL, NULL, "out of memory");
    (void)site_read_mapping(file, document, NULL, &sections);
    for (size_t i = 0; i < sections.count; i++) read_section(file, &sections.pairs[i]);
    free(sections.pairs);
    if (file->mistakes > 0) return false;
    add_bots(file);
    qsort(file->objects, file->count, sizeof *file->objects, compare_objects);
    site_warn_of_inline_secret(file);
    return true;
}

void site_file_fini(struct site_file *file) {
    for (size_t i = 0; i < file->count; i++) {
        free(file->objects[i].keys.pairs);
        buf_wipe(&file->objects[i].body);
    }
    free(file->objects);
    yaml_tree_fini(&file->tree);
}
