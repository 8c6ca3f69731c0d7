// Searches room names for a user's logins. See named_rooms.h.
#include "store/directory/named_rooms.h"

#include "store/messages/messages_private.h"

#include <string.h>

#define LOGINS_MAX 20 // Users can rename themselves at will, and each login is compared with every name.
#define SHORT_LOGIN_BYTES                                                                                    \
    4 // A login of up to this length is often part of an unrelated word, as "ann" is of "planning".

struct logins {
    struct login latest[LOGINS_MAX];
    size_t count;
};

// A generated room name drops the "@" at the start of a login, and predates the ".formerN" that an import appends.
static struct str stem_of(struct str login) {
    const struct str former = STR(".former");
    if (login.len > 1) (void)str_take_prefix(&login, "@");
    size_t end = login.len;
    while (end > 0 && login.ptr[end - 1] >= '0' && login.ptr[end - 1] <= '9') end--;
    if (end < login.len && end > former.len &&
        str_equal((struct str){login.ptr + end - former.len, former.len}, former))
        login.len = end - former.len;
    return login;
}

static int read_logins(struct store *store, const struct uuid *user, struct logins *logins, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_ERASURE_LOGINS, AS_ID(user));
    struct str login;
    int more = 1;
    while (more == 1 && logins->count < LOGINS_MAX && (more = row_next(&row, err)) == 1) {
        if (!row_str(&row, 0, &login))
            more = row_damaged(&row, err);
        else if (login_parse(stem_of(login), &logins->latest[logins->count], NULL) == 0)
            logins->count++;
    }
    row_end(&row);
    return more < 0 ? -1 : 0;
}

static bool is_letter(char folded) {
    return folded >= 'a' && folded <= 'z';
}

static bool contains_login(const char *name, const struct logins *logins) {
    for (size_t i = 0; i < logins->count; i++) {
        const char *login = logins->latest[i].fold;
        size_t len = strlen(login);
        for (const char *at = name; (at = strstr(at, login)) != NULL; at++)
            if (len > SHORT_LOGIN_BYTES || ((at == name || !is_letter(at[-1])) && !is_letter(at[len])))
                return true;
    }
    return false;
}

// Returns false if the row cannot be read.
static bool add_if_matching(struct row *row, const struct logins *logins, struct named_rooms *found) {
    char fold[sizeof logins->latest[0].fold];
    if (!row_text(row, 0, fold, sizeof fold)) return false;
    if (!contains_login(fold, logins)) return true;
    if (found->count == NAMED_ROOMS_MAX) {
        found->omitted++;
        return true;
    }
    struct named_room *room = &found->rooms[found->count++];
    *room = (struct named_room){.kind = (enum room_name_kind)row_number(row, 3)};
    return row_text(row, 1, room->name, sizeof room->name) && row_uuid(row, 2, &room->uuid);
}

int store_rooms_named_after(struct store *store, const struct uuid *user, struct named_rooms *found,
                            struct err *err) {
    struct logins logins = {0};
    int more = 1;
    found->count = found->omitted = 0;
    if (read_logins(store, user, &logins, err) != 0) return -1;
    struct row row = ROW_BEGIN(store, STATEMENT_ERASURE_ROOM_NAMES);
    while (more == 1 && (more = row_next(&row, err)) == 1)
        if (!add_if_matching(&row, &logins, found)) more = row_damaged(&row, err);
    row_end(&row);
    return more;
}
