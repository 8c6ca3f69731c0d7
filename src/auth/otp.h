// One-time passwords: the codes of an authenticator app (TOTP, RFC 6238, with SHA-1, six digits and steps of 30
// seconds), and recovery codes. Users type both into the same field.
#pragma once

#include "base/buf.h"
#include "base/secret.h"
#include "base/uuid.h"

#define TOTP_SEED_SIZE      20 // bytes
#define TOTP_SEED_TEXT_SIZE 33 // in base 32, with the terminator
#define TOTP_DIGITS         6
#define TOTP_STEP_MS        30000
#define RECOVERY_CODE_CHARS 16 // 80 bits in base 32
#define RECOVERY_CODE_SIZE  20 // "abcd-efgh-ijkl-mnop", with the terminator

// A code in lower case, without the spaces and hyphens that it was typed with.
struct otp_code {
    enum { OTP_ABSENT, OTP_MALFORMED, OTP_TOTP, OTP_RECOVERY } kind;
    char text[RECOVERY_CODE_CHARS + 1];
};

struct otp_code otp_code_parse(struct str typed);

// Returns whether `code` belongs to the time step of `now_ms`, the previous one or the next one. If so, it sets
// *once to an ID that depends only on the account, the seed and the step. The caller must accept each ID once.
bool totp_verify(struct str seed, const struct uuid *account, const struct otp_code *code, int64_t now_ms,
                 struct uuid *once);
void totp_seed_format(const uint8_t seed[TOTP_SEED_SIZE], char text[TOTP_SEED_TEXT_SIZE]);
// Appends the otpauth: URI that authenticator apps read from a QR code. Returns -1 if out of memory.
int totp_uri_write(struct buf *out, struct str issuer, struct str login, const char *seed_text);

void recovery_code_make(char text[RECOVERY_CODE_SIZE]);
// Computes the digest under which a recovery code is stored.
void recovery_code_digest(const struct uuid *account, const struct otp_code *code,
                          struct secret_digest *digest);
