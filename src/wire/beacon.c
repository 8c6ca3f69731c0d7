// Encodes and parses discovery datagrams. See beacon.h.
#include "wire/beacon.h"

#include <inttypes.h>
#include <string.h>

static const char *const words[] = {"GETMASTER", "MASTER", "GETRANK", "RANK", "NEWMASTER"};
#define WORDS (sizeof words / sizeof *words)

static int put(struct buf *out, const char *name, const char *text) {
    return buf_printf(out, ",\"%s\":", name) | value_write_text(out, str_of(text));
}

int beacon_write(const struct beacon *beacon, struct buf *out) {
    int rc = buf_printf(out, "{\"herald\":\"%s\"", words[beacon->word]);
    if (beacon->cluster[0]) rc |= put(out, "cluster", beacon->cluster);
    if (beacon->word != BEACON_GETMASTER && beacon->word != BEACON_GETRANK)
        rc |= buf_printf(out, ",\"rank\":%u,\"clock\":%" PRIu64, beacon->rank, beacon->clock) |
              put(out, "address", beacon->address) | put(out, "http", beacon->http) |
              put(out, "stream", beacon->stream);
    return rc | buf_append_text(out, "}");
}

static bool take(const struct value *object, const char *name, char *to, size_t size) {
    return str_copy(value_member_text(object, name), to, size);
}

bool beacon_read(struct parser *parser, struct str text, struct beacon *beacon) {
    struct err err;
    uint64_t rank = 0;
    *beacon = (struct beacon){0};
    const struct value *object = value_read(parser, text, &err);
    struct str word = value_member_text(object, "herald");
    size_t which = 0;
    while (which < WORDS && !str_equal_text(word, words[which])) which++;
    bool read = which < WORDS && take(object, "cluster", beacon->cluster, sizeof beacon->cluster) &&
                take(object, "address", beacon->address, sizeof beacon->address) &&
                take(object, "http", beacon->http, sizeof beacon->http) &&
                take(object, "stream", beacon->stream, sizeof beacon->stream);
    (void)text_parse_u64(value_member_text(object, "rank"), &rank);
    (void)text_parse_u64(value_member_text(object, "clock"), &beacon->clock);
    beacon->word = (enum beacon_word)which;
    beacon->rank = (unsigned)rank;
    parser_forget(parser);
    return read;
}

bool beacon_is_of(const struct beacon *beacon, const char *cluster) {
    bool asks = beacon->word == BEACON_GETMASTER || beacon->word == BEACON_GETRANK;
    return strcmp(beacon->cluster, cluster) == 0 || (asks && !beacon->cluster[0]);
}
