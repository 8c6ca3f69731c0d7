// Turns the use of a sign-up link into an account, at once or through a request that an admin approves. See signups.h.
//
// A refused change is not rolled back, so every check precedes the first write.
#include "store/directory/account_history.h"
#include "store/directory/subjects.h"
#include "store/signin/signups_private.h"

#include "base/translatable.h"
#include "wire/user_room_change.h"

#include <string.h>

// --- reading -----------------------------------------------------------------------------------------------

static int next_request(struct row *row, struct signup_request *request, struct err *err) {
    int found = row_next(row, err);
    if (found != 1) return found;
    *request = (struct signup_request){.created = row_natural(row, 0),
                                       .created_ms = row_number(row, 3),
                                       .guest = row_number(row, 13) != 0,
                                       .verified = row_number(row, 17) != 0};
    bool whole = row_id(row, 1, &request->id) && row_id(row, 2, &request->link) &&
                 row_signup_list(row, 4, &request->groups) &&
                 row_text(row, 5, request->login.name, sizeof request->login.name) &&
                 row_text(row, 6, request->login.fold, sizeof request->login.fold) &&
                 row_text(row, 7, request->name, sizeof request->name) &&
                 row_text(row, 8, request->email.text, sizeof request->email.text) &&
                 row_text(row, 9, request->email.fold, sizeof request->email.fold) &&
                 row_text(row, 10, request->created_from, sizeof request->created_from) &&
                 row_signup_list(row, 14, &request->rooms) &&
                 row_text(row, 15, request->issuer, sizeof request->issuer) &&
                 row_text(row, 16, request->subject, sizeof request->subject);
    return whole ? 1 : row_damaged(row, err);
}

static int read_request(struct row row, struct signup_request *request, struct credential *password,
                        struct err *err) {
    int found = next_request(&row, request, err);
    if (found == 1 && password != NULL &&
        (!row_bytes(&row, 11, password->key.bytes, sizeof password->key.bytes) ||
         !row_text(&row, 12, password->hash, sizeof password->hash)))
        found = row_damaged(&row, err);
    row_end(&row);
    return found;
}

int store_signup_request(struct store *store, const struct uuid *id, int64_t now_ms,
                         struct signup_request *request, struct credential *password, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_SIGNUP_REQUEST, AS_NUMBER(now_ms), AS_ID(id));
    return read_request(row, request, password, err);
}

int store_signup_password(struct store *store, const char *fold, int64_t now_ms, struct credential *password,
                          struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_SIGNUP_REQUEST_NAMED, AS_NUMBER(now_ms), AS_TEXT(fold));
    return read_request(row, &(struct signup_request){0}, password, err);
}

int store_newest_signup_request(struct store *store, int64_t now_ms, struct signup_request *request,
                                struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_SIGNUP_REQUEST_NEWEST, AS_NUMBER(now_ms));
    return read_request(row, request, NULL, err);
}

int store_signup_requests(struct store *store, int64_t now_ms, uint64_t after, unsigned limit,
                          bool (*each)(const struct signup_request *request, void *context), void *context,
                          struct err *err) {
    struct signup_request request;
    int count = 0, more;
    struct row row =
        ROW_BEGIN(store, STATEMENT_SIGNUP_REQUESTS, AS_NUMBER(now_ms), AS_NATURAL(after), AS_NATURAL(limit));
    while ((more = next_request(&row, &request, err)) == 1) {
        count++;
        if (!each(&request, context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

int store_count_signup_requests(struct store *store, int64_t now_ms, struct err *err) {
    return signup_count_at(store, STATEMENT_SIGNUP_REQUESTS_COUNT, now_ms, err);
}

// --- expiry ------------------------------------------------------------------------------------------------

int signup_requests_expire(struct store *store, int64_t now_ms, struct err *err) {
    return STORE_RUN(store, STATEMENT_SIGNUP_REQUESTS_EXPIRE, err, AS_NUMBER(now_ms));
}

int store_has_signup_requests(struct store *store, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_SIGNUP_REQUESTS_ANY);
    return row_exists(&row, err);
}

int store_choose_signup_ageing(struct store *store, bool by_elapsed_time, struct err *err) {
    store->ages_signups = by_elapsed_time;
    if (!by_elapsed_time || cleanup_is_suspended(store, CLEANUP_SIGNUPS)) return 0;
    // The update creates a temporary table even without a match, which is too expensive for every batch.
    struct row row = ROW_BEGIN(store, STATEMENT_SIGNUP_REQUESTS_OLDER);
    int rc = row_exists(&row, err);
    if (rc == 1) rc = STORE_RUN(store, STATEMENT_SIGNUP_REQUESTS_ADOPT, err);
    return cleanup_result(store, CLEANUP_SIGNUPS, rc);
}

int signup_requests_age(struct store *store, int64_t elapsed_ms, struct err *err) {
    if (cleanup_is_suspended(store, CLEANUP_SIGNUPS)) return 0;
    struct row row = ROW_BEGIN(store, STATEMENT_SIGNUP_REQUESTS_AGEING);
    int found = row_exists(&row, err);
    if (found == 1 && (STORE_RUN(store, STATEMENT_SIGNUP_REQUESTS_BEGIN, err,
                                 AS_NUMBER(elapsed_ms + SIGNUP_REQUEST_MS)) != 0 ||
                       STORE_RUN(store, STATEMENT_SIGNUP_REQUESTS_OVER, err, AS_NUMBER(elapsed_ms)) != 0))
        found = -1;
    return cleanup_result(store, CLEANUP_SIGNUPS, found);
}

// --- creating the account ----------------------------------------------------------------------------------

// The change has no admin behind it, also after an approval, so it can create only an ordinary account or a guest.
// It borrows the subject from the request.
static struct change creation_of(const struct signup_request *request, int64_t at_ms) {
    struct change create = {.kind = CHANGE_CREATE,
                            .at_ms = at_ms,
                            .strict = true,
                            .uuid = request->id,
                            .login = request->login,
                            .email = request->email,
                            .creator = CREATOR_LINK,
                            .extension = {.sets_guest = request->guest,
                                          .guest = request->guest,
                                          .sets_subject = request->subject[0] != '\0',
                                          .issuer = str_of(request->issuer),
                                          .subject = str_of(request->subject)}};
    memcpy(create.name, request->name, sizeof create.name);
    memcpy(create.created_from, request->created_from, sizeof create.created_from);
    return create;
}

static enum outcome check_groups(struct store *store, const struct signup_list *groups, struct answer *answer,
                                 struct err *err) {
    for (unsigned i = 0; i < groups->count; i++) {
        struct group group;
        int found = store_group(store, &groups->uuids[i], &group, err);
        if (found < 0) return OUTCOME_FAILED;
        if (found == 1 && group.members >= GROUP_MEMBERS_MOST)
            return answer_refuse(
                answer, OUTCOME_FULL,
                TRANSLATABLE("a group of this sign-up link is full; an admin must remove members first"));
    }
    return OUTCOME_DONE;
}

// Removes the rooms that the link or request of revision `created` no longer offers.
static enum outcome settle_rooms(struct store *store, struct signup_list *rooms, uint64_t created,
                                 struct answer *answer, struct err *err) {
    unsigned kept = 0;
    for (unsigned i = 0; i < rooms->count; i++) {
        struct user_room room;
        int found = store_signup_room(store, &rooms->uuids[i], created, &room, err);
        if (found < 0) return OUTCOME_FAILED;
        if (found == 0) continue;
        if (room.members >= ROOM_MEMBERS_MAX)
            return answer_refuse(
                answer, OUTCOME_FULL,
                TRANSLATABLE("a room of this sign-up link is full; an admin must remove members first"));
        rooms->uuids[kept++] = room.uuid;
    }
    rooms->count = kept;
    return OUTCOME_DONE;
}

// `admin` is the account or token that has allowed the sign-up. Returns 0 or -1.
static int join_rooms(struct store *store, const struct signup_request *request, const struct uuid *admin,
                      int64_t at_ms, struct err *err) {
    struct buf value = {0};
    struct answer step;
    if (request->rooms.count == 0) return 0;
    int is_account = store_find_uuid(store, admin, &(struct account){0}, NULL, err);
    if (is_account < 0) return -1;
    int rc = user_room_change_encode(&(struct user_room_change){.sets = USER_ROOM_JOINS}, &value);
    if (rc != 0) (void)err_set(err, ERR_MEMORY, "out of memory");
    struct change join = {.kind = CHANGE_ROOM_MEMBER_SET,
                          .at_ms = at_ms,
                          .machine = true,
                          .member = request->id,
                          .value = buf_str(&value),
                          .moderation = {.enforced = true, .join = JOIN_BY_ADMIN}};
    if (is_account == 1) join.moderation.added_by = *admin;
    for (unsigned i = 0; rc == 0 && i < request->rooms.count; i++) {
        join.uuid = request->rooms.uuids[i];
        if (store_apply(store, &join, &step, err) == OUTCOME_FAILED) rc = -1;
    }
    buf_free(&value);
    return rc;
}

static enum outcome create_account(struct store *store, const struct signup_request *request,
                                   const struct secret_key *key, const char hash[SECRET_HASH_SIZE],
                                   const struct change *cause, const struct uuid *admin,
                                   struct answer *answer, struct err *err) {
    struct answer step;
    struct change create = creation_of(request, cause->at_ms);
    // An address that another account has verified stays unverified, and gives no access to that account.
    int is_taken =
        request->verified ? store_find_verified(store, request->email.fold, &(struct account){0}, err) : 0;
    if (is_taken < 0) return OUTCOME_FAILED;
    create.verified = request->verified && is_taken == 0;
    create.secret_key = *key;
    memcpy(create.secret_hash, hash, sizeof create.secret_hash);
    enum outcome outcome = store_apply(store, &create, &step, err);
    secret_wipe(&create, sizeof create);
    answer->account = step.account;
    answer->refusal = step.refusal;
    answer->reserved = step.reserved;
    // The steps have no actor, so the history records their cause instead.
    if (outcome == OUTCOME_DONE && account_history_compare(store, cause, NULL, &answer->account, err) != 0)
        return OUTCOME_FAILED;
    if (outcome == OUTCOME_DONE && join_rooms(store, request, admin, cause->at_ms, err) != 0)
        return OUTCOME_FAILED;
    for (unsigned i = 0; outcome == OUTCOME_DONE && i < request->groups.count; i++) {
        const struct change join = {.kind = CHANGE_MEMBER_ADD,
                                    .at_ms = cause->at_ms,
                                    .uuid = request->groups.uuids[i],
                                    .member = request->id,
                                    .keeps_muted = true};
        if (store_apply(store, &join, &step, err) == OUTCOME_FAILED) return OUTCOME_FAILED;
        const struct account_action joined = {.kind = HISTORY_group_joined,
                                              .subject = str_of(step.account.name)};
        if (step.outcome == OUTCOME_DONE &&
            account_history_add(store, cause, &answer->account, joined, err) != 0)
            return OUTCOME_FAILED;
    }
    return outcome;
}

// --- using a link ------------------------------------------------------------------------------------------

// A waiting request and an account give the same refusal, so that visitors cannot tell them apart.
static enum outcome check_login(struct store *store, const struct signup_request *request,
                                struct answer *answer, struct err *err) {
    const struct change create = creation_of(request, request->created_ms);
    enum outcome outcome = account_permit_login(store, &create, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    int taken = store_signup_password(store, request->login.fold, request->created_ms, NULL, err);
    if (taken == 0) taken = store_find(store, request->login.fold, &(struct account){0}, NULL, err);
    return outcome_of(taken < 0 ? -1 : !taken, OUTCOME_TAKEN);
}

static enum outcome check_subject(struct store *store, const struct change *use, struct answer *answer,
                                  struct err *err) {
    const struct change_extension *extension = &use->extension;
    if (!extension->sets_subject) return OUTCOME_DONE;
    int taken = store_find_subject(store, extension->issuer, extension->subject, &(struct account){0}, err);
    if (taken == 1)
        return answer_refuse(answer, OUTCOME_TAKEN,
                             TRANSLATABLE("you already have an account here; sign in instead"));
    if (taken == 0) taken = store_subject_is_waiting(store, extension->issuer, extension->subject, err);
    if (taken == 1)
        return answer_refuse(answer, OUTCOME_TAKEN,
                             TRANSLATABLE("you have already signed up; wait for an admin's approval"));
    return taken < 0 ? OUTCOME_FAILED : OUTCOME_DONE;
}

// A newcomer from the provider who has no link gets nothing but the account, and only after an approval.
static int find_terms(struct store *store, const struct change *use, struct signup_link *link,
                      struct err *err) {
    const struct uuid id = signup_used_link(use);
    if (!uuid_is_nil(&id)) return store_signup(store, &id, link, err);
    *link = (struct signup_link){.terms = {.uses = 1, .expires_ms = INT64_MAX, .approval = APPROVAL_ALWAYS}};
    return use->extension.sets_subject;
}

static enum outcome check_use(struct store *store, const struct change *use, struct signup_link *link,
                              struct signup_request *request, bool *waits, struct answer *answer,
                              struct err *err) {
    *request = (struct signup_request){.id = use->uuid,
                                       .link = signup_used_link(use),
                                       .created_ms = use->at_ms,
                                       .login = use->login,
                                       .email = use->email,
                                       .verified = use->verified};
    (void)str_copy(use->extension.issuer, request->issuer, sizeof request->issuer);
    (void)str_copy(use->extension.subject, request->subject, sizeof request->subject);
    memcpy(request->name, use->name, sizeof request->name);
    memcpy(request->created_from, use->created_from, sizeof request->created_from);
    int found = find_terms(store, use, link, err);
    if (found < 0) return OUTCOME_FAILED;
    if (found == 0 || signup_state_at(link, use->at_ms) != SIGNUP_ACTIVE) return OUTCOME_CREDENTIAL;
    request->groups = link->terms.groups;
    request->guest = link->terms.guest;
    request->rooms = link->terms.rooms;
    int approval = store_signup_needs_approval(store, link, err);
    int waiting = approval == 1 ? store_count_signup_requests(store, use->at_ms, err) : 0;
    if (approval < 0 || waiting < 0) return OUTCOME_FAILED;
    if (waiting >= SIGNUP_REQUESTS_MAX)
        return answer_refuse(
            answer, OUTCOME_FULL,
            TRANSLATABLE("too many sign-ups await approval; ask an admin to approve or reject them"));
    *waits = approval == 1;
    enum outcome outcome = check_subject(store, use, answer, err);
    if (outcome == OUTCOME_DONE) outcome = check_login(store, request, answer, err);
    if (outcome == OUTCOME_DONE) outcome = check_groups(store, &request->groups, answer, err);
    return outcome == OUTCOME_DONE ? settle_rooms(store, &request->rooms, link->created, answer, err)
                                   : outcome;
}

enum outcome store_check_signup(struct store *store, const struct change *use, struct answer *answer,
                                struct err *err) {
    struct signup_link link;
    struct signup_request request;
    bool waits;
    *answer = (struct answer){.kind = use->kind};
    return answer->outcome = check_use(store, use, &link, &request, &waits, answer, err);
}

static enum outcome add_request(struct store *store, const struct signup_request *request,
                                const struct change *use, struct err *err) {
    if (signup_requests_expire(store, use->at_ms, err) != 0) return OUTCOME_FAILED;
    int rc = STORE_RUN(
        store, STATEMENT_SIGNUP_REQUEST_ADD, err, AS_NATURAL(store->meta.clock + 1), AS_ID(&request->id),
        AS_ID(&request->link), AS_NUMBER(request->created_ms), AS_SIGNUP_LIST(&request->groups),
        AS_TEXT(request->login.name), AS_TEXT(request->login.fold), AS_TEXT(request->name),
        AS_TEXT(request->email.text), AS_TEXT(request->email.fold), AS_TEXT(request->created_from),
        AS_BYTES(use->secret_key.bytes, sizeof use->secret_key.bytes), AS_TEXT(use->secret_hash),
        AS_NUMBER(store->ages_signups), AS_NUMBER(request->guest), AS_SIGNUP_LIST(&request->rooms),
        AS_TEXT(request->issuer), AS_TEXT(request->subject), AS_NUMBER(request->verified));
    return rc == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

static void name_request(const struct signup_request *request, struct answer *answer) {
    answer->account.uuid = request->id;
    (void)str_copy(str_of(request->login.name), answer->account.login, sizeof answer->account.login);
}

enum outcome apply_signup_use(struct store *store, const struct change *change, struct answer *answer,
                              struct err *err) {
    struct signup_link link;
    struct signup_request request;
    bool waits = false;
    enum outcome outcome = check_use(store, change, &link, &request, &waits, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    name_request(&request, answer);
    outcome = waits ? add_request(store, &request, change, err)
                    : create_account(store, &request, &change->secret_key, change->secret_hash, change,
                                     &link.issuer, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    int rc = STORE_RUN(store, STATEMENT_SIGNUP_SPEND, err, AS_ID(&request.link));
    return rc == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

// --- approving and rejecting -------------------------------------------------------------------------------

enum outcome apply_signup_decision(struct store *store, const struct change *change, struct answer *answer,
                                   struct err *err) {
    struct signup_request request = {0};
    struct credential password = {0};
    bool approves = change->kind == CHANGE_SIGNUP_APPROVE;
    if (!admin_allows(change)) return OUTCOME_FORBIDDEN;
    enum outcome outcome = outcome_of(
        store_signup_request(store, &change->uuid, change->at_ms, &request, &password, err), OUTCOME_ABSENT);
    if (outcome == OUTCOME_DONE) name_request(&request, answer);
    request.guest |= change->extension.guest;
    if (outcome == OUTCOME_DONE && approves) outcome = check_groups(store, &request.groups, answer, err);
    if (outcome == OUTCOME_DONE && approves)
        outcome = settle_rooms(store, &request.rooms, request.created, answer, err);
    if (outcome == OUTCOME_DONE && approves)
        outcome = create_account(store, &request, &password.key, password.hash, change, &change->person,
                                 answer, err);
    secret_wipe(&password, sizeof password);
    if (outcome != OUTCOME_DONE) return outcome;
    int rc = STORE_RUN(store, STATEMENT_SIGNUP_REQUEST_DELETE, err, AS_ID(&change->uuid));
    return rc == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}
