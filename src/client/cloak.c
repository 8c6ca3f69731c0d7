// TLS on a connection. See cloak.h.
#include "client/cloak.h"

#include "net/tls.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

struct known {
    char server[WHERE_TEXT_MAX], key[TLS_FINGERPRINT_SIZE]; // key "": an authority has to vouch for it
};

struct trust {
    struct tls_context *context; // NULL until it is needed, because loading the system's authorities is slow
    enum herald_tls mode;
    struct known *known;
    size_t count;
};

struct cloak {
    struct tls *tls;
    struct trust *trust;
    struct buf sealed, plain;
    size_t sent; // of `sealed`
    char server[WHERE_TEXT_MAX], host[WHERE_HOST_MAX + 1];
    char met[TLS_FINGERPRINT_SIZE];
    char refused[160]; // why it was not let in
};

// --- whom to trust ----------------------------------------------------------------------------------------

struct trust *trust_open(enum herald_tls mode, const char *ca_file, struct err *err) {
    struct trust *trust = calloc(1, sizeof *trust);
    if (!trust) {
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    trust->mode = mode;
    if (ca_file) trust->context = tls_context_client(&(struct tls_authorities){.file = ca_file}, err);
    if (trust->context || !ca_file) return trust;
    free(trust);
    return NULL;
}

bool trust_exempts_loopback(const struct trust *trust) {
    return trust->mode == HERALD_TLS_REMOTE || trust->mode == HERALD_TLS_REMOTE_FIRST_USE;
}

static bool trusts_first_use(const struct trust *trust) {
    return trust->mode == HERALD_TLS_FIRST_USE || trust->mode == HERALD_TLS_REMOTE_FIRST_USE;
}

void trust_close(struct trust *trust) {
    if (!trust) return;
    tls_context_close(trust->context);
    free(trust->known);
    free(trust);
}

static struct known *find(const struct trust *trust, const char *server) {
    for (size_t i = 0; i < trust->count; i++)
        if (strcasecmp(trust->known[i].server, server) == 0) return &trust->known[i];
    return NULL;
}

int trust_know(struct trust *trust, const char *server, const char *key) {
    struct known *known = find(trust, server);
    if (!known) {
        struct known *more = realloc(trust->known, (trust->count + 1) * sizeof *more);
        if (!more) return -1;
        trust->known = more;
        known = &more[trust->count++];
        str_copy(str_of(server), known->server, sizeof known->server);
    }
    str_copy(str_of(key), known->key, sizeof known->key);
    return 0;
}

int trust_told(struct trust *trust, const char *server, const char *by) {
    char key[TLS_FINGERPRINT_SIZE] = "";
    const struct known *teller = find(trust, by);
    if (find(trust, server)) return 0;
    if (teller) memcpy(key, teller->key, sizeof key);
    return trust_know(trust, server, key);
}

static bool judge(void *context, const struct tls_peer *peer) {
    struct cloak *cloak = context;
    const struct known *known = find(cloak->trust, cloak->server);
    if (known && strcmp(known->key, peer->fingerprint) == 0) return true;
    if (known && known->key[0]) {
        snprintf(cloak->refused, sizeof cloak->refused, "the server's key has changed: it is now %s",
                 peer->fingerprint);
        return false;
    }
    if (!peer->fault) return true;
    if (trusts_first_use(cloak->trust) && !known) { // known once it has proved that the key is its own
        str_copy(str_of(peer->fingerprint), cloak->met, sizeof cloak->met);
        return true;
    }
    snprintf(cloak->refused, sizeof cloak->refused, "untrusted certificate with key %s (%.40s)",
             peer->fingerprint, peer->fault);
    return false;
}

// --- life -------------------------------------------------------------------------------------------------

struct cloak *cloak_open(struct trust *trust, const struct where *server, struct err *err) {
    if (!trust->context) trust->context = tls_context_client(&(struct tls_authorities){.system = true}, err);
    if (!trust->context) return NULL;
    struct cloak *cloak = calloc(1, sizeof *cloak);
    if (!cloak) {
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    cloak->trust = trust;
    memcpy(cloak->server, server->text, sizeof cloak->server);
    memcpy(cloak->host, server->host, sizeof cloak->host);
    if (strchr(cloak->host, ':'))
        cloak->host[strcspn(cloak->host, "%")] = '\0'; // a zone is in no certificate
    struct tls_wish wish = {.host = cloak->host, .protocol = "herald", .accept = judge, .context = cloak};
    cloak->tls = tls_connect(trust->context, &wish, &cloak->sealed, err);
    if (cloak->tls) return cloak;
    cloak_close(cloak);
    return NULL;
}

void cloak_close(struct cloak *cloak) {
    if (!cloak) return;
    tls_close(cloak->tls);
    buf_free(&cloak->sealed);
    buf_wipe(&cloak->plain);
    free(cloak);
}

bool cloak_ready(const struct cloak *cloak) {
    return tls_ready(cloak->tls);
}

bool cloak_ended(const struct cloak *cloak) {
    return tls_ended(cloak->tls);
}

const char *cloak_met(const struct cloak *cloak) {
    return cloak->met;
}

// --- bytes ------------------------------------------------------------------------------------------------

int cloak_take(struct cloak *cloak, struct str bytes, struct err *err) {
    bool greeted = tls_ready(cloak->tls);
    if (tls_receive(cloak->tls, bytes, &cloak->plain, &cloak->sealed, err) != 0)
        return cloak->refused[0] ? err_set(err, ERR_INVALID, "%s", cloak->refused) : -1;
    if (greeted || !tls_ready(cloak->tls) || !cloak->met[0]) return 0;
    if (trust_know(cloak->trust, cloak->server, cloak->met) == 0) return 0;
    return err_set(err, ERR_MEMORY, "out of memory");
}

size_t cloak_plain(struct cloak *cloak, char *to, size_t capacity) {
    size_t len = cloak->plain.len < capacity ? cloak->plain.len : capacity;
    if (len == 0) return 0;
    memcpy(to, cloak->plain.data, len);
    buf_consume(&cloak->plain, len);
    if (cloak->plain.len == 0 && cloak->plain.cap > 4 * (size_t)TLS_RECORD_MAX) buf_wipe(&cloak->plain);
    return len;
}

int cloak_seal(struct cloak *cloak, struct str words, struct err *err) {
    return tls_send(cloak->tls, words, &cloak->sealed, err);
}

bool cloak_holds(const struct cloak *cloak) {
    return cloak->sealed.len > 0;
}

int cloak_flush(struct cloak *cloak, int fd) {
    struct buf *sealed = &cloak->sealed;
    while (cloak->sent < sealed->len) {
        ssize_t len =
            send(fd, sealed->data + cloak->sent, sealed->len - cloak->sent, MSG_NOSIGNAL | MSG_DONTWAIT);
        if (len < 0) return -1;
        cloak->sent += (size_t)len;
    }
    cloak->sent = 0;
    buf_truncate(sealed, 0);
    if (sealed->cap > 4 * (size_t)TLS_RECORD_MAX) buf_free(sealed);
    return 0;
}
