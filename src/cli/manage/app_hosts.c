// Reports that an application loses its Linux hosts. See app_hosts.h.
#include "cli/manage/app_hosts.h"

#include "cli/confirm.h"
#include "cli/connect/control.h"
#include "cli/connect/exchange.h"
#include "cli/manage/app_fields.h"

#define LOCK_OUT                                                                                             \
    "a generated secret locks all users of Herald out of this application's Linux hosts, and the old "       \
    "secret cannot return; give the hosts the new secret first, and then use --client-secret-file (see "     \
    "\"Replacing the secret\" in docs/admin/linux-logins.md)"

static enum exits find_hosts(const struct args *args, struct api *api, bool *has_hosts) {
    struct control_response response = {.is_read = true};
    struct buf line = {0};
    const struct value *app = NULL;
    enum exits outcome;
    if (api != NULL) {
        outcome = exchange_get(api, "/v1/apps/", args->words[0], &app);
    } else if (buf_append_text(&line, "{\"command\":\"app_show\",\"name\":") ||
               value_write_text(&line, str_of(args->words[0]))) {
        outcome = output_out_of_memory();
    } else {
        outcome = control_request(args, &line, &response);
        app = value_member(response.value, "result");
    }
    *has_hosts = value_is_true(value_member(app, "unix"));
    control_response_fini(&response);
    buf_free(&line);
    return outcome;
}

enum exits app_hosts_check_removal(const struct args *args, struct api *api, bool *removes) {
    *removes = false;
    return app_fields_is_unset(args, "unix") ? find_hosts(args, api, removes) : EXIT_DONE;
}

enum exits app_hosts_confirm_secret(const struct args *args, struct api *api) {
    bool has_hosts = false;
    enum exits outcome = args->yes ? EXIT_DONE : find_hosts(args, api, &has_hosts);
    if (outcome != EXIT_DONE || !has_hosts) return outcome;
    if (confirm_asks(args))
        return confirm(args, api != NULL ? api->signals : -1, LOCK_OUT) ? EXIT_DONE : EXIT_REFUSED;
    say(LOCK_OUT);
    say("nothing was changed; add --yes to generate a secret anyway");
    return EXIT_REFUSED;
}

void app_hosts_report_removal(void) {
    say("the Linux hosts of this application now refuse all users of Herald, and the users' app passwords "
        "for them no longer work");
}
