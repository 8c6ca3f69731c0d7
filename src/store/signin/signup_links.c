// Reads, adds and ends sign-up links. See signups.h.
#include "store/messages/messages_private.h"
#include "store/signin/apps.h"
#include "store/signin/signups_private.h"

bool row_signup_list(struct row *row, int column, struct signup_list *list) {
    list->count = (unsigned)((size_t)sqlite3_column_bytes(row->statement, column) / sizeof *list->uuids);
    return list->count == 0 || (list->count <= SIGNUP_LIST_MAX &&
                                row_bytes(row, column, list->uuids, signup_list_bytes(list).len));
}

int signup_count_at(struct store *store, enum statement which, int64_t now_ms, struct err *err) {
    struct row row = ROW_BEGIN(store, which, AS_NUMBER(now_ms));
    int count = row_next(&row, err) == 1 ? (int)row_number(&row, 0) : -1;
    row_end(&row);
    return count;
}

// --- reading -----------------------------------------------------------------------------------------------

enum signup_state signup_state_at(const struct signup_link *link, int64_t now_ms) {
    if (link->ended == SIGNUP_DELETED) return SIGNUP_DELETED;
    if (link->used >= link->terms.uses) return SIGNUP_USED_UP;
    if (now_ms >= link->terms.expires_ms) return SIGNUP_EXPIRED;
    return link->ended == SIGNUP_ACTIVE ? SIGNUP_ACTIVE : SIGNUP_ENDED;
}

static int next_link(struct row *row, struct signup_link *link, struct err *err) {
    int found = row_next(row, err);
    if (found != 1) return found;
    *link = (struct signup_link){.created = row_natural(row, 0),
                                 .created_ms = row_number(row, 3),
                                 .terms = {.expires_ms = row_number(row, 4),
                                           .uses = (unsigned)row_natural(row, 5),
                                           .approval = (enum signup_approval)row_natural(row, 6),
                                           .guest = row_number(row, 10) != 0},
                                 .used = (unsigned)row_natural(row, 8),
                                 .ended = (enum signup_state)row_natural(row, 9)};
    bool whole = row_id(row, 1, &link->id) &&
                 row_bytes(row, 2, link->terms.secret.bytes, sizeof link->terms.secret.bytes) &&
                 row_signup_list(row, 7, &link->terms.groups) &&
                 row_signup_list(row, 11, &link->terms.rooms) && row_uuid(row, 12, &link->issuer);
    return whole ? 1 : row_damaged(row, err);
}

int store_signup(struct store *store, const struct uuid *id, struct signup_link *link, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_SIGNUP, AS_ID(id));
    int found = next_link(&row, link, err);
    row_end(&row);
    return found;
}

int store_find_signup(struct store *store, const struct secret_digest *secret, struct signup_link *link,
                      struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_SIGNUP_BY_SECRET, AS_DIGEST(secret));
    int found = next_link(&row, link, err);
    row_end(&row);
    return found;
}

int store_signups(struct store *store, uint64_t after, unsigned limit,
                  bool (*each)(const struct signup_link *link, void *context), void *context,
                  struct err *err) {
    struct signup_link link;
    int count = 0, more;
    struct row row = ROW_BEGIN(store, STATEMENT_SIGNUPS, AS_NATURAL(after), AS_NATURAL(limit));
    while ((more = next_link(&row, &link, err)) == 1) {
        count++;
        if (!each(&link, context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

int store_count_active_signups(struct store *store, int64_t now_ms, struct err *err) {
    return signup_count_at(store, STATEMENT_SIGNUPS_ACTIVE, now_ms, err);
}

int store_signup_needs_approval(struct store *store, const struct signup_link *link, struct err *err) {
    return link->terms.approval == APPROVAL_WITH_APPS ? store_has_apps(store, err)
                                                      : link->terms.approval != APPROVAL_NEVER;
}

int store_signup_room(struct store *store, const struct uuid *uuid, uint64_t created, struct user_room *room,
                      struct err *err) {
    int found = store_user_room(store, uuid, room, err);
    return found == 1 ? !room->archived && room->private_since < created : found;
}

// --- changes -----------------------------------------------------------------------------------------------

enum outcome apply_signup_add(struct store *store, const struct change *change, struct answer *answer,
                              struct err *err) {
    struct signup_terms terms;
    if (!admin_allows(change) || !signup_terms_decode(change, &terms)) return OUTCOME_FORBIDDEN;
    int active = store_count_active_signups(store, change->at_ms, err);
    if (active < 0) return OUTCOME_FAILED;
    if (active >= SIGNUP_LINKS_MAX)
        return answer_refuse(answer, OUTCOME_FULL,
                             "the limit is 1000 active sign-up links; delete a link first");
    if (STORE_RUN(store, STATEMENT_SIGNUP_ADD, err, AS_NATURAL(store->meta.clock + 1), AS_ID(&change->uuid),
                  AS_DIGEST(&terms.secret), AS_NUMBER(change->at_ms), AS_NUMBER(terms.expires_ms),
                  AS_NATURAL(terms.uses), AS_NATURAL(terms.approval), AS_SIGNUP_LIST(&terms.groups),
                  AS_ID_OR_NULL(uuid_is_nil(&change->person) ? &change->admin : &change->person),
                  AS_NUMBER(terms.guest), AS_SIGNUP_LIST(&terms.rooms)) != 0)
        return OUTCOME_FAILED;
    if (sqlite3_changes(store->db) == 0) return OUTCOME_TAKEN;
    return STORE_RUN(store, STATEMENT_SIGNUPS_TRIM, err, AS_NUMBER(change->at_ms),
                     AS_NUMBER(SIGNUP_LINKS_MAX)) == 0
               ? OUTCOME_DONE
               : OUTCOME_FAILED;
}

enum outcome apply_signup_delete(struct store *store, const struct change *change, struct answer *answer,
                                 struct err *err) {
    (void)answer;
    if (!admin_allows(change)) return OUTCOME_FORBIDDEN;
    if (STORE_RUN(store, STATEMENT_SIGNUP_DELETE, err, AS_ID(&change->uuid)) != 0) return OUTCOME_FAILED;
    return outcome_of(sqlite3_changes(store->db), OUTCOME_ABSENT);
}

enum outcome apply_signups_end(struct store *store, const struct change *change, struct answer *answer,
                               struct err *err) {
    (void)answer;
    if (!admin_allows(change)) return OUTCOME_FORBIDDEN;
    return STORE_RUN(store, STATEMENT_SIGNUPS_END, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}
