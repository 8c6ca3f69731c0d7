// Fills in the templates of the proxies' configurations. See proxy_config.h.
//
// Every name that a configuration defines is a fixed prefix followed by the application's name, so the
// configurations of several applications fit into one proxy. By default the proxy reaches Herald at its public
// URL, because only that URL is known to work from another machine or container.
#include "http/apps/proxy_config.h"

#include "oauth/forward.h"

#include <stdio.h>
#include <string.h>

// A line of a template can start with one of these marks, and is then written only in that case.
#define IF_SITE_TLS   "\1"
#define IF_HERALD_TLS "\2"

// `@app@` is the application's name. struct url lists the other variables, such as `@site.host@`.
#define INTRODUCTION                                                                                         \
    "# Protects @site.origin@ with Herald's application @app@. Edit the lines that are marked CHANGE.",      \
        "# The backend must accept connections only from this proxy."

// Herald refuses Remote_User or Remote~User only if it sees the header, and an nginx in front of Herald drops such
// headers. Caddy and Traefik have no pattern that spares Remote-User, so they get a line for each other punctuation
// character that a header's name can have.
#define EACH_SEPARATOR(LINE)                                                                                 \
    LINE("_"), LINE("."), LINE("!"), LINE("#"), LINE("$"), LINE("%"), LINE("&"), LINE("'"), LINE("*"),       \
        LINE("+"), LINE("^"), LINE("`"), LINE("|"), LINE("~")
#define CADDY_REMOVES(separator) "\trequest_header -Remote" separator "*"
#define TRAEFIK_REMOVES(separator)                                                                           \
    "          Remote" separator "User: \"\", Remote" separator "Name: \"\", Remote" separator               \
    "Email: \"\", Remote" separator "Groups: \"\","

// NOLINTBEGIN(bugprone-suspicious-missing-comma): a mark is concatenated with its line.
static const char *const nginx[] = {
    INTRODUCTION,
    "# Save this as /etc/nginx/conf.d/herald-@app@.conf, and reload nginx.",
    "",
    "upstream herald_@app@ {",
    "    # To use a local port or the nodes of a cluster instead, write one line for each, such as",
    "    # `server 127.0.0.1:3781 max_fails=0;`, and ask Herald below with this line (https if they use "
    "TLS):",
    "    # `proxy_pass http://herald_@app@/forward/@app@/auth-request;`",
    // A node without quorum refuses a sign-in with 503. nginx would then stop asking it about valid cookies.
    "    server @herald.host@:@herald.port@ max_fails=0;",
    "    keepalive 16;",
    "    keepalive_timeout 30s;",
    "}",
    "",
    "server {",
    "    listen @site.port@@site.listen@;",
    "    listen [::]:@site.port@@site.listen@;",
    "    server_name @site.host@;",
    IF_SITE_TLS
    "    ssl_certificate /etc/letsencrypt/live/@site.name@/fullchain.pem; # CHANGE: the certificate",
    IF_SITE_TLS "    ssl_certificate_key /etc/letsencrypt/live/@site.name@/privkey.pem; # CHANGE: its key",
    "",
    "    # These lines protect every location of the site.",
    "    auth_request /.herald/check;",
    "    auth_request_set $herald_user $upstream_http_remote_user;",
    "    auth_request_set $herald_name $upstream_http_remote_name;",
    "    auth_request_set $herald_email $upstream_http_remote_email;",
    "    auth_request_set $herald_groups $upstream_http_remote_groups;",
    "    auth_request_set $herald_location $upstream_http_location;",
    "    auth_request_set $herald_cookie $upstream_http_set_cookie;",
    "    error_page 401 = @herald_sign_in;",
    "    error_page 403 = @herald_denied;",
    "",
    "    # A client must not tell the backend to drop Remote-User or the other headers.",
    "    if ($http_connection ~* remote) {",
    "        return 403;",
    "    }",
    "",
    "    # A location that has a proxy_set_header of its own inherits none of these.",
    "    proxy_set_header Remote-User $herald_user;",
    "    proxy_set_header Remote-Name $herald_name;",
    "    proxy_set_header Remote-Email $herald_email;",
    "    proxy_set_header Remote-Groups $herald_groups;",
    "    proxy_set_header Remote_User \"\";",
    "    proxy_set_header Remote_Name \"\";",
    "    proxy_set_header Remote_Email \"\";",
    "    proxy_set_header Remote_Groups \"\";",
    // The client's Host could name another site of the same backend, if the request line has an absolute URL.
    "    proxy_set_header Host @site.authority@;",
    "    proxy_set_header X-Forwarded-Host @site.authority@;",
    "    proxy_set_header X-Forwarded-Proto $scheme;",
    "    proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;",
    "    proxy_set_header Upgrade $http_upgrade;",
    "    proxy_set_header Connection $http_connection;",
    "    proxy_http_version 1.1;",
    "    proxy_read_timeout 10m;",
    "",
    "    # The backend limits the size of uploads.",
    "    client_max_body_size 0;",
    "    proxy_request_buffering off;",
    "",
    "    location / {",
    "        proxy_pass http://127.0.0.1:8080; # CHANGE: the backend",
    "    }",
    "",
    "    location = /.herald/check {",
    "        internal;",
    "        proxy_pass @herald.scheme@://herald_@app@@herald.path@/forward/@app@/auth-request;",
    "        proxy_set_header Host @herald.authority@;",
    "        proxy_set_header X-Forwarded-Method $request_method;",
    "        proxy_set_header X-Forwarded-Uri $request_uri;",
    "        proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;",
    "        proxy_set_header Connection \"\";",
    "        proxy_set_header Content-Length \"\";",
    "        proxy_pass_request_body off;",
    "        proxy_buffer_size 128k; # for users with many groups",
    "        proxy_buffers 4 128k;",
    "        proxy_connect_timeout 3s;",
    "        proxy_read_timeout 15s;",
    "        proxy_next_upstream error timeout http_503;",
    IF_HERALD_TLS "        proxy_ssl_name @herald.name@;",
    IF_HERALD_TLS "        proxy_ssl_server_name on;",
    IF_HERALD_TLS "        proxy_ssl_protocols TLSv1.2 TLSv1.3;",
    IF_HERALD_TLS "        proxy_ssl_verify on;",
    IF_HERALD_TLS "        proxy_ssl_verify_depth 4;",
    IF_HERALD_TLS "        proxy_ssl_trusted_certificate /etc/ssl/certs/ca-certificates.crt; "
                  "# CHANGE: if your CAs are not in Debian's file",
    "    }",
    "",
    "    # auth_request cannot pass a redirect on, so Herald sends it as 401.",
    "    location @herald_sign_in {",
    "        add_header Set-Cookie $herald_cookie always;",
    "        add_header Cache-Control no-store always;",
    "        if ($herald_location) {",
    "            return 303 $herald_location;",
    "        }",
    "        return 401;",
    "    }",
    "",
    "    location @herald_denied {",
    "        types {}",
    "        default_type text/html;",
    "        add_header Cache-Control no-store always;",
    "        return 403 '<!doctype html><html lang=\"en\"><meta name=\"viewport\" "
    "content=\"width=device-width\">",
    "            <style>" FORWARD_PAGE_STYLE "</style>",
    "            <title>Access denied</title><main><h1>Access denied</h1>",
    "            <p>This request is not allowed, or your sign-in could not be completed.",
    "            If this happens again, ask an admin.",
    "            <p><a href=\"/\">Try again</a>",
    // The site's own address for signing out would be refused like the request that has led here.
    "            <p><a href=\"@herald.origin@@herald.path@/oauth/logout\">Sign out</a></main>';",
    "    }",
    "}",
    NULL,
};

// Caddy sorts a site's directives. It runs forward_auth and request_header before every handle and route block that
// the admin adds, but respond after them, so respond cannot guard the site.
static const char *const caddy[] = {
    INTRODUCTION,
    "# Add this to /etc/caddy/Caddyfile, and reload Caddy.",
    "",
    "@site.origin@ {",
    "\t# These lines protect every path of the site. Do not move them into a handle or route block.",
    "\t# To use a local port or the nodes of a cluster instead, list them, and write `uri /forward/@app@?`:",
    "\t# `forward_auth 127.0.0.1:3781 {` or `forward_auth https://node1:3781 https://node2:3781 {`",
    "\tforward_auth @herald.origin@ {",
    // The question mark keeps Caddy from appending the visitor's query string.
    "\t\turi @herald.path@/forward/@app@?",
    "\t\theader_up Host @herald.authority@",
    "\t\tcopy_headers Remote-User Remote-Name Remote-Email Remote-Groups",
    "\t\tlb_policy round_robin",
    "\t\tlb_try_duration 5s",
    "\t\ttransport http {",
    "\t\t\tkeepalive 30s",
    "\t\t\tresponse_header_timeout 15s",
    "\t\t}",
    "\t}",
    "\t# A client must not tell Caddy to drop Remote-User or the other headers.",
    "\t@drops_identity header_regexp Connection (?i)remote",
    "\trequest_header @drops_identity -Connection",
    "\t# Some backends cannot tell these headers from Remote-User and the others.",
    EACH_SEPARATOR(CADDY_REMOVES),
    "\treverse_proxy 127.0.0.1:8080 # CHANGE: the backend",
    "}",
    NULL,
};

static const char *const traefik[] = {
    INTRODUCTION,
    "# Save this as herald-@app@.yml in the directory of Traefik's file provider.",
    "",
    "http:",
    "  routers:",
    "    herald-site-@app@:",
    "      rule: Host(`@site.name@`)",
    "      # The priority keeps other routers for this host from taking requests without a sign-in.",
    "      # To add a router for a path, give it the middlewares below and a higher priority.",
    "      priority: 10000",
    "      entryPoints: [@site.entry_point@] # CHANGE: your entry point for port @site.port@",
    IF_SITE_TLS "      tls: {} # CHANGE: add your certResolver, unless the entry point has one",
    "      middlewares: [herald-check-@app@, herald-clean-@app@]",
    "      service: herald-site-@app@",
    "  services:",
    "    herald-site-@app@:",
    "      loadBalancer:",
    "        servers:",
    "          - url: http://127.0.0.1:8080 # CHANGE: the backend",
    "  middlewares:",
    "    herald-check-@app@:",
    "      forwardAuth:",
    "        # If Herald itself is behind Traefik, name Herald's own port instead, because Traefik removes",
    "        # X-Forwarded-Uri from the requests that it receives: http://127.0.0.1:3781/forward/@app@",
    "        # Traefik takes only one address, so the nodes of a cluster need a load balancer.",
    "        address: \"@herald.origin@@herald.path@/forward/@app@\"",
    "        trustForwardHeader: false",
    "        authResponseHeaders: [Remote-User, Remote-Name, Remote-Email, Remote-Groups]",
    "    # Some backends cannot tell these headers from Remote-User and the others.",
    "    herald-clean-@app@:",
    "      headers:",
    "        customRequestHeaders: {",
    EACH_SEPARATOR(TRAEFIK_REMOVES),
    "          }",
    NULL,
};
// NOLINTEND(bugprone-suspicious-missing-comma)

static const struct {
    const char *name;
    const char *const *lines;
} templates[] = {{"nginx", nginx}, {"caddy", caddy}, {"traefik", traefik}};

// The parts of https://[2001:db8::1]:8443/herald. They point into the URL or are constants.
struct url {
    bool tls;
    struct str scheme;    // https
    struct str origin;    // https://[2001:db8::1]:8443
    struct str authority; // [2001:db8::1]:8443
    struct str host;      // [2001:db8::1]
    struct str name;      // 2001:db8::1
    struct str port;      // 8443, or the scheme's default
    struct str path;      // /herald
};

// Returns false if the URL has a character that could have a meaning in one of the configurations.
static bool split_url(const char *text, struct url *url) {
    static const char safe[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~:/[]";
    const char *separator = strstr(text, "://"), *path = address_url_path(text);
    if (separator == NULL || text[strspn(text, safe)] != '\0') return false;
    url->scheme = (struct str){text, (size_t)(separator - text)};
    url->tls = str_equal_text(url->scheme, "https");
    url->origin = (struct str){text, (size_t)(path - text)};
    url->authority = (struct str){separator + 3, (size_t)(path - separator - 3)};
    url->path = str_of(path);
    address_cut(url->authority, &url->host, &url->port);
    if (url->port.len == 0) url->port = url->tls ? STR("443") : STR("80");
    bool has_brackets = url->host.len > 2 && url->host.ptr[0] == '[';
    url->name = has_brackets ? (struct str){url->host.ptr + 1, url->host.len - 2} : url->host;
    return true;
}

struct variable {
    const char *name;
    struct str value;
};

// `variables` ends with an entry without a name. Any other `@` is text, as in nginx's named locations.
static int append_line(struct buf *out, const char *line, const struct variable *variables) {
    int status = 0;
    while (*line != '\0') {
        const struct variable *found = variables;
        while (found->name != NULL && strncmp(line, found->name, strlen(found->name)) != 0) found++;
        size_t len = found->name != NULL ? strlen(found->name) : 1 + strcspn(line + 1, "@");
        status |= buf_append_str(out, found->name != NULL ? found->value : (struct str){line, len});
        line += len;
    }
    return status | buf_append_text(out, "\n");
}

static int append_template(struct buf *out, const char *const *lines, const char *app, const struct url *site,
                           const struct url *herald) {
    const struct variable variables[] = {
        {"@app@", str_of(app)},
        {"@site.origin@", site->origin},
        {"@site.authority@", site->authority},
        {"@site.host@", site->host},
        {"@site.name@", site->name},
        {"@site.port@", site->port},
        {"@site.listen@", site->tls ? STR(" ssl http2") : STR("")},
        {"@site.entry_point@", site->tls ? STR("websecure") : STR("web")},
        {"@herald.scheme@", herald->scheme},
        {"@herald.origin@", herald->origin},
        {"@herald.authority@", herald->authority},
        {"@herald.host@", herald->host},
        {"@herald.name@", herald->name},
        {"@herald.port@", herald->port},
        {"@herald.path@", herald->path},
        {NULL},
    };
    int status = 0;
    for (; *lines != NULL; lines++) {
        bool needs_site_tls = **lines == *IF_SITE_TLS, needs_herald_tls = **lines == *IF_HERALD_TLS;
        if ((needs_site_tls && !site->tls) || (needs_herald_tls && !herald->tls)) continue;
        status |= append_line(out, *lines + (needs_site_tls || needs_herald_tls), variables);
    }
    return status;
}

static bool refuse(struct app_refusal *refusal, enum problem problem, const char *detail) {
    *refusal = (struct app_refusal){.problem = problem};
    str_copy(str_of(detail), refusal->detail, sizeof refusal->detail);
    return false;
}

bool proxy_config_write(struct buf *out, struct str proxy, const struct app_server *server,
                        const struct app *app, struct app_refusal *refusal) {
    const struct http_settings *settings = server->settings;
    const char *const *lines = NULL;
    struct url site, herald;
    for (size_t i = 0; i < sizeof templates / sizeof *templates; i++)
        if (str_equal_text(proxy, templates[i].name)) lines = templates[i].lines;
    if (lines == NULL) return refuse(refusal, PROBLEM_NO_ROUTE, "the proxy must be nginx, caddy or traefik");
    if (app->settings.forward[0] == '\0')
        return refuse(refusal, PROBLEM_NO_ROUTE,
                      "this application protects no site; set its origin with herald app modify NAME "
                      "--forward URL");
    if (!split_url(app->settings.forward, &site))
        return refuse(refusal, PROBLEM_NO_ROUTE,
                      "the site's host name has characters that a proxy does not accept; correct --forward");
    if ((settings->address[0] == '\0' && !address_is_loopback(&settings->listen)) ||
        !split_url(server->issuer, &herald))
        return refuse(refusal, PROBLEM_NO_ROUTE,
                      "the proxy needs this server's public URL; set the option address, such as "
                      "https://id.example.org");
    size_t start = out->len;
    if (append_template(out, lines, app->name, &site, &herald) == 0) return true;
    buf_truncate(out, start);
    return refuse(refusal, PROBLEM_BUSY, "the server is out of memory; try again later");
}
