// `herald file`: downloads, lists and deletes uploaded files, and shows admins the space that they use.
#include "base/size_text.h"
#include "cli/confirm.h"
#include "cli/connect/exchange.h"
#include "cli/connect/lookup.h"
#include "cli/connect/pages.h"
#include "cli/live/room_messages.h"
#include "cli/manage/file_get.h"
#include "cli/manage/file_transfer.h"
#include "cli/manage/picture.h"
#include "render/plain.h"

#include <inttypes.h>
#include <string.h>

#define USAGE_PATH "/v1/file-usage"

static enum exits get(struct api *api) {
    const struct args *args = api->args;
    const char *id = args->words[0], *path = args->words[1];
    enum exits outcome = file_get(api, id, path, args_listed(args, CLI_OPTION_force) != NULL);
    if (outcome != EXIT_DONE || strcmp(path, "-") == 0) return outcome;
    return output_change(args, PIPE_SILENT, FACTS(FACT_TEXT("wrote", path), FACT_TEXT("id", id)), "wrote %s",
                         path);
}

// --- lists ------------------------------------------------------------------------------------------------

static int add_size(struct buf *out, const struct value *entry, const char *field) {
    char size[SIZE_TEXT_SIZE];
    return buf_printf(out, "  %9s  ", size_text(file_field_number(entry, field), size));
}

static int add_bytes(struct buf *out, const struct value *entry) {
    char size[SIZE_TEXT_SIZE];
    return buf_append_text(
        out,
        size_text(file_field_number(entry, value_member(entry, "size") != NULL ? "size" : "used"), size));
}

static const char *state_of(const struct value *file) {
    if (value_member(file, "message") != NULL) return "attached";
    return file_field_number(file, "received") < file_field_number(file, "size") ? "incomplete"
                                                                                 : "unattached";
}

static int add_state(struct buf *out, const struct value *file) {
    return buf_append_text(out, state_of(file));
}

// Appends "ID  SIZE  STATE  NAME". The name is last, because it can contain anything.
static int add_file(struct buf *out, const struct value *file) {
    return plain_append(out, value_member_text(file, "id")) || add_size(out, file, "size") ||
           buf_printf(out, "%-10s  ", state_of(file)) || plain_append(out, value_member_text(file, "name"));
}

static int add_login(struct buf *out, const struct value *uploader) {
    struct str login = value_member_text(uploader, "login");
    return plain_append(out, login.len > 0 ? login : STR("(deleted user)"));
}

// Appends "UUID  SIZE  3 files  LOGIN".
static int add_uploader(struct buf *out, const struct value *uploader) {
    uint64_t count = file_field_number(uploader, "count");
    return plain_append(out, value_member_text(uploader, "uuid")) || add_size(out, uploader, "used") ||
           buf_printf(out, "%6" PRIu64 " %s  ", count, count == 1 ? "file " : "files") ||
           add_login(out, uploader);
}

// The total goes to standard error, so that each line of the output is one entry. `off_field` is 0 while uploads are off.
static enum exits print_total(struct api *api, const char *path, const char *limit_field,
                              const char *off_field) {
    char used[SIZE_TEXT_SIZE], limit[SIZE_TEXT_SIZE];
    struct ask ask;
    api_fill(api, &ask, "GET", path, STR(""));
    api_add_parameter(&ask, "limit", "1");
    const struct value *page;
    enum exits outcome = exchange_send(api, &ask, &page);
    if (outcome != EXIT_DONE) return outcome;
    if (file_field_number(page, off_field) == 0)
        say("%s used; " UPLOADS_OFF, size_text(file_field_number(page, "used"), used));
    else
        say("%s of %s used", size_text(file_field_number(page, "used"), used),
            size_text_exact(file_field_number(page, limit_field), limit));
    return EXIT_DONE;
}

static enum exits list(struct api *api) {
    static const struct table_column columns[] = {
        {"ID", "id"}, {"SIZE", NULL, add_bytes}, {"STATE", NULL, add_state}, {"NAME", "name"}, {0}};
    enum exits outcome = pages_print(api, FILES_PATH "?" PAGES_LIMIT, NULL, "files", add_file, columns);
    return outcome == EXIT_DONE && !api->args->json ? print_total(api, FILES_PATH, "quota", "max") : outcome;
}

static enum exits show_usage(struct api *api) {
    static const struct table_column columns[] = {
        {"UUID", "uuid"}, {"SIZE", NULL, add_bytes}, {"FILES", "count"}, {"LOGIN", NULL, add_login}, {0}};
    enum exits outcome =
        pages_print(api, USAGE_PATH "?" PAGES_LIMIT, NULL, "uploaders", add_uploader, columns);
    return outcome == EXIT_DONE && !api->args->json ? print_total(api, USAGE_PATH, "limit", "limit")
                                                    : outcome;
}

// --- changes ----------------------------------------------------------------------------------------------

static enum exits delete_file(struct api *api) {
    const char *id = api->args->words[0];
    enum exits outcome = exchange_write(api, "DELETE", FILES_PATH "/", id, NULL, NULL);
    if (outcome != EXIT_DONE) return outcome;
    return output_change(api->args, PIPE_SILENT, FACTS(FACT_TEXT("deleted", id)), "deleted the file %s", id);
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
    const char *user = api->args->words[0];
    char size[SIZE_TEXT_SIZE];
    struct uploader uploader = {0};
    enum exits outcome = lookup_user(api, user, uploader.uuid);
    if (outcome != EXIT_DONE) return outcome;
    if (!confirm(api->args, api->signals, "this permanently deletes all files of %s", user))
        return EXIT_REFUSED;
    outcome = pages_visit(api, USAGE_PATH "?" PAGES_LIMIT, NULL, "uploaders", take_usage, &uploader);
    if (outcome == EXIT_DONE)
        outcome = exchange_write(api, "DELETE", USAGE_PATH "/", uploader.uuid, NULL, NULL);
    if (outcome != EXIT_DONE) return outcome;
    return output_change(api->args, PIPE_STDERR,
                         FACTS(FACT_TEXT("purged", user), FACT_NUMBER("files", uploader.count),
                               FACT_NUMBER("bytes", uploader.used)),
                         "deleted %" PRIu64 " file%s (%s) of %s", uploader.count,
                         output_plural(uploader.count), size_text(uploader.used, size), user);
}

static enum exits set_logo(struct api *api) {
    bool has_logo = api->args->words[0][0] != '\0';
    enum exits outcome = picture_set_logo(api, api->args->words[0]);
    if (outcome != EXIT_DONE) return outcome;
    return output_change(api->args, PIPE_SILENT, FACTS(FACT_BOOL("logo", has_logo)), "%s the logo",
                         has_logo ? "set" : "removed");
}

// --- the command ------------------------------------------------------------------------------------------

static bool check_id(const struct args *args) {
    struct uuid id;
    if (uuid_parse(str_of(args->words[0]), &id)) return true;
    say("ID must be a file's UUID, as herald history and herald file list show it");
    return false;
}

static enum exits file_command_run(struct args *args) {
    return message_api_run(args, args->subcommand->action);
}

static const struct cli_row subcommands[] = {
    {"get", "ID PATH", 2, 2, "download a file", .action = get, .check = check_id, .options = "--force",
     .more =
         "herald history shows the IDs. PATH appears when the file is complete, and - is standard output.\n"
         "The download resumes after interruptions, until --timeout (2m) passes without "
         "progress.\n" NEEDS_USER,
     .manual = "The file must be the user's own, or belong to a message that the user can read. `follow` "
               "also shows the IDs. PATH appears only if its checksum is right, and has mode 0600. An "
               "existing file is replaced only with --force. Standard output must not be a terminal. The "
               "download can resume at any of the servers.",
     .example = "7c9e6679-7425-40de-944b-e07fc1f90ae7 notes.txt -u alice"},
    {"list", "", 0, 0, "list your files, largest first, and your quota", .action = list, .more = NEEDS_USER,
     .manual = "Each line has the ID, size, state and name. The use of the quota goes to standard error.",
     .example = "-u alice"},
    {"delete", "ID", 1, 1, "delete one of your files", .action = delete_file, .check = check_id,
     .more = "Its message remains.\n" NEEDS_USER, .manual = "The file's preview is deleted too.",
     .example = "7c9e6679-7425-40de-944b-e07fc1f90ae7 -u alice"},
    {"usage", "", 0, 0, "show the space that each user's files take", .needs = FOR_ADMIN,
     .action = show_usage, .more = NEEDS_ADMIN, .manual = "The total goes to standard error.", .example = ""},
    {"purge", "LOGIN", 1, 1, "delete all files of a user", .needs = FOR_ADMIN, .action = purge,
     .options = "--yes",
     .more = "The messages remain. For a deleted user, give the UUID from herald file usage.\n" NEEDS_ADMIN,
     .manual = "The command reports the number and size of the files.", .example = "bob"},
    {"logo", "PATH", 1, 1, "set the logo of the sign-in page", .needs = FOR_ADMIN, .action = set_logo,
     .more = "PATH is a PNG, JPEG, GIF or WebP image of at most 64 KiB, or '' for none.\n" NEEDS_ADMIN,
     .example = "logo.png"},
    {0},
};

const struct cli_row file_command = {
    .name = "file",
    .words = "SUBCOMMAND",
    .does = "download, list and delete files",
    .section = CLI_MESSAGING,
    .needs = FOR_MEMBER,
    .run = file_command_run,
    .subcommands = subcommands,
    .more = "To upload a file, attach it to a message: herald post -u USER --to GROUP --attach PATH",
};
