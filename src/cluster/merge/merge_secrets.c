// Revokes the secrets that only the abandoned side has revoked. See merge_secrets.h.
#include "cluster/merge/merge_secrets.h"

#include "base/clock.h"
#include "store/signin/revoked_secrets.h"

#define STEP_ROWS 2000u

struct page {
    merge_emit *emit;
    void *context;
    bool is_full;
};

static bool add_change(struct page *page, struct change *change) {
    change->at_ms = clock_wall_ms();
    page->is_full = !page->emit(change, page->context);
    return !page->is_full;
}

static bool end_holder(enum change_kind ending, const struct uuid *uuid, void *context) {
    // The step repeats a secret whose changes do not fit into one page, so only its last change may record it.
    struct change change = {.kind = ending, .uuid = *uuid, .machine = true, .extension.keeps_secret = true};
    char unknown[SECRET_TOKEN_SIZE];
    secret_token(unknown);
    token_digest(str_of(unknown), &change.token);
    secret_wipe(unknown, sizeof unknown);
    return add_change(context, &change);
}

// Returns 1 if the secret is done, 0 if the page has become full before that, and -1 on error.
static int revoke_secret(struct store *had, struct store *has, const struct secret_digest *secret,
                         struct page *page, struct err *err) {
    int is_known = store_secret_is_revoked(has, secret, err);
    if (is_known != 0) return is_known;
    // Objects can share a secret, and the abandoned side may have revoked it for only one of them.
    int spared = store_secret_holders(had, secret, NULL, NULL, err);
    if (spared < 0 || (spared == 0 && store_secret_holders(has, secret, end_holder, page, err) < 0))
        return -1;
    if (page->is_full) return 0;
    (void)add_change(page, &(struct change){.kind = CHANGE_SECRET_REVOKE, .token = *secret});
    return 1;
}

int merge_secrets_step(struct store *had, struct store *has, struct secret_digest *position, merge_emit *emit,
                       void *context, struct err *err) {
    struct page page = {.emit = emit, .context = context};
    for (unsigned rows = 0; rows < STEP_ROWS && !page.is_full; rows++) {
        struct secret_digest secret = *position;
        int more = store_next_revoked_secret(had, &secret, err);
        if (more != 1) return more;
        int is_done = revoke_secret(had, has, &secret, &page, err);
        if (is_done < 0) return -1;
        if (is_done) *position = secret;
    }
    return 1;
}
