// App passwords stand in for the account's password where a second factor cannot be entered: TCP LOGIN, HTTP
// Basic and LDAP binds. They have 256 random bits, or 80 if they are short (wire/short_password.h), so only a
// fast digest is stored. The digest of a short one is keyed by its account, so that an attacker who has the
// database cannot test a guess against all accounts at once.
//
// An app password that was created for an application works only there, and no other app password works there.
#pragma once

#include "store/store.h"

#define APP_PASSWORD_SIZE (sizeof APP_PASSWORD_PREFIX + 64) // with the terminator

// The caller wipes `text` after use.
void app_password_make(char text[APP_PASSWORD_SIZE], struct secret_digest *digest);
void app_password_make_short(const struct uuid *account, char text[APP_PASSWORD_SIZE],
                             struct secret_digest *digest);
// Returns whether the text has the form of either kind.
bool app_password_is_well_formed(struct str text);
// Returns whether the text has the prefix or the hyphens that Herald prints, so that it is hardly another password.
bool app_password_is_recognizable(struct str text);
// Returns 1 and sets *id if `text` is an app password of the account, 0 if it is not, and -1 on error.
// `app` is the application for which it must have been created, or NULL for an ordinary app password.
int app_password_find(struct store *store, const struct uuid *account, const struct uuid *app,
                      struct str text, struct uuid *id, struct err *err);
// The same for any application with APP_UNIX that admits the account, because a user's bind does not name its host.
int app_password_find_for_hosts(struct store *store, const struct account *account, struct str text,
                                struct uuid *id, struct err *err);
