// What each part is told: the configuration with every 0 decided by what this machine has.

#include "daemon/option.h"
#include "daemon/privacy.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <string.h>
#include <sys/resource.h>

#define DESCRIPTORS_KEPT 64 // for the database, the loops, files read again
#define WORKER_KEPT      4  // more for each worker: its reader of the database
#define CONNECTIONS_MOST 10000000u

void machine_prepare(struct machine *machine) {
    struct rlimit files = {0};
    cpu_set_t cores;
    *machine = (struct machine){.cores = 1, .descriptors = 1024};
    if (sched_getaffinity(0, sizeof cores, &cores) == 0) machine->cores = (unsigned)CPU_COUNT(&cores);
    if (getrlimit(RLIMIT_NOFILE, &files) != 0) return;
    machine->descriptors = files.rlim_cur;
    files.rlim_cur = files.rlim_max;
    if (setrlimit(RLIMIT_NOFILE, &files) == 0) machine->descriptors = files.rlim_max;
}

static unsigned between(uint64_t value, unsigned least, unsigned most) {
    return value < least ? least : value > most ? most : (unsigned)value;
}

// Listening everywhere, others must be told somewhere: the first address of a network interface that is up.
static void first_address(int family, char host[ADDRESS_HOST_MAX + 1]) {
    struct ifaddrs *all = NULL;
    if (getifaddrs(&all) != 0) return;
    for (struct ifaddrs *each = all; each && !host[0]; each = each->ifa_next) {
        struct address address = {0};
        char text[ADDRESS_TEXT_SIZE];
        if (!each->ifa_addr || !(each->ifa_flags & IFF_UP) || each->ifa_flags & IFF_LOOPBACK) continue;
        if (each->ifa_addr->sa_family != family) continue;
        address.len = family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
        memcpy(&address.storage, each->ifa_addr, address.len);
        address_format_host(&address, text);
        if (!strchr(text, '%')) str_copy(str_of(text), host, ADDRESS_HOST_MAX + 1); // link-local is of no use
    }
    freeifaddrs(all);
}

static void decide_advertise(const struct config *config, struct stream_settings *settings) {
    if (settings->advertise[0] || !address_is_wildcard(&settings->listen)) return;
    first_address(AF_INET, settings->advertise);
    if (!settings->advertise[0]) first_address(AF_INET6, settings->advertise);
    if (!settings->advertise[0])
        str_copy(str_of(config->name), settings->advertise, sizeof settings->advertise);
}

static void decide_http(const struct config *config, struct settings *settings) {
    const struct stream_settings *stream = &settings->stream;
    struct http_settings *http = &settings->http;
    *http = config->http;
    http->drain_ms = stream->drain_ms;
    http->plaintext = stream->plaintext;
    http->proxy_from = stream->proxy_from;
    settings->visitors.exempt = http->forwarded_from;
    for (size_t len = strlen(http->address); len > 0 && http->address[len - 1] == '/';)
        http->address[--len] = '\0';
    http->max_message = stream->max_message;
    http->stream_registration = stream->registration == STREAM_REGISTRATION_OPEN;
    http->anonymous = stream->anonymous == ANONYMOUS_ACCEPT;
    str_copy(str_of(config->name), http->name, sizeof http->name);
    http->counts_registrations = settings->desk.registers_per_minute > 0;
    http->resets_per_client = settings->desk.registers_per_minute;
    http->tls_self_signed = config->tls == CONFIG_TLS_AUTO;
    http->password_min = settings->desk.password_min;
    uint16_t port = address_port(&stream->listen);
    settings->serves_http = http->listen.len > 0 ||
                            (!address_is_off(&config->http.listen) && port < UINT16_MAX &&
                             address_parse("127.0.0.1", port > 0 ? (uint16_t)(port + 1) : 0, &http->listen));
}

static void decide_ldap(const struct config *config, struct settings *settings) {
    settings->ldap = config->ldap;
    str_copy(str_of(config->ldap.base), settings->http.ldap_base, sizeof settings->http.ldap_base);
    settings->ldap.plaintext = settings->stream.plaintext;
    settings->ldap.proxy_from = settings->stream.proxy_from;
    settings->ldap.log_searches = config->log_level == LOG_DEBUG;
    settings->ldap.request_timeout_ms = settings->stream.first_message_timeout_ms;
}

int config_settings(const struct config *config, const struct machine *machine, struct settings *settings,
                    struct complaints *complaints) {
    uint64_t descriptors = machine->descriptors;
    *settings = (struct settings){.workers = config->workers,
                                  .visitors = config->visitors,
                                  .desk = config->desk,
                                  .stream = config->stream};
    struct stream_settings *stream = &settings->stream;
    stream->plaintext = config->plaintext == PLAINTEXT_YES;
    stream->private_directory = config->http.directory == DIRECTORY_ADMIN;
    decide_advertise(config, stream);
    if (settings->workers == 0) settings->workers = between(machine->cores - 1, 1, 256);
    if (settings->desk.hash_threads == 0) settings->desk.hash_threads = between(machine->cores / 2, 1, 256);
    if (stream->reel_segment_size == 0) {
        size_t room = stream->max_message + (64u << 10);
        stream->reel_segment_size = room > 1u << 20 ? room : 1u << 20;
    }
    decide_http(config, settings);
    decide_ldap(config, settings);
    privacy_decide(config, settings);
    unsigned readers =
        settings->ldap.listen.len > 0 ? 2 : 1; // LDAP has its own database reader on each worker.
    uint64_t kept = DESCRIPTORS_KEPT + (uint64_t)settings->workers * readers * WORKER_KEPT;
    uint64_t free = descriptors > kept ? descriptors - kept : 1;
    if (settings->visitors.most == 0) {
        settings->visitors.most = between(free, 1, CONNECTIONS_MOST);
    } else if (settings->visitors.most > free) {
        char place[OPTION_PLACE_SIZE];
        option_place(config, OPTION_max_connections, place);
        complain(complaints, place,
                 "max_connections = %u needs more open files than the limit of %llu allows; expected at most "
                 "%llu (%llu are reserved for the server), or a higher limit (ulimit -Hn, LimitNOFILE=)",
                 settings->visitors.most, (unsigned long long)descriptors, (unsigned long long)free,
                 (unsigned long long)kept);
        return -1;
    }
    return 0;
}
