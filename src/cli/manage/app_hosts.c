// Warns about Linux hosts. See app_hosts.h.
#include "cli/manage/app_hosts.h"

#include "cli/manage/app_fields.h"
#include "cli/manage/control.h"
#include "cli/manage/exchange.h"
#include "wire/host_commands.h"

enum exits app_hosts_check_removal(const struct args *args, struct api *api, bool *removes) {
    struct control_response response = {.is_read = true};
    struct buf line = {0};
    const struct value *app = NULL;
    enum exits outcome;
    *removes = false;
    if (!app_fields_is_unset(args, "unix")) return EXIT_DONE;
    if (api != NULL) {
        outcome = exchange_get(api, "/v1/apps/", args->words[0], &app);
    } else if (buf_append_text(&line, "{\"command\":\"app_show\",\"name\":") ||
               value_write_text(&line, str_of(args->words[0]))) {
        outcome = output_out_of_memory();
    } else {
        outcome = control_request(args, &line, &response);
        app = value_member(response.value, "result");
    }
    *removes = value_is_true(value_member(app, "unix"));
    control_response_fini(&response);
    buf_free(&line);
    return outcome;
}

void app_hosts_warn_of_removal(void) {
    say("the users' app passwords for the Linux machines of this application no longer work");
    say("warning: Linux hosts keep admitting their cached users, even disabled ones; sign in to every host "
        "of this application as a local admin, and run as root: " HOST_COMMAND_DISCONNECT);
}

void app_hosts_warn_of_new_secret(void) {
    say("warning: Linux hosts with the old secret keep admitting their cached users, even disabled ones; "
        "on every host, save the new secret in a file, and run as root: " HOST_COMMAND_NEW_SECRET);
}
