// Completes an account's JSON with its connection to the provider. See identity_json.h.
#include "auth/identity_json.h"

#include "auth/lapse.h"
#include "store/directory/account_history.h"
#include "store/directory/subjects.h"
#include "upstream/options.h"

#include <string.h>

static bool find_lapse(const struct account_event *event, void *lapsed_ms) {
    if (event->action.kind != HISTORY_lapsed) return true;
    *(int64_t *)lapsed_ms = event->at_ms;
    return false;
}

int identity_json_write(struct buf *out, struct store *store, const struct account *account,
                        struct identity_more more) {
    struct stored_subject stored;
    int found = more.own ? store_subject(store, account, &stored, NULL) : 0;
    if (found == 1) {
        more.subject = stored.subject;
        more.issuer = stored.issuer;
        more.is_other_issuer = strcmp(stored.issuer, upstream_options()->issuer) != 0;
    }
    if (found == 1 && !account->lapsed) more.lapses_ms = lapse_time(stored.confirmed_ms);
    // Neither a later outage nor another period moves a lapse that has happened. Its event is kept for a year.
    if (found == 1 && account->lapsed) {
        more.lapses_ms = stored.confirmed_ms + upstream_options()->lapse_ms;
        found = store_account_history(store, &account->uuid, 0, find_lapse, &more.lapses_ms, NULL);
    }
    return found < 0 ? -1 : identity_write(out, account, &more);
}
