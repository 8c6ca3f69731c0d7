// The details that herald(1) adds to an option's help in options.h. Literal text is in backticks.
#include "cli/man_page.h"

const char *const man_option_details[CLI_OPTION_COUNT] = {
    [CLI_OPTION_server] =
        "The default port is 3780. Several servers must belong to one tree. `herald` connects to the nearest "
        "server that responds.\n\n"
        "Given a URL, `herald` asks that server for its stream port and connects to that port on the same "
        "host. An `https` URL implies --tls, unless the server is on this machine and its stream has no TLS. "
        "Use HOST:PORT if the stream is reachable only at "
        "another host or through a forwarded port. If the port lacks TLS or cannot be reached, `post`, "
        "`follow`, `chat` and `login` use HTTP.",
    [CLI_OPTION_url] =
        "A URL looks like `https://herald.example:3781`. Behind a reverse proxy the URL can have a path, "
        "such as `https://example.org/herald`. Without a scheme, `herald` uses HTTP for this machine and "
        "HTTPS for other hosts. A name without a dot or a port could be a misplaced password, so `herald` "
        "asks for confirmation the first time. Several servers must share one database; see SERVERS.",
    [CLI_OPTION_numport] =
        "A URL defaults to the port of its scheme. To limit the output of `history`, use --limit.",
    [CLI_OPTION_stream_port] = "A URL defaults to the port of its scheme.",
    [CLI_OPTION_ca] = "A key is unknown if none of the system's CAs has signed its certificate.",
    [CLI_OPTION_fingerprint] = "The fingerprint is saved for later commands.",
    [CLI_OPTION_discover] = "See SERVERS.",
    [CLI_OPTION_tls] =
        "A command that uses the HTTP API then uses HTTPS for every server that is given without a scheme, "
        "even on this machine. A key is unknown if none of the system's CAs has signed its certificate. On "
        "the stream, the same applies to the server that a redirect names.",
    [CLI_OPTION_asker] = "The command takes the saved password, or prompts.",
    [CLI_OPTION_user] = "The command takes the saved password, or prompts.",
    [CLI_OPTION_password] =
        "This is the password to authenticate with. With `create`, and with `user add` without --user, it is "
        "the password of the new account. The value can be omitted at the end or before another option, and "
        "the prompt has no echo. A password on the command line is briefly visible in the process list.",
    [CLI_OPTION_stream_password] =
        "This is the user's password. The value can be omitted at the end or before another option. Write a "
        "password that begins with a dash as --password=PASSWORD.",
    [CLI_OPTION_password_file] = "The file has one line. A UTF-8 byte order mark and a CRLF line ending are "
                                 "ignored in every password or token file.",
    [CLI_OPTION_secret] = "Unlike --password, `herald post -s -` prompts for the password and posts the "
                          "lines of standard input.",
    [CLI_OPTION_code] = "The command then signs in, and signs out when it ends. If the password was typed at "
                        "a prompt, the command asks for a code whenever the account needs one.",
    [CLI_OPTION_name] =
        "In a change without --first-name or --last-name, it removes the stored first and last name.",
    [CLI_OPTION_first_name] = "Applications receive it, and only an admin can change it.",
    [CLI_OPTION_last_name] = "Applications receive it, and only an admin can change it.",
    [CLI_OPTION_email_verified] = "In an import, `yes` marks the addresses as verified unless their line "
                                  "says otherwise. Applications receive only verified addresses.",
    [CLI_OPTION_is_guest] =
        "A change signs the user out. A new guest keeps all rooms and groups, which the command "
        "lists, and loses any moderator role.",
    [CLI_OPTION_guest] =
        "A guest has only the rooms and groups that others give, and knows only their members.",
    [CLI_OPTION_provider_subject] =
        "ID is the user's value of the claim that the server option `provider_subject` names. Connecting "
        "signs the user out, and removes the password and passkeys. `user disconnect` undoes it.",
    [CLI_OPTION_user_status] = "Connected users sign in through the provider. The disabled users include the "
                               "lapsed users, whom the provider has not confirmed in time.",
    [CLI_OPTION_disabled] = "A disabled user cannot log in, and the login stays taken.",
    [CLI_OPTION_expires] = "The account is then disabled, or the token refused. A date means the end of that "
                           "day in UTC. A time, "
                           "such as '2027-07-31 17:00', is local unless it ends with `Z` or an offset.",
    [CLI_OPTION_full] =
        "The object gains `groups`, `has_password`, `second_factors`, `last_active`, `rooms`, `apps` "
        "and `unix`. It is not meant as the input of an import.",
    [CLI_OPTION_avatar] = "It must be a PNG, JPEG, GIF or WebP image.",
    [CLI_OPTION_new_password] = "The prompt asks twice.",
    [CLI_OPTION_token_file] =
        "Without this option, the token comes from `HERALD_TOKEN` or "
        "`~/.config/herald/token`. The option cannot be combined with a user or password. `post`, "
        "`follow` and `chat` need an access token, and `post --as` needs an admin token.",
    [CLI_OPTION_data] =
        "The default is the same as for heraldd(8), but `data` in the installed herald.conf(5) replaces "
        "root's `/var/lib/herald`. For `restore`, it is the directory to create. Whoever can open "
        "`control.sock` in this directory needs no credentials for administrative commands. This option "
        "overrides "
        "`HERALD_SERVERS`, and for those commands also `HERALD_TOKEN` and the saved token.",
    [CLI_OPTION_yes] =
        "A command that erases messages or files asks first if standard input and standard error are "
        "terminals, and otherwise needs this option. That includes lowering a retention limit. Any answer "
        "but y or yes "
        "changes nothing, and the exit status is 1. `cluster "
        "recover` proceeds only with this option, because changes may be lost. Without it, "
        "`message import` only prints a preview.",
    [CLI_OPTION_timeout] =
        "After a lost connection, `post -`, `follow` and `chat` retry indefinitely. With --attach, it is the "
        "time without progress after which the upload ends, by default 2m.",
    [CLI_OPTION_patience] =
        "TIME can have units such as 500ms, 30s or 5m. Without this option, each server is tried once, "
        "within 15s in total. A single URL of another machine without a port is retried during that time, to "
        "outlast a failover. With this option, the servers are retried until the time is up. For `file get`, "
        "it is "
        "the time without progress after which the download ends, by default 2m.",
    [CLI_OPTION_both_ways] =
        "Except on the server, this needs an admin token. If the setting has also changed on the server, the "
        "local edit is kept in "
        "a separate file, such as `theme%mine`. Deleting a file does not delete the setting on the server.",
    [CLI_OPTION_exec] = "The mirror runs it with sh(1), and waits for it to exit. `HERALD_MIRROR` is the "
                        "directory. `HERALD_CHANGED` lists the changed files, one per line, or is empty if "
                        "any file may have changed. A failure of the command is reported.",
    [CLI_OPTION_with_key] = "The server generates a key with `--tls auto`. Its certificate is included too.",
    [CLI_OPTION_without_files] = "Copy the folder `files` of the server's data directory afterwards.",
    [CLI_OPTION_exact] = "Use it to undo a mistake, such as a mass disabling or an erasure.",
    [CLI_OPTION_forget] = "The progress of imports into these servers is forgotten too.",
    [CLI_OPTION_with_secrets] =
        "Users can then log in after the file is imported elsewhere. Users with a second factor are exported "
        "without their passwords. Anyone with the file can guess "
        "passwords offline, so keep it private and delete it afterwards.",
    [CLI_OPTION_with_settings] = "Moderators and room options are included too. When an admin imports the "
                                 "file, these are created unless they already exist.",
    [CLI_OPTION_dry_run] =
        "An import prints the users that would be created or changed and the number that would be skipped. "
        "An update ends with its moves between groups on standard error, and names the users of each rare "
        "move.",
    [CLI_OPTION_update] =
        "This needs an admin. Passwords do not change, an empty cell changes nothing, and no user is "
        "enabled. "
        "Only a line with the account's UUID can replace a name or an address. A line that disables a user "
        "does so "
        "even if it is refused, unless it is unreadable, has another UUID, or another line with its login "
        "takes "
        "precedence. A user in the file is removed from the groups that the file lists only for other users. "
        "Groups that the file does not mention are not changed. An exported line creates no account.",
    [CLI_OPTION_allow_self_registered] =
        "This accepts lines that give a self-registered account access to "
        "an application, or make it a moderator. `apply` needs it in each run "
        "that gives such an account any more access.",
    [CLI_OPTION_disable_missing] =
        "No user is deleted. Admins, bots and applications' accounts are not disabled, and guests only if "
        "the file has a guest. If a line is unreadable, or is refused and matches no account, no user is "
        "disabled.",
    [CLI_OPTION_passwords] = "Only accounts that have no password in the imported file get one. The list has "
                             "the logins, names and passwords, and only its owner can read it. Moodle's "
                             "placeholder `changeme` counts as no password.",
    [CLI_OPTION_encoding] = "Any name that iconv(1) supports is accepted. A byte order mark overrides it.",
    [CLI_OPTION_columns] =
        "A field with an empty value (`password=`) is not imported. The field `clear_password` is like "
        "`password`, and confirms that values that look like digests are clear text.",
    [CLI_OPTION_redirect] =
        "The URI must match exactly, and can use https, http on loopback, or the application's own scheme.",
    [CLI_OPTION_app_group] = "A claim rule is removed when its group is deleted.",
    [CLI_OPTION_app_room] =
        "--stream needs this option or --all-rooms, except with --account and without --redirect.",
    [CLI_OPTION_groups_from_rules] =
        "A rule for the claim `groups` turns it on, and only --unset turns it off.",
    [CLI_OPTION_forward] =
        "The URL has a scheme, a host and perhaps a port, but no path. It must use https, or http on "
        "loopback. Except on loopback, its host name must differ from Herald's own.",
    [CLI_OPTION_allow_origin] = "Its pages can also open WebSockets to the site.",
    [CLI_OPTION_backchannel_logout] = "The application must support OpenID Connect Back-Channel Logout.",
    [CLI_OPTION_app_url] = "It is an http or https address. The default is the site of --forward.",
    [CLI_OPTION_app_account] = "The user must not be an admin.",
    [CLI_OPTION_public_client] = "It must use PKCE.",
    [CLI_OPTION_directory] = "The application binds with its secret.",
    [CLI_OPTION_app_unix] =
        "The hosts bind to the LDAP server with its secret. It does not imply --directory.",
    [CLI_OPTION_second_factor] =
        "Until a user has a second factor, anyone who knows or can reset the "
        "password can set one up. It cannot be combined with --directory, --unix or --app-passwords.",
    [CLI_OPTION_app_passwords] =
        "The site admits only passwords from `herald credential add --app`, in HTTP Basic.",
    [CLI_OPTION_client_secret_file] = "The secret must be random, and have 32 to 512 printable ASCII "
                                      "characters. It is not printed. `-` reads standard input.",
    [CLI_OPTION_unset] =
        "Name the option without its dashes. This also clears a value or a list, as in `--unset scope`.",
    [CLI_OPTION_short_password] = "Its case and hyphens are ignored.",
    [CLI_OPTION_now] = "This ends all tokens.",
    [CLI_OPTION_app_scope] = "It is granted even without a request.",
    [CLI_OPTION_scope] = "`backup` downloads backups, which contain all messages and password hashes. "
                         "`metrics` reads the metrics. `act-as` only acts for the users of --act-for or "
                         "--act-for-everyone. `all` gives full rights.",
    [CLI_OPTION_act_for] =
        "The token can post as those users and create their access tokens, except for admins and disabled "
        "users. This implies the scope `act-as`; --scope adds others.",
    [CLI_OPTION_act_for_everyone] = "It is otherwise like --act-for.",
    [CLI_OPTION_search] = "Case and accents are ignored. Words in double quotes must occur as a phrase. The "
                          "limit is 256 bytes. "
                          "The filters are `from:LOGIN`, `from:me`, `in:ROOM` with the room's whole name, "
                          "`in:@LOGIN` for a direct "
                          "conversation, `in:me`, `has:file`, `before:DATE` and `after:DATE`. These two "
                          "exclude the local day that "
                          "they name, and also take `today`, `yesterday` or a time.",
    [CLI_OPTION_limit] = "They are the latest or, reading forwards, the first.",
    [CLI_OPTION_by] = "Name a deleted account by its UUID.",
    [CLI_OPTION_private_room] = "The room can never become open.",
    [CLI_OPTION_temporary] = "The room starts with the default notification level none. It never expires.",
    [CLI_OPTION_group_room] = "It replaces the list.",
    [CLI_OPTION_notify] = "With none, the chat folds the room away, which suits programs' data.",
    [CLI_OPTION_online] = "They are connected to their rooms. Only members see this.",
    [CLI_OPTION_max_age] = "`default` follows the setting `herald.history.age`.",
    [CLI_OPTION_json] = "A list has an object for each entry, and a change for each thing that it has "
                        "changed. Messages are printed as received. "
                        "Without --json, a terminal gets a table or a line, with local times. A pipe gets "
                        "a line for each entry, and nothing for some changes.",
    [CLI_OPTION_mail] = "The link is then not printed.",
    [CLI_OPTION_unsent] = "It may be mailed, printed or waiting.",
    [CLI_OPTION_raw] = "This applies to standard input, and reports that line's number.",
    [CLI_OPTION_whole] = "The input, up to 4 MiB, becomes the text of one note. With --raw, the input is one "
                         "JSON object instead.",
    [CLI_OPTION_ids] = "Each line starts with the ID: a number in a room, or "
                       "ORIGIN/NUMBER for a public message. With --json, a new message is the `object` of a "
                       "Create. A later Update or Delete refers to its `target`. Where they apply, "
                       "`id`, `at`, `to` and `with` give the ID, time and room.",
    [CLI_OPTION_all_rooms] =
        "This includes direct conversations, besides public messages. Each room message names its room. With "
        "--json, it implies --ids.",
    [CLI_OPTION_to] =
        "Posted messages reach only the group's members, and only the room's messages are "
        "shown. USER must be a member. GROUP is the group's name, ignoring case; `post` also "
        "accepts its UUID. A user room is @NAME, or '#NAME' as in the chat. The quotes keep a shell "
        "from reading # as a comment. Servers that do not support rooms are skipped. After the first "
        "connection, servers with a different database are also skipped. A line that is too "
        "long for the server may end the command, and later lines are then not posted.\n\n"
        "`follow` and `chat` use the HTTP API to check the user's groups. If the user is not "
        "in the group, they report it and wait until the user is added. If the group is "
        "renamed, they report it and continue under the new name. If the new name belonged to "
        "another of the user's groups, up to a minute of messages may be missed.\n\n"
        "The API's address is unknown if the servers come from --discover, or from a --server "
        "or `HERALD_SERVERS` without a URL. In that case the commands print a notice. They "
        "also name each of the user's other rooms once, when a message arrives there, because "
        "that room may be the intended one or the same room under a new name.\n\n"
        "`@general` is the room of all users. A user room, such as `@lunch`, is treated like a "
        "group.",
    [CLI_OPTION_key] =
        "This works for one room message. Repeating the command with the same key and content prints the "
        "same ID and posts nothing. A key has 1 to 255 printable ASCII characters, without spaces or quotes.",
    [CLI_OPTION_as] = "This works for one message with --to, through the HTTP API.",
    [CLI_OPTION_thread] =
        "It needs --to or --with. ID is the thread's first message or any reply. `post` "
        "then uses the HTTP API, where a saved password applies to HERALD_SERVERS but not to --server. "
        "A text notifies the authors of the first message and of the last ten replies at "
        "the command's start. "
        "JSON is posted as it is.",
    [CLI_OPTION_in_room] = "It needs --thread. The reply also appears in the room's timeline, and notifies "
                           "the room like any other message.",
    [CLI_OPTION_attach] =
        "It needs --to or --with. PATH must be a regular file, and is uploaded through the HTTP API. The "
        "text is optional, and must be given as arguments. An argument that names an existing file is "
        "refused. The room, the sizes and the quota are checked first. The upload resumes at any of the "
        "servers after an interruption, and shows a progress bar on a terminal. If a file changes meanwhile, "
        "or after another failure or Ctrl-C, the uploads are deleted. They remain only with exit status 4, "
        "because the message may have been posted. The option cannot be combined with --key or --as.",
    [CLI_OPTION_since] =
        "The server must still retain the messages. TIME is a duration before now, such as 30s, 5m, 2h or "
        "1d, a date or time, such as 2026-01-31, '2026-01-31 08:00' or 08:00 for today, the ID of the room "
        "message after which to begin, `start` for all stored room messages, or a cursor from --cursor-file "
        "or "
        "herald(3). A date or time is local unless it ends with `Z` or an offset. An ID and `start` need a "
        "room.",
    [CLI_OPTION_cursor_file] =
        "The position follows the last printed message, and works at any of the servers. The file is written "
        "every second and at exit, so a command that was killed may repeat the last second of messages. If "
        "the file does not exist yet, --since applies.",
    [CLI_OPTION_help] = "`herald help group mute` is the same as `herald group mute --help`.",
};
