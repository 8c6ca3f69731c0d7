// Discovery: a machine that has a join token finds the cluster by multicast on its network (beacon.h).
#include "cluster/members/member_private.h"

#include "base/clock.h"
#include "cluster/members/member.h"
#include "cluster/members/member_token.h"
#include "net/multicast.h"

#include <poll.h>
#include <string.h>
#include <unistd.h>

#define CALL_MS  2000u // total time to wait for a response
#define AGAIN_MS 250u  // resend interval, since a datagram may be lost

static void ask(int fd, const char *cluster, bool master) {
    struct beacon question = {.word = master ? BEACON_GETMASTER : BEACON_GETRANK};
    struct buf text = {0};
    (void)str_copy(str_of(cluster), question.cluster, sizeof question.cluster);
    if (beacon_write(&question, &text) == 0) multicast_say(fd, BEACON_PORT, buf_str(&text));
    buf_free(&text);
}

// Waits for a multicast announcement from a node of the cluster. Returns false if none arrives within `ms`.
static bool await(struct member *member, int fd, const char *cluster, uint64_t ms, struct beacon *found) {
    uint64_t end_ms = clock_monotonic_ms() + ms;
    char text[MULTICAST_MAX];
    size_t len;
    for (uint64_t now_ms; (now_ms = clock_monotonic_ms()) < end_ms;) {
        struct pollfd ready = {.fd = fd, .events = POLLIN};
        (void)poll(&ready, 1, (int)(end_ms - now_ms));
        while (multicast_hear(fd, text, &len))
            if (beacon_read(member->parser, (struct str){text, len}, found) && found->address[0] &&
                beacon_is_of(found, cluster))
                return true;
    }
    return false;
}

void member_call(struct member *member, struct token *token) {
    struct address at;
    struct beacon found;
    struct err err;
    char host[ADDRESS_HOST_MAX + 1];
    uint16_t port;
    bool given = member->settings.address && member->settings.address[0], answered = false;
    if (!given || !address_split(str_of(member->address), host, &port) || !address_parse(host, 0, &at))
        (void)address_parse("0.0.0.0", 0, &at);
    int fd = multicast_open(&at, BEACON_PORT, &err);
    for (uint64_t ms = 0; fd >= 0 && ms < CALL_MS && !answered; ms += AGAIN_MS) {
        ask(fd, token->authority, ms < CALL_MS / 2); // ask for the coordinator first, then for any node
        answered = await(member, fd, token->authority, AGAIN_MS, &found);
    }
    if (fd >= 0) close(fd);
    if (!answered) {
        log_warn(L_MSG("no node of the cluster answered discovery on this network"),
                 L_STR("why", fd < 0 ? err.text : "the nodes may not have discover = yes"));
        return;
    }
    log_info(L_MSG("discovered the cluster"), L_STR("address", found.address));
    (void)str_copy(str_of(found.address), token->addresses[0], sizeof token->addresses[0]);
    token->count = 1; // use only the discovered address, since stale addresses take long to time out
}
