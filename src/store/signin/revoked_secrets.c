// Records and looks up revoked secrets. See revoked_secrets.h.
#include "store/signin/revoked_secrets.h"

#include "store/signin/signin_private.h"

int store_secret_is_revoked(struct store *store, const struct secret_digest *secret, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_REVOKED_SECRET, AS_DIGEST(secret));
    return row_exists(&row, err);
}

int store_next_revoked_secret(struct store *store, struct secret_digest *secret, struct err *err) {
    const struct secret_digest after = *secret;
    struct row row = ROW_BEGIN(store, STATEMENT_REVOKED_SECRET_NEXT, AS_DIGEST(&after));
    int found = row_next(&row, err);
    if (found == 1 && !row_bytes(&row, 0, secret->bytes, sizeof secret->bytes))
        found = row_damaged(&row, err);
    row_end(&row);
    return found;
}

int store_secret_holders(struct store *store, const struct secret_digest *secret,
                         secret_holder_callback *each, void *context, struct err *err) {
    struct row row =
        ROW_BEGIN(store, STATEMENT_SECRET_HOLDERS, AS_DIGEST(secret), AS_NUMBER(CHANGE_TOKEN_REVOKE),
                  AS_NUMBER(CHANGE_WEBHOOK_DELETE), AS_NUMBER(CHANGE_APP_SECRET));
    struct uuid uuid;
    int count = 0, more;
    while ((more = row_next(&row, err)) == 1) {
        if (!row_id(&row, 1, &uuid)) {
            more = row_damaged(&row, err);
            break;
        }
        count++;
        if (each != NULL && !each((enum change_kind)row_number(&row, 0), &uuid, context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

enum outcome revoked_secrets_permit(struct store *store, const struct change *change,
                                    const struct secret_digest *secret, struct answer *answer,
                                    struct err *err) {
    int is_revoked = change->extension.tracks_secrets ? store_secret_is_revoked(store, secret, err) : 0;
    if (is_revoked == 1) return refuse_with(answer, OUTCOME_FORBIDDEN, SECRET_IS_REVOKED);
    return is_revoked < 0 ? OUTCOME_FAILED : OUTCOME_DONE;
}

int revoked_secrets_add(struct store *store, const struct change *change, const struct secret_digest *secret,
                        struct err *err) {
    if (!change->extension.tracks_secrets || change->extension.keeps_secret) return 0;
    return STORE_RUN(store, STATEMENT_REVOKED_SECRET_ADD, err, AS_DIGEST(secret));
}

enum outcome apply_secret_revoke(struct store *store, const struct change *change, struct answer *answer,
                                 struct err *err) {
    (void)answer;
    int rc = STORE_RUN(store, STATEMENT_REVOKED_SECRET_ADD, err, AS_DIGEST(&change->token));
    return rc == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}
