// Settings over HTTP: bytes under a key, in the same log under the same clock as the accounts.
#include "base/quantity.h"
#include "cluster/members/member_election.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/cursor.h"
#include "http/directory/edit.h"
#include "http/directory/setting_value.h"
#include "http/handlers.h"
#include "http/json_entries.h"
#include "http/ops/privacy.h"
#include "http/server_private.h"
#include "languages/languages.h"
#include "store/messages/rooms.h"
#include "store/messages/user_rooms.h"
#include "wire/value.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

// The key in the path. False: has answered.
static bool take_key(struct call *call, char key[CHANGE_SETTING_MAX + 1]) {
    struct buf *text = &call->worker->text;
    struct err err;
    if (http_decode(call->conn->params[0], text, &err) == 0 && setting_key_valid(buf_str(text)) &&
        str_copy(buf_str(text), key, CHANGE_SETTING_MAX + 1))
        return true;
    return call_refuse(call, PROBLEM_PARAMETER, SETTING_KEY_RULE, "key");
}

// --- reading --------------------------------------------------------------------------------------------

void settings_get(struct call *call) {
    struct http_worker *worker = call->worker;
    struct setting setting;
    char key[CHANGE_SETTING_MAX + 1];
    struct err err;
    bool same;
    if (!take_key(call, key)) return;
    buf_truncate(&worker->body, 0);
    int found = store_setting(worker_store(worker), key, &setting, &worker->body, &err);
    if (found < 0) {
        call_broken(call, &err);
        return;
    }
    if (found == 0) {
        if (call_saw_all(call))
            call_problem(call, PROBLEM_NO_SETTING,
                         "the key is not set, so a setting of Herald itself has its default (herald help "
                         "settings); otherwise check the spelling; GET /v1/settings lists all keys",
                         "key");
        return;
    }
    call_saw(call, setting.version);
    if (!call_not_modified(call, setting.version, &same)) return;
    buf_truncate(&worker->header, 0);
    // What is put here must never be taken for a page of ours.
    if (buf_append_text(&worker->header, "X-Content-Type-Options: nosniff\r\n") != 0)
        call->conn->doomed = true;
    call_put_tag(call, setting.version);
    if (same)
        call_reply(call, 304, NULL);
    else
        call_reply(call, 200, "application/octet-stream");
}

struct page {
    struct buf *out;
    char last[CHANGE_SETTING_MAX + 1];
    bool begun;
    int rc;
};

static bool add_to_page(const struct setting *setting, void *context) {
    struct page *page = context;
    page->rc |= buf_append_text(page->out, page->begun ? "," : "") | setting_write(page->out, setting);
    page->begun = true;
    str_copy(str_of(setting->key), page->last, sizeof page->last);
    return page->rc == 0;
}

// Appends the values that a client cannot derive from the stored settings and the defaults of a new database.
static int add_in_force(struct store *store, struct page *page, struct err *err) {
    struct room_settings rooms;
    int anyone = store_anyone_creates_rooms(store, err);
    if (anyone < 0 || store_room_settings(store, &rooms, err) != 0) return -1;
    page->rc |= buf_append_text(page->out, "\"in_force\":");
    struct json_writer json = json_begin(page->out);
    json_put_text(&json, "herald.general", rooms.general ? "on" : "off");
    json_put_text(&json, "herald.direct", direct_policy_name(rooms.direct));
    json_put_text(&json, ROOM_CREATORS_SETTING, anyone ? "anyone" : "admins");
    if (rooms.files.size == 0) json_put_text(&json, "herald.files.size", "0");
    page->rc |= json_end(&json);
    page->rc |= buf_append_text(page->out, ",");
    return 0;
}

void settings_list(struct call *call) {
    struct http_worker *worker = call->worker;
    struct page page = {.out = &worker->body};
    char prefix[CHANGE_SETTING_MAX + 1] = "", from[CHANGE_SETTING_MAX + 1] = "";
    struct str value;
    bool found;
    unsigned limit;
    struct err err;
    if (!call_parameter(call, "prefix", &found, &value)) return;
    if (found && !str_copy(value, prefix, sizeof prefix)) {
        call_problem(call, PROBLEM_PARAMETER, "the prefix is longer than the longest possible key", "prefix");
        return;
    }
    if (!call_limit(call, &limit) || !call_parameter(call, "after", &found, &value)) return;
    if (found && !cursor_parse_key(value, from, sizeof from)) {
        call_problem(call, PROBLEM_PARAMETER, "after must be the \"next\" value of the previous page",
                     "after");
        return;
    }
    struct store *store = worker_store(worker);
    if (!call_saw_all(call)) return;
    call_fresh(call);
    page.rc |= buf_append_text(&worker->body, "{");
    int count = add_in_force(store, &page, &err);
    page.rc |= buf_append_text(&worker->body, "\"settings\":[");
    if (count == 0) count = store_settings(store, prefix, from, limit, false, add_to_page, &page, &err);
    if (count < 0) {
        call_broken(call, &err);
        return;
    }
    page.rc |= buf_append_text(&worker->body, "],\"next\":");
    page.rc |= (unsigned)count == limit ? cursor_write_key(&worker->body, page.last)
                                        : buf_append_text(&worker->body, "null");
    page.rc |= buf_append_text(&worker->body, "}");
    if (page.rc != 0) call->conn->doomed = true;
    call_json(call, 200);
}

// --- changing -------------------------------------------------------------------------------------------

static void fingerprint(struct call *call) {
    static const struct secret_key key = {.bytes = "herald request fingerprint"};
    struct change *change = &call->edit->proposal.change;
    struct buf text = {0};
    if (change->request.key[0] == '\0') return;
    int rc = buf_printf(&text, "%s %s %d %" PRIu64 " ", call->route->operation, change->setting,
                        change->expects + call->edit->replaces, change->expected);
    if (rc != 0) change->request.key[0] = '\0'; // no memory: it is done, but a repeat will not be known
    secret_digest2(&key, buf_str(&text), change->value, &change->request.fingerprint);
    buf_free(&text);
}

int setting_value_accept(const struct http_server *server, struct change *change,
                         char spelling[KNOWN_SPELLING_SIZE], struct err *err) {
    const struct known_setting *known = known_setting_find(str_of(change->setting));
    struct election election;
    if (server->member != NULL && strcmp(change->setting, ELECTION_SETTING) == 0)
        return election_read(change->value, &election, err);
    if (strcmp(change->setting, LANGUAGE_SETTING) == 0 && language_find(change->value) == NULL)
        return err_set(err, ERR_INVALID, LANGUAGE_SETTING " must be one of: %s", language_tags);
    if (change_is_of_private_setting(change)) return privacy_accept_value(change, err);
    const char *intended = known_setting_nearest(str_of(change->setting));
    if (intended != NULL) return err_set(err, ERR_ABSENT, KNOWN_SETTING_MISSPELLED, intended);
    if (!known || known_setting_accept(known, change->value, spelling, &change->value)) return 0;
    return err_set(err, ERR_INVALID, "%s must be %s%s", known->key, known->values,
                   known->type == KNOWN_AGE ? quantity_duration_hint(change->value) : "");
}

static bool prepare(struct call *call, enum change_kind kind) {
    if (!edit_new(call, kind)) return false;
    struct change *change = &call->edit->proposal.change;
    if (!take_key(call, change->setting) || !call_if_match(call, change)) return false;
    struct err err;
    if (kind == CHANGE_SETTING_PUT) change->value = call->request->body; // which lives as long as the call
    // The fingerprint covers the value as it was sent, so that a retry matches on a node of any release.
    fingerprint(call);
    return kind != CHANGE_SETTING_PUT ||
           setting_value_accept(call->worker->server, change, call->edit->spelling, &err) == 0 ||
           call_refuse(call, PROBLEM_FIELD, err.text, err.code == ERR_ABSENT ? "key" : "value");
}

bool settings_put(struct call *call) {
    return prepare(call, CHANGE_SETTING_PUT);
}

bool settings_delete(struct call *call) {
    return prepare(call, CHANGE_SETTING_DELETE);
}
