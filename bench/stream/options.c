// What the load program is asked to do: the command line.
#include "options.h"

#include "shared/argument.h"

#include <getopt.h>
#include <stdio.h>
#include <string.h>

#define LOGINS_AT_A_TIME 64

static const char help[] =
    "load: generates publish/subscribe load on heraldd or another broker, and verifies every delivery.\n"
    "It connects only to loopback addresses. Defaults are in parentheses.\n\n"
    "usage: load --servers HOST:PORT[,HOST:PORT...] --clients N [OPTION...]\n\n"
    "  --servers LIST     servers to connect to; a client follows up to 5 redirects\n"
    "  --dialect NAME     protocol: seed004 (heraldd), cursors (heraldd with resume cursors), rooms\n"
    "                     (heraldd with rooms), nats, redis, or bare (bench/limit) (seed004);\n"
    "                     with stored (heraldd) and jetstream, publishers await acknowledgements;\n"
    "                     seed004-web uses WebSocket; sse publishes over WebSocket\n"
    "                     to SSE subscribers; post publishes over HTTP to WebSocket subscribers\n"
    "  --tls              use TLS 1.3 with AES-128-GCM; the certificate is not verified\n"
    "  --header TEXT      for post: the header with the credentials, such as 'Cookie: NAME=VALUE'\n"
    "  --clients N        number of connections; each subscribes to all messages (100)\n"
    "  --publishers P     number of clients that also publish (1)\n"
    "  --rooms R          client i publishes and subscribes only in room i % R; the rooms are the\n"
    "                     groups or subjects r0000, r0001...; for rooms, nats, stored and jetstream\n"
    "  --rate R           total messages per second; 0 publishes as fast as possible (0)\n"
    "  --window W         with --rate 0, the maximum number of messages in flight (256)\n"
    "  --size BYTES       size of each message (300)\n"
    "  --wire BYTES       instead of --size: size of each delivery, including protocol overhead\n"
    "  --stuck N          the last N clients never read, and do not count as subscribers (0)\n"
    "  --pace N           number of concurrent logins (64; with --storm, all)\n"
    "  --begin N          spread the clients over the first N servers (all; with --storm, 1)\n"
    "  --seconds S        how long to measure (5)\n"
    "  --warmup S         warm-up time, in which deliveries are verified but not measured (1)\n"
    "  --deadline S       timeout for logins and for the last deliveries (10)\n"
    "  --pid PID,...      server processes whose CPU time and memory are reported\n"
    "  --login FILE       file with one USERNAME PASSWORD line per user (log in anonymously)\n"
    "  --storm            connect all clients at once, and report the time and the redirects\n"
    "  --json             print the report as one JSON object\n"
    "  --progress         print progress to stderr every second\n\n"
    "Exit status: 0 on success; 1 if a delivery was lost, duplicated, reordered or in the wrong room,\n"
    "or if a connection failed; 2 for invalid usage.\n";

enum {
    SERVERS = 1,
    DIALECT,
    CLIENTS,
    PUBLISHERS,
    ROOMS,
    RATE,
    WINDOW,
    SIZE,
    WIRE,
    STUCK_CLIENTS,
    PACE,
    BEGIN,
    SECONDS,
    WARMUP,
    DEADLINE,
    PIDS,
    LOGIN,
    HEADER,
    HELP
};

static int take_servers(struct options *options, char *text, struct err *err) {
    for (char *one = strtok(text, ","); one != NULL; one = strtok(NULL, ",")) {
        if (options->server_count == OPTIONS_MAX_SERVERS) return argument_wrong(err, "servers", "at most 16");
        options->servers[options->server_count++] = one;
    }
    return 0;
}

static int take(struct options *options, int option, const char *name, char *value, struct err *err) {
    uint32_t size = 0;
    switch (option) {
    case SERVERS: return take_servers(options, value, err);
    case CLIENTS: return argument_count(name, value, 1, 1000000, &options->clients, err);
    case PUBLISHERS: return argument_count(name, value, 1, 1000000, &options->publishers, err);
    case ROOMS: return argument_count(name, value, 1, 1000000, &options->rooms, err);
    case RATE: return argument_number(name, value, &options->rate, err);
    case WINDOW: return argument_count(name, value, 1, 1000000, &options->window, err);
    case PACE: return argument_count(name, value, 1, 1000000, &options->pace, err);
    case BEGIN: return argument_count(name, value, 1, OPTIONS_MAX_SERVERS, &options->begin, err);
    case SIZE:
    case WIRE:
        if (argument_count(name, value, 1, 64u << 20, &size, err) != 0) return -1;
        *(option == SIZE ? &options->size : &options->wire) = size;
        return 0;
    case STUCK_CLIENTS: return argument_count(name, value, 0, 1000000, &options->stuck, err);
    case DIALECT:
        options->dialect = dialect_find(value);
        return options->dialect != NULL
                   ? 0
                   : argument_wrong(err, name,
                                    "seed004, cursors, rooms, stored, nats, jetstream, redis, bare; "
                                    "seed004-web, sse, post");
    case SECONDS: return argument_number(name, value, &options->seconds, err);
    case WARMUP: return argument_number(name, value, &options->warmup, err);
    case DEADLINE: return argument_number(name, value, &options->deadline, err);
    case PIDS: return argument_pids(name, value, &options->gauge, err);
    case LOGIN: options->login = value; return 0;
    case HEADER: options->header = value; return 0;
    case HELP: fputs(help, stdout); return 1;
    default: return 0; // a flag that getopt has set
    }
}

static void choose_defaults(struct options *options) {
    bool storm = options->mode == MODE_STORM;
    if (options->pace == 0) options->pace = storm ? UINT32_MAX : LOGINS_AT_A_TIME;
    if (options->begin == 0) options->begin = storm ? 1 : OPTIONS_MAX_SERVERS;
}

static int check_rooms(const struct options *options, struct err *err) {
    if (options->rooms == 0)
        return options->dialect == &dialect_rooms ||
                       (options->dialect->acknowledged && options->dialect->rooms)
                   ? argument_wrong(err, "rooms", "given for this dialect")
                   : 0;
    if (!options->dialect->rooms)
        return argument_wrong(err, "dialect", "rooms or nats (or stored or jetstream), with --rooms");
    if (options->clients % options->rooms != 0) return argument_wrong(err, "rooms", "a divisor of --clients");
    return options->stuck > 0 ? argument_wrong(err, "stuck", "0, with --rooms") : 0;
}

static int check(const struct options *options, struct err *err) {
    if (options->server_count == 0) return err_set(err, ERR_INVALID, "--servers HOST:PORT is required");
    if (options->stuck >= options->clients) return argument_wrong(err, "stuck", "less than --clients");
    if (options->publishers > options->clients - options->stuck)
        return argument_wrong(err, "publishers", "at most the number of reading clients");
    if (options->dialect->posts && options->publishers == options->clients - options->stuck)
        return argument_wrong(err, "publishers", "less than --clients, so that a subscriber remains");
    if (options->dialect->posts && options->header == NULL)
        return argument_wrong(err, "header", "given for this dialect");
    return check_rooms(options, err);
}

int options_parse(struct options *options, int argc, char **argv, struct err *err) {
    *options = (struct options){.dialect = &dialect_seed004,
                                .clients = 100,
                                .publishers = 1,
                                .window = 256,
                                .size = 300,
                                .seconds = 5,
                                .warmup = 1,
                                .deadline = 10,
                                .login = LOGIN_ANONYMOUS};
    int mode = MODE_LOAD, json = 0, progress = 0, tls = 0, at = 0, result = 0;
    const struct option table[] = {{"servers", required_argument, NULL, SERVERS},
                                   {"dialect", required_argument, NULL, DIALECT},
                                   {"clients", required_argument, NULL, CLIENTS},
                                   {"rate", required_argument, NULL, RATE},
                                   {"publishers", required_argument, NULL, PUBLISHERS},
                                   {"rooms", required_argument, NULL, ROOMS},
                                   {"window", required_argument, NULL, WINDOW},
                                   {"size", required_argument, NULL, SIZE},
                                   {"wire", required_argument, NULL, WIRE},
                                   {"stuck", required_argument, NULL, STUCK_CLIENTS},
                                   {"seconds", required_argument, NULL, SECONDS},
                                   {"warmup", required_argument, NULL, WARMUP},
                                   {"pace", required_argument, NULL, PACE},
                                   {"begin", required_argument, NULL, BEGIN},
                                   {"deadline", required_argument, NULL, DEADLINE},
                                   {"pid", required_argument, NULL, PIDS},
                                   {"login", required_argument, NULL, LOGIN},
                                   {"header", required_argument, NULL, HEADER},
                                   {"tls", no_argument, &tls, 1},
                                   {"help", no_argument, NULL, HELP},
                                   {"storm", no_argument, &mode, MODE_STORM},
                                   {"json", no_argument, &json, 1},
                                   {"progress", no_argument, &progress, 1},
                                   {0}};
    for (;;) {
        int option = getopt_long(argc, argv, "", table, &at);
        if (option == -1) break;
        if (option == '?') return err_set(err, ERR_INVALID, "invalid option; see --help");
        result = take(options, option, option == 0 ? "" : table[at].name, optarg, err);
        if (result != 0) return result;
    }
    options->mode = (enum mode)mode;
    choose_defaults(options);
    options->json = json != 0;
    options->progress = progress != 0;
    options->tls = tls != 0;
    if (optind < argc) return err_set(err, ERR_INVALID, "unexpected argument %s; see --help", argv[optind]);
    return check(options, err);
}
