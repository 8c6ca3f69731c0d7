// Caches the other nodes of a cluster for failover. See known_nodes.h.
#include "cli/connect/known_nodes.h"

#include "base/address.h"
#include "base/clock.h"
#include "cli/connect/api.h"
#include "cli/local/place.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define MOST     (32u * 1024) // maximum file size; the oldest lines are dropped
#define LATELY_S 600
#define WAIT_MS  1000u // short, because the user did not ask for this request

// --- node addresses ---------------------------------------------------------------------------------------

bool known_nodes_is_here(const char *url) {
    return address_host_is_loopback(address_url_host(str_of(url), NULL));
}

bool known_nodes_may_float(const struct api *api) {
    if (api->named != 1) return false;
    struct str port, host = address_url_host(str_of(api->urls[0]), &port);
    return !address_host_is_loopback(host) && (port.len == 0 || str_equal_text(port, "443"));
}

bool known_nodes_url(const char *teller, struct str http, struct str address,
                     char url[KNOWN_NODES_URL_SIZE]) {
    struct str host, port, machine, other;
    address_cut(http, &host, &port);
    address_cut(address, &machine, &other);
    bool sealed = strncmp(teller, "https://", 8) == 0, is_near = known_nodes_is_here(teller);
    if (port.len == 0 || machine.len == 0) return false;
    if (str_equal_text(host, "0.0.0.0") || str_equal_text(host, "[::]")) host = machine;
    for (size_t i = 0; i < host.len; i++)
        if (!strchr("0123456789abcdefABCDEF.:[]", host.ptr[i])) return false;
    if (address_host_is_loopback(host) && !(is_near && address_host_is_loopback(machine)))
        return false; // loopback of another machine
    if (!sealed && address_host_is_loopback(host) != is_near) return false;
    int len = snprintf(url, KNOWN_NODES_URL_SIZE, "%s%.*s:%.*s", sealed ? "https://" : "http://",
                       (int)host.len, host.ptr, (int)port.len, port.ptr);
    return len > 0 && len < KNOWN_NODES_URL_SIZE;
}

// --- the cache file ---------------------------------------------------------------------------------------

struct line {
    char server[RANKING_URL_MAX], member[KNOWN_NODES_URL_SIZE];
    int64_t when;
};

static bool read_line(struct str *text, struct line *line) {
    char room[RANKING_URL_MAX + KNOWN_NODES_URL_SIZE + 32];
    for (struct str one; text_line(text, &one);)
        if (str_copy(one, room, sizeof room) &&
            sscanf(room, "%287s %" SCNd64 " %159s", line->server, &line->when, line->member) == 3)
            return true;
    return false;
}

static bool is_among(const char *url, const char *const *urls, size_t count) {
    for (size_t i = 0; i < count; i++)
        if (strcmp(urls[i], url) == 0) return true;
    return false;
}

static void add(struct known_nodes *members, const char *url, size_t by) {
    for (size_t i = 0; i < members->count; i++)
        if (strcmp(members->all[i].url, url) == 0) return;
    if (members->count == KNOWN_NODES_MOST) return;
    struct member_learnt *member = &members->all[members->count++];
    member->by = by;
    (void)str_copy(str_of(url), member->url, sizeof member->url);
}

// Adds a node to the servers to try. Returns false if it is already listed or the list is full.
static bool ask_also(struct api *api, const char *url, size_t by) {
    size_t count = api->servers.options.count, before = api->members.count;
    if (count == SERVERS_MAX || is_among(url, api->urls, count)) return false;
    add(&api->members, url, by);
    if (api->members.count == before) return false;
    api->urls[count] = api->members.all[before].url;
    servers_add(&api->servers, api->urls[count], by);
    return true;
}

void known_nodes_recall(struct api *api) {
    struct buf text = {0};
    struct line line;
    size_t given = api->servers.options.count;
    int64_t now = clock_wall_ms() / 1000;
    (void)place_load(PLACE_STATE, "members", &text, NULL);
    for (struct str rest = buf_str(&text); read_line(&rest, &line);)
        for (size_t i = 0; i < given; i++) {
            if (strcmp(api->urls[i], line.server) != 0) continue;
            if (line.when <= now && line.when > api->members.asked_s) api->members.asked_s = line.when;
            if (line.member[0] != '-') (void)ask_also(api, line.member, i);
        }
    buf_free(&text);
}

struct news {
    const struct api *api;
    const struct known_nodes *found;
};

// Rewrites the cache file, replacing the entries for the current servers.
static int keep(void *context, struct str old, struct buf *fresh) {
    const struct news *news = context;
    const struct api *api = news->api;
    struct line line;
    int64_t now = clock_wall_ms() / 1000;
    size_t given = api->named;
    int status = 0;
    for (size_t i = 0; i < given; i++) {
        for (size_t j = 0; j < news->found->count; j++)
            status |= buf_printf(fresh, "%s %" PRId64 " %s\n", api->urls[i], now, news->found->all[j].url);
        if (news->found->count == 0) status |= buf_printf(fresh, "%s %" PRId64 " -\n", api->urls[i], now);
    }
    while (status == 0 && read_line(&old, &line))
        if (!is_among(line.server, api->urls, given) && fresh->len < MOST)
            status = buf_printf(fresh, "%s %" PRId64 " %s\n", line.server, line.when, line.member);
    return status;
}

// --- refreshing the cache ---------------------------------------------------------------------------------

void known_nodes_take(struct api *api, const struct value *cluster, size_t by) {
    if (api->args->target->directory) return; // Its token must not reach another node.
    struct known_nodes found = {0};
    char url[KNOWN_NODES_URL_SIZE];
    int64_t now = clock_wall_ms() / 1000;
    struct value_walk walk = value_walk(value_member(cluster, "members"));
    const struct value *member;
    while ((member = value_next(&walk)))
        if (known_nodes_url(api->urls[by], value_member_text(member, "http"),
                            value_member_text(member, "address"), url))
            add(&found, url, by);
    bool news = known_nodes_are_stale(api);
    for (size_t i = 0; i < found.count; i++) news = ask_also(api, found.all[i].url, by) || news;
    struct news all = {api, &found};
    if (news) (void)place_edit(PLACE_STATE, "members", keep, &all, NULL);
    api->members.asked_s = now;
}

bool known_nodes_refresh(struct api *api) {
    struct ask ask;
    struct err err = {0};
    // api_wait would hand a failed sign-in to this request, and the user would never see it.
    if (api->interrupted || api->failed_sign_in.method != NULL) return false;
    api_fill(api, &ask, "GET", "/v1/cluster", (struct str){0});
    ask.timeout_ms = WAIT_MS;
    ask.patient = false;
    (void)api_wait(api, &ask);
    bool is_cluster = ask.end == ASK_ANSWERED && ask.status == 200;
    if (is_cluster || (ask.end == ASK_ANSWERED && ask.status == 404))
        known_nodes_take(api, is_cluster ? value_read(api->parser, buf_str(&ask.answer), &err) : NULL,
                         ask.server);
    ask_fini(&ask);
    return is_cluster;
}

bool known_nodes_are_stale(const struct api *api) {
    return clock_wall_ms() / 1000 - api->members.asked_s >= LATELY_S;
}

void known_nodes_learn(struct api *api) {
    bool reached = false;
    for (size_t i = 0; i < api->servers.options.count; i++) reached = reached || api->servers.list[i].reached;
    if (reached && known_nodes_are_stale(api) && !api->one_node) (void)known_nodes_refresh(api);
}
