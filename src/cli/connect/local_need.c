// Decides from its arguments whether a command may use the control socket's token. See local_admin.h.
#include "cli/connect/local_admin.h"

#include "cli/local/access_token.h"
#include "lists/row.h"

#include <unistd.h>

static bool is_among(const struct args *args, const char *subcommands) {
    return args->subcommand != NULL && text_has(subcommands, str_of(args->subcommand->name));
}

// Anonymous clients can give a new user a first and a last name, but none of the other listed options.
static unsigned need_to_create(const struct args *args) {
    size_t names = args_count(args, CLI_OPTION_first_name) + args_count(args, CLI_OPTION_last_name);
    return args->email_verified != NULL || args->listed_count > names ? LOCAL_ADMIN : LOCAL_PREFERS_ADMIN;
}

static unsigned need_to_import(const struct args *args) {
    bool is_for_admins = args->update || args->disable_missing || args->email_verified != NULL;
    return is_for_admins ? LOCAL_ADMIN : LOCAL_PREFERS_ADMIN;
}

// The short forms `modify` and `delete` prompt users for their own password, unless only an admin can make the change.
static unsigned need_to_change(const struct args *args) {
    bool is_for_admins = args->noun == CLI_user || args->data || args->disabled || args->is_admin ||
                         args->email_verified || args_listed(args, CLI_OPTION_first_name) ||
                         args_listed(args, CLI_OPTION_last_name) || args_listed(args, CLI_OPTION_job_title);
    return is_for_admins ? LOCAL_ADMIN : 0;
}

static unsigned need_of_user(const struct args *args) {
    if (is_among(args, "add")) return need_to_create(args);
    if (is_among(args, "show"))
        return args->json && !args_listed(args, CLI_OPTION_full) ? LOCAL_DIRECTORY : LOCAL_PREFERS_ADMIN;
    if (!is_among(args, "list") || args->listed_count > 0) return LOCAL_ADMIN;
    return !args->json && isatty(STDOUT_FILENO) ? LOCAL_PREFERS_ADMIN : LOCAL_DIRECTORY;
}

static unsigned need_to_copy(const struct args *args) {
    struct row_columns columns = {0};
    if (args->columns != NULL) (void)row_choose(args->columns, &columns, NULL);
    if (args->with_secrets || args->both_ways || columns.read_only) return LOCAL_ADMIN;
    return args->command == CLI_export ? LOCAL_PREFERS_ADMIN : LOCAL_DIRECTORY;
}

static unsigned need_of_command(const struct args *args) {
    switch (args->command) {
    case CLI_user: return need_of_user(args);
    case CLI_create: return need_to_create(args);
    case CLI_import: return need_to_import(args);
    case CLI_modify:
    case CLI_delete: return need_to_change(args);
    case CLI_lookup:
    case CLI_reverse_lookup:
    case CLI_list: return LOCAL_DIRECTORY;
    case CLI_top: return LOCAL_METRICS;
    case CLI_export:
    case CLI_mirror: return need_to_copy(args);
    case CLI_settings: return is_among(args, "get list watch") ? LOCAL_DIRECTORY : LOCAL_ADMIN;
    case CLI_cluster: return is_among(args, "status events") ? LOCAL_DIRECTORY : LOCAL_ADMIN;
    case CLI_backup:
    case CLI_group:
    case CLI_link:
    case CLI_signup:
    case CLI_webhook: return LOCAL_ADMIN;
    case CLI_mail: return is_among(args, "verify") ? 0 : LOCAL_ADMIN;
    case CLI_credential: return is_among(args, "list remove reset") ? LOCAL_ADMIN : 0;
    case CLI_room: return is_among(args, "list add remove members joins delete") ? LOCAL_ADMIN : 0;
    case CLI_message: return is_among(args, "delete purge") ? LOCAL_ADMIN : 0;
    case CLI_file: return is_among(args, "usage purge logo") ? LOCAL_ADMIN : 0;
    default: return 0;
    }
}

// Without --data, the options for TLS show that the user means to connect as a remote client does.
static bool brings_credentials(const struct args *args) {
    // For a new account, --password without --user is not a credential.
    bool creates = args->command == CLI_create || (args->command == CLI_user && is_among(args, "add"));
    return args->user || args->token_file || args_has_password(&args->code) ||
           (args_has_password(&args->password) && !creates) ||
           (args->source != SOURCE_DATA_OPTION &&
            (args->tls || args->ca || access_token_find_default() != NO_DEFAULT_TOKEN));
}

unsigned local_need(const struct args *args) {
    return brings_credentials(args) ? 0 : need_of_command(args);
}
