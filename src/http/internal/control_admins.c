// The control socket's commands that read who is an admin.
//
//   {"command":"admin_list"}                       ──► {"ok":true,"admins":[{"login":"alice",...}]}
//   {"command":"admin_link_effect","login":"bob"}  ──► {"ok":true,"effect":"promote","has_admin":true}
#include "http/internal/control_private.h"

#include "store/directory/account_list.h"
#include "store/directory/directory_json.h"

#define ADMINS_MAX 10000u // It bounds the response, which then fits in CONTROL_ANSWER_MOST of `herald`.
#define UNREADABLE "cannot read the accounts from the database; try again later"

struct admin_list {
    struct buf *out;
    bool begun;
    int rc;
};

static bool add_admin(const struct account *account, void *context) {
    struct admin_list *list = context;
    list->rc |= buf_append_text(list->out, list->begun ? "," : "");
    list->rc |=
        identity_write(list->out, account, &(struct identity_more){.own = true, .has_password = true});
    list->begun = true;
    return list->rc == 0;
}

void control_admin_list(struct talk *talk, const struct value *line) {
    struct admin_list list = {.out = &talk->out};
    struct err err;
    size_t start = talk->out.len;
    (void)line;
    list.rc = buf_append_text(&talk->out, TALK_OK ",\"admins\":[");
    int count = store_admins(talk->control->store, ADMINS_MAX + 1, add_admin, &list, &err);
    if (count >= 0 && count <= (int)ADMINS_MAX && list.rc == 0 && buf_append_text(&talk->out, "]}\n") == 0)
        return;
    buf_truncate(&talk->out, start);
    if (count > (int)ADMINS_MAX)
        talk_refuse(talk, "refused", "there are too many admins for this list; use herald user list");
    else
        talk_refuse(talk, "storage", UNREADABLE);
}

static bool skip_admin(const struct account *account, void *context) {
    (void)account;
    (void)context;
    return true;
}

void control_admin_link_effect(struct talk *talk, const struct value *line) {
    static const char *const names[] = {
        [LINK_CREATES] = "create", [LINK_PROMOTES] = "promote", [LINK_ONLY] = "none"};
    struct login login;
    struct account account;
    struct err err;
    enum link_effect effect = control_link_effect(talk, line, &login, &account);
    if (effect == LINK_REFUSED) return;
    int count = store_admins(talk->control->store, 1, skip_admin, NULL, &err);
    if (count < 0)
        talk_refuse(talk, "storage", UNREADABLE);
    else if (buf_printf(&talk->out, TALK_OK ",\"effect\":\"%s\",\"has_admin\":%s}\n", names[effect],
                        count > 0 ? "true" : "false") != 0)
        talk->over = true;
}
