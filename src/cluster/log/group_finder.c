// Finds the groups that a message mentions. See group_finder.h.
#include "cluster/log/group_finder.h"

#include "render/activity_text.h"
#include "render/mention.h"
#include "store/messages/messages.h"

#include <string.h>

struct finder {
    struct store *store;
    const struct mentioner *user; // If it is NULL, only the names in `known` count.
    struct str known;             // These entries take precedence over the present names of groups.
    struct buf *found;
    unsigned count;
    struct err err;
};

static bool find_entry(struct str list, const char *name, struct group_mention *mention) {
    while (group_mention_next(&list, mention))
        if (strcmp(mention->name, name) == 0) return true;
    return false;
}

static int add_group(const struct login *login, void *context) {
    struct finder *finder = context;
    struct group_mention mention;
    if (find_entry(buf_str(finder->found), login->name, &mention)) return 1;
    if (finder->count == GROUP_MENTIONS_MAX) return 0;
    int found = find_entry(finder->known, login->name, &mention);
    if (found == 0 && finder->user != NULL)
        found =
            store_mentionable_group(finder->store, finder->user, login->fold, &mention.group, &finder->err);
    if (found != 1) return found;
    (void)str_copy(str_of(login->name), mention.name, sizeof mention.name);
    finder->count++;
    return group_mention_append(finder->found, &mention) == 0 ? 1 : -1;
}

static int fail(const struct finder *finder, struct err *err) {
    return finder->err.code != ERR_NONE ? err_set(err, finder->err.code, "%s", finder->err.text)
                                        : err_set(err, ERR_MEMORY, "out of memory");
}

static int search_message(struct finder *finder, struct change *change, struct err *err) {
    struct mention_search search = {.visit = add_group, .context = finder};
    struct activity_reader reader = {.verbatim = true};
    struct buf text = {0};
    struct err why = {0};
    struct parser *parser = parser_open(0, PARSER_DEPTH_MAX);
    if (parser == NULL) return fail(finder, err);
    const struct value *activity = value_read(parser, change->value, &why);
    bool searched = why.code != ERR_MEMORY && activity_render(&reader, parser, activity, &text) == 0 &&
                    mentions_find_in_text(&search, activity, buf_str(&text)) == 0;
    parser_close(parser);
    buf_free(&reader.scratch);
    buf_free(&text);
    change->extension.groups = buf_str(finder->found);
    return searched ? 0 : fail(finder, err);
}

// In HTML, an entity can stand for the sign.
bool group_finder_applies(const struct change *change) {
    struct str json = change->value;
    return !change->message.room.direct && json.len <= MENTIONS_RENDERED_MAX &&
           (mentions_have_sign(json) || memchr(json.ptr, '&', json.len) != NULL);
}

struct edited {
    struct buf groups;
    bool is_direct, failed;
};

// This needs no access check, because apply refuses an edit of another user's message.
static bool note_edited(const struct stored_message *message, void *context) {
    struct edited *edited = context;
    edited->is_direct = message->room < ROOM_GENERAL;
    edited->failed = buf_append_str(&edited->groups, message->groups) != 0;
    return true;
}

int group_finder_for_user(struct store *store, struct change *change, bool sees_directory,
                          struct buf *storage, struct err *err) {
    const struct message_change *message = &change->message;
    const struct mentioner user = {message->author, sees_directory};
    struct edited edited = {0};
    int rc = change->kind == CHANGE_EDIT
                 ? store_message(store, str_of(message->origin), message->id, note_edited, &edited, err)
                 : 0;
    struct finder finder = {
        .store = store, .user = &user, .known = buf_str(&edited.groups), .found = storage};
    if (rc >= 0 && !edited.is_direct)
        rc = edited.failed ? fail(&finder, err) : search_message(&finder, change, err);
    buf_free(&edited.groups);
    return rc < 0 ? -1 : 0;
}

// The message itself is searched too, because it must show each mention.
int group_finder_for_webhook(struct store *store, struct change *change, struct str addressed,
                             struct buf *storage, struct err *err) {
    const struct mentioner bot = {.account = change->message.author, .sees_directory = true};
    struct buf allowed = {0};
    struct finder finder = {.store = store, .user = &bot, .found = &allowed};
    struct mention_search search = {.visit = add_group, .context = &finder};
    int rc = mentions_search_text(&search, addressed) == 0 ? 0 : fail(&finder, err);
    if (rc == 0 && allowed.len > 0)
        rc = search_message(&(struct finder){.known = buf_str(&allowed), .found = storage}, change, err);
    buf_free(&allowed);
    return rc;
}
