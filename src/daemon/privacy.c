// The options of a private server. See privacy.h.
#include "daemon/privacy.h"

#include "daemon/option.h"

#define PASSWORD_LEAST 8u // characters

static void warn(const struct config *config, enum option_id id, const char *remedy,
                 struct complaints *complaints) {
    char place[OPTION_PLACE_SIZE];
    option_place(config, id, place);
    (void)buf_printf(&complaints->warnings, "%s: %s = ", place, option_of(id)->key);
    (void)option_print(config, id, &complaints->warnings);
    (void)buf_printf(&complaints->warnings, " has no effect%s\n", remedy);
}

void privacy_check(const struct config *config, struct complaints *complaints) {
    const struct {
        enum option_id id;
        bool needs_open; // The given value is looser than that of a private server.
    } rules[] = {
        {OPTION_registration, config->http.registration == REGISTRATION_OPEN},
        {OPTION_stream_registration, config->stream.registration == STREAM_REGISTRATION_OPEN},
        {OPTION_anonymous, config->stream.anonymous == ANONYMOUS_ACCEPT},
        {OPTION_directory, config->http.directory == DIRECTORY_PUBLIC},
        {OPTION_metrics, config->http.metrics != DIRECTORY_ADMIN},
        {OPTION_password_min, config->desk.password_min < PASSWORD_LEAST},
    };
    bool checks = config->wish == CONFIG_CHECK;
    char place[OPTION_PLACE_SIZE];
    if (config->open == OPEN_YES && config->retired.is_private) {
        option_place(config, OPTION_private, place);
        complain(complaints, place,
                 "private = yes contradicts open = yes; remove open for a private server, or remove private");
        return;
    }
    for (size_t i = 0; config->open == OPEN_NO && i < sizeof rules / sizeof *rules; i++) {
        const struct config_origin *origin = &config->origin[rules[i].id];
        if (rules[i].needs_open && (origin->kind > ORIGIN_FILE || (origin->kind == ORIGIN_FILE && checks)))
            warn(config, rules[i].id,
                 " on a private server; remove it, or set open = yes for a public server", complaints);
    }
    for (enum option_id id = 0; checks && id < OPTION_COUNT; id++)
        if (option_of(id)->section == SECTION_RETIRED && config->origin[id].kind != ORIGIN_DEFAULT)
            warn(config, id, " any more; remove it", complaints);
}

// SECURITY.md lists the same values.
void privacy_decide(const struct config *config, struct settings *settings) {
    struct http_settings *http = &settings->http;
    http->self_service = http->given_self_service;
    if (http->password_min < PASSWORD_LEAST) http->password_min = PASSWORD_LEAST;
    if (config->open == OPEN_YES) return;
    http->is_private = settings->stream.is_private = settings->desk.is_private = true;
    http->registration = REGISTRATION_ADMIN;
    settings->stream.registration = STREAM_REGISTRATION_CLOSED;
    http->anonymous = false;
    settings->stream.anonymous = ANONYMOUS_REFUSE;
    if (http->directory == DIRECTORY_PUBLIC) http->directory = DIRECTORY_AUTHENTICATED;
    http->metrics = DIRECTORY_ADMIN;
    http->self_service = SELF_SERVICE_PASSWORD;
    settings->desk.password_min = http->password_min;
}
