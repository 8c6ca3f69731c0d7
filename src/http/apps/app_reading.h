// What the files that read a request about an application share: app_request.c for the request as a whole,
// app_site.c for the fields about its site, app_rooms.c for its rooms, app_secret.c for its secret, and
// app_rules.c for its claim rules.
//
// Functions that return a bool return false after they have filled the refusal.
#pragma once

#include "http/apps/app_admin.h"
#include "http/directory/planned.h"

struct app_reading {
    const struct app_server *server;
    struct parser *parser; // holds the body
    struct app *app;
    struct app_refusal *refusal;
    const char *field; // the field that is being read
};

// These three always return false.
bool app_refuse_field(const struct app_reading *reading, const char *detail);
bool app_refuse_value(const struct app_reading *reading, struct str value, const char *detail);
bool app_refuse_storage(struct app_refusal *refusal, const struct err *err);

// Checks that the value is an array of strings, and otherwise refuses it with `detail`.
bool app_expect_texts(const struct app_reading *reading, const struct value *list, const char *detail);
// Finds a group by its name or UUID.
bool app_read_group(const struct app_reading *reading, struct str text, struct uuid *uuid);

// --- app_site.c --------------------------------------------------------------------------------------------

bool app_read_forward(const struct app_reading *reading, const struct value *value);
bool app_read_allowed_origins(const struct app_reading *reading, const struct value *list);
bool app_read_display_name(const struct app_reading *reading, const struct value *value);
bool app_read_url(const struct app_reading *reading, const struct value *value);
bool app_read_logout_url(const struct app_reading *reading, const struct value *value);
// These two check that the fields above fit the other settings.
bool app_check_site(const struct app_reading *reading);
bool app_check_logout_url(const struct app_reading *reading);
// Returns whether the protected site has the host name of the issuer, other than on loopback.
bool app_site_is_on_own_host(const struct app_settings *settings, const char *issuer);

// --- app_rooms.c -------------------------------------------------------------------------------------------

bool app_read_rooms(const struct app_reading *reading, const struct value *list);
// Returns whether the application can get all rooms and direct messages of the users who sign in to it.
bool app_reads_all_user_rooms(const struct app_settings *settings);
// Refuses a body that newly gives that access without asking for it. `had_all_rooms` is the result of the function
// above for the previous settings.
bool app_check_rooms(const struct app_reading *reading, const struct value *body, bool had_all_rooms);

// --- app_secret.c ------------------------------------------------------------------------------------------

// Puts the digest of the supplied secret into the change. If `supplied` is NULL, it generates edit->secret.
bool app_choose_secret(const struct value *supplied, struct app_edit *edit, struct change *change,
                       struct app_refusal *refusal);
// Does the same for a request of the kind APP_SECRET.
bool app_replace_secret(const struct app_request *request, struct app_edit *edit, struct change *change,
                        struct app_refusal *refusal);

// --- app_rules.c -------------------------------------------------------------------------------------------

bool app_read_rules(const struct app_reading *reading, const struct value *list);
// Adding a rule that the application already has changes nothing.
bool app_add_rule(const struct app_reading *reading, const struct value *object);
// Sets APP_GROUPS_FROM_RULES if there are rules for `groups`, and then refuses a body that turns it off. `body` may be NULL.
bool app_follow_group_rules(const struct app_reading *reading, const struct value *body);
bool app_remove_rules(const struct app_reading *reading, const struct app_request *request);
bool app_drop_rules_of_deleted_groups(const struct app_reading *reading);
