// An import from its beginning to its end: the file is opened, and found again where an earlier import of it ended.
#include "cli/import/leaver.h"
#include "cli/import/work.h"

#include "base/clock.h"
#include "cli/manage/user.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

// The callback of struct list_accounts.
static int account_exists(void *context, struct str login) {
    struct import *import = context;
    struct api *api = &import->api;
    struct ask ask = {0};
    api_fill(api, &ask, "GET", "/v1/identities?login=", login);
    bool answered = api_wait(api, &ask) && ask.end == ASK_ANSWERED;
    // The server responds with 400 to a value that cannot be a login.
    int exists = !answered ? -1 : ask.status == 200 ? 1 : ask.status == 404 || ask.status == 400 ? 0 : -1;
    if (exists < 0) import->lookup_outcome = refusal_say(api, &ask);
    ask_fini(&ask);
    return exists;
}

int work_open(struct import *import, struct err *err) {
    const struct args *args = import->api.args;
    const char *path = args->words[0];
    if (import->source.fd > STDIN_FILENO) close(import->source.fd);
    import->source =
        (struct list_source){.name = path,
                             .fd = strcmp(path, "-") == 0 ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC),
                             .format = args->format,
                             .encoding = args->encoding,
                             .columns = args->columns,
                             .makes_passwords = args->passwords != NULL,
                             .verifies = args->email_verified && strcmp(args->email_verified, "true") == 0,
                             .open_server = import->privacy != PRIVACY_PRIVATE,
                             .now_ms = clock_wall_ms(),
                             .accounts = {account_exists, import},
                             .chosen = args->chosen};
    if (import->source.fd < 0 && list_format_of(path, args->format) == LIST_ANY)
        return err_set(err, ERR_INVALID, "cannot detect the format of %s; name it FILE.csv, or use --format",
                       path);
    if (import->source.fd < 0) return err_system(err, errno, "cannot read %s", path);
    return list_open(&import->reader, &import->source, import->api.parser, err);
}

// Goes on where an earlier import of the same file ended, when the file begins as it did then.
bool work_resume(struct import *import, struct err *err) {
    struct import_mark mark;
    const struct args *args = import->api.args;
    struct list_record record = {0};
    enum list_result result = LIST_RECORD;
    if (args->forget) import_mark_forget(import->name); // who has what was made before is not known, either
    if (!import_mark_read(import->name, &mark)) return true;
    while (import->reader.offset < mark.offset && result != LIST_END && result != LIST_FAILED) {
        result = list_next(&import->reader, &record, err);
        import->unread += result == LIST_WRONG || (result == LIST_RECORD && update_note(import, &record));
        import->unread += result == LIST_RECORD && record.of_group && groups_defer(import, &record);
        import->unread += (result == LIST_WRONG || result == LIST_DELETED) && leaver_defer(import, &record);
    }
    list_record_fini(&record);
    if (import->reader.offset == mark.offset &&
        memcmp(&import->reader.chain, &mark.chain, sizeof mark.chain) == 0) {
        import->mark = mark;
        import->resumed = true;
        import->refused_earlier = mark.refused > 0;
        if (mark.lines > 0)
            say("resuming after line %" PRIu64 ", where the previous import stopped", mark.lines);
        return true;
    }
    say("%s has changed since it was partly imported; starting again from the first line", args->words[0]);
    list_close(&import->reader);
    update_forget(import);
    buf_truncate(&import->deferred, 0);
    buf_truncate(&import->skipped_leavers, 0);
    import->unread = 0;
    return work_open(import, err) == 0;
}

// --- beginning and end ----------------------------------------------------------------------------------

// An interrupted import continues its own password sheet.
static void preview_sheet(const struct args *args) {
    char name[IMPORT_MARK_NAME];
    struct import_mark mark;
    import_mark_name(args, name);
    if (args->forget || !import_mark_read(name, &mark)) handout_check(args->passwords);
    secret_wipe(&mark, sizeof mark);
}

static enum exits import_file(struct import *import) {
    struct args *args = import->api.args;
    struct err err = {0};
    struct stat stat;
    enum importer admin =
        import->api.is_token && !import->api.has_local_token ? IMPORTER_TOKEN : IMPORTER_ADMIN;
    import->rules.importer = import->api.is_admin ? admin : IMPORTER_ANONYMOUS;
    import->rules.update = args->update;
    import->rules.replace_groups = args->replace_groups;
    import->rules.disable_missing = args->disable_missing;
    import->still_disabled.names_all = args->dry_run && args->update; // The admin decides who returns.
    import->lost_factor.names_all = true;
    if (work_open(import, &err)) {
        say("%s", err.text);
        return EXIT_USAGE;
    }
    if (!args->dry_run) import_mark_name(args, import->name);
    import_key(&import->key);
    if (args->passwords) secret_random(&import->mark.seed, sizeof import->mark.seed);
    if (!work_resume(import, &err)) {
        say("%s", err.text);
        return EXIT_REFUSED;
    }
    if (args->passwords && args->dry_run) preview_sheet(args);
    if (args->passwords && !args->dry_run) {
        if (!handout_open(&import->handout, args->passwords, import->resumed)) return EXIT_USAGE;
        import_mark_write(import->name,
                          &import->mark); // or what was made at first would have other passwords
    }
    progress_begin(&import->progress, "users", clock_monotonic_ms());
    if (fstat(import->source.fd, &stat) == 0 && S_ISREG(stat.st_mode))
        import->progress.total = (uint64_t)stat.st_size;
    import->progress.began_done = list_position(&import->reader, import->mark.offset);
    work_run(import);
    progress_hide(&import->progress);
    enum exits outcome = work_report(import);
    if (import->lookup_outcome > outcome) outcome = import->lookup_outcome;
    if (import->stopped) return outcome;
    enum exits settings = groups_apply_deferred(import);
    if (settings > outcome) outcome = settings;
    enum exits groups = update_groups(import),
               missing = args->disable_missing ? missing_disable(import) : EXIT_DONE;
    import->incomplete |= !work_say_moves(import);
    if (outcome == EXIT_DONE && import->incomplete) outcome = EXIT_REFUSED;
    return outcome != EXIT_DONE ? outcome : groups != EXIT_DONE ? groups : missing;
}

// Many writes would be on their way before the first response reveals a server that is too old.
static enum exits check_server(struct import *import) {
    const struct value *about;
    enum exits outcome = exchange_check_version(&import->api, &about);
    if (about != NULL)
        import->privacy = value_is_true(value_member(about, "private")) ? PRIVACY_PRIVATE : PRIVACY_OPEN;
    import->rules.lacks_provider = about != NULL && value_member(about, "provider") == NULL;
    (void)str_copy(value_member_text(about, "provider_issuer"), import->issuer, sizeof import->issuer);
    import->rules.issuer = str_of(import->issuer);
    return outcome;
}

// A password is tried by one question, before many go out at a time: a wrong one fails once, and a right one is remembered by the server.
static enum exits identify(struct import *import) {
    struct api *api = &import->api;
    const char *user = api->args->target->user;
    if (!api_identify(api, CREDENTIALS_OPTIONAL)) return EXIT_USAGE;
    enum exits outcome = api_find_admin(api, user);
    if (outcome != EXIT_DONE) return outcome;
    if (api->is_admin || !user) return check_server(import);
    say("%s is not an admin, so nothing was imported; an admin can grant the role: herald user modify %s "
        "--admin yes",
        user, user);
    return EXIT_REFUSED;
}

enum exits import_run(struct args *args) {
    struct import *import = calloc(1, sizeof *import);
    enum exits outcome = EXIT_REFUSED;
    if (import) import->slots = calloc(WINDOW, sizeof *import->slots);
    if (import) import->handout.fd = -1;
    if (!import || !import->slots) {
        say("out of memory");
    } else if (api_open(&import->api, args, &outcome)) {
        outcome = identify(import);
        args->chosen.moves = import->api.is_admin;
        if (outcome == EXIT_DONE) outcome = import_file(import);
        work_say_leavers(import);
        list_close(&import->reader);
        if (import->source.fd > STDIN_FILENO) close(import->source.fd);
        handout_close(&import->handout, args->passwords);
        api_close(&import->api);
        for (size_t i = 0; i < WINDOW; i++) {
            ask_fini(&import->slots[i].ask);
            buf_wipe(&import->slots[i].change);
            buf_free(&import->slots[i].told);
            buf_free(&import->slots[i].identity);
            secret_wipe(import->slots[i].password, sizeof import->slots[i].password);
            list_record_fini(&import->slots[i].record);
        }
    }
    if (import) {
        buf_free(&import->groups);
        buf_free(&import->words);
        buf_free(&import->deferred);
        buf_free(&import->skipped_leavers);
        buf_free(&import->refused_logins);
        buf_free(&import->unmatched.names);
        line_forecast_fini(&import->forecast);
        moves_fini(&import->moves);
        update_forget(import);
        secret_wipe(&import->key, sizeof import->key);
        secret_wipe(&import->mark.seed, sizeof import->mark.seed);
        free(import->slots);
    }
    free(import);
    return outcome;
}
