// Rolls that are compared (cluster/members/recover_compare.h), and one that is wrong: a row of it is changed, as a bad disk or a fault of
// the program would. It has to be found and mended, and nobody else's may be taken for it.
#include "roll.h"
#include "store/backup/image.h"

#include <inttypes.h>
#include <sqlite3.h>

#define QUICKER 400u // than members do it

static int open_database(const struct member *member, sqlite3 **db) {
    char path[192];
    snprintf(path, sizeof path, "%s/%s", member->directory, STORE_FILE);
    return sqlite3_open(path, db);
}

// Of one member in each run: two that are wrong in the same way would be right.
void damage(struct world *world, struct member *member) {
    sqlite3 *db = NULL;
    if (world->victim && world->victim != member) return;
    int rc = open_database(member, &db);
    if (rc == SQLITE_OK)
        rc = sqlite3_exec(db,
                          "UPDATE accounts SET created_from = created_from || '!' "
                          "WHERE created = (SELECT max(created) FROM accounts)",
                          NULL, NULL, NULL);
    bool changed = rc == SQLITE_OK && sqlite3_changes(db) == 1;
    sqlite3_close(db);
    if (rc == SQLITE_OK && !changed) return;
    world->victim = member; // also when the disk refuses: it may be written all the same
    world->wrong_since = member->replica.revision;
    world->saw[SAW_damages]++;
    tell(world, "a row of member %u is changed behind its back", member->index);
}

// Looks for the changed value in the database, because a power cut can undo both the change and its repair.
// Deleting the account copies the value into the stored response to that request.
bool is_corrupted(const struct world *world, const struct member *member) {
    static const char sql[] = "SELECT 1 FROM accounts WHERE created_from LIKE '%!' UNION ALL "
                              "SELECT 1 FROM requests WHERE created_from LIKE '%!'";
    sqlite3 *db = NULL;
    sqlite3_stmt *query = NULL;
    if (world->victim != member) return false;
    int rc = open_database(member, &db);
    if (rc == SQLITE_OK) rc = sqlite3_prepare_v2(db, sql, -1, &query, NULL);
    if (rc == SQLITE_OK) rc = sqlite3_step(query);
    sqlite3_finalize(query);
    sqlite3_close(db);
    return rc != SQLITE_DONE;
}

static void digest(struct world *world, struct member *member) {
    struct secret_digest digest;
    struct store_journal journal;
    struct err err = {0};
    struct store *moment = atomic_exchange(&member->replica.moment, NULL);
    if (!moment) return;
    if (store_journal(moment, &journal, &err) != 0 || store_moment_digest(moment, NULL, &digest, &err) != 0)
        wrong(world, "member %u cannot read its roll: %s", member->index, err.text);
    store_close(moment);
    member->roll = (struct roster_roll){.moment = journal.revision, .schema = 1};
    for (size_t i = 0; i < ROLLS_DIGEST_BYTES; i++)
        snprintf(member->roll.digest + 2 * i, 3, "%02x", (unsigned)digest.bytes[i]);
    tell(world, "member %u: its roll at revision %" PRIu64 " is %.8s", member->index, journal.revision,
         member->roll.digest);
}

// With its report, which others read.
void compare(struct world *world, struct member *member) {
    bool there[ROSTER_MEMBERS] = {0};
    digest(world, member);
    world->roster.count = MEMBERS;
    world->roster.members[member->index].roll = member->roll;
    world->roster.members[member->index].ready = member->replica.current && !member->replica.needs_image;
    for (unsigned i = 0; i < MEMBERS; i++) there[i] = world->members[i].alive;
    if (world->coordinator == (int)member->index &&
        rolls_due(&world->roster, there, (world->now_ms - world->named_ms) * QUICKER)) {
        world->named_ms = world->now_ms;
        member->replica.compares = true;
        member->again_ms = 0;
    }
    if (member->replica.needs_image) return;
    switch (rolls_judge(&world->roster, there, member->index)) {
    case ROLLS_OPEN:
    case ROLLS_SPLIT: return;
    case ROLLS_SAME:
        if (world->victim == member && member->roll.moment > world->wrong_since) world->wrong_since = 0;
        return;
    case ROLLS_APART: break;
    }
    if (world->victim != member)
        wrong(world, "member %u is told that its roll is another one, and nobody has changed it",
              member->index);
    tell(world, "member %u gives its roll up", member->index);
    world->saw[SAW_mended]++;
    member->roll = (struct roster_roll){.schema = 1};
    replica_renounce(&member->replica, "it was changed");
}
