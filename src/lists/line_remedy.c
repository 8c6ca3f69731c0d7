// Tells the admin what to type after a refusal. See line_remedy.h.
#include "lists/line_remedy.h"

#include "base/shell_word.h"
#include "lists/line_gate.h"

#define SAME_PERSON "\nfor the same person, run the command below and try again"
#define FULL_NAME   "\nfor the same person, give the full name in the file, or both the first and the last name"
#define OTHER_PERSON                                                                                         \
    "the change could mean another person\nfor another person, use another login\n" LINE_FREE_LOGIN

static const char *finish(struct buf *out, int status) {
    return status || buf_append(out, "", 1) ? "out of memory" : out->data;
}

static int begin(struct buf *out, const char *advice, struct str login) {
    buf_truncate(out, 0);
    return buf_printf(out, "%s\n%.*s", advice, (int)login.len, login.ptr);
}

// `options` is empty or begins with a space.
static int add_command(struct buf *out, const char *command, struct str login, struct str options) {
    if (buf_printf(out, ": herald %s", command)) return -1;
    if (login.ptr[0] != '-') return shell_word_append(out, login) || buf_append_str(out, options);
    return buf_append_str(out, options) || buf_append_text(out, " --") || shell_word_append(out, login);
}

// --- a login that may belong to another person -------------------------------------------------------------

static const char *advice_on_owner(const struct line_user *user) {
    // With an old export, the command would restore an old name, or give it to the login's next owner.
    if (user->exported)
        return "the change could mean another person, and the export may be out of date\n"
               "export the users again, unless you have edited the line" SAME_PERSON;
    return OTHER_PERSON SAME_PERSON;
}

static int add_option(struct buf *options, const char *name, struct str value) {
    return buf_printf(options, " --%s", name) || shell_word_append(options, value);
}

static int add_part_options(struct buf *options, const struct line_user *user) {
    struct str first = user_list_get(user->name_parts, USER_first_name),
               last = user_list_get(user->name_parts, USER_last_name);
    return (first.ptr != NULL && add_option(options, "first-name", first)) ||
           (last.ptr != NULL && add_option(options, "last-name", last));
}

static int add_difference(struct buf *out, struct str from, struct str to) {
    return buf_printf(out, ", \"%.*s\" to \"%.*s\"", (int)from.len, from.len > 0 ? from.ptr : "", (int)to.len,
                      to.len > 0 ? to.ptr : "");
}

static int add_part_differences(struct buf *out, const struct line_user *user,
                                const struct line_account *account) {
    for (enum user_attribute each = 0; each < USER_ATTRIBUTE_COUNT; each++)
        if (line_is_other_part(user->name_parts, each, account) &&
            add_difference(out, account->attributes[each], user_list_get(user->name_parts, each)))
            return -1;
    return 0;
}

// The command makes the change by hand that the list may not make. The gate then sees no difference.
static int add_same_person(struct buf *out, const struct line_plan *plan, const struct line_user *user,
                           const struct line_account *account) {
    struct buf options = {0};
    int status = (plan->renames && add_option(&options, "name", user->name)) ||
                 (plan->replaces_part && add_part_options(&options, user)) ||
                 (plan->changes_address && add_option(&options, "email", user->email)) ||
                 (plan->renames ? add_difference(out, account->name, user->name)
                                : add_part_differences(out, user, account)) ||
                 (plan->changes_address && add_difference(out, account->email, user->email)) ||
                 buf_append_text(out, plan->why) ||
                 add_command(out, "user modify", user->login, buf_str(&options));
    buf_free(&options);
    return status;
}

const char *line_remedy(const struct line_plan *plan, const struct line_user *user,
                        const struct line_account *account, struct buf *out) {
    if (plan->refusal == LINE_OTHER_ACCOUNT) return finish(out, begin(out, plan->why, user->login));
    if (plan->refusal != LINE_UNCLEAR_OWNER) return NULL;
    // No command helps, because one part differs from every full name.
    if (user->one_part && plan->renames && account->name.len > 0)
        return finish(out, begin(out, OTHER_PERSON FULL_NAME, user->login) ||
                               add_difference(out, account->name, user->name));
    return finish(out, begin(out, advice_on_owner(user), user->login) ||
                           add_same_person(out, plan, user, account));
}

// --- the refusals that need the database -------------------------------------------------------------------

static int add_new_login(struct buf *out, struct str login, const char *holder) {
    struct buf options = {0};
    int status = add_option(&options, "login", login) ||
                 buf_printf(out, "; if %s only has a new login, first run", holder) ||
                 add_command(out, "user modify", str_of(holder), buf_str(&options));
    buf_free(&options);
    return status;
}

const char *line_remedy_address(const char *cause, const struct line_plan *plan, struct str login,
                                const char *holder, bool is_new, struct buf *out) {
    buf_truncate(out, 0);
    return finish(out, buf_printf(out, "%s; %s", cause, plan->why) ||
                           (is_new && holder[0] != '\0' && add_new_login(out, login, holder)));
}

const char *line_remedy_uuid(struct str login, const char *holder, struct buf *out) {
    buf_truncate(out, 0);
    return finish(
        out, buf_printf(out, "the account %s has this uuid; if it was renamed, correct the login in the file",
                        holder) ||
                 add_new_login(out, login, holder));
}

#define FORMER "\nremove that user from the file, or correct the login\nto create a new account, "

const char *line_remedy_former(struct str login, const char *holder, bool reserved, struct buf *out) {
    const char *advice = "the login belonged to a deleted or renamed user" FORMER "run the command below";
    if (reserved)
        advice = "the login is reserved for a deleted or renamed user" FORMER
                 "check that no application still has the old one, and run the command below";
    return finish(out, begin(out, advice, login) ||
                           (holder != NULL ? buf_printf(out, ", renamed to %s", holder)
                                           : buf_append_text(out, ", deleted")) ||
                           add_command(out, "app release", login, STR("")));
}

const char *line_remedy_deleted(struct str login, const char *release, struct buf *out) {
    const char *advice =
        "the line has the UUID of a deleted account\nremove the line from the file\nto let that user "
        "return with the old groups, check that nobody else has the login now, and run the command below";
    return finish(out,
                  begin(out, advice, login) || add_command(out, "app release", str_of(release), STR("")));
}

const char *line_remedy_self_registered(const char *login, const char *gain, struct buf *out) {
    const char *advice =
        "the account is self-registered, or its user has chosen this login, and it would get more access\n"
        "if it belongs to the right person, add --allow-self-registered, or else rename or delete it";
    return finish(out, begin(out, advice, str_of(login)) || buf_printf(out, ": %s", gain));
}
