// The field `authors` of a response. See page_authors.h.
#include "http/messaging/page_authors.h"

#include "store/directory/guests.h"

static int knows(const struct page_authors *authors, const struct uuid *author, struct err *err) {
    const struct room_name *name = authors->name;
    if (name->sees_directory) return 1;
    return store_knows(authors->store, &name->reader, author, name->scope == ROOMS_ALL, err);
}

int page_authors_add(struct page_authors *authors, const struct room_view *room, const struct uuid *author,
                     struct err *err) {
    const struct uuid *known = (const void *)authors->uuids.data;
    for (size_t i = 0; i < authors->uuids.len / sizeof *known; i++)
        if (uuid_equal(&known[i], author)) return 0;
    // A guest also needs the names of former members, and the label of a webhook's bot.
    int visible = room->of_guest ? 1 : knows(authors, author, err);
    if (visible != 1) return visible;
    return buf_append(&authors->uuids, author, sizeof *author) == 0
               ? 0
               : err_set(err, ERR_MEMORY, "out of memory");
}

int page_authors_write(const struct page_authors *authors, struct json_writer *json, struct err *err) {
    const struct uuid *uuids = (const void *)authors->uuids.data;
    struct account account;
    char uuid[UUID_TEXT_SIZE];
    json_begin_object(json, "authors");
    for (size_t i = 0; i < authors->uuids.len / sizeof *uuids; i++) {
        int found = store_find_uuid(authors->store, &uuids[i], &account, NULL, err);
        if (found < 0) return -1;
        if (found == 0) continue;
        uuid_format(&account.uuid, uuid);
        json_begin_object(json, uuid);
        json_put_text(json, "login", account.login);
        json_put_text(json, "name", account.name);
        if (account.bot) json_put_bool(json, "bot", true);
        if (account.guest) json_put_bool(json, "guest", true);
        int shows_avatar = account.avatar != 0 ? knows(authors, &account.uuid, err) : 0;
        if (shows_avatar < 0) return -1;
        if (shows_avatar == 1) json_put_int(json, "avatar", (int64_t)account.avatar);
        json_end_object(json);
    }
    json_end_object(json);
    return 0;
}

void page_authors_fini(struct page_authors *authors) {
    buf_free(&authors->uuids);
}
