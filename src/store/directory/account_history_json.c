// Writes the events of accounts as JSON, for the API and for the export of a user's data. See account_history.h.
#include "store/directory/account_history.h"

static const struct {
    const char *name, *subject, *value;
} kinds[] = {
#define EVENT_NAMES(kind, number, days, subject, value) [number] = {#kind, (subject), (value)},
    ACCOUNT_EVENT_KINDS(EVENT_NAMES)
#undef EVENT_NAMES
};

static const char *const actors[ACTOR_END] = {
    [ACTOR_USER] = "user",     [ACTOR_ADMIN] = "admin", [ACTOR_TOKEN] = "token",
    [ACTOR_SERVER] = "server", [ACTOR_LINK] = "link",   [ACTOR_MERGE] = "merge",
};

static void put_or_null(struct json_writer *json, const char *name, struct str text) {
    if (text.len > 0)
        json_put_str(json, name, text);
    else
        json_put_text(json, name, NULL);
}

static void put_or_omit(struct json_writer *json, const char *name, struct str text) {
    if (name != NULL && text.len > 0) json_put_str(json, name, text);
}

static void put_details(struct json_writer *json, const struct account_action *action) {
    if (action->kind == HISTORY_signed_in)
        json_put_text(json, "method", sign_in_method_name(action->variant));
    if (action->kind == HISTORY_credential_added || action->kind == HISTORY_credential_removed)
        json_put_text(json, "kind", credential_kind_name((int)action->variant));
    put_or_omit(json, "from", action->previous);
    put_or_omit(json, kinds[action->kind].value, action->value);
    put_or_omit(json, kinds[action->kind].subject, action->subject);
}

static struct str visible_address(const struct account_event *event, bool for_admin) {
    return for_admin || event->actor == ACTOR_USER || event->actor == ACTOR_LINK ? event->action.address
                                                                                 : STR("");
}

void account_event_put(struct json_writer *json, const struct account_event *event, bool for_admin) {
    json_put_time(json, "at", event->at_ms);
    json_put_text(json, "event", kinds[event->action.kind].name);
    json_begin_object(json, "by");
    json_put_text(json, "kind", actors[event->actor]);
    if (!uuid_is_nil(&event->actor_id)) json_put_uuid(json, "uuid", &event->actor_id);
    if (event->actor == ACTOR_ADMIN || event->actor == ACTOR_TOKEN)
        put_or_null(json, "name", event->actor_name);
    json_end_object(json);
    put_or_null(json, "address", visible_address(event, for_admin));
    json_begin_object(json, "detail");
    put_details(json, &event->action);
    json_end_object(json);
    json_put_int(json, "count", (int64_t)event->count);
    json_put_time(json, "first_at", event->first_ms);
}

void account_event_put_flat(struct json_writer *json, const struct account_event *event) {
    json_put_text(json, "event", kinds[event->action.kind].name);
    put_details(json, &event->action);
    json_put_time(json, "happened_at", event->at_ms);
    if (event->count > 1) {
        json_put_int(json, "count", (int64_t)event->count);
        json_put_time(json, "first_at", event->first_ms);
    }
    json_put_text(json, "by", actors[event->actor]);
    put_or_omit(json, "by_name", event->actor_name);
    put_or_omit(json, "network_address", visible_address(event, false));
}
