// `herald file`: downloads, lists and deletes uploaded files, and shows admins the space that they use.
#include "base/size_text.h"
#include "cli/confirm.h"
#include "cli/live/room_messages.h"
#include "cli/manage/file_get.h"
#include "cli/manage/file_transfer.h"
#include "cli/manage/pages.h"
#include "cli/manage/picture.h"
#include "render/plain.h"

#include <inttypes.h>
#include <unistd.h>

#define USAGE_PATH "/v1/file-usage"

static enum exits get(struct api *api) {
    const struct args *args = api->args;
    return file_get(api, args->words[1], args->words[2], args_listed(args, CLI_OPTION_force) != NULL);
}

// --- lists ------------------------------------------------------------------------------------------------

static int add_size(struct buf *out, const struct value *entry, const char *field) {
    char size[SIZE_TEXT_SIZE];
    return buf_printf(out, "  %9s  ", size_text(file_field_number(entry, field), size));
}

// Appends "ID  SIZE  STATE  NAME". The name is last, because it can contain anything.
static int add_file(void *context, struct buf *out, const struct value *file) {
    const struct api *api = context;
    if (api->args->json) return value_write(api->parser, file, out) || buf_append_text(out, "\n");
    const char *state = value_member(file, "message") != NULL ? "attached"
                        : file_field_number(file, "received") < file_field_number(file, "size")
                            ? "incomplete"
                            : "unattached";
    return plain_append(out, value_member_text(file, "id")) || add_size(out, file, "size") ||
           buf_printf(out, "%-10s  ", state) || plain_append(out, value_member_text(file, "name")) ||
           buf_append_text(out, "\n");
}

// Appends "UUID  SIZE  3 files  LOGIN".
static int add_uploader(void *context, struct buf *out, const struct value *uploader) {
    const struct api *api = context;
    if (api->args->json) return value_write(api->parser, uploader, out) || buf_append_text(out, "\n");
    uint64_t count = file_field_number(uploader, "count");
    struct str login = value_member_text(uploader, "login");
    return plain_append(out, value_member_text(uploader, "uuid")) || add_size(out, uploader, "used") ||
           buf_printf(out, "%6" PRIu64 " %s  ", count, count == 1 ? "file " : "files") ||
           plain_append(out, login.len > 0 ? login : STR("(deleted user)")) || buf_append_text(out, "\n");
}

// The total goes to standard error, so that each line of the output is one entry. `off_field` is 0 while uploads are off.
static enum exits print_total(struct api *api, const char *path, const char *limit_field,
                              const char *off_field) {
    char used[SIZE_TEXT_SIZE], limit[SIZE_TEXT_SIZE];
    struct ask ask;
    api_fill(api, &ask, "GET", path, STR(""));
    api_add_parameter(&ask, "limit", "1");
    enum exits outcome = api_ask(api, &ask);
    const struct value *page = outcome == EXIT_DONE ? api_value(api, &ask) : NULL;
    if (page != NULL && file_field_number(page, off_field) == 0)
        say("%s used; " UPLOADS_OFF, size_text(file_field_number(page, "used"), used));
    else if (page != NULL)
        say("%s of %s used", size_text(file_field_number(page, "used"), used),
            size_text(file_field_number(page, limit_field), limit));
    ask_fini(&ask);
    return outcome == EXIT_DONE && page == NULL ? EXIT_REFUSED : outcome;
}

static enum exits visit_entries(struct api *api, const char *path, const char *field,
                                int (*add)(void *context, struct buf *out, const struct value *entry),
                                void *context) {
    return pages_write(&(struct pages){.api = api,
                                       .path = path,
                                       .things = field,
                                       .fd = STDOUT_FILENO,
                                       .where = "standard output",
                                       .add = add,
                                       .context = context});
}

static enum exits list(struct api *api) {
    enum exits outcome = visit_entries(api, FILES_PATH "?" PAGES_LIMIT, "files", add_file, api);
    return outcome == EXIT_DONE && !api->args->json ? print_total(api, FILES_PATH, "quota", "max") : outcome;
}

static enum exits show_usage(struct api *api) {
    enum exits outcome = visit_entries(api, USAGE_PATH "?" PAGES_LIMIT, "uploaders", add_uploader, api);
    return outcome == EXIT_DONE && !api->args->json ? print_total(api, USAGE_PATH, "limit", "limit")
                                                    : outcome;
}

// --- changes ----------------------------------------------------------------------------------------------

static enum exits send_delete(struct api *api, const char *path, const char *uuid) {
    struct ask ask;
    api_fill(api, &ask, "DELETE", path, str_of(uuid));
    ask.changes = true;
    enum exits outcome = api_ask(api, &ask);
    ask_fini(&ask);
    return outcome;
}

static enum exits delete_file(struct api *api) {
    return send_delete(api, FILES_PATH "/", api->args->words[1]);
}

struct uploader {
    char uuid[UUID_TEXT_SIZE];
    uint64_t count, used;
};

static int take_usage(void *context, struct buf *out, const struct value *entry) {
    struct uploader *uploader = context;
    (void)out;
    if (!str_equal_text(value_member_text(entry, "uuid"), uploader->uuid)) return 0;
    uploader->count = file_field_number(entry, "count");
    uploader->used = file_field_number(entry, "used");
    return 0;
}

// Only a UUID can name a deleted user.
static enum exits purge(struct api *api) {
    const char *user = api->args->words[1];
    char size[SIZE_TEXT_SIZE];
    struct uploader uploader = {0};
    struct uuid uuid;
    bool is_uuid = uuid_parse(str_of(user), &uuid);
    if (is_uuid) uuid_format(&uuid, uploader.uuid);
    enum exits outcome = is_uuid ? EXIT_DONE : api_find_uuid(api, user, uploader.uuid);
    if (outcome != EXIT_DONE) return outcome;
    if (!confirm(api->args, api->signals, "this permanently deletes all files of %s", user))
        return EXIT_REFUSED;
    outcome = visit_entries(api, USAGE_PATH "?" PAGES_LIMIT, "uploaders", take_usage, &uploader);
    if (outcome == EXIT_DONE) outcome = send_delete(api, USAGE_PATH "/", uploader.uuid);
    if (outcome == EXIT_DONE)
        say("deleted %" PRIu64 " %s (%s) of %s", uploader.count, uploader.count == 1 ? "file" : "files",
            size_text(uploader.used, size), user);
    return outcome;
}

static enum exits set_logo(struct api *api) {
    return picture_set_logo(api, api->args->words[1]);
}

// --- the command ------------------------------------------------------------------------------------------

static const struct file_action {
    const char *word;
    enum exits (*run)(struct api *api);
    bool takes_id;
} actions[] = {{"get", get, true},           {"list", list, false},   {"delete", delete_file, true},
               {"usage", show_usage, false}, {"purge", purge, false}, {"logo", set_logo, false}};

enum exits file_command_run(struct args *args) {
    const struct file_action *action = actions;
    struct api api;
    struct uuid id;
    enum exits outcome;
    while (!subcommand_is(args->subcommand, action->word)) action++;
    if (action->takes_id && !uuid_parse(str_of(args->words[1]), &id)) {
        say("ID must be a file's UUID, as herald history and herald file list show it");
        return EXIT_USAGE;
    }
    if (!message_api_open(&api, args, &outcome)) return outcome;
    outcome = action->run(&api);
    api_close(&api);
    return outcome;
}
