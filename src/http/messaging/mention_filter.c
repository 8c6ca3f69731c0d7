// Selects the messages that mention one user. See mention_filter.h.
#include "http/messaging/mention_filter.h"

#include "render/activity_text.h"
#include "store/directory/directory.h"
#include "store/messages/mentioned_groups.h"
#include "store/messages/message_search.h"
#include "store/messages/room_preferences.h"

#include <assert.h>
#include <stdio.h>

static int out_of_memory(struct err *err) {
    return err_set(err, ERR_MEMORY, "out of memory");
}

static int probe_for(struct str name, struct probe *probe) {
    struct message_search search;
    char word[LOGIN_MAX_BYTES + sizeof "@"];
    (void)snprintf(word, sizeof word, "@%.*s", (int)name.len, name.ptr);
    int rc = message_search_init(&search, str_of(word));
    *probe = search.probe;
    message_search_fini(&search);
    return rc;
}

int mention_filter_init(struct mention_filter *filter, struct store *store, const struct uuid *user,
                        const char *login, struct err *err) {
    *filter = (struct mention_filter){.store = store, .user = *user, .err = err, .reader.verbatim = true};
    filter->parser = parser_open(0, PARSER_DEPTH_MAX);
    if (filter->parser == NULL || probe_for(str_of(login), &filter->probes[0]) != 0)
        return out_of_memory(err);
    struct str words = str_of(MENTION_EVERYONE), word;
    for (size_t i = 0; search_next_word(&words, &word); i++) {
        assert(i < MENTION_EVERYONE_WORDS);
        if (probe_for(word, &filter->probes[i + 1]) != 0) return out_of_memory(err);
        filter->probes[i].alternative = &filter->probes[i + 1];
    }
    return 0;
}

// Other logins matter too, because `@ann.lee` mentions ann only if there is no user ann.lee.
static int look_up(const struct login *login, void *context) {
    struct mention_filter *filter = context;
    struct account account;
    int found = store_find(filter->store, login->fold, &account, NULL, filter->err);
    filter->names_user |= found == 1 && uuid_equal(&account.uuid, &filter->user);
    return found;
}

int mention_filter_matches(struct mention_filter *filter, const struct stored_message *message) {
    struct mention_search search = {.visit = look_up, .context = filter};
    struct err why = {0};
    if (uuid_equal(&message->author, &filter->user)) return 0;
    filter->names_user = false;
    const struct value *activity = value_read(filter->parser, message->body, &why);
    bool parsed = why.code != ERR_MEMORY &&
                  activity_render(&filter->reader, filter->parser, activity, &filter->text) == 0 &&
                  mentions_find(&search, activity, buf_str(&filter->text)) == 0;
    parser_forget(filter->parser);
    if (!parsed) return filter->err->code != 0 ? -1 : out_of_memory(filter->err);
    int mentioned =
        filter->names_user || search.everyone
            ? 1
            : store_is_in_mentioned_group(filter->store, &filter->user, message->groups, filter->err);
    if (mentioned != 1) return mentioned;
    int blocks = store_blocks(filter->store, &filter->user, &message->author, filter->err);
    return blocks < 0 ? -1 : !blocks;
}

void mention_filter_fini(struct mention_filter *filter) {
    parser_close(filter->parser);
    buf_free(&filter->reader.scratch);
    buf_free(&filter->text);
}
