// `herald user export-data` writes one user's data into a new folder.
//
// It reads a backup, so that no route has to show direct messages to an admin. The backup has no name on the disk, so not
// even a killed command leaves other users' data behind.
#include "cli/manage/user.h"

#include "base/media_type.h"
#include "cli/connect/exchange.h"
#include "cli/local/place.h"
#include "cli/manage/backup_download.h"
#include "cli/manage/user_data_text.h"
#include "cli/signals.h"
#include "store/backup/user_data.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

enum part { PART_ACCOUNT, PART_MESSAGES, PART_JSON, PART_COUNT };
static const struct {
    const char *name, *introduction;
} parts[PART_COUNT] = {
    {"account.txt",
     "This folder has the data that a Herald server stores about one user. This file describes the account.\n"
     "messages.txt has the messages, the folder files has the files, and data.jsonl is a copy for programs.\n"
     "The export has no passwords, deleted messages, messages of the public stream or server logs.\n\n"},
    {"messages.txt", "This file lists the user's room messages, and both sides of the user's direct "
                     "conversations, if any.\n\n"},
    {"data.jsonl", ""},
};

struct data_export {
    struct api *api;
    const char *user, *directory;
    int folder, parts[PART_COUNT];
    struct user_data_text text;
    const struct value *record; // the latest
    struct buf line;
    int64_t messages, files, missing_files;
};

static int write_failed(const struct data_export *export, struct err *err) {
    return err_system(err, errno, "cannot write to %s", export->directory);
}

static int create(const struct data_export *export, const char *name) {
    return openat(export->folder, name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
}

static int take_record(void *context, struct str json, struct err *err) {
    struct data_export *export = context;
    struct buf *line = &export->line;
    if (signals_take(export->api->signals) != 0) return err_set(err, ERR_BUSY, "interrupted");
    const struct value *record = export->record = value_read(export->text.parser, json, err);
    if (record == NULL) return -1;
    bool is_message = str_equal_text(value_member_text(record, "type"), "message");
    export->messages += is_message;
    buf_truncate(line, 0);
    if ((is_message ? user_data_text_message : user_data_text_other)(&export->text, record, line) != 0)
        return err_set(err, ERR_MEMORY, "out of memory");
    if (atomic_file_write_all(export->parts[is_message ? PART_MESSAGES : PART_ACCOUNT], buf_str(line)) != 0 ||
        atomic_file_write_all(export->parts[PART_JSON], json) != 0 ||
        atomic_file_write_all(export->parts[PART_JSON], STR("\n")) != 0)
        return write_failed(export, err);
    return 0;
}

static int take_contents(void *context, struct str bytes, struct err *err) {
    struct data_export *export = context;
    struct buf *path = &export->line;
    // An avatar is stored without an extension, which a desktop needs in order to open it.
    const char *type = value_is_true(value_member(export->record, "avatar")) ? image_type_of(bytes) : NULL;
    buf_truncate(path, 0);
    if (user_data_text_path(export->record, path) != 0 ||
        (type != NULL && buf_printf(path, ".%s", type + strlen("image/")) != 0) ||
        buf_append(path, "", 1) != 0)
        return err_set(err, ERR_MEMORY, "out of memory");
    if (bytes.ptr == NULL) {
        say("warning: %s is missing or damaged on the server; see herald status", path->data);
        export->missing_files++;
        return 0;
    }
    export->files++;
    int fd = create(export, path->data);
    int rc = fd >= 0 && atomic_file_write_all(fd, bytes) == 0 ? 0 : write_failed(export, err);
    if (fd >= 0 && close(fd) != 0 && rc == 0) rc = write_failed(export, err);
    return rc;
}

static void warn_of_predecessors(void *context, struct str logins) {
    (void)context;
    say("warning: this login belonged to another user before; if you mean that user, export %.*s instead",
        (int)logins.len, logins.ptr);
}

static int write_parts(struct data_export *export, struct str backup, struct err *err) {
    static const struct user_data_ops ops = {take_record, take_contents, warn_of_predecessors};
    int rc = mkdirat(export->folder, "files", 0700) == 0 ? 0 : write_failed(export, err);
    for (size_t i = 0; i < PART_COUNT; i++) {
        int fd = export->parts[i] = create(export, parts[i].name);
        if (fd < 0 || atomic_file_write_all(fd, str_of(parts[i].introduction)) != 0)
            rc = write_failed(export, err);
    }
    if (rc == 0) rc = user_data_read(backup, export->user, &ops, export, err);
    for (size_t i = 0; i < PART_COUNT; i++)
        if (export->parts[i] >= 0 && close(export->parts[i]) != 0 && rc == 0) rc = write_failed(export, err);
    // The erasure of the user may follow at once.
    return rc == 0 && syncfs(export->folder) != 0 ? write_failed(export, err) : rc;
}

static int read_backup(struct data_export *export, int fd, struct err *err) {
    size_t size = (size_t)lseek(fd, 0, SEEK_END);
    char *bytes = mmap(NULL, size, PROT_READ, MAP_SHARED, fd, 0);
    if (bytes == MAP_FAILED) return err_system(err, errno, "cannot read the temporary backup");
    export->text.parser = parser_open(0, PARSER_DEPTH_MAX + 1);
    int rc = export->text.parser != NULL ? write_parts(export, (struct str){bytes, size}, err)
                                         : err_set(err, ERR_MEMORY, "out of memory");
    parser_close(export->text.parser);
    user_data_text_fini(&export->text);
    buf_free(&export->line);
    (void)munmap(bytes, size);
    return rc;
}

static enum exits fill_folder(struct data_export *export) {
    struct atomic_file backup = {.path = "backup"};
    struct err err = {0};
    enum exits outcome = EXIT_DONE;
    export->folder = open(export->directory, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    backup.fd = export->folder >= 0 ? create(export, backup.path) : -1;
    int rc = backup.fd >= 0 && unlinkat(export->folder, backup.path, 0) == 0 ? 0 : write_failed(export, &err);
    if (rc == 0)
        outcome =
            backup_download(export->api, &backup, "the temporary backup of the whole server", export->user);
    if (rc == 0 && outcome == EXIT_DONE) rc = read_backup(export, backup.fd, &err);
    if (rc != 0) say("%s", err.text);
    if (backup.fd >= 0) close(backup.fd);
    if (export->folder >= 0) close(export->folder);
    return rc == 0 ? outcome : EXIT_REFUSED;
}

static int remove_entry(const char *path, const struct stat *stat, int type, struct FTW *walk) {
    (void)stat, (void)type, (void)walk;
    return remove(path);
}

// A mistyped login should not cost a download. A token with the scope `backup` cannot look users up, and passes.
static enum exits check_login(struct api *api, const char *user) {
    struct ask ask;
    if (uuid_parse(str_of(user), &(struct uuid){0})) return EXIT_DONE;
    api_fill(api, &ask, "GET", "/v1/identities?login=", str_of(user));
    if (!api_wait(api, &ask) || ask.end != ASK_ANSWERED || ask.status != 403)
        return exchange_finish(api, &ask, NULL);
    ask_fini(&ask);
    return EXIT_DONE;
}

static enum exits report(const struct data_export *export) {
    const struct args *args = export->api->args;
    if (!args->json)
        say("exported %" PRId64 " message%s and %" PRId64
            " file%s; the export has no public messages and no log lines",
            export->messages, output_plural((uint64_t)export->messages), export->files,
            output_plural((uint64_t)export->files));
    return output_change(args, PIPE_STDOUT,
                         FACTS(FACT_NUMBER("messages", export->messages), FACT_NUMBER("files", export->files),
                               FACT_NUMBER("missing_files", export->missing_files)),
                         "wrote %s", export->directory);
}

static enum exits export_data(struct api *api) {
    struct data_export export = {.api = api, .user = api->args->words[0], .directory = api->args->words[1]};
    enum exits outcome = check_login(api, export.user);
    if (outcome != EXIT_DONE) return outcome;
    if (!place_is_permitted(export.directory)) return EXIT_REFUSED;
    if (mkdir(export.directory, 0700) != 0) {
        say("cannot create %s: %s; name a new folder in a directory that you can write to", export.directory,
            strerror(errno));
        return EXIT_USAGE;
    }
    outcome = fill_folder(&export);
    if (outcome == EXIT_DONE) return report(&export);
    (void)nftw(export.directory, remove_entry, 4, FTW_DEPTH | FTW_PHYS);
    return outcome;
}

enum exits user_data_export_run(struct args *args) {
    return exchange_run(args, CREDENTIALS_REQUIRED, export_data);
}
