// `herald apply`: makes the server match a site file. It uses only the control socket (http/internal/control_apply.c).
//
//   read the file ──► connect ──► plan every entry ──► write and print each step ──► "changed N"
//                        ▲                                     │
//                        └── no server or quorum yet, or another client has changed a planned object
//
// If the server refuses an entry, a second plan only disables the users whom the file marks as disabled.
#include "cli/site_file/site_report.h"

#include "base/clock.h"
#include "cli/advice.h"
#include "cli/connect/control.h"
#include "cli/output.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#define WAIT_MS        60000u // the default of --timeout
#define RETRY_MS       100
#define SILENT_WAIT_MS 2000u

struct run {
    const struct args *args;
    struct site_file file;
    int fd;
    struct control_response response;
    struct buf steps;      // a line for each step of the current plan
    struct buf warnings;   // the distinct lines of all plans
    struct advice *advice; // the refusals of the gate
    unsigned changed;
    bool is_refused;      // Only the leavers remain to be planned.
    bool has_written;     // Even a failed step may have deleted the object that it replaces.
    size_t fewest_left;   // the lowest number of steps that any plan had left
    uint64_t progress_ms; // the time of the start, or when that number last fell
    struct err obstacle;  // why the last attempt has returned EXIT_UNREACHABLE
    int unreachable;      // the errno of a failed connection, or 0
};

// --- requests ----------------------------------------------------------------------------------------------

static enum exits meet_obstacle(struct run *run, struct str cause) {
    (void)err_set(&run->obstacle, ERR_BUSY, "%.*s", (int)cause.len, cause.ptr);
    return EXIT_UNREACHABLE;
}

static bool has_code(const struct run *run, const char *codes) {
    return text_has(codes, value_member_text(run->response.value, "code"));
}

static const struct value *result_of(const struct run *run) {
    return value_member(run->response.value, "result");
}

static enum exits judge_response(struct run *run) {
    struct str error = value_member_text(run->response.value, "error");
    if (result_of(run) != NULL) return EXIT_DONE;
    if (run->response.value == NULL)
        return meet_obstacle(run, STR("the server does not respond; check herald status"));
    if (has_code(run, "busy conflict")) return meet_obstacle(run, error);
    say("refused: %.*s", (int)error.len, error.ptr);
    return EXIT_REFUSED;
}

// --- planning ----------------------------------------------------------------------------------------------

// `login` is the member to add, or NULL.
static int write_request(struct buf *line, const struct site_object *object, const char *kind,
                         const char *login) {
    struct json_writer json = json_begin(line);
    json_put_text(&json, "command", "apply_plan");
    json_put_text(&json, "kind", kind != NULL ? kind : site_sections[object->kind].kind);
    json_put_text(&json, "name", object->name);
    json_put_int(&json, "line", object->line);
    json_put_bool(&json, "absent", object->absent);
    json_put_bool(&json, "posts", object->posts);
    if (kind == NULL && object->body.len > 0) json_put_raw(&json, "body", buf_str(&object->body));
    if (login != NULL) {
        json_begin_object(&json, "body");
        json_put_text(&json, "login", login);
        json_end_object(&json);
    }
    return json_end(&json) || buf_append_text(line, "\n");
}

// A later plan lacks the warnings about the steps that were written, and repeats the others.
static int keep_warning(struct buf *all, const struct site_object *object, struct str warning) {
    size_t start = all->len;
    if (buf_printf(all, "%s %s: %.*s\n", site_sections[object->kind].kind, object->name, (int)warning.len,
                   warning.ptr) != 0)
        return -1;
    if (memmem(all->data, start, all->data + start, all->len - start) != NULL) buf_truncate(all, start);
    return 0;
}

static enum exits keep_steps(struct run *run, const struct site_object *object) {
    struct value_walk steps = value_walk(value_member(result_of(run), "steps"));
    int status = 0;
    for (struct str rest = value_member_text(result_of(run), "warning"), line;
         status == 0 && text_line(&rest, &line);)
        status = keep_warning(&run->warnings, object, line);
    for (const struct value *step; status == 0 && (step = value_next(&steps)) != NULL;)
        status = site_report_step(&run->steps, object, run->response.parser, step, run->args->json);
    return status == 0 ? EXIT_DONE : output_out_of_memory();
}

// Plans the object itself, or with a `kind` a part of a group. A mistake does not end the planning.
static enum exits plan_part(struct run *run, const struct site_object *object, const char *kind,
                            const struct tree_node *member) {
    struct site_file *file = &run->file;
    struct buf line = {0};
    int status =
        write_request(&line, object, kind, member != NULL ? yaml_tree_text(&file->tree, member).ptr : NULL);
    bool fits = line.len <= CONTROL_PLAN_LINE_MAX;
    if (status == 0 && fits) control_exchange(run->args, run->fd, buf_str(&line), &run->response);
    buf_wipe(&line);
    if (status != 0) return output_out_of_memory();
    struct str error = value_member_text(run->response.value, "error");
    if (!fits)
        site_mistake(file, object->line, object, NULL, "the limit is 16 KiB for an entry; shorten it");
    else if (!has_code(run, "invalid"))
        return result_of(run) != NULL ? keep_steps(run, object) : judge_response(run);
    else if (advice_add(&run->advice, member != NULL ? member->line : object->line, error))
        file->mistakes++;
    else if (member != NULL)
        site_mistake(file, member->line, object, "members", "%.*s", (int)error.len, error.ptr);
    else
        site_report_refusal(file, object, run->response.value);
    return EXIT_DONE;
}

static enum exits plan_members(struct run *run, const struct site_object *object) {
    unsigned mistakes = run->file.mistakes;
    enum exits outcome = EXIT_DONE;
    for (const struct tree_node *member = NULL;
         outcome == EXIT_DONE && (member = site_next_item(&run->file, object->members, member)) != NULL;)
        outcome = plan_part(run, object, "member", member);
    return outcome == EXIT_DONE && run->file.mistakes == mistakes
               ? plan_part(run, object, "other_members", NULL)
               : outcome;
}

static enum exits plan_object(struct run *run, const struct site_object *object) {
    unsigned mistakes = run->file.mistakes;
    enum exits outcome = plan_part(run, object, NULL, NULL);
    if (run->file.mistakes > mistakes) return outcome;
    if (object->members != NULL && outcome == EXIT_DONE) outcome = plan_members(run, object);
    bool has_rooms = object->kind == SITE_GROUP && site_find_pair(&object->keys, "room") != NULL;
    return has_rooms && outcome == EXIT_DONE && run->file.mistakes == mistakes
               ? plan_part(run, object, "group_rooms", NULL)
               : outcome;
}

static enum exits begin_plan(struct run *run) {
    char line[80];
    (void)snprintf(line, sizeof line, "{\"command\":\"apply_begin\",\"allow_self_registered\":%s}\n",
                   run->args->allow_self_registered ? "true" : "false");
    buf_truncate(&run->steps, 0);
    control_exchange(run->args, run->fd, str_of(line), &run->response);
    if (run->response.value != NULL && !control_accept_version(run->response.value)) return EXIT_REFUSED;
    return judge_response(run);
}

static enum exits plan_file(struct run *run) {
    enum exits outcome = begin_plan(run);
    if (outcome != EXIT_DONE) return outcome;
    for (size_t i = 0; outcome == EXIT_DONE && i < run->file.count; i++)
        outcome = plan_object(run, &run->file.objects[i]);
    advice_say(&run->advice, site_file_title(&run->file));
    run->is_refused = run->file.mistakes > 0 || outcome == EXIT_REFUSED;
    if (run->is_refused && !run->has_written) buf_truncate(&run->warnings, 0);
    return outcome;
}

static enum exits plan_leavers(struct run *run) {
    enum exits outcome = EXIT_DONE;
    bool has_begun = false;
    buf_truncate(&run->steps, 0);
    for (size_t i = 0; outcome == EXIT_DONE && i < run->file.count; i++) {
        if (!run->file.objects[i].disables) continue;
        if (!has_begun) outcome = begin_plan(run);
        has_begun = true;
        if (outcome == EXIT_DONE) outcome = plan_part(run, &run->file.objects[i], "leaver", NULL);
    }
    return outcome;
}

static enum exits plan(struct run *run) {
    enum exits outcome = run->is_refused ? EXIT_REFUSED : plan_file(run);
    return run->is_refused ? plan_leavers(run) : outcome;
}

// --- writing -----------------------------------------------------------------------------------------------

static enum exits write_step(struct run *run, struct str line) {
    run->has_written = true;
    control_exchange(run->args, run->fd, STR("{\"command\":\"apply_step\"}\n"), &run->response);
    if (run->response.value == NULL || has_code(run, "outcome_unknown")) {
        say("outcome unknown: the server did not confirm this change: %.*s", (int)line.len, line.ptr);
        return EXIT_UNKNOWN;
    }
    enum exits outcome = judge_response(run);
    if (outcome == EXIT_REFUSED) say("the refused change was: %.*s", (int)line.len, line.ptr);
    return outcome;
}

// A step that another writer keeps undoing is no progress, so it must not restart the timeout.
static void note_progress(struct run *run, size_t left) {
    if (left >= run->fewest_left) return;
    run->fewest_left = left;
    run->progress_ms = clock_monotonic_ms();
}

static enum exits write_steps(struct run *run) {
    enum exits outcome = EXIT_DONE;
    size_t left = 0;
    for (struct str rest = buf_str(&run->steps), line; text_line(&rest, &line);) left++;
    for (struct str rest = buf_str(&run->steps), line; outcome == EXIT_DONE && text_line(&rest, &line);) {
        struct buf out = {0};
        if (!run->args->dry_run) outcome = write_step(run, line);
        if (outcome != EXIT_DONE) break;
        run->changed++;
        note_progress(run, --left);
        outcome = output_line(&out, buf_append_str(&out, line));
    }
    return outcome;
}

// --- the command -------------------------------------------------------------------------------------------

// A server that is starting has no socket yet, or still has that of its previous run.
static enum exits attempt(struct run *run) {
    run->fd = control_connect(run->args);
    run->unreachable = run->fd < 0 ? errno : 0;
    if (run->fd < 0) {
        bool may_start = control_is_stopped(run->unreachable) &&
                         (run->args->target->source != SOURCE_DEFAULT_DIRECTORY || !control_needs_sudo());
        return may_start ? meet_obstacle(run, STR("no server is running in the data directory"))
                         : EXIT_REFUSED;
    }
    enum exits outcome = plan(run);
    if (run->args->dry_run) (void)shutdown(run->fd, SHUT_WR); // A pager must not keep the plan open.
    if (outcome == EXIT_DONE) outcome = write_steps(run);
    close(run->fd);
    return outcome;
}

static enum exits apply(struct run *run) {
    enum exits outcome;
    bool has_said = false;
    run->progress_ms = clock_monotonic_ms();
    while ((outcome = attempt(run)) == EXIT_UNREACHABLE) {
        uint64_t waited_ms = clock_monotonic_ms() - run->progress_ms;
        if (waited_ms >= run->args->timeout_ms) break;
        if (waited_ms >= SILENT_WAIT_MS && !has_said) say("waiting: %s", run->obstacle.text);
        has_said |= waited_ms >= SILENT_WAIT_MS;
        (void)poll(NULL, 0, RETRY_MS);
    }
    if (run->unreachable != 0) return control_say_unreachable(run->args, run->unreachable);
    if (outcome == EXIT_UNREACHABLE) say("timed out: %s", run->obstacle.text);
    return outcome;
}

static enum exits conclude(const struct run *run, enum exits outcome) {
    struct buf out = {0};
    for (struct str rest = buf_str(&run->warnings), line;
         (outcome == EXIT_DONE || run->has_written) && text_line(&rest, &line);)
        say("warning: %.*s", (int)line.len, line.ptr);
    if (outcome == EXIT_DONE && run->is_refused && run->steps.len > 0) {
        say("the file is refused, but its users with disabled: yes are disabled anyway");
        if (run->args->dry_run) say("this was a dry run, so nothing was changed");
        return EXIT_REFUSED;
    }
    if (outcome != EXIT_DONE || run->is_refused) {
        say(run->has_written
                ? "the file may have been applied only in part; run the command again to continue"
                : "nothing was changed");
        return outcome != EXIT_DONE ? outcome : EXIT_REFUSED;
    }
    outcome = output_line(
        &out, buf_printf(&out, run->args->json ? "{\"changed\":%u}" : "changed %u", run->changed));
    if (run->args->dry_run && run->changed > 0) say("this was a dry run, so nothing was changed");
    return outcome;
}

static enum exits apply_run(struct args *args) {
    struct run run = {.args = args, .fewest_left = SIZE_MAX};
    if (args->timeout_ms == 0) args->timeout_ms = WAIT_MS;
    enum exits outcome = conclude(&run, site_file_read(&run.file, args->words[0]) ? apply(&run) : EXIT_USAGE);
    site_file_fini(&run.file);
    control_response_fini(&run.response);
    buf_free(&run.steps);
    buf_free(&run.warnings);
    return outcome;
}

const struct cli_row apply_command = {
    .name = "apply",
    .words = "FILE | -",
    .least = 1,
    .most = 1,
    .does = "set up users, groups, applications and more from one file",
    .section = CLI_ADMINISTRATION,
    .needs = FOR_SOCKET,
    .run = apply_run,
    .more =
        "FILE is YAML or JSON. The command writes only the differences, prints a line for each, and ends "
        "with "
        "\"changed N\". It undoes changes by hand to whatever the file lists. Run it on the server's "
        "machine.\n\n"
        "  settings: {herald.name: Home}\n"
        "  users:    {ida: {name: Ida Roth, admin: yes, initial-password-file: FILE}}\n"
        "  groups:   {family: {members: [ida], notify: all}}\n"
        "  apps:     {wiki: {redirect: [URL], group: [family], client-secret-file: FILE}}\n"
        "  webhooks: {alerts: {to: family, as: monitoring, webhook-secret-file: FILE}}\n"
        "  tokens:   {prometheus: {scope: [metrics], token-secret-file: FILE}}\n\n"
        "The keys are the options of user modify, group options, app add, webhook add and admin token add. "
        "With absent: yes, an entry deletes a setting, application, webhook or token.",
    .manual = "`docs/admin/site-file.md` describes the file. The exit status is 2 for a mistake in its keys "
              "or secret files, and the run then changes nothing and disables nobody. It is 1 "
              "for an entry that the server refuses, and the run then only disables the users with "
              "`disabled: yes`. With --json, each change has `kind`, `name` and "
              "`action`, and may have `member` "
              "or `was`, which has the former values, or null for a secret. The last line has `changed`.",
    .example = "site.yaml --dry-run",
};
