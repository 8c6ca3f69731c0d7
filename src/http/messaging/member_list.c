// Responds with the members of a room. See member_list.h.
#include "http/messaging/member_list.h"

#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/list_page.h"
#include "http/messaging/online.h"
#include "http/messaging/user_status.h"
#include "store/directory/subjects.h"
#include "store/messages/room_members.h"

#define NAMED_USERS_MAX 100u // in the parameter `users`

struct member_page {
    struct call *call;
    struct list_page page;
    bool details;
    bool flagged, online, here, searches, names_users; // the parameters that select members
    bool with_guests;                                  // `begins` and `users` also find guests in General.
    struct room_view room;                             // Only `begins` and `users` need it.
    unsigned count;
    bool failed;
    struct err err;
};

// --- the request -------------------------------------------------------------------------------------------

static bool check_users(struct call *call, struct str users) {
    struct str word;
    unsigned count = 0;
    bool has_limit, has_after;
    while (search_next_word(&users, &word)) count++;
    if (!call_parameter(call, "limit", &has_limit, &word) ||
        !call_parameter(call, "after", &has_after, &word))
        return false;
    if (has_limit || has_after)
        return call_refuse(call, PROBLEM_PARAMETER, "users returns a single page; remove limit and after",
                           "users");
    if (count == 0 || count > NAMED_USERS_MAX)
        return call_refuse(call, PROBLEM_PARAMETER,
                           "users must be 1 to 100 logins or UUIDs, separated by spaces", "users");
    return true;
}

// Returns false after it has sent an error response.
static bool read_parameters(struct member_page *members) {
    struct call *call = members->call;
    struct str value;
    if (!call_switch(call, "flagged", &members->flagged) ||
        !online_parse(call, &members->online, &members->here) ||
        !call_switch(call, "details", &members->details) ||
        !call_switch(call, "guests", &members->with_guests) ||
        !call_parameter(call, "begins", &members->searches, &value) ||
        !call_search_parameter(call, "users", &members->names_users, &value))
        return false;
    if (members->flagged + members->searches + members->names_users > 1)
        return call_refuse(call, PROBLEM_PARAMETER, "send only one of flagged, begins and users",
                           members->searches ? "begins" : "users");
    members->with_guests &= room_is_general(&call->target);
    return !members->names_users || check_users(call, value);
}

// --- the entries -------------------------------------------------------------------------------------------

static bool add_member(const struct account *account, const struct membership *membership, void *context) {
    struct member_page *members = context;
    struct json_writer *json = &members->page.json;
    struct stream *stream = members->call->worker->stream;
    const struct uuid *room = &members->call->target;
    members->page.last = members->searches ? account->created : membership->position;
    if (members->online && !stream_is_online(stream, &account->uuid, members->here ? room : NULL))
        return true;
    json_begin_object(json, NULL);
    member_write_fields(json, account, membership, members->details);
    if (members->details) {
        json_put_bool(json, "online", stream_is_online(stream, &account->uuid, room));
        members->failed = user_status_write_visible(members->call, &account->uuid, json, &members->err) != 0;
    }
    json_end_object(json);
    return !members->failed && ++members->count < members->page.limit;
}

static bool add_if_member(const struct account *account, void *context) {
    struct member_page *members = context;
    struct membership membership;
    int found =
        store_member_of(members->call->worker->store, &members->room, account, &membership, &members->err);
    members->failed = found < 0;
    if (found == 0 && members->with_guests) found = account->guest && !account_is_shut(account);
    if (members->searches) members->page.last = account->created;
    return found == 1 ? add_member(account, &membership, members) : found == 0;
}

static void add_named(struct member_page *members, struct str users) {
    struct store *store = members->call->worker->store;
    struct str word;
    while (!members->failed && search_next_word(&users, &word)) {
        struct room_ref user;
        struct account account;
        int found = store_peer_named(store, word, &user, &members->err);
        if (found == 1) found = store_find_uuid(store, &user.uuid, &account, NULL, &members->err);
        members->failed = found < 0;
        if (found == 1) (void)add_if_member(&account, members);
    }
}

// Searches all accounts, a page at a time, because the disabled ones are left out. Returns like add_members.
static int add_found_users(struct member_page *members, struct str text) {
    const struct list_page *page = &members->page;
    for (unsigned total = 0; total < ONLINE_SCAN_MAX && members->count < page->limit; total += page->limit) {
        int scanned = store_search(members->call->worker->store, text, page->last, page->limit, add_if_member,
                                   members, &members->err);
        if (scanned < 0 || members->failed) return -1;
        if ((unsigned)scanned < page->limit) return members->count == page->limit;
    }
    return 1;
}

// Writes the entries. `text` is the value of `begins` or `users`. Returns 1 if a page may follow, 0 if not, or -1.
static int add_members(struct member_page *members, const struct member_source *source, struct str text) {
    struct store *store = members->call->worker->store;
    const struct uuid *room = &members->call->target;
    const struct list_page *page = &members->page;
    unsigned scan_max = members->online ? ONLINE_SCAN_MAX : page->limit;
    if (members->searches || members->names_users) {
        int found = store_whole_room(store, room, &members->room, &members->err);
        if (found != 1) return found;
    }
    if (members->names_users) {
        add_named(members, text);
        return members->failed ? -1 : 0;
    }
    if (members->searches && members->with_guests) return add_found_users(members, text);
    member_lister *list = members->flagged ? source->flagged : source->all;
    int scanned = members->searches
                      ? store_search_members(store, &members->room, text, page->last, scan_max, add_if_member,
                                             members, &members->err)
                      : list(store, room, page->last, scan_max, add_member, members, &members->err);
    if (scanned < 0 || members->failed) return -1;
    return members->count == page->limit || (unsigned)scanned == scan_max;
}

void member_list_respond(struct call *call, const struct member_source *source) {
    struct member_page members = {.call = call};
    struct str text;
    if (!read_parameters(&members) || !source->permit(call)) return;
    if ((members.online || members.details) && !online_prepare(call, members.online ? "online" : "details"))
        return;
    // The text is read last, because all parameters share one buffer.
    if (!list_page_begin(call, "members", &members.page) ||
        !call_search_parameter(call, members.searches ? "begins" : "users", &(bool){false}, &text))
        return;
    int more = add_members(&members, source, text);
    if (more < 0) {
        call_broken(call, &members.err);
        return;
    }
    list_page_end(&members.page, more == 1);
    call_send_json(call, 200, &members.page.json);
}
