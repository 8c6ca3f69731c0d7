// Applies and stores user attributes. See attributes.h.
#include "store/directory/attributes.h"

#include "store/internal.h"

#include <string.h>

bool attributes_need_admin(const struct change *change) {
    unsigned named = user_list_bits(change->attributes);
    for (enum user_attribute each = 0; each < USER_ATTRIBUTE_COUNT; each++)
        if ((named & 1u << each) != 0 && user_attributes[each].writer == USER_WRITER_ADMINS) return true;
    return false;
}

static unsigned parts_of_name(void) {
    unsigned parts = 0;
    for (enum user_attribute each = 0; each < USER_ATTRIBUTE_COUNT; each++)
        if (user_attributes[each].part_of_name) parts |= 1u << each;
    return parts;
}

unsigned attributes_apply(const struct change *change, bool renamed, struct account *account) {
    struct str before = str_of(account->attributes);
    unsigned parts = parts_of_name(), touched = user_list_bits(change->attributes);
    if (renamed && (touched & parts) == 0) touched |= user_list_bits(before) & parts;
    if (touched == 0) return 0;
    char after[USER_LIST_SIZE] = "";
    for (enum user_attribute each = 0; each < USER_ATTRIBUTE_COUNT; each++) {
        struct str value = user_list_get((touched & 1u << each) != 0 ? change->attributes : before, each);
        if (value.len > 0) user_list_add(after, each, value);
    }
    memcpy(account->attributes, after, sizeof after);
    unsigned sets = touched << CHANGE_SETS_ATTRIBUTE_SHIFT;
    if (account->name[0] != '\0' || (user_list_bits(str_of(after)) & parts) == 0) return sets;
    user_list_join_name(str_of(after), account->name, sizeof account->name);
    return sets | CHANGE_SETS_NAME;
}

int attributes_write(struct store *store, uint64_t account, const char *before, const char *after,
                     struct err *err) {
    for (enum user_attribute each = 0; each < USER_ATTRIBUTE_COUNT; each++) {
        struct str value = user_list_get(str_of(after), each);
        if (str_equal(value, user_list_get(str_of(before), each))) continue;
        const char *field = user_attributes[each].field;
        int rc = value.len > 0
                     ? STORE_RUN(store, STATEMENT_ATTRIBUTE_PUT, err, AS_NATURAL(account), AS_TEXT(field),
                                 AS_STR(value))
                     : STORE_RUN(store, STATEMENT_ATTRIBUTE_DELETE, err, AS_NATURAL(account), AS_TEXT(field));
        if (rc != 0) return -1;
    }
    return 0;
}
