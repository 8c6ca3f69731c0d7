// The audit log: sign-ins, failed logins and privileged actions, with their actors and targets.
// Programs select lines by `event`. The address comes before every field that a client can choose, so a
// pattern that is anchored at the start of the line (examples/fail2ban/herald.conf) cannot be misled by a
// login.
//
//   ... level=info msg="login failed" event=login_failed address=192.0.2.7 login=alice
//   ... event=account_changed address=192.0.2.7 login=bob uuid=... by=alice by_uuid=... changed=password
#pragma once

#include "base/log.h"
#include "base/secret.h"
#include "net/sock.h"
#include "store/store.h"

// Each row has the `event` name and the `msg` text of a log line.
#define AUDIT_EVENTS(X)                                                                                      \
    X(signed_in, "signed in")                                                                                \
    X(login_failed, "login failed")                                                                          \
    X(token_refused, "admin token refused")                                                                  \
    X(token_used, "admin token used")                                                                        \
    X(token_made, "admin token created")                                                                     \
    X(token_revoked, "admin token revoked")                                                                  \
    X(account_made, "account created")                                                                       \
    X(account_changed, "account changed")                                                                    \
    X(account_expired, "account expired")                                                                    \
    X(account_lapsed, "account lapsed")                                                                      \
    X(account_returned, "lapsed account returned")                                                           \
    X(account_deleted, "account deleted")                                                                    \
    X(account_erased, "account erased")                                                                      \
    X(link_made, "password reset link created")                                                              \
    X(signup_made, "sign-up link created")                                                                   \
    X(signup_deleted, "sign-up link deleted")                                                                \
    X(signup_refused, "unknown sign-up link refused")                                                        \
    X(signup_requested, "sign-up awaits approval")                                                           \
    X(signup_rejected, "sign-up rejected")                                                                   \
    X(unix_added, "Unix name added")                                                                         \
    X(unix_changed, "Unix name changed")                                                                     \
    X(unix_deleted, "Unix name deleted")                                                                     \
    X(reset_requested, "password reset requested")                                                           \
    X(mail_queued, "e-mail queued")                                                                          \
    X(email_verified, "e-mail address verified")                                                             \
    X(session_extended, "session extended")                                                                  \
    X(sessions_ended, "sessions ended")                                                                      \
    X(credential_added, "credential added")                                                                  \
    X(credential_removed, "credential removed")                                                              \
    X(recovery_code_used, "recovery code used")                                                              \
    X(factors_reset, "second factors reset")                                                                 \
    X(client_refused, "application's credentials refused")                                                   \
    X(grant_made, "user signed in to an application")                                                        \
    X(oauth_refused, "OAuth request refused")                                                                \
    X(refresh_retried, "application repeated a refresh")                                                     \
    X(grant_ended, "grant ended")                                                                            \
    X(access_token_made, "access token created for a user")                                                  \
    X(keys_made, "keys created")                                                                             \
    X(keys_rotated, "keys rotated")                                                                          \
    X(group_made, "group created")                                                                           \
    X(group_changed, "group changed")                                                                        \
    X(group_deleted, "group deleted")                                                                        \
    X(member_set, "group member added or changed")                                                           \
    X(member_removed, "group member removed")                                                                \
    X(room_made, "user room created")                                                                        \
    X(room_changed, "user room changed")                                                                     \
    X(room_deleted, "user room deleted")                                                                     \
    X(room_member_set, "user room member added or changed")                                                  \
    X(room_member_removed, "user room member removed")                                                       \
    X(room_name_released, "reserved room name released")                                                     \
    X(rooms_viewed, "private user rooms viewed by an admin")                                                 \
    X(notify_default_changed, "default notification level changed")                                          \
    X(topic_changed, "topic changed")                                                                        \
    X(logo_changed, "logo changed")                                                                          \
    X(setting_changed, "setting changed")                                                                    \
    X(setting_deleted, "setting deleted")                                                                    \
    X(message_deleted, "message deleted")                                                                    \
    X(message_pinned, "message pinned")                                                                      \
    X(message_unpinned, "message unpinned")                                                                  \
    X(reactions_removed, "reactions removed")                                                                \
    X(status_deleted, "status of a user deleted by an admin")                                                \
    X(files_deleted, "files of a user deleted by an admin")                                                  \
    X(message_on_behalf, "message published on behalf of a user")                                            \
    X(app_made, "application created")                                                                       \
    X(app_changed, "application changed")                                                                    \
    X(app_secret_replaced, "client secret replaced")                                                         \
    X(app_deleted, "application deleted")                                                                    \
    X(webhook_made, "webhook created")                                                                       \
    X(webhook_changed, "webhook changed")                                                                    \
    X(webhook_deleted, "webhook deleted")                                                                    \
    X(login_released, "reserved login released")                                                             \
    X(messages_deleted, "messages deleted in bulk")                                                          \
    X(backup_made, "backup created")                                                                         \
    X(hashes_exported, "password hashes exported")                                                           \
    X(join_token_made, "join token created")                                                                 \
    X(node_removed, "removal of a node requested")                                                           \
    X(recovery_started, "cluster recovery requested")

enum audit_event {
#define AUDIT_ENUM(event, msg) AUDIT_##event,
    AUDIT_EVENTS(AUDIT_ENUM)
#undef AUDIT_ENUM
};

#define AUDIT_DETAILS        10
#define AUDIT_CONTROL_SOCKET "control_socket" // a value of `via`

// The fields of one line. Fields that are NULL are left out.
struct audit {
    // The client's numeric address, without a port. It is also left out when it is empty.
    const char *address;
    // The target of the logged action: an account. A typed name that names none may be a password.
    struct str login;
    const struct uuid *uuid;
    // Who performed the logged action.
    const char *token;        // the label of an admin token
    const struct account *by; // an authenticated user
    const char *via;          // another kind of actor: "link", "signup" or AUDIT_CONTROL_SOCKET
    struct log_field details[AUDIT_DETAILS]; // They end at the first NULL key.
    bool buffered;                           // The caller will call log_flush.
};

// These functions may be called on any thread.
void audit(enum audit_event event, const struct audit *what);
void audit_from(enum audit_event event, const struct address *from,
                struct audit what); // Fills in the address.
// Writes an audit line for an applied change to the account database. `what` has the address and the actor,
// and for a password link also the login. Kinds of change that are not privileged, such as reacting, are
// not logged. Passwords and values of applications' settings never are.
void audit_change(const struct change *change, const struct answer *answer, struct audit what);
