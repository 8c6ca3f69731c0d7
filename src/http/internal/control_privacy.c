// The control socket's command `private`, which shows the review of a private server and records that an admin has
// seen it. A `value` must agree with the option `open`.
//
//   {"command":"private","value":"on"} ──► {"ok":true,"privacy":{...}}
#include "http/internal/control_private.h"

#include "auth/audit.h"
#include "base/clock.h"
#include "base/problem_list.h"
#include "http/ops/privacy.h"
#include "http/server_private.h"

#include <stdlib.h>

struct switching {
    struct proposal proposal; // must be the first field
    struct talk *talk;
    bool only_shows; // The command has no value, so it also works while nothing can be stored.
};

static void report(struct talk *talk) {
    const struct http_server *server = talk->control->server;
    struct buf federation = {0};
    size_t start = talk->out.len;
    if (stream_list_federation(server->stream, &federation) != 0 ||
        buf_append_text(&talk->out, TALK_OK ",\"privacy\":") != 0 ||
        privacy_write(&server->settings, talk->control->store, buf_str(&federation), &talk->out, NULL) != 0 ||
        buf_append_text(&talk->out, "}\n") != 0) {
        buf_truncate(&talk->out, start);
        talk_refuse(talk, "storage", "cannot read the accounts from the database; try again later");
    }
    buf_free(&federation);
}

static void on_proposed(struct proposal *proposal, void *context) {
    (void)context;
    struct talk *talk = ((struct switching *)proposal)->talk;
    talk->busy = false;
    if (proposal->answer.outcome == OUTCOME_DONE) {
        audit_change(&proposal->change, &proposal->answer, (struct audit){.via = AUDIT_CONTROL_SOCKET});
        privacy_check_review(&talk->control->server->settings, talk->control->store);
        report(talk);
    } else if (((struct switching *)proposal)->only_shows) {
        report(talk);
    } else if (proposal->answer.outcome == OUTCOME_UNKNOWN) {
        talk_refuse(talk, "storage",
                    "the other nodes do not respond, so the outcome is unknown; check herald admin private");
    } else {
        talk_refuse(talk, "storage",
                    proposal->err.code == ERR_VERSION ? proposal->err.text
                                                      : "the database is unavailable; nothing was changed");
    }
    free(proposal);
    talk_flush(talk);
}

static void propose_change(struct talk *talk, const struct change *change, bool only_shows) {
    struct switching *switching = calloc(1, sizeof *switching);
    if (switching == NULL) {
        talk_refuse(talk, "memory", "out of memory");
        return;
    }
    switching->talk = talk;
    switching->only_shows = only_shows;
    switching->proposal.done = on_proposed;
    switching->proposal.change = *change;
    talk->busy = true;
    propose(talk->control->proposer, &switching->proposal);
}

void control_private(struct talk *talk, const struct value *line) {
    bool only_shows = value_member(line, "value") == NULL;
    struct change change = {.kind = CHANGE_SETTING_PUT,
                            .at_ms = clock_wall_ms(),
                            .setting = PRIVATE_SETTING,
                            .value = only_shows ? STR("on") : value_member_text(line, "value"),
                            .machine = true};
    struct err err;
    privacy_check_review(&talk->control->server->settings, talk->control->store);
    if (only_shows && !problem_list_has(LISTED_CLOSED)) {
        report(talk);
        return;
    }
    if (privacy_accept_value(&change, &err) != 0) {
        talk_refuse(talk, "invalid", err.text);
        return;
    }
    const char *refusal = privacy_check_change(&talk->control->server->settings, &change);
    if (refusal != NULL)
        talk_refuse(talk, "refused", refusal);
    else
        propose_change(talk, &change, only_shows);
}
