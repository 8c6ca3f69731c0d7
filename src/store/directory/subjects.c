// Connects accounts to the provider, and lets them lapse and return. Rule numbers refer to subjects.h.
#include "store/directory/subjects.h"

#include "base/expiry_date.h"
#include "base/translatable.h"
#include "store/signin/signin_private.h"

#include <string.h>

int store_subject(struct store *store, const struct account *account, struct stored_subject *subject,
                  struct err *err) {
    if (!account->connected) return 0;
    struct row row = ROW_BEGIN(store, STATEMENT_SUBJECT, AS_NATURAL(account->created));
    int found = row_next(&row, err);
    if (found == 1) {
        subject->confirmed_ms = row_number(&row, 2);
        if (!row_text(&row, 0, subject->issuer, sizeof subject->issuer) ||
            !row_text(&row, 1, subject->subject, sizeof subject->subject))
            found = row_damaged(&row, err);
    }
    row_end(&row);
    return found;
}

int store_find_subject(struct store *store, struct str issuer, struct str subject, struct account *account,
                       struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_SUBJECT_FIND, AS_STR(issuer), AS_STR(subject));
    int found = row_next(&row, err);
    if (found == 1 && !row_account(&row, account)) found = row_damaged(&row, err);
    row_end(&row);
    return found;
}

int store_subject_is_waiting(struct store *store, struct str issuer, struct str subject, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_SUBJECT_WAITING, AS_STR(issuer), AS_STR(subject));
    return row_exists(&row, err);
}

// --- refusals ----------------------------------------------------------------------------------------------

const char subjects_is_connected[] =
    "the account signs in through the provider; an admin must first run herald user disconnect LOGIN";
static const char has_subject[] =
    "the account is already connected to the provider; run herald user disconnect LOGIN first";
static const char subject_taken[] =
    TRANSLATABLE("this account of the provider is already connected to another "
                 "user; an admin must disconnect that user first");
static const char is_admin[] = TRANSLATABLE("an admin's account cannot be connected to the provider; use a "
                                            "second account for administration");
static const char is_bot[] = "a bot cannot be connected to the provider; give it an app password instead";

bool subjects_have_refused(const struct answer *answer) {
    const char *text = answer->outcome == OUTCOME_TAKEN ? answer->refusal : NULL;
    return text == subjects_is_connected || text == has_subject || text == subject_taken ||
           text == is_admin || text == is_bot;
}

// --- merges and restores -----------------------------------------------------------------------------------

bool subjects_equal(const struct stored_subject *one, const struct stored_subject *other) {
    return strcmp(one->issuer, other->issuer) == 0 && strcmp(one->subject, other->subject) == 0;
}

int store_next_subject_pair(struct store *first, struct store *second, uint64_t after,
                            struct subject_pair *pair, struct err *err) {
    struct stored_subject one = {0}, other = {0};
    struct row row = ROW_BEGIN(first, STATEMENT_SUBJECT_NEXT, AS_NATURAL(after));
    int found = row_next(&row, err);
    if (found == 1 && !row_account(&row, &pair->first)) found = row_damaged(&row, err);
    row_end(&row);
    if (found != 1) return found;
    found = store_find_uuid(second, &pair->first.uuid, &pair->second, NULL, err);
    if (found == 1) found = store_subject(second, &pair->second, &other, err);
    if (found == 1) found = store_subject(first, &pair->first, &one, err);
    pair->is_shared = found == 1 && subjects_equal(&one, &other);
    pair->first_ms = one.confirmed_ms;
    pair->second_ms = other.confirmed_ms;
    return found < 0 ? -1 : 1;
}

int store_version_without_lapses(struct store *store, const struct account *account, uint64_t after,
                                 uint64_t *version, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_SUBJECT_LAST_EDIT, AS_ID(&account->uuid), AS_NATURAL(after),
                               AS_NATURAL(account->version), AS_NUMBER(CHANGE_SETS_LAPSE));
    int found = row_next(&row, err);
    if (found == 1) *version = row_natural(&row, 0);
    row_end(&row);
    return found < 0 ? -1 : 0;
}

// --- applying changes --------------------------------------------------------------------------------------

void subjects_decide(const struct change *change, const struct account *before, struct account *after) {
    const struct change_extension *extension = &change->extension;
    if (extension->sets_subject) after->connected = change_connects(change);
    if (before == NULL || change->sets & CHANGE_SETS_DISABLED)
        after->lapsed = extension->lapse && after->disabled;
    if (!after->connected) after->lapsed = false;
}

// Rule 1.
static enum outcome permit_subject(struct store *store, const struct change *change,
                                   const struct account *before, struct answer *answer, struct err *err) {
    const struct change_extension *extension = &change->extension;
    struct stored_subject current;
    int found = before != NULL ? store_subject(store, before, &current, err) : 0;
    if (found == 1 && str_equal_text(extension->issuer, current.issuer))
        return answer_refuse(answer, OUTCOME_TAKEN, has_subject);
    if (found >= 0)
        found = store_find_subject(store, extension->issuer, extension->subject, &(struct account){0}, err);
    if (found == 1) return answer_refuse(answer, OUTCOME_TAKEN, subject_taken);
    return found < 0 ? OUTCOME_FAILED : OUTCOME_DONE;
}

// Rule 5.
static enum outcome permit_lapse(struct store *store, const struct change *change,
                                 const struct account *before, struct err *err) {
    struct stored_subject current;
    if (!change->disabled)
        return before->lapsed && !expiry_has_passed(before->expires_ms, change->at_ms) ? OUTCOME_DONE
                                                                                       : OUTCOME_VERSION;
    int found = before->disabled ? 0 : store_subject(store, before, &current, err);
    return outcome_of(found == 1 ? current.confirmed_ms == change->extension.confirmed_ms : found,
                      OUTCOME_VERSION);
}

enum outcome subjects_permit(struct store *store, const struct change *change, const struct account *before,
                             const struct account *after, struct answer *answer, struct err *err) {
    bool connects = change_connects(change);
    if (change->extension.sets_subject && !connects && !admin_allows(change)) return OUTCOME_FORBIDDEN;
    if (connects && after->admin) return answer_refuse(answer, OUTCOME_TAKEN, is_admin);
    if (connects && after->bot) return answer_refuse(answer, OUTCOME_TAKEN, is_bot);
    if (after->connected && (after->admin || after->has_secret))
        return answer_refuse(answer, OUTCOME_TAKEN, subjects_is_connected);
    if (connects) return permit_subject(store, change, before, answer, err);
    return change->extension.lapse && before != NULL ? permit_lapse(store, change, before, err)
                                                     : OUTCOME_DONE;
}

// The latest write wins, so that one confirmation by a clock that ran ahead does not last.
static int confirm(struct store *store, const struct account *account, int64_t at_ms, struct err *err) {
    return STORE_RUN(store, STATEMENT_SUBJECT_CONFIRM, err, AS_NATURAL(account->created), AS_NUMBER(at_ms));
}

int subjects_write(struct store *store, const struct change *change, const struct account *before,
                   const struct account *after, struct err *err) {
    const struct change_extension *extension = &change->extension;
    int64_t confirmed_ms = extension->confirmed_ms != 0 ? extension->confirmed_ms : change->at_ms;
    if (before != NULL && (before->connected != after->connected || before->lapsed != after->lapsed) &&
        STORE_RUN(store, STATEMENT_SUBJECT_MARKS, err, AS_NATURAL(after->created),
                  AS_NUMBER(after->connected), AS_NUMBER(after->lapsed)) != 0)
        return -1;
    if (change_connects(change)) { // The account takes the place of a waiting request.
        if (STORE_RUN(store, STATEMENT_SUBJECT_REQUEST_DROP, err, AS_STR(extension->issuer),
                      AS_STR(extension->subject)) != 0)
            return -1;
        return STORE_RUN(store, STATEMENT_SUBJECT_PUT, err, AS_NATURAL(after->created),
                         AS_STR(extension->issuer), AS_STR(extension->subject), AS_NUMBER(confirmed_ms));
    }
    if (before == NULL || !before->connected) return 0;
    if (!after->connected) return subjects_drop(store, before, err);
    bool confirms = before->disabled && !after->disabled && (extension->lapse || !extension->merged);
    return confirms ? confirm(store, after, confirmed_ms, err) : 0;
}

int subjects_drop(struct store *store, const struct account *account, struct err *err) {
    return STORE_RUN(store, STATEMENT_SUBJECT_DROP, err, AS_NATURAL(account->created));
}

enum outcome apply_confirm(struct store *store, const struct change *change, struct answer *answer,
                           struct err *err) {
    const struct account *account = &answer->account;
    int found = store_find_uuid(store, &change->uuid, &answer->account, NULL, err);
    if (found != 1 || !account->connected) return found < 0 ? OUTCOME_FAILED : OUTCOME_ABSENT;
    if (change->credential != 0 && change->credential != account->credential_version)
        return OUTCOME_CREDENTIAL;
    return confirm(store, account, change->at_ms, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}
