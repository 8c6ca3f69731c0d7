// Searches for users, whose text becomes a query of SQLite's full-text search. The input is that text.
//
// No text may cause an error. Two databases have the same users, but only one has them in its full-text index, and
// both must give the same results.
#include "database.h"

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct {
    const char *login, *name, *email;
} users[] = {
    {"ann", "Ann O’Neil-Smith", "ann@example.org"},
    {"JSchmidt", "Jürgen Meyer-Schmidt", "100%_sure@example.net"},
    {"a\"b", "NOT near(AND) \"OR\" x* ^y z:{1}", NULL},
    {"ming", "李 明 ｍｉｎｇ", NULL},
    {"ivan.p", "Иван Straße", "Иван@example.org"},
    {"a_very_long_login_of_a_user", "", NULL},
};

static struct store *scanned, *indexed;

static struct store *create_database(bool with_index) {
    struct database database;
    database_begin(&database);
    for (unsigned i = 0; i < COUNT(users); i++)
        apply(database.store, adding_user(i + 1, users[i].login, users[i].name, users[i].email));
    // The store indexes an account only after several hundred further revisions.
    if (with_index) apply(database.store, (struct change){.kind = CHANGE_EPOCH, .clock = 1000000});
    return database_finish(&database);
}

static bool note_user(const struct account *account, void *context) {
    unsigned *found = context, bit = 1u << account->uuid.bytes[0];
    check(*found < bit); // Results come once each, in the order of creation.
    *found |= bit;
    return true;
}

// Returns a bit for each user that was found.
static unsigned search(struct store *store, struct str text, bool as_admin) {
    unsigned found = 0;
    check((as_admin ? store_search_with_email : store_search)(store, text, 0, COUNT(users), note_user, &found,
                                                              NULL) >= 0);
    return found;
}

int LLVMFuzzerInitialize(int *argc, char ***argv) {
    (void)argc, (void)argv;
    scanned = create_database(false);
    indexed = create_database(true);
    check(search(indexed, STR("example"), true) != 0 && search(indexed, STR("example"), false) == 0);
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const struct str text = {(const char *)data, size};
    unsigned by_user = search(indexed, text, false), by_admin = search(indexed, text, true);
    check(by_user == search(scanned, text, false));
    check(by_admin == search(scanned, text, true));
    check((by_user & ~by_admin) == 0);
    return 0;
}
