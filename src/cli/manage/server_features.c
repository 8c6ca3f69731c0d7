// Asks the server for its optional features. See server_features.h.
#include "cli/manage/server_features.h"

#include "cli/manage/file_transfer.h"

#include <string.h>

bool server_features_lists(const struct value *response, const char *feature) {
    struct value_walk features = value_walk(value_member(response, "features"));
    for (const struct value *one; (one = value_next(&features)) != NULL;)
        if (str_equal_text(value_text(one), feature)) return true;
    return false;
}

static enum exits judge(struct api *api, const struct ask *ask, const char *feature, const char *what) {
    // A server without the route has no optional features.
    if (ask->end != ASK_ANSWERED || (ask->status != 200 && ask->status != 404)) return refusal_say(api, ask);
    if (ask->status == 200) {
        const struct value *response = api_value(api, ask);
        if (response == NULL) return EXIT_REFUSED;
        if (server_features_lists(response, feature)) return EXIT_DONE;
        // A cluster lists no feature until every node is upgraded.
        struct value_walk features = value_walk(value_member(response, "features"));
        if (strcmp(feature, "files") == 0 && value_next(&features) != NULL) {
            say(UPLOADS_OFF);
            return EXIT_REFUSED;
        }
    }
    say("this server does not support %s; upgrade heraldd on every node%s", what,
        strcmp(feature, "files") == 0 ? ", and set herald.files.size to more than 0" : "");
    return EXIT_REFUSED;
}

enum exits server_features_require(struct api *api, const char *feature, const char *what) {
    struct ask ask;
    api_fill(api, &ask, "GET", "/v1/features", STR(""));
    (void)api_wait(api, &ask);
    enum exits outcome = judge(api, &ask, feature, what);
    ask_fini(&ask);
    return outcome;
}

bool server_features_has(struct api *api, const char *feature) {
    struct ask ask;
    api_fill(api, &ask, "GET", "/v1/features", STR(""));
    bool listed = api_wait(api, &ask) && ask.end == ASK_ANSWERED && ask.status == 200 &&
                  server_features_lists(api_value(api, &ask), feature);
    ask_fini(&ask);
    return listed;
}
