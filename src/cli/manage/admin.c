// admin: tokens, by the control socket.
#include "cli/args.h"

#include "base/uuid.h"
#include "cli/manage/api.h"
#include "cli/manage/control.h"
#include "cli/manage/privacy.h"
#include "render/plain.h"
#include "wire/token_scopes.h"

#include <stdio.h>
#include <string.h>

// --- showing --------------------------------------------------------------------------------------------

// The token on a line of its own, so that it can be piped into a file; what else there is to say beside it.
static bool show_added(struct parser *parser, const struct args *args, const struct value *answer) {
    struct str id = value_member_text(answer, "id");
    char words[80];
    struct buf line = {0};
    int status = args->json ? value_write(parser, answer, &line)
                            : plain_append(&line, value_member_text(answer, "token"));
    bool shown = api_print(&line, status);
    buf_wipe(&line);
    if (say_unread()) say("the token was created, but the output was closed before it was read");
    if (!shown || say_unread() || args->json) return shown && !say_unread();
    if (args_listed(args, CLI_OPTION_scope))
        say("this token is shown only once; save it in a file (chmod 600) for --token-file, or in "
            "HERALD_TOKEN");
    else
        say("this token is shown only once; save it in ~/.config/herald/token (chmod 600) or in "
            "HERALD_TOKEN");
    if (args->listed_count > 0 && !args_listed(args, CLI_OPTION_scope))
        say("this token also has full admin rights; for a token that can only act for users, add --scope "
            "act-as");
    (void)snprintf(words, sizeof words, "admin token revoke %.*s", (int)id.len, id.ptr);
    control_hint(args, "to revoke it", words);
    return true;
}

static int add_scopes(struct buf *line, const struct value *token) {
    struct value_walk walk = value_walk(value_member(token, "scopes"));
    const struct value *name;
    size_t count = 0;
    while ((name = value_next(&walk)))
        if (plain_append_after(line, count++ == 0 ? "  (only " : ", ", value_text(name))) return -1;
    return count > 0 ? buf_append_text(line, ")") : 0;
}

static int add_users(struct buf *line, const struct value *token) {
    struct str group = value_member_text(token, "act_for");
    if (value_is_true(value_member(token, "act_for_everyone")))
        return buf_append_text(line, "  (acts for everyone)");
    return group.len > 0 &&
           (plain_append_after(line, "  (acts for the group ", group) || buf_append_text(line, ")"));
}

static bool show_list(struct parser *parser, const struct args *args, const struct value *answer) {
    struct value_walk walk = value_walk(value_member(answer, "tokens"));
    const struct value *token;
    struct buf line = {0};
    bool shown = true;
    while (shown && (token = value_next(&walk))) {
        int status = args->json
                         ? value_write(parser, token, &line)
                         : plain_append_after(&line, "", value_member_text(token, "id")) ||
                               plain_append_after(&line, "  ", value_member_text(token, "created_at")) ||
                               plain_append_after(&line, "  ", value_member_text(token, "label")) ||
                               add_scopes(&line, token) || add_users(&line, token);
        shown = api_print(&line, status);
    }
    buf_free(&line);
    return shown;
}

static bool show_revoked(struct parser *parser, const struct args *args, const struct value *answer) {
    struct buf line = {0};
    (void)parser;
    (void)answer;
    int status = args->json
                     ? buf_append_text(&line, "{\"revoked\":") ||
                           value_write_text(&line, str_of(args->words[2])) || buf_append_text(&line, "}")
                     : plain_append_after(&line, "revoked ", str_of(args->words[2]));
    bool shown = api_print(&line, status);
    buf_free(&line);
    return shown;
}

// --- which ----------------------------------------------------------------------------------------------

static bool show_login(const struct args *args, const struct value *answer, const char *what) {
    struct str login = value_member_text(answer, "login");
    struct buf line = {0};
    int status = args->json ? buf_append_text(&line, "{\"login\":") || value_write_text(&line, login) ||
                                  buf_append_text(&line, "}")
                            : plain_append(&line, login) || buf_append_text(&line, what);
    bool shown = api_print(&line, status);
    buf_free(&line);
    return shown;
}

static bool show_made(struct parser *parser, const struct args *args, const struct value *answer) {
    (void)parser;
    return show_login(args, answer, " is an admin");
}

static bool show_unmade(struct parser *parser, const struct args *args, const struct value *answer) {
    (void)parser;
    return show_login(args, answer, say_wording(" is no admin any more", " is no longer an admin"));
}

static bool show_link(struct parser *parser, const struct args *args, const struct value *answer) {
    struct str login = value_member_text(answer, "login");
    struct buf line = {0};
    int status = args->json ? value_write(parser, answer, &line)
                            : plain_append(&line, value_member_text(answer, "address"));
    bool shown = api_print(&line, status);
    buf_wipe(&line);
    if (shown && !args->json)
        say("open this link in a browser to set the password of %.*s; it works once and expires in 7 days",
            (int)login.len, login.ptr);
    return shown;
}

static bool show_privacy(struct parser *parser, const struct args *args, const struct value *answer) {
    return privacy_show(parser, args, value_member(answer, "privacy"));
}

static const struct action {
    const char *words, *command, *member; // what the last word is; NULL: there is none
    bool (*show)(struct parser *parser, const struct args *args, const struct value *answer);
} actions[] = {
    {"token add", "token_add", "label", show_added},      {"token list", "token_list", NULL, show_list},
    {"token revoke", "token_revoke", "id", show_revoked}, {"add", "admin_add", "login", show_made},
    {"remove", "admin_remove", "login", show_unmade},     {"link", "admin_link", "login", show_link},
    {"private", "private", "value", show_privacy},
};

// Then it is that of "admin".
static bool is_bare_link(const struct action *action, const struct args *args) {
    return action->show == show_link && args->word_count == 1;
}

static enum exits show(const struct action *action, const struct args *args, const struct buf *answer) {
    struct parser *parser = parser_open(CONTROL_ANSWER_MOST + 65536, 8);
    struct err err = {0};
    const struct value *value = parser ? value_read(parser, buf_str(answer), &err) : NULL;
    enum exits outcome = EXIT_REFUSED;
    if (!value) {
        say("cannot parse the response: %s", parser ? err.text : "out of memory");
    } else if (value_kind(value_member(value, "error")) == VALUE_TEXT) {
        control_say_refusal(value_member_text(value, "error"));
    } else if (action->show(parser, args, value)) {
        outcome = EXIT_DONE;
    }
    if (parser) parser_close(parser);
    return outcome;
}

// Adds the scopes of one --scope to *scopes. Returns false after it has printed the error.
static bool take_scopes(const char *list, unsigned *scopes) {
    for (;; list++) {
        struct str name = {list, strcspn(list, ",")};
        unsigned scope = token_scope_parse(name);
        if (scope == 0) {
            say("--scope: \"%.*s\" is not a scope; use " TOKEN_SCOPES_CHOICE, (int)name.len, name.ptr);
            return false;
        }
        *scopes |= scope;
        list += name.len;
        if (*list == '\0') return true;
    }
}

// Checks the options of `token add`, and collects the scopes. Returns false after it has printed the error.
static bool read_rights(const struct args *args, unsigned *scopes) {
    size_t acts = 0;
    for (size_t i = 0; i < args->listed_count; i++) {
        if (args->listed[i].option != CLI_OPTION_scope)
            acts++;
        else if (!take_scopes(args->listed[i].value, scopes))
            return false;
    }
    if (acts > 1)
        say("give --act-for GROUP or --act-for-everyone only once");
    else if ((*scopes & TOKEN_SCOPE_ACT_AS) != 0 && acts == 0)
        say("--scope act-as: needs --act-for GROUP or --act-for-everyone");
    else if (*scopes != 0 && (*scopes & TOKEN_SCOPE_ACT_AS) == 0 && acts > 0)
        say("these scopes do not let the token act for users; add --scope act-as");
    else
        return true;
    return false;
}

// Appends the start of the request: the command, and the rights of a new token.
static int write_command(struct buf *line, const struct action *action, const struct args *args,
                         unsigned scopes) {
    const char *group = args_listed(args, CLI_OPTION_act_for);
    char names[TOKEN_SCOPES_SIZE];
    int status = scopes == 0 ? buf_printf(line, "{\"command\":\"%s\"", action->command)
                             : buf_printf(line, "{\"command\":\"scoped_token_add\",\"scopes\":[\"%s\"]",
                                          token_scopes_format(scopes, "\",\"", names));
    if (!status && group)
        status = buf_append_text(line, ",\"act_for\":") || value_write_text(line, str_of(group));
    if (!status && args_listed(args, CLI_OPTION_act_for_everyone))
        status = buf_append_text(line, ",\"act_for_everyone\":true");
    return status;
}

enum exits admin_run(struct args *args) {
    const struct action *action = actions;
    struct buf line = {0}, answer = {0};
    enum exits outcome = EXIT_REFUSED;
    while (!subcommand_is(args->subcommand, action->words)) action++;
    unsigned scopes = 0;
    if (!read_rights(args, &scopes)) return EXIT_USAGE;
    int status = write_command(&line, action, args, scopes);
    bool is_privacy = action->show == show_privacy;
    if (!status && action->member && !(is_privacy && args->word_count == 1))
        status = buf_printf(&line, ",\"%s\":", action->member) ||
                 value_write_text(
                     &line, str_of(is_bare_link(action, args) ? "admin" : args->words[args->word_count - 1]));
    if (status)
        say("out of memory");
    else
        outcome = control_ask(args, &line, &answer);
    if (outcome == EXIT_UNKNOWN)
        control_hint(args, "to check the result", is_privacy ? "admin private" : "admin token list");
    if (outcome == EXIT_DONE) outcome = show(action, args, &answer);
    buf_free(&line);
    buf_wipe(&answer);
    return outcome;
}
