// Plans how an import gives a login to another person. See import_reassign.h.
#include "http/directory/import_reassign.h"

#include "lists/line_remedy.h"
#include "store/signin/apps.h"

#include <string.h>

static bool is_verified_by_other(struct store *store, const char *fold, const struct account *owner,
                                 struct account *other) {
    return store_find_verified(store, fold, other, NULL) == 1 &&
           (owner == NULL || other->created != owner->created);
}

bool import_address_is_taken(struct store *store, const struct line_forecast *forecast,
                             const struct change *change, const struct account *owner,
                             struct import_holder *holder) {
    struct str address = str_of(change->email.text);
    struct account other;
    if (!change->verified) return false;
    const char *login = line_forecast_holder(forecast, address);
    if (login != NULL)
        err_set(&holder->cause, ERR_EXISTS, "line %llu has the same verified e-mail address",
                (unsigned long long)line_forecast_claim(forecast, address));
    else if (!line_forecast_is_freed(forecast, address) &&
             is_verified_by_other(store, change->email.fold, owner, &other))
        err_set(&holder->cause, ERR_EXISTS, "the account %s " LINE_ADDRESS_HELD, other.login);
    else
        return false;
    (void)str_copy(str_of(login != NULL ? login : other.login), holder->login, sizeof holder->login);
    return true;
}

const char *import_check_conflicts(struct store *store, const struct change *change,
                                   const struct account *owner, struct buf *out) {
    struct account account;
    if (change->moved && store_find_uuid(store, &change->uuid, &account, NULL, NULL) == 1)
        return line_remedy_uuid(str_of(change->login.name), account.login, owner == NULL, out);
    if (change->moved || !is_verified_by_other(store, change->login.fold, owner, &account)) return NULL;
    buf_truncate(out, 0);
    return buf_printf(out, "the login is the verified e-mail address of the account %s", account.login) ||
                   buf_append(out, "", 1)
               ? "out of memory"
               : out->data;
}

int import_rename_owner(const struct import_reassignment *state, const struct list_record *record,
                        const struct line_plan *plan, const struct account *owner, struct change *change,
                        struct err *err) {
    *change = (struct change){.kind = CHANGE_MODIFY,
                              .expects = true,
                              .expected = owner->version,
                              .uuid = owner->uuid,
                              .sets = CHANGE_SETS_LOGIN | CHANGE_SETS_DISABLED};
    change->disabled = true;
    if (plan->frees_address) change->sets |= CHANGE_SETS_EMAIL;
    if (line_former_login(record, state->taken + 1, &change->login) == 0) return 0;
    return err_set(err, ERR_INVALID, "the old account cannot be renamed; change its login first");
}

static bool has_former_owner(struct store *store, const struct list_record *record) {
    struct login former;
    struct account account;
    return line_former_login(record, 1, &former) == 0 &&
           store_find(store, former.fold, &account, NULL, NULL) == 1 && account.disabled;
}

static bool was_reassigned(const struct list_record *record, const struct account *holder) {
    struct login former, login;
    if (!holder->disabled || login_parse(str_of(holder->login), &login, NULL) != 0) return false;
    for (unsigned number = 1; number <= LINE_FORMER_MOST; number++)
        if (line_former_login(record, number, &former) == 0 && strcmp(former.fold, login.fold) == 0)
            return true;
    return false;
}

bool import_was_interrupted(struct store *store, const struct change *change,
                            const struct list_record *record) {
    struct former_login former;
    struct account holder;
    return store_former_login(store, change->login.fold, &former, NULL) == 1 &&
           store_find_uuid(store, &former.account, &holder, NULL, NULL) == 1 &&
           was_reassigned(record, &holder) && has_former_owner(store, record);
}

bool import_release_login(struct store *store, struct import_reassignment *state,
                          const struct list_record *record, struct change *change) {
    struct login login = change->login;
    const char *refusal;
    if (state->release_tried || !(state->renamed || has_former_owner(store, record)) ||
        store_login_refusal(store, &login, &refusal, NULL) != 1)
        return false;
    state->release_tried = true;
    *change = (struct change){.kind = CHANGE_LOGIN_RELEASE, .login = login};
    return true;
}

bool import_reassignment_took(struct import_reassignment *state, const struct change *change,
                              enum outcome outcome) {
    if (change->kind == CHANGE_LOGIN_RELEASE) {
        state->repeats = outcome == OUTCOME_DONE || outcome == OUTCOME_ABSENT;
    } else if (change->kind == CHANGE_MODIFY && change->sets & CHANGE_SETS_LOGIN) {
        state->renamed = outcome == OUTCOME_DONE;
        state->repeats = state->renamed || (outcome == OUTCOME_TAKEN && ++state->taken < LINE_FORMER_MOST);
    }
    return state->repeats;
}
