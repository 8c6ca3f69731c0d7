// TOTP and recovery codes. See otp.h.
#include "auth/otp.h"

#include "net/signature.h"

#include <stdio.h>

#define BASE32_UPPER "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567"
#define BASE32_LOWER "abcdefghijklmnopqrstuvwxyz234567"

struct otp_code otp_code_parse(struct str typed) {
    struct otp_code code = {.kind = OTP_MALFORMED};
    size_t len = 0;
    for (size_t i = 0; i < typed.len; i++) {
        char c = typed.ptr[i];
        if (c == ' ' || c == '-') continue;
        if (len == RECOVERY_CODE_CHARS) return code;
        code.text[len++] = (char)(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
    }
    if (len == 0) code.kind = OTP_ABSENT;
    if (len == TOTP_DIGITS && strspn(code.text, "0123456789") == len) code.kind = OTP_TOTP;
    if (len == RECOVERY_CODE_CHARS && strspn(code.text, BASE32_LOWER) == len) code.kind = OTP_RECOVERY;
    return code;
}

// Digests of different accounts never collide, even for equal input.
static void digest_for(const struct uuid *account, struct str first, struct str second,
                       struct secret_digest *digest) {
    struct secret_key key = {0};
    memcpy(key.bytes, account->bytes, sizeof account->bytes);
    secret_digest2(&key, first, second, digest);
}

// --- TOTP -------------------------------------------------------------------------------------------------

// Compares `code` with the HOTP value (RFC 4226) of `counter`.
static bool matches(struct str seed, struct str counter, const struct otp_code *code) {
    uint8_t mac[SIGNATURE_SHA1_SIZE];
    char expected[TOTP_DIGITS + 1];
    if (!signature_hmac_sha1(seed, counter, mac)) return false;
    const uint8_t *at = mac + (mac[sizeof mac - 1] & 15);
    uint32_t number = (uint32_t)(at[0] & 127) << 24 | (uint32_t)at[1] << 16 | (uint32_t)at[2] << 8 | at[3];
    (void)snprintf(expected, sizeof expected, "%06u", (unsigned)(number % 1000000));
    bool equal = secret_equal(expected, code->text, TOTP_DIGITS);
    secret_wipe(mac, sizeof mac);
    secret_wipe(expected, sizeof expected);
    return equal;
}

bool totp_verify(struct str seed, const struct uuid *account, const struct otp_code *code, int64_t now_ms,
                 struct uuid *once) {
    int64_t now = now_ms / TOTP_STEP_MS;
    for (int64_t step = now - 1; step <= now + 1 && code->kind == OTP_TOTP; step++) {
        char counter[8];
        struct secret_digest digest;
        for (unsigned i = 0; i < sizeof counter; i++) counter[i] = (char)((uint64_t)step >> (56 - 8 * i));
        if (!matches(seed, (struct str){counter, sizeof counter}, code)) continue;
        digest_for(account, seed, (struct str){counter, sizeof counter}, &digest);
        memcpy(once->bytes, digest.bytes, sizeof once->bytes);
        return true;
    }
    return false;
}

void totp_seed_format(const uint8_t seed[TOTP_SEED_SIZE], char text[TOTP_SEED_TEXT_SIZE]) {
    unsigned pending = 0, bits = 0;
    for (size_t i = 0; i < TOTP_SEED_SIZE; i++) {
        pending = (pending & 255) << 8 | seed[i];
        for (bits += 8; bits >= 5; bits -= 5) *text++ = BASE32_UPPER[pending >> (bits - 5) & 31];
    }
    *text = '\0';
}

// A colon separates the issuer from the login, and apps split the label there even if it is percent-encoded.
static int append_label(struct buf *out, struct str text) {
    int rc = 0;
    for (size_t i = 0; i < text.len; i++) {
        unsigned char c = text.ptr[i] == ':' ? ' ' : (unsigned char)text.ptr[i];
        bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
                     c == '.' || c == '_';
        rc |= plain ? buf_append(out, &c, 1) : buf_printf(out, "%%%02X", c);
    }
    return rc;
}

int totp_uri_write(struct buf *out, struct str issuer, struct str login, const char *seed_text) {
    bool failed = buf_append_text(out, "otpauth://totp/") || append_label(out, issuer) ||
                  buf_append_text(out, ":") || append_label(out, login) ||
                  buf_printf(out, "?secret=%s&issuer=", seed_text) || append_label(out, issuer);
    return failed ? -1 : 0;
}

// --- recovery codes ---------------------------------------------------------------------------------------

void recovery_code_make(char text[RECOVERY_CODE_SIZE]) {
    secret_random(text, RECOVERY_CODE_SIZE);
    for (size_t i = 0; i < RECOVERY_CODE_SIZE; i++)
        text[i] = (char)(i % 5 == 4 ? '-' : BASE32_LOWER[(unsigned char)text[i] & 31]);
    text[RECOVERY_CODE_SIZE - 1] = '\0';
}

void recovery_code_digest(const struct uuid *account, const struct otp_code *code,
                          struct secret_digest *digest) {
    digest_for(account, STR("recovery code"), str_of(code->text), digest);
}
