// The table of subcommands, and lookups in it. See subcommands.h.
#include "cli/subcommands.h"

#include "base/nearest.h"

#include <stdio.h>
#include <string.h>

#define NEEDS_ADMIN "The command needs an admin token, or an admin's --user and --password."
#define NEEDS_OWNER "The command needs the user's password, or an admin's credentials."
#define NEEDS_USER  "The command needs --user, or a user's access token."
#define RUNS_HERE   "Run it on the server's machine, as the server's user or as root."
#define CHANGES_APP "Run it on the server's machine (--data), or with an admin's --user."
#define APP_OPTIONS                                                                                          \
    "--redirect --after-logout --group --everyone --account --public --stream --directory --require-pkce "   \
    "--allow-http --second-factor --forward --allow-origin --display-name --url --scope"

// The rows of a command are adjacent, in the order of its help.
static const struct subcommand subcommands[] = {
    {CLI_group, "list", "[GROUP]", 0, 1, "--online", "list the groups, or the members of a group",
     "Users who are not admins see only their own groups. GROUP can be @general."},
    {CLI_group, "add", "GROUP [LOGIN...]", 1, -1, "", "create a group, or add members",
     "The group is created if it does not exist.\n" NEEDS_ADMIN},
    {CLI_group, "remove", "GROUP LOGIN...", 2, -1, "", "remove members from a group", NEEDS_ADMIN},
    {CLI_group, "rename", "GROUP NAME", 2, 2, "", "rename a group", NEEDS_ADMIN},
    {CLI_group, "delete", "GROUP", 1, 1, "--yes", "delete a group and its room's messages",
     "The members' accounts do not change.\n" NEEDS_ADMIN},
    {CLI_group, "mute", "GROUP LOGIN...", 2, -1, "", "stop members from posting in the room",
     "Muted members still receive messages. GROUP can be @general.\n"
     "The command needs an admin or a moderator of the room."},
    {CLI_group, "unmute", "GROUP LOGIN...", 2, -1, "", "let muted members post again",
     "GROUP can be @general. The command needs an admin or a moderator of the room."},
    {CLI_group, "speakers", "GROUP [OTHER]", 1, 2, "", "show or limit who can post in the room",
     "With OTHER, only members who are also in that group can post. With '', all members can post again.\n"
     "A change needs an admin."},
    {CLI_group, "promote", "GROUP LOGIN...", 2, -1, "", "make members moderators of the room",
     "Moderators can delete messages and mute members. GROUP can be @general.\n" NEEDS_ADMIN},
    {CLI_group, "demote", "GROUP LOGIN...", 2, -1, "", "remove the moderator role from members",
     "GROUP can be @general.\n" NEEDS_ADMIN},
    {CLI_group, "options", "GROUP", 1, 1, "--history --past --max-age --yes",
     "show or change how the room keeps its history", "A change needs an admin."},

    {CLI_mail, "test", "ADDRESS", 1, 1, "", "send a test e-mail",
     "If sending fails, the mail server's error is printed.\n" NEEDS_ADMIN},
    {CLI_mail, "status", "", 0, 0, "", "show the mail queue and its latest error", NEEDS_ADMIN},
    {CLI_mail, "invite", "GROUP", 1, 1, "--unsent", "mail password links to a group's members",
     "Each member who has no password gets a link for choosing one.\n" NEEDS_ADMIN},
    {CLI_mail, "invitations", "", 0, 0, "", "list the waiting and failed invitations", NEEDS_ADMIN},
    {CLI_mail, "verify", "LOGIN [LINK]", 1, 2, "", "verify a user's e-mail address",
     "Without LINK, a link is mailed to the user. Open it, or pass it as LINK with the user's password."},

    {CLI_settings, "get", "KEY", 1, 1, "", "print the value of a setting", ""},
    {CLI_settings, "set", "KEY [VALUE]", 1, 2, "--file --expect --yes", "create or change a setting",
     "A value can have up to 64 KiB. Instead of VALUE, use --file FILE, or - for standard "
     "input.\n" NEEDS_ADMIN},
    {CLI_settings, "delete", "KEY", 1, 1, "--expect --yes", "delete a setting", NEEDS_ADMIN},
    {CLI_settings, "list", "[PREFIX]", 0, 1, "", "list the keys and their versions", ""},
    {CLI_settings, "watch", "[PREFIX]", 0, 1, "", "print changes to settings as they happen",
     "The command reconnects automatically and misses no change. Press Ctrl-C to stop."},

    {CLI_admin, "link", "[LOGIN]", 0, 1, "", "print a link that sets an admin's password",
     "Use it for the first admin, or after a lockout. The link works once. LOGIN defaults to admin.\n"
     "The account is created if needed. An account that this command promotes to admin loses its\n"
     "password and sessions; herald admin add keeps both.\n" RUNS_HERE},
    {CLI_admin, "add", "LOGIN", 1, 1, "", "make a user an admin", RUNS_HERE},
    {CLI_admin, "remove", "LOGIN", 1, 1, "", "remove the admin role from a user",
     "The last admin who has a password cannot be demoted.\n" RUNS_HERE},
    {CLI_admin, "private", "[on|off]", 0, 1, "", "show or change whether the server is private",
     "On a private server, the command also lists self-registered accounts and federated "
     "servers.\n" RUNS_HERE},
    {CLI_admin, "token add", "LABEL", 1, 1, "--scope --act-for --act-for-everyone", "create an admin token",
     "The token is shown only once. Pass it to other commands in HERALD_TOKEN or --token-file.\n"
     "A token without --scope has full rights, even with --act-for.\n" RUNS_HERE},
    {CLI_admin, "token list", "", 0, 0, "", "list the admin tokens", RUNS_HERE},
    {CLI_admin, "token revoke", "ID", 1, 1, "", "revoke an admin token",
     "herald admin token list shows the IDs.\n" RUNS_HERE},

    {CLI_app, "add", "NAME", 1, 1, APP_OPTIONS, "register an application or a protected site",
     "The command needs --group, --everyone or --account. A client secret is printed only "
     "once.\n" CHANGES_APP},
    {CLI_app, "list", "", 0, 0, "", "list the applications", ""},
    {CLI_app, "show", "NAME", 1, 1, "--proxy", "show an application's configuration",
     "With --proxy, the command prints a reverse proxy's configuration for the site of --forward."},
    {CLI_app, "modify", "NAME", 1, 1, APP_OPTIONS " --unset", "change an application",
     "Only the given options change. Each given list replaces the previous list.\n" CHANGES_APP},
    {CLI_app, "secret", "NAME", 1, 1, "", "replace an application's client secret",
     "The new secret is shown only once.\n" CHANGES_APP},
    {CLI_app, "delete", "NAME", 1, 1, "", "delete an application", CHANGES_APP},
    {CLI_app, "claim add", "APP CLAIM [VALUE]", 2, 3, "--from --group",
     "add a claim to an application's tokens",
     "VALUE is JSON, such as '[\"admin\"]' or '\"admin\"'. Instead of VALUE, use --from.\n"
     "Matching arrays are merged. For other values, the first matching rule wins.\n" CHANGES_APP},
    {CLI_app, "claim list", "APP", 1, 1, "", "list an application's claim rules", ""},
    {CLI_app, "claim remove", "APP CLAIM", 2, 2, "--group", "remove the rules for a claim",
     "With --group, only the rules for that group are removed.\n" CHANGES_APP},
    {CLI_app, "rotate-key", "", 0, 0, "--now", "replace the key that signs tokens",
     "The new key starts signing after two days. The old key is withdrawn 30 days later.\n" CHANGES_APP},
    {CLI_app, "release", "LOGIN", 1, 1, "", "free the login of a renamed or deleted user",
     "Such a login is reserved because applications may identify the user by it.\n" CHANGES_APP},

    {CLI_credential, "list", "LOGIN", 1, 1, "", "list a user's second factors and app passwords",
     NEEDS_OWNER},
    {CLI_credential, "add", "LOGIN LABEL", 2, 2, "--short", "create an app password",
     "It is shown only once, and works for messaging, HTTP Basic and LDAP. Only the user can create it."},
    {CLI_credential, "remove", "LOGIN ID", 2, 2, "", "remove a second factor or an app password",
     "herald credential list shows the IDs.\n" NEEDS_OWNER},
    {CLI_credential, "reset", "LOGIN", 1, 1, "", "remove all of a user's second factors",
     "This removes the authenticator app, the recovery codes and the passkeys.\n" NEEDS_OWNER},
    {CLI_credential, "totp", "LOGIN", 1, 1, "", "set up an authenticator app",
     "The command shows a QR code, asks for the app's code, and prints ten recovery codes.\n"
     "Only the user can run it."},
    {CLI_credential, "recovery-codes", "LOGIN", 1, 1, "", "replace a user's recovery codes",
     "Only the user can run this command."},

    {CLI_webhook, "add", "NAME", 1, 1, "--to --as --url --accounts",
     "add a webhook, and print its URL or secret once",
     "  herald webhook add alerts --to ops --as monitoring    incoming: prints the URL\n"
     "  herald webhook add log --to ops --url URL             outgoing: prints the signing secret\n"
     "  herald webhook add sync --accounts --url URL          outgoing, for account events\n\n" NEEDS_ADMIN},
    {CLI_webhook, "list", "", 0, 0, "", "list the webhooks and their errors", NEEDS_ADMIN},
    {CLI_webhook, "resume", "NAME", 1, 1, "", "resume a paused webhook", NEEDS_ADMIN},
    {CLI_webhook, "delete", "NAME", 1, 1, "", "delete a webhook",
     "Its bot and the messages that it posted remain.\n" NEEDS_ADMIN},

    {CLI_cluster, "status", "", 0, 0, "", "show the nodes, the coordinator and any lag", ""},
    {CLI_cluster, "events", "", 0, 0, "", "print cluster events as they happen", "Press Ctrl-C to stop."},
    {CLI_cluster, "token", "", 0, 0, "--data", "print a token that lets one node join",
     "Pass the token to heraldd --join-file within an hour. The command needs an admin's --user, or\n"
     "--data on a node's machine. An admin token works only while no application exists."},
    {CLI_cluster, "remove", "NODE", 1, 1, "", "remove a node from the cluster",
     "The node keeps its copy of the database and stops.\n" NEEDS_ADMIN},
    {CLI_cluster, "transfer", "NODE", 1, 1, "", "make another node the coordinator",
     "The command waits for the handover.\n" NEEDS_ADMIN},
    {CLI_cluster, "leave", "", 0, 0, "", "remove the node that receives the request",
     "The node keeps its copy of the database and stops.\n" NEEDS_ADMIN},
    {CLI_cluster, "recover", "", 0, 0, "--data --yes", "restart the cluster after quorum is lost for good",
     "Run it on a surviving node. Without --yes, it only shows which changes may be lost.\n"
     "With --yes, it restarts the cluster from this node's data."},
    {CLI_cluster, "conflicts", "", 0, 0, "--data", "list a node's changes that the cluster lacks",
     "Run it on a node that rejoined after the cluster continued without it."},

    {CLI_room, "create", "NAME", 1, 1, "--private", "create a room, and become its moderator",
     "Every user can find and join the room, unless it is private.\n" NEEDS_USER},
    {CLI_room, "list", "", 0, 0, "", "list the open rooms and your private rooms",
     "An admin sees all private rooms.\n" NEEDS_USER},
    {CLI_room, "join", "NAME", 1, 1, "", "join an open room",
     "An admin can also join a private room.\n" NEEDS_USER},
    {CLI_room, "leave", "NAME", 1, 1, "", "leave a room",
     "To return to a private room, a member must add you again.\n" NEEDS_USER},
    {CLI_room, "add", "NAME LOGIN", 2, 2, "", "add a user to a room",
     "The command needs a member of the room or an admin. NAME can also be the room's UUID."},

    {CLI_message, "edit", "ID TEXT...", 2, -1, "", "edit a stored room message",
     "herald history shows the IDs. Only the author can edit, with --user or an access token."},
    {CLI_message, "delete", "ID...", 1, -1, "", "delete stored room messages",
     "herald history shows the IDs. The author, a moderator of the room or an admin can delete."},
    {CLI_message, "purge", "", 0, 0, "--by --to --yes", "delete all messages of a user or a room",
     "Give --by, --to, or both for that user's messages in that room.\n" NEEDS_ADMIN},

    {CLI_file, "get", "ID PATH", 2, 2, "--force", "download a file",
     "herald history shows the IDs. PATH appears when the file is complete, and - is standard output.\n"
     "The download resumes after interruptions, until --timeout (2m) passes without progress.\n" NEEDS_USER},
    {CLI_file, "list", "", 0, 0, "", "list your files, largest first, and your quota", NEEDS_USER},
    {CLI_file, "delete", "ID", 1, 1, "", "delete one of your files", "Its message remains.\n" NEEDS_USER},
    {CLI_file, "usage", "", 0, 0, "", "show the space that each user's files take", NEEDS_ADMIN},
    {CLI_file, "purge", "LOGIN", 1, 1, "--yes", "delete all files of a user",
     "The messages remain. For a deleted user, give the UUID from herald file usage.\n" NEEDS_ADMIN},
    {CLI_file, "logo", "PATH", 1, 1, "", "set the logo of the sign-in page",
     "PATH is a PNG, JPEG, GIF or WebP image of at most 64 KiB, or '' for none.\n" NEEDS_ADMIN},
};

const struct subcommand *subcommand_next(enum cli_command command, const struct subcommand *previous) {
    const struct subcommand *end = subcommands + sizeof subcommands / sizeof *subcommands;
    for (const struct subcommand *row = previous ? previous + 1 : subcommands; row < end; row++)
        if (row->command == command) return row;
    return NULL;
}

size_t subcommand_length(const struct subcommand *subcommand) {
    return strchr(subcommand->name, ' ') ? 2 : 1;
}

bool subcommand_is(const struct subcommand *subcommand, const char *name) {
    return strcmp(subcommand->name, name) == 0;
}

void subcommand_full_name(enum cli_command command, const struct subcommand *subcommand,
                          char name[SUBCOMMAND_NAME_SIZE]) {
    (void)snprintf(name, SUBCOMMAND_NAME_SIZE, "%s%s%s", cli_command(command)->name, subcommand ? " " : "",
                   subcommand ? subcommand->name : "");
}

// Returns the second word of a two-word name that starts with `first`, or NULL.
static const char *name_after(const struct subcommand *subcommand, const char *first) {
    size_t len = strlen(first);
    bool starts = strncmp(subcommand->name, first, len) == 0 && subcommand->name[len] == ' ';
    return starts ? subcommand->name + len + 1 : NULL;
}

const struct subcommand *subcommand_find(enum cli_command command, char *const *words, size_t count) {
    for (const struct subcommand *row = NULL; count > 0 && (row = subcommand_next(command, row));) {
        const char *second = name_after(row, words[0]);
        if (subcommand_length(row) == 1 && subcommand_is(row, words[0])) return row;
        if (second && count > 1 && strcmp(second, words[1]) == 0) return row;
    }
    return NULL;
}

bool subcommand_owns(const struct subcommand *subcommand, enum cli_option option) {
    const char *form = cli_option(option)->long_form;
    return form && cli_accepts(subcommand->command, option) && text_has(subcommand->options, str_of(form));
}

bool subcommand_uses(const struct subcommand *subcommand, enum cli_option option) {
    if (subcommand_owns(subcommand, option)) return true;
    for (const struct subcommand *row = NULL; (row = subcommand_next(subcommand->command, row));)
        if (subcommand_owns(row, option)) return false;
    return cli_accepts(subcommand->command, option);
}

bool subcommand_accepts(enum cli_command command, const struct subcommand *subcommand,
                        enum cli_option option) {
    if (!cli_accepts(command, option)) return false;
    // Released versions accept these options with more subcommands than use them, so scripts may pass them.
    return !subcommand || subcommand_uses(subcommand, option) ||
           (option == CLI_OPTION_yes && command == CLI_cluster) || option == CLI_OPTION_node_data ||
           (option == CLI_OPTION_value_file && subcommand_is(subcommand, "delete"));
}

int subcommand_refuse(enum cli_command command, char *const *words, size_t count, struct err *err) {
    const struct subcommand *row = NULL, *meant = NULL;
    const char *name = cli_command(command)->name;
    const char *first = NULL; // the first argument, if it correctly begins a two-word name
    char names[160] = "";
    while (count > 0 && (row = subcommand_next(command, row)))
        if (name_after(row, words[0])) first = words[0];
    size_t correct = first ? 1 : 0, len = 0;
    const char *typed = count > correct ? words[correct] : NULL;
    struct nearest nearest = nearest_to(str_of(typed ? typed : ""));
    while ((row = subcommand_next(command, row)) && len < sizeof names) {
        const char *rest = first ? name_after(row, first) : row->name;
        if (!rest) continue;
        len += (size_t)snprintf(names + len, sizeof names - len, "%s%s", len > 0 ? ", " : "", row->name);
        if (typed && nearest_offer(&nearest, rest)) meant = row;
    }
    if (meant)
        return err_set(err, ERR_INVALID, "%s: unknown subcommand; did you mean herald %s %s%s%s?", name, name,
                       meant->name, meant->words[0] ? " " : "", meant->words);
    return err_set(err, ERR_INVALID, "%s: %s subcommand; use one of %s; see herald %s --help", name,
                   typed ? "unknown" : "missing", names, name);
}
