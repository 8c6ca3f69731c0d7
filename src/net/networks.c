// Parses and matches lists of CIDR networks. See networks.h.
#include "net/networks.h"

#include <arpa/inet.h>
#include <string.h>

#define IPV4_BITS 96 // length of the prefix of an IPv4-mapped IPv6 address

// The prefix of IPv4-mapped addresses, ::ffff:0:0/96.
static const uint8_t mapped[IPV4_BITS / 8] = {[10] = 0xff, [11] = 0xff};

static bool bytes_of(const struct address *address, uint8_t bytes[16]) {
    switch (address->storage.any.sa_family) {
    case AF_INET:
        memcpy(bytes, mapped, sizeof mapped);
        memcpy(bytes + sizeof mapped, &address->storage.v4.sin_addr, 4);
        return true;
    case AF_INET6: memcpy(bytes, &address->storage.v6.sin6_addr, 16); return true;
    default: return false;
    }
}

// Returns whether the first `bits` bits of two addresses are equal.
static bool same_start(const uint8_t a[16], const uint8_t b[16], unsigned bits) {
    unsigned whole = bits / 8, rest = bits % 8;
    return memcmp(a, b, whole) == 0 && (rest == 0 || ((a[whole] ^ b[whole]) >> (8 - rest)) == 0);
}

static bool ends_in_zeros(const uint8_t bytes[16], unsigned bits) {
    for (unsigned i = bits; i < 128; i++)
        if (bytes[i / 8] & (0x80u >> (i % 8))) return false;
    return true;
}

bool networks_add(struct networks *networks, struct str text) {
    const char *slash = text.len > 0 ? memchr(text.ptr, '/', text.len) : NULL;
    struct str host = {text.ptr, slash ? (size_t)(slash - text.ptr) : text.len};
    char plain[ADDRESS_TEXT_SIZE];
    struct address address;
    uint64_t bits = 128;
    if (networks->count == NETWORKS_MAX || memchr(host.ptr ? host.ptr : "", '\0', host.len)) return false;
    if (!str_copy(host, plain, sizeof plain) || strchr(plain, '%') || !address_parse(plain, 0, &address))
        return false;
    if (slash) {
        unsigned before = address.storage.any.sa_family == AF_INET ? IPV4_BITS : 0;
        if (!text_parse_u64((struct str){slash + 1, text.len - host.len - 1}, &bits) || bits > 128 - before)
            return false;
        bits += before;
    }
    uint8_t *bytes = networks->at[networks->count].bytes;
    if (!bytes_of(&address, bytes) || !ends_in_zeros(bytes, (unsigned)bits)) return false;
    networks->at[networks->count++].bits = (uint8_t)bits;
    return true;
}

int networks_print(const struct networks *networks, unsigned index, struct buf *out) {
    const uint8_t *bytes = networks->at[index].bytes;
    unsigned bits = networks->at[index].bits;
    char text[INET6_ADDRSTRLEN] = "";
    bool v4 = bits >= IPV4_BITS && memcmp(bytes, mapped, sizeof mapped) == 0;
    (void)inet_ntop(v4 ? AF_INET : AF_INET6, v4 ? bytes + 12 : bytes, text, sizeof text);
    return bits == 128 ? buf_append_text(out, text)
                       : buf_printf(out, "%s/%u", text, v4 ? bits - IPV4_BITS : bits);
}

bool networks_hold(const struct networks *networks, const struct address *address) {
    uint8_t bytes[16];
    if (networks->count == 0 || !bytes_of(address, bytes)) return false;
    for (unsigned i = 0; i < networks->count; i++)
        if (same_start(bytes, networks->at[i].bytes, networks->at[i].bits)) return true;
    return false;
}
