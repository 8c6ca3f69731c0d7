// The filtered and sorted list of accounts that admins see.
#pragma once

#include "store/signin/apps.h"

// One call examines at most this many accounts, so that a filter that matches nobody cannot block the event loop.
// A site up to this size always gets full pages. In a larger site, expensive filters examine fewer accounts.
#define ACCOUNT_LIST_EXAMINED_MAX 3000u

enum flag_filter { FLAG_ANY, FLAG_SET, FLAG_CLEAR };

// An account must meet every condition that is set.
struct account_filter {
    const struct str *begins; // as in store_search_with_email, or NULL
    const char *email;        // a case-folded address, or NULL
    const struct app *app;    // It admits the account, which also meets its requirement. May be NULL.
    uint64_t group;           // `created` of a group that the account is in, or 0
    enum flag_filter disabled, admin, guest, connected, lapsed;
    bool without_password; // It leaves out the connected accounts, which need no password.
    bool without_second_factor;
    bool provider_is_factor; // A connected account counts as having a second factor.
    bool inactive;           // No activity is recorded on `inactive_since` or later.
    int64_t inactive_since;  // days since 1970
};

// A position in the list. It holds a sort key, and so stays valid when its account is renamed or deleted.
struct account_cursor {
    bool by_login; // It selects the order, and the field that holds the position. Zeros are the start.
    uint64_t created;
    char fold[LOGIN_MAX_BYTES * 3 + 1];
    bool more; // Further accounts may follow, even after a short or empty page.
};

// Calls `each` for up to `limit` matching accounts after the cursor, until it returns false, and advances the cursor.
// The caller must hold a snapshot. Returns the number of calls, or -1 with an unspecified cursor.
int store_list_accounts(struct store *store, const struct account_filter *filter,
                        struct account_cursor *cursor, unsigned limit,
                        bool (*each)(const struct account *account, void *context), void *context,
                        struct err *err);

// Lists the admins, oldest first, including disabled admins and those without a password. Returns their number, or -1.
int store_admins(struct store *store, unsigned limit,
                 bool (*each)(const struct account *account, void *context), void *context, struct err *err);

// What a user needs to open an application, besides being admitted (store_app_admits).
enum app_requirement { REQUIRES_NOTHING, REQUIRES_SECOND_FACTOR, REQUIRES_UNIX_ACCOUNT };
enum app_requirement app_requirement(const struct app *app);
// Returns 1, 0 or -1. The application's own account needs nothing, because it does not sign in.
int store_meets_requirement(struct store *store, const struct app *app, const struct account *account,
                            struct err *err);

// search.c: returns 1 if store_search_with_email would find the account, 0 if not, and -1 if out of memory.
int search_matches(struct str begins, const struct account *account);
