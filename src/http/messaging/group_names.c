// GET /v1/group-names, which completes the mention of a group.
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/messaging/history.h"
#include "http/server_private.h"
#include "http/signin/credentials.h"
#include "store/messages/mentioned_groups.h"

#define LISTED_MAX 100

static bool put_name(struct str name, void *json) {
    json_put_str(json, NULL, name);
    return true;
}

static void list_names(struct call *call) {
    const struct mentioner user = {call->account.uuid, call_sees_directory(call)};
    struct login begins = {0};
    struct str text;
    struct err err;
    bool given;
    if (!call_parameter(call, "begins", &given, &text)) return;
    bool may_match = !given || text.len == 0 || login_parse(text, &begins, NULL) == 0;
    struct json_writer json = call_begin_json(call);
    json_begin_array(&json, "names");
    if (may_match && store_mentionable_groups(worker_store(call->worker), &user, begins.fold, LISTED_MAX,
                                              put_name, &json, &err) < 0) {
        call_broken(call, &err);
        return;
    }
    json_end_array(&json);
    call_send_json(call, 200, &json);
}

static const struct route routes[] = {
    {METHOD_GET, "/v1/group-names", WHO_ACCOUNT, TAKES_NOTHING, JSON_MAX, .handle = list_names,
     .query = "begins", .guests = true, .operation = "listGroupNames", .tag = "activities",
     .summary = "List the groups that can be mentioned",
     .about = "Returns the first 100 names in alphabetical order. A user whom the option `directory` does "
              "not let look up "
              "other users gets only their own groups.",
     .gives = "200 GroupNames"},
};

static const struct openapi_parameter parameters[] = {
    {"begins", "query", "{type: string}", "The start of the name, in any case."},
    {0},
};

static const char *const schemas[] = {
    "    GroupNames:",
    "      type: object",
    "      required: [names]",
    "      properties:",
    "        names: {type: array, items: {type: string}}",
    "    MentionedGroups:",
    "      description: The groups that the text mentions. Present only if there is one.",
    "      type: array",
    "      items:",
    "        type: object",
    "        required: [uuid, name]",
    "        properties:",
    "          uuid: {$ref: '#/components/schemas/Uuid'}",
    "          name: {type: string, description: The name as the text has it.}",
    NULL,
};

static const struct openapi_example examples[] = {
    {"GroupNames", NULL, "{names: [backend, support]}"},
    {0},
};

const struct api_section group_names_api = {routes, sizeof routes / sizeof routes[0], parameters, schemas,
                                            examples};
