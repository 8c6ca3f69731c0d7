// The options of `herald import` and `herald export`, as rows of CLI_OPTIONS (cli/options.h).
#pragma once

#define CLI_LIST_OPTIONS(X)                                                                                  \
    X(format, "--format", NULL, "csv|jsonl", ONE, CLI_IN(import) | CLI_IN(export),                           \
      "file format (import: also ldif, yaml); default: from the file extension")                             \
    X(encoding, "--encoding", NULL, "NAME", ONE, CLI_IN(import),                                             \
      "character encoding, such as windows-1252; the default is Unicode")                                    \
    X(columns, "--columns", NULL, "LIST", ONE, CLI_IN(import),                                               \
      "map fields to columns, such as login=Email,name='Full name'")                                         \
    X(table, "--columns", NULL, "LIST", ONE, CLI_IN(export),                                                 \
      "CSV columns to write, such as login,email,groups")                                                    \
    X(dry_run, "--dry-run", NULL, NULL, NONE, CLI_IN(import),                                                \
      "show what would change without changing anything")                                                    \
    X(update, "--update", NULL, NULL, NONE, CLI_IN(import),                                                  \
      "also update existing users: full name, e-mail, groups and status")                                    \
    X(replace_groups, "--replace-groups", NULL, NULL, NONE, CLI_IN(import),                                  \
      "--update, and remove listed users from groups not on their line")                                     \
    X(enable_listed, "--enable-listed", NULL, NULL, NONE, CLI_IN(import),                                    \
      "--update, and enable disabled users who are in the file")                                             \
    X(reassign, "--reassign", NULL, NULL, NONE, CLI_IN(import),                                              \
      "--update, and a login with a new owner gets a new account")                                           \
    X(allow_self_registered, "--allow-self-registered", NULL, NULL, NONE, CLI_IN(import),                    \
      "let self-registered accounts gain access")                                                            \
    X(disable_missing, "--disable-missing", NULL, NULL, NONE, CLI_IN(import),                                \
      "list users who are not in the file; with --yes, disable them")                                        \
    X(sure, "--yes", NULL, NULL, NONE, CLI_IN(import), "confirm --disable-missing")                          \
    X(passwords, "--passwords", NULL, "LIST.csv", ONE, CLI_IN(import),                                       \
      "generate passwords for new accounts and write them to this file")                                     \
    X(with_secrets, "--with-secrets", NULL, NULL, NONE, CLI_IN(export),                                      \
      "include password hashes; only for admins")                                                            \
    X(with_settings, "--settings", NULL, NULL, NONE, CLI_IN(export),                                         \
      "also settings, mutes, speakers and empty groups; JSON Lines only")
