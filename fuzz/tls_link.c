// The handshake of an encrypted link, on a network that delays, changes, inserts, drops and reflects bytes.
//
// Like a real child, this one sends the secret as soon as its connection is ready. The fuzzer checks that:
//  - a side becomes ready only if its peer has the same key, and never through a certificate;
//  - the secret is never readable on the network, and the parent decrypts nothing but the secret;
//  - without interference, the link comes up, or both sides learn why it did not.
//
// Input: one byte that selects the parent, and then moves. A move is one byte (its kind, and its direction in the
// top bit) and two bytes with a number.
#include "net/tls_link.h"

#include "net/tls_certificate.h"
#include "world.h"

#include <stdio.h>
#include <unistd.h>

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define SECRET          "the-server-secret-of-the-tree"
#define HAS_CERTIFICATE 0x80u // in the first byte
#define FLIGHTS         4     // enough for a handshake with a HelloRetryRequest

enum parent { PARENT_SAME, PARENT_OTHER, PARENT_SHORT, PARENT_WITHOUT_LINKS, PARENTS };
enum move {
    MOVE_CARRY,   // This many bytes arrive.
    MOVE_CHANGE,  // The byte at this offset is changed by the next byte of the input.
    MOVE_INSERT,  // This many bytes of the input arrive.
    MOVE_DROP,    // This many bytes are lost.
    MOVE_REFLECT, // This many bytes arrive at their sender.
    MOVES
};

struct side {
    struct tls *tls;
    struct buf sent; // bytes that are still on their way to the peer
    struct buf received;
    bool is_broken;
};

struct world {
    enum parent kind;
    struct side child, parent;
    bool has_sent_secret, is_tampered;
};

static struct tls_links *child_links, *parent_links[PARENTS];
static struct tls_context *certified;

static void check_world(struct world *world) {
    bool is_linked = tls_link_state(world->child.tls) == TLS_LINK_READY;
    check(tls_ready(world->child.tls) == is_linked);
    check(world->kind == PARENT_SAME || !(is_linked || tls_ready(world->parent.tls)));
    if (is_linked && !world->has_sent_secret) {
        check(tls_send(world->child.tls, STR(SECRET), &world->child.sent, NULL) == 0);
        world->has_sent_secret = true;
    }
    check(!contains(buf_str(&world->child.sent), STR(SECRET)));
    check(world->child.received.len == 0);
    check(world->parent.received.len == 0 || str_equal_text(buf_str(&world->parent.received), SECRET));
}

static void arrive(struct world *world, struct side *side, struct str bytes) {
    struct buf copy = {0}; // Reflected bytes lie in the buffer that the response is appended to.
    struct err err = {0};
    check(buf_append_str(&copy, bytes) == 0);
    int rc = tls_receive(side->tls, buf_str(&copy), &side->received, &side->sent, &err);
    check(rc == 0 ? !side->is_broken : err.text[0] != '\0' && tls_link_state(side->tls) != TLS_LINK_READY);
    side->is_broken = rc != 0;
    buf_free(&copy);
    check_world(world);
}

static void carry(struct world *world, struct side *from, struct side *to, size_t len) {
    if (len > from->sent.len) len = from->sent.len;
    if (len == 0) return;
    arrive(world, to, (struct str){from->sent.data, len});
    buf_consume(&from->sent, len);
}

static struct str take(struct str *input, size_t len) {
    struct str taken = {input->ptr, len < input->len ? len : input->len};
    input->ptr += taken.len;
    input->len -= taken.len;
    return taken;
}

static void make_move(struct world *world, struct str *input) {
    const uint8_t *bytes = (const uint8_t *)take(input, 3).ptr;
    enum move move = (enum move)((bytes[0] & 0x7f) % MOVES);
    size_t number = (size_t)bytes[1] << 8 | bytes[2];
    struct side *from = bytes[0] & 0x80 ? &world->parent : &world->child;
    struct side *to = bytes[0] & 0x80 ? &world->child : &world->parent;
    world->is_tampered |= move != MOVE_CARRY;
    if (move == MOVE_CARRY || move == MOVE_REFLECT)
        carry(world, from, move == MOVE_CARRY ? to : from, number);
    else if (move == MOVE_INSERT)
        arrive(world, to, take(input, number));
    else if (move == MOVE_DROP && from->sent.len > 0)
        buf_consume(&from->sent, number < from->sent.len ? number : from->sent.len);
    else if (move == MOVE_CHANGE && from->sent.len > 0 && input->len > 0)
        ((uint8_t *)from->sent.data)[number % from->sent.len] ^= (uint8_t)take(input, 1).ptr[0];
}

static void check_outcome(const struct world *world) {
    static const enum tls_link_state expected[PARENTS][2] = {
        [PARENT_SAME] = {TLS_LINK_READY, TLS_LINK_READY},
        [PARENT_OTHER] = {TLS_LINK_OTHER_SECRET, TLS_LINK_OTHER_SECRET},
        [PARENT_SHORT] = {TLS_LINK_OTHER_SECRET, TLS_LINK_SHORT_SECRET},
        [PARENT_WITHOUT_LINKS] = {TLS_LINK_NONE, TLS_LINK_NONE},
    };
    check(tls_link_state(world->child.tls) == expected[world->kind][0]);
    check(tls_link_state(world->parent.tls) == expected[world->kind][1]);
    check(world->kind == PARENT_SAME ? world->parent.received.len > 0 : world->child.is_broken);
}

static void side_free(struct side *side) {
    tls_close(side->tls);
    buf_free(&side->sent);
    buf_free(&side->received);
}

int LLVMFuzzerInitialize(int *argc, char ***argv) {
    (void)argc, (void)argv;
    char directory[] = "/tmp/fuzz-tls-link-XXXXXX", path[64];
    const struct str name = STR("herald.example");
    check(mkdtemp(directory) != NULL);
    struct tls_certificate *certificate = tls_certificate_own(directory, &name, 1, NULL);
    check(certificate != NULL && (certified = tls_context_server(certificate, NULL)) != NULL);
    tls_certificate_close(certificate);
    (void)snprintf(path, sizeof path, "%s/tls_certificate.pem", directory);
    check(unlink(path) == 0);
    (void)snprintf(path, sizeof path, "%s/tls_key.pem", directory);
    check(unlink(path) == 0 && rmdir(directory) == 0);
    child_links = parent_links[PARENT_SAME] = tls_links_open(SECRET, NULL);
    parent_links[PARENT_OTHER] = tls_links_open(SECRET "!", NULL);
    parent_links[PARENT_SHORT] = tls_links_open("short", NULL);
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    if (size == 0) return 0;
    struct str input = {(const char *)data + 1, size - 1};
    struct world world = {.kind = (enum parent)(data[0] % PARENTS)};
    world.child.tls = tls_link_connect(child_links, &world.child.sent, NULL);
    world.parent.tls = world.kind == PARENT_WITHOUT_LINKS
                           ? tls_accept(certified, "herald", NULL)
                           : tls_link_accept(parent_links[world.kind],
                                             data[0] & HAS_CERTIFICATE ? certified : NULL, "herald", NULL);
    check(world.child.tls != NULL && world.parent.tls != NULL);
    while (input.len >= 3) make_move(&world, &input);
    for (int flight = 0; flight < FLIGHTS; flight++) {
        carry(&world, &world.child, &world.parent, SIZE_MAX);
        carry(&world, &world.parent, &world.child, SIZE_MAX);
    }
    if (!world.is_tampered) check_outcome(&world);
    side_free(&world.child);
    side_free(&world.parent);
    return 0;
}
