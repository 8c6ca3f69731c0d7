// Adds an authenticator app, a passkey, new recovery codes, an app password or an SSH key to the user's own account.
#include "auth/app_password.h"
#include "base/clock.h"
#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/directory/edit.h"
#include "http/factors/challenges.h"
#include "http/factors/credential_routes.h"
#include "http/fields.h"
#include "http/signin/credentials.h"
#include "store/signin/apps.h"
#include "wire/json_writer.h"
#include "wire/ssh_key.h"

#include <assert.h>
#include <stdlib.h>

static_assert(2 + WEBAUTHN_ID_MAX + WEBAUTHN_KEY_MAX <= CREDENTIAL_DATA_MAX, "a passkey must fit its row");
static_assert(SSH_KEY_MAX <= CREDENTIAL_DATA_MAX, "an SSH key must fit its row");
static_assert(CHANGE_LABEL_MAX == 128, "the refusal names the limit");

enum {
    FIELD_KIND,
    FIELD_LABEL,
    FIELD_CHALLENGE,
    FIELD_CODE,
    FIELD_PASSKEY,
    FIELD_SHORT,
    FIELD_APP,
    FIELD_KEY,
    FIELDS
};

struct enrolment {
    struct buf value; // The write borrows it.
    struct webauthn_response passkey;
    char app_password[APP_PASSWORD_SIZE];
    char recovery_codes[RECOVERY_CODES][RECOVERY_CODE_SIZE];
};

static void free_enrolment(void *kept) {
    struct enrolment *enrolment = kept;
    buf_wipe(&enrolment->value);
    webauthn_response_fini(&enrolment->passkey);
    secret_wipe(enrolment, sizeof *enrolment);
    free(enrolment);
}

static bool has_memory(struct call *call, bool allocated) {
    return allocated || call_refuse(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
}

// --- the kinds of credentials. Each function returns false after it has sent an error response -------------

static bool add_recovery_codes(struct call *call, struct enrolment *enrolment) {
    int rc = 0;
    for (size_t i = 0; i < RECOVERY_CODES; i++) {
        struct secret_digest digest;
        recovery_code_make(enrolment->recovery_codes[i]);
        struct otp_code code = otp_code_parse(str_of(enrolment->recovery_codes[i]));
        recovery_code_digest(&call->target, &code, &digest);
        secret_wipe(&code, sizeof code);
        rc |= buf_append(&enrolment->value, &digest, sizeof digest);
    }
    call->edit->proposal.change.signin.recovery_codes = RECOVERY_CODES;
    return has_memory(call, rc == 0);
}

// The confirming code proves that the app has the seed. It is spent, so it cannot also sign in.
static bool add_totp(struct call *call, struct enrolment *enrolment, const struct field *fields) {
    struct signin_fields *signin = &call->edit->proposal.change.signin;
    struct otp_code code = otp_code_parse(value_text(fields[FIELD_CODE].value));
    struct challenge challenge;
    bool valid = challenge_open(call, CHALLENGE_TOTP, value_text(fields[FIELD_CHALLENGE].value), &challenge);
    int rc = valid ? buf_append(&enrolment->value, challenge.seed, sizeof challenge.seed) : 0;
    secret_wipe(&challenge, sizeof challenge);
    if (!valid)
        return call_refuse(
            call, PROBLEM_FIELD,
            TRANSLATABLE("the QR code is invalid or older than ten minutes; start the setup again"),
            "challenge");
    if (!has_memory(call, rc == 0)) return false;
    if (!totp_verify(buf_str(&enrolment->value), &call->target, &code, clock_wall_ms(), &signin->once))
        return call_refuse(
            call, PROBLEM_FIELD,
            TRANSLATABLE("the code is wrong; enter the app's current code, and check the device's clock"),
            "code");
    if (call->credentials.kind == CREDENTIALS_COOKIE) signin->session = call->session.id;
    return add_recovery_codes(call, enrolment);
}

static bool add_passkey(struct call *call, struct enrolment *enrolment, const struct value *passkey) {
    struct change *change = &call->edit->proposal.change;
    struct webauthn_party party;
    struct challenge challenge;
    if (!passkey_party(call, &party) || !passkey_read(call, passkey, WEBAUTHN_CREATE, &enrolment->passkey))
        return false;
    const char *refusal = passkey_check(call, &enrolment->passkey, &party, &challenge);
    if (refusal != NULL) return call_refuse(call, PROBLEM_FIELD, refusal, "passkey");
    change->signin.once = challenge.once;
    change->extension.requires_factor = call_lacks_required_factor(call);
    if (change->extension.requires_factor) change->signin.session = call->session.id;
    secret_sha256(buf_str(&enrolment->passkey.id), &change->token);
    return has_memory(call, webauthn_record_write(&enrolment->passkey, &enrolment->value) == 0);
}

// One refusal covers all causes, so that users learn nothing about applications that do not admit them.
static bool limit_to_app(struct call *call, struct enrolment *enrolment, struct str name) {
    struct store *store = worker_store(call->worker);
    struct app app;
    struct err err;
    int usable = store_app_named(store, name, &app, &err);
    if (usable == 1)
        usable = app.settings.flags & (APP_PASSWORDS | APP_UNIX)
                     ? store_app_admits(store, &app, &call->account, &err)
                     : 0;
    if (usable == 0)
        return call_refuse(
            call, PROBLEM_FIELD,
            "no site of this name admits you with an app password; check the application's name, "
            "or ask an admin whether it has --app-passwords or --unix and admits your group",
            "app");
    if (usable < 0) return call_fail(call, &err);
    return has_memory(call, buf_append(&enrolment->value, &app.uuid, sizeof app.uuid) == 0);
}

static bool add_app_password(struct call *call, struct enrolment *enrolment, bool is_short,
                             const struct value *app) {
    struct change *change = &call->edit->proposal.change;
    if (is_short)
        app_password_make_short(&call->target, enrolment->app_password, &change->token);
    else
        app_password_make(enrolment->app_password, &change->token);
    if (app != NULL) return limit_to_app(call, enrolment, value_text(app));
    return !is_short ||
           has_memory(call, buf_append_text(&enrolment->value, "s") == 0); // This marks it as short.
}

// The digest covers the account, so that users can neither block nor detect each other's keys. The ID derives from
// the digest, so that a merge recognizes a key that was added on both sides of a split.
static bool add_ssh_key(struct call *call, struct enrolment *enrolment, struct str text) {
    struct change *change = &call->edit->proposal.change;
    struct secret_key account = {0};
    struct err err;
    if (ssh_key_parse(text, &enrolment->value, &err) != 0) {
        parser_forget(call->worker->parser); // The text may be a private key.
        return has_memory(call, err.code != ERR_MEMORY) && call_refuse(call, PROBLEM_FIELD, err.text, "key");
    }
    memcpy(account.bytes, call->target.bytes, sizeof call->target.bytes);
    secret_digest(&account, buf_str(&enrolment->value), &change->token);
    memcpy(change->uuid.bytes, change->token.bytes, sizeof change->uuid.bytes);
    change->uuid.bytes[6] = (change->uuid.bytes[6] & 0x0f) | 0x80; // the version of custom UUIDs
    change->uuid.bytes[8] = (change->uuid.bytes[8] & 0x3f) | 0x80; // the standard variant
    return true;
}

// --- the request ------------------------------------------------------------------------------------------

static bool read_kind(struct call *call, struct str name) {
    for (int kind = CREDENTIAL_TOTP; kind <= CREDENTIAL_SSH_KEY; kind++) {
        call->edit->proposal.change.signin.credential_kind = (uint8_t)kind;
        if (str_equal_text(name, credential_kind_name(kind))) return true;
    }
    return call_refuse(call, PROBLEM_FIELD,
                       "kind must be totp, passkey, recovery_codes, app_password or ssh_key", "kind");
}

static bool read_label(struct call *call, struct str label) {
    struct change *change = &call->edit->proposal.change;
    bool valid = str_copy(label, change->label, sizeof change->label);
    for (size_t i = 0; i < label.len && valid; i++) valid = (unsigned char)label.ptr[i] >= ' ';
    if (!valid)
        return call_refuse(call, PROBLEM_FIELD,
                           TRANSLATABLE("the label must be one line of at most 128 bytes"), "label");
    if (label.len > 0 || change->signin.credential_kind != CREDENTIAL_APP_PASSWORD) return true;
    return call_refuse(call, PROBLEM_FIELD,
                       TRANSLATABLE("an app password needs a label, such as the name of its device"),
                       "label");
}

static bool add_credential(struct call *call, struct enrolment *enrolment, const struct field *fields) {
    struct change *change = &call->edit->proposal.change;
    bool is_short = value_is_true(fields[FIELD_SHORT].value);
    if (call_lacks_required_factor(call) && change->signin.credential_kind != CREDENTIAL_TOTP &&
        change->signin.credential_kind != CREDENTIAL_PASSKEY)
        return call_refuse_without_factor(call);
    if (is_short && change->signin.credential_kind != CREDENTIAL_APP_PASSWORD)
        return call_refuse(call, PROBLEM_FIELD,
                           "only an app password can be short; leave out the field short", "short");
    if (fields[FIELD_APP].value != NULL && change->signin.credential_kind != CREDENTIAL_APP_PASSWORD)
        return call_refuse(call, PROBLEM_FIELD,
                           "only an app password can be limited to a site; leave out the field app", "app");
    if (fields[FIELD_KEY].value != NULL && change->signin.credential_kind != CREDENTIAL_SSH_KEY)
        return call_refuse(call, PROBLEM_FIELD, "only the kind ssh_key takes a key; leave out the field key",
                           "key");
    switch (change->signin.credential_kind) {
    case CREDENTIAL_TOTP: return add_totp(call, enrolment, fields);
    case CREDENTIAL_PASSKEY: return add_passkey(call, enrolment, fields[FIELD_PASSKEY].value);
    case CREDENTIAL_RECOVERY_CODE: return add_recovery_codes(call, enrolment);
    case CREDENTIAL_SSH_KEY: return add_ssh_key(call, enrolment, value_text(fields[FIELD_KEY].value));
    default: return add_app_password(call, enrolment, is_short, fields[FIELD_APP].value);
    }
}

bool enrolment_prepare(struct call *call) {
    struct field fields[FIELDS] = {[FIELD_KIND] = {.name = "kind", .required = true},
                                   [FIELD_LABEL] = {.name = "label"},
                                   [FIELD_CHALLENGE] = {.name = "challenge"},
                                   [FIELD_CODE] = {.name = "code"},
                                   [FIELD_PASSKEY] = {.name = "passkey", .any_kind = true},
                                   [FIELD_SHORT] = {.name = "short", .is_bool = true},
                                   [FIELD_APP] = {.name = "app"},
                                   [FIELD_KEY] = {.name = "key"}};
    if (call->asker != ASKER_ACCOUNT || !uuid_equal(&call->account.uuid, &call->target))
        return call_refuse(call, PROBLEM_FORBIDDEN,
                           "only the account itself can add credentials; sign in as that user",
                           "Authorization");
    if (!permit_credential_change(call) || !edit_new(call, CHANGE_CREDENTIAL_ADD)) return false;
    struct enrolment *enrolment = calloc(1, sizeof *enrolment);
    if (!has_memory(call, enrolment != NULL)) return false;
    call->kept = enrolment;
    call->forget = free_enrolment;
    struct change *change = &call->edit->proposal.change;
    change->request.key[0] = '\0'; // The secrets are not stored, so the response could not be replayed.
    change->member = call->target;
    uuid_random(&change->uuid);
    if (!fields_read(call, fields, FIELDS) || !read_kind(call, value_text(fields[FIELD_KIND].value)) ||
        !read_label(call, value_text(fields[FIELD_LABEL].value)) || !add_credential(call, enrolment, fields))
        return false;
    change->value = buf_str(&enrolment->value);
    return true;
}

void enrolment_respond(struct call *call, const struct answer *answer) {
    const struct change *change = &call->edit->proposal.change;
    const struct enrolment *enrolment = call->kept;
    int kind = change->signin.credential_kind;
    call_begin_answer(call, answer);
    struct json_writer json = json_begin(&call->worker->body);
    json_put_text(&json, "kind", credential_kind_name(kind));
    if (kind != CREDENTIAL_RECOVERY_CODE) {
        json_put_uuid(&json, "id", &change->uuid);
        json_put_text(&json, "label", change->label);
    }
    json_put_time(&json, "created_at", change->at_ms);
    if (answer->app[0] != '\0') json_put_text(&json, "app", answer->app);
    if (kind == CREDENTIAL_APP_PASSWORD) json_put_text(&json, "password", enrolment->app_password);
    if (kind == CREDENTIAL_SSH_KEY) credentials_put_ssh_key(&json, buf_str(&enrolment->value));
    if (change->signin.recovery_codes > 0) {
        json_begin_array(&json, "recovery_codes");
        for (size_t i = 0; i < RECOVERY_CODES; i++) json_put_text(&json, NULL, enrolment->recovery_codes[i]);
        json_end_array(&json);
    }
    json.failed |= buf_append_text(&call->worker->header, "Cache-Control: no-store\r\n") != 0;
    call_send_json(call, 201, &json);
}
