// Join tokens. See member_token.h.
//
//   version │ authority, 32 bytes │ secret │ addresses: a length, HOST:PORT │ checksum, 4 bytes
//
// The first byte and the last four mean the same in every version, so that a token from a newer Herald can be
// distinguished from a mistyped one.
#include "cluster/members/member_token.h"

#include "base/address.h"
#include "base/base64.h"
#include "base/secret.h"

#include <stdbool.h>
#include <string.h>
#include <strings.h>

#define PREFIX        "heraldjoin"
#define VERSION       1
#define DIGEST_SIZE   32u
#define CHECKSUM_SIZE 4u
#define BYTES_MAX     (TOKEN_TEXT_MAX * 5 / 8)
#define PRINT_PREFIX  "SHA256:"

// --- base 32 (RFC 4648, in lower case, without padding) ---------------------------------------------------

static int encode(struct str bytes, struct buf *out) {
    static const char digits[] = "abcdefghijklmnopqrstuvwxyz234567";
    unsigned held = 0, bits = 0;
    if (buf_reserve(out, bytes.len * 8 / 5 + 1) != 0) return -1;
    for (size_t i = 0; i < bytes.len; i++) {
        held = (held << 8 | (uint8_t)bytes.ptr[i]) & 0xfff;
        for (bits += 8; bits >= 5; bits -= 5) out->data[out->len++] = digits[held >> (bits - 5) & 31];
    }
    if (bits > 0) out->data[out->len++] = digits[held << (5 - bits) & 31];
    return 0;
}

static int digit_of(char c) {
    if (c >= 'a' && c <= 'z') return c - 'a';
    if (c >= 'A' && c <= 'Z') return c - 'A';
    return c >= '2' && c <= '7' ? c - '2' + 26 : -1;
}

static bool is_space(char c) {
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

// Decodes into `bytes`, which must be large enough. Returns false on an invalid character or leftover bits.
static bool decode(struct str text, uint8_t *bytes, size_t *len) {
    unsigned held = 0, bits = 0;
    *len = 0;
    for (size_t i = 0; i < text.len; i++) {
        if (is_space(text.ptr[i])) continue;
        int digit = digit_of(text.ptr[i]);
        if (digit < 0) return false;
        held = (held << 5 | (unsigned)digit) & 0xfff;
        bits += 5;
        if (bits < 8) continue;
        bits -= 8;
        bytes[(*len)++] = (uint8_t)(held >> bits);
    }
    return bits < 5 && (held & ((1u << bits) - 1)) == 0;
}

static void checksum(struct str bytes, uint8_t sum[CHECKSUM_SIZE]) {
    const struct secret_key none = {0};
    struct secret_digest digest;
    secret_digest(&none, bytes, &digest);
    memcpy(sum, digest.bytes, CHECKSUM_SIZE);
}

// Returns true if `text` is an address that other machines can connect to.
static bool is_address(struct str text) {
    char host[ADDRESS_HOST_MAX + 1];
    struct address address;
    uint16_t port;
    return text.len < TOKEN_ADDRESS_SIZE && address_split(text, host, &port) && port != 0 &&
           !(address_parse(host, port, &address) && address_is_wildcard(&address));
}

// --- writing ----------------------------------------------------------------------------------------------

static int put_addresses(const struct token *token, struct buf *out) {
    int rc = 0;
    for (size_t i = 0; i < token->count; i++) {
        struct str address = str_of(token->addresses[i]);
        const uint8_t len = (uint8_t)address.len;
        if (is_address(address)) rc |= buf_append(out, &len, 1) | buf_append_str(out, address);
    }
    return rc;
}

static size_t count_addresses(const struct token *token) {
    size_t count = 0;
    for (size_t i = 0; i < token->count; i++) count += is_address(str_of(token->addresses[i]));
    return count;
}

int token_write(const struct token *token, struct buf *text, struct err *err) {
    if (count_addresses(token) == 0)
        return err_set(err, ERR_INVALID, "a join token needs a node address that other machines can reach");
    const uint8_t version = VERSION;
    uint8_t sum[CHECKSUM_SIZE];
    struct buf bytes = {0};
    size_t before = text->len;
    int rc = buf_reserve(&bytes, BYTES_MAX); // one allocation leaves no copy of the secret
    if (rc == 0)
        rc = buf_append(&bytes, &version, 1) |
             base64_decode(str_of(token->authority + strlen(PRINT_PREFIX)), &bytes) |
             buf_append(&bytes, token->secret, sizeof token->secret) | put_addresses(token, &bytes);
    if (rc == 0) {
        checksum(buf_str(&bytes), sum);
        rc = buf_append(&bytes, sum, sizeof sum) | buf_append_text(text, PREFIX) |
             encode(buf_str(&bytes), text);
    }
    if (rc != 0) buf_truncate(text, before);
    buf_wipe(&bytes);
    return rc == 0 ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

// --- reading ----------------------------------------------------------------------------------------------

// Consumes the next `len` bytes. Returns an empty string if fewer remain.
static struct str take(struct str *bytes, size_t len) {
    if (bytes->len < len) return (struct str){0};
    struct str taken = {bytes->ptr, len};
    bytes->ptr += len;
    bytes->len -= len;
    return taken;
}

static bool take_print(struct str digest, char print[TLS_FINGERPRINT_SIZE]) {
    struct buf text = {0};
    bool fits = digest.len == DIGEST_SIZE && buf_append_text(&text, PRINT_PREFIX) == 0 &&
                base64_encode(digest, &text) == 0 && str_copy(buf_str(&text), print, TLS_FINGERPRINT_SIZE);
    buf_free(&text);
    return fits;
}

static bool take_all(struct str bytes, struct token *token) {
    (void)take(&bytes, 1);
    if (!take_print(take(&bytes, DIGEST_SIZE), token->authority)) return false;
    struct str secret = take(&bytes, TOKEN_SECRET_SIZE);
    if (secret.len == 0) return false;
    memcpy(token->secret, secret.ptr, secret.len);
    while (bytes.len > 0 && token->count < TOKEN_ADDRESSES) {
        struct str address = take(&bytes, 1);
        address = take(&bytes, (uint8_t)*address.ptr);
        if (!is_address(address)) return false;
        (void)str_copy(address, token->addresses[token->count++], TOKEN_ADDRESS_SIZE);
    }
    return bytes.len == 0 && token->count > 0;
}

// Skips leading whitespace and the prefix. Returns false if the prefix is missing.
static bool begins(struct str *text) {
    while (text->len > 0 && is_space(*text->ptr)) text->ptr++, text->len--;
    if (text->len < strlen(PREFIX) || strncasecmp(text->ptr, PREFIX, strlen(PREFIX)) != 0) return false;
    (void)take(text, strlen(PREFIX));
    return true;
}

int token_read(struct str text, struct token *token, struct err *err) {
    uint8_t bytes[BYTES_MAX], sum[CHECKSUM_SIZE];
    struct str read = {(const char *)bytes, 0};
    *token = (struct token){0};
    if (text.len > TOKEN_TEXT_MAX || !begins(&text))
        return err_set(err, ERR_INVALID,
                       "this is not a join token: a token begins with " PREFIX " and is a single word");
    int rc = -1;
    bool whole = decode(text, bytes, &read.len) && read.len > 1 + CHECKSUM_SIZE;
    if (whole) {
        read.len -= CHECKSUM_SIZE;
        checksum(read, sum);
        whole = memcmp(sum, bytes + read.len, CHECKSUM_SIZE) == 0;
    }
    if (whole && bytes[0] > VERSION)
        err_set(err, ERR_VERSION,
                "the join token was created by a newer Herald: install that version here too");
    else if (whole && bytes[0] == VERSION && take_all(read, token))
        rc = 0;
    else
        err_set(err, ERR_INVALID, "the join token is truncated or mistyped: copy all of it again");
    secret_wipe(bytes, sizeof bytes);
    if (rc != 0) secret_wipe(token, sizeof *token);
    return rc;
}
