// Ends password links whose account or issuer has changed. Links are rows of `sessions` (sessions.c).
//
// A change with the `strict` flag ends a link when:
//   - the account gets a newer link (sessions.c), another e-mail address or admin rights;
//   - the token that issued the link is revoked;
//   - the admin who issued the link is demoted, disabled or deleted, or gets another password.
//
// Links of earlier releases name no issuer, so they end when any token or admin is revoked in these ways.
#include "store/internal.h"

#include <string.h>

int links_end(struct store *store, uint64_t account, struct err *err) {
    if (store->meta.sessions == 0) return 0;
    struct row row = row_begin(store, STATEMENT_LINKS_END);
    row_put_natural(&row, account);
    row_put_number(&row, SESSION_LINK);
    return sessions_drop(store, &row, err);
}

int links_revoke(struct store *store, const struct uuid *issuer, struct err *err) {
    char text[UUID_TEXT_SIZE];
    if (store->meta.sessions == 0) return 0;
    uuid_format(issuer, text);
    struct row row = row_begin(store, STATEMENT_LINKS_REVOKE);
    row_put_text(&row, text);
    row_put_number(&row, SESSION_LINK);
    return sessions_drop(store, &row, err);
}

int links_follow(struct store *store, const struct change *change, const struct account *before,
                 const struct account *after, struct err *err) {
    if (!change->strict) return 0;
    if (after != NULL && ((after->admin && !before->admin) || strcmp(after->email, before->email) != 0) &&
        links_end(store, before->created, err) != 0)
        return -1;
    bool revoked = after == NULL || !after->admin || (after->disabled && !before->disabled) ||
                   after->credential_version != before->credential_version;
    return before->admin && revoked ? links_revoke(store, &before->uuid, err) : 0;
}

// Checks that the issuer of a password reset link is still authorized. A revocation normally ends the link at
// once, but not without the change's `strict` flag, which a cluster omits while it has an older or a joining
// node.
int link_issuer_holds(struct store *store, const struct stored_session *link, const struct account *account,
                      struct err *err) {
    struct uuid issuer;
    struct account admin;
    if (!uuid_parse(str_of(link->client), &issuer)) return 1;
    int found = store_knows_token(store, &issuer, err);
    if (found != 0) return found < 0 ? -1 : !account->admin;
    found = store_find_uuid(store, &issuer, &admin, NULL, err);
    return found == 1 ? admin.admin && !admin.disabled : found;
}
