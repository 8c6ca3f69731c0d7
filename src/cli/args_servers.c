// Completes the addresses of a command's servers: those of options, else those in HERALD_SERVERS, else the default
// address. connect/local_admin.c replaces the default address with that of a data directory's server.
#include "cli/args.h"

#include "base/address.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define STREAM_PORT "3780"
#define HTTP_PORT   "3781"
#define MOST        (ARGS_SERVER_MAX + 1)

static int wrong(struct err *err, const char *what, const char *why) {
    return err_set(err, ERR_INVALID, "%.*s: %s", (int)strnlen(what, 80), what, why);
}

// Returns the text after "http://" or "https://", or NULL if the server is not a URL.
static const char *after_scheme(const char *server) {
    if (strncasecmp(server, "http://", 7) == 0) return server + 7;
    if (strncasecmp(server, "https://", 8) == 0) return server + 8;
    return NULL;
}

bool args_is_url(const char *server) {
    return after_scheme(server) != NULL;
}

bool args_names_directory(const struct args *args) {
    return args->source == SOURCE_DATA_OPTION || args->source == SOURCE_DATA_VARIABLE;
}

// Splits "[::1]:5" into "[::1]" and "5", and "::1" into "[::1]" and "". Returns false if the host is missing
// or invalid.
static bool split(const char *text, char host[MOST], const char **port) {
    struct str name, digits;
    address_cut(str_of(text), &name, &digits);
    if (name.len == 0 || strpbrk(text, "/?#@\\ \"<>^`{|}")) return false;
    bool bare_v6 = name.ptr[0] != '[' && memchr(name.ptr, ':', name.len);
    *port = digits.len > 0 ? digits.ptr : "";
    if (snprintf(host, MOST, bare_v6 ? "[%.*s]" : "%.*s", (int)name.len, name.ptr) >= MOST) return false;
    return bare_v6 || (text[0] == '[') == (host[strlen(host) - 1] == ']');
}

// Moves the path of a URL, under which a reverse proxy serves the API, to `path`.
static void cut_path(char url[MOST], char path[MOST]) {
    size_t at = (size_t)(address_url_path(url) - url);
    (void)str_copy(str_of(url + at), path, MOST);
    url[at] = '\0';
}

// Turns a server address into a URL, in place. The default scheme is http for this machine, and https for
// other hosts or if `sealed` requires TLS.
static int make_url(char server[MOST], const char *default_port, bool sealed, struct err *err) {
    char from[MOST], host[MOST], path[MOST] = "", url[MOST + 16];
    const char *port, *rest = after_scheme(server);
    size_t scheme = rest ? (size_t)(rest - server) : 0;
    uint64_t number = 0;
    memcpy(from, server, sizeof from);
    for (size_t len = strlen(from); scheme > 0 && len > scheme && from[len - 1] == '/';) from[--len] = '\0';
    if (scheme > 0) cut_path(from, path);
    if (!address_is_base_path(path))
        return wrong(err, server,
                     "has an invalid path; use letters, digits and -._~, as in https://example.org/herald");
    if (!split(from + scheme, host, &port))
        return wrong(err, server, "invalid server address; use a URL such as http://127.0.0.1:" HTTP_PORT);
    if (*port && (!text_parse_u64(str_of(port), &number) || number == 0 || number > 65535))
        return wrong(err, server, "invalid port; use a number from 1 to 65535");
    if (!*port && (scheme == 0 || default_port)) port = default_port ? default_port : HTTP_PORT;
    for (size_t i = 0; i < scheme; i++)
        if (from[i] >= 'A' && from[i] <= 'Z') from[i] = (char)(from[i] - 'A' + 'a');
    const bool plain = !sealed && address_host_is_loopback(str_of(host));
    if (sealed && scheme == 7)
        return wrong(err, server, "does not use TLS, which --tls-fingerprint needs; use https://");
    int len = snprintf(url, sizeof url, "%.*s%s%s%s%s",
                       scheme  ? (int)scheme
                       : plain ? 7
                               : 8,
                       scheme  ? from
                       : plain ? "http://"
                               : "https://",
                       host, *port ? ":" : "", port, path);
    if (len >= MOST) return wrong(err, server, "the server address is too long");
    memcpy(server, url, (size_t)len + 1);
    return 0;
}

static int add(struct args *args, struct str server, struct err *err) {
    if (args->server_count == ARGS_SERVERS) return wrong(err, "HERALD_SERVERS", "lists too many servers");
    if (!str_copy(server, args->servers[args->server_count], sizeof args->servers[0]))
        return wrong(err, "HERALD_SERVERS", "contains a server address that is too long");
    args->server_count++;
    return 0;
}

static bool of_environment(const char **at, struct str *server) {
    *at += strspn(*at, ", ");
    *server = (struct str){*at, strcspn(*at, ", ")};
    *at += server->len;
    return server->len > 0;
}

// Adds servers from HERALD_SERVERS: URLs for an HTTP command and the other entries for a messaging command,
// or else whichever kind is there. An HTTP command replaces the default messaging port with the default HTTP
// port.
static int add_environment(struct args *args, const char *servers, bool http, struct err *err) {
    struct str server;
    char text[MOST], host[MOST], path[MOST];
    const char *at = servers, *port;
    bool some = false;
    while (of_environment(&at, &server)) {
        if (!str_copy(server, text, sizeof text) || (after_scheme(text) != NULL) != http) continue;
        if (add(args, server, err)) return -1;
        some = true;
    }
    for (at = servers; !some && of_environment(&at, &server);) {
        if (!str_copy(server, text, sizeof text))
            return wrong(err, "HERALD_SERVERS", "contains an address that is too long");
        const char *rest = after_scheme(text);
        if (rest) cut_path(text, path);
        if (!split(rest ? rest : text, host, &port)) return wrong(err, text, "invalid server address");
        bool whole = !http || (*port && strcmp(port, STREAM_PORT) != 0);
        if (add(args, whole ? server : str_of(host), err)) return -1;
    }
    return 0;
}

static int add_course(struct args *args, const char *host, const char *port, struct err *err) {
    char both[MOST];
    uint64_t number;
    if (!text_parse_u64(str_of(port ? port : STREAM_PORT), &number) ||
        !address_join(str_of(host ? host : "localhost"), (unsigned)number, both, sizeof both))
        return wrong(err, "-rh", "the host name is too long");
    return add(args, str_of(both), err);
}

// Returns true if the value may be a misplaced password: `-s` means --server for HTTP commands but --password
// for messaging commands.
static bool is_unsure(const char *server, const char *port) {
    return !port && !strpbrk(server, ".:/[") && !address_host_is_loopback(str_of(server));
}

// Normalizes, in place, a server address that was given to a messaging command.
static int settle_stream(char server[MOST], const char *numport, struct err *err) {
    char host[MOST];
    const char *port;
    if (args_is_url(server)) return make_url(server, numport, false, err);
    if (!numport || !split(server, host, &port) || *port) return 0;
    if (snprintf(server, MOST, "%s:%s", host, numport) < MOST) return 0;
    return wrong(err, host, "is too long for a host name");
}

int args_settle_servers(struct args *args, const char *host, const char *port, const char *numport,
                        const char *servers, struct err *err) {
    bool http = args_uses_http(args);
    for (size_t i = 0; cli_in_http(args->command) && i < args->server_count; i++)
        if (is_unsure(args->servers[i], numport)) args->unsure = i + 1;
    if (!http && (host || port) && add_course(args, host, port ? port : numport, err)) return -1;
    if (args->server_count == 0 && servers && add_environment(args, servers, http, err)) return -1;
    if (args->server_count == 0 &&
        add(args, http || numport ? STR("127.0.0.1") : STR("127.0.0.1:" STREAM_PORT), err))
        return -1;
    for (size_t i = 0; i < args->server_count; i++) {
        char *server = args->servers[i];
        if (http && args->tls && !args->fingerprint && strncasecmp(server, "http://", 7) == 0)
            return wrong(err, server, "does not use TLS; write https://, or leave out --tls");
        if (http ? make_url(server, numport, args->tls, err) : settle_stream(server, numport, err)) return -1;
    }
    return 0;
}
