// Parses OpenSSH public keys. See ssh_key.h.
#include "wire/ssh_key.h"

#include "base/base64.h"
#include "base/scan.h"
#include "base/secret.h"
#include "base/translatable.h"

#include <stdio.h>

#define RSA_BITS_MIN          2048
#define RSA_BITS_MAX          8192
#define RSA_EXPONENT_BITS_MAX 64
#define APPLICATION_MAX       255 // bytes of the name under which a security key holds the key, such as "ssh:"

#define DAMAGED TRANSLATABLE("the key is incomplete or damaged; copy the whole .pub file again, as one line")

static const struct key_type {
    const char *name;
    const char *curve; // NULL unless the type is ECDSA
    size_t point_size; // 0 for RSA
    bool has_application;
} key_types[] = {
    {"ssh-ed25519", NULL, 32, false},
    {"ssh-rsa", NULL, 0, false},
    {"ecdsa-sha2-nistp256", "nistp256", 65, false},
    {"ecdsa-sha2-nistp384", "nistp384", 97, false},
    {"ecdsa-sha2-nistp521", "nistp521", 133, false},
    {"sk-ssh-ed25519@openssh.com", NULL, 32, true},
    {"sk-ecdsa-sha2-nistp256@openssh.com", "nistp256", 65, true},
};

static const struct key_type *find_type(struct str name) {
    for (size_t i = 0; i < sizeof key_types / sizeof *key_types; i++)
        if (str_equal_text(name, key_types[i].name)) return &key_types[i];
    return NULL;
}

// --- the binary key. Each check returns the reason for a refusal, or NULL ---------------------------------

// Takes a string with a 32-bit length off the blob. Returns an empty string, which no key has, if it is cut short.
static struct str take_string(struct str *blob) {
    size_t len = 0;
    if (blob->len < 4) return STR("");
    for (size_t i = 0; i < 4; i++) len = len << 8 | (uint8_t)blob->ptr[i];
    if (len > blob->len - 4) return STR("");
    struct str string = {blob->ptr + 4, len};
    *blob = (struct str){string.ptr + len, blob->len - 4 - len};
    return string;
}

// Returns the number of bits of a positive, odd integer in its shortest encoding, and 0 for any other integer.
static size_t take_odd_integer(struct str *blob) {
    struct str integer = take_string(blob);
    const uint8_t *bytes = (const uint8_t *)integer.ptr;
    if (integer.len == 0 || bytes[0] >= 0x80 || bytes[integer.len - 1] % 2 == 0) return 0;
    if (bytes[0] == 0 && bytes[1] < 0x80) return 0;
    size_t bits = 8 * (integer.len - 1);
    for (unsigned top = bytes[0]; top != 0; top >>= 1) bits++;
    return bits;
}

// Anyone can sign for a key with the exponent 1.
static const char *check_rsa(struct str blob) {
    size_t exponent_bits = take_odd_integer(&blob);
    size_t bits = take_odd_integer(&blob);
    if (exponent_bits < 2 || exponent_bits > RSA_EXPONENT_BITS_MAX || bits == 0 || blob.len > 0)
        return DAMAGED;
    if (bits < RSA_BITS_MIN || bits > RSA_BITS_MAX)
        return TRANSLATABLE(
            "an RSA key must have 2048 to 8192 bits; create a key with: ssh-keygen -t ed25519");
    return NULL;
}

static const char *check_blob(const struct key_type *type, struct str blob) {
    enum { UNCOMPRESSED_POINT = 4 };
    if (!str_equal_text(take_string(&blob), type->name)) return DAMAGED;
    if (type->point_size == 0) return check_rsa(blob);
    if (type->curve != NULL && !str_equal_text(take_string(&blob), type->curve)) return DAMAGED;
    struct str point = take_string(&blob);
    if (point.len != type->point_size || (type->curve != NULL && point.ptr[0] != UNCOMPRESSED_POINT))
        return DAMAGED;
    if (type->has_application) {
        struct str application = take_string(&blob);
        if (application.len == 0 || application.len > APPLICATION_MAX || !text_is_one_line(application))
            return DAMAGED;
    }
    return blob.len == 0 ? NULL : DAMAGED;
}

// --- the text ---------------------------------------------------------------------------------------------

static bool contains(struct str text, const char *part) {
    return text.len > 0 && memmem(text.ptr, text.len, part, strlen(part)) != NULL;
}

static struct str take_word(struct str *text) {
    struct str word = {text->ptr, 0};
    while (word.len < text->len && text->ptr[word.len] != ' ' && text->ptr[word.len] != '\t') word.len++;
    if (word.len > 0) *text = str_trim((struct str){text->ptr + word.len, text->len - word.len}, " \t");
    return word;
}

// Every encoded key starts with AAAA, because the name of its type is short.
static bool contains_key(struct str text) {
    return contains(text, " AAAA") || contains(text, "\tAAAA");
}

static const char *check_format(struct str text) {
    if (contains(text, "PRIVATE KEY-") || contains(text, "PRIVATE KEY -") ||
        contains(text, "PuTTY-User-Key-File"))
        return TRANSLATABLE("this is a private key, which must stay on your computer; use the public key, "
                            "from the file that ends in .pub or from the top of PuTTYgen's window");
    if (str_starts_with(text, "---- BEGIN SSH2 PUBLIC KEY"))
        return TRANSLATABLE(
            "the key is in the SSH2 format (RFC 4716); convert it with: ssh-keygen -i -f FILE");
    if (contains(text, "\n") || contains(text, "\r"))
        return TRANSLATABLE(
            "the text has several lines; add one key at a time, as one line in the OpenSSH format");
    return NULL;
}

static const char *explain_unknown_type(struct str name, struct str rest) {
    if (str_equal_text(name, "ssh-dss"))
        return TRANSLATABLE("DSA keys are too weak; create a key with: ssh-keygen -t ed25519");
    if (contains(name, "-cert-v01@openssh.com"))
        return TRANSLATABLE(
            "this is a certificate; use the public key, from the .pub file without -cert in its name");
    if (contains_key(rest))
        return TRANSLATABLE(
            "options such as from= and command= are not supported; remove everything before the key's type");
    return TRANSLATABLE("this is not an Ed25519, ECDSA or RSA public key; use the contents of a file such as "
                        "~/.ssh/id_ed25519.pub");
}

int ssh_key_parse(struct str text, struct buf *stored, struct err *err) {
    (void)str_take_prefix(&text, "\xef\xbb\xbf");
    text = str_trim(text, " \t\r\n");
    const char *refusal = check_format(text);
    if (refusal != NULL) return err_set(err, ERR_INVALID, "%s", refusal);
    struct str name = take_word(&text);
    const struct key_type *type = find_type(name);
    if (type == NULL) return err_set(err, ERR_INVALID, "%s", explain_unknown_type(name, text));
    struct str encoded = take_word(&text);
    if (contains_key(text))
        return err_set(err, ERR_INVALID, "the line has several keys; add one key at a time");
    struct buf blob = {0};
    if (buf_reserve(&blob, encoded.len + 4) != 0) return err_set(err, ERR_MEMORY, "out of memory");
    refusal = base64_decode(encoded, &blob) == 0 ? check_blob(type, buf_str(&blob)) : DAMAGED;
    buf_wipe(&blob);
    if (refusal != NULL) return err_set(err, ERR_INVALID, "%s", refusal);
    if (buf_printf(stored, "%s %.*s", type->name, (int)encoded.len, encoded.ptr) != 0)
        return err_set(err, ERR_MEMORY, "out of memory");
    return 0;
}

int ssh_key_fingerprint(struct str stored, char fingerprint[SSH_FINGERPRINT_SIZE]) {
    struct buf blob = {0}, encoded = {0};
    struct secret_digest digest;
    (void)take_word(&stored);
    int rc = base64_decode(stored, &blob);
    if (rc == 0) {
        secret_sha256(buf_str(&blob), &digest);
        rc = base64_encode((struct str){(const char *)digest.bytes, sizeof digest.bytes}, &encoded);
    }
    if (rc == 0) (void)snprintf(fingerprint, SSH_FINGERPRINT_SIZE, "SHA256:%.43s", encoded.data);
    buf_free(&blob);
    buf_free(&encoded);
    return rc;
}
