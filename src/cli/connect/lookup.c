// Looks up users and groups. See lookup.h.
#include "cli/connect/lookup.h"

#include "cli/connect/exchange.h"

#include <ctype.h>
#include <string.h>

enum exits lookup_classify(struct api *api, const char *user, enum lookup_kind *kind) {
    const struct value *account;
    char owner[UUID_TEXT_SIZE] = "";
    *kind = uuid_parse(str_of(user), &(struct uuid){0}) ? LOOKUP_UUID : LOOKUP_LOGIN;
    if (*kind == LOOKUP_LOGIN) return EXIT_DONE;
    enum exits outcome = exchange_try(api, "/v1/identities?login=", user, &account);
    if (account == NULL) return outcome;
    *kind = LOOKUP_LOGIN;
    (void)str_copy(value_member_text(account, "uuid"), owner, sizeof owner);
    outcome = exchange_try(api, "/v1/identities/", user, &account);
    if (account == NULL || str_equal_text(value_member_text(account, "uuid"), owner)) return outcome;
    *kind = LOOKUP_AMBIGUOUS;
    struct str login = value_member_text(account, "login");
    say("%s is the login of one user and the UUID of another; give %s for the first user, or %.*s for the "
        "second",
        user, owner, (int)login.len, login.ptr);
    return EXIT_REFUSED;
}

enum exits lookup_user(struct api *api, const char *user, char uuid[UUID_TEXT_SIZE]) {
    struct uuid parsed;
    if (!uuid_parse(str_of(user), &parsed)) return api_find_uuid(api, user, uuid);
    uuid_format(&parsed, uuid);
    return lookup_classify(api, user, &(enum lookup_kind){0});
}

enum exits lookup_group(struct api *api, const char *name, char uuid[UUID_TEXT_SIZE]) {
    const struct value *group;
    struct ask ask;
    api_fill(api, &ask, "GET", "/v1/groups?name=", str_of(name));
    if (api_wait(api, &ask) && ask.end == ASK_ANSWERED && ask.status == 404) {
        say("group %s does not exist; create it with herald group add", name);
        ask_fini(&ask);
        return EXIT_REFUSED;
    }
    enum exits outcome = exchange_finish(api, &ask, &group);
    (void)str_copy(value_member_text(group, "uuid"), uuid, UUID_TEXT_SIZE);
    return outcome;
}

enum exits lookup_admin_rights(struct api *api, bool *granted) {
    const struct value *page = NULL;
    enum exits outcome = api_authorization(api) != NULL
                             ? exchange_try(api, "/v1/identities?groups=true&limit=1", "", &page)
                             : EXIT_DONE;
    *granted = page != NULL;
    return outcome;
}

enum exits lookup_require_admin(struct api *api, const char *what) {
    bool granted;
    enum exits outcome = lookup_admin_rights(api, &granted);
    if (outcome != EXIT_DONE || granted) return outcome;
    say("only admins can use %s; use an admin token without scopes, or --user ADMIN, with --code if admins "
        "need a second factor",
        what);
    api_advise_directory(api);
    return EXIT_REFUSED;
}

// Reverses the percent-encoding of api_fill, up to the end of the parameter.
static int append_decoded(struct buf *out, const char *at) {
    for (; *at != '\0' && *at != '&'; at++) {
        char byte = *at;
        if (byte == '%') {
            const char digits[] = {(char)tolower(at[1]), (char)tolower(at[2])};
            (void)hex_read((struct str){digits, sizeof digits}, &byte, 1);
            at += sizeof digits;
        }
        if (buf_append(out, &byte, 1) != 0) return -1;
    }
    return 0;
}

int lookup_append_missing(struct buf *out, const struct ask *ask, const struct value *problem) {
    struct str code = value_member_text(problem, "code"), field = value_member_text(problem, "field");
    const char *names = str_equal_text(code, "identity_absent") ? "login user by with"
                        : str_equal_text(code, "group_absent")  ? "name group to"
                        : str_equal_text(code, "app_absent")    ? "app"
                                                                : NULL;
    for (const char *at = strchr(ask->path, '?'); at != NULL && names != NULL; at = strchr(at + 1, '&')) {
        struct str name = {at + 1, strcspn(at + 1, "=")};
        if (text_has(names, name) && (field.len == 0 || str_equal(field, name)))
            return buf_append_text(out, " (") || append_decoded(out, name.ptr + name.len + 1) ||
                   buf_append_text(out, ")");
    }
    return 0;
}
