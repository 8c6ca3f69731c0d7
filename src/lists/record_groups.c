// Reads and writes the group names of a user's record. See record.h.
#include "lists/record.h"

#include "base/uuid.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static bool is_hex(struct str text) {
    size_t i = 0;
    while (i < text.len && isxdigit((unsigned char)text.ptr[i])) i++;
    return i == text.len;
}

static bool is_of_ldap(struct str name) {
    return name.len > 3 && strncasecmp(name.ptr, "cn=", 3) == 0;
}

// Appends the first component of a DN such as "cn=Sales\, North,ou=groups", and decodes escapes such as
// "\C3\BC".
static int add_first_part(struct buf *out, struct str name) {
    int status = 0;
    for (size_t i = 3; i < name.len && name.ptr[i] != ',' && !status; i++) {
        uint8_t byte = (uint8_t)name.ptr[i];
        if (byte == '\\' && i + 2 < name.len && is_hex((struct str){name.ptr + i + 1, 2})) {
            byte = (uint8_t)strtoul((char[]){name.ptr[i + 1], name.ptr[i + 2], '\0'}, NULL, 16);
            i += 2;
        } else if (byte == '\\' && i + 1 < name.len) {
            byte = (uint8_t)name.ptr[++i];
        }
        status = buf_append(out, &byte, 1);
    }
    return status;
}

// Finishes the group name that begins at `start`, or drops it if it is empty.
static int end_group(struct buf *groups, size_t start) {
    if (buf_append(groups, "", 1)) return -1;
    size_t len = strlen(groups->data + start);
    buf_truncate(groups, len > 0 ? start + len + 1 : start);
    return 0;
}

int record_drop_duplicate_groups(const struct list *reader, struct buf *groups, struct err *err) {
    enum { SLOTS = 2 * LIST_GROUPS_MAX };
    if (groups->len == 0) return 0;
    const char *table[SLOTS] = {0};
    size_t kept = 0, count = 0;
    for (size_t at = 0; at < groups->len;) {
        struct str name = str_of(groups->data + at);
        size_t slot = secret_table_hash(&reader->seen.key, name) % SLOTS;
        at += name.len + 1;
        while (table[slot] && strcmp(table[slot], name.ptr) != 0) slot = (slot + 1) % SLOTS;
        if (table[slot]) continue;
        if (++count > LIST_GROUPS_MAX)
            return err_set(err, ERR_LIMIT, "the user has more than %u groups; remove some", LIST_GROUPS_MAX);
        table[slot] = memmove(groups->data + kept, name.ptr, name.len + 1);
        kept += name.len + 1;
    }
    buf_truncate(groups, kept);
    return 0;
}

int record_add_own_group(struct list_record *record, struct str name) {
    size_t start = record->groups.len;
    return buf_append_str(&record->groups, name) ? -1 : end_group(&record->groups, start);
}

int record_add_group(struct list_record *record, struct str name) {
    size_t start = record->groups.len;
    struct uuid uuid;
    name = record_trim(name);
    if (uuid_parse(name, &uuid)) return 0; // Authentik lists the names separately
    while (name.len > 0 && name.ptr[0] == '/')
        name = (struct str){name.ptr + 1, name.len - 1}; // Keycloak writes groups as paths
    if (!is_of_ldap(name)) return record_add_own_group(record, name);
    return add_first_part(&record->groups, name) ? -1 : end_group(&record->groups, start);
}

int record_write_group(struct buf *out, struct str name) {
    struct uuid uuid;
    if (name.len == 0) return 0;
    if (!memchr(name.ptr, ';', name.len) && name.ptr[0] != '/' && !is_of_ldap(name) &&
        !uuid_parse(name, &uuid))
        return buf_append_str(out, name);
    int status = buf_append_text(out, "cn=");
    for (size_t i = 0; i < name.len && !status; i++)
        status = name.ptr[i] && strchr(";,|\\", name.ptr[i])
                     ? buf_printf(out, "\\%02X", (unsigned)name.ptr[i])
                     : buf_append(out, name.ptr + i, 1);
    return status;
}

static size_t span_without(struct str text, const char *bytes) {
    size_t len = 0;
    while (len < text.len && !(text.ptr[len] && strchr(bytes, text.ptr[len]))) len++;
    return len;
}

int record_add_groups(struct list_record *record, struct str text) {
    text = record_trim(text);
    const char *between = span_without(text, ";\n") < text.len ? ";\n"
                          : span_without(text, "|") < text.len ? "|"
                          : is_of_ldap(text)                   ? ""
                                                               : ",";
    while (text.len > 0) {
        size_t len = span_without(text, between);
        if (record_add_group(record, (struct str){text.ptr, len})) return -1;
        len += len < text.len;
        text = (struct str){text.ptr + len, text.len - len};
    }
    return 0;
}
