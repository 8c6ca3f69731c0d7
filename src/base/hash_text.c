// Exports and imports password hashes as text. See hash_text.h.
#include "base/hash_text.h"

#include "base/base64.h"
#include "base/imported_hash.h"

#include <string.h>

#define OURS "$herald$"

int hash_text_write(const struct secret_key *key, const char *hash, struct buf *out) {
    // Skip the '=' that marks an imported hash.
    if (imported_hash_is(hash)) return buf_append_text(out, hash + 1);
    return buf_append_text(out, OURS) ||
                   base64_encode((struct str){(const char *)key->bytes, sizeof key->bytes}, out) ||
                   buf_append_text(out, hash)
               ? -1
               : 0;
}

static int read_key(struct str text, struct secret_key *key, struct err *err) {
    struct buf bytes = {0};
    bool whole = base64_decode(text, &bytes) == 0 && bytes.len == sizeof key->bytes;
    if (whole) memcpy(key->bytes, bytes.data, sizeof key->bytes);
    buf_wipe(&bytes);
    return whole ? 0 : err_set(err, ERR_INVALID, "the password hash is truncated or malformed");
}

// Checks that the hash has Herald's own argon2id parameters. With other parameters, the verification time
// would reveal which account is being checked.
static bool is_ours(struct str hash) {
    const char *nobodys = secret_hash_of_nobody(), *salt = strstr(nobodys, "$A");
    return salt && hash.len == strlen(nobodys) && memcmp(hash.ptr, nobodys, (size_t)(salt - nobodys)) == 0;
}

int hash_text_read(struct str text, struct secret_key *key, char hash[SECRET_HASH_SIZE], struct err *err) {
    size_t len = strlen(OURS);
    if (text.len < len || memcmp(text.ptr, OURS, len) != 0) return imported_hash_read(text, hash, err);
    text = (struct str){text.ptr + len, text.len - len};
    const char *end = text.len > 0 ? memchr(text.ptr, '$', text.len) : NULL;
    size_t key_len = end ? (size_t)(end - text.ptr) : text.len;
    struct str rest = {text.ptr + key_len, text.len - key_len};
    if (!is_ours(rest)) rest.len = 0;
    if (read_key((struct str){text.ptr, key_len}, key, err) != 0 || imported_hash_read(rest, hash, err) != 0)
        return -1;
    memmove(hash, hash + 1, strlen(hash)); // Remove the leading '=', which marks only imported hashes.
    return 0;
}
