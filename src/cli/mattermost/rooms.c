// Creates the rooms of an import. Every room is new, because old history must never reach the members of an existing room.
#include "cli/mattermost/job.h"

#include "base/glyph.h"
#include "store/messages/user_rooms.h"
#include "wire/preference_change.h"
#include "wire/user_room_change.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#define NAME_CHARS (LOGIN_MAX_CHARS - 1) // The "@" counts too.
// After this number, one counter serves all names, so that many equal names stay cheap.
#define SMALL_TRIES 100

static enum outcome apply(struct history_job *job, enum change_kind kind, const struct chat_place *place,
                          const struct uuid *member, const struct user_room_change *fields) {
    struct change change = {.kind = kind, .machine = true, .uuid = place->room};
    struct answer answer;
    struct buf value = {0};
    if (member != NULL) change.member = *member;
    if (kind == CHANGE_USER_ROOM_ADD)
        change.extension.room_kind = place->kind == PLACE_GROUP ? ROOM_KIND_CONVERSATION : ROOM_KIND_NAMED;
    if (user_room_change_encode(fields, &value) != 0) {
        buf_free(&value);
        (void)err_set(&job->err, ERR_MEMORY, "out of memory");
        return OUTCOME_FAILED;
    }
    change.value = buf_str(&value);
    enum outcome outcome = history_import_apply(&job->database, &change, &answer, &job->err);
    buf_free(&value);
    if (outcome != OUTCOME_DONE && outcome != OUTCOME_FAILED)
        (void)err_set(&job->err, ERR_LIMIT, "%s",
                      answer.refusal != NULL ? answer.refusal : outcome_name(outcome));
    return outcome;
}

// --- names ---------------------------------------------------------------------------------------------------

// Copies those of the first characters that a room's name can have. Returns false if it has left the end out.
static bool copy_name(struct str title, size_t most, char name[LOGIN_MAX_BYTES + 1]) {
    size_t len = 0, count = 0;
    bool has_gap = false;
    name[0] = '\0';
    for (size_t at = 0; at < title.len;) {
        struct glyph glyph = glyph_next((struct str){title.ptr + at, title.len - at});
        const struct str bytes = {title.ptr + at, glyph.len};
        at += glyph.len;
        has_gap |= glyph.kind == GLYPH_SPACE && len > 0;
        if ((len == 0 && glyph.character == '@') || login_parse(bytes, &(struct login){0}, NULL) != 0)
            continue;
        count += 1u + has_gap;
        if (count > most) return false;
        len += (size_t)snprintf(name + len, LOGIN_MAX_BYTES + 1 - len, "%s%.*s", has_gap ? " " : "",
                                (int)bytes.len, bytes.ptr);
        has_gap = false;
    }
    return true;
}

// Sets the name for one attempt, of which the first has no number. Returns whether the title was cut.
static bool name_channel(struct history_job *job, const struct chat_place *place, unsigned attempt,
                         struct login *name) {
    const struct str titles[] = {buf_str(&place->title), place->name, STR("room")};
    char base[LOGIN_MAX_BYTES + 1], number[24] = "", text[sizeof base + sizeof number];
    if (attempt > 1)
        (void)snprintf(number, sizeof number, " %" PRIu64,
                       attempt <= SMALL_TRIES ? attempt : SMALL_TRIES + ++job->next_room_number);
    for (size_t i = 0;; i++) {
        bool fits = copy_name(titles[i], NAME_CHARS - strlen(number), base);
        (void)snprintf(text, sizeof text, "%s%s", base, number);
        if (user_room_name_parse(str_of(text), name)) return !fits; // It accepts the last title.
    }
}

static void name_group(struct login *name) {
    char text[16];
    (void)snprintf(text, sizeof text, "room-%u", (unsigned)(100000 + secret_random_u64() % 900000));
    (void)user_room_name_parse(str_of(text), name);
}

// --- rooms ---------------------------------------------------------------------------------------------------

static int add_room(struct history_job *job, struct chat_place *place) {
    // Access check: a channel is public only within its team, but an open room admits every user.
    struct user_room_change fields = {.sets = USER_ROOM_SETS_NAME | USER_ROOM_SETS_PRIVATE,
                                      .is_private = !place_is_open(place)};
    enum outcome outcome = OUTCOME_TAKEN;
    bool is_cut = false;
    (void)str_copy(buf_str(&place->topic), fields.topic, sizeof fields.topic);
    uuid_random(&place->room);
    for (unsigned attempt = 1; outcome == OUTCOME_TAKEN; attempt++) {
        if (place->kind == PLACE_GROUP)
            name_group(&fields.name);
        else
            is_cut = name_channel(job, place, attempt, &fields.name);
        outcome = apply(job, CHANGE_USER_ROOM_ADD, place, NULL, &fields);
    }
    if (outcome != OUTCOME_DONE) return -1;
    job->catalog.omitted[OMITTED_CUT] += is_cut;
    return buf_append_text(&place->room_name, fields.name.name) == 0
               ? 0
               : err_set(&job->err, ERR_MEMORY, "out of memory");
}

static int add_member(struct history_job *job, struct chat_place *place, const struct place_member *member) {
    const struct author *user = member->author;
    bool moderates = member->is_moderator && !user->is_guest;
    const struct user_room_change fields = {
        .sets = USER_ROOM_JOINS | (moderates ? USER_ROOM_SETS_MODERATOR : 0u), .moderator = moderates};
    job->catalog.omitted[OMITTED_MODERATOR] += moderates != member->is_moderator;
    if (!user->has_account) {
        job->catalog.omitted[OMITTED_MEMBER_ACCOUNT]++;
        return 0;
    }
    enum outcome outcome = apply(job, CHANGE_ROOM_MEMBER_SET, place, &user->uuid, &fields);
    place->accounts++;
    if (outcome != OUTCOME_FULL || place->accounts > ROOM_MEMBERS_MAX)
        return outcome == OUTCOME_DONE ? 0 : -1;
    job->line = user->line;
    return err_set(
        &job->err, ERR_LIMIT,
        "%.*s would be a member of more than 1,000 rooms and group conversations: remove the user from "
        "some channels, export without archived channels, or set herald.history.age to leave out old "
        "conversations",
        (int)user->login.len, user->login.data);
}

// As in a conversation that the chat creates, every message notifies the members.
static int notify_of_all(struct history_job *job, const struct chat_place *place) {
    char bytes[NOTIFY_CHOICE_SIZE];
    struct change change = {.kind = CHANGE_ROOM_NOTIFY_PUT,
                            .machine = true,
                            .uuid = place->room,
                            .value =
                                notify_choice_encode(&(struct notify_choice){.level = NOTIFY_ALL}, bytes)};
    enum outcome outcome = history_import_apply(&job->database, &change, &(struct answer){0}, &job->err);
    assert(outcome == OUTCOME_DONE || outcome == OUTCOME_FAILED);
    return outcome == OUTCOME_DONE ? 0 : -1;
}

int rooms_create(struct history_job *job, struct chat_place *place) {
    const struct place_member *member;
    if (add_room(job, place) != 0 || (place->kind == PLACE_GROUP && notify_of_all(job, place) != 0))
        return -1;
    for (size_t i = 0; (member = place_member_at(place, i)) != NULL; i++)
        if (add_member(job, place, member) != 0) return -1;
    return 0;
}

// The channels that are in use choose their names before the archived ones.
int rooms_create_channels(struct history_job *job) {
    struct chat_place *place;
    for (int archived = 0; archived <= 1; archived++) {
        for (size_t i = 0; (place = catalog_place_at(&job->catalog, i)) != NULL; i++) {
            if (place->is_archived != archived) continue;
            job->line = place->line;
            if (place->kind == PLACE_UNLISTED)
                job->catalog.omitted[OMITTED_MEMBER_UNLISTED] +=
                    place->members.len / sizeof(struct place_member);
            if (place->kind == PLACE_CHANNEL &&
                (job_continue(job, 0, 0) != 0 || rooms_create(job, place) != 0))
                return -1;
        }
    }
    return 0;
}

static int mark_read(struct history_job *job, const struct chat_place *place) {
    const struct place_member *member;
    for (size_t i = 0; (member = place_member_at(place, i)) != NULL; i++) {
        if (history_import_mark_read(&job->database, &member->author->uuid,
                                     &place_peer_of(place, member->author)->uuid, place->newest_id,
                                     &job->err) != 0)
            return -1;
    }
    return 0;
}

// The name stays only if the report lists the author's UUID, with which an admin can erase it.
static int name_authors(struct history_job *job, const struct chat_place *place) {
    static_assert(CATALOG_NAME_MAX + sizeof " (imported)" <= IMPORTED_NAME_MAX, "every name must fit");
    const struct place_member *member;
    for (size_t i = 0; (member = place_member_at(place, i)) != NULL; i++) {
        const struct author *author = member->author;
        if (!author->has_account && author->messages > 0 &&
            history_import_name_author(&job->database, &author->uuid, buf_str(&author->login), &job->err) !=
                0)
            return -1;
    }
    return 0;
}

int rooms_finish(struct history_job *job) {
    const struct user_room_change archive = {.sets = USER_ROOM_SETS_ARCHIVED, .archived = true};
    const struct chat_place *place;
    job->line = 0;
    for (size_t i = 0; (place = catalog_place_at(&job->catalog, i)) != NULL; i++) {
        if (place->is_archived && apply(job, CHANGE_USER_ROOM_MODIFY, place, NULL, &archive) != OUTCOME_DONE)
            return -1;
        if (place->kind == PLACE_DIRECT && place->messages > 0 &&
            (name_authors(job, place) != 0 || mark_read(job, place) != 0))
            return -1;
    }
    return 0;
}
