// The setting herald.second_factor in memory. See required_factor.h.
#include "cluster/log/required_factor.h"

#include "store/signin/user_credentials.h"
#include "wire/known_settings.h"

#include <stdatomic.h>

static atomic_bool required;

int required_factor_load(struct store *store) {
    int on = store_requires_factor(store, FACTOR_SETTING, NULL);
    atomic_store(&required, on != 0);
    return on < 0 ? -1 : 0;
}

bool factor_is_required(void) {
    return atomic_load(&required);
}

bool factor_is_missing(bool of_bot, unsigned factors) {
    return factor_is_required() && factors == 0 && !of_bot;
}
