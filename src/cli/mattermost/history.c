// Runs the steps of `herald message import`, and checks its limits. See job.h.
#include "cli/mattermost/history.h"

#include "base/clock.h"
#include "base/size_text.h"
#include "cli/connect/stopped_server.h"
#include "cli/mattermost/job.h"
#include "store/files/file_volume.h"
#include "store/files/imported_files.h"
#include "store/messages/messages.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#define GIB (UINT64_C(1) << 30)

int job_continue(struct history_job *job, uint64_t done, uint64_t count) {
    job->progress.done = done;
    job->progress.count = count;
    if (job->progress.visible) progress_show(&job->progress, clock_monotonic_ms());
    if (!atomic_load(job->stop)) return 0;
    job->line = 0;
    return err_set(&job->err, ERR_INVALID, "the import was cancelled");
}

static void begin_step(struct history_job *job, const char *things, uint64_t total) {
    progress_hide(&job->progress);
    progress_begin(&job->progress, things, clock_monotonic_ms());
    job->progress.total = total;
}

// Passes each line to the converter, or without one to the catalog.
static int read_lines(struct history_job *job, struct post_converter *converter) {
    struct export_file *export = &job->export;
    const struct value *content;
    struct str type;
    begin_step(job, converter != NULL ? "lines converted" : "lines checked", export->size);
    int more = export_rewind(export, &job->err) == 0 ? 1 : -1;
    while (more == 1) {
        more = export_next(export, &type, &content, &job->err);
        job->line = export->line;
        if (more != 1) break;
        int rc = converter != NULL ? posts_convert(converter, type, content, &job->err)
                                   : catalog_add_line(&job->catalog, export, type, content, &job->err);
        if (rc != 0 || job_continue(job, export->done, export->line) != 0) more = -1;
    }
    progress_hide(&job->progress);
    return more;
}

// --- teams ---------------------------------------------------------------------------------------------------

static bool open_team(const struct catalog *catalog, const char *name) {
    struct team *team;
    for (size_t i = 0; (team = catalog_team_at(catalog, i)) != NULL; i++)
        if (str_equal_text(team->name, name)) return team->is_open = true;
    return false;
}

// Returns false after it has printed the mistake.
static bool open_teams(const struct catalog *catalog, const struct args *args) {
    for (size_t i = 0; i < args->listed_count; i++) {
        if (args->listed[i].option != CLI_OPTION_open_team || open_team(catalog, args->listed[i].value))
            continue;
        const struct team *team;
        struct buf names = {0};
        for (size_t at = 0; (team = catalog_team_at(catalog, at)) != NULL; at++)
            (void)buf_printf(&names, "%s%.*s", at > 0 ? ", " : "", (int)team->name.len, team->name.ptr);
        struct str listed = names.len > 0 ? buf_str(&names) : STR("none");
        say("--open: the export has no team %s; its teams are: %.*s", args->listed[i].value, (int)listed.len,
            listed.ptr);
        buf_free(&names);
        return false;
    }
    return true;
}

// --- limits --------------------------------------------------------------------------------------------------
// The database would accept too many messages and then evict others, so the import checks before it writes.

struct budget {
    const char *setting;
    uint64_t limit, needed;
    uint64_t line; // the first line that exceeds the limit, or 0
};

struct collection {
    struct history_job *job;
    struct budget history, files;
    struct buf file_ids;
};

static void charge(struct budget *budget, uint64_t bytes, uint64_t line) {
    budget->needed = budget->needed > UINT64_MAX / 2 ? budget->needed : budget->needed + bytes;
    if (budget->needed > budget->limit && budget->line == 0) budget->line = line;
}

// After a limit is exceeded, the remaining messages are only counted, so that the refusal can say what is needed.
static int collect(void *context, const struct post *post, struct err *err) {
    struct collection *collection = context;
    const struct post_file *files = post_files(post);
    charge(&collection->history, MESSAGE_OVERHEAD + post->body_len, post->line);
    for (size_t i = 0; i < post->file_count; i++) charge(&collection->files, files[i].entry.size, post->line);
    disk_need_add(&collection->job->disk, post);
    if (collection->history.line != 0 || collection->files.line != 0 ||
        disk_need_check(&collection->job->disk, NULL) != 0)
        return 0;
    for (size_t i = 0; i < post->file_count; i++)
        if (buf_append(&collection->file_ids, &files[i].id, sizeof files[i].id) != 0)
            return err_set(err, ERR_MEMORY, "out of memory");
    return spool_add(&collection->job->spool, post, err);
}

static int check_budget(struct history_job *job, const struct budget *budget) {
    char limit[SIZE_TEXT_SIZE], needed[SIZE_TEXT_SIZE];
    if (budget->line == 0) return 0;
    job->line = budget->line;
    (void)size_text_exact(budget->limit, limit);
    (void)size_text(budget->needed, needed);
    return err_set(
        &job->err, ERR_LIMIT,
        "the import exceeds %s, which is %s, and needs %s: start the server, and run herald settings set "
        "%s %" PRIu64 "GiB, which leaves space for new messages",
        budget->setting, limit, needed, budget->setting, (budget->needed + budget->needed / 2) / GIB + 1);
}

static int check_limits(struct collection *collection, const struct file_volume *volume) {
    struct history_job *job = collection->job;
    if (check_budget(job, &collection->history) != 0 || check_budget(job, &collection->files) != 0) return -1;
    if (job->disk.files == 0 || !volume->space.is_down) return disk_need_check(&job->disk, &job->err);
    file_volume_describe(volume, "the folder files in the data directory", &job->err);
    return -1;
}

// --- the steps -----------------------------------------------------------------------------------------------

static int write_history(struct history_job *job, const char *directory) {
    struct store *store = job->database.store;
    struct history_state before;
    if (store_room_settings(store, &job->settings, &job->err) != 0 ||
        store_history_state(store, &before, &job->err) != 0 ||
        spool_open(&job->spool, directory, &job->err) != 0)
        return -1;
    const struct file_volume volume = file_volume_check(directory);
    struct collection collection = {job,
                                    {"herald.history.size", job->settings.size, before.bytes},
                                    {"herald.files.size", job->settings.files.size, before.file_bytes}};
    job->disk = disk_need_begin(store, directory, before.bytes);
    int64_t now_ms = job->database.now_us / 1000;
    struct post_converter converter = {
        .catalog = &job->catalog,
        .export = &job->export,
        .now_ms = now_ms,
        .oldest_ms = job->settings.age_ms > 0 ? now_ms - (int64_t)job->settings.age_ms : 0,
        .file_max = job->settings.files.max,
        .emit = collect,
        .context = &collection};
    int rc = read_lines(job, &converter);
    disk_need_add_places(&job->disk, &job->catalog);
    if (rc == 0) rc = check_limits(&collection, &volume);
    if (rc == 0) rc = spool_sort(&job->spool, &job->err);
    if (rc == 0 && !job->is_preview && collection.file_ids.len > 0)
        rc = imported_files_record(store, buf_str(&collection.file_ids), &job->err);
    buf_free(&collection.file_ids);
    posts_fini(&converter);
    begin_step(job, "messages",
               job->spool.size + (job->is_preview ? 0 : collection.files.needed - before.file_bytes));
    if (rc == 0) rc = rooms_create_channels(job);
    if (rc == 0) rc = messages_write(job, converter.threads);
    spool_close(&job->spool); // The commit needs its disk space.
    if (rc == 0) rc = rooms_finish(job);
    if (rc == 0) { // An unusual history can outgrow the estimate.
        job->line = 0;
        disk_need_correct(&job->disk, store);
        rc = disk_need_check(&job->disk, &job->err);
    }
    return rc == 0 && !job->is_preview ? history_import_commit(&job->database, &job->err) : rc;
}

static enum exits fail(struct history_job *job, const char *path) {
    progress_hide(&job->progress);
    if (job->line != 0)
        say("%s, line %" PRIu64 ": %s", path, job->line, job->err.text);
    else
        say("%s: %s", path, job->err.text);
    if (job->database.store != NULL && store_unsettled(job->database.store)) {
        say("the outcome is unknown: repeat the command, which refuses if the import is complete");
        return EXIT_UNKNOWN;
    }
    say("nothing was imported");
    return EXIT_REFUSED;
}

static enum exits run(struct history_job *job, const struct args *args, int fd) {
    const char *path = args->words[0];
    struct stopped_server server;
    if (stopped_server_enter(&server, args, &job->err) != 0 || secret_init(&job->err) != 0 ||
        history_import_open(&job->database, server.directory, clock_wall_us(), &job->err) != 0) {
        place_say_failure(server.directory, &job->err);
        return EXIT_REFUSED;
    }
    job->stop = server.stop;
    if (export_open(&job->export, fd, &job->err) != 0 || read_lines(job, NULL) != 0) return fail(job, path);
    if (!open_teams(&job->catalog, args)) return EXIT_USAGE;
    int unmatched = accounts_match(job);
    if (unmatched == 1) return EXIT_REFUSED;
    if (unmatched < 0 || write_history(job, server.directory) != 0) return fail(job, path);
    progress_hide(&job->progress);
    enum exits outcome = report_print(job, args);
    if (outcome != EXIT_DONE && !job->is_preview) say("the import is complete, but its report is not");
    return job->is_preview ? outcome : EXIT_DONE;
}

// The archive is opened first, because the database's owner usually cannot read it.
enum exits history_import_run(struct args *args) {
    struct history_job job = {.is_preview = !args->yes, .spool.fd = -1, .database.directory = -1};
    const char *path = args->words[0];
    enum exits outcome = EXIT_REFUSED;
    struct stat file;
    int fd = strcmp(path, "-") == 0 ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0 || fstat(fd, &file) != 0)
        say("cannot open %s: %s", path, strerrordesc_np(errno));
    else if (!S_ISREG(file.st_mode))
        say("%s is not a regular file: name the export's ZIP archive, and not a folder or a pipe", path);
    else
        outcome = run(&job, args, fd);
    spool_close(&job.spool);
    history_import_close(&job.database);
    catalog_fini(&job.catalog);
    export_close(&job.export);
    if (fd >= 0) close(fd);
    return outcome;
}
