// What is wrong with a request, as application/problem+json (RFC 9457). One list, many uses: the enum, the
// code, the status, the title, the document.
#pragma once

#include "base/buf.h"

// name, code, status, title
#define PROBLEMS(X)                                                                                          \
    X(BAD_REQUEST, "bad_request", 400, "Malformed request")                                                  \
    X(JSON, "json_malformed", 400, "Malformed JSON body")                                                    \
    X(PARAMETER, "parameter_invalid", 400, "Invalid parameter")                                              \
    X(HEADER, "header_invalid", 400, "Invalid header")                                                       \
    X(CREDENTIALS_MISSING, "credentials_missing", 401, "Missing credentials")                                \
    X(CREDENTIALS_WRONG, "credentials_wrong", 401, "Invalid credentials")                                    \
    X(CODE_REQUIRED, "code_required", 401, "Second factor required")                                         \
    X(PASSWORD_REQUIRED, "password_required", 401, "Password required")                                      \
    X(FORBIDDEN, "forbidden", 403, "Permission denied")                                                      \
    X(FACTOR_REQUIRED, "second_factor_required", 403, "The server requires a second factor")                 \
    X(NO_SPEAKER, "not_a_speaker", 403, "No permission to post in this room")                                \
    X(BLOCKED, "blocked", 403, "Blocked by the recipient")                                                   \
    X(SIGNUP, "signup_invalid", 403, "Invalid sign-up link")                                                 \
    X(NO_ROUTE, "no_such_resource", 404, "Resource not found")                                               \
    X(NO_IDENTITY, "identity_absent", 404, "User not found")                                                 \
    X(NO_GROUP, "group_absent", 404, "Group not found")                                                      \
    X(NO_SETTING, "setting_absent", 404, "Setting not found")                                                \
    X(NO_SESSION, "session_absent", 404, "Session not found")                                                \
    X(NO_SUBSCRIPTION, "subscription_absent", 404, "Push subscription not found")                            \
    X(NO_ACTIVITY, "activity_absent", 404, "Message not found")                                              \
    X(NO_FILE, "file_absent", 404, "File not found")                                                         \
    X(NO_APP, "app_absent", 404, "Application not found")                                                    \
    X(NO_TOKEN, "token_absent", 404, "Admin token not found")                                                \
    X(NO_WEBHOOK, "webhook_absent", 404, "Webhook not found")                                                \
    X(NO_SIGNUP, "signup_absent", 404, "Sign-up link not found")                                             \
    X(NO_SIGNUP_REQUEST, "signup_request_absent", 404, "Sign-up request not found")                          \
    X(NO_UNIX, "unix_absent", 404, "Unix account or group not found")                                        \
    X(NO_AVATAR, "avatar_absent", 404, "Avatar or logo not found")                                           \
    X(NO_CLAIM, "claim_absent", 404, "Claim rule not found")                                                 \
    X(NO_CREDENTIAL, "credential_absent", 404, "Credential not found")                                       \
    X(NO_RESERVATION, "reservation_absent", 404, "Reserved login not found")                                 \
    X(NO_ROOM_NAME, "room_name_absent", 404, "Reserved room name not found")                                 \
    X(ALONE, "not_in_a_cluster", 404, "This server is not part of a cluster")                                \
    X(NO_MEMBER, "member_absent", 404, "Cluster node not found")                                             \
    X(METHOD, "method_not_allowed", 405, "Method not allowed")                                               \
    X(TIMEOUT, "request_timeout", 408, "Request timed out")                                                  \
    X(TAKEN, "login_taken", 409, "Login already taken")                                                      \
    X(EMAIL, "email_taken", 409, "E-mail address already in use")                                            \
    X(GROUP_TAKEN, "group_taken", 409, "Group name already taken")                                           \
    X(ROOM_TAKEN, "room_taken", 409, "Room name already taken")                                              \
    X(APP_TAKEN, "app_taken", 409, "Application name already taken")                                         \
    X(UNIX_TAKEN, "unix_taken", 409, "Unix name, ID or home already taken")                                  \
    X(WEBHOOK_TAKEN, "webhook_taken", 409, "Webhook name already taken")                                     \
    X(CREDENTIAL_TAKEN, "credential_taken", 409, "Credential already exists")                                \
    X(NO_PASSKEYS, "passkeys_unavailable", 409, "Passkeys are not available on this server")                 \
    X(CONNECTION, "connection_conflict", 409, "Conflict with a connection to the provider")                  \
    X(LAST_ADMIN, "last_admin", 409, "Cannot remove the last admin")                                         \
    X(FULL, "full", 409, "Limit reached")                                                                    \
    X(OFFSET, "offset_mismatch", 409, "The upload has a gap")                                                \
    X(UUID, "uuid_taken", 409, "UUID already in use")                                                        \
    X(MEMBER, "member_needed", 409, "The cluster needs this node")                                           \
    X(MAIL_OFF, "mail_off", 409, "This server does not send e-mail")                                         \
    X(NOT_MAILABLE, "not_mailable", 409, "Cannot send this e-mail to the user")                              \
    X(MAIL_FAILED, "mail_failed", 409, "The e-mail was not sent")                                            \
    X(PUSH_OFF, "push_off", 409, "This server does not send push notifications")                             \
    X(PROVIDER_OFF, "provider_off", 409, "This server has no sign-in provider")                              \
    X(FILE_INCOMPLETE, "file_incomplete", 409, "The upload is not complete")                                 \
    X(GONE, "changes_gone", 410, "The requested changes are no longer available")                            \
    X(LENGTH, "length_required", 411, "Content length required")                                             \
    X(VERSION, "version_mismatch", 412, "Version mismatch")                                                  \
    X(TOO_LARGE, "body_too_large", 413, "Request body too large")                                            \
    X(URI, "target_too_long", 414, "Request URL too long")                                                   \
    X(MEDIA, "media_type_unsupported", 415, "Unsupported media type")                                        \
    X(RANGE, "range_invalid", 416, "Invalid range")                                                          \
    X(EXPECTATION, "expectation_failed", 417, "Unsupported Expect header")                                   \
    X(FIELD, "field_invalid", 422, "Invalid field in the request body")                                      \
    X(KEY_REUSED, "idempotency_key_reused", 422, "Idempotency key used for another request")                 \
    X(UPGRADE, "upgrade_required", 426, "WebSocket upgrade required")                                        \
    X(WAIT, "too_many_requests", 429, "Too many requests")                                                   \
    X(HEADERS_TOO_LARGE, "headers_too_large", 431, "Request headers too large")                              \
    X(INTERNAL, "internal", 500, "Internal server error")                                                    \
    X(NOT_IMPLEMENTED, "not_implemented", 501, "Method or transfer encoding not implemented")                \
    X(BUSY, "busy", 503, "Service unavailable")                                                              \
    X(CLOCK, "clock_not_reached", 503, "This server has not reached the requested revision")                 \
    X(STORAGE, "storage_unavailable", 503, "Storage unavailable")                                            \
    X(PROVIDER, "provider_unavailable", 503, "The sign-in provider is unavailable")                          \
    X(UPGRADE_PENDING, "upgrade_pending", 503, "An older node does not support this change")                 \
    X(SIGN_OUT_PENDING, "sign_out_pending", 503, "The sign-out is not stored yet")                           \
    X(FILE_MISSING, "file_missing", 503, "The file is missing or damaged")                                   \
    X(IN_DOUBT, "outcome_unknown", 500, "The message may have been stored")                                  \
    X(UNKNOWN, "outcome_unknown", 503, "The outcome of the write is unknown")                                \
    X(STOPPING, "stopping", 503, "The server is stopping")                                                   \
    X(HTTP_VERSION, "http_version", 505, "HTTP version not supported")                                       \
    X(STORAGE_FULL, "storage_full", 507, "Storage full")

enum problem {
#define PROBLEM_ENUM(name, code, status, title) PROBLEM_##name,
    PROBLEMS(PROBLEM_ENUM)
#undef PROBLEM_ENUM
        PROBLEM_COUNT
};

unsigned problem_status(enum problem problem);
const char *problem_code(enum problem problem);
enum problem problem_of_status(unsigned status); // for faults of the HTTP core

#define PROBLEM_TYPE      "application/problem+json"
#define PROBLEM_NEEDS_TLS "this server requires TLS for remote clients; use https://"

// Appends the object. `detail`: what is wrong and what to do. `field`: the member, parameter or header it is
// about; NULL: none. -1: memory is out.
int problem_write(struct buf *out, enum problem problem, const char *detail, const char *field);
// Like problem_write, with a further field `name`.
int problem_write_with_number(struct buf *out, enum problem problem, const char *detail, const char *field,
                              const char *name, uint64_t number);
// Like problem_write, with the further field `reason`.
int problem_write_with_reason(struct buf *out, enum problem problem, const char *detail, const char *field,
                              const char *reason);
