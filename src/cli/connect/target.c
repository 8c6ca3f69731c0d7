// Chooses the server, the channel and the identity of a command, without I/O. See target.h.
#include "cli/connect/target.h"

#include "base/address.h"
#include "base/uuid.h"

#include <string.h>

enum {
    LOGIN = 1 << 0,        // the user of the saved login
    TOKEN = 1 << 1,        // any token
    ACCESS_TOKEN = 1 << 2, // only a user's access token, which moves the command to HTTP
    OWNER = 1 << 3,
    ADMIN = 1 << 4,  // the control socket's rights
    MEMBER = 1 << 5, // The command is for messaging, and is an admin's only if it has no credentials.
    SOCKET = 1 << 6, // The local admin sends the command through the socket instead of HTTP.
};

static const struct rule {
    enum target_channel channel;
    unsigned accepts, stays_anonymous;
} rules[FOR_COUNT] = {
    [FOR_STREAM] = {CHANNEL_STREAM, MEMBER | LOGIN | ACCESS_TOKEN, 0},
    [FOR_PASSWORD] = {CHANNEL_STREAM, MEMBER | LOGIN, 0},
    [FOR_NEWCOMER] = {CHANNEL_STREAM, MEMBER, 0},
    [FOR_ADDRESS] = {CHANNEL_STREAM, MEMBER | LOGIN, 0},
    [FOR_MEMBER] = {CHANNEL_HTTP, MEMBER | LOGIN | TOKEN, 0},
    [FOR_MEMBER_OR_ADMIN] = {CHANNEL_HTTP, MEMBER | LOGIN | TOKEN | ADMIN, 0},
    [FOR_OWNER] = {CHANNEL_HTTP, OWNER, 0},
    [FOR_OWNER_OR_TOKEN] = {CHANNEL_HTTP, OWNER | LOGIN | TOKEN, 0},
    [FOR_OWNER_OR_ADMIN] = {CHANNEL_HTTP, OWNER | LOGIN | TOKEN | ADMIN, 0},
    [FOR_TOKEN] = {CHANNEL_HTTP, TOKEN, 0},
    [FOR_READER] = {CHANNEL_HTTP, LOGIN | TOKEN | ADMIN, PUBLIC_DIRECTORY},
    [FOR_MONITOR] = {CHANNEL_HTTP, LOGIN | TOKEN | ADMIN, PUBLIC_METRICS},
    [FOR_ADMIN] = {CHANNEL_HTTP, LOGIN | TOKEN | ADMIN, 0},
    [FOR_SOCKET_OR_ADMIN] = {CHANNEL_HTTP, LOGIN | TOKEN | ADMIN | SOCKET, 0},
    [FOR_SOCKET] = {CHANNEL_SOCKET, ADMIN | SOCKET, 0},
    [FOR_FILES] = {CHANNEL_FILES, ADMIN | SOCKET, 0},
};

struct inputs {
    const struct args *args;
    const struct probes *probes;
    struct rule rule;
    bool has_password;
};

static bool accepts(const struct inputs *in, unsigned identities) {
    return (in->rule.accepts & identities) != 0;
}

bool target_is_anonymous(const struct target *target) {
    struct login name;
    return !target->user ||
           (login_parse(str_of(target->user), &name, NULL) == 0 && login_is_anonymous(&name));
}

// --- the server -------------------------------------------------------------------------------------------

static enum target_source choose_source(const struct inputs *in) {
    const struct args *args = in->args;
    const struct probes *probes = in->probes;
    bool is_local = in->rule.channel == CHANNEL_SOCKET || in->rule.channel == CHANNEL_FILES;
    bool has_credentials = args->named_user || in->has_password || args->token_file ||
                           probes->token != NO_DEFAULT_TOKEN || probes->login.user;
    bool administers = accepts(in, ADMIN) && !(accepts(in, MEMBER) && has_credentials);
    if (args_names_address(args)) return SOURCE_OPTION;
    if (args->data) return SOURCE_DATA_OPTION;
    if (args_needs(args) == FOR_ADDRESS && !args->named_user && probes->login.user) return SOURCE_SAVED_LOGIN;
    if (probes->servers && !is_local) return SOURCE_VARIABLE;
    if (probes->data) return SOURCE_DATA_VARIABLE;
    if (is_local || (administers && probes->has_default_data)) return SOURCE_DEFAULT_DIRECTORY;
    return probes->login.user ? SOURCE_SAVED_LOGIN : SOURCE_DEFAULT_ADDRESS;
}

static const char *choose_directory(const struct inputs *in, enum target_source source) {
    if (source == SOURCE_DATA_OPTION) return in->args->data;
    if (source == SOURCE_DATA_VARIABLE) return in->probes->data;
    if (source == SOURCE_DEFAULT_DIRECTORY) return in->probes->default_directory;
    // The addresses of a saved login can be removed even after its directory is gone.
    if (source != SOURCE_SAVED_LOGIN || args_needs(in->args) == FOR_ADDRESS) return NULL;
    return in->probes->login.directory;
}

static int read_addresses(struct target *target, const struct inputs *in, struct err *err) {
    bool http = target->channel == CHANNEL_HTTP;
    struct addresses *out = &target->servers;
    if (target->directory || in->args->discover) return 0;
    if (target->source == SOURCE_OPTION)
        return addresses_of_options(out, in->args, http, &target->security, err);
    if (target->source == SOURCE_DEFAULT_ADDRESS)
        return addresses_of_list(out, ADDRESSES_DEFAULT, true, &target->security, err);
    const char *list = target->source == SOURCE_VARIABLE ? in->probes->servers : in->probes->login.servers;
    return addresses_of_list(out, list, http, &target->security, err);
}

// `-s` means --server for the commands that use HTTP, but --password for those of the stream.
static const char *find_doubtful_url(const struct target *target, const struct args *args) {
    for (size_t i = 0; cli_in_http(args->command) && !args->numport && i < args->server_count; i++)
        if (!strpbrk(args->servers[i], ".:/[") && !address_host_is_loopback(str_of(args->servers[i])))
            return target->servers.urls.items[i];
    return NULL;
}

// The saved login's choice of TLS or plaintext holds for its servers, unless an option makes another choice.
// --tls alone does not replace a saved CA or fingerprint with trust on first use.
static struct security choose_security(const struct inputs *in, bool is_login_server) {
    const struct args *args = in->args;
    struct security saved = in->probes->login.security;
    if (!is_login_server || args->plaintext || args->ca || args->fingerprint)
        return (struct security){args->tls, args->plaintext, args->ca, args->fingerprint};
    return args->tls ? (struct security){true, false, saved.ca, saved.fingerprint} : saved;
}

// Tests whether the target has only servers of the saved login. It overwrites target->servers and target->security.
static bool is_login_server(struct target *target, const struct inputs *in) {
    const struct saved_login *login = &in->probes->login;
    struct addresses saved;
    if (!login->user || in->args->discover) return false;
    if (target->source == SOURCE_SAVED_LOGIN) return true;
    if (target->directory) return in->probes->is_login_directory;
    target->security = choose_security(in, true);
    return read_addresses(target, in, NULL) == 0 &&
           addresses_of_list(&saved, login->servers, target->source != SOURCE_OPTION, &login->security,
                             NULL) == 0 &&
           addresses_are_among(&target->servers, &saved);
}

// --- the identity -----------------------------------------------------------------------------------------

static enum target_identity choose_identity(const struct target *target, const struct inputs *in,
                                            bool has_login) {
    const struct args *args = in->args;
    enum default_token token = in->probes->token;
    bool is_admin = target->directory && accepts(in, ADMIN);
    bool has_token =
        token != NO_DEFAULT_TOKEN && accepts(in, token == SAVED_OTHER_TOKEN ? TOKEN : TOKEN | ACCESS_TOKEN);
    has_login &= accepts(in, LOGIN);
    if (args->named_user) return target_is_anonymous(target) && !in->has_password ? AS_NOBODY : AS_USER;
    if (in->has_password) return accepts(in, OWNER) ? AS_OWNER : AS_USER;
    if (args->token_file) return accepts(in, TOKEN | ACCESS_TOKEN) ? AS_TOKEN : AS_OWNER;
    if (is_admin && (args->data || accepts(in, SOCKET))) return AS_LOCAL_ADMIN;
    if (has_token && token == GIVEN_TOKEN) return AS_TOKEN;
    if (has_login && !is_admin) return AS_USER;
    // The saved token names no server, so it never goes to one that only the saved login names.
    if (has_token && target->source != SOURCE_SAVED_LOGIN) return AS_TOKEN;
    if (is_admin) return AS_LOCAL_ADMIN;
    return accepts(in, OWNER) && !uuid_parse(str_of(args->words[0]), &(struct uuid){0}) ? AS_OWNER
                                                                                        : AS_NOBODY;
}

// --- the checks -------------------------------------------------------------------------------------------

static int refuse(struct err *err, const char *text) {
    return err_set(err, ERR_INVALID, "%s", text);
}

// To a messaging command, an address that is not a URL is that of the TCP port.
static bool names_only_tcp_port(const struct target *target, const struct inputs *in) {
    const struct args *args = in->args;
    if (target->source == SOURCE_VARIABLE) return strstr(in->probes->servers, "://") == NULL;
    if (target->source != SOURCE_OPTION || args->discover) return false;
    for (size_t i = 0; i < args->server_count; i++)
        if (!args_is_url(args->servers[i])) return true;
    return args->server_count == 0 || args->host || args->port;
}

static int check_http(const struct target *target, const struct inputs *in, struct err *err) {
    const struct address_list *urls = &target->servers.urls;
    const char *token_works = in->args->token_file               ? "--token-file works only with"
                              : in->probes->token == GIVEN_TOKEN ? "HERALD_TOKEN works only with"
                                                                 : "the saved token works only with";
    if (cli_in_stream(in->args->command) && args_needs(in->args) != FOR_TOKEN &&
        names_only_tcp_port(target, in))
        return err_set(err, ERR_INVALID,
                       "%s the HTTP API, but the address is that of a TCP port; use --server URL, such "
                       "as https://HOST:3781%s",
                       accepts(in, ACCESS_TOKEN) ? token_works : "--attach and --thread need",
                       accepts(in, ACCESS_TOKEN) ? ", or -u USER" : "");
    if (target->source == SOURCE_SAVED_LOGIN && !target->directory &&
        !strstr(in->probes->login.servers, "://") && !addresses_have_default_ports(&target->servers))
        return refuse(err,
                      "this command needs the HTTP API, but the saved login names a TCP port; log in again "
                      "with herald login USER --server URL --save");
    for (size_t i = 0; target->guards_token && i < urls->count; i++)
        if (!address_host_is_loopback(address_url_host(str_of(urls->items[i]), NULL)))
            return err_set(err, ERR_INVALID, TARGET_FOREIGN_TOKEN ", or name the server in HERALD_SERVERS",
                           urls->items[i]);
    for (size_t i = 0; target->security.tls && i < urls->count; i++)
        if (str_starts_with(str_of(urls->items[i]), "http://"))
            return err_set(err, ERR_INVALID, "%.80s: does not use TLS; write https://, or leave out %s",
                           urls->items[i], target->security.fingerprint ? "--tls-fingerprint" : "--tls");
    return 0;
}

static int check_identity(const struct target *target, const struct inputs *in, struct err *err) {
    const struct args *args = in->args;
    const char *room = args->to                                  ? "--to"
                       : args->with                              ? "--with"
                       : args_listed(args, CLI_OPTION_all_rooms) ? "--all-rooms"
                                                                 : NULL;
    if (args->token_file && (args->named_user || in->has_password))
        return refuse(err, "--token-file: cannot be combined with a user or password");
    if (args->token_file && target->identity != AS_TOKEN)
        return refuse(err, "--token-file: only the user can do this; use the user's password instead");
    // The user may expect that such an option verifies the server.
    if (target->channel == CHANNEL_SOCKET && (args->tls || args->ca))
        return refuse(err,
                      "this command uses the control socket on this machine; remove the options for TLS");
    if (target->channel != CHANNEL_STREAM || target->identity != AS_NOBODY || room == NULL) return 0;
    return err_set(err, ERR_INVALID, "%s: anonymous users cannot use rooms; log in with -u USER", room);
}

int target_choose(struct target *target, const struct args *args, const struct probes *probes,
                  struct err *err) {
    const struct inputs in = {args, probes, rules[args_needs(args)], args_gives_password(args)};
    *target = (struct target){.source = choose_source(&in),
                              .channel = in.rule.channel,
                              .user = args->named_user,
                              .has_default_data = probes->has_default_data,
                              .accepts_admin = accepts(&in, ADMIN),
                              .accepts_app_password = accepts(&in, MEMBER)};
    if (probes->misspelled && target->source >= SOURCE_DEFAULT_DIRECTORY)
        return err_set(err, ERR_INVALID,
                       "%.*s: unknown variable; name the server in HERALD_SERVERS or HERALD_DATA",
                       (int)strcspn(probes->misspelled, "="), probes->misspelled);
    target->directory = choose_directory(&in, target->source);
    if (target->source == SOURCE_DEFAULT_DIRECTORY && !target->directory)
        return refuse(err, probes->directory_failure);
    bool has_login = is_login_server(target, &in);
    target->security = choose_security(&in, has_login);
    target->identity = choose_identity(target, &in, has_login);
    if (!target->user && target->identity == AS_USER && has_login && accepts(&in, LOGIN))
        target->user = probes->login.user;
    target->stays_anonymous = args->data ? 0 : in.rule.stays_anonymous;
    target->guards_token = target->identity == AS_TOKEN && target->source == SOURCE_OPTION &&
                           !args->token_file && probes->token != GIVEN_TOKEN;
    if (target->identity == AS_TOKEN) target->channel = CHANNEL_HTTP;
    if (target->identity == AS_LOCAL_ADMIN && accepts(&in, SOCKET) && target->channel == CHANNEL_HTTP)
        target->channel = CHANNEL_SOCKET;
    if (read_addresses(target, &in, err) != 0) return -1;
    target->finds_ports = target->channel == CHANNEL_STREAM && args_needs(args) != FOR_ADDRESS &&
                          !target->directory &&
                          (target->source == SOURCE_OPTION || target->servers.streams.count == 0);
    target->doubtful_url = find_doubtful_url(target, args);
    target->one_node = target->directory || args_row(args)->one_node;
    if (target->channel == CHANNEL_HTTP && check_http(target, &in, err) != 0) return -1;
    return check_identity(target, &in, err);
}
