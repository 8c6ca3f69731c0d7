// Parses PBKDF2 hashes. imported_hash_verify.c verifies them.
#include "base/pbkdf2.h"

#include "base/base64.h"
#include "base/imported_hash.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

enum form { CODED, TEXT_SALT, PACKED };

static const struct kind {
    const char *prefix;
    unsigned sha;
    enum form form;
} kinds[] = {
    {"$pbkdf2-sha256$", 256, CODED},    {"$pbkdf2-sha512$", 512, CODED},
    {"{PBKDF2-SHA256}", 256, CODED},    {"{PBKDF2-SHA512}", 512, CODED},
    {"pbkdf2_sha256$", 256, TEXT_SALT}, {"pbkdf2_sha512$", 512, TEXT_SALT},
    {"{PBKDF2_SHA256}", 256, PACKED},   {"$pbkdf2$", 1, CODED},
    {"$pbkdf2-sha1$", 1, CODED},        {"$pbkdf2-sha224$", 224, CODED},
    {"$pbkdf2-sha384$", 384, CODED},    {"{PBKDF2}", 1, CODED},
    {"{PBKDF2-SHA1}", 1, CODED},        {"{PBKDF2-SHA224}", 224, CODED},
    {"{PBKDF2-SHA384}", 384, CODED},
};

static const struct kind *kind_of(struct str text) {
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        size_t len = strlen(kinds[i].prefix);
        if (text.len > len && strncasecmp(text.ptr, kinds[i].prefix, len) == 0) return &kinds[i];
    }
    return NULL;
}

bool pbkdf2_is(struct str text) {
    return kind_of(text) != NULL;
}

// Decodes base64, accepting '.' for '+' as passlib and OpenLDAP write it. Returns false if the text is
// invalid or too long.
static bool decode(struct str text, uint8_t *bytes, size_t most, size_t *len) {
    char plain[512];
    while (text.len > 0 && text.ptr[text.len - 1] == '=') text.len--;
    if (text.len == 0 || text.len > sizeof plain) return false;
    for (size_t i = 0; i < text.len; i++) {
        plain[i] = text.ptr[i];
        if (plain[i] == '.') plain[i] = '+';
    }
    return base64_unpadded_into((struct str){plain, text.len}, bytes, most, len);
}

// Consumes and returns the text up to the next '$', or all of it if there is none. Also consumes the '$'.
static struct str part(struct str *text) {
    const char *end = text->len > 0 ? memchr(text->ptr, '$', text->len) : NULL;
    struct str one = {text->ptr, end ? (size_t)(end - text->ptr) : text->len};
    size_t taken = one.len + (end != NULL);
    *text = (struct str){text->ptr + taken, text->len - taken};
    return one;
}

// Decodes FreeIPA's packed format: 4 bytes of round count, 64 bytes of salt, then the hash.
static bool unpack(struct str text, struct pbkdf2_parts *parts) {
    uint8_t *all = parts->hash;
    size_t len;
    if (!decode(text, all, sizeof parts->hash, &len) || len < 4 + PBKDF2_SALT_MOST + PBKDF2_HASH_MOST)
        return false;
    parts->rounds = (uint64_t)all[0] << 24 | (uint64_t)all[1] << 16 | (uint64_t)all[2] << 8 | all[3];
    memcpy(parts->salt, all + 4, PBKDF2_SALT_MOST);
    parts->salt_len = PBKDF2_SALT_MOST;
    parts->hash_len = len - 4 - PBKDF2_SALT_MOST;
    memmove(all, all + 4 + PBKDF2_SALT_MOST, parts->hash_len);
    return parts->rounds > 0;
}

bool pbkdf2_parse(struct str text, struct pbkdf2_parts *parts) {
    const struct kind *kind = kind_of(text);
    if (!kind) return false;
    size_t len = strlen(kind->prefix);
    text = (struct str){text.ptr + len, text.len - len};
    parts->sha = kind->sha;
    if (kind->form == PACKED) return unpack(text, parts);
    struct str rounds = part(&text), salt = part(&text);
    if (!text_parse_u64(rounds, &parts->rounds) || parts->rounds == 0 || salt.len == 0) return false;
    if (kind->form == TEXT_SALT && salt.len <= PBKDF2_SALT_MOST) {
        memcpy(parts->salt, salt.ptr, salt.len);
        parts->salt_len = salt.len;
    } else if (kind->form == TEXT_SALT || !decode(salt, parts->salt, sizeof parts->salt, &parts->salt_len)) {
        return false;
    }
    return decode(text, parts->hash, sizeof parts->hash, &parts->hash_len);
}

static void encode(const uint8_t *bytes, size_t len, char text[SECRET_HASH_SIZE]) {
    sodium_bin2base64(text, SECRET_HASH_SIZE, bytes, len, sodium_base64_VARIANT_ORIGINAL_NO_PADDING);
}

int pbkdf2_read(struct str text, char hash[SECRET_HASH_SIZE - 1], struct err *err) {
    struct pbkdf2_parts parts = {0};
    char salt[SECRET_HASH_SIZE], kept[SECRET_HASH_SIZE];
    bool whole = pbkdf2_parse(text, &parts);
    // Bytes beyond the size of the digest would double the cost of verifying.
    size_t most = parts.sha == 1 ? 20 : parts.sha == 224 ? 28 : PBKDF2_HASH_MOST;
    // Accept a short hash only with a long salt. Herald truncates the hash that it stores only when the salt
    // is long.
    size_t least = parts.salt_len > PBKDF2_HASH_MOST ? PBKDF2_HASH_LEAST : most;
    if (!whole || parts.hash_len < least)
        return err_set(err, ERR_INVALID,
                       "the password hash is truncated or malformed for its algorithm" IMPORTED_HASH_REMEDY);
    if (parts.rounds > PBKDF2_ROUNDS_MOST)
        return err_set(
            err, ERR_LIMIT,
            "the password hash is too expensive: its rounds must be at most %u" IMPORTED_HASH_REMEDY,
            PBKDF2_ROUNDS_MOST);
    encode(parts.salt, parts.salt_len, salt);
    int begun = snprintf(hash, SECRET_HASH_SIZE - 1, "$pbkdf2-sha%u$%llu$%s$", parts.sha,
                         (unsigned long long)parts.rounds, salt);
    size_t room = (SECRET_HASH_SIZE - 2 - (size_t)begun) * 3 / 4;
    size_t len = parts.hash_len < most ? parts.hash_len : most;
    encode(parts.hash, len < room ? len : room, kept);
    memcpy(hash + begun, kept, strlen(kept) + 1);
    return 0;
}
