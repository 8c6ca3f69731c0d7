// Multicast discovery of cluster nodes. See discovery.h.
#include "daemon/discovery.h"

#include "base/clock.h"
#include "base/log.h"
#include "cluster/members/member.h"
#include "net/multicast.h"
#include "net/sock.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// Interval between multicast discovery queries while this node cannot reach a quorum.
#define ASK_MS 2000u
// Minimum interval between replies to discovery queries. One multicast reply serves all nodes that asked.
#define ANSWER_MS 50u

struct discovery {
    struct member *member;
    struct sock *sock;
    struct parser *parser;
    // This node's address for traffic within the cluster.
    char address[ADDRESS_TEXT_SIZE];
    struct member_view view;
    uint64_t asked_ms, answered_ms[BEACON_NEWMASTER + 1];
    bool leads;
};

static void tell(struct discovery *discovery, const struct beacon *beacon) {
    struct buf text = {0};
    if (beacon_write(beacon, &text) == 0)
        multicast_say(sock_fd(discovery->sock), BEACON_PORT, buf_str(&text));
    buf_free(&text);
}

static void answer(struct discovery *discovery, enum beacon_word word) {
    struct beacon beacon;
    uint64_t now_ms = clock_monotonic_ms();
    if (now_ms - discovery->answered_ms[word] < ANSWER_MS ||
        !beacon_tell(&discovery->view, member_cluster(discovery->member), discovery->address, word, &beacon))
        return;
    discovery->answered_ms[word] = now_ms;
    tell(discovery, &beacon);
}

static void take(struct discovery *discovery, const struct beacon *beacon) {
    if (!beacon_is_of(beacon, member_cluster(discovery->member))) return;
    switch (beacon->word) {
    case BEACON_GETMASTER: answer(discovery, BEACON_MASTER); break;
    case BEACON_GETRANK: answer(discovery, BEACON_RANK); break;
    case BEACON_MASTER:
    case BEACON_RANK:
    case BEACON_NEWMASTER: member_hear_of(discovery->member, str_of(beacon->address)); break;
    }
}

static void on_said(void *context, unsigned events) {
    struct discovery *discovery = context;
    struct beacon beacon;
    char text[MULTICAST_MAX];
    size_t len;
    (void)events;
    while (multicast_hear(sock_fd(discovery->sock), text, &len))
        if (beacon_read(discovery->parser, (struct str){text, len}, &beacon)) take(discovery, &beacon);
}

void discovery_look(struct discovery *discovery, const struct member_view *view) {
    uint64_t now_ms = clock_monotonic_ms();
    bool leads = view->reached && strcmp(view->roster.coordinator, view->self) == 0;
    discovery->view = *view;
    if (leads && !discovery->leads) answer(discovery, BEACON_NEWMASTER);
    discovery->leads = leads;
    if (view->reached || now_ms - discovery->asked_ms < ASK_MS) return;
    discovery->asked_ms = now_ms;
    struct beacon question = {.word = BEACON_GETRANK};
    (void)str_copy(str_of(member_cluster(discovery->member)), question.cluster, sizeof question.cluster);
    tell(discovery, &question);
}

struct discovery *discovery_open(struct loop *loop, struct member *member, struct err *err) {
    struct discovery *discovery = calloc(1, sizeof *discovery);
    struct address at;
    int fd = -1;
    if (discovery) discovery->parser = parser_open(MULTICAST_MAX, 4);
    if (!discovery || !discovery->parser) {
        free(discovery);
        (void)err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    discovery->member = member;
    if (member_address(member, &at, err) != 0) {
    } else if (address_is_wildcard(&at)) {
        (void)err_set(err, ERR_INVALID, "--cluster is a host name; discovery needs a numeric address");
    } else {
        address_format(&at, discovery->address);
        fd = multicast_open(&at, BEACON_PORT, err);
    }
    if (fd >= 0) discovery->sock = sock_open(loop, fd, SOCK_WANT_READ, on_said, discovery, err);
    if (discovery->sock) return discovery;
    if (fd >= 0) close(fd);
    discovery_close(discovery);
    return NULL;
}

void discovery_close(struct discovery *discovery) {
    if (!discovery) return;
    sock_close(discovery->sock);
    parser_close(discovery->parser);
    free(discovery);
}
