// The revocation check that all protocols share. See principal.h.
#include "auth/principal.h"

#include "auth/signed_in.h"
#include "cluster/propose.h"

struct principal principal_of_account(enum principal_method method, const struct account *account,
                                      uint64_t as_of) {
    return (struct principal){.method = method,
                              .id = account->uuid,
                              .credential_version = account->credential_version,
                              .as_of = as_of};
}

static int check_account(const struct principal *principal, struct store *store, struct account *account,
                         struct err *err) {
    int found = store_find_uuid(store, &principal->id, account, NULL, err);
    if (found != 1) return found;
    // Enabling an account again does not revive what was issued before it was disabled.
    return !account->disabled && account->enabled <= principal->as_of &&
           account->credential_version == principal->credential_version;
}

static int check_proof(const struct principal *principal, struct store *store, struct signed_in *sessions,
                       int64_t now_ms, struct account *account, struct err *err) {
    struct stored_session session;
    switch (principal->method) {
    case PRINCIPAL_ANONYMOUS: return 1;
    case PRINCIPAL_PASSWORD: return check_account(principal, store, account, err);
    case PRINCIPAL_SESSION:
        return signed_in_find(sessions, store, &principal->session, now_ms, &session, account, err);
    case PRINCIPAL_ADMIN_TOKEN: return store_knows_token(store, &principal->id, err);
    }
    return 0;
}

int principal_check(const struct principal *principal, struct store *store, struct signed_in *sessions,
                    int64_t now_ms, struct account *account, struct err *err) {
    if (principal->expires_ms != 0 && now_ms >= principal->expires_ms) return 0;
    int valid = check_proof(principal, store, sessions, now_ms, account, err);
    if (valid == 1 && (principal->limits & PRINCIPAL_MESSAGING_ONLY) != 0) account->admin = false;
    return valid;
}

bool principal_needs_polling(const struct principal *principal) {
    return principal->method == PRINCIPAL_SESSION || principal->expires_ms != 0;
}

bool principal_is_ended(const struct principal *principal, const struct ended *ended) {
    for (; ended != NULL; ended = ended->next)
        if (principal->as_of < ended->clock && ended_is(&ended->uuid, &principal->id)) return true;
    return false;
}
