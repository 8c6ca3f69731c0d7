// Tracks which users are online. See user_presence.h.
#define HASH_NONFATAL_OOM          1 // An element that could not be added has hh.tbl == NULL.
#define uthash_nonfatal_oom(entry) ((void)(entry))
#include "stream/rooms/user_presence.h"

#include "wire/activity.h"
#include "wire/value.h"

#include <stdlib.h>
#include <uthash.h>
#include <utlist.h>

#define USERS_PER_FRAME 40u // A line with this many UUIDs fits into the smallest max_message.

struct online_user {
    struct uuid account;
    unsigned subscriptions; // at this node
    uint64_t round;         // the last round in which another node reported the user, or 0
    UT_hash_handle hh;
};

// --- the table, with the lock held -------------------------------------------------------------------------

static struct online_user *find_user(const struct user_presence *presence, const struct uuid *account) {
    struct online_user *user;
    HASH_FIND(hh, presence->users, account, sizeof *account, user);
    return user;
}

// Returns NULL if out of memory.
static struct online_user *find_or_add_user(struct user_presence *presence, const struct uuid *account) {
    struct online_user *user = find_user(presence, account);
    if (user != NULL) return user;
    user = calloc(1, sizeof *user);
    if (user == NULL) return NULL;
    user->account = *account;
    HASH_ADD(hh, presence->users, account, sizeof user->account, user);
    if (user->hh.tbl != NULL) return user;
    free(user);
    return NULL;
}

static bool is_online(const struct user_presence *presence, const struct online_user *user) {
    return user != NULL && (user->subscriptions > 0 || user->round >= presence->round);
}

static void forget_if_offline(struct user_presence *presence, struct online_user *user) {
    if (is_online(presence, user)) return;
    HASH_DEL(presence->users, user);
    free(user);
}

// --- this node's users -------------------------------------------------------------------------------------

int user_presence_enter(struct user_presence *presence, const struct uuid *account) {
    pthread_mutex_lock(&presence->lock);
    struct online_user *user = find_or_add_user(presence, account);
    if (user != NULL) user->subscriptions++;
    pthread_mutex_unlock(&presence->lock);
    return user != NULL ? 0 : -1;
}

void user_presence_leave(struct user_presence *presence, const struct uuid *account) {
    pthread_mutex_lock(&presence->lock);
    struct online_user *user = find_user(presence, account);
    if (user != NULL && --user->subscriptions == 0) forget_if_offline(presence, user);
    pthread_mutex_unlock(&presence->lock);
}

bool user_presence_is_online(struct user_presence *presence, const struct uuid *account) {
    pthread_mutex_lock(&presence->lock);
    bool online = is_online(presence, find_user(presence, account));
    pthread_mutex_unlock(&presence->lock);
    return online;
}

// --- the other nodes ---------------------------------------------------------------------------------------

// If the frame cannot be written or appended, it is lost, and the requesting node's wait times out.
static void send_frame(struct user_presence *presence, const struct uuid *request, const char *before,
                       struct str users, const char *after) {
    struct live_header header = {.room = *request, .run = presence->live->run};
    struct buf frame = {0};
    if (buf_append(&frame, &header, sizeof header) == 0 &&
        buf_printf(&frame, ACTIVITY_FRAME_PREFIX "\"activity\":{%s%.*s%s}}\n", before, (int)users.len,
                   users.ptr, after) == 0 &&
        frame.len <= presence->live->frame_max)
        (void)reel_append(presence->live->reel, &(struct reel_frame){.bytes = buf_str(&frame)});
    buf_free(&frame);
}

static void respond(struct user_presence *presence, const struct uuid *request) {
    const size_t piece = (size_t)USERS_PER_FRAME * UUID_TEXT_SIZE;
    struct buf users = {0};
    char text[UUID_TEXT_SIZE];
    pthread_mutex_lock(&presence->lock);
    for (const struct online_user *user = presence->users; user != NULL; user = user->hh.next) {
        if (user->subscriptions == 0) continue;
        uuid_format(&user->account, text);
        text[UUID_TEXT_SIZE - 1] = ' ';
        if (buf_append(&users, text, sizeof text) != 0) break;
    }
    pthread_mutex_unlock(&presence->lock);
    struct str rest = users.len > 0 ? buf_str(&users) : STR("");
    for (; rest.len > piece; rest = (struct str){rest.ptr + piece, rest.len - piece})
        send_frame(presence, request, "\"online\":\"", (struct str){rest.ptr, piece}, "\"");
    send_frame(presence, request, "\"online\":\"", rest, "\",\"last\":true");
    buf_free(&users);
}

// Until the round ends, the users of the previous round also count as online.
static void take_response(struct user_presence *presence, struct str users) {
    struct uuid account;
    pthread_mutex_lock(&presence->lock);
    for (size_t at = 0; at + UUID_TEXT_SIZE <= users.len; at += UUID_TEXT_SIZE) {
        if (!uuid_parse((struct str){users.ptr + at, UUID_TEXT_SIZE - 1}, &account)) break;
        struct online_user *user = find_or_add_user(presence, &account);
        if (user != NULL) user->round = presence->round + 1;
    }
    pthread_mutex_unlock(&presence->lock);
}

static void release_waiting(struct user_presence *presence) {
    while (presence->waiting != NULL) {
        struct presence_wait *wait = presence->waiting;
        presence->waiting = wait->next;
        mailbox_post(wait->home, wait->done);
    }
}

static void end_round(struct user_presence *presence, uint64_t now_ms) {
    struct online_user *user, *next;
    pthread_mutex_lock(&presence->lock);
    presence->round++;
    HASH_ITER(hh, presence->users, user, next) forget_if_offline(presence, user);
    pthread_mutex_unlock(&presence->lock);
    presence->request = (struct uuid){0};
    presence->due_ms = now_ms + PRESENCE_CACHE_MS;
    release_waiting(presence);
}

void user_presence_refresh(struct user_presence *presence, struct presence_wait *wait, uint64_t now_ms) {
    LL_PREPEND(presence->waiting, wait);
    if (!uuid_is_nil(&presence->request)) return;
    if (now_ms < presence->due_ms) {
        release_waiting(presence);
    } else if (presence->other_nodes == 0) {
        end_round(presence, now_ms);
    } else {
        uuid_random(&presence->request);
        presence->responses = 0;
        presence->due_ms = now_ms + PRESENCE_WAIT_MS;
        send_frame(presence, &presence->request, "\"request\":true", STR(""), "");
    }
}

void user_presence_receive(struct user_presence *presence, const struct message *message, uint64_t now_ms) {
    const struct value *body = message->activity;
    struct live_header header;
    if (!room_read_live(message, &header) || !uuid_is_nil(&header.author) || uuid_is_nil(&header.room))
        return;
    if (value_is_true(value_member(body, "request"))) {
        respond(presence, &header.room);
    } else if (uuid_equal(&header.room, &presence->request)) {
        take_response(presence, value_member_text(body, "online"));
        if (value_is_true(value_member(body, "last")) && ++presence->responses >= presence->other_nodes)
            end_round(presence, now_ms);
    }
}

uint64_t user_presence_tick(struct user_presence *presence, uint64_t now_ms) {
    if (!uuid_is_nil(&presence->request) && now_ms >= presence->due_ms) end_round(presence, now_ms);
    return uuid_is_nil(&presence->request) ? UINT64_MAX : presence->due_ms;
}

// --- starting and stopping ---------------------------------------------------------------------------------

void user_presence_init(struct user_presence *presence, struct live_ring *live) {
    *presence = (struct user_presence){.live = live, .round = 1};
    pthread_mutex_init(&presence->lock, NULL); // Without attributes, this cannot fail.
}

void user_presence_fini(struct user_presence *presence) {
    if (presence->live == NULL) return;
    presence->round++; // An outstanding request may have recorded users for the next round.
    end_round(presence, 0);
    pthread_mutex_destroy(&presence->lock);
}
