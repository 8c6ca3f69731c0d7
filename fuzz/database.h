// Small SQLite databases for the fuzzers of searches. Accounts and groups are numbers, as in the store's unit tests.
#pragma once

#include "../tests/unit/store/user_room_changes.h"
#include "store/directory/directory.h"
#include "world.h"

#define COUNT(array) (sizeof(array) / sizeof *(array))

struct database {
    struct scratch scratch;
    struct store *store;
};

// Creates a database and begins the transaction that fills it.
static inline void database_begin(struct database *database) {
    check(scratch_make(&database->scratch) == 0);
    database->store = store_open_writer(database->scratch.directory, NULL);
    check(database->store != NULL && store_begin(database->store, NULL) == 0);
}

// Commits, and removes the files so that a crash leaves nothing behind. The open store can still be read.
static inline struct store *database_finish(struct database *database) {
    check(store_commit(database->store, NULL) == 0);
    scratch_remove(&database->scratch);
    return database->store;
}

// Applies a change that must succeed. Returns the ID of the message that it has stored, if any.
static inline uint64_t apply(struct store *store, struct change change) {
    struct answer answer;
    check(store_apply(store, &change, &answer, NULL) == OUTCOME_DONE);
    return answer.message;
}

// `email` may be NULL.
static inline struct change adding_user(unsigned number, const char *login, const char *name,
                                        const char *email) {
    struct change change = from_machine(change_creating(login, number));
    check(str_copy(str_of(name), change.name, sizeof change.name));
    check(email == NULL || email_parse(str_of(email), &change.email, NULL) == 0);
    return change;
}

static inline struct change adding_group(unsigned number, const char *name) {
    struct change change = from_machine(change_of(CHANGE_GROUP_ADD, number));
    check(group_name_parse(str_of(name), &change.login, NULL) == 0);
    return change;
}

static inline struct change changing_member(enum change_kind kind, unsigned group, unsigned user) {
    struct change change = from_machine(change_of(kind, group));
    change.member = id_of(user);
    return change;
}
