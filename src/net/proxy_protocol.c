// Reads PROXY protocol headers. See proxy_protocol.h.
//
//   version 1:  PROXY TCP4 192.0.2.7 192.0.2.1 50000 3780\r\n          or  PROXY UNKNOWN ...\r\n
//   version 2:  signature (12) | version, command | family, transport | length (2) | addresses, ports | more
#include "net/proxy_protocol.h"

#include "base/log.h"
#include "base/log_backoff.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <utlist.h>

#define LINE_MOST PROXY_MAX // longest version 1 header, including CRLF
#define HEAD      16        // size of the fixed part of a version 2 header
#define ADDRESSES 36        // size of the longest address block that is parsed

static const char signature[12] = {'\r', '\n', '\r', '\n', '\0', '\r', '\n', 'Q', 'U', 'I', 'T', '\n'};

static size_t least(size_t a, size_t b) {
    return a < b ? a : b;
}

// --- version 1 ----------------------------------------------------------------------------------------------

// Consumes and returns the text up to the next space, or all of it if there is none.
static struct str take_word(struct str *line) {
    const char *space = line->len > 0 ? memchr(line->ptr, ' ', line->len) : NULL;
    struct str word = {line->ptr, space ? (size_t)(space - line->ptr) : line->len};
    line->ptr += word.len + (space != NULL);
    line->len -= word.len + (space != NULL);
    return word;
}

static bool read_host(struct str word, sa_family_t family, uint16_t port, struct address *address) {
    char text[ADDRESS_TEXT_SIZE];
    if (memchr(word.ptr, '\0', word.len) || memchr(word.ptr, '%', word.len)) return false;
    return str_copy(word, text, sizeof text) && address_parse(text, port, address) &&
           address->storage.any.sa_family == family;
}

static bool read_port(struct str word, uint16_t *port) {
    uint64_t number;
    if (!text_parse_u64(word, &number) || number > UINT16_MAX) return false;
    *port = (uint16_t)number;
    return true;
}

static bool read_line(struct str line, struct address *from) {
    struct address client, server;
    uint16_t ports[2];
    (void)take_word(&line); // skip the word PROXY
    struct str family = take_word(&line);
    if (str_equal_text(family, "UNKNOWN")) return true;
    bool v4 = str_equal_text(family, "TCP4");
    if (!v4 && !str_equal_text(family, "TCP6")) return false;
    struct str hosts[2] = {take_word(&line), take_word(&line)};
    struct str first = take_word(&line);
    if (!read_port(first, &ports[0]) || !read_port(line, &ports[1])) return false;
    if (!read_host(hosts[0], v4 ? AF_INET : AF_INET6, ports[0], &client)) return false;
    if (!read_host(hosts[1], v4 ? AF_INET : AF_INET6, ports[1], &server)) return false;
    *from = client;
    return true;
}

static enum proxy_result read_text(const char *bytes, size_t len, size_t *used, struct address *from) {
    static const char begin[] = "PROXY ";
    if (memcmp(bytes, begin, least(len, sizeof begin - 1)) != 0) return PROXY_NONE;
    const char *end = memchr(bytes, '\n', least(len, LINE_MOST));
    if (!end) return len < LINE_MOST ? PROXY_MORE : PROXY_WRONG;
    if (end[-1] != '\r') return PROXY_WRONG;
    *used = (size_t)(end - bytes) + 1;
    return read_line((struct str){bytes, *used - 2}, from) ? PROXY_DONE : PROXY_WRONG;
}

// --- version 2 ----------------------------------------------------------------------------------------------

static void read_v4(const char *addresses, struct address *from) {
    struct sockaddr_in v4 = {.sin_family = AF_INET};
    memcpy(&v4.sin_addr, addresses, 4);
    memcpy(&v4.sin_port, addresses + 8, 2);
    *from = (struct address){.storage.v4 = v4, .len = sizeof v4};
}

static void read_v6(const char *addresses, struct address *from) {
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6};
    memcpy(&v6.sin6_addr, addresses, 16);
    memcpy(&v6.sin6_port, addresses + 32, 2);
    *from = (struct address){.storage.v6 = v6, .len = sizeof v6};
}

static enum proxy_result read_binary(const char *bytes, size_t len, size_t *used, struct address *from) {
    if (memcmp(bytes, signature, least(len, sizeof signature)) != 0) return PROXY_NONE;
    if (len < HEAD) return PROXY_MORE;
    const uint8_t *head = (const uint8_t *)bytes;
    size_t more = (size_t)head[14] << 8 | head[15];
    bool local = head[12] == 0x20;
    if (!local && head[12] != 0x21) return PROXY_WRONG;
    if (len < HEAD + least(more, ADDRESSES)) return PROXY_MORE;
    *used = HEAD + more;
    if (local) return PROXY_DONE;
    switch (head[13]) {
    case 0x11: // TCP over IPv4
        if (more < 12) return PROXY_WRONG;
        read_v4(bytes + HEAD, from);
        return PROXY_DONE;
    case 0x21: // TCP over IPv6
        if (more < 36) return PROXY_WRONG;
        read_v6(bytes + HEAD, from);
        return PROXY_DONE;
    case 0x00:                    // unspecified address family
    case 0x31: return PROXY_DONE; // a Unix socket on the proxy's machine
    default: return PROXY_WRONG;  // not a stream protocol
    }
}

enum proxy_result proxy_read(const char *bytes, size_t len, size_t *used, struct address *from) {
    if (len == 0) return PROXY_MORE;
    return bytes[0] == signature[0] ? read_binary(bytes, len, used, from) : read_text(bytes, len, used, from);
}

// --- reading the header from a new connection --------------------------------------------------------------
//
//   recv(MSG_PEEK) ──► proxy_read ──┬─ MORE: consume and buffer all peeked bytes
//                                   └─ DONE: consume only the rest of the header, leaving the client's data

struct knock { // a proxy connection whose header has not been fully read
    struct proxies *proxies;
    struct sock *sock;
    struct address from;
    uint64_t due_ms;
    size_t len;
    char header[PROXY_MAX];
    bool known;            // the header has been parsed
    struct address client; // the client address from the header
    size_t left;           // header bytes still to be consumed from the socket
    struct knock *prev, *next;
};

struct proxies {
    struct loop *loop;
    struct timer *timer;
    uint64_t patience_ms;
    void (*accepted)(void *context, int fd, const struct address *from);
    void *context;
    struct knock *knocks; // pending connections, oldest first
    unsigned count;
    struct log_backoff news;
};

// Frees the state of a connection that was waiting for its PROXY header. Returns its descriptor, which the
// caller then owns.
static int knock_end(struct knock *knock) {
    int fd = sock_detach(knock->sock);
    DL_DELETE(knock->proxies->knocks, knock);
    knock->proxies->count--;
    free(knock);
    return fd;
}

static void refuse(struct proxies *proxies, int fd, const struct address *proxy, const char *why) {
    char host[ADDRESS_TEXT_SIZE];
    address_format_host(proxy, host);
    close(fd);
    if (log_backoff_is(&proxies->news, why, host, loop_now(proxies->loop)))
        log_warn(
            L_MSG("refused a connection from a proxy"), L_STR("proxy", host), L_STR("why", why),
            L_STR("cure",
                  "enable the PROXY protocol (TCP) in the proxy, or remove its address from proxy_from"));
}

static void knock_refused(struct knock *knock, const char *why) {
    struct proxies *proxies = knock->proxies;
    struct address from = knock->from;
    refuse(proxies, knock_end(knock), &from, why);
}

static const char *fault_of(enum proxy_result result) {
    return result == PROXY_NONE ? "the connection does not begin with a PROXY protocol header"
                                : "the PROXY protocol header is malformed";
}

// Peeks at the socket and parses the header so far. Returns false if the connection was closed and freed.
static bool look(struct knock *knock) {
    size_t used = 0, before = knock->len;
    ssize_t got =
        recv(sock_fd(knock->sock), knock->header + before, PROXY_MAX - before, MSG_PEEK | MSG_DONTWAIT);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return true;
    // A connection that closes before its header is probably the proxy's health check, so log nothing.
    if (got <= 0) {
        close(knock_end(knock));
        return false;
    }
    knock->len += (size_t)got;
    enum proxy_result result = proxy_read(knock->header, knock->len, &used, &knock->client);
    if (result == PROXY_NONE || result == PROXY_WRONG) {
        knock_refused(knock, fault_of(result));
        return false;
    }
    knock->known = result == PROXY_DONE;
    knock->left = (knock->known ? used : knock->len) - before;
    return true;
}

static void on_ready(void *context, unsigned events) {
    struct knock *knock = context;
    struct proxies *proxies = knock->proxies;
    (void)events;
    if (!knock->known && !look(knock)) return;
    while (knock->left > 0) {
        // With MSG_TRUNC, Linux discards the bytes without copying them.
        ssize_t got = recv(sock_fd(knock->sock), NULL, knock->left, MSG_TRUNC | MSG_DONTWAIT);
        if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
        if (got <= 0) {
            close(knock_end(knock));
            return;
        }
        knock->left -= (size_t)got;
    }
    if (!knock->known) return;
    struct address client = knock->client;
    proxies->accepted(proxies->context, knock_end(knock), &client); // the callback may free `proxies`
}

static void arm(struct proxies *proxies) {
    uint64_t now = loop_now(proxies->loop);
    if (proxies->knocks == NULL)
        timer_stop(proxies->timer);
    else
        timer_start(proxies->timer, proxies->knocks->due_ms > now ? proxies->knocks->due_ms - now : 0, 0);
}

static void on_late(void *context) {
    struct proxies *proxies = context;
    while (proxies->knocks != NULL && proxies->knocks->due_ms <= loop_now(proxies->loop))
        knock_refused(proxies->knocks, "timed out waiting for a complete PROXY protocol header");
    arm(proxies);
}

struct proxies *proxies_open(struct loop *loop, uint64_t patience_ms,
                             void (*accepted)(void *context, int fd, const struct address *from),
                             void *context, struct err *err) {
    struct proxies *proxies = calloc(1, sizeof *proxies);
    if (proxies == NULL) {
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    *proxies =
        (struct proxies){.loop = loop, .patience_ms = patience_ms, .accepted = accepted, .context = context};
    proxies->timer = timer_open(loop, on_late, proxies, err);
    if (proxies->timer != NULL) return proxies;
    free(proxies);
    return NULL;
}

void proxies_take(struct proxies *proxies, int fd, const struct address *proxy) {
    struct knock *knock = proxies->count < PROXIES_MOST ? calloc(1, sizeof *knock) : NULL;
    if (knock != NULL) knock->sock = sock_open(proxies->loop, fd, SOCK_WANT_READ, on_ready, knock, NULL);
    if (knock == NULL || knock->sock == NULL) {
        free(knock);
        refuse(proxies, fd, proxy, "too many connections from the proxy have sent no header yet");
        return;
    }
    knock->proxies = proxies;
    knock->from = knock->client = *proxy;
    knock->due_ms = loop_now(proxies->loop) + proxies->patience_ms;
    DL_APPEND(proxies->knocks, knock);
    if (proxies->count++ == 0) arm(proxies);
}

void proxies_close(struct proxies *proxies) {
    if (proxies == NULL) return;
    while (proxies->knocks != NULL) close(knock_end(proxies->knocks));
    timer_close(proxies->timer);
    free(proxies);
}
