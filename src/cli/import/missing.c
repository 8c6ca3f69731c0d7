// Lists and disables the users who are not in the file (--disable-missing).
#include "cli/import/work.h"

#include "cli/connect/pages.h"
#include "cli/output.h"
#include "lists/row.h"
#include "render/plain.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

struct missing {
    const struct import *import;
    struct seen of_apps;  // the logins of applications' accounts
    struct seen matched;  // the case-folded logins of refused lines that have an account
    struct noted refused; // enabled users whose lines were refused
    struct noted guests;  // the missing guests, if the file has none
    struct buf people;    // UUID and login of each user, NUL-terminated
    struct buf shown;     // the users as the command prints them
    uint64_t count, all;
};

static int put_text(struct buf *texts, struct str text) {
    return buf_append_str(texts, text) || buf_append(texts, "", 1);
}

void missing_note_refusal(struct import *import, const struct slot *slot) {
    struct str login = buf_str(&slot->record.login);
    if (!import->api.args->disable_missing || slot->record.setting) return;
    if (slot->plan.refusal == LINE_OTHER_ACCOUNT) // An account with this login is another user's.
        noted_add(&import->unmatched, login, STR(""));
    else if (put_text(&import->refused_logins, login))
        import->unread++;
}

static enum exits find_app_accounts(struct api *api, struct seen *logins) {
    struct ask ask = {0};
    if (!api->is_admin) return EXIT_DONE;
    api_fill(api, &ask, "GET", "/v1/apps", STR(""));
    ask.patient = true;
    enum exits outcome = api_ask(api, &ask);
    if (outcome == EXIT_DONE) {
        const struct value *list = api_value(api, &ask), *app;
        struct value_walk walk = value_walk(value_member(list, "apps"));
        if (list == NULL) outcome = EXIT_REFUSED;
        while (outcome == EXIT_DONE && (app = value_next(&walk))) {
            struct str login = value_member_text(app, "account");
            if (login.len > 0 && seen_put(logins, login, 1) < 0) outcome = output_out_of_memory();
        }
    }
    ask_fini(&ask);
    return outcome;
}

static bool prints_lines(const struct import *import) {
    return import->api.args->dry_run && !import->api.args->json;
}

static int show(struct missing *missing, struct str login, struct str name) {
    struct buf *out = &missing->shown;
    if (!prints_lines(missing->import))
        return buf_append_text(out, out->len > 0 ? ", " : ": ") || buf_append_str(out, login);
    return buf_append_text(out, out->len > 0 ? "\ndisable " : "disable ") || plain_append(out, login) ||
           plain_append_after(out, "  ", name);
}

// Records an existing user who is not in the file. Admins, bots and applications' accounts are never disabled.
static int add_missing(void *context, struct buf *out, const struct value *identity) {
    struct missing *missing = context;
    struct str login = value_member_text(identity, "login");
    struct login parsed;
    (void)out;
    missing->all++;
    bool refused = login_parse(login, &parsed, NULL) == 0 &&
                   seen_has(&missing->import->listed.refused, str_of(parsed.fold));
    if (refused && seen_put(&missing->matched, str_of(parsed.fold), 1) < 0) return -1;
    if (row_is_shut(identity) || value_is_true(value_member(identity, "admin")) ||
        value_is_true(value_member(identity, "bot")) || seen_has(&missing->of_apps, login))
        return 0;
    if (refused && !seen_has(&missing->import->listed.disabled, str_of(parsed.fold)))
        noted_add(&missing->refused, login, STR(""));
    if (list_has(&missing->import->reader, login)) return 0;
    if (value_is_true(value_member(identity, "guest")) && !missing->import->reader.has_guests) {
        noted_add(&missing->guests, login, STR(""));
        return 0;
    }
    missing->count++;
    return put_text(&missing->people, value_member_text(identity, "uuid")) ||
           put_text(&missing->people, login) || show(missing, login, value_member_text(identity, "name"));
}

// A refused line without an account may be about a user who has another login in Herald, and so seems to be missing.
static enum exits check_refused_lines(struct import *import, const struct missing *missing) {
    const struct buf *logins = &import->refused_logins;
    struct login parsed;
    for (size_t at = 0; at < logins->len; at += strlen(logins->data + at) + 1) {
        struct str login = str_of(logins->data + at);
        if (login_parse(login, &parsed, NULL) != 0 || !seen_has(&missing->matched, str_of(parsed.fold)))
            noted_add(&import->unmatched, login, STR(""));
    }
    if (import->unmatched.count == 0) return EXIT_DONE;
    noted_say(&import->unmatched,
              "no user was disabled as missing, because these refused lines match no account and could be "
              "about any user",
              "correct or remove those lines, and import again");
    return EXIT_REFUSED;
}

static enum exits disable(struct import *import, struct missing *missing) {
    const char *at = missing->people.data;
    enum exits outcome = EXIT_DONE;
    uint64_t done = 0;
    for (; done < missing->count && outcome == EXIT_DONE; done++) {
        struct ask ask = {0};
        api_fill(&import->api, &ask, "PATCH", "/v1/identities/", str_of(at));
        ask.type = "Content-Type: application/json";
        ask.body = STR("{\"disabled\":true}");
        ask.changes = true;
        ask.patient = true;
        bool gone = api_wait(&import->api, &ask) && ask.status == 404;
        if (!gone && (ask.end != ASK_ANSWERED || ask.status != 200))
            outcome = refusal_say(&import->api, &ask);
        ask_fini(&ask);
        at += strlen(at) + 1;
        if (outcome == EXIT_DONE && !gone) work_add_leaver(import, str_of(at));
        at += strlen(at) + 1;
    }
    if (outcome != EXIT_DONE) done--;
    say("disabled %llu", (unsigned long long)done);
    return outcome;
}

static enum exits finish(struct import *import, struct missing *missing) {
    const struct args *args = import->api.args;
    if (prints_lines(import) && output_line(&missing->shown, 0) != EXIT_DONE) return EXIT_REFUSED;
    struct str logins = prints_lines(import) ? STR("") : buf_str(&missing->shown);
    // The accounts that this run has created do not count, so that the number equals the dry run's.
    uint64_t created = args->dry_run ? 0 : import->progress.count;
    if (missing->all >= missing->count + created) missing->all -= created;
    say("%" PRIu64 " of %" PRIu64 " existing users are not in %s%.*s", missing->count, missing->all,
        args->words[0], (int)logins.len, logins.ptr);
    if (args->yes && !args->dry_run) return disable(import, missing);
    say("no user was disabled; %s to disable these users",
        args->dry_run ? "import with --yes and without --dry-run" : "add --yes");
    return args->dry_run ? EXIT_DONE : EXIT_REFUSED;
}

enum exits missing_disable(struct import *import) {
    struct missing missing = {.import = import};
    const struct pages pages = {.api = &import->api,
                                .path = "/v1/identities?" PAGES_LIMIT,
                                .things = "identities",
                                .fd = STDOUT_FILENO,
                                .where = "standard output",
                                .patient = true,
                                .add = add_missing,
                                .context = &missing};
    // A checkpoint does not record which lines were refused.
    bool unknown = import->unread > 0 || import->refused_earlier;
    if (unknown || import->reader.seen.count == 0) {
        say("no user was disabled: %s",
            unknown ? "the refused lines could be about any user; correct or remove them, and import again"
                    : "the file contains no users");
        return EXIT_REFUSED;
    }
    enum exits outcome = find_app_accounts(&import->api, &missing.of_apps);
    if (outcome == EXIT_DONE) outcome = pages_write(&pages);
    if (outcome == EXIT_DONE && missing.count > 0) outcome = check_refused_lines(import, &missing);
    if (outcome == EXIT_DONE && missing.count > 0) outcome = finish(import, &missing);
    noted_say(&missing.refused, "these users stay enabled, because their lines were refused",
              "disable those who have left with herald user disable LOGIN");
    noted_say(&missing.guests, "these guests stay enabled, because the file has no guests",
              "disable those who have left with herald user disable LOGIN");
    seen_fini(&missing.of_apps);
    seen_fini(&missing.matched);
    buf_free(&missing.people);
    buf_free(&missing.shown);
    return outcome;
}
