// Verifies password hashes of other products, with libxcrypt, libsodium and OpenSSL's libcrypto.
#include "base/imported_hash.h"

#include "base/base64.h"
#include "base/pbkdf2.h"

#include <crypt.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#define MD5_SIZE    16u
#define SHA384_SIZE 48u

// A reusable hash context, for algorithms that hash many rounds. After a failure, which means that memory ran
// out, all calls do nothing.
struct hasher {
    EVP_MD *type;
    EVP_MD_CTX *state;
    bool ok;
};

static struct hasher hasher_open(const char *name) {
    struct hasher hasher = {.type = EVP_MD_fetch(NULL, name, NULL), .state = EVP_MD_CTX_new()};
    hasher.ok = hasher.type && hasher.state && EVP_DigestInit_ex(hasher.state, hasher.type, NULL);
    return hasher;
}

static void hasher_add(struct hasher *hasher, const void *bytes, size_t len) {
    hasher->ok = hasher->ok && EVP_DigestUpdate(hasher->state, bytes, len);
}

// Writes the finished digest and resets the hash context for the next round.
static void hasher_finish(struct hasher *hasher, uint8_t *digest) {
    hasher->ok = hasher->ok && EVP_DigestFinal_ex(hasher->state, digest, NULL) &&
                 EVP_DigestInit_ex(hasher->state, hasher->type, NULL);
}

// Frees the hash context. Returns false if any operation on it has failed.
static bool hasher_close(struct hasher *hasher) {
    EVP_MD_CTX_free(hasher->state);
    EVP_MD_free(hasher->type);
    return hasher->ok;
}

// --- PBKDF2 -------------------------------------------------------------------------------------------------

static const EVP_MD *digest_of(unsigned sha) {
    if (sha == 1) return EVP_sha1();
    if (sha == 224) return EVP_sha224();
    if (sha == 256) return EVP_sha256();
    return sha == 384 ? EVP_sha384() : EVP_sha512();
}

static int verify_pbkdf2(const char *hash, struct str password) {
    struct pbkdf2_parts parts = {0};
    uint8_t key[PBKDF2_HASH_MOST];
    if (!pbkdf2_parse(str_of(hash), &parts) || parts.hash_len > sizeof key || parts.rounds > INT32_MAX)
        return 0;
    if (!PKCS5_PBKDF2_HMAC(password.ptr, (int)password.len, parts.salt, (int)parts.salt_len,
                           (int)parts.rounds, digest_of(parts.sha), (int)parts.hash_len, key))
        return -1;
    int right = secret_equal(key, parts.hash, parts.hash_len);
    secret_wipe(key, sizeof key);
    return right;
}

// --- crypt(3) -----------------------------------------------------------------------------------------------

// `password` must be NUL-terminated. crypt reports an invalid hash when it runs out of memory. The hash was
// validated on import, so a failure here is treated as out of memory.
static int verify_crypt(const char *hash, const char *password) {
    struct crypt_data *data = calloc(1, sizeof *data); // 32 KiB is too large for the stack
    // Skip a bcrypt salt in the comparison, because implementations encode its last digit differently.
    size_t from = strncmp(hash, "$2", 2) == 0 ? 29 : 0;
    if (!data) return -1;
    const char *made = crypt_rn(password, hash, data, sizeof *data);
    int right = -1;
    if (made) right = strlen(made) >= from && secret_equal_str(str_of(made + from), str_of(hash + from));
    secret_wipe(data, sizeof *data);
    free(data);
    return right;
}

// --- argon2 -------------------------------------------------------------------------------------------------

// Tests whether slightly more memory than the hash needs is available, by mapping it as libsodium does.
static bool has_room(const char *hash) {
    const char *memory = strstr(hash, "$m=");
    size_t size = ((memory ? strtoul(memory + 3, NULL, 10) : 0) + 64) * 1024;
    void *room = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    return room != MAP_FAILED && munmap(room, size) == 0;
}

// libsodium also reports a mismatch when it runs out of memory, so check for memory before and after the
// call.
static int verify_argon2(const char *hash, struct str password) {
    char text[crypto_pwhash_STRBYTES];
    str_copy(str_of(hash), text, sizeof text);
    if (!has_room(text)) return -1;
    if (crypto_pwhash_str_verify(text, password.ptr, password.len) == 0) return 1;
    return has_room(text) ? 0 : -1;
}

// libsodium lacks argon2d. Returns NULL if OpenSSL also does, as before version 3.2.
static EVP_KDF *fetch_argon2d(void) {
    return EVP_KDF_fetch(NULL, "ARGON2D", NULL);
}

int imported_hash_check_available(const char *hash, struct err *err) {
    if (!imported_hash_is(hash) || strncmp(hash + 1, "$argon2d$", 9) != 0) return 0;
    EVP_KDF *kind = fetch_argon2d();
    if (!kind)
        return err_set(err, ERR_INVALID,
                       "the server's OpenSSL lacks argon2d, which OpenSSL 3.2 added" IMPORTED_HASH_REMEDY);
    EVP_KDF_free(kind);
    return 0;
}

static int verify_argon2d(const char *hash, char *password) {
    struct imported_parts parts;
    uint8_t key[IMPORTED_HASH_PART_SIZE];
    if (!imported_hash_split(str_of(hash), &parts)) return 0;
    if (!has_room(hash)) return -1;
    const OSSL_PARAM parameters[] = {
        OSSL_PARAM_construct_octet_string("pass", password, strlen(password)),
        OSSL_PARAM_construct_octet_string("salt", parts.salt, parts.salt_len),
        OSSL_PARAM_construct_uint64("memcost", &parts.costs[0]),
        OSSL_PARAM_construct_uint64("iter", &parts.costs[1]),
        OSSL_PARAM_construct_uint64("lanes", &parts.costs[2]),
        OSSL_PARAM_construct_end(),
    };
    EVP_KDF *kind = fetch_argon2d();
    EVP_KDF_CTX *state = kind ? EVP_KDF_CTX_new(kind) : NULL;
    int right = state && EVP_KDF_derive(state, key, parts.key_len, parameters) == 1
                    ? secret_equal(key, parts.key, parts.key_len)
                    : -1;
    EVP_KDF_CTX_free(state);
    EVP_KDF_free(kind);
    secret_wipe(key, sizeof key);
    return right;
}

// --- $scrypt$ -----------------------------------------------------------------------------------------------

static int verify_scrypt(const char *hash, struct str password) {
    struct imported_parts parts;
    uint8_t key[IMPORTED_HASH_PART_SIZE];
    if (!imported_hash_split(str_of(hash), &parts) || parts.costs[0] >= 64) return 0;
    if (crypto_pwhash_scryptsalsa208sha256_ll((const uint8_t *)password.ptr, password.len, parts.salt,
                                              parts.salt_len, UINT64_C(1) << parts.costs[0],
                                              (uint32_t)parts.costs[1], (uint32_t)parts.costs[2], key,
                                              parts.key_len) != 0)
        return -1;
    int right = secret_equal(key, parts.key, parts.key_len);
    secret_wipe(key, sizeof key);
    return right;
}

// --- {SSHA} and variants: base64(digest(password + salt) + salt) -------------------------------------------

static bool digest_salted(const char *name, struct str password, struct str salt, uint8_t *digest) {
    struct hasher hasher = hasher_open(name);
    hasher_add(&hasher, password.ptr, password.len);
    hasher_add(&hasher, salt.ptr, salt.len);
    hasher_finish(&hasher, digest);
    return hasher_close(&hasher);
}

void imported_hash_sha1(struct str text, uint8_t digest[20]) {
    if (!digest_salted("SHA1", text, STR(""), digest)) memset(digest, 0, 20);
}

static const struct {
    const char *prefix;
    size_t len;
    const char *name;
} digests[] = {
    {"{SHA}", 20, "SHA1"},
    {"{SSHA}", 20, "SHA1"},
    {"{SSHA256}", 32, "SHA256"},
    {"{SSHA512}", 64, "SHA512"},
};

static int verify_digest(const char *hash, struct str password) {
    uint8_t kept[SECRET_HASH_SIZE], made[64];
    size_t len = 0;
    struct str text = str_of(strchr(hash, '}') + 1);
    while (text.len > 0 && text.ptr[text.len - 1] == '=') text.len--;
    if (!base64_unpadded_into(text, kept, sizeof kept, &len)) return 0;
    for (size_t i = 0; i < sizeof digests / sizeof *digests; i++) {
        if (strncmp(hash, digests[i].prefix, strlen(digests[i].prefix)) != 0 || len < digests[i].len)
            continue;
        struct str salt = {(const char *)kept + digests[i].len, len - digests[i].len};
        if (!digest_salted(digests[i].name, password, salt, made)) return -1;
        return secret_equal(made, kept, digests[i].len);
    }
    return 0;
}

// --- WordPress, phpBB: $P$, $H$ -----------------------------------------------------------------------------

// Encodes a digest at six bits per character, least significant bits first.
static void encode_phpass(const uint8_t digest[MD5_SIZE], char text[23]) {
    unsigned held = 0, bits = 0;
    size_t len = 0;
    for (size_t i = 0; i < MD5_SIZE; i++) {
        held |= (unsigned)digest[i] << bits;
        for (bits += 8; bits >= 6; bits -= 6, held >>= 6) text[len++] = IMPORTED_HASH_DIGITS[held & 63];
    }
    text[len++] = IMPORTED_HASH_DIGITS[held & 63];
    text[len] = '\0';
}

static int verify_phpass(const char *hash, struct str password) {
    static const char digits[] = IMPORTED_HASH_DIGITS;
    const char *cost = strchr(digits, hash[3]);
    uint8_t digest[MD5_SIZE] = {0};
    char text[23];
    if (strlen(hash) != 34 || !cost) return 0;
    struct hasher md5 = hasher_open("MD5");
    hasher_add(&md5, hash + 4, 8);
    hasher_add(&md5, password.ptr, password.len);
    hasher_finish(&md5, digest);
    for (uint64_t left = UINT64_C(1) << (cost - digits); left > 0; left--) {
        hasher_add(&md5, digest, sizeof digest);
        hasher_add(&md5, password.ptr, password.len);
        hasher_finish(&md5, digest);
    }
    if (!hasher_close(&md5)) return -1;
    encode_phpass(digest, text);
    return secret_equal(text, hash + 12, 22);
}

// --- Apache's htpasswd: $apr1$ --------------------------------------------------------------------------------

// This is MD5-crypt with another prefix. The prefix is part of the hashed text, so libxcrypt cannot compute it.
static bool digest_apr1(struct str password, struct str salt, uint8_t digest[MD5_SIZE]) {
    struct hasher md5 = hasher_open("MD5");
    hasher_add(&md5, password.ptr, password.len);
    hasher_add(&md5, salt.ptr, salt.len);
    hasher_add(&md5, password.ptr, password.len);
    hasher_finish(&md5, digest);
    hasher_add(&md5, password.ptr, password.len);
    hasher_add(&md5, "$apr1$", 6);
    hasher_add(&md5, salt.ptr, salt.len);
    for (size_t i = 0; i < password.len; i++) hasher_add(&md5, &digest[i % MD5_SIZE], 1);
    for (size_t bits = password.len; bits > 0; bits >>= 1) hasher_add(&md5, bits & 1 ? "" : password.ptr, 1);
    hasher_finish(&md5, digest);
    for (unsigned round = 0; round < 1000; round++) {
        const struct str ends[] = {{(const char *)digest, MD5_SIZE}, password};
        hasher_add(&md5, ends[round % 2].ptr, ends[round % 2].len);
        if (round % 3) hasher_add(&md5, salt.ptr, salt.len);
        if (round % 7) hasher_add(&md5, password.ptr, password.len);
        hasher_add(&md5, ends[1 - round % 2].ptr, ends[1 - round % 2].len);
        hasher_finish(&md5, digest);
    }
    return hasher_close(&md5);
}

static int verify_apr1(const char *hash, struct str password) {
    // The format encodes the digest like phpass, but with its bytes in this order.
    static const uint8_t order[MD5_SIZE] = {12, 6, 0, 13, 7, 1, 14, 8, 2, 15, 9, 3, 5, 10, 4, 11};
    const char *salt = hash + strlen("$apr1$"), *end = strchr(salt, '$');
    uint8_t digest[MD5_SIZE] = {0}, ordered[MD5_SIZE];
    char text[23];
    if (!end) return 0;
    if (!digest_apr1(password, (struct str){salt, (size_t)(end - salt)}, digest)) return -1;
    for (size_t i = 0; i < MD5_SIZE; i++) ordered[i] = digest[order[i]];
    encode_phpass(ordered, text);
    return secret_equal_str(str_of(text), str_of(end + 1));
}

// --- bcrypt of base 64 of an HMAC of the password -----------------------------------------------------------

static int verify_bcrypt_of_hmac(const char *bcrypt, const char *sha, struct str key, struct str password) {
    uint8_t digest[SHA384_SIZE];
    char text[sodium_base64_ENCODED_LEN(SHA384_SIZE, sodium_base64_VARIANT_ORIGINAL)];
    size_t len = 0;
    if (!EVP_Q_mac(NULL, "HMAC", NULL, sha, NULL, key.ptr, key.len, (const uint8_t *)password.ptr,
                   password.len, digest, sizeof digest, &len))
        return -1;
    sodium_bin2base64(text, sizeof text, digest, len, sodium_base64_VARIANT_ORIGINAL);
    int right = verify_crypt(bcrypt, text);
    secret_wipe(digest, sizeof digest);
    secret_wipe(text, sizeof text);
    return right;
}

// WordPress has written $wp$2y$ since version 6.8.
static int verify_bcrypt384(const char *hash, struct str password) {
    return verify_bcrypt_of_hmac(hash + strlen("$wp"), "SHA384", STR("wp-sha384"), password);
}

// In $bcrypt-sha256$v=2,t=2b,r=COST$SALT$HASH, the key of the HMAC is the text of the salt. All variants of
// bcrypt agree on base 64 input, so "t" does not matter.
static int verify_bcrypt256(const char *hash, struct str password) {
    const char *cost = strstr(hash, ",r="), *salt = cost ? strchr(cost, '$') : NULL;
    char bcrypt[SECRET_HASH_SIZE];
    if (!salt || strlen(salt + 1) != 22 + 1 + 31) return 0;
    salt++;
    (void)snprintf(bcrypt, sizeof bcrypt, "$2b$%02lu$%.22s%.31s", strtoul(cost + 3, NULL, 10), salt,
                   salt + 23);
    return verify_bcrypt_of_hmac(bcrypt, "SHA256", (struct str){salt, 22}, password);
}

// --- WordPress trims whitespace around a password before it hashes or verifies it --------------------------

static bool is_blank(char byte) {
    // Whitespace as PHP's trim() defines it, which excludes the form feed.
    return byte == ' ' || (byte >= '\t' && byte <= '\v') || byte == '\r';
}

// Verifies a password with surrounding whitespace trimmed, as WordPress does. Other products that use $P$
// hashes do not trim, so for $P$ the untrimmed password is tried as well.
static int verify_wordpress(const char *hash, struct str password) {
    bool before = hash[1] == 'P';
    struct str bare = password;
    while (bare.len > 0 && is_blank(bare.ptr[0])) bare = (struct str){bare.ptr + 1, bare.len - 1};
    while (bare.len > 0 && is_blank(bare.ptr[bare.len - 1])) bare.len--;
    bool same = bare.len == password.len;
    if (before && !same && verify_phpass(hash, password) == 1) return 1;
    int right = before ? verify_phpass(hash, bare) : verify_bcrypt384(hash, bare);
    return right == 1 && !same ? 2 : right;
}

// --- any algorithm -----------------------------------------------------------------------------------------

int imported_hash_verify(const char *hash, struct str password) {
    char text[IMPORTED_HASH_PASSWORD_SIZE];
    if (!imported_hash_is(hash) || password.len >= sizeof text ||
        (password.len > 0 && memchr(password.ptr, 0, password.len)))
        return 0;
    str_copy(password, text, sizeof text);
    struct str terminated = {text, password.len};
    int right;
    hash++; // skip the '=' that marks an imported hash
    if (hash[0] == '{')
        right = verify_digest(hash, terminated);
    else if (pbkdf2_is(str_of(hash)))
        right = verify_pbkdf2(hash, terminated);
    else if (strncmp(hash, "$apr1$", 6) == 0)
        right = verify_apr1(hash, terminated);
    else if (strncmp(hash, "$bcrypt-sha256$", 15) == 0)
        right = verify_bcrypt256(hash, terminated);
    else if (strncmp(hash, "$scrypt$", 8) == 0)
        right = verify_scrypt(hash, terminated);
    else if (strncmp(hash, "$argon2d$", 9) == 0)
        right = verify_argon2d(hash, text);
    else if (strncmp(hash, "$argon2", 7) == 0)
        right = verify_argon2(hash, terminated);
    else if (strncmp(hash, "$H$", 3) == 0)
        right = verify_phpass(hash, terminated);
    else if (strncmp(hash, "$P$", 3) == 0 || strncmp(hash, "$wp$", 4) == 0)
        right = verify_wordpress(hash, terminated);
    else
        right = verify_crypt(hash, text);
    secret_wipe(text, sizeof text);
    return right;
}
