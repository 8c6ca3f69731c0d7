// The routes that look up, search and list accounts.
#include "auth/identity_json.h"
#include "base/clock.h"
#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/call_audit.h"
#include "http/call_read.h"
#include "http/cursor.h"
#include "http/directory/identity_query.h"
#include "http/handlers.h"
#include "http/signin/credentials.h"
#include "store/directory/last_active.h"
#include "store/signin/user_credentials.h"
#include "wire/value.h"

#include <limits.h>

// The visible fields depend on the credentials, so a cache must not share the response between clients.
static void begin_response(struct call *call) {
    call_fresh(call);
    if (buf_append_text(&call->worker->header, "Vary: Authorization, Cookie\r\n") != 0)
        call->conn->doomed = true;
}

// --- the fields of an account ------------------------------------------------------------------------------

struct group_names {
    struct buf json;
    int rc;
};

static bool add_group_name(struct str name, void *context) {
    struct group_names *names = context;
    names->rc |= buf_append_text(&names->json, names->json.len > 0 ? "," : "[");
    names->rc |= value_write_text(&names->json, name);
    return names->rc == 0;
}

// Appends the account to the response. Returns 0 or -1.
static int put_account(const struct call *call, const struct account *account,
                       const struct identity_fields *fields) {
    struct store *store = call->worker->store;
    struct identity_more more = {.own = permit_private(call, &account->uuid),
                                 .has_password = fields->has_password};
    struct group_names groups = {0};
    struct credential credential;
    struct last_active last;
    struct account same;
    bool failed = false;
    if (fields->secrets) {
        failed |= store_find_uuid(store, &account->uuid, &same, &credential, NULL) != 1;
        more.credential = &credential;
        // Second factors cannot move, and the password alone must not open the account on another server.
        int factors = store_factors(store, &account->uuid, NULL);
        failed |= factors < 0;
        if (factors > 0 && account->has_secret) {
            secret_wipe(&credential, sizeof credential);
            more.has_password = true;
        }
    }
    if (fields->groups) {
        int count = store_group_names_of(store, account, add_group_name, &groups, NULL);
        failed |= count < 0 || groups.rc != 0 || (count > 0 && buf_append_text(&groups.json, "]") != 0);
        more.groups = buf_str(&groups.json);
    }
    if (fields->activity) {
        more.factors = store_factors(store, &account->uuid, NULL);
        failed |= more.factors < 0 || store_last_active(store, account, clock_wall_ms(), &last, NULL) != 0;
        more.last_active = &last;
    }
    int rc = failed ? -1 : identity_json_write(&call->worker->body, store, account, more);
    if (fields->secrets) secret_wipe(&credential, sizeof credential);
    buf_free(&groups.json);
    return rc;
}

// --- one account -------------------------------------------------------------------------------------------

// The ETag covers neither the avatar nor the optional fields. A cache may also hold the public fields alone under it.
static bool tag_covers_response(const struct call *call, const struct account *account,
                                const struct identity_fields *fields) {
    bool has_private = account->email[0] != '\0' || account->disabled || account->admin ||
                       account->expires_ms != 0 || account->connected;
    return !(has_private && permit_private(call, &account->uuid)) && !account->has_had_avatar &&
           !fields->groups && !fields->has_password && !fields->activity;
}

static void respond_account(struct call *call, const struct account *account,
                            const struct identity_fields *fields) {
    bool same;
    call_saw(call, account->version);
    if (!call_not_modified(call, account->version, &same)) return;
    begin_response(call);
    call_put_tag(call, account->version);
    if (put_account(call, account, fields) != 0) call->conn->doomed = true;
    if (same && tag_covers_response(call, account, fields))
        call_reply(call, 304, NULL);
    else
        call_json(call, 200);
}

static void respond_lookup(struct call *call, int found, const struct account *account,
                           const struct identity_fields *fields, struct err *err) {
    if (found == 1 && call_is_guests(call)) found = call_knows(call, &account->uuid, err);
    if (found < 0)
        call_broken(call, err);
    else if (found == 1)
        respond_account(call, account, fields);
    else if (call_saw_all(call))
        call_problem(call, PROBLEM_NO_IDENTITY,
                     TRANSLATABLE("check the spelling; the account may have been renamed or deleted"), NULL);
}

void identities_get(struct call *call) {
    struct identity_fields fields = {0};
    struct account account;
    struct err err;
    if (!identity_fields_read(call, &fields)) return;
    int found = store_find_uuid(worker_store(call->worker), &call->target, &account, NULL, &err);
    respond_lookup(call, found, &account, &fields, &err);
}

static void look_up_login(struct call *call, struct str text, const struct identity_fields *fields) {
    struct login login;
    struct account account;
    struct err err;
    bool valid = login_parse(text, &login, &err) == 0; // An address can be longer than any login.
    int found = valid ? store_find(worker_store(call->worker), login.fold, &account, NULL, &err) : 0;
    if (found == 0) found = call_find_by_own_address(call, text, &account, &err);
    if (found == 0 && !valid)
        call_problem(call, PROBLEM_PARAMETER, err.text, "login");
    else
        respond_lookup(call, found, &account, fields, &err);
}

// --- a page of accounts ------------------------------------------------------------------------------------

struct page {
    const struct call *call;
    const struct identity_fields *fields;
    struct identity_query *query; // Its cursor advances with the page.
    unsigned count;
    int rc;
};

static bool add_to_page(const struct account *account, void *context) {
    struct page *page = context;
    page->rc |= buf_append_text(&page->call->worker->body, page->count++ > 0 ? "," : "");
    page->rc |= put_account(page->call, account, page->fields);
    page->query->cursor.created = account->created;
    page->query->cursor.more = page->count == page->query->limit;
    return page->rc == 0 && !page->query->cursor.more;
}

// The user who has verified the address comes first, and therefore has position 0.
static bool add_with_address(const struct account *account, void *context) {
    struct page *page = context;
    uint64_t position = account->verified ? 0 : account->created;
    if (page->query->resumes && position <= page->query->cursor.created) return true;
    bool continues = add_to_page(account, page);
    page->query->cursor.created = position;
    return continues;
}

// Returns -1 on error. A plain list, search or address has a prepared statement, which always fills the page.
static int fill_page(struct store *store, struct page *page, struct err *err) {
    struct identity_query *query = page->query;
    const struct account_filter *filter = &query->filter;
    if (query->ordered || filter->app != NULL || filter->group != 0 || filter->inactive ||
        filter->without_password || filter->without_second_factor || filter->disabled != FLAG_ANY ||
        filter->admin != FLAG_ANY || filter->guest != FLAG_ANY || filter->connected != FLAG_ANY ||
        filter->lapsed != FLAG_ANY || (filter->email != NULL && filter->begins != NULL))
        return store_list_accounts(store, filter, &query->cursor, query->limit, add_to_page, page, err);
    if (filter->email != NULL)
        return store_email(store, filter->email, UINT_MAX, add_with_address, page, err);
    if (filter->begins == NULL)
        return store_accounts(store, query->cursor.created, query->limit, add_to_page, page, err);
    return (call_is_admins(page->call) ? store_search_with_email : store_search)(
        store, *filter->begins, query->cursor.created, query->limit, add_to_page, page, err);
}

static int put_next(struct buf *out, const struct account_cursor *cursor) {
    if (!cursor->more) return buf_append_text(out, "null");
    return cursor->by_login ? cursor_write_key(out, cursor->fold) : cursor_write(out, cursor->created);
}

static void respond_page(struct call *call, const struct identity_fields *fields) {
    struct buf *body = &call->worker->body;
    struct identity_query query;
    struct page page = {.call = call, .fields = fields, .query = &query};
    struct err err;
    if (!identity_query_read(call, &query)) return;
    struct store *store = worker_store(call->worker);
    if (!call_saw_all(call)) return;
    begin_response(call);
    page.rc = buf_append_text(body, "{\"identities\":[");
    if (fill_page(store, &page, &err) < 0) {
        call_broken(call, &err);
        return;
    }
    if (fields->secrets)
        call_audit(call, AUDIT_hashes_exported, (struct audit){.details = {L_INT("accounts", page.count)}});
    if (page.rc != 0 || buf_append_text(body, "],\"next\":") != 0 || put_next(body, &query.cursor) != 0 ||
        buf_append_text(body, "}") != 0)
        call->conn->doomed = true;
    call_json(call, 200);
}

void identities_list(struct call *call) {
    struct identity_fields fields;
    struct str login;
    bool by_login;
    if (!identity_fields_read(call, &fields) || !call_parameter(call, "login", &by_login, &login)) return;
    if (fields.secrets && !permit_recent(call)) return;
    call->secret = fields.secrets;
    if (!by_login && call_is_guests(call))
        (void)call_refuse_guest(call);
    else if (!by_login)
        respond_page(call, &fields);
    else if (fields.secrets)
        call_problem(call, PROBLEM_PARAMETER,
                     "secrets cannot be combined with login; omit login to list password hashes", "secrets");
    else if (identity_query_refuse_filters(call))
        look_up_login(call, login, &fields);
}
