// Finds the users that a reply and its root mention. See reply_mentions.h.
#include "cluster/log/reply_mentions.h"

#include "cluster/log/group_finder.h"
#include "render/activity_text.h"
#include "render/mention.h"
#include "store/directory/directory.h"
#include "store/messages/messages.h"
#include "store/messages/participants.h"
#include "store/messages/room_preferences.h"

struct finder {
    struct store *store;
    struct parser *parser;
    struct activity_reader reader;
    struct buf text, *found;
    const struct uuid *author; // of the message that is being searched
    bool in_text;              // See struct reply_mention.
    bool in_room;              // The reply mentions a large group.
    bool has_room;             // The room exists, and is not direct.
    struct room_view room;
    uint64_t root; // It is set if the change names its thread by another reply.
    bool failed;
    struct err *err;
};

// Returns 1 if the list has the user afterwards or the user has blocked the author, 0 if the list is full, or -1.
static int add_account(struct finder *finder, const struct uuid *account) {
    const struct reply_mention *known = (const void *)finder->found->data;
    size_t count = finder->found->len / sizeof *known;
    if (count == REPLY_MENTIONS_MAX) return 0;
    for (size_t i = 0; i < count; i++)
        if (uuid_equal(&known[i].account, account)) return 1;
    // Apply checks only the reply's author, but a blocked user must not add anybody through a root either.
    int blocks = store_blocks(finder->store, account, finder->author, finder->err);
    if (blocks != 0) return blocks;
    const struct reply_mention mention = {*account, finder->in_text};
    return buf_append(finder->found, &mention, sizeof mention) == 0 ? 1 : -1;
}

static int add_user(const struct login *login, void *context) {
    struct finder *finder = context;
    struct account account;
    if (finder->found->len == REPLY_MENTIONS_MAX * sizeof(struct reply_mention)) return 0;
    int found = store_find(finder->store, login->fold, &account, NULL, finder->err);
    return found == 1 ? add_account(finder, &account.uuid) : found;
}

// The members of a group count like users whom the message names. A larger group than the list can hold counts like @all.
// Only the group's whole size decides that, because the result must not reveal which users in a room are members.
static int add_group(struct finder *finder, const struct uuid *uuid) {
    struct group group;
    struct buf members = {0};
    int rc = store_group(finder->store, uuid, &group, finder->err);
    if (rc != 1) return rc;
    if (group.members > REPLY_MENTIONS_MAX) {
        finder->in_room |= finder->in_text;
        return 0;
    }
    rc = store_group_members_in_room(finder->store, uuid, finder->room.number, &members, finder->err);
    const struct uuid *accounts = (const void *)members.data;
    for (size_t i = 0; rc >= 0 && i < members.len / sizeof *accounts; i++)
        rc = add_account(finder, &accounts[i]);
    buf_free(&members);
    return rc;
}

// The participants of a conversation of several users count like tagged users.
static int add_participants(struct finder *finder, const struct uuid *author) {
    struct participants others;
    if (store_participants(finder->store, author, &finder->room, &others, finder->err) != 0) return -1;
    finder->author = author;
    for (unsigned i = 0; i < others.count; i++)
        if (add_account(finder, &others.accounts[i].uuid) < 0) return -1;
    return 0;
}

// It replaces the last user if the list is full.
static int add_everyone(struct buf *found) {
    const struct reply_mention mention = {.account = room_general};
    if (found->len == REPLY_MENTIONS_MAX * sizeof mention) buf_truncate(found, found->len - sizeof mention);
    return buf_append(found, &mention, sizeof mention);
}

// The text comes first, because its mentions are the stronger ones.
static void search_message(struct finder *finder, struct str body, struct str groups,
                           const struct uuid *author) {
    struct mention_search search = {.visit = add_user, .context = finder};
    struct err why = {0};
    finder->author = author;
    const struct value *activity = value_read(finder->parser, body, &why);
    finder->failed |= why.code == ERR_MEMORY;
    if (body.len <= MENTIONS_RENDERED_MAX)
        finder->failed |= activity_render(&finder->reader, finder->parser, activity, &finder->text) != 0 ||
                          mentions_find_in_text(&search, activity, buf_str(&finder->text)) != 0;
    for (struct group_mention mention; finder->has_room && group_mention_next(&groups, &mention);)
        finder->failed |= add_group(finder, &mention.group) < 0;
    if (finder->in_text && search.everyone) finder->failed |= add_everyone(finder->found) != 0;
    finder->in_text = false;
    finder->failed |= mentions_find_in_tags(&search, activity) != 0;
    parser_forget(finder->parser);
}

// This needs no access check, because apply refuses a reply to a message of another room.
static bool search_root(const struct stored_message *message, void *context) {
    struct finder *finder = context;
    finder->root = message->thread;
    if (message->thread == 0 && message->kind == MESSAGE_POSTED)
        search_message(finder, message->body, message->groups, &message->author);
    return true;
}

int reply_mentions_find(struct store *store, struct change *change, struct buf *storage, struct err *err) {
    if (!change->extension.in_thread || change->value.len == 0) return 0;
    struct err why = {0};
    struct finder finder = {.store = store,
                            .parser = parser_open(0, PARSER_DEPTH_MAX),
                            .reader.verbatim = true,
                            .found = storage,
                            .in_text = true,
                            .err = &why};
    if (finder.parser == NULL) return err_set(err, ERR_MEMORY, "out of memory");
    const struct message_change *message = &change->message;
    int found = message->room.direct ? 0 : store_whole_room(store, &message->room.uuid, &finder.room, &why);
    finder.has_room = found == 1;
    search_message(&finder, change->value, change->extension.groups, &message->author);
    if (found >= 0)
        found = store_message(store, STR(""), change->extension.thread, search_root, &finder, &why);
    if (finder.root != 0) found = store_message(store, STR(""), finder.root, search_root, &finder, &why);
    if (found >= 0 && finder.has_room) found = add_participants(&finder, &message->author);
    parser_close(finder.parser);
    buf_free(&finder.reader.scratch);
    buf_free(&finder.text);
    change->extension.mentioned = buf_str(storage);
    change->extension.in_room |= finder.in_room;
    if (found >= 0 && !finder.failed) return 0;
    return why.code != ERR_NONE ? err_set(err, why.code, "%s", why.text)
                                : err_set(err, ERR_MEMORY, "out of memory");
}
