// One request and its response. See exchange.h.
#include "cli/connect/exchange.h"

enum exits exchange_run(struct args *args, enum api_credentials credentials,
                        enum exits (*action)(struct api *api)) {
    struct api api;
    enum exits outcome;
    if (!api_open(&api, args, &outcome)) return outcome;
    outcome = api_identify(&api, credentials) ? action(&api) : EXIT_USAGE;
    api_close(&api);
    return outcome;
}

enum exits exchange_finish(struct api *api, struct ask *ask, const struct value **response) {
    enum exits outcome =
        ask->end == ASK_ANSWERED && ask->status / 100 == 2 ? EXIT_DONE : refusal_say(api, ask);
    if (response != NULL) {
        *response = outcome == EXIT_DONE ? api_value(api, ask) : NULL;
        if (outcome == EXIT_DONE && *response == NULL) outcome = EXIT_REFUSED;
    }
    ask_fini(ask);
    return outcome;
}

enum exits exchange_send(struct api *api, struct ask *ask, const struct value **response) {
    (void)api_wait(api, ask);
    return exchange_finish(api, ask, response);
}

enum exits exchange_get(struct api *api, const char *path, const char *tail, const struct value **response) {
    struct ask ask;
    api_fill(api, &ask, "GET", path, str_of(tail));
    return exchange_send(api, &ask, response);
}

enum exits exchange_try(struct api *api, const char *path, const char *tail, const struct value **response) {
    struct ask ask;
    api_fill(api, &ask, "GET", path, str_of(tail));
    return exchange_try_send(api, &ask, response);
}

enum exits exchange_try_send(struct api *api, struct ask *ask, const struct value **response) {
    // api_wait reports a failed sign-in, which is a POST, in place of the request.
    bool answered = api_wait(api, ask) && ask->end == ASK_ANSWERED && str_equal_text(STR("GET"), ask->method);
    if (!answered || (ask->status != 400 && ask->status != 403 && ask->status != 404))
        return exchange_finish(api, ask, response);
    *response = NULL;
    ask_fini(ask);
    return EXIT_DONE;
}

enum exits exchange_check_version(struct api *api, const struct value **about) {
    struct ask ask;
    struct err err;
    api_fill(api, &ask, "GET", API_ABOUT, STR(""));
    ask.timeout_ms = SERVERS_CONNECT_MS;
    ask.patient = false;
    ask.fails_fast = true;
    bool fails = !api_wait(api, &ask) || (ask.too_old && ask.end == ASK_DISTRUSTED);
    enum exits outcome = fails ? refusal_say(api, &ask) : EXIT_DONE;
    *about = ask.end == ASK_ANSWERED && ask.status == 200
                 ? value_read(api->parser, buf_str(&ask.answer), &err)
                 : NULL;
    ask_fini(&ask);
    return outcome;
}

enum exits exchange_write(struct api *api, const char *method, const char *path, const char *tail,
                          const char *body, const struct value **response) {
    struct ask ask;
    api_fill(api, &ask, method, path, str_of(tail));
    ask.changes = true;
    if (body != NULL) {
        ask.body = str_of(body);
        ask.type = JSON_TYPE;
    }
    return exchange_send(api, &ask, response);
}

enum exits exchange_write_json(struct api *api, const char *method, const char *path,
                               struct json_writer *json, const struct value **response) {
    if (response != NULL) *response = NULL;
    enum exits outcome = json_end(json) == 0 && buf_append(json->out, "", 1) == 0
                             ? exchange_write(api, method, path, "", json->out->data, response)
                             : output_out_of_memory();
    buf_wipe(json->out);
    return outcome;
}
