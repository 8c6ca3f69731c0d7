// Responds with the members of a room. See member_list.h.
#include "http/messaging/member_list.h"

#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/list_page.h"
#include "http/messaging/online.h"

struct member_page {
    struct list_page page;
    bool with_status;        // The list marks the disabled accounts.
    struct stream *stream;   // If it is not NULL, the list has only the members who are online.
    const struct uuid *room; // NULL if a subscription to any room counts
    unsigned count;
};

void member_write_flags(struct json_writer *json, const struct membership *membership) {
    if (membership->muted) json_put_bool(json, "muted", true);
    if (membership->moderator) json_put_bool(json, "moderator", true);
}

static bool add_member(const struct account *account, const struct membership *membership, void *context) {
    struct member_page *members = context;
    struct json_writer *json = &members->page.json;
    members->page.last = membership->joined;
    if (members->stream != NULL && !stream_is_online(members->stream, &account->uuid, members->room))
        return true;
    json_begin_object(json, NULL);
    json_put_uuid(json, "uuid", &account->uuid);
    json_put_text(json, "login", account->login);
    json_put_text(json, "name", account->name);
    if (account->avatar != 0) json_put_int(json, "avatar", (int64_t)account->avatar);
    member_write_flags(json, membership);
    if (members->with_status && account->disabled) json_put_bool(json, "disabled", true);
    json_end_object(json);
    return ++members->count < members->page.limit;
}

void member_list_respond(struct call *call, const struct member_source *source) {
    struct member_page members = {0};
    struct list_page *page = &members.page;
    struct err err;
    bool flagged, online, here;
    if (!call_switch(call, "flagged", &flagged) || !online_parse(call, &online, &here) ||
        !call_switch(call, "status", &members.with_status) || !source->permit(call) ||
        (online && !online_prepare(call)) || !list_page_begin(call, "members", page))
        return;
    if (online) members.stream = call->worker->stream;
    if (here) members.room = &call->target;
    unsigned scan_max = online ? ONLINE_SCAN_MAX : page->limit;
    int scanned = (flagged ? source->flagged : source->all)(call->worker->store, &call->target, page->last,
                                                            scan_max, add_member, &members, &err);
    if (scanned < 0) {
        call_broken(call, &err);
        return;
    }
    list_page_end(page, members.count == page->limit || (unsigned)scanned == scan_max);
    list_page_send(call, page);
}
