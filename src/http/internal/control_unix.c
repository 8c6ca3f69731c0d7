// The commands of the control socket for Unix accounts and groups. They respond like those of control_apps.c.
//
//   {"command":"unix_list"}, optionally with "user", "group" or "after"
//   {"command":"unix_candidates","group":"devs"}, optionally with "after"
//   {"command":"unix_add","body":{"user":"bob"}}
//   {"command":"unix_modify","uuid":UUID,"body":{"shell":"/bin/zsh"}}
//   {"command":"unix_delete","uuid":UUID}
#include "http/internal/control_private.h"

#include "auth/audit.h"
#include "base/clock.h"
#include "cluster/log/propose.h"
#include "http/cursor.h"
#include "http/unix/unix_admin.h"

#include <stdlib.h>

#define PAGE_SIZE 1000u

struct unix_command {
    struct proposal proposal; // must be the first field
    struct talk *talk;
    struct buf value;
};

static void respond_list(struct talk *talk, const struct value *line, const char *name, unix_list *list) {
    struct str after = value_member_text(line, "after");
    struct list_page page = {.limit = PAGE_SIZE};
    struct app_refusal refusal;
    if (after.len > 0 && !cursor_parse(after, &page.last)) {
        talk_refuse(talk, "invalid", "after must be the \"next\" value of the previous page");
        return;
    }
    page.json = talk_begin_result(talk);
    json_begin_array(&page.json, name);
    if (list(talk->control->store, unix_selector_of(line), &page, &refusal)) {
        talk_end_result(talk, &page.json);
        return;
    }
    buf_truncate(&talk->out, page.json.start);
    talk_refuse(talk, problem_code(refusal.problem), refusal.detail);
}

static void free_command(struct unix_command *command) {
    buf_free(&command->value);
    free(command);
}

static void on_applied(struct proposal *proposal, void *context) {
    struct unix_command *command = (struct unix_command *)proposal;
    const struct answer *answer = &proposal->answer;
    struct talk *talk = command->talk;
    struct app_refusal refusal;
    (void)context;
    if (answer->outcome == OUTCOME_DONE) {
        audit_change(&proposal->change, answer, (struct audit){.via = AUDIT_CONTROL_SOCKET});
        struct json_writer json = talk_begin_result(talk);
        unix_write_result(&json, talk->control->store, answer);
        talk_end_result(talk, &json);
    } else if (!unix_check_outcome(answer, &refusal)) {
        talk_refuse(talk, problem_code(refusal.problem), refusal.detail);
    } else if (answer->outcome == OUTCOME_UNKNOWN) {
        talk_refuse(talk, "outcome_unknown",
                    "the other nodes do not respond, so the outcome is unknown; check herald unix list");
    } else {
        talk_refuse(talk, "storage", proposal->err.text);
    }
    free_command(command);
    talk->busy = false;
    talk_flush(talk);
}

static void submit(struct talk *talk, const struct value *line, enum change_kind kind) {
    const struct control *control = talk->control;
    struct unix_command *command = calloc(1, sizeof *command);
    struct app_refusal refusal;
    if (command == NULL) {
        talk_refuse(talk, "memory", "out of memory");
        return;
    }
    struct change *change = &command->proposal.change;
    *change = (struct change){.kind = kind, .at_ms = clock_wall_ms(), .machine = true};
    // Without a valid UUID, no entry is found.
    (void)uuid_parse(value_member_text(line, "uuid"), &change->member);
    command->talk = talk;
    command->proposal.done = on_applied;
    talk->busy = unix_prepare(control->store, control->member, value_member(line, "body"), change,
                              &command->value, &refusal);
    if (talk->busy) {
        propose(control->proposer, &command->proposal);
        return;
    }
    talk_refuse(talk, problem_code(refusal.problem), refusal.detail);
    free_command(command);
}

bool control_unix_run(struct talk *talk, struct str command, const struct value *line) {
    if (str_equal_text(command, "unix_list"))
        respond_list(talk, line, "entries", unix_list_entries);
    else if (str_equal_text(command, "unix_candidates"))
        respond_list(talk, line, "users", unix_list_missing);
    else if (str_equal_text(command, "unix_add"))
        submit(talk, line, CHANGE_UNIX_ADD);
    else if (str_equal_text(command, "unix_modify"))
        submit(talk, line, CHANGE_UNIX_MODIFY);
    else if (str_equal_text(command, "unix_delete"))
        submit(talk, line, CHANGE_UNIX_DELETE);
    else
        return false;
    return true;
}
