// Lists and removes credentials, and describes the routes for second factors. See credential_routes.h.
#include "http/factors/credential_routes.h"

#include "auth/signed_in.h"
#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/directory/edit.h"
#include "http/factors/challenges.h"
#include "http/server_private.h"
#include "http/signin/credentials.h"
#include "store/directory/unix_entries.h"
#include "store/signin/apps.h"
#include "store/signin/user_credentials.h"
#include "wire/json_writer.h"
#include "wire/ssh_key.h"

// --- listing ----------------------------------------------------------------------------------------------

struct credential_listing {
    struct json_writer json;
    struct store *store;
    const struct account *account;
    int64_t recovery_codes;
};

static void put_app(struct credential_listing *listing, const struct uuid *uuid) {
    struct app app;
    listing->json.failed |= store_app(listing->store, uuid, &app, NULL) != 1;
    if (listing->json.failed) return;
    json_put_text(&listing->json, "app", app.name);
    json_put_text(&listing->json, "display_name", app_title(&app));
}

void credentials_put_ssh_key(struct json_writer *json, struct str key) {
    char fingerprint[SSH_FINGERPRINT_SIZE] = "";
    json->failed |= ssh_key_fingerprint(key, fingerprint) != 0;
    json_put_str(json, "key", key);
    json_put_text(json, "fingerprint", fingerprint);
}

static bool put_credential(const struct stored_credential *credential, void *context) {
    struct credential_listing *listing = context;
    struct json_writer *json = &listing->json;
    if (credential->kind == CREDENTIAL_RECOVERY_CODE) {
        listing->recovery_codes++;
        return true;
    }
    json_begin_object(json, NULL);
    json_put_uuid(json, "id", &credential->id);
    json_put_text(json, "kind", credential_kind_name((int)credential->kind));
    json_put_text(json, "label", credential->label);
    json_put_time(json, "created_at", credential->created_ms);
    if (!uuid_is_nil(&credential->app)) put_app(listing, &credential->app);
    if (credential->kind == CREDENTIAL_SSH_KEY)
        credentials_put_ssh_key(json, (struct str){(const char *)credential->data, credential->data_len});
    if (credential->suspended) json_put_bool(json, "suspended", true);
    json_end_object(json);
    return true;
}

static bool put_unix_app(const struct app *app, void *context) {
    struct credential_listing *listing = context;
    int admits =
        app->settings.flags & APP_UNIX ? store_app_admits(listing->store, app, listing->account, NULL) : 0;
    listing->json.failed |= admits < 0;
    if (admits != 1) return true;
    json_begin_object(&listing->json, NULL);
    json_put_text(&listing->json, "name", app->name);
    json_put_text(&listing->json, "display_name", app_title(app));
    json_end_object(&listing->json);
    return true;
}

// Applications for Linux hosts have no address, so the list of the user's applications omits them.
static int put_unix_account(struct credential_listing *listing, struct err *err) {
    struct unix_entry entry;
    int found = store_unix_of(listing->store, &listing->account->uuid, &entry, err);
    if (found != 1) return found;
    json_put_text(&listing->json, "unix_name", entry.fields.name);
    json_begin_array(&listing->json, "unix_apps");
    int count = store_apps(listing->store, 0, APPS_MOST, put_unix_app, listing, err);
    json_end_array(&listing->json);
    return count;
}

static void list_credentials(struct call *call) {
    struct store *store = worker_store(call->worker);
    struct account account;
    struct err err;
    int found = store_find_uuid(store, &call->target, &account, NULL, &err);
    if (found == 0) {
        call_problem(call, PROBLEM_NO_IDENTITY, "the user does not exist; it may have been deleted", NULL);
        return;
    }
    struct credential_listing listing = {.json = call_begin_json(call), .store = store, .account = &account};
    if (found == 1) found = put_unix_account(&listing, &err);
    json_begin_array(&listing.json, "credentials");
    if (found < 0 || store_credentials(store, &call->target, put_credential, &listing, &err) < 0) {
        call_broken(call, &err);
        return;
    }
    json_end_array(&listing.json);
    json_put_int(&listing.json, "recovery_codes_left", listing.recovery_codes);
    call->secret = true;
    call_send_json(call, 200, &listing.json);
}

// --- removing ---------------------------------------------------------------------------------------------

static bool begin_removal(struct call *call, enum change_kind kind) {
    if (!permit_credential_change(call) || !edit_new(call, kind)) return false;
    call->edit->proposal.change.request.key[0] = '\0'; // Removing is already idempotent.
    call->edit->proposal.change.member = call->target;
    return true;
}

static bool reset_factors(struct call *call) {
    if (!begin_removal(call, CHANGE_CREDENTIAL_RESET)) return false;
    if (call->credentials.kind == CREDENTIALS_COOKIE)
        call->edit->proposal.change.signin.session = call->session.id;
    return true;
}

// An invalid ID stays nil, which names no credential.
static bool remove_credential(struct call *call) {
    if (!begin_removal(call, CHANGE_CREDENTIAL_REMOVE)) return false;
    if (!uuid_parse(call->conn->params[1], &call->member)) call->member = (struct uuid){0};
    call->edit->proposal.change.value = (struct str){(const char *)&call->member, sizeof call->member};
    return true;
}

bool credentials_changed(struct call *call, const struct answer *answer) {
    enum change_kind kind = call->edit->proposal.change.kind;
    // The database cannot end the sessions that are only in memory.
    if (kind == CHANGE_CREDENTIAL_RESET && answer->outcome == OUTCOME_DONE)
        (void)signed_in_end(call->worker->server->signed_in, &call->target, NULL, &call->session.id);
    if (kind == CHANGE_CREDENTIAL_ADD && answer->outcome == OUTCOME_DONE)
        enrolment_respond(call, answer);
    else if (kind == CHANGE_CREDENTIAL_ADD && answer->outcome == OUTCOME_TAKEN)
        call_problem(call, PROBLEM_CREDENTIAL_TAKEN,
                     answer->refusal != NULL ? answer->refusal
                                             : TRANSLATABLE("this challenge has been used; start again"),
                     NULL);
    else if (kind == CHANGE_CREDENTIAL_REMOVE && answer->outcome == OUTCOME_ABSENT)
        call_problem(call, PROBLEM_NO_CREDENTIAL,
                     TRANSLATABLE("the user has no such credential; it may have been removed"), NULL);
    else
        return false;
    return true;
}

// --- the API ----------------------------------------------------------------------------------------------

// The node catches up first, because the permission depends on the factors that the account has right now.
static const struct step change_steps[] = {
    STEP(step_request),      STEP(step_started),
    STEP(step_clock),        STEP(step_current_session),
    STEP(step_who),          STEP(step_may),
    STEP(step_current_keys), STEP(step_change),
    STEP(step_propose),      STEP_GOTO(write_result_steps),
};

#define CREDENTIALS "/v1/identities/{uuid}/credentials"

static const struct route routes[] = {
    {METHOD_POST, "/v1/challenges", WHO_VISITOR, TAKES_JSON, JSON_MAX, .steps = challenge_steps,
     .without_factor = true, .operation = "createChallenge", .tag = "sessions",
     .summary = "Create a challenge",
     .about = "Starts a sign-in with a passkey (`sign_in`) or through the upstream provider (`provider`), "
              "which need no "
              "authentication, or the setup of a passkey or an authenticator app. A challenge works once, "
              "for five "
              "minutes (`totp` and `provider`: ten).",
     .body = "NewChallenge", .gives = "201 Challenge,401,403,409,422"},
    {METHOD_GET, CREDENTIALS, WHO_OWNER, TAKES_NOTHING, JSON_MAX, .handle = list_credentials, .guests = true,
     .operation = "listCredentials", .tag = "sessions", .summary = "List a user's credentials",
     .about = "Returns the user's credentials, oldest first and without their secrets.",
     .gives = "200 Credentials,404"},
    {METHOD_POST, CREDENTIALS, WHO_OWNER, TAKES_JSON, JSON_MAX, .prepare = enrolment_prepare,
     .steps = change_steps, .guests = true, .without_factor = true, .operation = "addCredential",
     .tag = "sessions", .summary = "Add a credential",
     .about =
         "Only the account itself can add a credential, within ten minutes of signing in, and with a second "
         "factor if it has one. Adding `totp` ends the user's other sessions and all connections.",
     .body = "NewCredential", .gives = "201 Credential,404,409,422"},
    {METHOD_DELETE, CREDENTIALS, WHO_OWNER, TAKES_NOTHING, JSON_MAX, .prepare = reset_factors,
     .steps = change_steps, .guests = true, .operation = "resetSecondFactors", .tag = "sessions",
     .summary = "Reset second factors",
     .about = "Removes the user's authenticator app, recovery codes and passkeys, as if each were removed "
              "singly. It also ends the user's grants, password links and other sessions. App passwords "
              "and SSH keys stay.",
     .gives = "204,404"},
    {METHOD_DELETE, CREDENTIALS "/{credential}", WHO_OWNER, TAKES_NOTHING, JSON_MAX,
     .prepare = remove_credential, .steps = change_steps, .guests = true, .operation = "removeCredential",
     .tag = "sessions", .summary = "Remove a credential",
     .about = "Removing a passkey ends the sessions and grants that began with it. Removing the "
              "authenticator app also removes the recovery codes, and sign-ins with a code then count as "
              "password sign-ins. Removing an app password closes the user's connections.",
     .gives = "204,404"},
};

static const struct openapi_parameter parameters[] = {
    {"credential", "path", "{type: string, format: uuid}", "The credential's ID."},
    {NULL},
};

#define TEXT    "{type: string, description: "
#define STRINGS "{type: array, items: {type: string}, description: "
#define KIND    "        kind: {enum: [totp, passkey, recovery_codes, app_password, ssh_key]}"

static const char *const schemas[] = {
    "    NewChallenge:",
    "      type: object",
    "      additionalProperties: false",
    "      required: [kind]",
    "      properties:",
    "        kind: {enum: [sign_in, passkey, totp, provider]}",
    ("        mode: {enum: [silent, fresh], description: \"Asks the provider to show no page, or to "
     "authenticate again.\"}"),
    "    Challenge:",
    "      type: object",
    "      required: [challenge]",
    "      properties:",
    ("        challenge: " TEXT "\"In base64url. Decode it for the browser's WebAuthn API.\"}"),
    ("        location: " TEXT "\"For `provider`, the address to which the browser goes.\"}"),
    ("        rp_id: " TEXT "\"The relying party ID, for `sign_in` and `passkey`.\"}"),
    ("        user_handle: " TEXT "\"The `user.id` of a new passkey, in base64url.\"}"),
    ("        exclude: " STRINGS "\"The IDs of the user's passkeys, in base64url.\"}"),
    ("        secret: " TEXT "\"The TOTP seed in base 32.\"}"),
    ("        uri: " TEXT "\"The otpauth URI of the seed.\"}"),
    ("        qr_code: " STRINGS
     "\"The URI as a QR code without a margin. In each row, 1 is a dark module.\"}"),
    "    Passkey:",
    "      type: object",
    "      description: The result of `PublicKeyCredential.toJSON()`. Binary values are in base64url.",
    "      required: [id, response]",
    "      properties:",
    "        id: {type: string}",
    "        response:",
    "          type: object",
    "          required: [clientDataJSON]",
    "          properties:",
    "            clientDataJSON: {type: string}",
    ("            authenticatorData: " TEXT "\"Required, unless a new passkey has `attestationObject`.\"}"),
    ("            attestationObject: " TEXT "\"Replaces `authenticatorData` for a new passkey.\"}"),
    ("            publicKey: " TEXT "\"Used if the authenticator data of a new passkey has no key.\"}"),
    ("            signature: " TEXT "\"Required for signing in.\"}"),
    ("            userHandle: " TEXT "\"Required for signing in.\"}"),
    "    NewCredential:",
    "      type: object",
    "      additionalProperties: false",
    "      required: [kind]",
    "      properties:",
    KIND,
    ("        label: " TEXT "\"At most 128 bytes. An app password requires it.\"}"),
    ("        challenge: " TEXT "\"For `totp`, the challenge that came with the seed.\"}"),
    ("        code: " TEXT "\"For `totp`, the app's current code.\"}"),
    "        passkey: {$ref: '#/components/schemas/Passkey'}",
    "        short: {type: boolean, description: An app password of 16 characters that is easy to type.}",
    ("        app: " TEXT
     "\"Limits an app password to this application, which needs `app_passwords` or `unix`.\"}"),
    ("        key: " TEXT
     "\"For `ssh_key`, one OpenSSH public key without options. Its comment is dropped.\"}"),
    "    Credential:",
    "      type: object",
    "      required: [kind, created_at]",
    "      properties:",
    "        id: {$ref: '#/components/schemas/Uuid'}",
    KIND,
    "        label: {type: string}",
    "        created_at: {$ref: '#/components/schemas/Time'}",
    ("        suspended: {const: true, description: \"A password reset has suspended this passkey.\"}"),
    ("        app: " TEXT "\"The only application at which this app password works.\"}"),
    ("        display_name: " TEXT "\"In a list, the name under which users know that application.\"}"),
    ("        key: " TEXT "\"An SSH key, as `TYPE BASE64`.\"}"),
    ("        fingerprint: " TEXT "\"The SSH key's fingerprint, as `ssh-keygen -l` prints it.\"}"),
    ("        password: " TEXT "\"A new app password. It is never shown again.\"}"),
    ("        recovery_codes: " STRINGS "\"They replace all earlier codes, and are never shown again.\"}"),
    "    Credentials:",
    "      type: object",
    "      required: [credentials, recovery_codes_left]",
    "      properties:",
    "        credentials: {type: array, items: {$ref: '#/components/schemas/Credential'}}",
    "        recovery_codes_left: {type: integer, format: int32}",
    ("        unix_name: " TEXT "\"Present if the user has a Unix account.\"}"),
    "        unix_apps:",
    "          description: Present with `unix_name`. The applications with `unix` that admit the user.",
    "          type: array",
    "          items:",
    "            type: object",
    "            required: [name, display_name]",
    "            properties: {name: {type: string}, display_name: {type: string}}",
    NULL,
};

#define PHONE                                                                                                \
    "id: 5d1f0c0e-7f1b-4c55-9a0e-2b6f3c8d4e71, kind: app_password, label: Phone, "                           \
    "created_at: '2026-03-02T09:30:00.000Z'"

static const struct openapi_example examples[] = {
    {"NewChallenge", NULL, "{kind: sign_in}"},
    {"Challenge", NULL, "{challenge: q0Zr8yT1, rp_id: id.example.org}"},
    {"NewCredential", NULL, "{kind: app_password, label: Phone}"},
    {"Credential", NULL, "{" PHONE ", password: herald_app_5f1c}"},
    {"Credentials", NULL, "{credentials: [{" PHONE "}], recovery_codes_left: 0}"},
    {0},
};

const struct api_section credentials_api = {routes, sizeof routes / sizeof *routes, parameters, schemas,
                                            examples};
