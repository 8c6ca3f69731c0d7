// Merges connections, confirmations and lapses. Rule numbers refer to merge_subjects.h.
#include "cluster/merge/merge_subjects.h"

#include "store/directory/directory.h"

#include <string.h>

#define STEP_ROWS 2000u

int merge_read_person(const struct merge *merge, struct store *side, const struct uuid *uuid,
                      struct merge_person *person, struct err *err) {
    struct account *account = &person->account;
    int found = store_find_uuid(side, uuid, account, &person->credential, err);
    if (found != 1) return found;
    person->stored_version = account->version;
    account->disabled = account_is_shut(account);
    if (store_subject(side, account, &person->subject, err) < 0) return -1;
    if (!account->connected || account->version <= merge->shared) return 1;
    return store_version_without_lapses(side, account, merge->shared, &account->version, err) == 0 ? 1 : -1;
}

void merge_set_subject(const struct stored_subject *subject, struct change *change) {
    if (change->kind == CHANGE_MODIFY) change->sets |= CHANGE_SETS_SECRET;
    change->extension.sets_subject = true;
    change->extension.issuer = str_of(subject->issuer);
    change->extension.subject = str_of(subject->subject);
    change->extension.confirmed_ms = subject->confirmed_ms; // Rule 2.
}

int merge_plan_subject(const struct merge *merge, const struct merge_person *had,
                       const struct merge_person *has, struct subject_plan *plan, struct err *err) {
    static const struct stored_subject none;
    const struct stored_subject *wanted = &had->subject;
    const struct uuid *uuid = &has->account.uuid;
    *plan = (struct subject_plan){0};
    if (subjects_equal(wanted, &has->subject)) return 0;
    if (had->account.connected) {
        int is_taken = store_find_subject(merge->has, str_of(wanted->issuer), str_of(wanted->subject),
                                          &(struct account){0}, err);
        if (is_taken < 0) return -1;
        plan->is_blocked = is_taken || strcmp(wanted->issuer, has->subject.issuer) == 0;
    }
    if (merge_has_event(&merge->ends, CHANGE_CONFIRM, uuid)) return 0;
    if (had->account.connected && !plan->is_blocked && !has->account.admin &&
        !merge_has_event(&merge->ends, CHANGE_MODIFY, uuid))
        plan->subject = wanted;
    else if (has->account.connected)
        plan->subject = &none; // If another subject replaces this one, the next pass connects it.
    return 0;
}

// --- confirmations and lapses --------------------------------------------------------------------------------

// Returns the number of changes that rules 2 and 3 need for an account whose connection both sides have.
static size_t plan_confirmation(const struct subject_pair *pair, int64_t now_ms, int64_t period_ms,
                                struct change changes[2]) {
    const struct account *had = &pair->first, *has = &pair->second;
    // A confirmation in the future comes from a wrong clock, and the cluster may have corrected it.
    bool is_later = pair->first_ms > pair->second_ms && pair->first_ms <= now_ms;
    int64_t confirmed_ms = is_later ? pair->first_ms : pair->second_ms;
    bool is_overdue = now_ms - confirmed_ms >= period_ms;
    bool lapses = had->lapsed && !has->disabled && (pair->first_ms >= pair->second_ms || is_overdue);
    bool returns = has->lapsed && !had->disabled && is_later && !is_overdue;
    size_t count = 0;
    if (is_later && !returns)
        changes[count++] = (struct change){.kind = CHANGE_CONFIRM,
                                           .at_ms = confirmed_ms,
                                           .uuid = has->uuid,
                                           .credential = has->credential_version};
    if (lapses || returns)
        changes[count++] = (struct change){.kind = CHANGE_MODIFY,
                                           .at_ms = now_ms,
                                           .machine = true,
                                           .uuid = has->uuid,
                                           .credential = has->credential_version,
                                           .sets = CHANGE_SETS_DISABLED,
                                           .disabled = lapses,
                                           .extension = {.lapse = true, .confirmed_ms = confirmed_ms}};
    return count;
}

int merge_confirmations_step(const struct merge *merge, uint64_t *position, int64_t now_ms, int64_t period_ms,
                             merge_emit *emit, void *context, struct err *err) {
    for (unsigned rows = 0; rows < STEP_ROWS; rows++) {
        struct subject_pair pair;
        struct change changes[2];
        int more = store_next_subject_pair(merge->had, merge->has, *position, &pair, err);
        if (more != 1) return more;
        size_t count = pair.is_shared ? plan_confirmation(&pair, now_ms, period_ms, changes) : 0;
        for (size_t i = 0; i < count; i++) {
            bool has_space = emit(&changes[i], context);
            if (i + 1 == count) *position = pair.first.created;
            if (!has_space) return 1;
        }
        *position = pair.first.created;
    }
    return 1;
}
