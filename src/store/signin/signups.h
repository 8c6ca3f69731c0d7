// Sign-up links, and the requests that await an admin's approval. wire/signup_change.h describes their changes.
//
// A link that no longer works keeps its row, so that a visitor learns the reason. Adding a link removes the rows
// that expired 30 days ago, and the oldest inactive row if there are too many.
//
// A request is not an account, and reserves its login only against other sign-ups. It has its own copy of the link's
// groups, rooms and flag `guest`, and outlives the link. It expires by elapsed time (store_tick), which no wrong clock
// can move. Before batch level 19, it expires by the wall clock: it is hidden at once, and the next sign-in or request
// deletes it.
//
// A guest joins the rooms as if an admin had added the guest: the admin who approves the request, or else the link's
// issuer. The rooms record that (room_joins.h), so a link is no hidden way into a private room.
//
// Times are wall-clock milliseconds. Lookups return 1, 0 if nothing was found, or -1. Lists work as in store.h, and
// their cursor is `created`.
#pragma once

#include "store/messages/user_rooms.h"
#include "wire/signup_change.h"

#define SIGNUP_LINKS_MAX    1000
#define SIGNUP_REQUESTS_MAX 10000
#define SIGNUP_REQUEST_MS   (30 * SIGNUP_DAY_MS)

enum signup_state {
    SIGNUP_ACTIVE,
    SIGNUP_ENDED, // Its issuer was revoked, or the database was restored, recovered or merged.
    SIGNUP_DELETED,
    SIGNUP_USED_UP,
    SIGNUP_EXPIRED,
    SIGNUP_UNKNOWN, // There is no such link.
};

struct signup_link {
    uint64_t created;       // revision
    struct uuid id, issuer; // The issuer is an admin's account, an admin token, or nil.
    int64_t created_ms;
    struct signup_terms terms;
    unsigned used;
    enum signup_state ended; // ACTIVE, ENDED or DELETED; signup_state_at has the whole state.
};

enum signup_state signup_state_at(const struct signup_link *link, int64_t now_ms);
int store_signup(struct store *store, const struct uuid *id, struct signup_link *link, struct err *err);
int store_find_signup(struct store *store, const struct secret_digest *secret, struct signup_link *link,
                      struct err *err);
// Lists the links that have not been deleted.
int store_signups(struct store *store, uint64_t after, unsigned limit,
                  bool (*each)(const struct signup_link *link, void *context), void *context,
                  struct err *err);
int store_count_active_signups(struct store *store, int64_t now_ms, struct err *err); // Returns -1 on error.
// Returns 1 if a user of the link would now have to wait for approval, 0 if not, or -1.
int store_signup_needs_approval(struct store *store, const struct signup_link *link, struct err *err);
// Finds a room of the link or request that was created at revision `created`. It finds no room that is deleted or
// archived, or that has become private since, because the admin chose that room while everybody could read it.
int store_signup_room(struct store *store, const struct uuid *uuid, uint64_t created, struct user_room *room,
                      struct err *err);
// Returns the outcome that a SIGNUP_USE would have, and changes nothing. The password need not be hashed yet.
enum outcome store_check_signup(struct store *store, const struct change *use, struct answer *answer,
                                struct err *err);

struct signup_request {
    uint64_t created;     // revision
    struct uuid id, link; // A request with a subject may have no link.
    int64_t created_ms;
    struct signup_list groups, rooms;
    bool guest;
    char issuer[CHANGE_ISSUER_MAX + 1],
        subject[CHANGE_SUBJECT_MAX + 1]; // They are empty if there is a password.
    bool verified;                       // The provider has verified the address.
    struct login login;
    char name[CHANGE_NAME_MAX + 1];
    struct email email;
    char created_from[CHANGE_ADDRESS_MAX + 1];
};

// `password` may be NULL.
int store_signup_request(struct store *store, const struct uuid *id, int64_t now_ms,
                         struct signup_request *request, struct credential *password, struct err *err);
// Finds the request for a folded login. `password` may be NULL.
int store_signup_password(struct store *store, const char *fold, int64_t now_ms, struct credential *password,
                          struct err *err);
int store_newest_signup_request(struct store *store, int64_t now_ms, struct signup_request *request,
                                struct err *err);
int store_signup_requests(struct store *store, int64_t now_ms, uint64_t after, unsigned limit,
                          bool (*each)(const struct signup_request *request, void *context), void *context,
                          struct err *err);
int store_count_signup_requests(struct store *store, int64_t now_ms, struct err *err); // Returns -1 on error.

// These two are for the writer. The first also counts hidden requests.
int store_has_signup_requests(struct store *store, struct err *err);
// Call it before the changes of each batch. With `by_elapsed_time`, the requests from before batch level 19 start their
// 30 days again, because their age is known only by the wall clock. Returns 0 or -1.
int store_choose_signup_ageing(struct store *store, bool by_elapsed_time, struct err *err);
