// Every option of `herald`, once. See cli/commands.h.
#pragma once

#include "cli/commands.h"

// name, long form, short form, word for its value, whether it has one (NONE, ONE, or MAYBE: not when another
// option or nothing follows), for which commands, help. Two options may have a form in common when no command
// has both.
#define CLI_OPTIONS(X)                                                                                       \
    X(server, "--server", NULL, "SERVER", ONE, CLI_IN_STREAM,                                                \
      "URL or HOST:PORT of the stream; repeat it or use commas")                                             \
    X(url, "--server", "-s", "SERVER", ONE, CLI_IN_HTTP,                                                     \
      "URL or HOST:PORT of the HTTP API; repeat it or use commas")                                           \
    X(numport, "--numport", "-n", "PORT", ONE, CLI_IN_HTTP, "port for a --server that has none (3781)")      \
    X(stream_port, "--numport", NULL, "PORT", ONE, CLI_IN_STREAM,                                            \
      "port for a --server that has none (3780)")                                                            \
    X(ca, "--ca", NULL, "FILE", ONE, CLI_IN_HTTP,                                                            \
      "CA certificates (PEM); without it, unknown keys are trusted on first use")                            \
    X(fingerprint, "--tls-fingerprint", NULL, "SHA256:...", ONE, CLI_IN_HTTP | CLI_IN_STREAM,                \
      "use TLS and require this server key, as printed by heraldd")                                          \
    X(discover, "--discover", NULL, NULL, NONE, CLI_IN_HTTP | CLI_IN_SESSION,                                \
      "find a cluster on this network; first use needs --tls-fingerprint")                                   \
    X(remote_host, NULL, "-rh", "HOST", ONE, CLI_IN_STREAM, "server host (localhost)")                       \
    X(remote_port, NULL, "-rp", "PORT", ONE, CLI_IN_STREAM, "server port (3780)")                            \
    X(tls, "--tls", NULL, NULL, NONE, CLI_IN_HTTP | CLI_IN_STREAM,                                           \
      "use TLS; an unknown server's key is trusted on first use")                                            \
    X(plaintext, "--plaintext", NULL, NULL, NONE, CLI_IN_HTTP | CLI_IN_STREAM,                               \
      "connect to another machine without TLS, which exposes passwords")                                     \
    X(authority, "--ca", NULL, "FILE", ONE, CLI_IN_STREAM, "use TLS and trust these CA certificates (PEM)")  \
    X(user, "--user", "-u", "USER", ONE, CLI_IN_STREAM, "user to log in as, instead of the saved login")     \
    X(asker, "--user", "-u", "LOGIN", ONE, CLI_IN_ASKING, "user to authenticate as, such as an admin")       \
    X(password, "--password", "-p", "[PASSWORD]", MAYBE, CLI_IN_HTTP,                                        \
      "omit the value to be prompted; - reads a line of standard input")                                     \
    X(stream_password, "--password", NULL, "[PASSWORD]", MAYBE, CLI_IN_SESSION,                              \
      "omit the value to be prompted; - reads a line of standard input")                                     \
    X(password_file, "--password-file", NULL, "FILE", ONE, CLI_IN_HTTP | CLI_IN_SESSION,                     \
      "read the password from FILE, which must have mode 0600")                                              \
    X(secret, "--secret", "-s", "[PASSWORD]", MAYBE, CLI_IN_SESSION,                                         \
      "the same as --password; but -s URL names the server")                                                 \
    X(http_secret, "--secret", NULL, "[PASSWORD]", MAYBE, CLI_IN_HTTP, "the same as --password")             \
    X(secret_file, "--secret-file", NULL, "FILE", ONE, CLI_IN_HTTP | CLI_IN_SESSION,                         \
      "the same as --password-file")                                                                         \
    X(code, "--code", NULL, "[CODE]", MAYBE, CLI_IN_ASKING,                                                  \
      "code from an authenticator app, or a recovery code; as with --password")                              \
    X(login, "--login", NULL, "NEW", ONE, CLI_IN(modify), "the new login")                                   \
    X(name, "--name", NULL, "NAME", ONE, CLI_IN_EDITING, "the full name")                                    \
    X(first_name, "--first-name", NULL, "NAME", ONE, CLI_IN_EDITING, "the first name; '' for none")          \
    X(last_name, "--last-name", NULL, "NAME", ONE, CLI_IN_EDITING, "the last name; '' for none")             \
    X(email, "--email", NULL, "ADDRESS", ONE, CLI_IN_EDITING, "the e-mail address; '' for none")             \
    X(email_verified, "--email-verified", NULL, "yes|no", ONE, CLI_IN_EDITING | CLI_IN(import),              \
      "whether the e-mail address is known to be the user's")                                                \
    X(disabled, "--disabled", NULL, "yes|no", ONE, CLI_IN(modify), "disable or enable the account")          \
    X(is_admin, "--admin", NULL, "yes|no", ONE, CLI_IN(modify), "grant or revoke the admin role")            \
    X(is_guest, "--guest", NULL, "yes|no", ONE, CLI_IN(modify), "make the user a guest, or a full user")     \
    X(new_password, "--new-password", NULL, "[PASSWORD]", MAYBE, CLI_IN(user) | CLI_IN(modify),              \
      "the new password; omit the value or use -, as with --password")                                       \
    X(new_password_file, "--new-password-file", NULL, "FILE", ONE, CLI_IN(user) | CLI_IN(modify),            \
      "read the new password from FILE, which must have mode 0600")                                          \
    X(token_file, "--token-file", NULL, "FILE", ONE,                                                         \
      CLI_IN_HTTP | CLI_IN(post) | CLI_IN(follow) | CLI_IN(chat),                                            \
      "read an admin or access token from FILE, which must have mode 0600")                                  \
    X(data, "--data", NULL, "DIR", ONE, CLI_IN_ALL, "the server's data directory")                           \
    X(yes, "--yes", "-y", NULL, NONE, CLI_IN_ALL & ~CLI_IN(import),                                          \
      "proceed without asking for confirmation")                                                             \
    X(save, "--save", NULL, NULL, NONE, CLI_IN(register) | CLI_IN(login) | CLI_IN(course),                   \
      "save the password in ~/.config/herald/secrets")                                                       \
    X(timeout, "--timeout", NULL, "TIME", ONE, CLI_IN_SESSION,                                               \
      "how long to retry connecting, such as 30s; default: one try per server")                              \
    X(once, "--once", NULL, NULL, NONE, CLI_IN(mirror), "update the files once and exit")                    \
    X(both_ways, "--both-ways", NULL, NULL, NONE, CLI_IN(mirror), "also upload edits made in DIR/settings")  \
    X(exec, "--exec", NULL, "COMMAND", ONE, CLI_IN(mirror), "run this shell command after files change")     \
    X(with_key, "--with-key", NULL, NULL, NONE, CLI_IN(backup),                                              \
      "include the TLS key that the server generated")                                                       \
    X(without_files, "--without-files", NULL, NULL, NONE, CLI_IN(backup) | CLI_IN(restore),                  \
      "leave out the uploaded files")                                                                        \
    X(exact, "--exact", NULL, NULL, NONE, CLI_IN(restore), "also give back the access that has ended since") \
    X(deadline, "--timeout", NULL, "TIME", ONE, CLI_IN(backup),                                              \
      "time limit, such as 1h; the default is no limit")                                                     \
    X(wait, "--timeout", NULL, "TIME", ONE, CLI_IN(apply),                                                   \
      "how long to wait for the server and for quorum (60s)")                                                \
    X(patience, "--timeout", NULL, "TIME", ONE,                                                              \
      CLI_IN_ROLL & ~(CLI_IN(backup) | CLI_IN(apply) | CLI_IN_OFFLINE),                                      \
      "total time limit, such as 1m (15s; import: 30s without progress)")                                    \
    X(forget, "--forget", NULL, NULL, NONE, CLI_IN_HTTP,                                                     \
      "forget the last seen revision; use after the servers' data was replaced")                             \
    X(json, "--json", NULL, NULL, NONE, CLI_IN_ALL & ~(CLI_IN(top) | CLI_IN(chat) | CLI_IN(mirror)),         \
      "print one JSON object per line")                                                                      \
    X(format, "--format", NULL, "csv|jsonl", ONE, CLI_IN(import) | CLI_IN(export),                           \
      "file format (import: also ldif, yaml); default: from the file extension")                             \
    X(encoding, "--encoding", NULL, "NAME", ONE, CLI_IN(import),                                             \
      "character encoding, such as windows-1252; the default is UTF-8")                                      \
    X(columns, "--columns", NULL, "LIST", ONE, CLI_IN(import),                                               \
      "map fields to columns, such as login=Email,name='Full name'")                                         \
    X(table, "--columns", NULL, "LIST", ONE, CLI_IN(export),                                                 \
      "CSV columns to write, such as login,email,groups")                                                    \
    X(dry_run, "--dry-run", NULL, NULL, NONE, CLI_IN(import) | CLI_IN(apply),                                \
      "show what would change without changing anything")                                                    \
    X(update, "--update", NULL, NULL, NONE, CLI_IN(import),                                                  \
      "also update existing users: groups, status and empty fields")                                         \
    X(replace_groups, "--replace-groups", NULL, NULL, NONE, CLI_IN(import),                                  \
      "--update, and remove listed users from groups not on their line")                                     \
    X(allow_self_registered, "--allow-self-registered", NULL, NULL, NONE, CLI_IN(import) | CLI_IN(apply),    \
      "let self-registered accounts gain access")                                                            \
    X(disable_missing, "--disable-missing", NULL, NULL, NONE, CLI_IN(import),                                \
      "list users who are not in the file; with --yes, disable them")                                        \
    X(sure, "--yes", "-y", NULL, NONE, CLI_IN(import), "confirm --disable-missing")                          \
    X(passwords, "--passwords", NULL, "LIST.csv", ONE, CLI_IN(import),                                       \
      "generate passwords for new accounts and write them to this file")                                     \
    X(with_secrets, "--with-secrets", NULL, NULL, NONE, CLI_IN(export),                                      \
      "include password hashes; only for admins")                                                            \
    X(with_settings, "--settings", NULL, NULL, NONE, CLI_IN(export),                                         \
      "also settings, mutes, speakers and empty groups; JSON Lines only")                                    \
    X(file, "--file", NULL, "FILE", ONE, CLI_IN(post), "post the JSON message in FILE")                      \
    X(value_file, "--file", NULL, "FILE", ONE, CLI_IN(settings), "read the value from FILE")                 \
    X(expect, "--expect", NULL, "VERSION", ONE, CLI_IN(settings),                                            \
      "require this version; 0 means the key must not exist")                                                \
    X(raw, "--raw", NULL, NULL, NONE, CLI_IN(post),                                                          \
      "accept only JSON objects; stop at the first other line")                                              \
    X(to, "--to", NULL, "GROUP", ONE, CLI_IN(post) | CLI_IN(follow) | CLI_IN(chat),                          \
      "only this room: a group's, @general, or a user room (@NAME, '#NAME')")                                \
    X(stored_to, "--to", NULL, "GROUP", ONE, CLI_IN(rooms) | CLI_IN(history) | CLI_IN(message),              \
      "this room: a group's, @general, or a user room (@NAME, '#NAME')")                                     \
    X(with, "--with", NULL, "LOGIN", ONE, CLI_IN(post) | CLI_IN(follow) | CLI_IN(chat) | CLI_IN(history),    \
      "use only the direct conversation with this user")                                                     \
    X(count, "--count", "-n", "N", ONE, CLI_IN(follow), "exit after N messages")                             \
    X(since, "--since", NULL, "TIME", ONE, CLI_IN(follow) | CLI_IN(chat),                                    \
      "first replay since 5m ago, a date, a time, a message ID, a cursor or start")                          \
    X(cursor_file, "--cursor-file", NULL, "FILE", ONE, CLI_IN(follow) | CLI_IN(chat),                        \
      "save the position in FILE and resume from it on the next run")                                        \
    /* args.listed collects the options from `redirect` to `ttl`. */                                         \
    X(redirect, "--redirect", NULL, "URI", ONE, CLI_IN(app), "where sign-in may return to; repeatable")      \
    X(after_logout, "--after-logout", NULL, "URI", ONE, CLI_IN(app),                                         \
      "where sign-out may return to; repeatable")                                                            \
    X(backchannel_logout, "--backchannel-logout", NULL, "URL", ONE, CLI_IN(app),                             \
      "where Herald reports that a session has ended")                                                       \
    X(forward, "--forward", NULL, "URL", ONE, CLI_IN(app), "protect this site with forward authentication")  \
    X(allow_origin, "--allow-origin", NULL, "URL", ONE, CLI_IN(app),                                         \
      "let this origin post to the protected site; repeatable")                                              \
    X(app_passwords, "--app-passwords", NULL, NULL, NONE, CLI_IN(app),                                       \
      "let programs open the protected site with app passwords")                                             \
    X(proxy, "--proxy", NULL, "PROXY", ONE, CLI_IN(app),                                                     \
      "print the configuration for nginx, caddy or traefik")                                                 \
    X(sssd, "--sssd", NULL, NULL, NONE, CLI_IN(app), "print the setup script for a Linux host")              \
    X(display_name, "--display-name", NULL, "TEXT", ONE, CLI_IN(app), "the name that users see")             \
    X(app_url, "--url", NULL, "URL", ONE, CLI_IN(app), "where users open the application")                   \
    X(app_scope, "--scope", NULL, "SCOPE", ONE, CLI_IN(app),                                                 \
      "always grant profile, email or groups; repeat it, or use commas or spaces")                           \
    X(claim_from, "--from", NULL, "SOURCE", ONE, CLI_IN(app), "use the user's login, name, email or groups") \
    X(groups_from_rules, "--groups-from-rules", NULL, NULL, NONE, CLI_IN(app),                               \
      "send only the groups that claim rules give")                                                          \
    X(app_group, "--group", NULL, "GROUP", ONE, CLI_IN(app),                                                 \
      "admit the members of GROUP (repeatable), or limit a claim rule to them")                              \
    X(everyone, "--everyone", NULL, NULL, NONE, CLI_IN(app), "admit all users except guests")                \
    X(app_account, "--account", NULL, "LOGIN", ONE, CLI_IN(app), "act as this user with client_credentials") \
    X(public_client, "--public", NULL, NULL, NONE, CLI_IN(app),                                              \
      "a browser or mobile client without a secret")                                                         \
    X(stream, "--stream", NULL, NULL, NONE, CLI_IN(app), "let its access tokens use the messaging API")      \
    X(app_room, "--room", NULL, "ROOM", ONE, CLI_IN(app), "limit --stream to ROOM (repeatable)")             \
    X(app_all_rooms, "--all-rooms", NULL, NULL, NONE, CLI_IN(app),                                           \
      "let --stream use all rooms and direct messages")                                                      \
    X(directory, "--directory", NULL, NULL, NONE, CLI_IN(app), "let it bind to the LDAP server")             \
    X(app_unix, "--unix", NULL, NULL, NONE, CLI_IN(app), "let Linux hosts read the Unix accounts")           \
    X(require_pkce, "--require-pkce", NULL, NULL, NONE, CLI_IN(app),                                         \
      "require PKCE although it has a secret")                                                               \
    X(allow_http, "--allow-http", NULL, NULL, NONE, CLI_IN(app), "allow http URIs beyond loopback")          \
    X(second_factor, "--second-factor", NULL, NULL, NONE, CLI_IN(app), "refuse password-only sessions")      \
    X(client_secret_file, "--client-secret-file", NULL, "FILE", ONE, CLI_IN(app),                            \
      "keep the existing client secret that is in FILE")                                                     \
    X(unset, "--unset", NULL, "OPTION", ONE, CLI_IN(app), "turn an option off, such as everyone")            \
    X(now, "--now", NULL, NULL, NONE, CLI_IN(app), "withdraw the old keys at once, after a leak")            \
    X(scope, "--scope", NULL, "SCOPE", ONE, CLI_IN(admin),                                                   \
      "allow backup, metrics, act-as or all; repeat it or use commas")                                       \
    X(act_for, "--act-for", NULL, "GROUP", ONE, CLI_IN(admin), "only act for the members of GROUP")          \
    X(act_for_everyone, "--act-for-everyone", NULL, NULL, NONE, CLI_IN(admin),                               \
      "only act for all users except admins")                                                                \
    X(short_password, "--short", NULL, NULL, NONE, CLI_IN(credential),                                       \
      "16 characters that are easy to type, such as on a television")                                        \
    X(password_app, "--app", NULL, "SITE", ONE, CLI_IN(credential),                                          \
      "make it work only at this protected site or --unix application")                                      \
    X(ssh_key, "--ssh-key", NULL, "FILE", ONE, CLI_IN(credential),                                           \
      "add the public key in FILE; - is standard input")                                                     \
    X(remove_ssh_keys, "--remove-ssh-keys", NULL, NULL, NONE, CLI_IN(modify),                                \
      "with your own --new-password, also remove your SSH keys")                                             \
    X(whole, "--whole", NULL, NULL, NONE, CLI_IN(post), "post all of standard input as one message")         \
    X(ids, "--ids", NULL, NULL, NONE, CLI_IN(follow), "also print the ID of each message")                   \
    X(all_rooms, "--all-rooms", NULL, NULL, NONE, CLI_IN(follow),                                            \
      "also print the messages of all your rooms")                                                           \
    X(key, "--key", NULL, "KEY", ONE, CLI_IN(post),                                                          \
      "store the message only once for this key, and print its ID")                                          \
    X(as, "--as", NULL, "LOGIN", ONE, CLI_IN(post),                                                          \
      "post for this user, with an admin token that has --act-for")                                          \
    X(attach, "--attach", NULL, "PATH", ONE, CLI_IN(post), "attach this file; repeat it for up to 20 files") \
    X(force, "--force", NULL, NULL, NONE, CLI_IN(file), "replace PATH if it exists")                         \
    X(avatar, "--avatar", NULL, "PATH", ONE, CLI_IN(modify), "a picture of at most 64 KiB; '' for none")     \
    X(thread, "--thread", NULL, "ID", ONE, CLI_IN(post) | CLI_IN(history), "use the thread of this message") \
    X(in_room, "--in-room", NULL, NULL, NONE, CLI_IN(post), "also send the reply to the room")               \
    X(search, "--search", NULL, "WORDS", ONE, CLI_IN(history),                                               \
      "only messages that match all of these words and filters")                                             \
    X(before, "--before", NULL, "ID", ONE, CLI_IN(history), "only messages older than this one")             \
    X(after, "--after", NULL, "ID", ONE, CLI_IN(history),                                                    \
      "read forwards from this message; 0 is the beginning")                                                 \
    X(limit, "--limit", NULL, "N", ONE, CLI_IN(history), "print at most N messages")                         \
    X(unread, "--unread", NULL, NULL, NONE, CLI_IN(history), "read forwards from the first unread message")  \
    X(mark_read, "--mark-read", NULL, NULL, NONE, CLI_IN(history),                                           \
      "mark the room as read up to the last printed message")                                                \
    X(by, "--by", NULL, "LOGIN", ONE, CLI_IN(message) | CLI_IN(history), "the author's login or UUID")       \
    X(open_team, "--open", NULL, "TEAM", ONE, CLI_IN(message),                                               \
      "let every user join this team's public channels; repeatable")                                         \
    X(conversations, "--conversations", NULL, NULL, NONE, CLI_IN(user),                                      \
      "also erase the direct messages that the user received")                                               \
    X(private_room, "--private", NULL, NULL, NONE, CLI_IN(room), "only members can see the room")            \
    X(temporary, "--temporary", NULL, NULL, NONE, CLI_IN(room), "its moderators can delete the room")        \
    X(online, "--online", NULL, NULL, NONE, CLI_IN(group), "only the members who are online")                \
    X(keep_history, "--history", NULL, "yes|no", ONE, CLI_IN(group),                                         \
      "store messages, or only deliver them live")                                                           \
    X(past, "--past", NULL, "joined|all", ONE, CLI_IN(group),                                                \
      "whether members see messages from before they joined")                                                \
    X(max_age, "--max-age", NULL, "TIME", ONE, CLI_IN(group),                                                \
      "delete messages after TIME, such as 90d, or default")                                                 \
    X(notify, "--notify", NULL, "all|mentions|none", ONE, CLI_IN(group), "the default notification level")   \
    X(group_room, "--room", NULL, "ROOM", ONE, CLI_IN(group),                                                \
      "an open user room that members join (repeatable)")                                                    \
    X(no_rooms, "--no-rooms", NULL, NULL, NONE, CLI_IN(group), "members join no user room")                  \
    X(mail, "--mail", NULL, NULL, NONE, CLI_IN(link), "send the link to the user's e-mail address")          \
    X(unsent, "--unsent", NULL, NULL, NONE, CLI_IN(mail), "skip members who have a valid invitation")        \
    X(webhook_to, "--to", NULL, "ROOM", ONE, CLI_IN(webhook),                                                \
      "a group, @general, or a user room (@NAME, '#NAME')")                                                  \
    X(webhook_as, "--as", NULL, "LOGIN", ONE, CLI_IN(webhook),                                               \
      "post as this bot, which is created if necessary")                                                     \
    X(webhook_url, "--url", NULL, "URL", ONE, CLI_IN(webhook), "send events to this URL")                    \
    X(webhook_accounts, "--accounts", NULL, NULL, NONE, CLI_IN(webhook),                                     \
      "send account events instead of a room's messages")                                                    \
    X(signup_group, "--group", NULL, "NAME", ONE, CLI_IN(signup),                                            \
      "new accounts join this group; repeatable")                                                            \
    X(signup_guest, "--guest", NULL, NULL, NONE, CLI_IN(signup), "new accounts are guests")                  \
    X(signup_room, "--room", NULL, "ROOM", ONE, CLI_IN(signup),                                              \
      "the guests join this user room; repeatable")                                                          \
    X(signup_uses, "--uses", NULL, "N", ONE, CLI_IN(signup), "how many users can sign up (1)")               \
    X(signup_expires, "--expires", NULL, "TIME", ONE, CLI_IN(signup),                                        \
      "a duration, a date or a time, at most 365d ahead (7d)")                                               \
    X(signup_approve, "--approve", NULL, "yes|no", ONE, CLI_IN(signup),                                      \
      "an admin approves each user (yes while an application exists)")                                       \
    X(unix_group, "--group", NULL, "NAME", ONE, CLI_IN(unix), "act on this group instead of a user")         \
    X(unix_name, "--name", NULL, "NAME", ONE, CLI_IN(unix), "the Unix name (the login, or herald-GROUP)")    \
    X(unix_id, "--id", NULL, "N", ONE, CLI_IN(unix), "the UID and GID (the next from 20000)")                \
    X(unix_home, "--home", NULL, "DIR", ONE, CLI_IN(unix), "the home directory (/home/NAME)")                \
    X(unix_shell, "--shell", NULL, "PATH", ONE, CLI_IN(unix), "the login shell (/bin/bash)")                 \
    X(expires, "--expires", NULL, "WHEN", ONE, CLI_IN(user) | CLI_IN(modify) | CLI_IN(admin),                \
      "a date (2027-07-31), a time, a duration (30d, 12h) or never")                                         \
    X(bot, "--bot", NULL, NULL, NONE, CLI_IN(user), "the account is a program, and the chat labels it so")   \
    X(guest, "--guest", NULL, NULL, NONE, CLI_IN(user), "create a guest, or list only the guests")           \
    X(job_title, "--job-title", NULL, "TEXT", ONE, CLI_IN(user) | CLI_IN(modify),                            \
      "the job title that the chat shows; '' for none")                                                      \
    X(provider_subject, "--provider-subject", NULL, "ID", ONE, CLI_IN(user) | CLI_IN(modify),                \
      "connect the account to this user of the identity provider")                                           \
    X(user_group, "--group", NULL, "NAME", ONE, CLI_IN(user), "add the user to this group; repeatable")      \
    X(user_app, "--app", NULL, "NAME", ONE, CLI_IN(user), "only users who can open this application")        \
    X(full, "--full", NULL, NULL, NONE, CLI_IN(user), "with --json, add the details that only admins see")   \
    X(user_status, "--status", NULL, "STATUS", ONE, CLI_IN(user),                                            \
      "enabled, disabled, lapsed, connected or unconnected")                                                 \
    X(inactive, "--inactive", NULL, "DAYS", ONE, CLI_IN(user),                                               \
      "only users inactive for longer, such as 90d")                                                         \
    X(without, "--without", NULL, "WHAT", ONE, CLI_IN(user),                                                 \
      "only users without password, second_factor or activity; repeatable")                                  \
    X(ttl, "--ttl", NULL, "TIME", ONE, CLI_IN(token), "the token's lifetime, at most 24h (1h)")              \
    X(help, "--help", "-h", NULL, NONE, CLI_IN_ALL, "print this help, or a command's help after its name")   \
    X(version, "--version", NULL, NULL, NONE, CLI_IN_ALL, "print the version")

enum cli_option {
#define CLI_OPTION_ENUM(name, long_form, short_form, word, value, commands, help) CLI_OPTION_##name,
    CLI_OPTIONS(CLI_OPTION_ENUM)
#undef CLI_OPTION_ENUM
        CLI_OPTION_COUNT
};

enum cli_value { CLI_VALUE_NONE, CLI_VALUE_ONE, CLI_VALUE_MAYBE };

struct cli_option_row {
    const char *long_form, *short_form, *word;
    enum cli_value value;
    const char *help;
};

const struct cli_option_row *cli_option(enum cli_option option);
bool cli_accepts(enum cli_command command, enum cli_option option);
