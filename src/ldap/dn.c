// Distinguished names. See dn.h.
#include "ldap/dn.h"

#include <ctype.h>

// The separators of the normal form stand for "," and "+".
#define NEXT_RDN   "\xff"
#define NEXT_VALUE "\xfe"

#define VALUE_MAX 1024 // bytes of one unescaped value; more than any case-folded login has

// --- parsing ----------------------------------------------------------------------------------------------

static void advance(struct str *text, size_t count) {
    *text = (struct str){text->ptr + count, text->len - count};
}

static bool take(struct str *text, struct str prefix) {
    if (text->len < prefix.len || memcmp(text->ptr, prefix.ptr, prefix.len) != 0) return false;
    advance(text, prefix.len);
    return true;
}

static void skip_spaces(struct str *text) {
    while (take(text, STR(" "))) continue;
}

static bool is_one_of(char c, const char *set) {
    return c != '\0' && strchr(set, c) != NULL;
}

static bool take_hex_pair(struct str *text, char *byte) {
    if (text->len < 2) return false;
    const char pair[] = {(char)tolower((unsigned char)text->ptr[0]),
                         (char)tolower((unsigned char)text->ptr[1])};
    if (!hex_read((struct str){pair, 2}, byte, 1)) return false;
    advance(text, 2);
    return true;
}

// Takes an attribute type and its "=".
static enum normalized take_type(struct str *text, struct buf *out) {
    skip_spaces(text);
    struct str type = {text->ptr, 0};
    while (type.len < text->len &&
           (isalnum((unsigned char)type.ptr[type.len]) || is_one_of(type.ptr[type.len], "-.")))
        type.len++;
    advance(text, type.len);
    skip_spaces(text);
    if (type.len == 0 || !take(text, STR("="))) return NORMALIZED_INVALID;
    enum attribute known = attribute_find(type, false);
    enum normalized result =
        string_normalize(known != ATTRIBUTE_UNKNOWN ? attribute_name(known) : type, 0, out);
    return result == NORMALIZED && buf_append_text(out, "=") != 0 ? NORMALIZED_NO_MEMORY : result;
}

// Takes the hexadecimal form of a value, which is a BER string with a tag and a one-byte length.
static bool take_encoded(struct str *text, char bytes[VALUE_MAX], size_t *len) {
    char tag, length;
    if (!take_hex_pair(text, &tag) || !take_hex_pair(text, &length) || (length & 0x80) != 0) return false;
    for (*len = 0; *len < (size_t)length; ++*len)
        if (!take_hex_pair(text, &bytes[*len])) return false;
    skip_spaces(text);
    return true;
}

static bool take_string(struct str *text, char bytes[VALUE_MAX], size_t *len) {
    for (*len = 0; text->len > 0 && !is_one_of(text->ptr[0], ",+"); ++*len) {
        if (*len == VALUE_MAX) return false;
        bool escaped = take(text, STR("\\"));
        if (escaped && take_hex_pair(text, &bytes[*len])) continue;
        if (text->len == 0) return false;
        char c = text->ptr[0];
        if (escaped ? !is_one_of(c, "\\\"+,;<> #=") : c == '\0' || is_one_of(c, "\";<>")) return false;
        bytes[*len] = c;
        advance(text, 1);
    }
    return true;
}

static enum normalized take_value(struct str *text, struct buf *out) {
    char bytes[VALUE_MAX];
    size_t len;
    skip_spaces(text);
    bool valid = take(text, STR("#")) ? take_encoded(text, bytes, &len) : take_string(text, bytes, &len);
    return valid ? string_normalize((struct str){bytes, len}, TRIM_START | TRIM_END, out)
                 : NORMALIZED_INVALID;
}

enum normalized dn_normalize(struct str dn, struct buf *out) {
    if (dn.len == 0) return NORMALIZED;
    for (;;) {
        enum normalized result = take_type(&dn, out);
        if (result == NORMALIZED) result = take_value(&dn, out);
        if (result != NORMALIZED || dn.len == 0) return result;
        bool same_rdn = take(&dn, STR("+"));
        if (!same_rdn && !take(&dn, STR(","))) return NORMALIZED_INVALID;
        if (buf_append_text(out, same_rdn ? NEXT_VALUE : NEXT_RDN) != 0) return NORMALIZED_NO_MEMORY;
    }
}

// --- the layout -------------------------------------------------------------------------------------------

// Returns whether a part of a normal form is a single value that can be used as a C string.
static bool is_plain_value(struct str value) {
    return value.len > 0 && memchr(value.ptr, NEXT_RDN[0], value.len) == NULL &&
           memchr(value.ptr, NEXT_VALUE[0], value.len) == NULL && memchr(value.ptr, '\0', value.len) == NULL;
}

bool dn_base_init(struct dn_base *base, const char *text) {
    *base = (struct dn_base){.attribute = ATTRIBUTE_UNKNOWN};
    if (str_copy(str_of(text), base->text, sizeof base->text) &&
        dn_normalize(str_of(text), &base->normal) == NORMALIZED && base->normal.len > 0) {
        base->value = buf_str(&base->normal);
        const char *end = memchr(base->value.ptr, NEXT_RDN[0], base->value.len);
        if (end != NULL) base->value.len = (size_t)(end - base->value.ptr);
        if (take(&base->value, STR("dc=")))
            base->attribute = ATTRIBUTE_dc;
        else if (take(&base->value, STR("o=")))
            base->attribute = ATTRIBUTE_o;
        else if (take(&base->value, STR("ou=")))
            base->attribute = ATTRIBUTE_ou;
    }
    if (base->attribute != ATTRIBUTE_UNKNOWN && is_plain_value(base->value)) return true;
    dn_base_fini(base);
    return false;
}

void dn_base_fini(struct dn_base *base) {
    buf_free(&base->normal);
}

// Removes whole components from the end of a normal form.
static bool take_last(struct str *normal, struct str last) {
    if (normal->len < last.len) return false;
    size_t before = normal->len - last.len;
    if (memcmp(normal->ptr + before, last.ptr, last.len) != 0) return false;
    if (before > 0 && normal->ptr[before - 1] != NEXT_RDN[0]) return false;
    normal->len = before > 0 ? before - 1 : 0;
    return true;
}

static const struct branch {
    const char *rdn, *child_prefix;
    const char *alias_prefix; // lldap's other spelling, or NULL
    enum dn_kind parent, kind, child;
} branches[] = {
    {"ou=people", "uid=", "cn=", DN_BASE, DN_PEOPLE, DN_USER},
    {"ou=groups", "cn=", "uid=", DN_BASE, DN_GROUPS, DN_GROUP},
    {"ou=apps", "cn=", NULL, DN_BASE, DN_NOTHING, DN_APP},
    {"ou=users", "uid=", NULL, DN_UNIX, DN_UNIX_USERS, DN_UNIX_USER},
    {"ou=groups", "cn=", NULL, DN_UNIX, DN_UNIX_GROUPS, DN_UNIX_GROUP},
};
#define UNIX_RDN "ou=unix"
#define BRANCHES (sizeof branches / sizeof *branches)

static struct dn_target locate(const struct dn_base *base, struct str normal, bool aliases) {
    if (normal.len == 0) return (struct dn_target){.kind = DN_ROOT, .container = DN_ROOT};
    if (str_equal_text(normal, DN_SCHEMA))
        return (struct dn_target){.kind = DN_SUBSCHEMA, .container = DN_ROOT};
    if (!take_last(&normal, buf_str(&base->normal))) return (struct dn_target){.container = DN_ROOT};
    if (normal.len == 0) return (struct dn_target){.kind = DN_BASE, .container = DN_ROOT};
    enum dn_kind parent = take_last(&normal, STR(UNIX_RDN)) ? DN_UNIX : DN_BASE;
    if (normal.len == 0) return (struct dn_target){.kind = DN_UNIX, .container = DN_BASE};
    for (const struct branch *branch = branches; branch < branches + BRANCHES; branch++) {
        if (branch->parent != parent || !take_last(&normal, str_of(branch->rdn))) continue;
        if (normal.len == 0) return (struct dn_target){.kind = branch->kind, .container = parent};
        enum dn_kind container = branch->kind != DN_NOTHING ? branch->kind : DN_BASE;
        bool named = take(&normal, str_of(branch->child_prefix)) ||
                     (aliases && branch->alias_prefix != NULL && take(&normal, str_of(branch->alias_prefix)));
        if (!named || !is_plain_value(normal)) return (struct dn_target){.container = container};
        return (struct dn_target){.kind = branch->child, .name = normal, .container = container};
    }
    return (struct dn_target){.container = parent};
}

struct dn_target dn_locate(const struct dn_base *base, struct str normal) {
    return locate(base, normal, false);
}

struct dn_target dn_locate_with_aliases(const struct dn_base *base, struct str normal) {
    return locate(base, normal, true);
}

// --- writing ----------------------------------------------------------------------------------------------

// Escapes are hexadecimal, so that a client which splits a DN at commas still gets whole components.
int dn_escape(struct str value, struct buf *out) {
    size_t copied = 0;
    int rc = 0;
    for (size_t i = 0; i < value.len; i++) {
        char c = value.ptr[i];
        if (c > '\\' || (c >= '-' && c <= '9')) continue; // Most logins have only these characters.
        bool special = c == '\0' || is_one_of(c, "\\\"+,;<>=") || (i == 0 && c == '#') ||
                       (c == ' ' && (i == 0 || i == value.len - 1));
        if (!special) continue;
        rc |= buf_append(out, value.ptr + copied, i - copied);
        rc |= buf_printf(out, "\\%02X", (unsigned)c);
        copied = i + 1;
    }
    return copied < value.len ? rc | buf_append(out, value.ptr + copied, value.len - copied) : rc;
}

int dn_write(const struct dn_base *base, enum dn_kind kind, struct str name, struct buf *out) {
    int rc = 0;
    if (kind == DN_NOTHING || kind == DN_ROOT) return 0;
    if (kind == DN_SUBSCHEMA) return buf_append_text(out, DN_SCHEMA);
    for (const struct branch *branch = branches; branch < branches + BRANCHES; branch++) {
        if (kind == branch->child) {
            rc |= buf_append_text(out, branch->child_prefix);
            rc |= dn_escape(name, out);
            rc |= buf_append_text(out, ",");
        }
        if (kind == branch->child || kind == branch->kind) {
            rc |= buf_append_text(out, branch->rdn);
            rc |= buf_append_text(out, ",");
        }
    }
    if (kind >= DN_UNIX) rc |= buf_append_text(out, UNIX_RDN ",");
    return rc | buf_append_text(out, base->text);
}
