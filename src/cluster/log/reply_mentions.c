// Finds the users that a reply and its root mention. See reply_mentions.h.
#include "cluster/log/reply_mentions.h"

#include "cluster/log/group_finder.h"
#include "render/activity_text.h"
#include "render/mention.h"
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
    uint64_t root;             // It is set if the change names its thread by another reply.
    bool failed;
    struct err *err;
};

// Returns 1 if the list has the user afterwards or the user has blocked the author, 0 if the list is full, or -1.
static int add_account(struct finder *finder, const struct uuid *account) {
    struct reply_mention *known = (void *)finder->found->data;
    size_t count = finder->found->len / sizeof *known;
    for (size_t i = 0; i < count; i++) {
        if (!uuid_equal(&known[i].account, account)) continue;
        known[i].in_text |= finder->in_text;
        return 1;
    }
    if (count == REPLY_MENTIONS_MAX) return 0;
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

// The members of the reply's groups count like users whom it names. If they do not all fit into the list, the reply goes to
// the timeline, where they see it.
static int add_group_members(struct finder *finder, struct change_extension *extension, int64_t room) {
    struct buf members = {0};
    struct str groups = extension->groups;
    int added = 1;
    for (struct group_mention mention; added == 1 && group_mention_next(&groups, &mention);) {
        buf_truncate(&members, 0);
        if (store_group_members_in_room(finder->store, &mention.group, room, REPLY_MENTIONS_MAX + 1, &members,
                                        finder->err) != 0)
            added = -1;
        const struct uuid *accounts = (const void *)members.data;
        size_t count = members.len / sizeof *accounts;
        if (count > REPLY_MENTIONS_MAX && added == 1) added = 0;
        for (size_t i = 0; added == 1 && i < count; i++) added = add_account(finder, &accounts[i]);
    }
    buf_free(&members);
    extension->in_room |= added == 0;
    return added < 0 ? -1 : 0;
}

// The participants of a conversation of several users count like tagged users.
static int add_room_members(struct finder *finder, struct change *change) {
    const struct message_change *message = &change->message;
    struct participants others;
    struct room_view view;
    int found =
        message->room.direct ? 0 : store_whole_room(finder->store, &message->room.uuid, &view, finder->err);
    if (found != 1) return found;
    finder->author = &message->author;
    finder->in_text = true;
    if (add_group_members(finder, &change->extension, view.number) != 0 ||
        store_participants(finder->store, &message->author, &view, &others, finder->err) != 0)
        return -1;
    finder->in_text = false;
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
static void search_message(struct finder *finder, struct str body, const struct uuid *author) {
    struct mention_search search = {.visit = add_user, .context = finder};
    struct err why = {0};
    finder->author = author;
    const struct value *activity = value_read(finder->parser, body, &why);
    finder->failed |= why.code == ERR_MEMORY;
    if (body.len <= MENTIONS_RENDERED_MAX)
        finder->failed |= activity_render(&finder->reader, finder->parser, activity, &finder->text) != 0 ||
                          mentions_find_in_text(&search, activity, buf_str(&finder->text)) != 0;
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
        search_message(finder, message->body, &message->author);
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
    search_message(&finder, change->value, &change->message.author);
    int found = store_message(store, STR(""), change->extension.thread, search_root, &finder, &why);
    if (finder.root != 0) found = store_message(store, STR(""), finder.root, search_root, &finder, &why);
    if (found >= 0) found = add_room_members(&finder, change);
    parser_close(finder.parser);
    buf_free(&finder.reader.scratch);
    buf_free(&finder.text);
    change->extension.mentioned = buf_str(storage);
    if (found >= 0 && !finder.failed) return 0;
    return why.code != ERR_NONE ? err_set(err, why.code, "%s", why.text)
                                : err_set(err, ERR_MEMORY, "out of memory");
}
