// Creates and looks up app passwords. See app_password.h.
#include "auth/app_password.h"

#include "store/signin/apps.h"
#include "store/signin/user_credentials.h"
#include "wire/short_password.h"

#include <string.h>

#define PREFIX_LEN (sizeof APP_PASSWORD_PREFIX - 1)

void app_password_make(char text[APP_PASSWORD_SIZE], struct secret_digest *digest) {
    uint8_t bits[32];
    secret_random(bits, sizeof bits);
    str_copy(STR(APP_PASSWORD_PREFIX), text, APP_PASSWORD_SIZE);
    hex_write(bits, sizeof bits, text + PREFIX_LEN);
    secret_wipe(bits, sizeof bits);
    token_digest(str_of(text), digest);
}

// Returns false if the text does not have the form of a short app password.
static bool digest_short(const struct uuid *account, struct str text, struct secret_digest *digest) {
    char normal[SHORT_PASSWORD_CHARS];
    struct secret_key key = {0};
    memcpy(key.bytes, account->bytes, sizeof account->bytes);
    bool well_formed = short_password_normalize(text, normal);
    if (well_formed) secret_digest2(&key, STR("app password"), (struct str){normal, sizeof normal}, digest);
    secret_wipe(normal, sizeof normal);
    return well_formed;
}

void app_password_make_short(const struct uuid *account, char text[APP_PASSWORD_SIZE],
                             struct secret_digest *digest) {
    short_password_make(text);
    (void)digest_short(account, str_of(text), digest);
}

static bool is_long(struct str text) {
    return text.len == APP_PASSWORD_SIZE - 1 && memcmp(text.ptr, APP_PASSWORD_PREFIX, PREFIX_LEN) == 0;
}

bool app_password_is_well_formed(struct str text) {
    return is_long(text) || short_password_is_well_formed(text);
}

bool app_password_is_recognizable(struct str text) {
    return str_starts_with(text, APP_PASSWORD_PREFIX) ||
           (text.len == SHORT_PASSWORD_SIZE - 1 && text.ptr[4] == '-' && text.ptr[9] == '-' &&
            text.ptr[14] == '-' && short_password_is_well_formed(text));
}

static int find_any(struct store *store, const struct uuid *account, struct str text,
                    struct stored_credential *credential, struct err *err) {
    struct secret_digest digest;
    if (is_long(text))
        token_digest(text, &digest);
    else if (!digest_short(account, text, &digest))
        return 0;
    int found = store_find_credential(store, CREDENTIAL_APP_PASSWORD, &digest, credential, err);
    return found == 1 ? uuid_equal(&credential->account, account) : found;
}

int app_password_find(struct store *store, const struct uuid *account, const struct uuid *app,
                      struct str text, struct uuid *id, struct err *err) {
    struct stored_credential credential;
    int found = find_any(store, account, text, &credential, err);
    if (found != 1) return found;
    if (app != NULL ? !uuid_equal(&credential.app, app) : !uuid_is_nil(&credential.app)) return 0;
    *id = credential.id;
    return 1;
}

int app_password_find_for_hosts(struct store *store, const struct account *account, struct str text,
                                struct uuid *id, struct err *err) {
    struct stored_credential credential;
    struct app app;
    int found = find_any(store, &account->uuid, text, &credential, err);
    if (found == 1) found = store_app(store, &credential.app, &app, err);
    if (found == 1)
        found = (app.settings.flags & APP_UNIX) != 0 ? store_app_admits(store, &app, account, err) : 0;
    if (found == 1) *id = credential.id;
    return found;
}
