// Creates the links with which users set a password. sessions.c signs their holders in.
#include "auth/signed_in.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/directory/edit.h"
#include "http/handlers.h"
#include "http/json_entries.h"
#include "http/server_private.h"
#include "http/signin/cookie.h"
#include "http/signin/local_token.h"
#include "http/signin/sessions.h"
#include "store/directory/subjects.h"
#include "wire/value.h"

#include <stdio.h>

void sessions_note_link(const struct call *call, struct change *change) {
    if (change->kind == CHANGE_MODIFY && call->credentials.kind == CREDENTIALS_LINK)
        change->link = call->session.id;
    if (change->kind != CHANGE_SESSION_ADD || change->session != SESSION_LINK) return;
    if (call_is_local(call))
        str_copy(STR(LINK_BY_LOCAL_TOKEN), change->label, sizeof change->label);
    else
        uuid_format(&call->principal.id, change->label);
}

int link_write(struct buf *out, const char *address, const char *secret) {
    struct buf text = {0};
    int rc = buf_printf(&text, "%s/#link=%s", address, secret) | value_write_text(out, buf_str(&text));
    buf_wipe(&text);
    return rc;
}

void sessions_refuse_link(struct call *call) {
    call_problem(
        call, PROBLEM_CREDENTIALS_WRONG,
        TRANSLATABLE("this link has been used, has expired or was revoked; ask an admin for a new link"),
        "link");
}

bool sessions_link(struct call *call) {
    if (!edit_new(call, CHANGE_SESSION_ADD)) return false;
    struct edit *edit = call->edit;
    link_make(&edit->proposal.change, &call->target, edit->secret);
    edit->proposal.change.request.key[0] = '\0';
    return true;
}

void link_make(struct change *change, const struct uuid *account, char secret[TOKEN_TEXT_SIZE]) {
    change->kind = CHANGE_SESSION_ADD;
    change->session = SESSION_LINK;
    change->member = *account;
    change->lasts_ms = SIGNED_IN_LINK_MS;
    uuid_random(&change->uuid);
    token_make(secret);
    token_digest(str_of(secret), &change->token);
}

const char *sessions_link_address(const struct call *call, char storage[LINK_ADDRESS_SIZE]) {
    if (call->worker->settings.address[0]) return call->worker->settings.address;
    struct str host = call_header_text(call, "host");
    (void)snprintf(storage, LINK_ADDRESS_SIZE, "%s://%.*s", call_is_https(call) ? "https" : "http",
                   (int)host.len, host.ptr);
    return storage;
}

// Responds with the reset link.
static void give_link(struct call *call) {
    const struct change *change = &call->edit->proposal.change;
    struct buf *out = &call->worker->body;
    char address[LINK_ADDRESS_SIZE];
    call_fresh(call);
    if ((buf_append_text(out, "{\"address\":") |
         link_write(out, sessions_link_address(call, address), call->edit->secret) |
         time_write(out, "until", change->at_ms + (int64_t)change->lasts_ms) | buf_append_text(out, "}")) !=
        0)
        call->conn->doomed = true;
    call_json(call, 201);
}

bool link_changed(struct call *call, enum outcome outcome) {
    struct account account;
    bool disabled = outcome == OUTCOME_CREDENTIAL &&
                    store_find_uuid(worker_store(call->worker), &call->target, &account, NULL, NULL) == 1 &&
                    account.disabled;
    if (outcome == OUTCOME_DONE)
        give_link(call);
    else if (disabled && account.connected) // Enabling the account would not help.
        call_problem(call, PROBLEM_CONNECTION, subjects_is_connected, NULL);
    else if (disabled)
        call_problem(call, PROBLEM_FORBIDDEN, "the account is disabled; enable it first", NULL);
    else
        return false;
    return true;
}
