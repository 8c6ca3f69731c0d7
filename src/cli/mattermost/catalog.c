// Collects the users, teams and channels of a bulk export. See catalog.h.
#include "cli/mattermost/catalog.h"

#include "cli/mattermost/post_text.h"
#include "lists/slack_roles.h"
#include "wire/preference_change.h"

#include <inttypes.h>
#include <stdlib.h>

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

#define DETAIL_MAX 1024 // bytes of an address or a name. No account or room has a longer one.

// The first byte of a key.
enum { KEY_USER = 'u', KEY_WEBHOOK = 'w', KEY_TEAM = 't', KEY_CHANNEL = 'c', KEY_CONVERSATION = 'd' };

struct catalog_entry {
    union {
        struct author author;
        struct team team;
        struct chat_place place;
    };
    uint32_t number; // its position in the array of its kind
    UT_hash_handle hh;
    char key[];
};

static int out_of_memory(struct err *err) {
    return err_set(err, ERR_MEMORY, "out of memory");
}

// --- the index -----------------------------------------------------------------------------------------------

static void *pointer_at(const struct buf *array, size_t number) {
    void *pointer = NULL;
    if (number < array->len / sizeof pointer)
        memcpy((void *)&pointer, array->data + number * sizeof pointer, sizeof pointer);
    return pointer;
}

struct author *catalog_author_at(const struct catalog *catalog, size_t number) {
    return pointer_at(&catalog->authors, number);
}

struct team *catalog_team_at(const struct catalog *catalog, size_t number) {
    return pointer_at(&catalog->teams, number);
}

struct chat_place *catalog_place_at(const struct catalog *catalog, size_t number) {
    return pointer_at(&catalog->places, number);
}

struct place_member *place_member_at(const struct chat_place *place, size_t number) {
    struct place_member *members = (void *)place->members.data;
    return number < place->members.len / sizeof *members ? &members[number] : NULL;
}

const struct author *place_peer_of(const struct chat_place *place, const struct author *member) {
    const struct place_member *first = place_member_at(place, 0), *second = place_member_at(place, 1);
    return first->author == member && second != NULL ? second->author : first->author;
}

bool place_is_open(const struct chat_place *place) {
    return place->is_public && place->team->is_open;
}

void catalog_fini(struct catalog *catalog) {
    struct author *author;
    struct chat_place *place = NULL;
    struct team *team = NULL;
    HASH_CLEAR(hh, catalog->index);
    for (size_t i = 0; (author = catalog_author_at(catalog, i)) != NULL; i++) {
        buf_free(&author->email);
        buf_free(&author->name);
        buf_free(&author->login);
        free(author);
    }
    for (size_t i = 0; (place = catalog_place_at(catalog, i)) != NULL; i++) {
        buf_free(&place->members);
        buf_free(&place->title);
        buf_free(&place->topic);
        buf_free(&place->room_name);
        buf_free(&place->pins);
        free(place);
    }
    for (size_t i = 0; (team = catalog_team_at(catalog, i)) != NULL; i++) {
        buf_free(&team->members);
        free(team);
    }
    buf_free(&catalog->authors);
    buf_free(&catalog->teams);
    buf_free(&catalog->places);
    buf_free(&catalog->key);
}

static int count_entry(struct catalog *catalog, struct err *err) {
    if (++catalog->entries <= CATALOG_ENTRIES_MAX) return 0;
    return err_set(err, ERR_LIMIT,
                   "the export has more than 5,000,000 users, channels, conversations and memberships: "
                   "leave some teams out");
}

// The key of a channel contains the address of its team. Returns 1, 0 if the name is invalid, or -1.
static int set_key(struct catalog *catalog, char kind, const struct team *team, struct str name,
                   struct err *err) {
    uintptr_t scope = (uintptr_t)team;
    if (name.len == 0 || name.len > CATALOG_NAME_MAX) return 0;
    buf_truncate(&catalog->key, 0);
    return buf_append(&catalog->key, &kind, 1) || buf_append(&catalog->key, &scope, sizeof scope) ||
                   buf_append_str(&catalog->key, name)
               ? out_of_memory(err)
               : 1;
}

static struct catalog_entry *find_entry(const struct catalog *catalog) {
    struct catalog_entry *entry;
    HASH_FIND(hh, catalog->index, catalog->key.data, catalog->key.len, entry);
    return entry;
}

// Finds the entry for catalog->key, or adds a zeroed one to the index and to the array. Returns NULL on failure.
static struct catalog_entry *find_or_add(struct catalog *catalog, struct buf *array, struct err *err) {
    struct catalog_entry *entry = find_entry(catalog);
    if (entry != NULL || count_entry(catalog, err) != 0) return entry;
    void *bytes = entry = calloc(1, sizeof *entry + catalog->key.len);
    if (entry == NULL || buf_append(array, (const void *)&bytes, sizeof bytes) != 0) {
        free(entry);
        (void)out_of_memory(err);
        return NULL;
    }
    entry->number = (uint32_t)(array->len / sizeof bytes - 1);
    memcpy(entry->key, catalog->key.data, catalog->key.len);
    HASH_ADD_KEYPTR(hh, catalog->index, entry->key, catalog->key.len, entry);
    if (entry->hh.tbl != NULL) return entry;
    (void)out_of_memory(err);
    return NULL;
}

// Returns the entry's own copy of the name that ends its key.
static struct str name_of(const struct catalog_entry *entry, struct str name) {
    return (struct str){entry->key + entry->hh.keylen - name.len, name.len};
}

// --- authors and places --------------------------------------------------------------------------------------

static int find_author(struct catalog *catalog, char kind, struct str name, struct author **author,
                       struct err *err) {
    int valid = set_key(catalog, kind, NULL, name, err);
    if (valid != 1) return valid;
    struct catalog_entry *entry = find_or_add(catalog, &catalog->authors, err);
    if (entry == NULL) return -1;
    *author = &entry->author;
    if (entry->author.username.len > 0) return 1;
    entry->author = (struct author){.number = entry->number,
                                    .kind = kind == KEY_WEBHOOK ? AUTHOR_WEBHOOK : AUTHOR_UNLISTED,
                                    .username = name_of(entry, name)};
    uuid_random(&entry->author.uuid);
    // No login has a space, so this one cannot pass for a user's.
    struct buf *login = &entry->author.login;
    return text_append_line(login, name, CATALOG_NAME_MAX) < 0 || buf_append_text(login, " (imported)") != 0
               ? out_of_memory(err)
               : 1;
}

int catalog_author(struct catalog *catalog, struct str username, struct author **author, struct err *err) {
    return find_author(catalog, KEY_USER, username, author, err);
}

int catalog_webhook(struct catalog *catalog, struct str name, struct author **author, struct err *err) {
    return find_author(catalog, KEY_WEBHOOK, name, author, err);
}

static int find_team(struct catalog *catalog, struct str name, struct team **team, struct err *err) {
    int valid = set_key(catalog, KEY_TEAM, NULL, name, err);
    if (valid != 1) return valid;
    struct catalog_entry *entry = find_or_add(catalog, &catalog->teams, err);
    if (entry == NULL) return -1;
    entry->team.name = name_of(entry, name);
    *team = &entry->team;
    return 1;
}

// Finds a channel, and adds an unlisted one if necessary.
static int find_channel(struct catalog *catalog, struct team *team, struct str name,
                        struct chat_place **place, struct err *err) {
    int valid = set_key(catalog, KEY_CHANNEL, team, name, err);
    if (valid != 1) return valid;
    struct catalog_entry *entry = find_or_add(catalog, &catalog->places, err);
    if (entry == NULL) return -1;
    entry->place.number = entry->number;
    entry->place.team = team;
    entry->place.name = name_of(entry, name);
    *place = &entry->place;
    return 1;
}

int catalog_channel(struct catalog *catalog, struct str team, struct str name, struct chat_place **place,
                    struct err *err) {
    int valid = set_key(catalog, KEY_TEAM, NULL, team, err);
    struct catalog_entry *entry = valid == 1 ? find_entry(catalog) : NULL;
    if (entry != NULL) valid = set_key(catalog, KEY_CHANNEL, &entry->team, name, err);
    if (valid != 1) return valid;
    if (entry != NULL) entry = find_entry(catalog);
    if (entry == NULL || entry->place.kind != PLACE_CHANNEL) return 0;
    *place = &entry->place;
    return 1;
}

static int add_member(struct catalog *catalog, struct chat_place *place, struct place_member member,
                      struct err *err) {
    if (count_entry(catalog, err) != 0) return -1;
    return buf_append(&place->members, &member, sizeof member) == 0 ? 0 : out_of_memory(err);
}

static int compare_numbers(const void *left, const void *right) {
    uint32_t a = *(const uint32_t *)left, b = *(const uint32_t *)right;
    return (a > b) - (a < b);
}

// `numbers` has the sorted numbers of the authors, without repetitions.
static int find_conversation(struct catalog *catalog, const uint32_t *numbers, size_t count,
                             struct chat_place **place, struct err *err) {
    buf_truncate(&catalog->key, 0);
    if (buf_append(&catalog->key, &(char){KEY_CONVERSATION}, 1) ||
        buf_append(&catalog->key, numbers, count * sizeof *numbers))
        return out_of_memory(err);
    struct catalog_entry *entry = find_or_add(catalog, &catalog->places, err);
    if (entry == NULL) return -1;
    *place = &entry->place;
    if (entry->place.members.len > 0) return 1;
    entry->place =
        (struct chat_place){.number = entry->number, .kind = count > 2 ? PLACE_GROUP : PLACE_DIRECT};
    for (size_t i = 0; i < count; i++) {
        const struct place_member member = {catalog_author_at(catalog, numbers[i])};
        if (add_member(catalog, &entry->place, member, err) != 0) return -1;
    }
    return 1;
}

int catalog_conversation(struct catalog *catalog, const struct value *usernames, struct chat_place **place,
                         struct err *err) {
    size_t listed = value_kind(usernames) == VALUE_ARRAY ? value_count(usernames) : 0, count = 0;
    if (listed == 0) return 0;
    uint32_t *numbers = calloc(listed, sizeof *numbers);
    if (numbers == NULL) return out_of_memory(err);
    struct value_walk walk = value_walk(usernames);
    int found = 1;
    for (size_t i = 0; i < listed && found == 1; i++) {
        struct author *author;
        found = catalog_author(catalog, value_text(value_next(&walk)), &author, err);
        if (found == 1) numbers[i] = author->number;
    }
    qsort(numbers, listed, sizeof *numbers, compare_numbers);
    for (size_t i = 0; i < listed; i++)
        if (count == 0 || numbers[i] != numbers[count - 1]) numbers[count++] = numbers[i];
    if (found == 1) found = find_conversation(catalog, numbers, count, place, err);
    free(numbers);
    return found;
}

// --- lines ---------------------------------------------------------------------------------------------------

// Turns the result of a lookup into 0 or -1.
static int require(int found, const char *field, struct err *err) {
    if (found != 0) return found < 0 ? -1 : 0;
    return err_set(err, ERR_INVALID, "the field %s is missing or invalid: correct or remove the line", field);
}

static int refuse_repeat(const char *what, uint64_t first_line, struct err *err) {
    return err_set(err, ERR_INVALID,
                   "line %" PRIu64 " has a %s with the same name, so the owner of the messages is unclear: "
                   "remove one of the two lines",
                   first_line, what);
}

// Returns 1 if the topic was cut, 0 if not, or -1.
static int set_topic(struct chat_place *place, struct export_file *export, const struct value *channel) {
    struct str header = value_member_text(channel, "header");
    struct slack_message topic = {0};
    int rc =
        export_convert(export, header.len > 0 ? header : value_member_text(channel, "purpose"), NULL, &topic);
    if (rc == 0) rc = text_append_line(&place->topic, buf_str(&topic.text), TOPIC_MAX);
    slack_message_fini(&topic);
    return rc;
}

static int add_channel(struct catalog *catalog, struct export_file *export, const struct value *channel,
                       struct err *err) {
    struct team *team = NULL;
    struct chat_place *place = NULL;
    int64_t deleted_ms;
    if (require(find_team(catalog, value_member_text(channel, "team"), &team, err), "team", err) != 0 ||
        require(find_channel(catalog, team, value_member_text(channel, "name"), &place, err), "name", err) !=
            0 ||
        require(export_time(channel, "deleted_at", &deleted_ms), "deleted_at", err) != 0)
        return -1;
    if (place->kind == PLACE_CHANNEL) return refuse_repeat("channel", place->line, err);
    place->kind = PLACE_CHANNEL;
    place->line = export->line;
    place->is_public = str_equal_text(value_member_text(channel, "type"), "O");
    place->is_archived = deleted_ms > 0;
    int is_cut = set_topic(place, export, channel);
    if (is_cut < 0 ||
        text_append_line(&place->title, value_member_text(channel, "display_name"), DETAIL_MAX) < 0)
        return out_of_memory(err);
    catalog->omitted[OMITTED_CUT] += (uint64_t)is_cut;
    return 0;
}

// Raises *highest to the member's msg_count, and *sum with it.
static void count_messages(const struct value *member, uint64_t *highest, uint64_t *sum) {
    uint64_t count;
    if (!text_parse_u64(value_text(value_member(member, "msg_count")), &count) || count <= *highest ||
        count > UINT32_MAX)
        return;
    *sum += count - *highest;
    *highest = count;
}

static int add_memberships(struct catalog *catalog, struct author *author, const struct value *of_team,
                           struct err *err) {
    struct value_walk channels = value_walk(value_member(of_team, "channels"));
    struct team *team = NULL;
    if (require(find_team(catalog, value_member_text(of_team, "name"), &team, err), "teams", err) != 0 ||
        count_entry(catalog, err) != 0)
        return -1;
    if (buf_append(&team->members, &author->number, sizeof author->number) != 0) return out_of_memory(err);
    for (const struct value *channel; (channel = value_next(&channels)) != NULL;) {
        struct chat_place *place = NULL;
        char roles[DETAIL_MAX];
        (void)str_copy(value_member_text(channel, "roles"), roles, sizeof roles);
        const struct place_member member = {author, text_has(roles, STR("channel_admin"))};
        int found = find_channel(catalog, team, value_member_text(channel, "name"), &place, err);
        if (require(found, "channels", err) != 0 || add_member(catalog, place, member, err) != 0) return -1;
        // The export has no messages of the channels that it does not list. Mattermost lists the others first.
        if (place->kind == PLACE_CHANNEL)
            count_messages(channel, &place->counted, &catalog->tally.channels.counted);
    }
    return 0;
}

static int add_user(struct catalog *catalog, uint64_t line, const struct value *user, struct err *err) {
    struct value_walk teams = value_walk(value_member(user, "teams"));
    struct author *author;
    int64_t deleted_ms;
    if (require(catalog_author(catalog, value_member_text(user, "username"), &author, err), "username",
                err) != 0 ||
        require(export_time(user, "delete_at", &deleted_ms), "delete_at", err) != 0)
        return -1;
    if (author->line != 0)
        return refuse_repeat(author->kind == AUTHOR_BOT ? "bot" : "user", author->line, err);
    author->line = line;
    author->was_guest = slack_is_mattermost_guest(value_member_text(user, "roles"));
    author->kind = deleted_ms > 0 ? AUTHOR_DEACTIVATED : AUTHOR_ACTIVE;
    if (text_append_line(&author->email, value_member_text(user, "email"), DETAIL_MAX) < 0 ||
        text_append_line(&author->name, value_member_text(user, "first_name"), DETAIL_MAX) < 0 ||
        text_append_line(&author->name, value_member_text(user, "last_name"), DETAIL_MAX) < 0)
        return out_of_memory(err);
    catalog->omitted[OMITTED_AVATAR] += value_member_text(user, "profile_image").len > 0;
    for (const struct value *team; (team = value_next(&teams)) != NULL;)
        if (add_memberships(catalog, author, team, err) != 0) return -1;
    return 0;
}

static int add_bot(struct catalog *catalog, uint64_t line, const struct value *bot, struct err *err) {
    struct author *author;
    if (require(catalog_author(catalog, value_member_text(bot, "username"), &author, err), "username", err) !=
        0)
        return -1;
    if (author->line != 0 && author->kind != AUTHOR_BOT) return refuse_repeat("user", author->line, err);
    author->line = line;
    author->kind = AUTHOR_BOT;
    return 0;
}

// Each of its messages names the members of a conversation, so its own line is only counted.
static void count_conversation(struct catalog *catalog, const struct value *conversation) {
    struct value_walk members = value_walk(value_member(conversation, "participants"));
    uint64_t highest = 0;
    for (const struct value *member; (member = value_next(&members)) != NULL;)
        count_messages(member, &highest, &catalog->tally.conversations.counted);
    catalog->omitted[OMITTED_HEADER] += value_member_text(conversation, "header").len > 0;
}

int catalog_add_line(struct catalog *catalog, struct export_file *export, struct str type,
                     const struct value *content, struct err *err) {
    struct team *team = NULL;
    struct tally *tally = &catalog->tally;
    uint64_t line = export->line;
    bool is_direct = str_starts_with(type, "direct_");
    tally->has_conversations |= is_direct;
    if (str_equal_text(type, "post") || str_equal_text(type, "direct_post")) {
        (is_direct ? &tally->conversations : &tally->channels)->found +=
            1 + value_count(value_member(content, "replies"));
        return 0;
    }
    if (str_equal_text(type, "user")) return add_user(catalog, line, content, err);
    if (str_equal_text(type, "bot")) return add_bot(catalog, line, content, err);
    if (str_equal_text(type, "channel")) return add_channel(catalog, export, content, err);
    if (str_equal_text(type, "team"))
        return require(find_team(catalog, value_member_text(content, "name"), &team, err), "name", err);
    if (str_equal_text(type, "direct_channel"))
        count_conversation(catalog, content);
    else
        catalog->omitted[str_equal_text(type, "emoji") ? OMITTED_CUSTOM_EMOJI : OMITTED_LINE]++;
    return 0;
}
