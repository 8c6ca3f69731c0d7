// `herald restore` creates the database of a stopped server from a backup.
#include "store/backup/restore.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/secret.h"
#include "cli/args.h"
#include "cli/confirm.h"
#include "cli/connect/target.h"
#include "cli/local/place.h"
#include "cli/manage/progress.h"
#include "cli/output.h"
#include "cli/signals.h"
#include "render/plain.h"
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
    const struct args *args;
    const char *directory;
    struct progress progress;
    int signals;
    bool has_asked, is_declined;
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

static void report_unreadable(const struct replay_report *replay) {
    const struct buf *causes = &replay->unreadable;
    for (size_t at = 0; at < causes->len; at += strlen(causes->data + at) + 1)
        say("warning: cannot read all the access that has ended in %s", causes->data + at);
}

static bool ask(void *context, const struct store_restored *restored) {
    struct restoring *restoring = context;
    const struct replay_report *replay = &restored->replay;
    char at[CLOCK_RFC3339_SIZE];
    struct buf text = {0};
    progress_hide(&restoring->progress);
    report_unreadable(replay);
    restoring->has_asked = true;
    clock_rfc3339(restored->at_ms, at);
    int failed =
        output_time(&text, "this restores the backup of ", str_of(at)) ||
        (restored->replaces &&
         buf_printf(&text, ", and sets the database in %s aside with all later messages",
                    restoring->directory)) ||
        (replay->count > 0 &&
         buf_printf(&text, "; %" PRIu64 " later restriction%s of access will %s", replay->count,
                    output_plural(replay->count), restoring->args->exact ? "be undone" : "stay")) ||
        (replay->unreadable.len > 0 && buf_append_text(&text, "; revoked credentials may work again"));
    if (failed) (void)output_out_of_memory();
    restoring->is_declined =
        failed || !confirm(restoring->args, restoring->signals, "%.*s", (int)text.len, text.data);
    buf_free(&text);
    return !restoring->is_declined;
}

// The lines form a shell script, so that an admin can pick those to run. After --exact, a command could only do harm.
static enum exits list_ended(const struct args *args, const struct replay_report *replay) {
    enum exits outcome = EXIT_DONE;
    const char *what = replay->ended.data;
    if (replay->count > 0 && args->exact)
        say("because of --exact, none of these later restrictions applies:");
    if (replay->count > 0 && !args->exact)
        say("these later restrictions still apply; run a line to undo one, or restore with --exact to undo "
            "all:");
    for (uint64_t i = 0; i < replay->count && outcome == EXIT_DONE; i++) {
        const char *command = what + strlen(what) + 1;
        struct buf line = {0};
        int failed = command[0] != '\0' && !args->exact &&
                     (buf_append_text(&line, "herald") ||
                      (args->data != NULL &&
                       (buf_append_text(&line, " --data") || output_shell_word(&line, args->data))) ||
                      plain_append_after(&line, " ", str_of(command)) || buf_append_text(&line, "  "));
        const char *advice = args->exact ? strstr(what, "; ") : NULL;
        const struct str text = {what, advice != NULL ? (size_t)(advice - what) : strlen(what)};
        failed = failed || plain_append_after(&line, args->exact ? "# not applied: " : "# ", text);
        if (args->json && !failed) say("%.*s", (int)line.len, line.data);
        if (!args->json || failed) outcome = output_line(&line, failed);
        buf_free(&line);
        what = command + strlen(command) + 1;
    }
    return outcome;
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
    enum exits outcome =
        failed ? output_out_of_memory()
               : output_change(args, PIPE_STDERR,
                               FACTS(FACT_TEXT("restored", directory), FACT_TEXT("as_of", at),
                                     FACT_NUMBER("accounts", restored->accounts),
                                     FACT_NUMBER("messages", restored->messages),
                                     FACT_NUMBER("files", restored->files),
                                     FACT_NUMBER("missing_files", restored->missing_files),
                                     FACT_NUMBER("restrictions", restored->replay.count),
                                     FACT_TEXT("folder", restored->replaces ? restored->folder : NULL)),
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

static void report_unknown_changes(void) {
    say("no database here shows all later changes, so revoked credentials work again, and users who were "
        "disabled or "
        "deleted later can sign in; end that access again");
    say("users who were erased later are back, and will be in this server's first backup too; search the old "
        "server's log for event=account_erased, and run herald user erase UUID for each, with "
        "--conversations if its line has conversations=yes");
}

static void report_effects(const struct args *args, const char *directory,
                           const struct store_restored *restored) {
    report_files(directory, restored);
    if (restored->replaces)
        say("moved the former database to %s/%s, which the server deletes after 30 days; to undo the "
            "restore, restore "
            "the file state.db of that folder with --exact",
            directory, restored->folder);
    say("later changes and messages are lost, and messages that were deleted later are back");
    if (!restored->replay.has_earlier || restored->replay.unreadable.len > 0) report_unknown_changes();
    if (restored->replay.confirmations > 0 && !args->exact)
        say("kept the provider's later confirmation of %" PRIu64 " account%s", restored->replay.confirmations,
            output_plural(restored->replay.confirmations));
    if (!restored->has_admin && restored->replay.count > 0)
        say("no admin has a password now; once the server runs, create a link with herald admin link LOGIN");
    if (restored->unix_entries > 0)
        say("later Unix accounts are lost; find their IDs with ls -ln /home on a host, and run herald unix "
            "add LOGIN --id N");
    say("all sessions have ended, so users must sign in again");
    if (restored->schema < STORE_SCHEMA_VERSION)
        say("migrated the restored database from schema %" PRId64
            " to %d, so earlier releases cannot open it; "
            "to roll back, restore the backup with the herald of the earlier release",
            restored->schema, STORE_SCHEMA_VERSION);
    if (restored->apps > 0)
        say("the server will create new signing keys, and users must sign in to applications again; restart "
            "the applications that cache keys");
    if (restored->apps > 0)
        say("sessions that applications still have get no back-channel logout; end them in each application");
    if (restored->paused_webhooks > 0)
        say("paused %" PRId64 " outgoing webhook%s, so that a trial restore sends nothing; resume each with "
            "herald webhook resume NAME",
            restored->paused_webhooks, restored->paused_webhooks == 1 ? "" : "s");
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
    struct restoring restoring = {.args = args,
                                  .directory = directory,
                                  .signals = signals_open(signals, sizeof signals / sizeof *signals)};
    struct store_restore how = {.from = from,
                                .path = path,
                                .without_files = args->without_files,
                                .directory = directory,
                                .now_ms = clock_wall_ms(),
                                .on = go_on,
                                .is_exact = args->exact,
                                .confirm = args->yes || confirm_asks(args) ? ask : NULL,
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
    if (!restoring.has_asked) report_unreadable(&restored.replay);
    if (rc != 0 && !restoring.is_declined) place_say_failure(directory, &err);
    enum exits outcome = rc == 0 ? report_restored(args, directory, &restored) : EXIT_REFUSED;
    if (outcome == EXIT_DONE) outcome = list_ended(args, &restored.replay);
    if (rc == 0) report_effects(args, directory, &restored);
    replay_report_fini(&restored.replay);
    return outcome;
}

static enum exits restore_run(struct args *args) {
    char usual[PLACE_MAX];
    struct err err = {0};
    bool is_default = args->target->source == SOURCE_DEFAULT_DIRECTORY; // Its parents may be missing.
    if (secret_init(&err) != 0 || (is_default && place_data(1, usual, &err) != 0)) {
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
    enum exits outcome = restore(args, from, from == STDIN_FILENO ? NULL : path, args->target->directory);
    if (from != STDIN_FILENO) close(from);
    return outcome;
}

const struct cli_row restore_command = {
    .name = "restore",
    .words = "FILE | -",
    .least = 1,
    .most = 1,
    .does = "restore a backup into a stopped server's data directory",
    .section = CLI_ADMINISTRATION,
    .needs = FOR_FILES,
    .run = restore_run,
    .more =
        "An existing database moves to DATA/earlier-TIME, which needs --yes without a terminal. Access that "
        "has "
        "ended there since the backup stays ended, and is listed with the commands that give it back.\n"
        "Other changes and messages after the backup are lost, and all sessions end. With tls = auto, the "
        "server gets a new key, "
        "unless the backup was made with --with-key or the directory has the old key.\n"
        "A backup that was taken with backup_files = shared needs its folder files-NODE-EPOCH beside FILE.",
    .manual = "An existing directory keeps its owner. It also keeps its uploaded files, which root gives to "
              "that owner. The command reports how many files are still missing. The restored server "
              "belongs to no cluster, even if the backup came from a node. With the option `cluster`, it "
              "creates a new cluster, also if its `join_file` is missing or empty.",
    .example = "herald.backup --data restored",
};
