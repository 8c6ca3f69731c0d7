// Locates the user objects in a JSON file. See json_document.h.
#include "lists/json_document.h"

#include "base/scan.h"
#include "lists/bulk_line.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

static bool is_space(char byte) {
    return byte && strchr(" \t\r\n", byte);
}

size_t document_measure(struct str text) {
    unsigned depth = 0;
    bool quoted = false, begun = false;
    for (size_t i = 0; i < text.len; i++) {
        char byte = text.ptr[i];
        if (quoted) {
            i += byte == '\\';
            quoted = byte != '"';
        } else if (!begun && (is_space(byte) || byte == ',' || byte == '[' || byte == ']')) {
            continue;
        } else if (begun && depth == 0 && (byte == ',' || byte == ']')) {
            return i; // the end of a number, string or literal
        } else {
            quoted = byte == '"';
            depth += byte == '{' || byte == '[';
            if (byte == '}' || byte == ']') depth -= depth > 0;
            if (begun && depth == 0 && byte == '}') return i + 1;
        }
        begun = true;
    }
    return 0;
}

// --- nested user lists ------------------------------------------------------------------------------------

// Returns true inside a user list as exported by Keycloak, Google, Moodle, Microsoft, Authentik, SCIM, lldap
// or Nextcloud.
static bool is_list(const struct document *document) {
    static const char *const lists[] = {"users",          "value", "results", "Resources", "data.users",
                                        "ocs.data.users", "data",  "people",  "accounts"};
    char path[(DOCUMENT_NAME + 1) * DOCUMENT_DEPTH] = "";
    if (document->depth == 0 || document->depth > DOCUMENT_DEPTH) return false;
    if (document->depth == 1) return document->keyed && !document->open[1].array;
    for (unsigned i = 2; i <= document->depth; i++) {
        if (document->open[i - 1].array) return false;
        size_t len = strlen(path);
        (void)snprintf(path + len, sizeof path - len, "%s%s", i > 2 ? "." : "", document->open[i].name);
    }
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
        if (strcasecmp(lists[i], path) == 0)
            return document->open[document->depth].array || strstr(lists[i], "users") != NULL;
    return false;
}

static void enter(struct document *document, bool array) {
    if (++document->depth > DOCUMENT_DEPTH) return;
    document->open[document->depth].array = array;
    memcpy(document->open[document->depth].name, document->name, DOCUMENT_NAME);
}

static void step(struct document *document, char byte) {
    if (document->quoted) {
        bool ends = byte == '"' && !document->escaped;
        if (!ends && document->name_len < DOCUMENT_NAME - 1) document->name[document->name_len++] = byte;
        document->escaped = byte == '\\' && !document->escaped;
        document->quoted = !ends;
    } else if (byte == '"') {
        document->quoted = true;
        document->name_len = 0;
        memset(document->name, 0, sizeof document->name);
    } else if (byte == '{' || byte == '[') {
        enter(document, byte == '[');
    } else if (byte == '}' || byte == ']') {
        document->depth -= document->depth > 0;
    }
}

size_t document_pass(struct document *document, struct str text) {
    for (size_t i = 0; i < text.len; i++) {
        if (!document->quoted && text.ptr[i] == '{' && is_list(document)) return i;
        step(document, text.ptr[i]);
    }
    return text.len;
}

// --- detecting the layout ---------------------------------------------------------------------------------

// Returns true if the object that starts here has a login field. Such an object is a user, not a wrapper
// around a list.
static bool is_person(struct str text) {
    static const char *const logins[] = {"user_id", "userid", "username", "login", "uid"};
    struct document inner = {0};
    for (size_t i = 0; i < text.len; i++) {
        step(&inner, text.ptr[i]);
        if (inner.depth == 0 && i > 0) return false;
        if (inner.quoted || inner.depth != 1 || text.ptr[i] != ':') continue;
        for (size_t name = 0; name < sizeof logins / sizeof *logins; name++)
            if (strcasecmp(inner.name, logins[name]) == 0) return true;
    }
    return false;
}

// Returns true if a line ends inside an object and the next line starts a new object. The file is then JSON
// Lines with a truncated line.
static bool is_broken(struct str text, size_t at) {
    size_t before = at, next = at;
    while (before > 0 && is_space(text.ptr[before])) before--;
    while (next < text.len && is_space(text.ptr[next])) next++;
    return next < text.len && text.ptr[next] == '{' && !strchr("[:", text.ptr[before]);
}

// Returns true if the text starts with a line of a bulk export. With a further field, it may be an object of users instead.
static bool is_bulk_line(struct str text, size_t most) {
    struct bulk_scan scan = {0};
    enum bulk_line kind = bulk_line_kind(text);
    if (kind == BULK_LINE_NONE) return false;
    bulk_scan_add(&scan, (struct str){text.ptr, text.len < most ? text.len : most});
    return kind == BULK_LINE_VERSION || scan.commas == 1;
}

static enum document_kind guess(struct document *document, struct str text, size_t most, bool last) {
    bool spans = false, members = false, bulk = is_bulk_line(text, most);
    size_t at = 0;
    for (; at < text.len; at++) {
        bool plain = !document->quoted;
        if (plain && text.ptr[at] == '{' && document->depth == 1 && !members) {
            members = true;
            document->keyed = !bulk && is_person((struct str){text.ptr + at, text.len - at});
        }
        if (plain && text.ptr[at] == '{' && is_list(document)) return DOCUMENT_INSIDE;
        step(document, text.ptr[at]);
        if (plain && document->depth == 0 && at > 0) break;
        if (text.ptr[at] != '\n' && text.ptr[at] != '\r') continue;
        bool members_follow = document->depth <= DOCUMENT_DEPTH && !document->open[document->depth].array;
        if (document->quoted || (members_follow && is_broken(text, at))) return DOCUMENT_LINES;
        spans = true;
        // The result is the same for each further line break in this whitespace.
        while (at + 1 < text.len && is_space(text.ptr[at + 1])) at++;
    }
    if (at > most) // too long for one user
        return spans || (at == text.len && !bulk) ? DOCUMENT_INSIDE : DOCUMENT_LINES;
    if (at < text.len) return spans ? DOCUMENT_VALUES : DOCUMENT_LINES;
    return last ? DOCUMENT_LINES : DOCUMENT_UNKNOWN;
}

// Skips whitespace and comments. Nothing remains after an incomplete comment.
static struct str skip_comments(struct str text, bool *found) {
    for (;;) {
        while (text.len > 0 && is_space(text.ptr[0])) text = str_skip(text, 1);
        const char *end = str_starts_with(text, "/*")                                ? "*/"
                          : str_starts_with(text, "/") || str_starts_with(text, "#") ? "\n"
                                                                                     : NULL;
        if (end == NULL) return text;
        const char *at = memmem(text.ptr, text.len, end, strlen(end));
        text = str_skip(text, at != NULL ? (size_t)(at - text.ptr) + strlen(end) : text.len);
        *found = true;
    }
}

void document_begin(struct document *document, struct str text, size_t most, bool last) {
    static const char setting_begins[] = "{\"setting\":";
    bool commented = false;
    *document = (struct document){0};
    const size_t whole = text.len;
    text = skip_comments(text, &commented);
    last |= commented && whole > most;
    bool setting = text.len >= sizeof setting_begins - 1 &&
                   memcmp(text.ptr, setting_begins, sizeof setting_begins - 1) == 0;
    if (text.len == 0)
        document->kind = last ? DOCUMENT_LINES : DOCUMENT_UNKNOWN;
    else if (text.ptr[0] != '{' || setting) // a setting may be long
        document->kind = text.ptr[0] == '[' ? DOCUMENT_VALUES : DOCUMENT_LINES;
    else
        document->kind = guess(document, text, most, last);
    // In JSON Lines, a comment is only one invalid line.
    if (commented && document->kind > DOCUMENT_LINES) document->kind = DOCUMENT_COMMENTED;
    *document = (struct document){.kind = document->kind, .keyed = document->keyed};
}
