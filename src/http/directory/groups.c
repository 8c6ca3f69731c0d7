// The routes for groups. Only members and admins can see a group. Other users get 404, as if it did not
// exist.
#include "base/clock.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/cursor.h"
#include "http/directory/edit.h"
#include "http/fields.h"
#include "http/handlers.h"
#include "http/json_entries.h"
#include "http/signin/credentials.h"
#include "store/directory.h"

// --- reading --------------------------------------------------------------------------------------------

static void refuse(struct call *call) {
    if (call_saw_all(call))
        call_problem(call, PROBLEM_NO_GROUP, "the group may have been renamed or deleted", NULL);
}

// Returns true if the group exists and the client may see it. Otherwise it sends an error response.
static bool see(struct call *call, int found, const struct group *group, struct err *err) {
    struct membership membership;
    bool admin = call_is_admins(call);
    if (found == 1 && !admin)
        found =
            store_membership(worker_store(call->worker), &group->uuid, &call->account.uuid, &membership, err);
    if (found < 0)
        call_broken(call, err);
    else if (found == 0)
        refuse(call);
    return found == 1;
}

static void give(struct call *call, int found, const struct group *group, struct err *err) {
    if (!see(call, found, group, err)) return;
    call_saw(call, group->version);
    call_fresh(call);
    call_put_tag(call, group->version);
    if (group_write(&call->worker->body, group) != 0) call->conn->doomed = true;
    call_json(call, 200);
}

void groups_get(struct call *call) {
    struct group group;
    struct err err;
    int found = store_group(worker_store(call->worker), &call->target, &group, &err);
    give(call, found, &group, &err);
}

static void give_named(struct call *call, struct str text) {
    struct group group;
    struct login name;
    struct err err;
    if (group_name_parse(text, &name, &err) != 0) {
        call_problem(call, PROBLEM_PARAMETER, err.text, "name");
        return;
    }
    int found = store_group_named(worker_store(call->worker), name.fold, &group, &err);
    give(call, found, &group, &err);
}

// --- pagination -------------------------------------------------------------------------------------------

struct page {
    struct buf *out;
    uint64_t last;
    bool begun;
    int rc;
};

// Parses `limit` and `after` and starts one page of a paginated response. Returns false after it has sent an
// error response.
static bool begin_page(struct call *call, const char *name, struct page *page, unsigned *limit) {
    struct str after;
    bool resumes;
    if (!call_limit(call, limit) || !call_parameter(call, "after", &resumes, &after)) return false;
    if (resumes && !cursor_parse(after, &page->last)) {
        call_problem(call, PROBLEM_PARAMETER, "after must be the \"next\" value of the previous page",
                     "after");
        return false;
    }
    (void)worker_store(call->worker);
    if (!call_saw_all(call)) return false;
    call_fresh(call);
    page->out = &call->worker->body;
    page->rc = buf_printf(page->out, "{\"%s\":[", name);
    return true;
}

static void end_page(struct call *call, struct page *page, int count, unsigned limit, const struct err *err) {
    if (count < 0) {
        call_broken(call, err);
        return;
    }
    page->rc |= buf_append_text(page->out, "],\"next\":");
    page->rc |=
        (unsigned)count == limit ? cursor_write(page->out, page->last) : buf_append_text(page->out, "null");
    if ((page->rc | buf_append_text(page->out, "}")) != 0) call->conn->doomed = true;
    call_json(call, 200);
}

static bool add_group(const struct group *group, void *context) {
    struct page *page = context;
    page->rc |= (page->begun ? buf_append_text(page->out, ",") : 0) | group_write(page->out, group);
    page->begun = true;
    page->last = group->created;
    return page->rc == 0;
}

static bool add_group_of(const struct group *group, const struct membership *membership, void *context) {
    struct page *page = context;
    if (!add_group(group, page) || !membership->muted) return page->rc == 0;
    buf_truncate(page->out, buf_str(page->out).len - 1); // Remove the closing brace.
    page->rc |= buf_append_text(page->out, ",\"muted\":true}");
    return page->rc == 0;
}

static void give_groups_of(struct call *call, const struct uuid *account) {
    struct page page = {0};
    unsigned limit;
    struct err err;
    if (!begin_page(call, "groups", &page, &limit)) return;
    int count = store_groups_of(call->worker->store, account, page.last, limit, add_group_of, &page, &err);
    end_page(call, &page, count, limit, &err);
}

void groups_of(struct call *call) {
    struct account account;
    struct err err;
    int found = store_find_uuid(worker_store(call->worker), &call->target, &account, NULL, &err);
    if (found < 0)
        call_broken(call, &err);
    else if (found == 1)
        give_groups_of(call, &call->target);
    else if (call_saw_all(call))
        call_problem(call, PROBLEM_NO_IDENTITY, "check the UUID; the account may have been deleted", NULL);
}

void groups_list(struct call *call) {
    struct page page = {0};
    struct str name;
    bool named;
    unsigned limit;
    struct err err;
    if (!call_parameter(call, "name", &named, &name)) return;
    if (named) {
        give_named(call, name);
        return;
    }
    if (!call_is_admins(call)) {
        give_groups_of(call, &call->account.uuid);
        return;
    }
    if (!begin_page(call, "groups", &page, &limit)) return;
    int count = store_groups(call->worker->store, page.last, limit, add_group, &page, &err);
    end_page(call, &page, count, limit, &err);
}

static bool add_member(const struct account *account, const struct membership *membership, void *context) {
    struct page *page = context;
    char uuid[UUID_TEXT_SIZE];
    uuid_format(&account->uuid, uuid);
    page->rc |= buf_printf(page->out, "%s{\"uuid\":\"%s\",\"login\":", page->begun ? "," : "", uuid) |
                value_write_text(page->out, str_of(account->login)) |
                buf_append_text(page->out, ",\"name\":") |
                value_write_text(page->out, str_of(account->name)) |
                buf_append_text(page->out, membership->muted ? ",\"muted\":true}" : "}");
    page->begun = true;
    page->last = membership->joined;
    return page->rc == 0;
}

void groups_members(struct call *call) {
    struct page page = {0};
    struct group group;
    unsigned limit;
    struct err err;
    int found = store_group(worker_store(call->worker), &call->target, &group, &err);
    if (!see(call, found, &group, &err) || !begin_page(call, "members", &page, &limit)) return;
    int count = store_members(call->worker->store, &call->target, page.last, limit, add_member, &page, &err);
    end_page(call, &page, count, limit, &err);
}

// --- writing ----------------------------------------------------------------------------------------------

enum { FIELD_NAME, FIELD_SPEAKERS, FIELDS };

static bool take_fields(struct call *call, bool whole, unsigned *sets) {
    struct field fields[FIELDS] = {[FIELD_NAME] = {.name = "name", .required = whole},
                                   [FIELD_SPEAKERS] = {.name = "speakers", .nullable = true}};
    struct change *change = &call->edit->proposal.change;
    const struct value *speakers;
    struct err err;
    if (!fields_read(call, fields, FIELDS)) return false;
    if (fields[FIELD_NAME].value) {
        *sets |= CHANGE_SETS_NAME;
        if (group_name_parse(value_text(fields[FIELD_NAME].value), &change->login, &err) != 0) {
            call_problem(call, PROBLEM_FIELD, err.text, "name");
            return false;
        }
    }
    speakers = fields[FIELD_SPEAKERS].value;
    if (!speakers) return true;
    *sets |= CHANGE_SETS_SPEAKERS;
    if (value_kind(speakers) == VALUE_NULL || uuid_parse(value_text(speakers), &change->speakers))
        return true;
    call_problem(call, PROBLEM_FIELD, "speakers must be the UUID of a group, or null to let all members post",
                 "speakers");
    return false;
}

bool groups_create(struct call *call) {
    unsigned sets = 0;
    if (!edit_new(call, CHANGE_GROUP_ADD) || !take_fields(call, true, &sets)) return false;
    edit_fingerprint(call, sets);
    uuid_timed(&call->edit->proposal.change.uuid, clock_wall_ms());
    return true;
}

bool groups_modify(struct call *call) {
    unsigned sets = 0;
    if (!edit_new(call, CHANGE_GROUP_MODIFY) || !take_fields(call, false, &sets)) return false;
    struct change *change = &call->edit->proposal.change;
    if (sets == 0) {
        call_problem(call, PROBLEM_FIELD, "the body has no field to change; send name or speakers", "name");
        return false;
    }
    change->uuid = call->target;
    change->sets = sets;
    if (!call_if_match(call, change)) return false;
    edit_fingerprint(call, sets);
    return true;
}

bool groups_delete(struct call *call) {
    if (!edit_new(call, CHANGE_GROUP_DELETE)) return false;
    struct change *change = &call->edit->proposal.change;
    change->uuid = call->target;
    if (!call_if_match(call, change)) return false;
    edit_fingerprint(call, 0);
    return true;
}

bool groups_put_member(struct call *call) {
    struct field muted = {.name = "muted", .is_bool = true};
    if (!edit_new(call, CHANGE_MEMBER_ADD) || !fields_read(call, &muted, 1)) return false;
    struct change *change = &call->edit->proposal.change;
    change->uuid = call->target;
    change->member = call->member;
    change->muted = value_is_true(muted.value);
    change->keeps_muted = muted.value == NULL;
    edit_fingerprint(call, change->keeps_muted ? 2 : change->muted);
    return true;
}

bool groups_drop_member(struct call *call) {
    if (!edit_new(call, CHANGE_MEMBER_REMOVE)) return false;
    call->edit->proposal.change.uuid = call->target;
    call->edit->proposal.change.member = call->member;
    edit_fingerprint(call, 0);
    return true;
}
