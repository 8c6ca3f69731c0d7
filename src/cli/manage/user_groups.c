// The option --group of `herald user add`.
#include "cli/manage/user.h"

#include "cli/connect/lookup.h"
#include "cli/manage/guest.h"
#include "cli/manage/unix.h"
#include "render/plain.h"

#include <stdio.h>

enum exits user_groups_check(struct api *api) {
    const struct args *args = api->args;
    char uuid[UUID_TEXT_SIZE];
    if (args_listed(args, CLI_OPTION_user_group) == NULL) return EXIT_DONE;
    enum exits outcome = lookup_require_admin(api, "--group");
    for (size_t i = 0; i < args->listed_count && outcome == EXIT_DONE; i++)
        if (args->listed[i].option == CLI_OPTION_user_group)
            outcome = lookup_group(api, args->listed[i].value, uuid);
    return outcome;
}

static enum exits join(struct api *api, const char *group, const char *user_uuid) {
    const char *login = api->args->words[0];
    char uuid[UUID_TEXT_SIZE] = "", path[sizeof "/v1/groups//members/" + UUID_TEXT_SIZE];
    struct buf line = {0};
    enum exits outcome = lookup_group(api, group, uuid);
    (void)snprintf(path, sizeof path, "/v1/groups/%s/members/", uuid);
    if (outcome == EXIT_DONE) outcome = exchange_write(api, "PUT", path, user_uuid, "{}", NULL);
    if (outcome != EXIT_DONE) {
        say("%s was created, but the command stopped at the group %s; continue with: herald group add GROUP "
            "LOGIN",
            login, group);
        return outcome;
    }
    if (args_listed(api->args, CLI_OPTION_guest)) guest_say_group(api, uuid, login);
    unix_remind(api, group);
    if (api->args->json) return EXIT_DONE;
    return output_line(&line, plain_append(&line, str_of(group)) ||
                                  plain_append_after(&line, ": ", str_of(login)) ||
                                  buf_append_text(&line, " is a member"));
}

enum exits user_groups_join(struct api *api, const struct value *user) {
    const struct args *args = api->args;
    char uuid[UUID_TEXT_SIZE];
    enum exits outcome = EXIT_DONE;
    (void)str_copy(value_member_text(user, "uuid"), uuid, sizeof uuid);
    for (size_t i = 0; i < args->listed_count && outcome == EXIT_DONE; i++)
        if (args->listed[i].option == CLI_OPTION_user_group) outcome = join(api, args->listed[i].value, uuid);
    return outcome;
}
