// `herald token`: prints an access token for a user, on the authority of an admin token that may act for them.
#include "cli/manage/user.h"

#include "base/quantity.h"
#include "cli/connect/exchange.h"

#include <inttypes.h>
#include <stdio.h>

#define TTL_MOST_MS (24u * 3600 * 1000)

static enum exits request_token(struct api *api, const char *uuid, uint64_t ttl_ms) {
    struct ask ask;
    const struct value *token;
    char path[128], body[64] = "{}";
    (void)snprintf(path, sizeof path, "/v1/identities/%s/tokens", uuid);
    if (ttl_ms > 0) (void)snprintf(body, sizeof body, "{\"ttl\":%" PRIu64 "}", ttl_ms / 1000);
    api_fill(api, &ask, "POST", path, STR(""));
    ask.body = str_of(body);
    ask.type = JSON_TYPE;
    enum exits outcome = exchange_send(api, &ask, &token);
    return outcome == EXIT_DONE ? output_field(api->args, api->parser, token, "", "access_token") : outcome;
}

// The server accepts no user's password for this request, not even an admin's.
static bool identify(struct api *api) {
    if (api->args->target->identity == AS_TOKEN) return api_identify(api, CREDENTIALS_REQUIRED);
    say("this command needs an admin token in --token-file or HERALD_TOKEN, and takes no password; create "
        "one on "
        "the server with herald admin token add LABEL --act-for GROUP");
    return false;
}

enum exits user_token_run(struct args *args) {
    const char *ttl = args_listed(args, CLI_OPTION_ttl);
    char uuid[UUID_TEXT_SIZE];
    uint64_t ttl_ms = 0;
    struct api api;
    enum exits outcome;
    if (ttl != NULL && !quantity_parse_duration_within(str_of(ttl), 1000, TTL_MOST_MS, &ttl_ms)) {
        say("--ttl needs a duration from 1s to 24h, such as 15m%s", quantity_duration_hint(str_of(ttl)));
        return EXIT_USAGE;
    }
    if (!api_open(&api, args, &outcome)) return outcome;
    outcome = identify(&api) ? api_find_uuid(&api, args->words[0], uuid) : EXIT_USAGE;
    if (outcome == EXIT_DONE) outcome = request_token(&api, uuid, ttl_ms);
    api_close(&api);
    return outcome;
}
