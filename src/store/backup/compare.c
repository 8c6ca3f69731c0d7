// Looks for anything that only a saved database has. See compare.h.
//
// The schema `main` is the cluster's database, whose rows are `c`. The schema `saved` has the rows `s`.
#include "store/backup/compare.h"

#include "store/backup/image.h"
#include "store/internal.h"

#include <assert.h>

static_assert(MESSAGE_POSTED == 1 && MESSAGE_TOMBSTONE == 2 && CHANGE_KEYS_ADD == 34 &&
                  CHANGE_KEYS_WITHDRAW == 35,
              "the queries need these values");

// The same row, perhaps after an edit or a deletion.
#define SAME_MESSAGE                                                                                         \
    "c.id = s.id AND c.author = s.author AND c.room = s.room AND c.at_ms = s.at_ms "                         \
    "AND c.imported = s.imported "

// The newest row that both databases got from the same replicated log. They also shared every row before it,
// except for imported rows, which are inserted at old IDs.
#define NEWEST_SHARED                                                                                        \
    "(SELECT id FROM saved.messages s WHERE NOT imported AND "                                               \
    "EXISTS (SELECT 1 FROM main.messages c WHERE " SAME_MESSAGE ") ORDER BY id DESC LIMIT 1) "

// The cluster had the row, and has evicted it. Evicting a tombstone does not raise `lost`.
#define WAS_EVICTED                                                                                          \
    "NOT s.imported AND s.id <= " NEWEST_SHARED                                                              \
    "AND (s.kind = 2 OR s.id <= (SELECT lost FROM main.rooms WHERE id = s.room)) "

// The cluster has removed the row, or would have if it had received it. ?1 is the default age limit.
// Elapsed time stands still on a stopped node, so a row has expired only if the cluster's expiry has passed its ID too.
#define IS_OBSOLETE                                                                                          \
    "(s.room > 0 AND NOT EXISTS (SELECT 1 FROM main.groups WHERE created = s.room) "                         \
    "  AND NOT EXISTS (SELECT 1 FROM main.user_rooms WHERE id = s.room)) "                                   \
    "OR EXISTS (SELECT 1 FROM main.rooms WHERE id = s.room AND cleared >= s.id "                             \
    "  AND (id >= 0 OR (a, b) = (SELECT a, b FROM saved.rooms WHERE id = s.room))) "                         \
    "OR EXISTS (SELECT 1 FROM main.purges WHERE author = s.author AND until >= s.id "                        \
    "  AND (room IS NULL OR room = s.room)) "                                                                \
    "OR EXISTS (SELECT 1 FROM main.rooms WHERE id = s.room "                                                 \
    "  AND (s.kind = 2 OR s.id <= iif(expired > 0, expired, lost)) "                                         \
    "  AND (SELECT elapsed_ms FROM main.meta) - s.elapsed_ms >= "                                            \
    "    coalesce(nullif(max_age_ms, 0), nullif(?1, 0))) "

#define GENERAL_UUID "(SELECT group_uuid FROM saved.rooms WHERE id = 0)"

#define LATER_CHANGES "FROM main.changes WHERE clock > (SELECT coalesce(max(clock), 0) FROM saved.changes)"

// No later change is about the object with this UUID.
#define UNCHANGED                                                                                            \
    " NOT IN (SELECT uuid " LATER_CHANGES " AND uuid NOT NULL UNION SELECT member " LATER_CHANGES            \
    " AND member NOT NULL) "

// Each query returns a row if the saved database may have something of its own.
static const char *const queries[] = {
    // Both databases follow the same log, so the cluster's has not been installed. Or the saved file has lost its data.
    "SELECT 1 FROM saved.journal s, main.journal c WHERE s.identity IN (c.identity, '')",

    // A logged change is missing. The cluster may have trimmed old entries, but the newest must be there.
    // An entry without its login belongs to a user whom the cluster has erased.
    "SELECT 1 FROM saved.changes s WHERE clock >= "
    "min(coalesce((SELECT min(clock) FROM main.changes), 0), (SELECT max(clock) FROM saved.changes)) "
    "AND NOT EXISTS (SELECT 1 FROM main.changes c WHERE c.clock = s.clock AND c.kind = s.kind "
    "AND c.sets = s.sets AND c.at_ms = s.at_ms AND c.uuid IS s.uuid AND c.member IS s.member "
    "AND ((c.login IS s.login AND c.name = s.name) OR (c.login IS NULL AND s.login NOT NULL)))",

    // An object is missing or differs, although the cluster has not changed it since.
    "SELECT 1 FROM saved.accounts s WHERE NOT EXISTS (SELECT 1 FROM main.accounts c "
    "WHERE c.created = s.created AND c.uuid = s.uuid AND c.login = s.login AND c.name = s.name "
    "AND c.email = s.email AND c.secret_hash IS s.secret_hash) AND uuid" UNCHANGED,
    "SELECT 1 FROM saved.attributes s WHERE NOT EXISTS (SELECT 1 FROM main.attributes c "
    "WHERE c.account = s.account AND c.field = s.field AND c.value = s.value) "
    "AND (SELECT uuid FROM saved.accounts WHERE created = s.account)" UNCHANGED,
    "SELECT 1 FROM saved.groups s WHERE NOT EXISTS (SELECT 1 FROM main.groups c WHERE c.created = s.created "
    "AND c.uuid = s.uuid AND c.name = s.name) AND uuid" UNCHANGED,
    "SELECT 1 FROM saved.membership s WHERE NOT EXISTS (SELECT 1 FROM main.membership c "
    "WHERE c.account = s.account AND c.grp = s.grp AND c.muted = s.muted AND c.moderator = s.moderator "
    "AND c.locks = s.locks) "
    "AND (SELECT uuid FROM saved.accounts WHERE created = s.account)" UNCHANGED
    "AND coalesce((SELECT uuid FROM saved.groups WHERE created = s.grp), " GENERAL_UUID ")" UNCHANGED,
    "SELECT 1 FROM saved.general s, main.general c WHERE c.speakers IS NOT s.speakers "
    "AND " GENERAL_UUID UNCHANGED,
    "SELECT 1 FROM saved.user_rooms s WHERE NOT EXISTS (SELECT 1 FROM main.user_rooms c WHERE c.id = s.id "
    "AND c.uuid = s.uuid AND c.name = s.name AND c.private_since = s.private_since "
    "AND c.archived = s.archived AND c.locks = s.locks) AND uuid" UNCHANGED,
    "SELECT 1 FROM saved.user_room_members s WHERE NOT EXISTS (SELECT 1 FROM main.user_room_members c "
    "WHERE c.account = s.account AND c.room = s.room AND c.joined = s.joined AND c.muted = s.muted "
    "AND c.moderator = s.moderator AND c.removed = s.removed AND c.locks = s.locks) "
    "AND (SELECT uuid FROM saved.accounts WHERE created = s.account)" UNCHANGED
    "AND (SELECT uuid FROM saved.user_rooms WHERE id = s.room)" UNCHANGED,
    "SELECT 1 FROM saved.room_joins s WHERE NOT EXISTS (SELECT 1 FROM main.room_joins c "
    "WHERE c.revision = s.revision AND c.room = s.room AND c.kind = s.kind AND c.at_ms = s.at_ms) "
    "AND (SELECT uuid FROM saved.user_rooms WHERE id = s.room)" UNCHANGED,
    "SELECT 1 FROM saved.credentials s WHERE NOT EXISTS (SELECT 1 FROM main.credentials c WHERE c.id = s.id "
    "AND c.account = s.account AND c.lookup = s.lookup AND c.data = s.data) "
    "AND (SELECT uuid FROM saved.accounts WHERE created = s.account)" UNCHANGED,
    "SELECT 1 FROM saved.unix_entries s WHERE NOT EXISTS (SELECT 1 FROM main.unix_entries c "
    "WHERE c.revision = s.revision AND c.owner = s.owner AND c.number = s.number AND c.name = s.name)",
    "SELECT 1 FROM saved.tokens s WHERE NOT EXISTS (SELECT 1 FROM main.tokens c WHERE c.id = s.id "
    "AND c.token = s.token) AND id" UNCHANGED,
    "SELECT 1 FROM saved.apps s WHERE NOT EXISTS (SELECT 1 FROM main.apps c WHERE c.uuid = s.uuid "
    "AND c.name = s.name AND c.secret = s.secret AND c.settings = s.settings) AND uuid" UNCHANGED,
    "SELECT 1 FROM saved.keys s WHERE NOT EXISTS (SELECT 1 FROM main.keys c WHERE c.id = s.id "
    "AND c.bytes = s.bytes) AND NOT EXISTS (SELECT 1 " LATER_CHANGES " AND kind IN (34, 35))",
    "SELECT 1 FROM saved.settings s WHERE NOT EXISTS (SELECT 1 FROM main.settings c WHERE c.key = s.key "
    "AND c.value = s.value) AND key NOT IN (SELECT name " LATER_CHANGES " AND uuid IS NULL)",

    // A bulk deletion is missing.
    "SELECT 1 FROM saved.rooms s JOIN main.rooms c USING (id) WHERE s.cleared > c.cleared",
    "SELECT 1 FROM saved.purges s WHERE NOT EXISTS (SELECT 1 FROM main.purges c WHERE c.number = s.number "
    "AND c.author = s.author AND c.room IS s.room AND c.until = s.until)",

    // The deletion of a single file is missing.
    "SELECT 1 FROM main.files f JOIN main.messages c ON c.id = f.message JOIN saved.messages s "
    "ON " SAME_MESSAGE "WHERE f.id NOT IN (SELECT id FROM saved.files)",

    // A message, or the notice of an edit or a deletion, is missing or differs.
    "SELECT 1 FROM saved.messages s LEFT JOIN main.messages c ON " SAME_MESSAGE "WHERE NOT coalesce(CASE "
    "WHEN c.id IS NULL THEN (" WAS_EVICTED ") OR " IS_OBSOLETE "WHEN s.kind = 1 AND c.kind = 2 THEN 1 "
    "ELSE c.kind = s.kind AND c.target IS s.target "
    "AND (c.edited_ms > s.edited_ms OR (c.edited_ms = s.edited_ms AND c.body IS s.body)) END, 0) "
    "ORDER BY s.id DESC",
};

static int is_stopped(void *stop) {
    return atomic_load_explicit((const atomic_bool *)stop, memory_order_relaxed);
}

// Returns 1 if the query has a row, 0 if not, and -1 on error.
static int has_row(struct store *store, const char *sql, uint64_t age_ms, struct err *err) {
    struct row row = {.store = store};
    int rc = sqlite3_prepare_v2(store->db, sql, -1, &row.statement, NULL);
    if (rc != SQLITE_OK) return store_refused(store, rc, err);
    if (sqlite3_bind_parameter_count(row.statement) > 0) ROW_BIND(&row, AS_NATURAL(age_ms));
    int found = row_next(&row, err);
    (void)sqlite3_finalize(row.statement);
    return found;
}

static int compare(struct store *store, const char *saved, const atomic_bool *stop, struct err *err) {
    struct room_settings settings;
    char *sql = sqlite3_mprintf("ATTACH '%q/" STORE_FILE "' AS saved", saved);
    int found = sql != NULL ? store_exec(store, sql, err) : store_refused(store, SQLITE_NOMEM, err);
    sqlite3_free(sql);
    if (found != 0 || store_hold(store, 0, err) != 0 || store_room_settings(store, &settings, err) != 0)
        return -1;
    sqlite3_progress_handler(store->db, 1000, is_stopped, (void *)(uintptr_t)stop);
    for (size_t i = 0; i < sizeof queries / sizeof *queries && found == 0; i++)
        found = has_row(store, queries[i], settings.age_ms, err);
    return found < 0 ? -1 : !found;
}

// The saved database is checked through its own connection first. Otherwise its damage would be blamed on the
// cluster's database (damage.h).
int store_is_redundant(const char *saved, const char *data, const atomic_bool *stop, struct err *err) {
    struct store *store = store_open_reader(saved, err);
    int rc = store != NULL ? store_check_pages(store, stop, err) : -1;
    store_close(store);
    store = rc == 0 ? store_open_reader(data, err) : NULL;
    rc = store != NULL ? compare(store, saved, stop, err) : -1;
    store_close(store);
    return rc;
}
