// Notifies other threads of commits. Each watch has one mailbox message and a list of undelivered events.
// While the message is in flight, new events are added to the list, so a slow watcher costs only the memory
// for that list.
//
//   storage thread                                    watcher's thread
//   watches_end: accounts ──► watches_tell: list ──mail──► deliver: takes the list ──► callback
//
// All allocation happens before the batch commits, so notification cannot fail.
#include "cluster/log/order_watch.h"

#include "wire/change_cases.h"

#include <assert.h>
#include <pthread.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

struct watch {
    struct mail mail;
    struct watches *watches;
    struct watch *next, *prev;
    struct mailbox *mailbox;
    watch_callback *callback;
    void *context;
    bool mailed; // the mailbox message is in flight
    bool left;   // the watch was removed; delivering the message frees it
    uint64_t clock;
    struct ended *pending; // accounts whose sessions the batch being applied ends
    struct ended *ended;   // accounts whose sessions have ended; the watcher has not been told yet
};

struct watches {
    pthread_mutex_t mutex; // guards the list and all its watches
    struct watch *list;
};

struct watches *watches_open(void) {
    struct watches *watches = calloc(1, sizeof *watches);
    if (watches) pthread_mutex_init(&watches->mutex, NULL); // cannot fail with default attributes on Linux
    return watches;
}

void watches_close(struct watches *watches) {
    if (!watches) return;
    assert(!watches->list);
    pthread_mutex_destroy(&watches->mutex);
    free(watches);
}

static void free_list(struct ended *list) {
    while (list) {
        struct ended *next = list->next;
        free(list);
        list = next;
    }
}

static void free_watch(struct watch *watch) {
    free_list(watch->pending);
    free_list(watch->ended);
    free(watch);
}

// --- the watcher's thread ---------------------------------------------------------------------------------

static void deliver(struct mail *mail, void *context) {
    (void)context;
    struct watch *watch = (struct watch *)((char *)mail - offsetof(struct watch, mail));
    if (watch->left) { // removed by this same thread, and already unlinked
        free_watch(watch);
        return;
    }
    pthread_mutex_lock(&watch->watches->mutex);
    struct ended *ended = watch->ended;
    uint64_t clock = watch->clock;
    watch->ended = NULL;
    watch->mailed = false;
    pthread_mutex_unlock(&watch->watches->mutex);
    watch->callback(clock, ended, watch->context); // may remove the watch
    free_list(ended);
}

struct watch *watches_add(struct watches *watches, struct mailbox *mailbox, watch_callback *callback,
                          void *context) {
    struct watch *watch = calloc(1, sizeof *watch);
    if (!watch) return NULL;
    *watch = (struct watch){
        .mail.deliver = deliver,
        .watches = watches,
        .mailbox = mailbox,
        .callback = callback,
        .context = context,
    };
    pthread_mutex_lock(&watches->mutex);
    DL_APPEND(watches->list, watch);
    pthread_mutex_unlock(&watches->mutex);
    return watch;
}

void watches_remove(struct watches *watches, struct watch *watch) {
    if (!watch) return;
    pthread_mutex_lock(&watches->mutex);
    DL_DELETE(watches->list, watch);
    bool mailed = watch->mailed;
    watch->left = true;
    pthread_mutex_unlock(&watches->mutex);
    if (!mailed) free_watch(watch);
}

// --- the storage thread -----------------------------------------------------------------------------------

int watches_end(struct watches *watches, const struct answer *answer) {
    struct watch *watch;
    int rc = 0;
    pthread_mutex_lock(&watches->mutex);
    DL_FOREACH(watches->list, watch) {
        struct ended *ended = malloc(sizeof *ended);
        if (!ended) {
            rc = -1;
            break;
        }
        ended->uuid = answer->whose;
        ended->clock = answer->clock;
        LL_APPEND(watch->pending, ended);
    }
    pthread_mutex_unlock(&watches->mutex);
    return rc;
}

void watches_forget(struct watches *watches) {
    struct watch *watch;
    pthread_mutex_lock(&watches->mutex);
    DL_FOREACH(watches->list, watch) {
        free_list(watch->pending);
        watch->pending = NULL;
    }
    pthread_mutex_unlock(&watches->mutex);
}

void watches_tell(struct watches *watches, uint64_t clock) {
    struct watch *watch;
    pthread_mutex_lock(&watches->mutex);
    DL_FOREACH(watches->list, watch) {
        LL_CONCAT(watch->ended, watch->pending);
        watch->pending = NULL;
        watch->clock = clock;
        if (watch->mailed) continue;
        watch->mailed = true;
        mailbox_post(watch->mailbox, &watch->mail);
    }
    pthread_mutex_unlock(&watches->mutex);
}

const struct uuid *event_ends_connections(const struct logged *logged) {
    switch (logged->kind) {
        SKIP_KINDS_WITHOUT_EVENT;
    case CHANGE_MODIFY: return logged->sets & CHANGE_SETS_ENDING ? &logged->uuid : NULL;
    case CHANGE_DELETE:
    case CHANGE_USER_ERASE:
    case CHANGE_TOKEN_REVOKE: return &logged->uuid;
    // Enabling TOTP and removing an app password end connections. The event does not record the type of the
    // credential, so any type counts here. Clients whose credentials are still valid can reconnect.
    case CHANGE_CREDENTIAL_ADD:
    case CHANGE_CREDENTIAL_REMOVE: return &logged->member;
    // These kinds never set answer.ended.
    case CHANGE_CREATE:
    case CHANGE_SETTING_PUT:
    case CHANGE_SETTING_DELETE:
    case CHANGE_TOKEN_ADD:
    case CHANGE_SCOPED_TOKEN_ADD:
    case CHANGE_RENEW:
    case CHANGE_EPOCH:
    case CHANGE_GROUP_ADD:
    case CHANGE_GROUP_MODIFY:
    case CHANGE_GROUP_DELETE:
    case CHANGE_MEMBER_ADD:
    case CHANGE_MEMBER_REMOVE:
    case CHANGE_USER_ROOM_ADD:
    case CHANGE_USER_ROOM_MODIFY:
    case CHANGE_USER_ROOM_DELETE:
    case CHANGE_ROOM_NAME_RELEASE:
    case CHANGE_ROOM_MEMBER_SET:
    case CHANGE_ROOM_MEMBER_LEAVE:
    case CHANGE_ROOM_MEMBER_REMOVE:
    case CHANGE_TOPIC_PUT:
    case CHANGE_ROOM_NOTIFY_PUT:
    case CHANGE_NOTIFY_DELETE:
    case CHANGE_NOTIFY_PUT:
    case CHANGE_MISSED_OFF:
    case CHANGE_MISSED_ON:
    case CHANGE_BLOCK_ADD:
    case CHANGE_BLOCK_REMOVE:
    case CHANGE_AVATAR_PUT:
    case CHANGE_UNIX_ADD:
    case CHANGE_UNIX_MODIFY:
    case CHANGE_UNIX_DELETE:
    case CHANGE_UNIX_RETIRE:
    case CHANGE_SIGNUP_ADD:
    case CHANGE_SIGNUP_DELETE:
    case CHANGE_SIGNUPS_END:
    case CHANGE_SIGNUP_USE:
    case CHANGE_SIGNUP_APPROVE:
    case CHANGE_SIGNUP_REJECT:
    case CHANGE_APP_ADD:
    case CHANGE_APP_MODIFY:
    case CHANGE_APP_SECRET:
    case CHANGE_APP_DELETE:
    case CHANGE_WEBHOOK_ADD:
    case CHANGE_WEBHOOK_MODIFY:
    case CHANGE_WEBHOOK_DELETE:
    case CHANGE_KEYS_ADD:
    case CHANGE_KEYS_WITHDRAW:
    case CHANGE_CREDENTIAL_RESET:
    case CHANGE_LOGIN_RELEASE: break;
    }
    return NULL;
}
