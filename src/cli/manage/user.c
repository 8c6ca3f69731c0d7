// The rows of `herald user` and its short forms. CLI_COMMANDS names the subcommands that also work without "user".
#include "cli/manage/user.h"

#include <unistd.h>

static void append_columns(struct buf *out) {
    buf_append_text(
        out, "\nColumns and JSON fields are recognized by these names, ignoring case and whitespace:\n");
    columns_help(out);
}

// A script's list stays anonymous on an open server, but a terminal shows an admin's columns.
static enum cli_needs needs_of_list(const struct args *args) {
    return args->listed_count == 0 && (args->json || !isatty(STDOUT_FILENO)) ? FOR_READER : FOR_ADMIN;
}

static enum cli_needs needs_of_show(const struct args *args) {
    return args->json && !args_listed(args, CLI_OPTION_full) ? FOR_READER : FOR_ADMIN;
}

// The short forms `modify` and `delete` prompt users for their own password, unless only an admin can make the change.
static enum cli_needs needs_of_change(const struct args *args) {
    bool is_for_admins = args->noun == CLI_user || args->data || args->disabled || args->is_admin ||
                         args->is_guest || args->email_verified || args_listed(args, CLI_OPTION_first_name) ||
                         args_listed(args, CLI_OPTION_last_name) || args_listed(args, CLI_OPTION_job_title) ||
                         args_listed(args, CLI_OPTION_provider_subject);
    return is_for_admins ? FOR_OWNER_OR_ADMIN : FOR_OWNER_OR_TOKEN;
}

static const struct cli_row subcommands[] = {
    {"add", "LOGIN [FULL NAME]", 1, -1, "create a user account", .sets_password = true, .has_names = true,
     .run = account_add,
     .options = "--name --group --email --email-verified --first-name --last-name --new-password "
                "--new-password-file --expires --guest --bot --job-title --provider-subject",
     .more = "Run it on the server, or use an admin token or an admin's --user, unless the server is open.\n"
             "--new-password sets the new user's password. Without --user, --password does the same. With "
             "--user, --password is the admin's password.\n"
             "If the new user gets no password, the command shows how to create a link for choosing one.",
     .manual =
         "The full name defaults to the first and last name, or is empty. Only an admin can change or "
         "delete an account that has no password. The command fails if the login is taken, whereas "
         "`user import` skips existing users. --group, --guest, --bot, --job-title and --provider-subject "
         "need an admin, and the group must exist.",
     .example = "carol 'Carol Reed' --email carol@example.org --group staff"},
    {"list", "[WORD...]", 0, -1, "list users, or find who has access or is inactive",
     .needs_with = needs_of_list, .run = user_list_run,
     .options = "--app --status --guest --inactive --without",
     .more = "On a terminal, an admin gets a table with the last activity, passwords and second factors. "
             "Otherwise, each line has the UUID, the time of creation, the login and the full name, oldest "
             "first.\n"
             "Each WORD filters by the start of the login or of a word in the full name, ignoring case and "
             "accents. "
             "The other filters need an admin. A user must match all filters.",
     .manual = "With an admin's filter, --json adds `last_active`, `has_password` and `second_factors`.",
     .example = "--without second_factor"},
    {"show", "LOGIN | UUID", 1, 1, "show a user", .needs_with = needs_of_show, .run = user_show_run,
     .options = "--full",
     .more = "Admins also see whether there is a password, and the second factors, last activity, groups, "
             "user rooms, applications and Unix account. Other users see the rooms that they share with the "
             "user. "
             "--json has these details only with --full.",
     .manual = "An argument in the form of a UUID is never taken for a login.", .example = "alice"},
    {"history", "LOGIN | UUID", 1, 1, "show an account's sign-ins and changes, newest first",
     .needs = FOR_OWNER_OR_ADMIN, .run = user_history_run,
     .more = "Except on the server, it needs the user's password, an admin token, or an admin's --user and "
             "--password.",
     .manual = "In the column BY, `user` is anyone who had the account's own credentials.",
     .example = "alice"},
    {"modify", "LOGIN [NEW LOGIN]", 1, 2, "change a user's login, name, password, e-mail, avatar or status",
     .needs_with = needs_of_change, .has_names = true, .section = CLI_SHORT_FORMS, .run = account_modify,
     .long_form = "--modify", .short_form = "-m",
     .more =
         "NEW LOGIN is short for --login. Except on the server, herald user modify needs the user's "
         "password (it prompts if none is "
         "given), an admin token, or an admin's --user and --password. A new password or "
         "--disabled yes signs the user out of Herald. Setting a password, even the same one, also removes "
         "other credentials, which the command lists. Only admins can change the first and last name and the "
         "job title.\n"
         "The short form herald modify needs credentials on the server too, unless it has --data or makes a "
         "change that only admins can make.",
     .manual =
         "Changing the login or the password, or disabling the account, closes the user's stream "
         "connections. An admin's account can be changed by an admin user, but not with an admin token.",
     .example = "bob --name 'Bob Stone'"},
    {"disable", "LOGIN...", 1, -1, "block users, and list the access that Herald cannot end",
     .run = user_disable_run,
     .more = "The accounts and their data stay. Run the command again to see what still remains. If one user "
             "is refused, the others are still disabled.\n" NEEDS_ADMIN,
     .manual = "A UUID can replace a login. Several users get one summary. With --json, each user's line has "
               "the field `access` instead.",
     .example = "dan"},
    {"enable", "LOGIN...", 1, -1, "let disabled users sign in again", .run = user_enable_run,
     .more = NEEDS_ADMIN,
     .manual = "A lapsed user lapses again after the server's `provider_lapse`, unless the user signs in.",
     .example = "dan"},
    {"disconnect", "LOGIN", 1, 1, "end sign-in through the provider, and print a password link",
     .run = user_disconnect_run,
     .more =
         "The user is signed out, and loses app passwords and SSH keys. A disabled or lapsed account stays "
         "disabled, and gets no link.\n" NEEDS_ADMIN,
     .example = "judy"},
    {"delete", "LOGIN", 1, 1, "delete a user account", .needs_with = needs_of_change,
     .section = CLI_SHORT_FORMS, .run = account_delete, .long_form = "--delete", .short_form = "-d",
     .more =
         "Except on the server, herald user delete needs the user's password (it prompts if none is "
         "given), an admin token, or an "
         "admin's --user and --password. The user's messages and files stay; herald user erase removes "
         "them too.\nThe short form herald delete needs credentials on the server too, unless it has --data.",
     .example = "erin"},
    {"erase", "LOGIN | UUID", 1, 1, "delete a user with all messages, reactions, files and names",
     .run = user_erase_run, .options = "--conversations --yes",
     .more =
         "The command shows what it will remove, and asks for a confirmation. Without a terminal, it erases "
         "only "
         "with --yes. Give the UUID to erase a deleted account's data, or to finish an interrupted erasure. "
         "Admins cannot be erased.\n" NEEDS_ADMIN,
     .example = "frank"},
    {"link", "LOGIN", 1, 1, "create a link to set or reset a user's password", .needs = FOR_ADMIN,
     .run = account_link,
     .more = "The link works once and expires in 7 days. Run it on the server, or use an admin token, or an "
             "admin's "
             "--user and --password. An admin token cannot create a link for an admin. --mail sends the link "
             "to the user.",
     .manual = "The link starts with the server's `address` option, or else with the address that the "
               "request was sent to.",
     .example = "bob"},
    {"token", "LOGIN", 1, 1, "create an access token for a user", .needs = FOR_TOKEN, .run = user_token_run,
     .more = "The token is limited to messaging, and cannot send or read direct messages. The command needs "
             "an admin token created with --act-for.",
     .manual = "An admin token with --act-for-everyone also works.",
     .example = "alice --ttl 15m --token-file shop.token"},
    {"import", "FILE | -", 1, 1, "create users from a file", .needs = FOR_ADMIN, .section = CLI_SHORT_FORMS,
     .run = import_run, .appendix = append_columns,
     .more =
         "FILE is a list of users in one of these formats: CSV, xlsx, ods, JSON, LDIF, htpasswd or "
         "Authelia's YAML. Existing users with the same login and name are skipped. To resume an interrupted "
         "import, run the same command again. Except on the server, a large import needs an admin token, "
         "or an "
         "admin's --user and --password.",
     .manual = "See IMPORT FILES. Requests are sent concurrently, and a progress bar appears on a terminal. "
               "If the login already exists, the record is skipped when the name matches and refused when it "
               "differs. Refused lines are reported, and the other lines are still imported.\n\n"
               "The server verifies the password once per `verified_ttl`, not for each record. The "
               "`registers_per_minute` rate limit does not apply to admins.\n\n"
               "Ctrl-C stops sending and waits for pending requests. A second Ctrl-C exits at once.\n\n"
               "To start again from the first line instead of resuming, add --forget. Requests that fail "
               "temporarily or get no response are retried until there has been no progress for --timeout. "
               "The import waits for a rate limit however long that takes. A retry never creates a user "
               "twice. Users who were deleted or renamed since an earlier import are created again.",
     .example = "users.csv --dry-run"},
    {"export", "[FILE.csv | FILE.jsonl]", 0, 1, "write all users to a file", .needs = FOR_ADMIN,
     .section = CLI_SHORT_FORMS, .run = export_run,
     .more =
         "Without a file, JSON Lines goes to standard output. Importing the file on another server with an "
         "admin token recreates the same users. Password hashes are included only with --with-secrets.",
     .manual =
         "The imported users keep their UUIDs, timestamps and order. CSV has the columns `email, "
         "email_verified, disabled, groups, guest, provider_subject, provider_issuer, account_expires_at, "
         "first_name, last_name` and `job_title` if an account "
         "has a value for them. "
         "For admins, --columns can also name `last_active`, `has_password` and `second_factors`, which an "
         "import skips. "
         "The command reports what the file leaves out. The file appears only when it is complete.",
     .example = "all-users.csv"},
    {"export-data", "LOGIN|UUID DIR", 2, 2, "write one user's account, messages and files to a new folder",
     .run = user_data_export_run,
     .more = "The folder gets account.txt, messages.txt, the files, and all records as JSON in data.jsonl. "
             "It includes "
             "both sides of direct conversations. The command reads a temporary backup, so the disk of DIR "
             "needs space "
             "for all of the server's data.\n" NEEDS_ADMIN,
     .manual = "The server's audit log names the user. The scope `backup` is enough for the token. DIR gets "
               "mode 0700, and is removed after a "
               "failure. Files "
               "that are missing on the server cause a warning, and the exit status is still 0.",
     .example = "alice alice-data"},
    {0},
};

const struct cli_row user_command = {
    .name = "user",
    .words = "SUBCOMMAND",
    .does = "add, list, change, delete, import and export users",
    .section = CLI_ADMINISTRATION,
    .needs = FOR_ADMIN,
    .subcommands = subcommands,
    .more = "To rename a user or to change a password, use herald user modify.",
    .manual =
        "A user, which the API calls an identity, has a login that is unique ignoring case, a full name, a "
        "UUID that never changes, and an optional password. The same account is used for messaging.",
};

const struct cli_row create_command = {
    .name = "create",
    .words = "LOGIN [FULL NAME]",
    .least = 1,
    .most = -1,
    .does = "like user add, but the full name defaults to your own",
    .section = CLI_SHORT_FORMS,
    .needs = FOR_ADMIN,
    .sets_password = true,
    .has_names = true,
    .run = account_create,
    .long_form = "--create",
    .short_form = "-c",
    .more = "The full name defaults to the first and last name, or to that of the Unix user who runs the "
            "command.\n"
            "Without --password or --password-file, the account has no password, and only an admin can "
            "change or delete it. The command fails if the login is taken. In a script that may run again, "
            "use herald user import, which skips existing users.",
    .manual = "The command prints the name that it took from the Unix user.",
    .example = "gina 'Gina Park' --password 'correct horse'",
};

const struct cli_row lookup_command = {
    .name = "lookup",
    .words = "LOGIN",
    .least = 1,
    .most = 1,
    .does = "like user show, for a login",
    .section = CLI_SHORT_FORMS,
    .needs = FOR_READER,
    .run = user_show_run,
    .long_form = "--lookup",
    .short_form = "-l",
    .example = "alice",
};

const struct cli_row reverse_lookup_command = {
    .name = "reverse-lookup",
    .words = "UUID",
    .least = 1,
    .most = 1,
    .does = "like user show, for a UUID",
    .section = CLI_SHORT_FORMS,
    .needs = FOR_READER,
    .run = user_show_by_uuid,
    .long_form = "--reverse-lookup",
    .short_form = "-r",
    .example = "7c9e6679-7425-40de-944b-e07fc1f90ae7",
};

const struct cli_row list_command = {
    .name = "list",
    .words = "users | uuids | all [WORD...]",
    .least = 1,
    .most = -1,
    .does = "like user list, and can print only the logins or the UUIDs",
    .section = CLI_SHORT_FORMS,
    .needs = FOR_READER,
    .run = user_list_run,
    .long_form = "--get",
    .short_form = "-g",
    .more =
        "Each WORD filters by the start of the login or of a word in the full name: herald list users car",
    .example = "users",
};
