// GET /v1/retention, which counts the messages and files that a lower limit would delete.
#include "base/quantity.h"
#include "http/api_section.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/handlers.h"
#include "http/messaging/history_pool.h"
#include "store/messages/retention.h"
#include "wire/json_writer.h"
#include "wire/known_settings.h"

struct count_request {
    struct history_job job;
    struct retention_limit limit;
    char room[LOGIN_MAX_BYTES + 2]; // A user room's name starts with @.
};

static void put_limit(struct json_writer *json, const char *name, uint64_t limit) {
    if (limit == HISTORY_UNLIMITED)
        json_put_text(json, name, NULL);
    else
        json_put_int(json, name, (int64_t)limit);
}

static int query_loss(struct history_job *job, struct store *store) {
    struct count_request *request = (struct count_request *)job;
    struct retention_loss loss;
    struct room_ref room = {0};
    int found = request->limit.kind == RETENTION_ROOM_AGE
                    ? store_room_named(store, str_of(request->room), &room, &job->err)
                    : 1;
    request->limit.room = room.uuid;
    if (found == 1) found = store_count_loss(store, &request->limit, &loss, &job->err);
    if (found != 1) return found;
    struct json_writer json = json_begin(&job->body);
    json_put_bool(&json, "lowers", loss.proposed < loss.present);
    put_limit(&json, "present", loss.present);
    put_limit(&json, "proposed", loss.proposed);
    json_put_int(&json, "messages", (int64_t)loss.messages);
    json_put_int(&json, "files", (int64_t)loss.files);
    return json_end(&json) == 0 ? 1 : err_set(&job->err, ERR_MEMORY, "out of memory");
}

// Returns the setting whose values the limit accepts, or NULL after it has sent an error response.
static const struct known_setting *read_subject(struct call *call, struct count_request *request) {
    struct str text;
    bool has_room, has_key;
    if (!call_search_parameter(call, "to", &has_room, &text)) return NULL;
    // No room has a name that is too long, and none has the empty name that then remains.
    if (has_room && !str_copy(text, request->room, sizeof request->room)) request->room[0] = '\0';
    if (!call_parameter(call, "setting", &has_key, &text)) return NULL;
    request->limit.kind = has_room ? RETENTION_ROOM_AGE : RETENTION_AGE;
    if (!has_key) return known_setting_find(STR("herald.history.age"));
    if (!has_room && retention_kind_of(text, &request->limit.kind)) return known_setting_find(text);
    call_problem(
        call, PROBLEM_PARAMETER,
        "send either to, or setting with herald.history.size, herald.history.age or herald.files.age",
        "setting");
    return NULL;
}

static enum step_result step_count_request(struct call *call) {
    struct count_request *request = history_job_new(call, sizeof *request);
    const struct known_setting *known = request != NULL ? read_subject(call, request) : NULL;
    char spelling[KNOWN_SPELLING_SIZE];
    struct str value;
    struct err why;
    bool has_value;
    if (known == NULL || !call_search_parameter(call, "value", &has_value, &value)) return STEP_OVER;
    request->job.query = query_loss;
    request->job.lane = HISTORY_COUNTS;
    if (!has_value) value = STR("");
    if (request->limit.kind == RETENTION_ROOM_AGE && str_equal_text(value, "0")) return STEP_DONE;
    if (!known_setting_accept(known, value, spelling, &value)) {
        (void)err_set(&why, ERR_INVALID, "%s must be %s%s",
                      request->limit.kind == RETENTION_ROOM_AGE ? "max_age" : known->key, known->values,
                      known->type == KNOWN_AGE ? quantity_duration_hint(value) : "");
        return step_refuse(call, PROBLEM_PARAMETER, why.text, "value");
    }
    request->limit.value = known_setting_limit(known, value);
    return STEP_DONE;
}

static const struct step count_steps[] = {STEPS_AUTHORIZE, STEP(step_count_request), STEP(step_history_job)};

static const struct route routes[] = {
    {METHOD_GET, "/v1/retention", WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .steps = count_steps,
     .query = "setting to value", .operation = "previewRetention", .tag = "settings",
     .summary = "Count what a limit would delete",
     .about = "Compares `value` with the present limit of a setting, or with the `max_age` of the room in "
              "`to`, and "
              "counts the messages and files that it would delete within a minute. It changes nothing.",
     .gives = "200 RetentionPreview,404"},
};

static const struct openapi_parameter parameters[] = {
    {"setting", "query", "{enum: [herald.history.size, herald.history.age, herald.files.age]}",
     "The limit to change, by default `herald.history.age`."},
    {"to", "query", "{type: string}", "The name or UUID of a room, instead of `setting`."},
    {"value", "query", "{type: string}",
     "The new limit, or else the default. For a room, `0` counts all its messages."},
    {0},
};

static const char *const schemas[] = {
    "    RetentionPreview:",
    "      type: object",
    "      required: [lowers, present, proposed, messages, files]",
    "      properties:",
    "        lowers: {type: boolean}",
    "        present: {type: [integer, 'null'], format: int64, description: \"Bytes or milliseconds.\"}",
    "        proposed: {type: [integer, 'null'], format: int64, description: \"null means no limit.\"}",
    "        messages: {type: integer, format: int64}",
    "        files: {type: integer, format: int64}",
    NULL,
};

static const struct openapi_example examples[] = {
    {"RetentionPreview", NULL,
     "{lowers: true, present: null, proposed: 604800000, messages: 1520, files: 12}"},
    {0},
};

const struct api_section retention_api = {routes, sizeof routes / sizeof routes[0], parameters, schemas,
                                          examples};
