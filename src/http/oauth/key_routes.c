// Publishes the public keys (JWKS), and lets admins list and rotate keys.
#include "auth/keyring.h"
#include "base/clock.h"
#include "http/call_answer.h"
#include "http/call_audit.h"
#include "http/directory/edit.h"
#include "http/fields.h"
#include "http/oauth/endpoint.h"
#include "http/oauth/key_maker.h"
#include "http/oauth/oauth_routes.h"
#include "http/oauth/provider.h"
#include "http/server_private.h"
#include "http/signin/credentials.h"
#include "net/rsa.h"

#include <stdlib.h>

// Loads the keys. It creates them only if an application exists, so that a server that does not use OpenID
// Connect never has any.
static enum step_result step_keys_if_needed(struct call *call) {
    struct err err;
    int has_apps = store_has_apps(worker_store(call->worker), &err);
    if (has_apps == 1) return step_all_keys(call);
    if (has_apps == 0) return steps_catch_up(call) ? STEP_WAITING : step_done_if(provider_load_keys(call));
    return step_fail(call, &err);
}

// --- GET /oauth/jwks --------------------------------------------------------------------------------------

// An application asks for the keys when it meets an unknown key ID, which another node may have just created.
static enum step_result step_catch_up(struct call *call) {
    return steps_catch_up(call) ? STEP_WAITING : STEP_DONE;
}

static void put_public_key(struct json_writer *json, const struct keyring_key *key) {
    struct buf modulus = {0}, exponent = {0};
    json->failed |= rsa_public_parts(key->rsa, &modulus, &exponent) != 0;
    json_begin_object(json, NULL);
    json_put_text(json, "kty", "RSA");
    json_put_text(json, "use", "sig");
    json_put_text(json, "alg", "RS256");
    json_put_uuid(json, "kid", &key->id);
    json_put_str(json, "n", buf_str(&modulus));
    json_put_str(json, "e", buf_str(&exponent));
    json_end_object(json);
    buf_free(&modulus);
    buf_free(&exponent);
}

static enum step_result step_send_public_keys(struct call *call) {
    const struct keyring *ring = call->worker->provider->keys;
    int64_t now_ms = clock_wall_ms();
    const struct keyring_key *current = keyring_current(ring, KEY_SIGNING, now_ms), *key = NULL;
    struct json_writer json = oauth_begin_json(call);
    json_begin_array(&json, "keys");
    if (current != NULL) put_public_key(&json, current); // Some applications read only the first key.
    while ((key = keyring_next(ring, KEY_SIGNING, key, now_ms)) != NULL)
        if (key != current) put_public_key(&json, key);
    json_end_array(&json);
    return oauth_send_json(call, 200, &json);
}

const struct step jwks_steps[] = {STEP(step_catch_up), STEP(step_keys_if_needed),
                                  STEP(step_send_public_keys)};

// --- GET /v1/keys -----------------------------------------------------------------------------------------

static enum step_result step_send_key_list(struct call *call) {
    const struct keyring *ring = call->worker->provider->keys;
    const struct keyring_key *key = NULL;
    int64_t now_ms = clock_wall_ms();
    struct json_writer json = call_begin_json(call);
    json_begin_array(&json, "keys");
    while ((key = keyring_next(ring, KEY_SIGNING, key, now_ms)) != NULL) {
        json_begin_object(&json, NULL);
        json_put_uuid(&json, "kid", &key->id);
        json_put_time(&json, "signs_from", key->times.signs_from_ms);
        if (key->times.withdrawn_ms == INT64_MAX)
            json_put_text(&json, "withdrawn_at", NULL);
        else
            json_put_time(&json, "withdrawn_at", key->times.withdrawn_ms);
        json_put_bool(&json, "current", key == keyring_current(ring, KEY_SIGNING, now_ms));
        json_end_object(&json);
    }
    json_end_array(&json);
    return oauth_send_json(call, call->edit != NULL ? 201 : 200, &json);
}

const struct step list_keys_steps[] = {
    STEPS_AUTHORIZE,
    STEP(step_keys_if_needed),
    STEP(step_send_key_list),
};

// --- POST /v1/keys ----------------------------------------------------------------------------------------

struct rotation {
    struct job job; // must be the first field
    struct call *call;
    enum key_order order;
    struct buf private_key;
    bool generated;
};

static void free_rotation(void *kept) {
    struct rotation *rotation = kept;
    buf_wipe(&rotation->private_key);
    free(rotation);
}

static void generate(struct job *job) {
    struct rotation *rotation = (struct rotation *)job;
    rotation->generated =
        key_maker_fill(&rotation->call->edit->proposal.change, &rotation->private_key, rotation->order) == 0;
}

static void on_generated(struct mail *mail, void *context) {
    (void)context;
    steps_resume(((struct rotation *)mail)->call);
}

static bool start_rotation(struct call *call, bool immediate) {
    struct rotation *rotation = calloc(1, sizeof *rotation);
    if (rotation == NULL || call->worker->draining) {
        free(rotation);
        return false;
    }
    rotation->job =
        (struct job){.home = call->worker->mailbox, .work = generate, .mail.deliver = on_generated};
    rotation->call = call;
    rotation->order = immediate ? KEYS_EMERGENCY : KEYS_ROTATION;
    call->kept = rotation;
    call->forget = free_rotation;
    return desk_hash(call->worker->server->on.desk, &rotation->job);
}

static enum step_result step_generate_keys(struct call *call) {
    const struct rotation *rotation = call->kept;
    struct field now = {.name = "now", .is_bool = true};
    if (rotation != NULL && rotation->generated) return STEP_DONE;
    if (call->asker != ASKER_ACCOUNT)
        return step_refuse(call, PROBLEM_FORBIDDEN, "an admin token cannot rotate keys; sign in as an admin",
                           NULL);
    if (rotation == NULL) {
        // An unattended browser must not be enough to sign every user out of every application.
        if (!permit_recent(call)) return STEP_OVER;
        if (call->request->body.len > 0 && !fields_read(call, &now, 1)) return STEP_OVER;
        if (oauth_new_change(call, CHANGE_KEYS_ADD) == NULL) return STEP_OVER;
        if (start_rotation(call, value_is_true(now.value))) return STEP_WAITING;
    }
    return step_refuse(call, PROBLEM_BUSY,
                       "the server could not generate a key; nothing was changed, try again", NULL);
}

// Jumps if the keys were not added.
static enum step_result step_rotated(struct call *call) {
    enum outcome outcome = call->edit->proposal.answer.outcome;
    if (outcome == OUTCOME_FULL)
        return step_refuse(call, PROBLEM_FULL,
                           "the limit is 16 keys; wait until an old key is withdrawn, or rotate with `now`",
                           NULL);
    if (outcome != OUTCOME_DONE) return STEP_JUMP;
    call_audit_change(call);
    return step_done_if(provider_load_keys(call));
}

const struct step rotate_keys_steps[] = {
    STEPS_AUTHORIZE,          STEP(step_generate_keys),
    STEP(step_propose),       STEP_OR(step_rotated, write_result_steps),
    STEP(step_send_key_list),
};
