// Decides which account belongs to each user of an export.
//
// A user matches the account with the same login and the same verified address, unless both have full names that
// differ. A deactivated user matches only a disabled account, because a successor often gets both login and address.
// A lapsed account could be that of a successor on holiday, so it counts as enabled.
#include "cli/mattermost/job.h"

#include "base/shell_word.h"
#include "lists/same_name.h"
#include "store/directory/directory.h"
#include "store/directory/subjects.h"

#include <inttypes.h>
#include <stdlib.h>

enum mismatch { MATCHES, BAD_LOGIN, BAD_ADDRESS, NO_ACCOUNT, OTHER_LOGIN, OTHER_ADDRESS, OTHER_NAME };

struct comparison {
    const struct author *user;
    enum mismatch result;
    struct account account; // It has the user's login, or for OTHER_LOGIN the user's verified address.
    bool lacks_address, has_other_name;
};

static int compare(struct store *store, struct comparison *found, struct err *err) {
    const struct author *user = found->user;
    struct account *account = &found->account;
    struct login login;
    struct email wanted, stored;
    found->result = login_parse(user->username, &login, NULL) != 0 || login_is_anonymous(&login) ? BAD_LOGIN
                    : email_parse_stored(buf_str(&user->email), &wanted, NULL) != 0              ? BAD_ADDRESS
                                                                                                 : MATCHES;
    if (found->result != MATCHES) return 0;
    int exists = store_find(store, login.fold, account, NULL, err);
    if (exists == 0) {
        exists = store_find_verified(store, wanted.fold, account, err);
        found->result = exists == 1 ? OTHER_LOGIN : NO_ACCOUNT;
        return exists < 0 ? -1 : 0;
    }
    if (exists < 0) return -1;
    found->lacks_address = !account->verified ||
                           email_parse_stored(str_of(account->email), &stored, NULL) != 0 ||
                           strcmp(stored.fold, wanted.fold) != 0;
    found->has_other_name = user->name.len > 0 && account->name[0] != '\0' &&
                            !same_name(buf_str(&user->name), str_of(account->name));
    found->result = found->lacks_address ? OTHER_ADDRESS : found->has_other_name ? OTHER_NAME : MATCHES;
    return 0;
}

// --- the refusal ---------------------------------------------------------------------------------------------

static int add_option(struct buf *out, const char *option, struct str value) {
    if (buf_printf(out, " %s", option)) return -1;
    size_t gap = out->len;
    if (shell_word_append(out, value)) return -1;
    if (value.ptr[0] == '-') out->data[gap] = '='; // The value would otherwise pass for an option.
    return 0;
}

static int add_options(struct buf *out, const struct comparison *found) {
    const struct author *user = found->user;
    bool is_new = found->result == NO_ACCOUNT;
    if (found->result == OTHER_LOGIN) return add_option(out, "--login", user->username);
    if (((is_new && user->name.len > 0) || found->has_other_name) &&
        add_option(out, "--name", buf_str(&user->name)))
        return -1;
    if (is_new && user->was_guest && buf_append_text(out, " --guest")) return -1;
    if (!is_new && !found->lacks_address) return 0;
    return add_option(out, "--email", buf_str(&user->email)) || buf_append_text(out, " --email-verified yes");
}

static int add_command(struct buf *out, const struct comparison *found) {
    bool is_new = found->result == NO_ACCOUNT;
    struct str login = is_new ? found->user->username : str_of(found->account.login);
    if (buf_printf(out, "herald user %s", is_new ? "add" : "modify")) return -1;
    if (login.ptr[0] != '-') return shell_word_append(out, login) || add_options(out, found);
    return add_options(out, found) || buf_append_text(out, " --") || shell_word_append(out, login);
}

static int add_remedy(struct buf *out, const struct comparison *found) {
    const struct account *account = &found->account;
    switch (found->result) {
    case BAD_LOGIN:
        return buf_append_text(out, "the username is not a valid login: rename the user, and export again");
    case BAD_ADDRESS:
        return buf_append_text(
            out, "the user has no valid e-mail address: add or correct it, or give mmetl the option "
                 "--default-email-domain users.invalid, and export again");
    case NO_ACCOUNT: return buf_append_text(out, "no account has this login: ") || add_command(out, found);
    case OTHER_LOGIN:
    case OTHER_ADDRESS:
    case OTHER_NAME:
        return buf_printf(out, "the account %s is \"%s\" with %s%s; for the same person: ", account->login,
                          account->name,
                          account->email[0] == '\0' ? "no address"
                          : account->verified       ? "the address "
                                                    : "the unverified address ",
                          account->email) ||
               add_command(out, found);
    case MATCHES: break;
    }
    return 0;
}

static int say_mismatch(const struct comparison *found, struct err *err) {
    const struct author *user = found->user;
    struct buf line = {0};
    int status =
        buf_append_str(&line, user->username) ||
        (user->name.len > 0 && buf_printf(&line, ", \"%.*s\"", (int)user->name.len, user->name.data)) ||
        buf_append_text(&line, ": ") || add_remedy(&line, found);
    if (status == 0) say("line %" PRIu64 ": %.*s", user->line, (int)line.len, line.data);
    buf_free(&line);
    return status == 0 ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

// --- all users -----------------------------------------------------------------------------------------------

static int assign(struct author *user, const struct account *account, struct err *err) {
    user->uuid = account->uuid;
    user->has_account = true;
    user->is_enabled = !account_is_shut(account);
    user->is_guest = account->guest;
    buf_truncate(&user->login, 0);
    return buf_append_text(&user->login, account->login) == 0 ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

static int compare_accounts(const void *left, const void *right) {
    const struct author *a = *(struct author *const *)left, *b = *(struct author *const *)right;
    int order = memcmp(&a->uuid, &b->uuid, sizeof a->uuid);
    return order != 0 ? order : (a->line > b->line) - (a->line < b->line);
}

// Access check: logins ignore case, so two usernames can match one account. Returns 0 or -1.
static int refuse_shared_account(struct history_job *job) {
    struct buf sorted = {0};
    int rc = 0;
    if (buf_append_str(&sorted, buf_str(&job->catalog.authors)) != 0)
        return err_set(&job->err, ERR_MEMORY, "out of memory");
    void *items = sorted.data;
    struct author **authors = (struct author **)items;
    size_t count = sorted.len / sizeof(struct author *);
    if (count > 1) qsort((void *)authors, count, sizeof(struct author *), compare_accounts);
    for (size_t i = 1; i < count && rc == 0; i++) {
        if (!uuid_equal(&authors[i - 1]->uuid, &authors[i]->uuid)) continue;
        job->line = authors[i]->line;
        rc = err_set(&job->err, ERR_INVALID,
                     "line %" PRIu64
                     " has a user who matches the same account: rename one of the two, and export again",
                     authors[i - 1]->line);
    }
    buf_free(&sorted);
    return rc;
}

int accounts_match(struct history_job *job) {
    struct author *user;
    uint64_t unmatched = 0;
    bool has_conflict = false;
    for (size_t i = 0; (user = catalog_author_at(&job->catalog, i)) != NULL; i++) {
        struct comparison found = {.user = user};
        bool is_active = user->kind == AUTHOR_ACTIVE;
        if (!is_active && user->kind != AUTHOR_DEACTIVATED) continue;
        if (compare(job->database.store, &found, &job->err) != 0) return -1;
        if (found.result == MATCHES && (is_active || account_is_shut(&found.account)) &&
            assign(user, &found.account, &job->err) != 0)
            return -1;
        if (user->has_account || !is_active) continue;
        // An account may have an address from an earlier release that no command would accept today.
        if ((found.result == NO_ACCOUNT || found.result == OTHER_ADDRESS) &&
            email_parse(buf_str(&user->email), &(struct email){0}, NULL) != 0)
            found.result = BAD_ADDRESS;
        if (say_mismatch(&found, &job->err) != 0) return -1;
        unmatched++;
        has_conflict |= found.result >= OTHER_LOGIN;
    }
    if (unmatched == 0) return refuse_shared_account(job);
    say("nothing was imported, because %" PRIu64
        " active %s no account with the same login, verified address "
        "and name; the author of a message cannot be corrected later",
        unmatched, unmatched == 1 ? "user has" : "users have");
    say("start the server, and run the commands above, or import the users with herald user import "
        "--email-verified yes");
    if (has_conflict)
        say("a command \"for the same person\" gives that account all private messages of the user; if the "
            "account belongs to another person, take the login and the address from it instead, where LOGIN "
            "is that account's login and NEW is a free one: "
            "herald user modify LOGIN --login NEW --email '' and then herald app release LOGIN");
    return 1;
}
