// Matches room messages against a search. See message_search.h.
#include "store/messages/message_search.h"

#include "store/directory/directory.h"
#include "wire/value.h"

#include <string.h>

#define DEPTH_MAX 1000 // the highest value of the option max_depth

// Nearly every message has some of these fields, and users do not see their values.
static const char ignored_fields[] =
    "authenticated_user type verb objectType @context mediaType id published updated";

int message_search_init(struct message_search *search, struct str query) {
    *search = (struct message_search){.parser = parser_open(STORED_MESSAGE_MAX, DEPTH_MAX)};
    return search->parser ? search_fold(query, &search->words) : -1;
}

void message_search_fini(struct message_search *search) {
    if (search->parser) parser_close(search->parser);
    buf_free(&search->words);
    buf_free(&search->text);
    search->parser = NULL;
}

// Appends every string within a value, each followed by a space. The parser limits the depth.
static int collect_text(const struct value *root, struct buf *text) {
    struct value_walk stack[DEPTH_MAX + 1];
    size_t depth = 0;
    stack[depth++] = value_walk(root);
    while (depth > 0) {
        struct value_walk *walk = &stack[depth - 1];
        const struct value *value = value_next(walk);
        enum value_kind kind = value_kind(value);
        if (!value)
            depth--;
        else if (value_kind(walk->whole) == VALUE_OBJECT && text_has(ignored_fields, walk->name))
            continue;
        else if ((kind == VALUE_ARRAY || kind == VALUE_OBJECT) && depth <= DEPTH_MAX)
            stack[depth++] = value_walk(value);
        else if (kind == VALUE_TEXT &&
                 (search_fold(value_text(value), text) != 0 || buf_append_text(text, " ") != 0))
            return -1;
    }
    return 0;
}

int message_search_matches(struct message_search *search, struct str activity) {
    struct err err;
    struct str rest = buf_str(&search->words), word;
    const struct value *root = value_read(search->parser, activity, &err);
    if (!root) return err.code == ERR_MEMORY ? -1 : 0;
    buf_truncate(&search->text, 0);
    if (collect_text(root, &search->text) != 0) return -1;
    while (search_next_word(&rest, &word))
        if (search->text.len < word.len || !memmem(search->text.data, search->text.len, word.ptr, word.len))
            return 0;
    return 1;
}
