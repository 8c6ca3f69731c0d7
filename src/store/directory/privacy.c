// The setting herald.private and the creators of accounts. See privacy.h.
#include "store/directory/privacy.h"

#include "store/internal.h"

#include <assert.h>
#include <string.h>
#include <strings.h>

bool private_value_is_on(struct str value) {
    static const char *const words[] = {"on", "yes", "true", "1", "enabled"};
    while (value.len > 0 && (unsigned char)value.ptr[0] <= ' ') value.ptr++, value.len--;
    while (value.len > 0 && (unsigned char)value.ptr[value.len - 1] <= ' ') value.len--;
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (value.len == strlen(words[i]) && strncasecmp(value.ptr, words[i], value.len) == 0) return true;
    return false;
}

int store_is_private(struct store *store, struct err *err) {
    struct setting setting;
    struct buf value = {0};
    int found = store_setting(store, PRIVATE_SETTING, &setting, &value, err);
    if (found == 1) found = private_value_is_on(buf_str(&value));
    buf_free(&value);
    return found;
}

enum outcome privacy_permit(struct store *store, const struct change *change, struct answer *answer,
                            struct err *err) {
    bool registers = change->kind == CHANGE_CREATE && change->creator == CREATOR_SELF &&
                     !change->extension.ignores_private;
    bool stays_on = change->kind == CHANGE_SETTING_PUT && private_value_is_on(change->value);
    if (!registers && (!change->guarded || change->may_open || stays_on)) return OUTCOME_DONE;
    int on = store_is_private(store, err);
    if (on <= 0) return on < 0 ? OUTCOME_FAILED : OUTCOME_DONE;
    answer->refusal = registers ? PRIVATE_REFUSES_REGISTRATION : PRIVATE_REFUSES_OPENING;
    return OUTCOME_FORBIDDEN;
}

int store_creator(struct store *store, const struct uuid *account, enum creator *creator, struct err *err) {
    uint64_t number;
    int found = uuid_owner(store, STATEMENT_CREATOR, account, &number, err);
    if (found == 1) *creator = number <= CREATOR_LINK ? (enum creator)number : CREATOR_UNKNOWN;
    return found;
}

int store_count_unreviewed(struct store *store, uint64_t *count, struct err *err) {
    struct setting review = {0};
    int reviewed = store_is_private(store, err);
    if (reviewed < 0 || (reviewed == 1 && store_setting(store, PRIVATE_SETTING, &review, NULL, err) < 0))
        return -1;
    struct row row = ROW_BEGIN(store, STATEMENT_CREATOR_VISITORS, AS_NATURAL(review.version));
    int found = row_next(&row, err);
    *count = found == 1 ? row_natural(&row, 0) : 0;
    row_end(&row);
    return found < 0 ? -1 : 0;
}

int store_created_by(struct store *store, enum creator creator, uint64_t *count, unsigned limit,
                     bool (*each)(const struct account *account, void *context), void *context,
                     struct err *err) {
    assert(creator != CREATOR_ADMIN);
    struct row row = ROW_BEGIN(store, STATEMENT_CREATOR_COUNT, AS_NATURAL(creator));
    int found = row_next(&row, err);
    *count = found == 1 ? row_natural(&row, 0) : 0;
    row_end(&row);
    if (found < 0) return -1;
    row = ROW_BEGIN(store, STATEMENT_CREATOR_ACCOUNTS, AS_NATURAL(creator), AS_NATURAL(limit));
    return give_accounts(&row, each, context, err) < 0 ? -1 : 0;
}
