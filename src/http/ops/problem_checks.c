// The periodic checks. See problem_checks.h.
#include "http/ops/problem_checks.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/size_text.h"
#include "base/two_nodes.h"
#include "cluster/log/propose_health.h"
#include "cluster/log/propose_space.h"
#include "cluster/members/member.h"
#include "http/ops/privacy.h"
#include "http/server_private.h"
#include "http/webhooks/webhook_problems.h"
#include "languages/languages.h"
#include "notify/logout_health.h"
#include "notify/missed.h"
#include "notify/push.h"
#include "serve/conn_limits.h"
#include "store/backup/image.h"
#include "store/directory/guests.h"
#include "store/disk.h"
#include "store/files/file_bytes.h"
#include "store/files/file_volume.h"
#include "store/files/missing_files.h"
#include "store/messages/missed_mail.h"
#include "store/messages/retention.h"
#include "store/send_cursors.h"
#include "store/signin/push_subscriptions.h"
#include "wire/known_settings.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#define GIB              (UINT64_C(1) << 30)
#define MESSAGE_SPACE    (UINT64_C(64) << 10) // With less spare disk space, even short messages are refused.
#define CLUSTER_DELAY_MS 10000                // An election or the restart of a node takes less time.
#define DEFERRAL_MS      (15 * 60 * 1000)     // Greylisting takes less time.
#define PUSH_OUTAGE_MS   10000                // A push has had four attempts by then.
#define PROGRESS_MS      60000                // between two log lines about a removal
#define CLOCK_LEAD_MS    10000
#define NAMED_AUTHORS    3
#define CHECK_FOLDER                                                                                         \
    "check that the volume of the folder files is mounted, and that the server's user owns the folder and "  \
    "its files"
#define EARLIEST_MS INT64_C(1767225600000) // 1 January 2026, before the first release

static bool is_ignored(const struct problem_checks *checks, enum listed_id id) {
    return (checks->ignored & LISTED_BIT(id)) != 0;
}

static void report(enum listed_id id, bool exists, const char *cause, const char *remedy) {
    if (exists)
        problem_list_set(id, cause, remedy);
    else
        problem_list_clear(id);
}

// Returns true once a condition has held at every run for `delay_ms`.
static bool has_lasted(struct problem_checks *checks, enum listed_id id, bool holds, int64_t delay_ms) {
    int64_t now_ms = clock_wall_ms(), *began_ms = &checks->began_ms[id];
    if (!holds || *began_ms == 0 || *began_ms > now_ms) *began_ms = holds ? now_ms : 0;
    return holds && now_ms - *began_ms >= delay_ms;
}

// --- settings and damage ----------------------------------------------------------------------------------

static bool is_invalid(struct store *store, const struct known_setting *known) {
    struct setting setting;
    struct buf value = {0};
    bool invalid =
        store_setting(store, known->key, &setting, &value, NULL) == 1 &&
        (strcmp(known->key, LANGUAGE_SETTING) == 0 ? language_find(buf_str(&value)) == NULL
                                                   : !known_setting_is_valid(known, buf_str(&value)));
    buf_free(&value);
    return invalid;
}

// The values are left out, because the sentence is public.
static void check_settings(struct store *store) {
    const struct known_setting *known, *last = NULL;
    char keys[460] = "", cause[500], remedy[136] = "set them again", sentence[LISTED_TEXT_SIZE];
    unsigned count = 0;
    for (size_t i = 0; (known = known_setting_at(i)) != NULL; i++) {
        if (!is_invalid(store, known)) continue;
        size_t len = strlen(keys);
        (void)snprintf(keys + len, sizeof keys - len, "%s%s", count++ > 0 ? ", " : "", known->key);
        last = known;
    }
    if (last == NULL) {
        problem_list_clear(LISTED_SETTINGS);
        return;
    }
    if (count > 1) {
        (void)snprintf(cause, sizeof cause, "these settings have invalid values: %s", keys);
    } else {
        (void)snprintf(cause, sizeof cause, "the setting %s has an invalid value", last->key);
        (void)snprintf(remedy, sizeof remedy, "set it to %s", last->values);
    }
    (void)snprintf(sentence, sizeof sentence, "%s; %s", cause, remedy);
    problem_list_set_public(LISTED_SETTINGS, cause, remedy, sentence);
}

// A single server keeps the problem until it starts with an intact database.
// A cluster node reports and repairs damage itself (recover_compare.h).
static void check_damage(const struct http_server *server, struct store *store) {
    if (server->member == NULL && store_is_damaged(store))
        problem_list_set_public(LISTED_DAMAGE, "a request met a corrupted page of the database",
                                DAMAGE_REMEDY, DAMAGE_SENTENCE);
}

void problem_checks_refresh(const struct http_server *server, struct store *store) {
    check_settings(store);
    check_damage(server, store);
}

static void read_ignored(struct problem_checks *checks) {
    struct setting setting;
    struct buf value = {0};
    int found = store_setting(checks->store, "herald.ignore", &setting, &value, NULL);
    if (found == 0 || (found == 1 && !known_setting_problems(buf_str(&value), &checks->ignored)))
        checks->ignored = 0;
    buf_free(&value);
}

// --- the message history and files ------------------------------------------------------------------------

// Once the oldest messages reach the age limit, the history stops growing, and a higher usage is no reason to warn.
static bool is_expiring(struct store *store, const struct room_settings *limits) {
    uint64_t due_ms;
    return limits->age_ms > 0 && store_history_due(store, &due_ms, NULL) == 0 &&
           due_ms <= limits->age_ms / 20;
}

// The warning ends a little below its threshold, so that a usage that hovers there is reported once.
static bool is_near_limit(struct store *store, const struct room_settings *limits, double percent) {
    double usage = percent + (problem_list_has(LISTED_HISTORY) ? 2 : 0);
    return usage >= 95 || (usage >= 80 && !is_expiring(store, limits));
}

// The log leaves out the small removals that follow from an unchanged age limit.
static void log_removal(struct problem_checks *checks, uint64_t remaining) {
    int64_t now_ms = clock_wall_ms();
    if (remaining > REMOVAL_ROWS && now_ms - checks->removal_logged_ms >= PROGRESS_MS) {
        log_info(L_MSG("removing expired messages"), L_UINT("remaining", remaining));
        checks->removal_logged_ms = now_ms;
    } else if (remaining == 0 && checks->removal_logged_ms != 0) {
        log_info(L_MSG("all expired messages are removed"));
        checks->removal_logged_ms = 0;
    }
}

// Appends the users with the most data to the cause of a problem, which is never public.
static void name_largest_authors(struct store *store, char cause[LISTED_TEXT_SIZE]) {
    struct uuid author;
    struct account account;
    uint64_t bytes;
    char size[SIZE_TEXT_SIZE], part[LISTED_TEXT_SIZE];
    for (unsigned i = 0; i < NAMED_AUTHORS && store_largest_author(store, i, &author, &bytes, NULL) == 1;
         i++) {
        size_t len = strlen(cause);
        if (store_find_uuid(store, &author, &account, NULL, NULL) != 1) uuid_format(&author, account.login);
        (void)snprintf(part, sizeof part, "%s%s (%s)", i == 0 ? LARGEST_AUTHORS : ", ", account.login,
                       size_text(bytes, size));
        if (len + strlen(part) >= LISTED_TEXT_SIZE) return;
        memcpy(cause + len, part, strlen(part) + 1);
    }
}

static bool name_account(const char *login, uint64_t bytes, void *context) {
    char *cause = context, size[SIZE_TEXT_SIZE];
    size_t len = strlen(cause);
    int added =
        snprintf(cause + len, LISTED_TEXT_SIZE - len, "%s %s (%s%s)", cause[len - 1] == ':' ? "" : ",", login,
                 size_text(bytes, size), bytes >= HISTORY_QUOTA ? ", refused" : "");
    if (len + (size_t)added < LISTED_TEXT_SIZE) return true;
    cause[len] = '\0';
    return false;
}

// Like the warning about the whole history, this one ends a little below its threshold.
static void check_quota(const struct problem_checks *checks) {
    char cause[LISTED_TEXT_SIZE] = "an account's new messages are refused once it stores 1 GiB:";
    uint64_t threshold = HISTORY_QUOTA / 100 * (problem_list_has(LISTED_QUOTA) ? 88 : 90);
    int near = store_near_quota(checks->store, threshold, name_account, cause, NULL);
    if (near >= 0)
        report(
            LISTED_QUOTA, near == 1 && !is_ignored(checks, LISTED_HISTORY), cause,
            "to delete all messages of the account, run herald message purge --by LOGIN --yes" LISTED_AS_ADMIN
            "; or set an age limit in Settings, or a size limit for all messages, which replaces the quota");
}

static void check_history(struct problem_checks *checks) {
    static const char remedy[] =
        "raise the size limit or set an age limit in Settings, or run herald settings set "
        "herald.history.size "
        "SIZE" LISTED_AS_ADMIN
        "; to delete all messages of a user, run herald message purge --by LOGIN --yes" LISTED_AS_ADMIN
        "; if the oldest messages may be lost, add history to the setting herald.ignore";
    struct history_state history;
    struct room_settings limits;
    char used[SIZE_TEXT_SIZE], limit[SIZE_TEXT_SIZE], cause[LISTED_TEXT_SIZE];
    if (store_history_state(checks->store, &history, NULL) != 0 ||
        store_room_settings(checks->store, &limits, NULL) != 0)
        return;
    log_removal(checks, history.expired_rows);
    check_quota(checks);
    double percent = 100 * (double)history.bytes / (double)limits.size;
    bool wanted = !is_ignored(checks, LISTED_HISTORY);
    bool near = wanted && is_near_limit(checks->store, &limits, percent);
    bool still_full =
        problem_list_has(LISTED_EVICTION) && limits.size <= checks->history_limit && percent >= 90;
    // At startup, a history that is full and has lost rows before will lose more with the next message.
    bool evicts = checks->history_limit == 0 ? history.evicted > 0 && percent >= 98
                                             : history.evicted > checks->evicted || still_full;
    checks->evicted = history.evicted;
    checks->history_limit = limits.size;
    (void)snprintf(cause, sizeof cause,
                   "the users with the most data lose their oldest messages, %" PRIu64
                   " so far, to keep the history within %s",
                   history.evicted, size_text(limits.size, limit));
    if (wanted && evicts) name_largest_authors(checks->store, cause);
    report(LISTED_EVICTION, wanted && evicts, cause, remedy);
    (void)snprintf(cause, sizeof cause, "room messages use %s of %s (%.0f%%)", size_text(history.bytes, used),
                   limit, percent);
    if (near && !evicts) name_largest_authors(checks->store, cause);
    report(LISTED_HISTORY, near && !evicts, cause, remedy);
}

// Like the warning about the history, this one ends a little below its threshold.
static void check_file_space(const struct problem_checks *checks) {
    struct history_state history;
    struct room_settings limits;
    char used[SIZE_TEXT_SIZE], limit[SIZE_TEXT_SIZE], cause[LISTED_TEXT_SIZE];
    if (store_history_state(checks->store, &history, NULL) != 0 ||
        store_room_settings(checks->store, &limits, NULL) != 0)
        return;
    double percent = limits.files.size > 0 ? 100 * (double)history.file_bytes / (double)limits.files.size : 0;
    bool near = percent >= (problem_list_has(LISTED_FILE_SPACE) ? 88 : 90);
    (void)snprintf(cause, sizeof cause, "files use %s of %s (%.0f%%), %s are refused",
                   size_text(history.file_bytes, used), size_text(limits.files.size, limit), percent,
                   percent >= 100 ? "so all uploads" : "and uploads beyond that");
    report(LISTED_FILE_SPACE, near && !is_ignored(checks, LISTED_FILE_SPACE), cause,
           "delete files, or raise their size limit or set an age limit in Settings, or run herald settings "
           "set herald.files.size SIZE" LISTED_AS_ADMIN
           "; to see who uses the space, run herald file usage" LISTED_AS_ADMIN);
}

// --- storage ----------------------------------------------------------------------------------------------

static void describe_volume(const struct problem_checks *checks, const struct file_volume *volume,
                            struct err *why) {
    char subject[200];
    (void)snprintf(subject, sizeof subject, "the folder %.150s/" FILES_FOLDER, checks->server->on.directory);
    file_volume_describe(volume, subject, why);
}

static const char *const volume_remedies[] = {
    [VOLUME_USABLE] = "free or add space on that disk, or delete files; if the server needs no uploads, run "
                      "herald settings set herald.files.size 0" LISTED_AS_ADMIN,
    [VOLUME_FULL] = "free or add space on its disk, and check the disk's inodes and quotas",
    [VOLUME_UNWRITABLE] = CHECK_FOLDER "; the folder needs mode 700 on a writable volume, and a symbolic "
                                       "link needs an existing target",
    [VOLUME_UNMOUNTED] =
        "mount the volume, which has the entry " FILE_VOLUME_MARK
        "; if you have replaced it on purpose, delete " FILE_VOLUME_RECORD " in the data directory",
    [VOLUME_HUNG] = "check whether the disk or network mount of the folder files hangs or is overloaded",
};

// The warning begins this many bytes before writes are refused, and ends a little later.
static uint64_t warning_margin(uint64_t base, uint64_t disk_size) {
    uint64_t margin = base + (disk_size / 10 < GIB ? disk_size / 10 : GIB);
    return problem_list_has(LISTED_DISK) ? margin + margin / 8 : margin;
}

// Returns true, with the figures in `cause`, if uploads still work but will soon lack disk space.
static bool check_uploads(const struct problem_checks *checks, char cause[LISTED_TEXT_SIZE]) {
    const struct file_volume volume = file_volume_latest();
    struct room_settings limits;
    struct err why;
    uint64_t unwritten;
    char available[SIZE_TEXT_SIZE], needed[SIZE_TEXT_SIZE];
    if (store_room_settings(checks->store, &limits, NULL) != 0 ||
        store_unwritten_bytes(checks->store, &unwritten, NULL) != 0)
        return false;
    bool needs_space = limits.files.size > 0 && volume.space.is_known;
    if (volume.state != VOLUME_USABLE) {
        describe_volume(checks, &volume, &why);
        // Deleted files stay on a volume that is down, so that matters even while uploads are off.
        report(LISTED_UPLOADS, needs_space || volume.space.is_down, why.text, volume_remedies[volume.state]);
        return false;
    }
    int64_t spare = file_space_spare(&volume.space) - (int64_t)unwritten;
    bool is_refusing = spare < (int64_t)FILE_CHUNK_MAX * (problem_list_has(LISTED_UPLOADS) ? 16 : 1);
    (void)snprintf(
        cause, LISTED_TEXT_SIZE, "%s are free on the disk of %.300s%s, and uploads are refused below %s",
        size_text(volume.space.free, available), checks->server->on.directory,
        volume.is_fuller ? "/" FILES_FOLDER : "", size_text(volume.space.free - (uint64_t)spare, needed));
    report(LISTED_UPLOADS, needs_space && is_refusing, cause, volume_remedies[VOLUME_USABLE]);
    return needs_space && !is_refusing && (uint64_t)spare < warning_margin(0, volume.disk.all);
}

static void check_space(struct problem_checks *checks) {
    static const char remedy[] = "free or add space on the disk of the data directory, or delete messages";
    struct image_space space;
    struct store_disk disk;
    char available[SIZE_TEXT_SIZE], total[SIZE_TEXT_SIZE], needed[SIZE_TEXT_SIZE], cause[256];
    char upload_cause[LISTED_TEXT_SIZE] = "";
    bool wanted = !is_ignored(checks, LISTED_DISK), ends_uploads = check_uploads(checks, upload_cause);
    if (!store_image_space(checks->store, &space)) return;
    store_disk(checks->store, &disk);
    (void)snprintf(
        cause, sizeof cause,
        "%s of %s are free, and room messages are refused below %s, which a copy of the database needs",
        size_text(space.free, available), size_text(disk.all, total), size_text(space.needed, needed));
    if (space.free < space.needed + warning_margin(space.needed / 4, disk.all))
        report(LISTED_DISK, wanted, cause, remedy);
    else
        report(LISTED_DISK, wanted && ends_uploads, upload_cause, volume_remedies[VOLUME_USABLE]);
    // The server empties the write-ahead log before it refuses a message.
    uint64_t reclaimable = disk.roll > space.database ? disk.roll - space.database : 0;
    if (proposer_log_size(checks->server->on.proposer) > SPACE_LOG_BYTES)
        problem_list_set(LISTED_MESSAGES, "the replicated log exceeds 384 MiB",
                         "check that all nodes are online, so that the log can be compacted");
    else
        report(LISTED_MESSAGES, space.free + reclaimable < space.needed + MESSAGE_SPACE, cause, remedy);
}

// A backup opens the database by its name, so only the open descriptors still lead to deleted files.
static void report_loss(const struct problem_checks *checks, const struct store_loss *loss) {
    const char *directory = checks->server->on.directory;
    char cause[LISTED_TEXT_SIZE], remedy[LISTED_TEXT_SIZE];
    if (loss->moved_to[0] != '\0') {
        (void)snprintf(cause, sizeof cause, "the database was moved from %.300s to %s", directory,
                       loss->moved_to);
        problem_list_set(
            LISTED_WRITES, cause,
            "move it back; or stop the server, set the option data to the new directory, and start it");
        return;
    }
    (void)snprintf(cause, sizeof cause,
                   "the database in %.300s was deleted or replaced while the server was running", directory);
    // A confined server hides its descriptors from its own user, and a container has no root who could read them.
    (void)prctl(PR_SET_DUMPABLE, 1UL, 0UL, 0UL, 0UL);
    if (loss->database < 0 || loss->log < 0)
        (void)snprintf(remedy, sizeof remedy, "stop the server and %s",
                       checks->view != NULL
                           ? "replace this node; if no other node has the data, restore a backup"
                           : "restore a backup");
    else
        (void)snprintf(
            remedy, sizeof remedy,
            "do not stop the server yet, because it still has the data; as root in an empty directory, run "
            "cp /proc/%d/fd/%d state.db && cp /proc/%d/fd/%d state.db-wal; then stop the server and %s",
            (int)getpid(), loss->database, (int)getpid(), loss->log,
            checks->view != NULL
                ? "replace this node; if no other node has the data, use herald restore state.db"
                : "restore that copy like a backup, with herald restore state.db");
    problem_list_set(LISTED_WRITES, cause, remedy);
}

static void check_writes(struct problem_checks *checks) {
    struct store_loss loss;
    struct proposer *proposer = checks->server->on.proposer;
    const char *disk = store_trouble(checks->store);
    struct proposer_counts counts;
    char why[240];
    proposer_counts(proposer, &counts);
    proposer_trouble(proposer, why, sizeof why);
    // The storage thread keeps the error of a full disk until its next write, although space may have been freed.
    uint64_t failures = 1 + counts.outcomes[OUTCOME_FAILED];
    enum volume_state volume = file_volume_latest().state;
    if (disk != NULL || volume != VOLUME_USABLE) checks->excused_failures = failures;
    bool fails = why[0] != '\0' && failures != checks->excused_failures;
    if (checks->view != NULL) {
        bool stalls =
            why[0] != '\0' || !proposer_is_current(proposer) || member_is_stale(checks->server->member);
        char listed[ROSTER_TROUBLE]; // A lost quorum and a node that is too old have their own entries.
        bool is_explained = member_say_trouble(checks->server->member, listed);
        fails = has_lasted(checks, LISTED_WRITES, stalls && !is_explained, CLUSTER_DELAY_MS);
    }
    if (store_find_loss(checks->store, &loss))
        report_loss(checks, &loss);
    else if (disk != NULL)
        problem_list_set(LISTED_WRITES, disk,
                         "make the disk of the data directory writable, and free space on it");
    else if (proposer_busy_ms(proposer) >= FITNESS_HUNG_MS)
        problem_list_set(
            LISTED_WRITES, "a write to the database or to an uploaded file has not finished for ten seconds",
            "check whether the disk of the data directory or of its folder files hangs or is overloaded");
    else
        report(LISTED_WRITES, fails, why[0] != '\0' ? why : "this node is catching up with the cluster",
               checks->view != NULL
                   ? "check this node's log, disk and network, and run herald cluster status"
                   : "check the disk and the server's log; the next successful write clears this");
}

#define RESTORE_FILES                                                                                        \
    "restore a backup into a scratch directory (herald restore FILE --data DIR) and copy the files from "    \
    "DIR/files"

// A cluster node usually repairs a file before the problem appears.
static void check_missing_files(struct problem_checks *checks) {
    const struct file_volume volume = file_volume_latest();
    struct missing_file oldest = {0};
    struct err why = {0};
    char id[UUID_TEXT_SIZE], cause[LISTED_TEXT_SIZE];
    uint64_t count = missing_files_count(&oldest);
    bool is_node = checks->view != NULL;
    const char *remedy =
        is_node ? CHECK_FOLDER
            "; then free disk space and start all nodes, so that this node can fetch the files; if no node "
            "has them, " RESTORE_FILES " into the folder files of any node, or delete them"
                : CHECK_FOLDER
            "; otherwise " RESTORE_FILES
            " into that folder, which needs no restart, or delete them; the log names them";
    if (volume.space.is_down) {
        describe_volume(checks, &volume, &why);
        remedy = volume_remedies[volume.state];
    } else if (oldest.errnum != 0) {
        (void)err_system(&why, oldest.errnum, "it cannot be opened");
    }
    uuid_format(&oldest.id, id);
    (void)snprintf(cause, sizeof cause, "this server has no intact copy of %" PRIu64 " %s files/%s%s%s",
                   count, count == 1 ? "file, which is" : "files, such as", id,
                   why.text[0] != '\0' ? "; " : "", why.text);
    report(LISTED_FILES_MISSING,
           has_lasted(checks, LISTED_FILES_MISSING, count > 0, is_node ? CLUSTER_DELAY_MS : 0), cause,
           remedy);
}

// --- everything else --------------------------------------------------------------------------------------

static void check_clock(const struct problem_checks *checks) {
    struct store_meta meta;
    struct history_state history;
    char now[CLOCK_RFC3339_SIZE], latest[CLOCK_RFC3339_SIZE], cause[256];
    if (store_meta(checks->store, &meta, NULL) != 0 ||
        store_history_state(checks->store, &history, NULL) != 0)
        return;
    int64_t now_ms = clock_wall_ms(), message_ms = (int64_t)(history.last_id / 1000);
    int64_t latest_ms = meta.at_ms > message_ms ? meta.at_ms : message_ms;
    clock_rfc3339(now_ms, now);
    clock_rfc3339(latest_ms, latest);
    if (now_ms < EARLIEST_MS) {
        (void)snprintf(cause, sizeof cause, "the clock says %s, which is before this version was released",
                       now);
        problem_list_set(LISTED_CLOCK, cause, "set the clock, and synchronize it with NTP");
        return;
    }
    (void)snprintf(cause, sizeof cause, "the clock says %s, but the database has a %s from %s", now,
                   meta.at_ms > message_ms ? "change" : "message ID", latest);
    bool behind = latest_ms - now_ms > (problem_list_has(LISTED_CLOCK) ? CLOCK_LEAD_MS / 2 : CLOCK_LEAD_MS);
    report(
        LISTED_CLOCK, behind && !is_ignored(checks, LISTED_CLOCK), cause,
        "synchronize the clock with NTP; if it is right now and was ahead earlier, add clock to the setting "
        "herald.ignore");
}

void problem_checks_mail(struct problem_checks *checks) {
    struct mailer_status status;
    mailer_status(checks->server->mailer, &status);
    // A queue that is empty because its e-mails were given up is no sign of a repair.
    if (!problem_list_has(LISTED_MAIL)) checks->failed_mails = status.failed;
    bool stuck = status.queued > 0 || status.failed > checks->failed_mails;
    uint64_t limit;
    const struct missed_obstacle *obstacle = missed_find_obstacle(checks->server->missed);
    bool in_vain = obstacle != NULL && store_missed_limit(checks->store, &limit, NULL) == 0 && limit > 0;
    // A starting server gets its mail settings and its listener after the first check.
    if (has_lasted(checks, LISTED_MAIL, in_vain, CLUSTER_DELAY_MS) && in_vain && status.trouble[0] == '\0')
        problem_list_set(LISTED_MAIL, obstacle->cause, obstacle->remedy);
    else
        report(
            LISTED_MAIL, status.trouble[0] != '\0' && stuck, status.trouble,
            "check the mail server and the option smtp, then send a test e-mail from the Health tab or run "
            "herald mail test ADDRESS" LISTED_AS_ADMIN "; waiting e-mails are retried every minute");
    report(LISTED_MAIL_DEFERRED,
           has_lasted(checks, LISTED_MAIL_DEFERRED, status.deferral[0] != '\0', DEFERRAL_MS), status.deferral,
           "check the sending quota of the mail account, and the recipient's address");
}

// The coordinator notes a failing service in the cursor, so every node lists it.
static void check_push(const struct problem_checks *checks) {
    struct send_cursor cursor;
    bool failing = store_push_any(checks->store, NULL) == 1 &&
                   store_send_cursor(checks->store, &push_cursor_id, &cursor, NULL) == 1 &&
                   cursor.failing_ms != 0 && clock_wall_ms() - cursor.failing_ms >= PUSH_OUTAGE_MS;
    report(LISTED_PUSH, failing, failing ? cursor.error : "",
           failing ? push_remedy(checks->server->push, cursor.error) : "");
}

static void check_connections(const struct problem_checks *checks) {
    char cause[80];
    unsigned limit = conn_limits_reached(checks->server->on.visitors);
    (void)snprintf(cause, sizeof cause, "new clients are refused at %u connections", limit);
    report(LISTED_CONNECTIONS, limit != 0, cause,
           "raise the option max_connections, and the limit on open files (LimitNOFILE, ulimit -n)");
}

// Without quorum, nothing is known about the other nodes.
static void check_nodes(struct problem_checks *checks) {
    const struct member_view *view = checks->view;
    size_t outside = SIZE_MAX;
    char names[LISTED_TEXT_SIZE / 2] = "", cause[LISTED_TEXT_SIZE + ROSTER_TROUBLE] = "";
    unsigned count = 0;
    for (size_t i = 0; view != NULL && view->reached && i < view->roster.count; i++) {
        size_t len = strlen(names);
        if (view->there[i]) continue;
        if (view->outside[i][0] != '\0' && outside == SIZE_MAX)
            outside = i;
        else
            (void)snprintf(names + len, sizeof names - len, "%s%s", count++ > 0 ? ", " : "",
                           view->roster.members[i].name);
    }
    if (count > 0)
        (void)snprintf(cause, sizeof cause, "%s %s not responded%s", names, count == 1 ? "has" : "have",
                       outside != SIZE_MAX ? "; " : "");
    size_t end = strlen(cause);
    if (outside != SIZE_MAX)
        (void)snprintf(cause + end, sizeof cause - end, "%s runs without quorum, and reports \"%s\"",
                       view->roster.members[outside].name, view->outside[outside]);
    bool offline = has_lasted(checks, LISTED_OFFLINE, cause[0] != '\0', CLUSTER_DELAY_MS);
    char remedy[LISTED_TEXT_SIZE] =
        "follow that report, and run herald status on the node's machine for the details";
    if (count > 0)
        (void)snprintf(remedy, sizeof remedy,
                       "start the node; if it is lost for good, run herald cluster remove %s" LISTED_AS_ADMIN,
                       count == 1 ? names : "NODE");
    report(LISTED_OFFLINE, offline && !is_ignored(checks, LISTED_OFFLINE), cause, remedy);
}

static void check_two_nodes(struct problem_checks *checks) {
    const struct member_view *view = checks->view;
    char risk[LISTED_TEXT_SIZE];
    if (view == NULL) return;
    const struct roster_member *voter = roster_sole_voter(&view->roster);
    const char *remedy = two_nodes_risk(str_of(voter != NULL ? voter->name : ""), risk);
    bool holds = view->reached && view->roster.count == 2;
    report(LISTED_TWO_NODES, has_lasted(checks, LISTED_TWO_NODES, holds, CLUSTER_DELAY_MS), risk, remedy);
}

// Returns what a guest gains by signing out, or NULL.
static const char *right_of_visitors(const struct http_settings *settings) {
    if (settings->is_private) return NULL;
    if (settings->registration == REGISTRATION_OPEN || settings->stream_registration)
        return "register a full account";
    if (settings->directory == DIRECTORY_PUBLIC) return "list all users";
    return settings->anonymous ? "read the public stream" : NULL;
}

static void check_guests(const struct problem_checks *checks) {
    char cause[LISTED_TEXT_SIZE] = "";
    const char *right = right_of_visitors(&checks->server->settings);
    int exists = right != NULL ? store_has_enabled_guests(checks->store, NULL) : 0;
    if (exists < 0) return;
    if (exists == 1) (void)snprintf(cause, sizeof cause, "the server has guests, but anybody can %s", right);
    report(LISTED_GUESTS, exists == 1, cause,
           "remove the option open and restart the server, or else disable the guests or make them full "
           "users with "
           "herald user modify LOGIN --guest no");
}

void problem_checks_run(struct problem_checks *checks) {
    read_ignored(checks);
    check_writes(checks);
    check_space(checks);
    check_missing_files(checks);
    check_history(checks);
    check_file_space(checks);
    check_clock(checks);
    check_connections(checks);
    check_push(checks);
    check_nodes(checks);
    check_two_nodes(checks);
    check_guests(checks);
    privacy_check_review(&checks->server->settings, checks->store);
    logout_health_check(checks->store, clock_wall_ms());
    webhook_problems_check(checks->store);
    problem_checks_refresh(checks->server, checks->store);
}
