// Tells passwords from placeholders and hashes. See password_field.h.
#include "lists/password_field.h"

#include "base/imported_hash.h"
#include "base/scan.h"
#include "lists/record.h"

#include <string.h>

#define SCHEME_MAX        32u // The longest name between the braces of "{SCHEME}".
#define DIGEST_TEXT_MIN   22u // The length of an MD5 digest in base 64.
#define DJANGO_UNUSABLE   40u // Django marks an account without a password by "!" and 40 random characters.
#define DES_LENGTH        13u
#define HEX_DIGITS        "0123456789abcdefABCDEF"
#define LETTERS_OR_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

// Returns the length of the longest prefix of `text` that contains only characters from `bytes`.
static size_t span(struct str text, const char *bytes) {
    size_t len = 0;
    while (len < text.len && text.ptr[len] && strchr(bytes, text.ptr[len])) len++;
    return len;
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
        if (strlen(words[i]) == text.len && str_starts_caseless(text, words[i])) return true;
    if (text.len == 1 + DJANGO_UNUSABLE && text.ptr[0] == '!')
        return span(str_skip(text, 1), LETTERS_OR_DIGITS) == DJANGO_UNUSABLE;
    return repeats(text, "*") || repeats(text, "\xe2\x80\xa2");
}

// Returns the length of a leading "{SCHEME}", or 0.
static size_t scheme_length(struct str text) {
    if (!str_starts_caseless(text, "{")) return 0;
    size_t name = span(str_skip(text, 1), LETTERS_OR_DIGITS "-_.");
    return name > 0 && name <= SCHEME_MAX && str_starts_caseless(str_skip(text, 1 + name), "}") ? name + 2
                                                                                                : 0;
}

// Returns the length of the prefix, such as "!" or "*LK*", that marks a password hash as locked, or 0.
static size_t lock_length(struct str text) {
    static const char *const words[] = {"*LK*", "*LOCKED*"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (str_starts_caseless(text, words[i])) return strlen(words[i]);
    return span(text, "!*");
}

// Returns true for an LDAP value such as "{SASL}ann@REALM", which delegates the password check to another
// service.
static bool is_reference(struct str text) {
    return str_starts_caseless(text, "{SASL}") || str_starts_caseless(text, "{KERBEROS}") ||
           str_starts_caseless(text, "{K5KEY}") || str_starts_caseless(text, "{UNIX}") ||
           str_starts_caseless(text, "{RADIUS}");
}

bool password_field_has_clear_scheme(struct str text) {
    text = record_trim(text);
    return str_starts_caseless(text, "{CLEARTEXT}") || str_starts_caseless(text, "{CLEAR}") ||
           str_starts_caseless(text, "{PLAIN}");
}

// Matches "algorithm$salt$digest", as Django and Werkzeug write it.
static bool has_algorithm_and_digest(struct str text) {
    size_t name = span(text, LETTERS_OR_DIGITS "_:-");
    if (name == 0 || !str_starts_caseless(str_skip(text, name), "$")) return false;
    struct str rest = str_skip(text, name + 1);
    const char *last = rest.len > 0 ? memrchr(rest.ptr, '$', rest.len) : NULL;
    return last && span(rest, LETTERS_OR_DIGITS "$./+=,") == rest.len &&
           (size_t)(rest.ptr + rest.len - last) > DIGEST_TEXT_MIN;
}

static bool is_hash(struct str text) {
    return scheme_length(text) > 0 || imported_hash_looks_hashed(text) || has_algorithm_and_digest(text);
}

// --- digests without a scheme -------------------------------------------------------------------------------

// Returns true for the size in bytes of an MD5, SHA-1 or SHA-2 digest.
static bool is_digest_size(size_t bytes) {
    return bytes == 16 || bytes == 20 || bytes == 28 || bytes == 32 || bytes == 48 || bytes == 64;
}

static bool is_hex_digest(struct str text) {
    return text.len % 2 == 0 && is_digest_size(text.len / 2) && span(text, HEX_DIGITS) == text.len;
}

// MySQL writes "*" and a SHA-1 digest. That asterisk is not a lock.
static bool is_mysql_hash(struct str text) {
    return text.len == 41 && text.ptr[0] == '*' && is_hex_digest(str_skip(text, 1));
}

// Matches a hexadecimal digest with an optional prefix from a database, and an optional ":salt".
static bool has_hex_digest(struct str text) {
    if (str_starts_caseless(text, "0x") || str_starts_caseless(text, "\\x")) text = str_skip(text, 2);
    if (str_starts_caseless(text, "md5")) text = str_skip(text, 3);
    size_t len = span(text, HEX_DIGITS);
    return is_hex_digest((struct str){text.ptr, len}) && (len == text.len || text.ptr[len] == ':');
}

static bool is_base64_digest(struct str text) {
    size_t len = span(text, LETTERS_OR_DIGITS "+/"), padding = span(str_skip(text, len), "=");
    if (len + padding != text.len || text.len % 4 != 0 || padding > 2) return false;
    size_t bytes = len * 3 / 4;
    // ASP.NET Identity stores a version byte, a salt and a key.
    if ((bytes == 49 && text.ptr[0] == 'A') || (bytes >= 61 && str_starts_caseless(text, "AQAAAA")))
        return true;
    return padding > 0 && is_digest_size(bytes);
}

// The last character of a DES hash holds only four bits. A capital after the first character rules out most words.
static bool is_des_hash(struct str text) {
    return text.len == DES_LENGTH && span(text, LETTERS_OR_DIGITS "./") == DES_LENGTH &&
           strchr(".26AEIMQUYcgkosw", text.ptr[DES_LENGTH - 1]) &&
           span(str_skip(text, 1), "abcdefghijklmnopqrstuvwxyz0123456789") < DES_LENGTH - 1;
}

enum digest_shape password_field_digest_shape(struct str text) {
    text = record_trim(text);
    if (text.len == 0) return SHAPE_ORDINARY;
    text = str_skip(text, lock_length(text));
    if (has_hex_digest(text) || is_base64_digest(text)) return SHAPE_DIGEST;
    return is_des_hash(text) ? SHAPE_DES : SHAPE_ORDINARY;
}

// --- classification -----------------------------------------------------------------------------------------

// Returns true for "*LK*" and "*LOCKED*". A bare "!" or "*" only means that no password was ever set.
static bool is_lock_word(struct str text) {
    return text.len > 0 && lock_length(text) == text.len && span(text, "!*") < text.len;
}

enum password_kind password_field_classify(struct str *value, enum password_column column) {
    struct str text = record_trim(*value);
    if (value->len == 0) return PASSWORD_EMPTY;
    if (password_field_has_clear_scheme(text)) {
        *value = str_skip(text, scheme_length(text));
        text = record_trim(*value);
        column = PASSWORD_COLUMN_PLAIN;
    } else if (column == PASSWORD_COLUMN_HASH &&
               str_starts_caseless(text, "$plaintext$")) { // as Authelia writes it
        *value = str_skip(text, strlen("$plaintext$"));
        return value->len == 0 || is_placeholder(*value) ? PASSWORD_PLACEHOLDER : PASSWORD_CLEAR;
    }
    if (is_lock_word(text) || (lock_length(text) > 0 && is_reference(str_skip(text, lock_length(text)))))
        return PASSWORD_LOCKED;
    if (text.len == 0 || is_placeholder(text) || is_reference(text)) return PASSWORD_PLACEHOLDER;
    size_t lock = is_mysql_hash(text) ? 0 : lock_length(text);
    struct str unlocked = str_skip(text, lock), payload = str_skip(unlocked, scheme_length(unlocked));
    bool digest = is_hex_digest(unlocked) || is_mysql_hash(text) || (lock > 0 && is_des_hash(unlocked));
    if (column != PASSWORD_COLUMN_HASH && !is_hash(unlocked) && !(column == PASSWORD_COLUMN_MIXED && digest))
        return PASSWORD_CLEAR;
    if (is_lock_word(payload)) return PASSWORD_LOCKED;
    if (span(payload, "!*") == payload.len || is_placeholder(payload)) return PASSWORD_PLACEHOLDER;
    if (lock > 0 || (lock_length(payload) > 0 && !is_mysql_hash(payload))) return PASSWORD_LOCKED;
    *value = text;
    return PASSWORD_HASH;
}
