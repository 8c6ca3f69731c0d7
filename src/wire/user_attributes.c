// Lists of user attributes, and the names that applications receive. See user_attributes.h.
#include "wire/user_attributes.h"

#include "base/glyph.h"
#include "base/scan.h"
#include "wire/value.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define CHECK_FIELD(field, ...) static_assert(sizeof #field - 1 <= USER_FIELD_MAX, "raise USER_FIELD_MAX");
USER_ATTRIBUTES(CHECK_FIELD)

#define ROW(field, label, ldap, claim, writer, part_of_name) {#field, label, claim, writer, part_of_name},
const struct user_attribute_row user_attributes[USER_ATTRIBUTE_COUNT] = {USER_ATTRIBUTES(ROW)};

enum user_attribute user_attribute_named(struct str field) {
    enum user_attribute attribute = 0;
    while (attribute < USER_ATTRIBUTE_COUNT && !str_equal_text(field, user_attributes[attribute].field))
        attribute++;
    return attribute;
}

bool user_value_is_valid(struct str value) {
    if (value.len > USER_VALUE_MAX) return false;
    for (size_t i = 0; i < value.len; i++)
        if ((unsigned char)value.ptr[i] < 0x20 || value.ptr[i] == 0x7f) return false;
    return text_is_utf8(value);
}

struct str user_value_trim(struct str value) {
    return str_trim(value, " ");
}

// --- lists --------------------------------------------------------------------------------------------------

// Takes the next line off the list. Returns false at the end, and at a line that is incomplete or unknown.
static bool next_line(struct str *list, enum user_attribute *attribute, struct str *value) {
    const char *end = list->len > 0 ? memchr(list->ptr, '\n', list->len) : NULL;
    const char *equals = end != NULL ? memchr(list->ptr, '=', (size_t)(end - list->ptr)) : NULL;
    if (equals == NULL) return false;
    *attribute = user_attribute_named((struct str){list->ptr, (size_t)(equals - list->ptr)});
    if (*attribute == USER_ATTRIBUTE_COUNT) return false;
    *value = (struct str){equals + 1, (size_t)(end - equals - 1)};
    *list = (struct str){end + 1, list->len - (size_t)(end + 1 - list->ptr)};
    return true;
}

bool user_list_is_valid(struct str list) {
    enum user_attribute attribute, least = 0;
    for (struct str value; next_line(&list, &attribute, &value); least = attribute + 1)
        if (attribute < least || !user_value_is_valid(value) || user_value_trim(value).len != value.len)
            return false;
    return list.len == 0;
}

void user_list_add(char list[USER_LIST_SIZE], enum user_attribute attribute, struct str value) {
    size_t used = strlen(list);
    int added = snprintf(list + used, USER_LIST_SIZE - used, "%s=%.*s\n", user_attributes[attribute].field,
                         (int)value.len, value.len > 0 ? value.ptr : "");
    assert(added > 0 && used + (size_t)added < USER_LIST_SIZE);
}

struct str user_list_get(struct str list, enum user_attribute attribute) {
    enum user_attribute found;
    for (struct str value; next_line(&list, &found, &value);)
        if (found == attribute) return value;
    return (struct str){0};
}

unsigned user_list_bits(struct str list) {
    enum user_attribute attribute;
    unsigned bits = 0;
    for (struct str value; next_line(&list, &attribute, &value);) bits |= 1u << attribute;
    return bits;
}

int user_list_write_json(struct buf *out, struct str list) {
    enum user_attribute attribute;
    for (struct str value; next_line(&list, &attribute, &value);)
        if (value.len > 0 && (buf_printf(out, ",\"%s\":", user_attributes[attribute].field) != 0 ||
                              value_write_text(out, value) != 0))
            return -1;
    return 0;
}

// --- first and last names -----------------------------------------------------------------------------------

struct str user_display_name(const struct user_names *user) {
    struct str name = user_value_trim(str_of(user->full_name));
    return name.len > 0 ? name : str_of(user->login);
}

// Returns the rest of `name` if `part` is its first or last words, and otherwise a NULL pointer.
static struct str name_without(struct str name, struct str part) {
    if (part.len == 0 || part.len >= name.len) return (struct str){0};
    size_t rest = name.len - part.len;
    if (name.ptr[part.len] == ' ' && memcmp(name.ptr, part.ptr, part.len) == 0)
        return user_value_trim((struct str){name.ptr + part.len, rest});
    if (name.ptr[rest - 1] == ' ' && memcmp(name.ptr + rest, part.ptr, part.len) == 0)
        return user_value_trim((struct str){name.ptr, rest});
    return (struct str){0};
}

// Splits a name without a plain space before its last word, and returns the first or the last part.
static struct str split_at_other_space(struct str name, bool first) {
    struct str before = {name.ptr, 0}, word = {name.ptr, 0};
    for (struct str rest = name; rest.len > 0;) {
        struct glyph glyph = glyph_next(rest);
        if (glyph.kind != GLYPH_SPACE && word.ptr + word.len != rest.ptr) {
            before.len = (size_t)(word.ptr - name.ptr) + word.len;
            word = (struct str){rest.ptr, 0};
        }
        if (glyph.kind != GLYPH_SPACE) word.len += glyph.len;
        rest = (struct str){rest.ptr + glyph.len, rest.len - glyph.len};
    }
    return first ? before : word.len > 0 ? word : name;
}

struct str user_attribute_for_apps(const struct user_names *user, enum user_attribute attribute) {
    struct str list = str_of(user->attributes), stored = user_list_get(list, attribute);
    bool first = attribute == USER_first_name;
    if (stored.len > 0 || (!first && attribute != USER_last_name)) return stored;
    struct str name = user_display_name(user),
               other = user_list_get(list, first ? USER_last_name : USER_first_name);
    // LDAP requires a last name, so only the first name can be missing.
    if (first && str_equal(name, other)) return STR("");
    struct str rest = name_without(name, other);
    if (rest.ptr != NULL) return rest;
    size_t last_word = name.len;
    while (last_word > 0 && name.ptr[last_word - 1] != ' ') last_word--;
    if (last_word == 0 && !normal_is_ascii(name)) return split_at_other_space(name, first);
    return first ? user_value_trim((struct str){name.ptr, last_word})
                 : (struct str){name.ptr + last_word, name.len - last_word};
}

void user_list_join_name(struct str list, char *full_name, size_t capacity) {
    struct str first = user_list_get(list, USER_first_name), last = user_list_get(list, USER_last_name);
    char both[2 * USER_VALUE_MAX + 2];
    (void)snprintf(both, sizeof both, "%.*s %.*s", (int)first.len, first.len > 0 ? first.ptr : "",
                   (int)last.len, last.len > 0 ? last.ptr : "");
    struct str name = user_value_trim(str_of(both));
    if (name.len >= capacity) name.len = capacity - 1;
    while (!text_is_utf8(name)) name.len--;
    (void)str_copy(user_value_trim(name), full_name, capacity);
}
