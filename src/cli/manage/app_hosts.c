// Reports that an application has lost its Linux hosts. See app_hosts.h.
#include "cli/manage/app_hosts.h"

#include "cli/manage/app_fields.h"
#include "cli/manage/control.h"
#include "cli/manage/exchange.h"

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

void app_hosts_report_removal(void) {
    say("the Linux hosts of this application now refuse all users of Herald, and the users' app passwords "
        "for them no longer work");
}
