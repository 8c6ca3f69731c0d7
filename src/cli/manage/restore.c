// `herald restore` creates the database of a stopped server from a backup.
#include "base/clock.h"
#include "base/log.h"
#include "base/secret.h"
#include "cli/args.h"
#include "cli/local/place.h"
#include "cli/manage/progress.h"
#include "cli/output.h"
#include "cli/signals.h"
#include "store/backup/backup.h"
#include "store/store.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct restoring {
    struct progress progress;
    int signals;
};

static bool go_on(void *context, uint64_t copied, const char *doing) {
    struct restoring *restoring = context;
    struct progress *progress = &restoring->progress;
    // The count starts again for the files of a shared backup, whose total is unknown.
    if (!doing && copied < progress->done) progress->total = 0;
    if (!doing) progress->done = copied;
    progress->count = progress->done >> 20;
    progress->note = doing;
    // Show the name of a new restore step at once, because the next progress update may take a while.
    if (doing) progress->shown_ms = progress->shown_ms ? 1 : 0;
    progress_show(progress, clock_monotonic_ms());
    return signals_take(restoring->signals) == 0;
}

static void report_files(const char *directory, const struct store_restored *restored) {
    if (restored->files > 0)
        say("the data directory has %" PRIu64 " uploaded file%s", restored->files,
            output_plural(restored->files));
    if (restored->has_wrong_owner)
        say("warning: some files in the data directory have another owner, so the server may be unable to "
            "use them; check where any links lead, and run as root: chown -R --reference=%s %s %s/files/",
            directory, directory, directory);
    if (restored->lost_copies > 0)
        say("warning: %" PRIu64
            " file%s missing or damaged in the folder beside the backup; if you have another copy "
            "of backup_dir, restore from that copy instead",
            restored->lost_copies, restored->lost_copies == 1 ? " is" : "s are");
    if (restored->missing_files > 0)
        say("warning: %" PRIu64
            " uploaded file%s missing; before you start the server, run rsync -a SOURCE/files/ %s/files/, "
            "where SOURCE is the old data directory or a copy of it; if only a backup has the files, first "
            "restore it into a scratch directory: herald restore BACKUP --data SOURCE",
            restored->missing_files, restored->missing_files == 1 ? " is" : "s are", directory);
}

static enum exits report_restored(const struct args *args, const char *directory,
                                  const struct store_restored *restored) {
    char at[CLOCK_RFC3339_SIZE];
    struct buf text = {0};
    clock_rfc3339(restored->at_ms, at);
    bool failed = progress_number(&text, (uint64_t)restored->messages) ||
                  buf_printf(&text, " message%s and ", output_plural((uint64_t)restored->messages)) ||
                  progress_number(&text, restored->accounts) ||
                  buf_printf(&text, " account%s", output_plural(restored->accounts)) ||
                  output_time(&text, " as of ", str_of(at));
    enum exits outcome = failed
                             ? output_out_of_memory()
                             : output_change(args, PIPE_STDERR,
                                             FACTS(FACT_TEXT("restored", directory), FACT_TEXT("as_of", at),
                                                   FACT_NUMBER("accounts", restored->accounts),
                                                   FACT_NUMBER("messages", restored->messages),
                                                   FACT_NUMBER("files", restored->files),
                                                   FACT_NUMBER("missing_files", restored->missing_files)),
                                             "%s: restored %.*s", directory, (int)text.len, text.data);
    buf_free(&text);
    return outcome;
}

// The backup does not say whether its server had a key.
static void report_key(const char *directory, const struct store_restored *restored) {
    char path[PLACE_MAX];
    int len = snprintf(path, sizeof path, "%s/%s", directory, store_papers[0]);
    if (restored->stay) say("kept the existing TLS key; the key in the backup is not used");
    if ((size_t)len < sizeof path && access(path, F_OK) != 0)
        say("with tls = auto, the server will create a new TLS key, and clients that pinned the old key will "
            "refuse it; to avoid that, first copy %s and %s from the old data directory",
            store_papers[0], store_papers[1]);
}

static void report_effects(const char *directory, const struct store_restored *restored) {
    report_files(directory, restored);
    say("later changes and messages are lost, and messages that were deleted later are back");
    say("users who were erased later are back, and will be in this server's first backup too; search the old "
        "server's log for event=account_erased, and run herald user erase UUID for each, with "
        "--conversations if its line has conversations=yes");
    say("users who were disabled or deleted later can sign in again; disable or delete them again");
    if (restored->unix_entries > 0)
        say("later Unix accounts are lost; find their IDs with ls -ln /home on a host, and run herald unix "
            "add LOGIN --id N");
    say("all sessions have ended, so users must sign in again, with the passwords from the time of the "
        "backup");
    if (restored->schema < STORE_SCHEMA_VERSION)
        say("migrated the restored database from schema %" PRId64
            " to %d, so earlier releases cannot open it; "
            "to roll back, restore the backup with the herald of the earlier release",
            restored->schema, STORE_SCHEMA_VERSION);
    if (restored->tokens > 0)
        say("admin tokens that were revoked after the backup are valid again; check herald admin token list");
    if (restored->apps > 0 || restored->credentials > 0)
        say("applications, client secrets, SSH keys, second factors, recovery codes and app passwords that "
            "were revoked or used after the backup work again; check herald app list and herald credential "
            "list LOGIN");
    if (restored->apps > 0)
        say("the server will create new signing keys, and users must sign in to applications again; restart "
            "the applications that cache keys");
    if (restored->apps > 0)
        say("sessions that applications still have get no back-channel logout; end them in each application");
    if (restored->paused_webhooks > 0)
        say("paused %" PRId64 " outgoing webhook%s, so that a trial restore sends nothing; resume each with "
            "herald webhook resume NAME",
            restored->paused_webhooks, restored->paused_webhooks == 1 ? "" : "s");
    if (restored->incoming_webhooks > 0)
        say("incoming webhooks that were deleted after the backup work again; check herald webhook list");
    report_key(directory, restored);
    if (restored->accounts == 0)
        say("warning: this backup has no accounts; if it was taken after a loss, restore an earlier backup "
            "instead");
    struct stat found;
    if (stat(directory, &found) == 0 && found.st_uid == 0)
        say("the data directory belongs to root; if the server runs as another user, run chown -R USER: %s",
            directory);
    if (place_is_of_service(directory))
        say("start the server: systemctl start herald");
    else
        say("start the server with its usual configuration, which is not in the backup: heraldd -c FILE "
            "--data %s",
            directory);
}

static enum exits restore(const struct args *args, int from, const char *path, const char *directory) {
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
    struct restoring restoring = {.signals = signals_open(signals, sizeof signals / sizeof *signals)};
    struct store_restore how = {.from = from,
                                .path = path,
                                .without_files = args->without_files,
                                .directory = directory,
                                .now_ms = clock_wall_ms(),
                                .on = go_on,
                                .context = &restoring};
    struct store_restored restored;
    struct stat stat;
    struct err err = {0};
    progress_begin(&restoring.progress, "MiB", clock_monotonic_ms());
    if (fstat(from, &stat) == 0 && S_ISREG(stat.st_mode)) restoring.progress.total = (uint64_t)stat.st_size;
    log_configure(LOG_WARN, LOG_TEXT); // report_effects() describes a migration, so the log does not.
    int rc = store_restore(&how, &restored, &err);
    progress_hide(&restoring.progress);
    if (restoring.signals >= 0) close(restoring.signals);
    if (rc != 0) {
        place_say_failure(directory, &err);
        return EXIT_REFUSED;
    }
    enum exits outcome = report_restored(args, directory, &restored);
    report_effects(directory, &restored);
    return outcome;
}

static enum exits restore_run(struct args *args) {
    char usual[PLACE_MAX];
    struct err err = {0};
    if (secret_init(&err) != 0 || (!args->data && place_data(1, usual, &err) != 0)) {
        say("%s", err.text);
        return EXIT_REFUSED;
    }
    const char *path = args->words[0];
    struct stat found;
    if (strcmp(path, "-") != 0 && stat(path, &found) == 0 && S_ISDIR(found.st_mode)) {
        say("%s is a directory; name the .backup file to restore", path);
        return EXIT_REFUSED;
    }
    int from = strcmp(path, "-") == 0 ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC);
    if (from < 0) {
        say("cannot open %s: %s", path, strerror(errno));
        return EXIT_USAGE;
    }
    enum exits outcome =
        restore(args, from, from == STDIN_FILENO ? NULL : path, args->data ? args->data : usual);
    if (from != STDIN_FILENO) close(from);
    return outcome;
}

const struct cli_row restore_command = {
    .name = "restore",
    .words = "FILE | -",
    .least = 1,
    .most = 1,
    .does = "create a data directory from a backup",
    .section = CLI_ADMINISTRATION,
    .run = restore_run,
    .more =
        "The command contacts no server and never overwrites an existing database. Changes and messages "
        "after the backup are lost, and all sessions end. With tls = auto, the server gets a new key, "
        "unless the backup was made with --with-key or the directory has the old key.\n"
        "A backup that was taken with backup_files = shared needs its folder files-NODE-EPOCH beside FILE.",
    .manual = "An existing directory keeps its owner. It also keeps its uploaded files, which root gives to "
              "that owner. The command reports how many files are still missing. The restored server "
              "belongs to no cluster, even if the backup came from a node. With the option `cluster`, it "
              "creates a new cluster, also if its `join_file` is missing or empty.",
    .example = "herald.backup --data restored",
};
