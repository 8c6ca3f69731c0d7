// `herald user disable` and `herald user enable`.
#include "cli/manage/user.h"

#include "cli/connect/lookup.h"
#include "cli/manage/expires.h"
#include "cli/manage/leaver_report.h"

#include <unistd.h>

struct run {
    struct api *api;
    bool disables;
    const char *result; // "disabled" or "enabled"
    bool stopped;       // The remaining users would fail for the same reason.
    int64_t expires_ms; // in the last response
    bool lapsed;        // in the last response
    struct buf facts;   // about the current user
    struct leaver_report report;
};

// Sends a request whose response is an account, and reads its UUID and expiry date.
static enum exits request(struct run *run, struct ask *ask, char uuid[UUID_TEXT_SIZE]) {
    const struct value *user;
    run->stopped =
        !api_wait(run->api, ask) || ask->end != ASK_ANSWERED || ask->status == 401 || ask->status >= 500;
    enum exits outcome = exchange_finish(run->api, ask, &user);
    (void)str_copy(value_member_text(user, "uuid"), uuid, UUID_TEXT_SIZE);
    run->expires_ms = expires_of(user);
    run->lapsed = value_is_true(value_member(user, "lapsed"));
    return outcome;
}

static void say_past_expiry(const char *user, int64_t before_ms, int64_t after_ms) {
    char date[EXPIRY_TEXT_SIZE];
    if (before_ms != 0 && after_ms == 0)
        say("%s no longer expires, because enabling removed the past expiry date %s; set a new date with "
            "herald user modify LOGIN --expires DATE",
            user, expiry_format(before_ms, date));
    else if (expiry_has_passed(after_ms, clock_wall_ms()))
        say("%s keeps the past expiry date %s and will be disabled again; check the server's clock, and "
            "change the date with herald user modify LOGIN --expires DATE|never",
            user, expiry_format(after_ms, date));
}

static enum exits change_user(struct run *run, const char *user, char uuid[UUID_TEXT_SIZE]) {
    struct api *api = run->api;
    struct ask ask;
    enum lookup_kind kind;
    enum exits outcome = lookup_classify(api, user, &kind);
    run->stopped = outcome != EXIT_DONE && kind != LOOKUP_AMBIGUOUS;
    if (outcome != EXIT_DONE) return outcome;
    api_fill(api, &ask, "GET",
             kind == LOOKUP_UUID ? "/v1/identities/" : "/v1/identities?login=", str_of(user));
    outcome = request(run, &ask, uuid);
    if (outcome != EXIT_DONE) return outcome;
    if (run->disables) leaver_facts_fetch(api, uuid, &run->facts);
    if (api->interrupted) return EXIT_REFUSED;
    // Repeating the change is harmless, so it needs no idempotency key.
    api_fill(api, &ask, "PATCH", "/v1/identities/", str_of(uuid));
    ask.changes = true;
    ask.type = JSON_TYPE;
    ask.body = str_of(run->disables ? "{\"disabled\":true}" : "{\"disabled\":false}");
    int64_t before_ms = run->expires_ms;
    bool had_lapsed = run->lapsed;
    outcome = request(run, &ask, uuid);
    if (outcome == EXIT_DONE && !run->disables) say_past_expiry(user, before_ms, run->expires_ms);
    if (outcome == EXIT_DONE && !run->disables && had_lapsed)
        say("%s had lapsed, and lapses again without a sign-in through the provider; herald user show LOGIN "
            "has the date",
            user);
    return outcome;
}

static enum exits print_json(const struct run *run, const char *user, const char *uuid,
                             const struct value *items) {
    struct buf line = {0};
    return output_line(&line,
                       buf_printf(&line, "{\"%s\":", run->result) || value_write_text(&line, str_of(user)) ||
                           buf_append_text(&line, ",\"uuid\":") || value_write_text(&line, str_of(uuid)) ||
                           (items != NULL && (buf_append_text(&line, ",\"access\":") ||
                                              value_write(run->api->parser, items, &line))) ||
                           buf_append_text(&line, "}"));
}

static enum exits print_user(struct run *run, const char *user, const char *uuid) {
    const struct args *args = run->api->args;
    const struct value *items = leaver_facts_items(run->api, &run->facts);
    if (run->disables && (!args->json || items == NULL)) leaver_report_add(&run->report, items);
    return args->json ? print_json(run, user, uuid, items) : output_done(args, run->result, user);
}

static enum exits change_users(struct api *api, bool disables) {
    const struct args *args = api->args;
    struct run run = {.api = api, .disables = disables, .result = disables ? "disabled" : "enabled"};
    struct buf failed = {0};
    bool changed = false;
    enum exits worst = lookup_require_admin(api, disables ? "herald user disable" : "herald user enable");
    if (worst != EXIT_DONE) return worst;
    for (size_t i = 0; i < args->word_count; i++) {
        char uuid[UUID_TEXT_SIZE] = "";
        enum exits outcome =
            run.stopped || api->interrupted ? EXIT_REFUSED : change_user(&run, args->words[i], uuid);
        changed |= outcome == EXIT_DONE;
        if (outcome == EXIT_DONE)
            outcome = print_user(&run, args->words[i], uuid);
        else if (output_shell_word(&failed, args->words[i]) != 0)
            (void)output_out_of_memory();
        if (outcome > worst) worst = outcome;
    }
    leaver_report_print(&run.report, args->json ? STDERR_FILENO : STDOUT_FILENO);
    if (disables && changed) leaver_say_lists();
    if (failed.len > 0)
        say("%s %s:%.*s", worst == EXIT_UNKNOWN ? "possibly not" : "not", run.result, (int)failed.len,
            failed.data);
    leaver_report_fini(&run.report);
    buf_free(&run.facts);
    buf_free(&failed);
    return worst;
}

static enum exits disable_users(struct api *api) {
    return change_users(api, true);
}

static enum exits enable_users(struct api *api) {
    return change_users(api, false);
}

enum exits user_disable_run(struct args *args) {
    return exchange_run(args, CREDENTIALS_REQUIRED, disable_users);
}

enum exits user_enable_run(struct args *args) {
    return exchange_run(args, CREDENTIALS_REQUIRED, enable_users);
}
