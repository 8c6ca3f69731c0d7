// Presents Unix accounts and groups as directory entries. See unix_subtree.h.
#include "ldap/unix_subtree.h"

#include "auth/blocked.h"
#include "store/signin/user_credentials.h"

// The result has only the fields that decide admission and membership.
static struct account account_of(const struct unix_entry *user) {
    return (struct account){
        .uuid = user->owner, .created = user->holder, .disabled = user->disabled, .guest = user->guest};
}

static bool sees_user(struct view *view, const struct unix_entry *user) {
    const struct account account = account_of(user);
    if (user->fields.is_group || !view_sees_account(view, &account)) return false;
    return !view_found(view, account_is_overdue(view->store, &user->owner, &view->err)) && !view->failed;
}

bool unix_entry_is_visible(struct view *view, const struct entry *entry) {
    if (entry->kind == DN_UNIX_GROUP && view->app == NULL) return false;
    return (entry->kind == DN_UNIX_GROUP && entry->posix.fields.is_group) || sees_user(view, &entry->posix);
}

bool unix_find_user(struct view *view, struct str name, struct unix_entry *user) {
    return view_found(view, store_unix_named(view->store, name, user, &view->err)) && sees_user(view, user);
}

bool unix_has_member(struct view *view, const struct unix_entry *group, struct str name) {
    struct unix_entry user;
    if (!group->fields.is_group || !unix_find_user(view, name, &user)) return false;
    const struct account account = account_of(&user);
    return view_found(view, store_is_member(view->store, &group->owner, &account, &view->err));
}

// Leaves out colons and control characters, which would break a line in the format of /etc/passwd.
static int write_gecos(const char *name, struct buf *out) {
    int rc = 0;
    for (const unsigned char *at = (const unsigned char *)name; *at != '\0'; at++) {
        if (at[0] == 0xc2 && at[1] >= 0x80 && at[1] <= 0x9f)
            at++;
        else if (*at >= ' ' && *at != ':' && *at != 0x7f)
            rc |= buf_append(out, at, 1);
    }
    return rc;
}

struct key_writer {
    struct view *view;
    struct buf *out;
};

static bool write_key(const struct stored_credential *credential, void *context) {
    const struct key_writer *writer = context;
    return credential->kind != CREDENTIAL_SSH_KEY ||
           view_allocated(writer->view, buf_printf(writer->out, "%.*s\n", (int)credential->data_len,
                                                   (const char *)credential->data));
}

void unix_write_values(struct view *view, const struct entry *entry, enum attribute attribute,
                       struct buf *out) {
    const struct unix_fields *fields = &entry->posix.fields;
    int rc = 0;
    switch (attribute) {
    case ATTRIBUTE_unix_uidNumber:
    case ATTRIBUTE_unix_gidNumber: rc = buf_printf(out, "%u", fields->number); break;
    case ATTRIBUTE_unix_homeDirectory: rc = buf_append_text(out, fields->home); break;
    case ATTRIBUTE_unix_loginShell: rc = buf_append_text(out, fields->shell); break;
    case ATTRIBUTE_unix_gecos: rc = write_gecos(entry->posix.full_name, out); break;
    case ATTRIBUTE_unix_sshPublicKey:
        (void)view_found(view, store_credentials(view->store, &entry->posix.owner, write_key,
                                                 &(struct key_writer){view, out}, &view->err));
        break;
    default: rc = buf_append_text(out, fields->name); break;
    }
    (void)view_allocated(view, rc);
}
