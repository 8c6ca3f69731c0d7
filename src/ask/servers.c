// HTTP requests with failover between servers. The numbered rules are in servers.h.
#include "ask/servers.h"

#include "base/clock.h"

#include <stdio.h>
#include <string.h>

#define REST_MS   300u // pause between two passes over the server list
#define SILENCE_S 30u  // two heartbeat intervals of the change feed

// Rule 11.
#define MOVE_MS               12000u // keepalived needs up to 8 s.
#define MOVE_REST_MS          1000u
#define DISCOVERED_CONNECT_MS 1000u
#define PROBE_S                                                                                              \
    4u // The address's new holder resets a connection to the old holder when it gets a TCP keepalive probe.

static void settle(struct ask *ask, enum ask_end end);
static void ask_next(struct ask *ask);
static void skip_server(struct ask *ask, const char *why);

int servers_open(struct servers *servers, const struct servers_options *options, struct err *err) {
    *servers = (struct servers){.options = *options, .clock = options->clock};
    for (size_t i = 0; i < options->count; i++) servers->list[i].url = options->urls[i];
    servers->client = http_client_open(err);
    return servers->client ? 0 : -1;
}

void servers_add(struct servers *servers, const char *url, size_t by) {
    size_t number = servers->options.count++;
    servers->list[number] = (struct server_known){.url = url, .told_of = true};
    memcpy(servers->list[number].key, servers->list[by].key, HTTP_KEY_SIZE);
    servers->options.order[number] = number;
}

void servers_close(struct servers *servers) {
    http_client_close(servers->client);
    servers->client = NULL;
}

void ask_fini(struct ask *ask) {
    buf_wipe(&ask->answer);
    buf_free(&ask->why);
    buf_wipe(&ask->request.answer);
}

// --- one attempt ----------------------------------------------------------------------------------------

static void add_header(struct client_request *request, const char *line) {
    for (size_t i = 0; line && i < HTTP_HEADERS; i++) {
        if (request->headers[i]) continue;
        request->headers[i] = line;
        request->headers[i + 1] = NULL;
        return;
    }
}

// Adopts the revision of a successful response if it proves a rollback.
static void notice_rollback(struct ask *ask) {
    struct servers *servers = ask->servers;
    struct stamp clock;
    char from[STAMP_SIZE];
    if (!ask->verifies || !stamp_parse(str_of(ask->request.clock), &clock) ||
        !stamp_later(&ask->sent, &clock))
        return;
    stamp_format(&ask->sent, from);
    servers->clock = ask->sent = clock;
    for (size_t i = 0; i < servers->options.count; i++) servers->list[i].clock = (struct stamp){0};
    servers->options.rolled_back(servers->options.context, from, ask->request.clock);
}

// Rule 12. Returns true if the current response must not be used.
static bool is_too_old(const struct ask *ask) {
    const struct servers_options *options = &ask->servers->options;
    struct server_known *server = &ask->servers->list[ask->server];
    if (options->supports != NULL && !options->supports(server->url, &ask->request)) server->too_old = true;
    return server->too_old && !(ask->changes && ask->request.status / 100 == 2);
}

static void skip_old_server(struct ask *ask) {
    ask->too_old = true;
    ask->move_until_ms = 0;
    skip_server(ask, "the server is too old");
}

static bool pass_bytes(struct client_request *request, struct str bytes) {
    struct ask *ask = request->context;
    if (request->taken == 0 && is_too_old(ask)) return false;
    notice_rollback(ask);
    ask->silent = false;
    return ask->on_bytes(ask, bytes);
}

static uint64_t bit_of(size_t server) {
    return UINT64_C(1) << server;
}

static bool others_left(const struct ask *ask) {
    for (size_t i = 0; i < ask->servers->options.count; i++)
        if (!(ask->tried & bit_of(i))) return true;
    return false;
}

static unsigned least(unsigned a, uint64_t b) {
    return b < a ? (unsigned)b : a;
}

static void give_up_memory(struct ask *ask) {
    (void)buf_append_text(&ask->why, "out of memory");
    settle(ask, ask->doubt ? ASK_UNKNOWN : ASK_UNREACHED);
}

static bool is_behind_floating_address(const struct ask *ask) {
    return ask->servers->options.floating && ask->servers->list[ask->server].told_of;
}

static void attempt(struct ask *ask, size_t server, uint64_t now) {
    struct servers *servers = ask->servers;
    struct stamp none = {0};
    char stamp[STAMP_SIZE];
    struct err err;
    ask->server = server;
    struct buf kept = ask->request.answer;
    unsigned silence_s = ask->silence_s ? ask->silence_s : SILENCE_S;
    unsigned connect_ms = is_behind_floating_address(ask) ? DISCOVERED_CONNECT_MS : SERVERS_CONNECT_MS;
    if (!ask->tried) buf_truncate(&ask->why, 0); // report only the errors of the last pass
    ask->tried |= bit_of(server);
    if (servers->list[server].too_old) {
        skip_old_server(ask);
        return;
    }
    if (servers->options.prepare &&
        !servers->options.prepare(servers->options.context, &servers->list[server], &err)) {
        skip_server(ask, err.text);
        return;
    }
    ask->sent = servers->clock;
    ask->request =
        (struct client_request){.method = ask->method,
                                .url = ask->url,
                                .body = ask->body,
                                .ca = servers->options.ca,
                                .key = servers->list[server].key[0] ? servers->list[server].key : NULL,
                                .proxy_header = servers->list[server].proxy_header,
                                .connect_ms = connect_ms,
                                .probe_s = servers->options.floating ? PROBE_S : 0,
                                .on_bytes = ask->on_bytes ? pass_bytes : NULL,
                                .silence_ms = ask->on_bytes ? silence_s * 1000 : 0,
                                .context = ask,
                                .answer = kept};
    uint64_t left = ask->due_ms > now ? ask->due_ms - now : 1;
    if (ask->due_ms) {
        ask->request.connect_ms = least(connect_ms, left);
        ask->request.answer_ms = others_left(ask) ? least(SERVERS_ANSWER_MS, left) : (unsigned)left;
    }
    (void)snprintf(ask->url, sizeof ask->url, "%s%s", servers->list[server].url, ask->path);
    stamp_format(&ask->sent, stamp);
    (void)snprintf(ask->clock, sizeof ask->clock, "Herald-Clock: %s", stamp);
    if (stamp_later(&ask->sent, &none))
        add_header(&ask->request, ask->verifies ? SERVERS_LINEARIZABLE : ask->clock);
    add_header(&ask->request, ask->type);
    add_header(&ask->request, ask->authorization);
    add_header(&ask->request, ask->fetch_site);
    add_header(&ask->request, ask->key);
    add_header(&ask->request, ask->condition);
    if (http_client_send(servers->client, &ask->request, &err)) give_up_memory(ask);
}

// --- server selection ------------------------------------------------------------------------------------

// Rule 7: retry a server whose database was out of date only if the deadline leaves it time to catch up.
static bool has_time(const struct ask *ask, size_t server, uint64_t now) {
    if (!(ask->behind & bit_of(server)) || !ask->due_ms) return true;
    return ask->due_ms >= now + SERVERS_ANSWER_MS;
}

// Rule 1: try the best-ranked server first, but try servers last if they have failed or been busy since this
// process started.
static bool choose(const struct ask *ask, uint64_t now, size_t *chosen) {
    const struct servers *servers = ask->servers;
    for (int last = 0; last < 2; last++) {
        for (size_t i = 0; i < servers->options.count; i++) {
            size_t server = servers->options.order[i];
            const struct server_known *one = &servers->list[server];
            if (ask->tried & bit_of(server) || (one->failed || one->busy) != last) continue;
            if (!has_time(ask, server, now)) continue;
            *chosen = server;
            return true;
        }
    }
    return false;
}

// Queues in FIFO order, so that requests that are started together are sent in that order.
static void rest_behind(struct servers *servers, struct ask *ask) {
    struct ask **end = &servers->resting;
    while (*end) end = &(*end)->next;
    ask->next = NULL;
    *end = ask;
}

static void rest(struct ask *ask, uint64_t until_ms) {
    ask->begin_ms = until_ms;
    rest_behind(ask->servers, ask);
}

static void settle(struct ask *ask, enum ask_end end) {
    ask->end = end;
    if (ask->end != ASK_ANSWERED) ask->status = 0;
    // NUL-terminate the buffers for callers that use them as strings. If that fails, there is no memory for
    // an error message either.
    if (buf_append(&ask->answer, "", 1) == 0) ask->answer.len--;
    if (buf_append(&ask->why, "", 1) == 0) ask->why.len--;
    ask->next = ask->servers->over;
    ask->servers->over = ask;
}

// Rule 11. A round needs time, because a timeout would turn a refusal into an unknown outcome.
static bool awaits_move(const struct ask *ask, uint64_t now) {
    uint64_t next_ms = now + MOVE_REST_MS;
    if (ask->doubt && ask->key == NULL)
        return false; // Without an idempotency key, the write could take effect twice.
    return next_ms <= ask->move_until_ms && (!ask->due_ms || next_ms + SERVERS_CONNECT_MS <= ask->due_ms);
}

// Sends the request to the next server (rules 3 to 5, 7 and 11). The request ends when a whole pass over the
// server list finds no server to try.
static void ask_next(struct ask *ask) {
    uint64_t now = clock_monotonic_ms();
    size_t server;
    bool in_time = !ask->due_ms || now < ask->due_ms;
    bool may_verify = ask->servers->options.rolled_back && ask->behind && !ask->verifies;
    ask->verifies = false;
    if (in_time && choose(ask, now, &server)) {
        attempt(ask, server, now);
    } else if (in_time && may_verify) {
        ask->verifies = true;
        attempt(ask, (size_t)__builtin_ctzll(ask->behind), now);
    } else if (in_time && ask->patient && ask->tried && !ask->too_old) {
        ask->tried = 0;
        rest(ask, now + REST_MS);
    } else if (ask->tried && !ask->behind && awaits_move(ask, now)) {
        ask->tried = 0;
        rest(ask, now + MOVE_REST_MS);
    } else if (ask->doubt) {
        settle(ask, ASK_UNKNOWN);
    } else if (ask->status) {
        settle(ask, ASK_ANSWERED);
    } else {
        settle(ask, ask->strange || ask->misnamed || ask->too_old ? ASK_DISTRUSTED : ASK_UNREACHED);
    }
}

// --- result of an attempt --------------------------------------------------------------------------------

static void add_why(struct ask *ask, const char *words) {
    if (ask->why.len == 0) ask->was_cut = ask->request.end == HTTP_LOST && ask->request.taken > 0;
    if (str_starts_with(str_of(words), "cannot connect: "))
        words += strlen("cannot connect: "); // The caller says that.
    (void)buf_printf(&ask->why, "%s%s: %s", ask->why.len ? "; " : "", ask->servers->list[ask->server].url,
                     words);
}

// Returns true if the response's Herald-Clock is older than the revision that the request required.
static bool is_behind(const struct ask *ask) {
    struct stamp clock;
    return stamp_parse(str_of(ask->request.clock), &clock) && stamp_later(&ask->sent, &clock);
}

// Returns true if the server itself reports that the outcome of the write is unknown.
static bool is_doubtful(const struct ask *ask) {
    static const char code[] = "\"code\":\"outcome_unknown\"";
    return ask->status == 503 && ask->answer.len > 0 &&
           memmem(ask->answer.data, ask->answer.len, code, sizeof code - 1) != NULL;
}

bool servers_is_busy(unsigned status) {
    return status >= 502 && status <= 504;
}

static void learn(struct ask *ask, bool failed) {
    struct server_known *server = &ask->servers->list[ask->server];
    struct stamp clock;
    unsigned status = failed ? 0 : ask->request.status;
    server->failed = failed;
    server->busy = servers_is_busy(status);
    server->behind = status == 503 && is_behind(ask);
    ask->behind &= ~bit_of(ask->server);
    if (server->behind) {
        ask->behind |= bit_of(ask->server);
        ask->held = true;
    }
    if (!failed) server->reached = true;
    if (!failed && ask->request.connect_us) server->connect_us = ask->request.connect_us;
    if (failed || !stamp_parse(str_of(ask->request.clock), &clock)) return;
    if (stamp_later(&clock, &server->clock)) server->clock = clock;
    if (stamp_later(&clock, &ask->servers->clock)) ask->servers->clock = clock;
}

static void skip_server(struct ask *ask, const char *why) {
    learn(ask, true);
    add_why(ask, why);
    ask_next(ask);
}

static void take_answer(struct ask *ask) {
    struct client_request *request = &ask->request;
    struct buf before = ask->answer;
    if (is_too_old(ask)) {
        skip_old_server(ask);
        return;
    }
    if (request->status / 100 == 2) notice_rollback(ask);
    learn(ask, false);
    ask->status = request->status;
    ask->retry_after_s = request->retry_after_s;
    ask->replayed = request->replayed;
    str_copy(str_of(request->etag), ask->etag, sizeof ask->etag);
    ask->answer = request->answer;
    request->answer = before; // reuse the previous response buffer
    if (!ask->servers->list[ask->server].busy) {
        settle(ask, ASK_ANSWERED);
        return;
    }
    if (is_doubtful(ask)) {
        ask->doubt = true;
        add_why(ask, "the server does not know whether the change was applied");
    } else if (ask->status != 503) {
        if (ask->changes) ask->doubt = true; // a proxy may have forwarded the write
        add_why(ask, "the reverse proxy cannot reach the server");
    }
    ask_next(ask);
}

static void take_stranger(struct ask *ask) {
    struct servers *servers = ask->servers;
    struct server_known *server = &servers->list[ask->server];
    struct err err = {0};
    bool known = ask->request.key != NULL;
    if (!known && !servers->options.ca) {
        if (server->key[0] || (!server->told_of && servers->options.meet &&
                               servers->options.meet(servers->options.context, server, &err))) {
            attempt(ask, ask->server, clock_monotonic_ms());
            return;
        }
    }
    learn(ask, true);
    if (!is_behind_floating_address(ask)) {
        bool misnamed = ask->request.fault == HTTP_MISNAMED && servers->options.ca;
        ask->misnamed |= misnamed;
        ask->strange |= !misnamed;
        ask->move_until_ms = 0;
    }
    add_why(ask, err.text[0] ? err.text : ask->request.err.text);
    ask_next(ask);
}

// Returns true if the attempt may have timed out while the server was still catching up to the requested
// database revision.
static bool may_wait(const struct ask *ask) {
    const struct client_request *request = &ask->request;
    const struct stamp none = {0};
    return request->fault == HTTP_LATE && request->answer_ms > 0 && request->answer_ms < SERVERS_ANSWER_MS &&
           stamp_later(&ask->sent, &none);
}

// Rule 9: when a streaming response goes silent and no other server is left, retry the same server once.
static bool listens_again(struct ask *ask) {
    if (!ask->on_bytes || ask->timeout_ms || ask->request.fault != HTTP_LATE || ask->silent ||
        others_left(ask))
        return false;
    ask->silent = true;
    attempt(ask, ask->server, clock_monotonic_ms());
    return true;
}

static void take(struct ask *ask) {
    // No move corrects an unknown host name, and only the caller can resume a response that has begun.
    if (ask->request.fault == HTTP_NO_NAME || ask->request.taken > 0) ask->move_until_ms = 0;
    switch (ask->request.end) {
    case HTTP_STOPPED:
    case HTTP_ANSWERED: take_answer(ask); break;
    case HTTP_DISTRUSTED: take_stranger(ask); break;
    case HTTP_LOST:
        if (listens_again(ask)) break;
        if (ask->changes) ask->doubt = true;
        if (may_wait(ask)) ask->held = true;
        // fall through
    case HTTP_UNREACHED: skip_server(ask, ask->request.err.text); break;
    }
}

// --- public functions ------------------------------------------------------------------------------------

void servers_start(struct servers *servers, struct ask *ask, unsigned delay_ms) {
    uint64_t now = clock_monotonic_ms();
    ask->servers = servers;
    ask->tried = ask->behind = 0;
    ask->doubt = ask->strange = ask->misnamed = ask->too_old = false;
    ask->silent = ask->held = ask->replayed = false;
    ask->status = ask->retry_after_s = 0;
    ask->etag[0] = '\0';
    buf_truncate(&ask->why, 0);
    ask->due_ms = ask->timeout_ms ? now + delay_ms + ask->timeout_ms : 0;
    ask->move_until_ms = servers->options.floating && !ask->fails_fast ? now + delay_ms + MOVE_MS : 0;
    servers->asks++;
    rest(ask, now + delay_ms);
}

static void take_out(struct ask **list, const struct ask *ask) {
    while (*list && *list != ask) list = &(*list)->next;
    if (*list) *list = ask->next;
}

void servers_drop(struct servers *servers, struct ask *ask) {
    http_client_drop(servers->client, &ask->request);
    take_out(&servers->resting, ask);
    take_out(&servers->over, ask);
    servers->asks--;
}

// Starts the queued requests that are due. Returns the time in ms until the next is due, or -1 if none is
// queued.
static int wake(struct servers *servers) {
    uint64_t now = clock_monotonic_ms(), soonest = 0;
    struct ask *resting = servers->resting;
    servers->resting = NULL;
    while (resting) {
        struct ask *ask = resting;
        resting = ask->next;
        if (ask->begin_ms <= now) {
            ask_next(ask);
            continue;
        }
        if (!soonest || ask->begin_ms < soonest) soonest = ask->begin_ms;
        rest_behind(servers, ask);
    }
    return soonest ? (int)(soonest - now) : -1;
}

static struct ask *take_over(struct servers *servers) {
    struct ask *ask = servers->over;
    if (!ask) return NULL;
    servers->over = ask->next;
    servers->asks--;
    return ask;
}

struct ask *servers_wait(struct servers *servers, int timeout_ms, int also) {
    uint64_t until = clock_monotonic_ms() + (uint64_t)(timeout_ms < 0 ? 0 : timeout_ms);
    for (;;) {
        int pause = wake(servers);
        if (servers->over) return take_over(servers);
        uint64_t now = clock_monotonic_ms();
        int left = timeout_ms < 0 ? -1 : now >= until ? 0 : (int)(until - now);
        if (pause >= 0 && (left < 0 || pause < left)) left = pause;
        // Without a deadline, wait one second at a time.
        struct client_request *request = http_client_wait(servers->client, left < 0 ? 1000 : left, also);
        if (request) take(request->context);
        if (servers->over) return take_over(servers);
        if (request) continue;
        if (also >= 0 || (timeout_ms >= 0 && clock_monotonic_ms() >= until)) {
            if (timeout_ms < 0 && also < 0) continue;
            return NULL;
        }
    }
}
