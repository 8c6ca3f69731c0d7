// GET, PUT and DELETE /v1/identities/{uuid}/status. See user_status.h.
#include "http/messaging/user_status.h"

#include "base/clock.h"
#include "base/expiry_date.h"
#include "http/call_answer.h"
#include "http/directory/edit.h"
#include "http/fields.h"
#include "http/signin/credentials.h"
#include "http/steps.h"
#include "store/messages/habits.h"
#include "store/messages/room_preferences.h"

// --- reading -------------------------------------------------------------------------------------------------

// Returns the result of call_knows. A blocked caller gets an empty status, which does not reveal the block.
static int read_visible(struct call *call, const struct uuid *user, struct user_status *status,
                        struct err *err) {
    struct store *store = worker_store(call->worker);
    *status = (struct user_status){0};
    int known = call->asker == ASKER_ACCOUNT && !call->rooms.applies ? call_knows(call, user, err) : 0;
    if (known != 1) return known;
    int blocked = store_blocks(store, user, &call->account.uuid, err);
    if (blocked != 0) return blocked;
    return store_user_status(store, user, clock_wall_ms(), status, err) == 0 ? 1 : -1;
}

int user_status_write_visible(struct call *call, const struct uuid *user, struct json_writer *json,
                              struct err *err) {
    struct user_status status;
    if (read_visible(call, user, &status, err) < 0) return -1;
    if (user_status_is_empty(&status)) return 0;
    json_begin_object(json, "status");
    user_status_write_fields(json, &status);
    json_end_object(json);
    return 0;
}

static void get_status(struct call *call) {
    struct user_status status;
    struct account account;
    struct err err;
    if (!call_saw_all(call)) return;
    int found = read_visible(call, &call->target, &status, &err);
    if (found == 1) found = store_find_uuid(worker_store(call->worker), &call->target, &account, NULL, &err);
    if (found < 0) {
        call_broken(call, &err);
    } else if (found == 0) {
        call_problem(call, PROBLEM_NO_IDENTITY, "no user that you can look up has this UUID; check the UUID",
                     NULL);
    } else {
        struct json_writer json = call_begin_json(call);
        user_status_write_fields(&json, &status);
        call_send_json(call, 200, &json);
    }
}

// --- writing -------------------------------------------------------------------------------------------------

static bool begin_change(struct call *call, const struct user_status *status) {
    if (!edit_new(call, CHANGE_STATUS_PUT)) return false;
    if (user_status_encode(status, &call->edit->value) != 0)
        return call_refuse(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
    call->edit->proposal.change = (struct change){
        .kind = CHANGE_STATUS_PUT, .uuid = call->target, .value = buf_str(&call->edit->value)};
    return true;
}

static bool read_time(struct call *call, const struct field *field, int64_t *ms) {
    struct err err;
    if (value_kind(field->value) != VALUE_TEXT || expiry_parse_date(value_text(field->value), ms, &err) == 0)
        return true;
    return call_refuse(call, PROBLEM_FIELD, err.text, field->name);
}

static bool put_status(struct call *call) {
    struct field body[] = {{.name = "text", .nullable = true},
                           {.name = "text_until", .nullable = true},
                           {.name = "paused_until", .nullable = true}};
    struct user_status status = {0};
    if (!fields_read(call, body, sizeof body / sizeof *body) ||
        !read_time(call, &body[1], &status.text_until_ms) ||
        !read_time(call, &body[2], &status.paused_until_ms))
        return false;
    struct str text = value_kind(body[0].value) == VALUE_TEXT ? value_text(body[0].value) : STR("");
    if (!user_status_text_is_valid(text))
        return call_refuse(call, PROBLEM_FIELD,
                           TRANSLATABLE("a status must be one line of at most 100 characters"), "text");
    if (text.len == 0 && status.text_until_ms != 0)
        return call_refuse(call, PROBLEM_FIELD, "text_until needs a text; add one, or omit the field",
                           "text_until");
    (void)str_copy(text, status.text, sizeof status.text);
    return begin_change(call, &status);
}

static bool delete_status(struct call *call) {
    return begin_change(call, &(struct user_status){0});
}

// A private server restricts only what applications rely on, and a status is in no claim or LDAP entry.
static enum step_result step_permit(struct call *call) {
    struct user_status status;
    (void)user_status_decode(call->edit->proposal.change.value, &status);
    bool is_own = call->asker == ASKER_ACCOUNT && uuid_equal(&call->account.uuid, &call->target);
    if (call->route->method == METHOD_PUT && !is_own)
        return step_refuse(call, PROBLEM_FORBIDDEN, "only the user can set a status; an admin can delete it",
                           "Authorization");
    if (status.text[0] != '\0' && !call_is_admins(call) &&
        call->worker->settings.given_self_service != SELF_SERVICE_ALL)
        return step_refuse(
            call, PROBLEM_FORBIDDEN,
            TRANSLATABLE("on this server you can pause notifications, but cannot set a status text"), "text");
    return STEP_DONE;
}

static enum step_result step_respond(struct call *call) {
    call_changed(call, &call->edit->proposal.answer);
    return STEP_OVER;
}

static const struct step write_steps[] = {
    STEPS_AUTHORIZE,   STEP(step_change), STEP(step_permit),  STEP(step_propose),
    STEP(step_copies), STEP(step_audit),  STEP(step_respond),
};

// --- the routes ----------------------------------------------------------------------------------------------

#define PATH "/v1/identities/{uuid}/status"

static const struct route routes[] = {
    {METHOD_GET, PATH, WHO_ACCOUNT, TAKES_NOTHING, JSON_MAX, .handle = get_status, .limited = true,
     .guests = true, .operation = "getUserStatus", .tag = "activities", .summary = "Get a user's status",
     .about = "Needs a user who can look the account up, or who shares a group or a direct conversation "
              "with it. Parts that have ended are omitted, and a user whom the owner has blocked gets an "
              "empty object.",
     .gives = "200 UserStatus,404"},
    {METHOD_PUT, PATH, WHO_OWNER, TAKES_JSON, JSON_MAX, .prepare = put_status, .steps = write_steps,
     .guests = true, .operation = "setUserStatus", .tag = "activities",
     .summary = "Set a status or pause notifications", .about = "Replaces the user's own status.",
     .body = "UserStatusUpdate", .gives = "204,403,404"},
    {METHOD_DELETE, PATH, WHO_OWNER, TAKES_NOTHING, JSON_MAX, .prepare = delete_status, .steps = write_steps,
     .guests = true, .operation = "deleteUserStatus", .tag = "activities", .summary = "Delete a status",
     .about = "Removes the text and ends the pause. It needs the user or an admin.", .gives = "204,403,404"},
};

#define STATUS_PROPERTIES(type)                                                                              \
    "      properties:",                                                                                     \
        ("        text: {type: " type ", maxLength: 100, description: One line of plain text.}"),            \
        ("        text_until: {type: " type                                                                  \
         ", format: date-time, description: The text ends at this time.}"),                                  \
        "        paused_until:", ("          type: " type), "          format: date-time",                   \
        "          description: Until this time, the user gets no push and no e-mail about missed messages."

static const char *const schemas[] = {
    "    UserStatus:",
    "      type: object",
    STATUS_PROPERTIES("string"),
    "    UserStatusUpdate:",
    "      type: object",
    "      additionalProperties: false",
    STATUS_PROPERTIES("[string, 'null']"),
    "    Mark:",
    "      type: object",
    "      description: The user has marked a message as unread. An entry without a mark lacks the field.",
    "      required: [id, count]",
    "      properties:",
    "        id: {type: integer, format: int64, description: The ID of the marked message.}",
    ("        count: {type: integer, minimum: 1, maximum: 100, description: The unread messages from there "
     "on.}"),
    "    HabitEvent:",
    ("      description: The user's mark, saved message, favourite or status has changed. Sent only with "
     "`events=habits`."),
    "      type: object",
    "      properties:",
    ROOM_PROPERTIES,
    "        thread: {type: integer, format: int64, description: The root of the marked thread.}",
    "        marked: {oneOf: [{$ref: '#/components/schemas/Mark'}, {type: 'null'}]}",
    "        id: {type: integer, format: int64, description: The message to which `saved` refers.}",
    "        saved: {type: boolean}",
    "        favorite: {type: boolean}",
    "        status: {$ref: '#/components/schemas/UserStatus'}",
    NULL,
};

static const struct openapi_example examples[] = {
    {"UserStatusUpdate", NULL, "{text: At lunch}"},
    {"UserStatus", NULL, "{text: Away until Monday, paused_until: '2027-01-11T08:00:00Z'}"},
    {0},
};

const struct api_section user_status_api = {routes, sizeof routes / sizeof routes[0], NULL, schemas,
                                            examples};
