// Builds the effective configuration from flags, the environment and the file, and validates it.
//
//   argv ──► flags.c ──┐
//                      ├──► struct config ──► checks across options ──► settings.c ──► struct settings
//   herald.conf ► file.c ┘      ▲
//                               └── defaults: config.c; the secret: file.c
//
// The environment (flags.c) overrides the file, and flags override both. A reload on SIGHUP follows the same
// steps, but keeps the values that flags and the environment set at startup.
#include "daemon/config.h"

#include "base/link_key.h"
#include "base/secret.h"
#include "daemon/parts.h"
#include "daemon/privacy.h"
#include "net/smtp.h"
#include "net/tls_certificate.h"
#include "store/backup/backup_files.h"
#include "wire/activity.h"
#include "wire/message.h"
#include "wire/mime.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

// --- checks across options ------------------------------------------------------------------------------

// Applies the compatibility flags (-lp, -lh, -rp, -rh), which override the host or port of `listen` and
// `connect`.
static void lay_course(struct config *config, struct complaints *complaints) {
    struct config_course *course = &config->course;
    struct address *listen = &config->stream.listen;
    char host[ADDRESS_TEXT_SIZE];
    uint16_t port = course->listen_port >= 0 ? (uint16_t)course->listen_port : address_port(listen);
    address_format_host(listen, host);
    bool known = address_parse(host, port, listen);
    assert(known);
    if (course->listen_host[0]) {
        bool local = strcmp(course->listen_host, "localhost") == 0;
        bool numeric = address_parse(local ? "127.0.0.1" : course->listen_host, port, listen);
        if (config->origin[OPTION_advertise].kind != ORIGIN_FLAG && !(numeric && address_is_wildcard(listen)))
            config_set(config, OPTION_advertise, str_of(course->listen_host),
                       (struct config_origin){.kind = ORIGIN_FLAG}, "-lh", complaints);
    }
    if (course->connect_port < 0 && !course->connect_host[0]) return;
    if (config->origin[OPTION_connect].kind == ORIGIN_FLAG) {
        complain(complaints, "--connect", "give either --connect or -rh and -rp, not both");
        return;
    }
    struct settings_target *target = &config->stream.tree.connect[0];
    str_copy(str_of(course->connect_host[0] ? course->connect_host : "localhost"), target->host,
             sizeof target->host);
    target->port = course->connect_port >= 0 ? (uint16_t)course->connect_port : 3780;
    // A container or a file may set `plaintext` for a proxy, so only the flag counts.
    target->plaintext =
        config->plaintext == PLAINTEXT_YES && config->origin[OPTION_plaintext].kind == ORIGIN_FLAG;
    config->stream.tree.connect_count = 1;
}

// Sets the defaults of a cluster node with a non-loopback address: it serves clients on that address, with
// TLS.
static void lay_cluster(struct config *config, struct complaints *complaints) {
    struct address address;
    char host[ADDRESS_HOST_MAX + 1], text[ADDRESS_HOST_MAX + 16];
    uint16_t port = 0;
    char place[OPTION_PLACE_SIZE];
    const char *own = config->cluster.address[0] ? config->cluster.address : config->cluster.detected;
    if (!own[0]) return;
    (void)snprintf(text, sizeof text, strchr(own, ':') ? "%s" : "%s:1", own);
    if (!address_split(str_of(text), host, &port) || !address_behind(host, port, &address) ||
        (address_parse(host, port, &address) && address_is_wildcard(&address))) {
        option_place(config, OPTION_cluster, place);
        complain(complaints, place,
                 "expected HOST[:PORT], a name or address at which the other nodes can reach this node");
        return;
    }
    if (address_is_loopback(&address)) return;
    if (config->origin[OPTION_listen].kind == ORIGIN_DEFAULT)
        (void)address_behind(host, 3780, &config->stream.listen);
    if (config->origin[OPTION_http].kind == ORIGIN_DEFAULT)
        (void)address_behind(host, 3781, &config->http.listen);
    if (config->origin[OPTION_tls].kind == ORIGIN_DEFAULT && config->plaintext == PLAINTEXT_NO)
        config->tls = CONFIG_TLS_AUTO;
}

// Chooses between the options `secret` and `secret_file`. The higher-priority source (flags, then
// environment, then file) wins, and setting both in one source is an error.
static void resolve_secret(struct config *config, struct complaints *complaints) {
    struct config_origin *plain = &config->origin[OPTION_secret], *file = &config->origin[OPTION_secret_file];
    char place[OPTION_PLACE_SIZE];
    struct err err = {0};
    if (plain->kind != ORIGIN_DEFAULT && plain->kind == file->kind && config->secret_file[0]) {
        option_place(config, OPTION_secret_file, place);
        complain(complaints, place, "give either secret or secret_file, not both");
        return;
    }
    if (plain->kind > file->kind) {
        config->secret_file[0] = '\0';
        *file = (struct config_origin){.kind = ORIGIN_DEFAULT};
    }
    if (!config->secret_file[0]) return;
    option_place(config, OPTION_secret_file, place);
    if (secret_file_read(config, &err) != 0) complain(complaints, place, "%s", err.text);
    *plain = (struct config_origin){.kind = ORIGIN_DEFAULT};
}

// Rejects a non-loopback listener without TLS unless `plaintext` is set, because it would expose passwords.
static void check_exposed(const struct config *config, enum option_id id, const struct address *listen,
                          struct complaints *complaints) {
    char place[OPTION_PLACE_SIZE], text[ADDRESS_TEXT_SIZE];
    if (config->tls != CONFIG_TLS_OFF || config->plaintext == PLAINTEXT_YES || address_is_loopback(listen))
        return;
    bool course = id == OPTION_listen && config->course.listen_host[0];
    option_place(config, id, place);
    address_format(listen, text);
    complain(complaints, course ? "-lh" : place,
             "other machines can reach %s, so passwords would be sent in the clear: use --tls auto, or --tls "
             "file with --tls-certificate and --tls-key, or --plaintext if you trust the network",
             text);
}

static bool addresses_overlap(const struct address *a, const struct address *b) {
    if (address_port(a) == 0 || address_port(a) != address_port(b) || a->len != b->len) return false;
    return address_is_wildcard(a) || address_is_wildcard(b) || memcmp(&a->storage, &b->storage, a->len) == 0;
}

// A second `listen` line adds an address and does not replace the first. The start would blame another program.
static void check_listen(const struct config *config, struct complaints *complaints) {
    char place[OPTION_PLACE_SIZE], first[ADDRESS_TEXT_SIZE], second[ADDRESS_TEXT_SIZE];
    option_place(config, OPTION_listen, place);
    for (size_t i = 0; i < config->stream.listen_count; i++) {
        check_exposed(config, OPTION_listen, config_listen(config, i), complaints);
        for (size_t k = 0; k < i; k++) {
            if (!addresses_overlap(config_listen(config, k), config_listen(config, i))) continue;
            address_format(config_listen(config, k), first);
            address_format(config_listen(config, i), second);
            complain(complaints, place, "listen has both %s and %s, which overlap; remove one of them", first,
                     second);
            break;
        }
    }
}

static void check_origins(const struct config *config, struct complaints *complaints) {
    const char *origins = config->http.allow_origin;
    char place[OPTION_PLACE_SIZE];
    if (!origins[0] || cors_valid(str_of(origins))) return;
    option_place(config, OPTION_allow_origin, place);
    complain(complaints, place,
             "allow_origin contains an invalid origin; expected *, or scheme, host and port as browsers "
             "send them, "
             "such as https://app.example.org, separated by commas");
}

static void check_push_origins(const struct config *config, struct complaints *complaints) {
    char place[OPTION_PLACE_SIZE];
    if (push_origins_are_valid(config->http.push_origins)) return;
    option_place(config, OPTION_push_origins, place);
    complain(complaints, place,
             "push_origins contains an invalid origin; expected scheme, lowercase host and optional port, "
             "such as "
             "https://*.push.example.org, separated by commas");
}

static void check_ldap(const struct config *config, struct complaints *complaints) {
    char place[OPTION_PLACE_SIZE];
    struct dn_base base;
    if (config->ldap.listen.len > 0) check_exposed(config, OPTION_ldap, &config->ldap.listen, complaints);
    if (dn_base_init(&base, config->ldap.base)) {
        dn_base_fini(&base);
        return;
    }
    option_place(config, OPTION_ldap_base, place);
    complain(complaints, place,
             "ldap_base = %s is not a valid base DN; expected a DN that starts with dc=, o= or ou=, such as "
             "dc=example,dc=org",
             config->ldap.base);
}

static void check_address(const struct config *config, struct complaints *complaints) {
    const char *address = config->http.address;
    char place[OPTION_PLACE_SIZE];
    bool web = strncmp(address, "http://", 7) == 0 || strncmp(address, "https://", 8) == 0;
    const char *path = address_url_path(address);
    struct str origin = {address, (size_t)(path - address)};
    if (!address[0] || (web && !strchr(address, ',') && cors_valid(origin) && address_is_base_path(path)))
        return;
    option_place(config, OPTION_address, place);
    complain(complaints, place,
             "address = %s is not a valid base URL; expected https:// or http://, a host, an optional port, "
             "and an optional path of letters, digits and -._~, such as https://example.org/herald",
             address);
}

// Validates the mail options, and reads the SMTP password.
static void resolve_mail(struct config *config, struct complaints *complaints) {
    const struct smtp_settings *smtp = &config->smtp;
    char place[OPTION_PLACE_SIZE];
    struct err err;
    bool has_user;
    if (!smtp->url[0]) return;
    str_copy(str_of(config->http.address), config->smtp.site, sizeof config->smtp.site);
    option_place(config, OPTION_smtp, place);
    if (smtp_check_url(smtp->url, &has_user, &err) != 0)
        complain(complaints, place, "%s", err.text);
    else if (has_user != (config->smtp_password_file[0] != '\0'))
        complain(complaints, place,
                 has_user ? "smtp names a user, so it needs smtp_password_file"
                          : "smtp_password_file needs a user in smtp, as in smtps://USER@HOST");
    if (smtp->from[0]) option_place(config, OPTION_mail_from, place);
    if (!mime_address_is_safe(smtp->from))
        complain(complaints, place, "smtp needs mail_from, a plain address such as herald@example.org");
    option_place(config, OPTION_smtp_password_file, place);
    if (config->smtp_password_file[0] && password_file_read(config->smtp_password_file, config->smtp.password,
                                                            sizeof smtp->password, &err) != 0)
        complain(complaints, place, "%s", err.text);
    option_place(config, OPTION_smtp_ca, place);
    if (smtp->ca[0] && access(smtp->ca, R_OK) != 0)
        complain(complaints, place, "cannot read %s; check its path and permissions", smtp->ca);
    if (!config->http.address[0])
        buf_printf(
            &complaints->warnings,
            "smtp is set but address is not, so links in e-mails name the HTTP listener; set address\n");
    if (config->http.web == WEB_NO)
        buf_printf(&complaints->warnings, "links in e-mails open the web UI, which is off; set web = yes\n");
}

static void complain_at(const struct config *config, enum option_id id, const char *fault,
                        struct complaints *complaints) {
    char place[OPTION_PLACE_SIZE];
    option_place(config, id, place);
    if (fault) complain(complaints, place, "%s", fault);
}

static void check_without_provider(const struct config *config, struct complaints *complaints) {
    char place[OPTION_PLACE_SIZE];
    struct config defaults;
    config_defaults(&defaults);
    for (unsigned i = 0; i < OPTION_COUNT; i++) {
        enum option_id id = (enum option_id)i;
        const char *key = option_of(id)->key;
        if (!str_starts_with(str_of(key), "provider_") || option_same(config, &defaults, id)) continue;
        option_place(config, id, place);
        complain(complaints, place, "%s requires provider: set that too, or remove this option", key);
    }
}

// Validates the options of the upstream provider, and reads the client secret.
static void resolve_provider(struct config *config, struct complaints *complaints) {
    const struct upstream_options *provider = &config->provider;
    const struct {
        const char *value, *fault;
    } needed[] = {
        {provider->client_id,
         "provider needs provider_client_id, which the provider shows for this application"},
        {config->provider_secret_file, "provider needs provider_secret_file, a file with the client secret"},
        {provider->require, "provider needs provider_require, such as hd=example.org or groups=staff"},
        {config->http.address,
         "provider needs address, because the provider returns users to ADDRESS/signin"},
    };
    struct err err;
    if (!provider->issuer[0]) {
        check_without_provider(config, complaints);
        return;
    }
    complain_at(config, OPTION_provider, upstream_check_issuer(provider), complaints);
    for (size_t i = 0; i < sizeof needed / sizeof *needed; i++)
        if (!needed[i].value[0]) complain_at(config, OPTION_provider, needed[i].fault, complaints);
    if (provider->require[0])
        complain_at(config, OPTION_provider_require, upstream_check_require(provider), complaints);
    complain_at(config, OPTION_provider_subject, upstream_check_subject(provider), complaints);
    if (config->provider_secret_file[0] &&
        password_file_read(config->provider_secret_file, config->provider_secret,
                           sizeof config->provider_secret, &err) != 0) {
        char fault[sizeof err.text + 32];
        (void)snprintf(fault, sizeof fault, "provider_secret_file: %s", err.text);
        complain_at(config, OPTION_provider_secret_file, fault, complaints);
    }
    if (config->http.web == WEB_NO)
        complain_at(config, OPTION_web, "provider needs web = yes, because users sign in through the web UI",
                    complaints);
}

static void check_tls(const struct config *config, struct complaints *complaints) {
    const enum option_id ids[] = {OPTION_tls_certificate, OPTION_tls_key};
    const char *const paths[] = {config->tls_certificate, config->tls_key};
    char place[OPTION_PLACE_SIZE];
    struct err err;
    for (unsigned i = 0; i < 2; i++) {
        if ((config->tls == CONFIG_TLS_FILE) == (paths[i][0] != '\0')) continue;
        option_place(config, paths[i][0] ? ids[i] : OPTION_tls, place);
        complain(complaints, place,
                 paths[i][0] ? "%s requires tls = file: set that too, or remove this option"
                             : "tls = file needs %s",
                 option_of(ids[i])->key);
    }
    if (config->tls != CONFIG_TLS_FILE || !paths[0][0] || !paths[1][0]) return;
    struct tls_certificate *certificate = tls_certificate_load(paths[0], paths[1], &err);
    option_place(config, OPTION_tls_certificate, place);
    if (!certificate) complain(complaints, place, "%s", err.text);
    tls_certificate_close(certificate);
}

// A host name counts as remote, because this check resolves no names.
static bool needs_encryption(const struct settings_target *target) {
    return !target->plaintext && !address_host_is_loopback(str_of(target->host));
}

static void check_connect(const struct config *config, struct complaints *complaints) {
    const struct tree_settings *tree = &config->stream.tree;
    bool course = config->course.connect_port >= 0 || config->course.connect_host[0];
    char place[OPTION_PLACE_SIZE];
    option_place(config, OPTION_connect, place);
    for (size_t i = 0; i < tree->connect_count && complaints->count == 0; i++) {
        if (!tree->secret[0])
            complain(complaints, course ? "-rh, -rp" : place,
                     "connecting to another server needs the server secret: give --secret-file FILE (or -s "
                     "SECRET) "
                     "with the secret that the parent was configured with or printed at startup");
        else if (needs_encryption(&tree->connect[i]) && !link_key_allows(tree->secret))
            complain(
                complaints, course ? "-rh, -rp" : place,
                "the encrypted link to %s needs a server secret of at least %d characters: give all servers "
                "a longer random secret, or %s if you trust the network",
                tree->connect[i].host, LINK_SECRET_MIN,
                course ? "add --plaintext" : "write " SETTINGS_PLAINTEXT " before the address");
    }
}

static void check_together(const struct config *config, struct complaints *complaints) {
    const struct stream_settings *stream = &config->stream;
    char place[OPTION_PLACE_SIZE];
    struct buf size = {0}, message = {0};
    if (!config->data[0])
        complain(complaints, "data",
                 "no default data directory because neither HOME nor XDG_STATE_HOME is set; use --data DIR");
    if (config->desk.login_delay_max_ms < config->desk.login_delay_ms) {
        option_place(config, OPTION_login_delay_max, place);
        complain(complaints, place, "login_delay_max must be at least login_delay");
    }
    size_t least = stream->max_message + ACTIVITY_FRAME_SLACK;
    if (stream->reel_segment_size != 0 && stream->reel_segment_size < least) {
        option_place(config, OPTION_reel_segment_size, place);
        option_print(config, OPTION_reel_segment_size, &size);
        option_print(config, OPTION_max_message, &message);
        complain(complaints, place,
                 "reel_segment_size (%.*s) must hold the longest message: max_message (%.*s) and %d bytes of "
                 "envelope; expected %zu or more, or a lower max_message",
                 (int)size.len, size.data, (int)message.len, message.data, ACTIVITY_FRAME_SLACK, least);
    }
    check_listen(config, complaints);
    if (config->http.listen.len > 0) check_exposed(config, OPTION_http, &config->http.listen, complaints);
    check_tls(config, complaints);
    check_origins(config, complaints);
    check_push_origins(config, complaints);
    check_address(config, complaints);
    check_ldap(config, complaints);
    check_connect(config, complaints);
    buf_free(&size);
    buf_free(&message);
}

static void warn(const struct config *config, struct complaints *complaints) {
    const struct stream_settings *stream = &config->stream;
    struct address told;
    if (!stream->advertise[0] || stream->advertise_port != 0)
        // An advertised address that includes a port belongs to a proxy or tunnel, which can forward to a
        // loopback listener.
        return;
    for (size_t i = 0; i < stream->listen_count; i++)
        if (!address_is_loopback(config_listen(config, i))) return;
    if (strcmp(stream->advertise, "localhost") == 0) return;
    if (address_parse(stream->advertise, 1, &told) && address_is_loopback(&told)) return;
    buf_printf(&complaints->warnings,
               "advertise is %s, but listen is a loopback address that other machines cannot reach\n",
               stream->advertise);
}

// A server starts without its backup volume, so this is only a warning. A running server checks on the backup
// thread, because a network mount can block.
static void warn_backup_dir(const struct config *config, struct complaints *complaints) {
    const char *directory = config->backup.directory;
    struct stat data, target;
    struct err err;
    char text[BACKUP_REMEDY_SIZE];
    if (config->wish != CONFIG_CHECK || !directory[0]) return;
    if (config->origin[OPTION_backup_dir].kind == ORIGIN_DEFAULT) return; // The server creates it.
    const char *remedy = backup_files_check(directory, config->data, text, &err);
    if (remedy)
        buf_printf(&complaints->warnings, "%s; %s\n", err.text, remedy);
    else if (geteuid() == 0 && stat(config->data, &data) == 0 && stat(directory, &target) == 0 &&
             data.st_uid != 0 && target.st_uid != data.st_uid && (target.st_mode & 022) == 0)
        buf_printf(&complaints->warnings,
                   "the owner of the data directory cannot write to backup_dir; run: chown %u '%s'\n",
                   (unsigned)data.st_uid, directory);
}

static int finish(struct config *config, struct complaints *complaints) {
    lay_course(config, complaints);
    lay_cluster(config, complaints);
    resolve_secret(config, complaints);
    resolve_mail(config, complaints);
    resolve_provider(config, complaints);
    check_together(config, complaints);
    warn(config, complaints);
    warn_backup_dir(config, complaints);
    privacy_check(config, complaints);
    return complaints->count == 0 ? 0 : -1;
}

// --- loading at startup and on reload ------------------------------------------------------------------

int config_load(struct config *config, int argc, char **argv, struct complaints *complaints) {
    config_defaults(config);
    flags_parse(config, argc, argv, complaints);
    if (config->wish == CONFIG_HELP || config->wish == CONFIG_VERSION) return 0;
    environment_parse(config, complaints);
    if (config->file[0]) file_parse(config, config->file, complaints);
    config_default_backups(config, config->data);
    return finish(config, complaints);
}

void config_detect(struct config *config, const char *address, struct complaints *complaints) {
    // Clients stay on loopback if they would otherwise send passwords in the clear, or if a local proxy expects them there.
    bool needs_loopback = config->origin[OPTION_tls].kind != ORIGIN_DEFAULT &&
                          config->tls == CONFIG_TLS_OFF && config->plaintext == PLAINTEXT_NO;
    if (needs_loopback || config_has_local_proxy(config)) return;
    (void)str_copy(str_of(address), config->cluster.detected, sizeof config->cluster.detected);
    lay_cluster(config, complaints);
}

bool config_has_local_proxy(const struct config *config) {
    struct address loopback;
    return address_parse("127.0.0.1", 0, &loopback) && networks_hold(&config->http.forwarded_from, &loopback);
}

int config_reload(const struct config *old, struct config *fresh, struct complaints *complaints) {
    config_defaults(fresh);
    memcpy(fresh->file, old->file, sizeof fresh->file);
    fresh->course = old->course;
    memcpy(fresh->cluster.detected, old->cluster.detected, sizeof fresh->cluster.detected);
    for (unsigned i = 0; i < OPTION_COUNT; i++) {
        if (old->origin[i].kind <= ORIGIN_FILE) continue;
        option_copy(fresh, old, (enum option_id)i);
        fresh->origin[i] = old->origin[i];
    }
    if (fresh->file[0]) file_parse(fresh, fresh->file, complaints);
    // A server without a parent needs no configured secret. It keeps the current one, except that a private server
    // must stop accepting a secret that the admin has removed.
    bool given = fresh->origin[OPTION_secret].kind != ORIGIN_DEFAULT || fresh->secret_file[0];
    if (!given && (old->secret_made || fresh->stream.tree.connect_count == 0)) {
        option_copy(fresh, old, OPTION_secret);
        if (!old->secret_made && old->stream.tree.secret[0] && old->open == OPEN_NO)
            secret_token(fresh->stream.tree.secret);
        fresh->secret_made = true;
    }
    config_default_backups(fresh, old->data); // Another data directory needs a restart.
    return finish(fresh, complaints);
}
