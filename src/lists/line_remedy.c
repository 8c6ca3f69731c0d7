// Tells the admin what to type after a refusal. See line_remedy.h.
#include "lists/line_remedy.h"

#include "base/shell_word.h"

// Appends a command about the line's login. `options` is empty or begins with a space.
static int add_command(struct buf *out, const char *command, const struct list_record *record,
                       struct str options) {
    struct str login = buf_str(&record->login);
    if (buf_printf(out, " herald %s", command)) return -1;
    if (login.ptr[0] != '-') return shell_word_append(out, login) || buf_append_str(out, options);
    return buf_append_str(out, options) || buf_append_text(out, " --") || shell_word_append(out, login);
}

static int add_same_person(struct buf *out, const struct list_record *record,
                           const struct line_account *account) {
    struct str name = buf_str(&record->name), address = buf_str(&record->email);
    bool sets_name = name.len > 0 && !str_equal(name, account->name);
    bool sets_address =
        (!sets_name || account->bot) && address.len > 0 && !str_equal(address, account->email);
    struct buf options = {0};
    int status =
        (sets_name && (buf_append_text(&options, " --name") || shell_word_append(&options, name))) ||
        (sets_address && (buf_append_text(&options, " --email") || shell_word_append(&options, address))) ||
        buf_printf(out, "; for the same %s, change the %s first with", account->bot ? "bot" : "person",
                   sets_name ? "full name" : "address") ||
        add_command(out, "user modify", record, buf_str(&options));
    buf_free(&options);
    return status;
}

static int add_other_person(struct buf *out, const struct line_plan *plan, const struct list_record *record,
                            const struct line_account *account, bool in_web_ui) {
    if (buf_append_text(out, "; for another person, ")) return -1;
    if (account->admin)
        return buf_append_text(out,
                               "use another login, because an import never gives an admin's account away");
    if (plan->refusal == LINE_OTHER_OWNER)
        return buf_printf(out, "use another login, or %s to disable the account and create a new one",
                          in_web_ui ? "select \"Reassign accounts\" (--reassign)" : "add --reassign");
    // No option makes such a line reassign the login.
    if (record->disabled || account->bot) return buf_append_text(out, "use another login");
    if (!account->disabled &&
        (buf_append_text(out, "disable the account first with") ||
         add_command(out, "user disable", record, STR("")) || buf_append_text(out, "; then ")))
        return -1;
    if (record->name.len == 0 && buf_append_text(out, "add the full name, and ")) return -1;
    if (in_web_ui)
        return buf_append_text(out, "import only this line with \"Reassign accounts\" and "
                                    "\"Enable disabled users\" (--reassign --enable-listed)");
    return buf_printf(out,
                      "import only this line, without --disable-missing and with "
                      "%s--reassign --enable-listed --passwords FILE",
                      record->verified ? "--email-verified yes " : "");
}

static const char *finish(struct buf *out, int status) {
    return status || buf_append(out, "", 1) ? "out of memory" : out->data;
}

const char *line_remedy_owner(const struct line_plan *plan, const struct list_record *record,
                              const struct line_account *account, bool in_web_ui, struct buf *out) {
    buf_truncate(out, 0);
    // With an old export, the command would restore an old name, or give it to the login's next owner.
    if (record->exported)
        return finish(out, buf_printf(out,
                                      "%s; this export may be out of date, so export the users again "
                                      "unless you have edited this line",
                                      plan->why) ||
                               add_same_person(out, record, account));
    return finish(out, buf_append_text(out, plan->why) || add_same_person(out, record, account) ||
                           add_other_person(out, plan, record, account, in_web_ui));
}

const char *line_remedy_reserved(const struct list_record *record, const char *holder, struct buf *out) {
    buf_truncate(out, 0);
    int status =
        holder ? buf_printf(out,
                            "this login is reserved for the user who is now %s; for that user, correct "
                            "the login in the file; for another person, ",
                            holder)
               : buf_append_text(out, "this login is reserved for a deleted user; remove the line, or ");
    return finish(
        out,
        status ||
            buf_append_text(out, "check that no application still has an account with this login, and run") ||
            add_command(out, "app release", record, STR("")));
}
