// Tells passwords from placeholders and hashes. See password_field.h.
#include "lists/password_field.h"

#include "base/imported_hash.h"
#include "lists/record.h"

#include <string.h>
#include <strings.h>

#define SCHEME_MAX        32u // The longest name between the braces of "{SCHEME}".
#define DIGEST_TEXT_MIN   22u // The length of an MD5 digest in base 64.
#define DJANGO_UNUSABLE   40u // Django marks an account without a password by "!" and 40 random characters.
#define LETTERS_OR_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

static struct str skip(struct str text, size_t len) {
    return (struct str){text.ptr + len, text.len - len};
}

// Returns the length of the longest prefix of `text` that contains only characters from `bytes`.
static size_t span(struct str text, const char *bytes) {
    size_t len = 0;
    while (len < text.len && text.ptr[len] && strchr(bytes, text.ptr[len])) len++;
    return len;
}

static bool starts_with(struct str text, const char *prefix) {
    return text.len >= strlen(prefix) && strncasecmp(text.ptr, prefix, strlen(prefix)) == 0;
}

static bool repeats(struct str text, const char *mark) {
    size_t len = strlen(mark), at = 0;
    while (at + len <= text.len && memcmp(text.ptr + at, mark, len) == 0) at += len;
    return text.len > 0 && at == text.len;
}

static bool is_placeholder(struct str text) {
    static const char *const words[] = {
        // Password placeholders in Unix account files.
        "x", "!", "!!", "!*", "!x", "*0", "*1", "*LK*", "*NP*", "NP", "*LOCKED*",
        // Placeholders for a missing value in databases, scripts and spreadsheets.
        "NULL", "(null)", "\\N", "None", "(none)", "nil", "undefined", "N/A", "#N/A", "#REF!", "#VALUE!",
        "#NAME?", "-",
        // Placeholders in exports that hide passwords.
        "REDACTED", "[REDACTED]", "<redacted>", "[FILTERED]", "<hidden>", "(hidden)",
        // Moodle and Active Directory write these for passwords that are stored elsewhere.
        "not cached", "ABCD!efgh12345$67890"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (strlen(words[i]) == text.len && starts_with(text, words[i])) return true;
    if (text.len == 1 + DJANGO_UNUSABLE && text.ptr[0] == '!')
        return span(skip(text, 1), LETTERS_OR_DIGITS) == DJANGO_UNUSABLE;
    return repeats(text, "*") || repeats(text, "\xe2\x80\xa2");
}

// Returns the length of a leading "{SCHEME}", or 0.
static size_t scheme_length(struct str text) {
    if (!starts_with(text, "{")) return 0;
    size_t name = span(skip(text, 1), LETTERS_OR_DIGITS "-_.");
    return name > 0 && name <= SCHEME_MAX && starts_with(skip(text, 1 + name), "}") ? name + 2 : 0;
}

// Returns the length of the prefix, such as "!" or "*LK*", that marks a password hash as locked, or 0.
static size_t lock_length(struct str text) {
    static const char *const words[] = {"*LK*", "*LOCKED*"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (starts_with(text, words[i])) return strlen(words[i]);
    return span(text, "!*");
}

// Returns true for an LDAP value such as "{SASL}ann@REALM", which delegates the password check to another
// service.
static bool is_reference(struct str text) {
    return starts_with(text, "{SASL}") || starts_with(text, "{KERBEROS}") || starts_with(text, "{K5KEY}") ||
           starts_with(text, "{UNIX}") || starts_with(text, "{RADIUS}");
}

static bool is_clear_scheme(struct str text) {
    return starts_with(text, "{CLEARTEXT}") || starts_with(text, "{CLEAR}") || starts_with(text, "{PLAIN}");
}

// Matches "algorithm$salt$digest", as Django and Werkzeug write it.
static bool has_algorithm_and_digest(struct str text) {
    size_t name = span(text, LETTERS_OR_DIGITS "_:-");
    if (name == 0 || !starts_with(skip(text, name), "$")) return false;
    struct str rest = skip(text, name + 1);
    const char *last = rest.len > 0 ? memrchr(rest.ptr, '$', rest.len) : NULL;
    return last && span(rest, LETTERS_OR_DIGITS "$./+=,") == rest.len &&
           (size_t)(rest.ptr + rest.len - last) > DIGEST_TEXT_MIN;
}

static bool is_hash(struct str text) {
    return scheme_length(text) > 0 || imported_hash_looks_hashed(text) || has_algorithm_and_digest(text);
}

bool password_field_may_be_digest(struct str text) {
    return (text.len == 32 || text.len == 40 || text.len == 64) &&
           span(text, "0123456789abcdefABCDEF") == text.len;
}

enum password_kind password_field_classify(struct str *value, enum password_column column) {
    struct str text = record_trim(*value);
    if (value->len == 0) return PASSWORD_EMPTY;
    if (is_clear_scheme(text)) {
        *value = skip(text, scheme_length(text));
        text = record_trim(*value);
        column = PASSWORD_COLUMN_PLAIN;
    }
    if (text.len == 0 || is_placeholder(text) || is_reference(text)) return PASSWORD_PLACEHOLDER;
    size_t lock = lock_length(text), scheme = scheme_length(text);
    struct str unlocked = skip(text, lock), payload = skip(text, scheme);
    bool hashed = column == PASSWORD_COLUMN_HASH || is_hash(unlocked) ||
                  (column == PASSWORD_COLUMN_MIXED && password_field_may_be_digest(unlocked));
    if (!hashed) return PASSWORD_CLEAR;
    if (lock > 0 || payload.len == 0 || is_placeholder(payload) || lock_length(payload) > 0)
        return PASSWORD_PLACEHOLDER;
    *value = text;
    return PASSWORD_HASH;
}
