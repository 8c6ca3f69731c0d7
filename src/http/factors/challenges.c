// Issues and checks challenges. See challenges.h.
#include "http/factors/challenges.h"

#include "auth/keyring.h"
#include "base/base64.h"
#include "base/clock.h"
#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/fields.h"
#include "http/oauth/provider.h"
#include "http/qr_code.h"
#include "http/signin/credentials.h"
#include "http/upstream/upstream_routes.h"
#include "store/directory/subjects.h"
#include "store/signin/user_credentials.h"
#include "wire/json_writer.h"

#include <inttypes.h>
#include <stdio.h>

#define PURPOSE_SIZE 128
#define EXPIRY_SIZE  8 // The plaintext is the expiry time, little-endian, followed by struct challenge.
#define PLAIN_SIZE   (EXPIRY_SIZE + sizeof(struct challenge))

static const struct {
    const char *name;
    int64_t lasts_ms;
} kinds[] = {
    [CHALLENGE_SIGN_IN] = {"sign_in", 300000},
    [CHALLENGE_PASSKEY] = {"passkey", 300000},
    [CHALLENGE_TOTP] = {"totp", 600000}, // The user may have to install an app first.
};
#define KINDS (sizeof kinds / sizeof *kinds)

// --- encryption -------------------------------------------------------------------------------------------

// The purpose is authenticated, so it binds a challenge to its kind and to its user.
static void name_purpose(const struct call *call, enum challenge_kind kind, char purpose[PURPOSE_SIZE]) {
    char account[UUID_TEXT_SIZE] = "";
    bool personal = kind != CHALLENGE_SIGN_IN;
    if (personal) uuid_format(&call->account.uuid, account);
    (void)snprintf(purpose, PURPOSE_SIZE, "challenge %s %s %" PRIu64, kinds[kind].name, account,
                   personal ? call->account.credential_version : 0);
}

static int seal(struct call *call, enum challenge_kind kind, const struct challenge *challenge,
                struct buf *out) {
    char purpose[PURPOSE_SIZE], plain[PLAIN_SIZE];
    int64_t now_ms = clock_wall_ms();
    for (unsigned i = 0; i < EXPIRY_SIZE; i++)
        plain[i] = (char)((uint64_t)(now_ms + kinds[kind].lasts_ms) >> 8 * i);
    memcpy(plain + EXPIRY_SIZE, challenge, sizeof *challenge);
    name_purpose(call, kind, purpose);
    int rc =
        keyring_seal(call->worker->provider->keys, purpose, (struct str){plain, sizeof plain}, now_ms, out);
    secret_wipe(plain, sizeof plain);
    return rc;
}

bool challenge_open(struct call *call, enum challenge_kind kind, struct str text,
                    struct challenge *challenge) {
    char purpose[PURPOSE_SIZE];
    uint8_t plain[PLAIN_SIZE];
    int64_t now_ms = clock_wall_ms();
    uint64_t expires_ms = 0;
    size_t len;
    name_purpose(call, kind, purpose);
    if (keyring_unseal(call->worker->provider->keys, purpose, text, now_ms, plain, sizeof plain, &len) ==
            NULL ||
        len != sizeof plain)
        return false;
    for (unsigned i = 0; i < EXPIRY_SIZE; i++) expires_ms |= (uint64_t)plain[i] << 8 * i;
    memcpy(challenge, plain + EXPIRY_SIZE, sizeof *challenge);
    secret_wipe(plain, sizeof plain);
    return (uint64_t)now_ms < expires_ms;
}

enum step_result step_current_session(struct call *call) {
    bool has_cookie = call->credentials.kind == CREDENTIALS_COOKIE;
    return has_cookie && steps_catch_up(call) ? STEP_WAITING : step_session(call);
}

enum step_result step_current_keys(struct call *call) {
    return steps_catch_up(call) ? STEP_WAITING : step_done_if(provider_load_keys(call));
}

// --- passkeys ---------------------------------------------------------------------------------------------

bool passkey_party(struct call *call, struct webauthn_party *party) {
    if (webauthn_party_of(call->worker->settings.address, party)) return true;
    return call_refuse(
        call, PROBLEM_NO_PASSKEYS,
        "an admin must set the option `address` to an https URL with a host name, not an IP address", NULL);
}

bool passkey_read(struct call *call, const struct value *field, enum webauthn_ceremony ceremony,
                  struct webauthn_response *response) {
    if (webauthn_response_read(field, ceremony, response)) return true;
    return call_refuse(
        call, PROBLEM_FIELD,
        "the passkey is malformed or too long; send the JSON form of the browser's PublicKeyCredential",
        "passkey");
}

const char *passkey_check(struct call *call, const struct webauthn_response *response,
                          const struct webauthn_party *party, struct challenge *challenge) {
    char text[WEBAUTHN_CHALLENGE_MAX + 1];
    enum challenge_kind kind = response->ceremony == WEBAUTHN_GET ? CHALLENGE_SIGN_IN : CHALLENGE_PASSKEY;
    const char *refusal = webauthn_check(response, party, call->worker->parser, text);
    if (refusal != NULL || challenge_open(call, kind, str_of(text), challenge)) return refusal;
    return TRANSLATABLE("the challenge is invalid or older than five minutes; try the passkey again");
}

static void put_base64url(struct json_writer *json, const char *name, struct str bytes) {
    struct buf text = {0};
    json->failed |= base64url_encode(bytes, &text) != 0;
    json_put_str(json, name, buf_str(&text));
    buf_free(&text);
}

static bool put_passkey_id(const struct stored_credential *credential, void *json) {
    if (credential->kind == CREDENTIAL_PASSKEY)
        put_base64url(json, NULL,
                      webauthn_record_id((struct str){(const char *)credential->data, credential->data_len}));
    return true;
}

static int put_passkey_user(struct call *call, struct json_writer *json, struct err *err) {
    const struct uuid *account = &call->account.uuid;
    put_base64url(json, "user_handle", (struct str){(const char *)account->bytes, sizeof account->bytes});
    json_begin_array(json, "exclude");
    int count = store_credentials(worker_store(call->worker), account, put_passkey_id, json, err);
    json_end_array(json);
    return count < 0 ? -1 : 0;
}

// --- authenticator apps -----------------------------------------------------------------------------------

// Apps list an entry under its issuer. The host name tells several servers apart.
static void put_totp_seed(struct call *call, struct json_writer *json, const struct challenge *challenge) {
    struct webauthn_party party;
    char seed[TOTP_SEED_TEXT_SIZE];
    struct buf uri = {0};
    const char *issuer = webauthn_party_of(call->worker->settings.address, &party) ? party.id : "Herald";
    totp_seed_format(challenge->seed, seed);
    json->failed |= totp_uri_write(&uri, str_of(issuer), str_of(call->account.login), seed) != 0;
    json_put_text(json, "secret", seed);
    json_put_str(json, "uri", buf_str(&uri));
    qr_code_put(json, buf_str(&uri));
    secret_wipe(seed, sizeof seed);
    buf_wipe(&uri);
}

// --- POST /v1/challenges ----------------------------------------------------------------------------------

// Returns false after it has sent an error response.
static bool read_kind(struct call *call, struct str name, enum challenge_kind *kind) {
    for (size_t i = 0; i < KINDS; i++) {
        *kind = (enum challenge_kind)i;
        if (str_equal_text(name, kinds[i].name)) return true;
    }
    return call_refuse(call, PROBLEM_FIELD, "kind must be sign_in, passkey, totp or provider", "kind");
}

// Refuses a new credential before the user has scanned a code or touched a key in vain.
static bool permit_enrolment(struct call *call, enum challenge_kind kind) {
    if (call->asker != ASKER_ACCOUNT)
        return call_refuse(
            call, call->asker == ASKER_NOBODY ? PROBLEM_CREDENTIALS_MISSING : PROBLEM_FORBIDDEN,
            "only the account itself can add credentials; sign in as that user", "Authorization");
    call->target = call->account.uuid;
    if (kind == CHALLENGE_PASSKEY && call->account.connected)
        return call_refuse(call, PROBLEM_CONNECTION, subjects_is_connected, NULL);
    if (!permit_credential_change(call)) return false;
    if (kind != CHALLENGE_TOTP || store_totp(worker_store(call->worker), &call->target, NULL, NULL) != 1)
        return true;
    return call_refuse(call, PROBLEM_CREDENTIAL_TAKEN,
                       TRANSLATABLE("the account already has an authenticator app; remove it first"), NULL);
}

static void issue(struct call *call, enum challenge_kind kind, const struct webauthn_party *party) {
    struct challenge challenge;
    struct buf text = {0};
    struct err err;
    secret_random(&challenge, sizeof challenge);
    struct json_writer json = call_begin_json(call);
    json.failed |= seal(call, kind, &challenge, &text) != 0;
    json_put_str(&json, "challenge", buf_str(&text));
    if (kind == CHALLENGE_TOTP)
        put_totp_seed(call, &json, &challenge);
    else
        json_put_text(&json, "rp_id", party->id);
    secret_wipe(&challenge, sizeof challenge);
    buf_free(&text);
    if (kind == CHALLENGE_PASSKEY && put_passkey_user(call, &json, &err) != 0) {
        call_broken(call, &err);
        return;
    }
    json.failed |= buf_append_text(&call->worker->header, "Cache-Control: no-store\r\n") != 0;
    call_send_json(call, 201, &json);
}

static enum step_result step_issue(struct call *call) {
    struct webauthn_party party = {0};
    enum challenge_kind kind;
    struct field fields[] = {{.name = "kind", .required = true}, {.name = "mode"}};
    if (!fields_read(call, fields, 2)) return STEP_OVER;
    struct str name = value_text(fields[0].value);
    if (str_equal_text(name, "provider")) return upstream_issue_challenge(call, fields[1].value);
    if (fields[1].value != NULL)
        return step_refuse(call, PROBLEM_FIELD, "only the kind provider has a mode", "mode");
    if (!read_kind(call, name, &kind) || (kind != CHALLENGE_TOTP && !passkey_party(call, &party)))
        return STEP_OVER;
    if (kind != CHALLENGE_SIGN_IN && steps_catch_up(call)) return STEP_WAITING;
    if (kind != CHALLENGE_SIGN_IN && !permit_enrolment(call, kind)) return STEP_OVER;
    enum step_result result = step_encryption_key(call);
    if (result != STEP_DONE) return result;
    issue(call, kind, &party);
    return STEP_OVER;
}

const struct step challenge_steps[] = {
    STEP(step_request), STEP(step_started), STEP(step_clock), STEP(step_current_session),
    STEP(step_who),     STEP(step_may),     STEP(step_issue),
};
