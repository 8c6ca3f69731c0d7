// Encodes and decodes the changes of single sign-on. See signin_change.h.
#include "wire/app.h"
#include "wire/change.h"
#include "wire/coder.h"

#include <string.h>

const char *credential_kind_name(int kind) {
    switch (kind) {
    case CREDENTIAL_TOTP: return "totp";
    case CREDENTIAL_PASSKEY: return "passkey";
    case CREDENTIAL_RECOVERY_CODE: return "recovery_codes";
    case CREDENTIAL_SSH_KEY: return "ssh_key";
    default: return "app_password";
    }
}

const char *sign_in_method_name(unsigned factors) {
    if (factors & FACTOR_PROVIDER) return "provider";
    if (factors & FACTOR_PASSKEY) return "passkey";
    if (factors & FACTOR_RECOVERY_CODE) return "recovery_code";
    return factors & FACTOR_TOTP ? "totp" : "password";
}

bool credential_is_for_app(int kind, struct str data, struct uuid *app) {
    *app = (struct uuid){0};
    if (kind != CREDENTIAL_APP_PASSWORD || data.len != sizeof app->bytes) return false;
    memcpy(app->bytes, data.ptr, data.len);
    return true;
}

static bool acts_for_users(const struct signin_fields *signin) {
    return signin->act_for_everyone || !uuid_is_nil(&signin->act_for);
}

bool signin_scopes_are_valid(const struct signin_fields *signin) {
    return signin->scopes != 0 && ((signin->scopes & TOKEN_SCOPE_ACT_AS) != 0) == acts_for_users(signin);
}

bool change_has_signin_fields(const struct change *change) {
    const struct signin_fields *signin = &change->signin;
    bool proves = signin->factors != 0 || !uuid_is_nil(&signin->once);
    switch (change->kind) {
    case CHANGE_SESSION_ADD: return proves || signin->mailed || !uuid_is_nil(&signin->session);
    case CHANGE_MODIFY: return proves || signin->spares || signin->removes_ssh_keys;
    case CHANGE_TOKEN_ADD: return acts_for_users(signin);
    default: return false;
    }
}

bool signin_has_revised_rules(const struct change *change) {
    switch (change->kind) {
    case CHANGE_SESSION_ADD: return change->signin.factors != 0;
    case CHANGE_MODIFY:
        return change->sets & CHANGE_SETS_SECRET && (!uuid_is_nil(&change->link) || change->signin.suspends);
    case CHANGE_CREDENTIAL_ADD: return change->signin.suspends;
    case CHANGE_CREDENTIAL_REMOVE:
    case CHANGE_CREDENTIAL_RESET: return true;
    default: return false;
    }
}

bool change_is_of_lifetime_setting(const struct change *change) {
    return change_family(change->kind) == FAMILY_SETTING &&
           text_has(SESSION_LENGTH_SETTING " " SESSION_KEEP_SETTING " " SESSION_MAX_SETTING,
                    str_of(change->setting));
}

// --- fields ------------------------------------------------------------------------------------------------

static void code_small(struct coder *coder, uint8_t *number, unsigned most) {
    *number = (uint8_t)code_natural(coder, *number, 1);
    coder_require(coder, *number <= most);
}

static void code_switch(struct coder *coder, bool *on) {
    uint8_t number = *on;
    code_small(coder, &number, 1);
    *on = number != 0;
}

static void code_time(struct coder *coder, int64_t *ms) {
    *ms = (int64_t)code_natural(coder, (uint64_t)*ms, 8);
}

static void code_account(struct coder *coder, struct change *change) {
    code_uuid(coder, &change->member);
    change->credential = code_natural(coder, change->credential, 8);
}

static void code_credential_ids(struct coder *coder, struct change *change) {
    code_value(coder, &change->value, CHANGE_VALUE_MAX);
    coder_require(coder, change->value.len % sizeof(struct uuid) == 0);
}

// --- kinds -------------------------------------------------------------------------------------------------

void signin_code_app(struct coder *coder, struct change *change) {
    struct app_settings settings;
    bool adds = change->kind == CHANGE_APP_ADD;
    code_uuid(coder, &change->uuid);
    if (adds) {
        CODE_TEXT(coder, change->label, 1);
        coder_require(coder, app_name_valid(str_of(change->label)));
    }
    if (adds || change->kind == CHANGE_APP_SECRET)
        code_bytes(coder, change->token.bytes, sizeof change->token.bytes);
    if (adds || change->kind == CHANGE_APP_MODIFY) {
        code_value(coder, &change->value, CHANGE_VALUE_MAX);
        coder_require(coder, coder->status != 0 || app_settings_decode(change->value, &settings) == 0);
    }
}

void signin_code_keys(struct coder *coder, struct change *change) {
    struct signin_fields *signin = &change->signin;
    code_time(coder, &signin->withdraw_ms);
    code_switch(coder, &signin->encryption);
    if (change->kind == CHANGE_KEYS_WITHDRAW) {
        signin->revision = code_natural(coder, signin->revision, 8);
        return;
    }
    code_uuid(coder, &change->uuid);
    code_time(coder, &signin->signs_from_ms);
    code_switch(coder, &signin->unless_present);
    if (signin->encryption) code_bytes(coder, change->secret_key.bytes, sizeof change->secret_key.bytes);
    code_value(coder, &change->value, KEY_BYTES_MAX);
}

static void code_credential_add(struct coder *coder, struct change *change) {
    struct signin_fields *signin = &change->signin;
    code_uuid(coder, &change->uuid);
    code_uuid(coder, &signin->session);
    code_uuid(coder, &signin->once);
    code_small(coder, &signin->credential_kind, CREDENTIAL_SSH_KEY);
    code_small(coder, &signin->recovery_codes, RECOVERY_CODES);
    CODE_TEXT(coder, change->label, 0);
    code_bytes(coder, change->token.bytes, sizeof change->token.bytes);
    code_value(coder, &change->value, CHANGE_VALUE_MAX);
    size_t codes = signin->recovery_codes * sizeof(struct secret_digest);
    bool has_codes =
        signin->credential_kind == CREDENTIAL_TOTP || signin->credential_kind == CREDENTIAL_RECOVERY_CODE;
    coder_require(coder, signin->credential_kind != 0 && (has_codes || codes == 0));
    coder_require(coder, change->value.len >= codes && change->value.len - codes <= CREDENTIAL_DATA_MAX);
}

void signin_code_credential(struct coder *coder, struct change *change) {
    code_account(coder, change);
    if (change->kind == CHANGE_CREDENTIAL_ADD) code_credential_add(coder, change);
    if (change->kind == CHANGE_CREDENTIAL_REMOVE) code_credential_ids(coder, change);
}

void signin_code_grant(struct coder *coder, struct change *change) {
    struct signin_fields *signin = &change->signin;
    code_uuid(coder, &change->uuid);
    if (change->kind == CHANGE_GRANT_REFRESH) {
        signin->generation = (uint32_t)code_natural(coder, signin->generation, 4);
        code_switch(coder, &signin->rotates);
        return;
    }
    code_account(coder, change);
    code_uuid(coder, &signin->app);
    code_uuid(coder, &signin->session);
    code_small(coder, &signin->scopes, SCOPES_ALL);
    change->lasts_ms = (uint32_t)code_natural(coder, change->lasts_ms, 4);
    CODE_TEXT(coder, change->created_from, 0);
}

static void code_act_for(struct coder *coder, struct signin_fields *signin) {
    code_uuid(coder, &signin->act_for);
    code_switch(coder, &signin->act_for_everyone);
}

void signin_code_scopes(struct coder *coder, struct change *change) {
    code_small(coder, &change->signin.scopes, TOKEN_SCOPES_ALL);
    code_act_for(coder, &change->signin);
    coder_require(coder, coder->status != 0 || signin_scopes_are_valid(&change->signin));
}

static void code_password_effects(struct coder *coder, struct change *change) {
    enum { SPARES = 1, REMOVES_SSH_KEYS = 2 };
    struct signin_fields *signin = &change->signin;
    uint8_t effects =
        (uint8_t)((signin->spares ? SPARES : 0) | (signin->removes_ssh_keys ? REMOVES_SSH_KEYS : 0));
    code_small(coder, &effects, SPARES | REMOVES_SSH_KEYS);
    signin->spares = effects & SPARES;
    signin->removes_ssh_keys = effects & REMOVES_SSH_KEYS;
    if (signin->spares) code_credential_ids(coder, change);
}

void signin_code_fields(struct coder *coder, struct change *change) {
    struct signin_fields *signin = &change->signin;
    if (change->kind == CHANGE_TOKEN_ADD) {
        code_act_for(coder, signin);
    } else {
        code_small(coder, &signin->factors, FACTORS_ALL | FACTOR_PROVIDER);
        code_uuid(coder, &signin->once);
    }
    if (change->kind == CHANGE_MODIFY) code_password_effects(coder, change);
    if (change->kind == CHANGE_SESSION_ADD) {
        code_uuid(coder, &signin->session);
        code_switch(coder, &signin->mailed);
        if (signin->mailed) CODE_TEXT(coder, change->email.text, 1);
    }
    coder_require(coder, coder->status != 0 || change_has_signin_fields(change));
}

void signin_code_revised(struct coder *coder, struct change *change) {
    struct signin_fields *signin = &change->signin;
    if (change->kind == CHANGE_SESSION_ADD && signin->factors & FACTOR_PASSKEY) {
        code_uuid(coder, &signin->passkey);
        code_switch(coder, &signin->with_password);
    }
    if ((change->kind == CHANGE_MODIFY && change->sets & CHANGE_SETS_SECRET) ||
        change->kind == CHANGE_CREDENTIAL_ADD || change->kind == CHANGE_CREDENTIAL_REMOVE)
        code_switch(coder, &signin->suspends);
}

void signin_code_lifetimes(struct coder *coder, struct change *change) {
    struct signin_fields *signin = &change->signin;
    signin->lifetimes = true;
    if (change->kind == CHANGE_SESSION_ADD && change->session == SESSION_BROWSER)
        code_switch(coder, &signin->kept);
    else if (change_is_of_lifetime_setting(change))
        code_switch(coder, &signin->only_lowers);
    else
        coder_require(coder, change->kind == CHANGE_GRANT_ADD);
}
