// Who a proxy says that it connects for; and whom we ask.
#include "../wire/guard.h"
#include "net/networks.h"
#include "net/proxy_protocol.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define BYTES(text) {(text), sizeof(text) - 1}
#define SIGNATURE   "\r\n\r\n\0\r\nQUIT\n"
#define TCP4        "\xc0\0\2\7\xc0\0\2\1\xc3\x50\x0e\xc4"
#define V6(last)    "\x20\1\x0d\xb8\0\0\0\0\0\0\0\0\0\0\0" last

#define PROXY_ITSELF "10.0.0.1:1"

static const struct {
    struct str header;
    const char *from; // NULL: it is none
} headers[] = {
    {BYTES("PROXY TCP4 192.0.2.7 192.0.2.1 50000 3780\r\n"), "192.0.2.7:50000"},
    {BYTES("PROXY TCP6 2001:db8::7 2001:db8::1 50000 3780\r\n"), "[2001:db8::7]:50000"},
    {BYTES("PROXY UNKNOWN\r\n"), PROXY_ITSELF},
    {BYTES("PROXY UNKNOWN ffff:f...f:ffff 65535 65535\r\n"), PROXY_ITSELF},
    {BYTES(SIGNATURE "\x21\x11\0\x0c" TCP4), "192.0.2.7:50000"},
    {BYTES(SIGNATURE "\x21\x11\0\x10" TCP4 "\4\0\1x"), "192.0.2.7:50000"}, // with more
    {BYTES(SIGNATURE "\x21\x21\0\x24" V6("\7") V6("\1") "\xc3\x50\x0e\xc4"), "[2001:db8::7]:50000"},
    {BYTES(SIGNATURE "\x20\0\0\0"), PROXY_ITSELF}, // it looks whether we are well
    {BYTES(SIGNATURE "\x20\x11\0\x0c" TCP4), PROXY_ITSELF},
    {BYTES(SIGNATURE "\x21\0\0\0"), PROXY_ITSELF},
    {BYTES("PROXY TCP4 192.0.2.7 192.0.2.1 50000\r\n"), NULL},
    {BYTES("PROXY TCP4 192.0.2.7 192.0.2.1 50000 3780 \r\n"), NULL},
    {BYTES("PROXY TCP4  192.0.2.7 192.0.2.1 50000 3780\r\n"), NULL},
    {BYTES("PROXY TCP4 192.0.2.7 192.0.2.1 50000 65536\r\n"), NULL},
    {BYTES("PROXY TCP4 2001:db8::7 2001:db8::1 50000 3780\r\n"), NULL},
    {BYTES("PROXY TCP6 192.0.2.7 192.0.2.1 50000 3780\r\n"), NULL},
    {BYTES("PROXY TCP4 192.0.2.7 192.0.2.1 50000 3780\n"), NULL},
    {BYTES("PROXY UDP4 192.0.2.7 192.0.2.1 50000 3780\r\n"), NULL},
    {BYTES("{\"command\":\"LOGIN\"}\n"), NULL},
    {BYTES("\x16\3\1"), NULL}, // TLS
    {BYTES(SIGNATURE "\x11\x11\0\x0c" TCP4), NULL},
    {BYTES(SIGNATURE "\x21\x12\0\x0c" TCP4), NULL},
    {BYTES(SIGNATURE "\x21\x11\0\x0b" TCP4), NULL},
};

static enum proxy_result look(struct guard *guard, struct str bytes, size_t *used,
                              char from[ADDRESS_TEXT_SIZE]) {
    struct address address;
    assert_true(address_parse("10.0.0.1", 1, &address));
    struct str copy = guard_copy(guard, bytes.ptr, bytes.len);
    enum proxy_result result = proxy_read(copy.ptr, copy.len, used, &address);
    address_format(&address, from);
    return result;
}

// Cut anywhere, a header that is right goes on; whole, it tells the client, and what follows is the client's.
static void a_header_tells_the_client(void **state) {
    (void)state;
    struct guard guard = guard_open(PROXY_MAX);
    char from[ADDRESS_TEXT_SIZE];
    size_t used = 0;
    for (size_t i = 0; i < sizeof headers / sizeof *headers; i++) {
        struct str header = headers[i].header;
        enum proxy_result result = PROXY_MORE;
        for (size_t len = 0; len <= header.len && result == PROXY_MORE; len++) {
            result = look(&guard, (struct str){header.ptr, len}, &used, from);
            if (headers[i].from) assert_int_equal(result, len < header.len ? PROXY_MORE : PROXY_DONE);
        }
        assert_true(headers[i].from ? result == PROXY_DONE : result == PROXY_WRONG || result == PROXY_NONE);
        assert_string_equal(from, headers[i].from ? headers[i].from : PROXY_ITSELF);
        if (!headers[i].from) continue;
        assert_int_equal(used, header.len);
        struct buf more = {0};
        assert_int_equal(buf_append_str(&more, header) | buf_append_text(&more, "PROXY {}\n"), 0);
        assert_int_equal(look(&guard, buf_str(&more), &used, from), PROXY_DONE);
        buf_free(&more);
        assert_int_equal(used, header.len);
    }
    guard_close(&guard);
}

// Such as the client's certificate, of any length.
static void what_comes_behind_the_addresses_is_not_needed(void **state) {
    static const char header[] = SIGNATURE "\x21\x11\xff\xff" TCP4;
    struct guard guard = guard_open(PROXY_MAX);
    char from[ADDRESS_TEXT_SIZE];
    size_t used = 0;
    (void)state;
    struct buf begun = {0};
    assert_int_equal(buf_append(&begun, header, sizeof header - 1), 0);
    while (begun.len < PROXY_MAX) assert_int_equal(buf_append_text(&begun, "x"), 0);
    assert_int_equal(look(&guard, buf_str(&begun), &used, from), PROXY_DONE);
    assert_int_equal(used, 16 + 0xffff);
    assert_string_equal(from, "192.0.2.7:50000");
    buf_free(&begun);
    guard_close(&guard);
}

static void a_line_without_an_end_is_none(void **state) {
    (void)state;
    struct buf line = {0};
    size_t used;
    struct address from = {0};
    assert_int_equal(buf_append_text(&line, "PROXY UNKNOWN "), 0);
    while (line.len < 107) assert_int_equal(buf_append_text(&line, "x"), 0);
    assert_int_equal(proxy_read(line.data, 106, &used, &from), PROXY_MORE);
    assert_int_equal(proxy_read(line.data, 107, &used, &from), PROXY_WRONG);
    buf_free(&line);
}

// --- networks ---------------------------------------------------------------------------------------------

static void a_network_holds_its_addresses(void **state) {
    (void)state;
    static const struct {
        const char *network, *in, *out, *printed;
    } rows[] = {
        {"10.0.0.0/8", "10.255.0.1", "11.0.0.0", "10.0.0.0/8"},
        {"10.1.2.3", "10.1.2.3", "10.1.2.2", "10.1.2.3"},
        {"10.1.2.3/32", "::ffff:10.1.2.3", "::1", "10.1.2.3"},
        {"192.168.12.0/22", "192.168.15.255", "192.168.16.0", "192.168.12.0/22"},
        {"2001:db8::/33", "2001:db8:7fff::1", "2001:db8:8000::", "2001:db8::/33"},
        {"0.0.0.0/0", "255.1.2.3", "2001:db8::1", "0.0.0.0/0"},
        {"::/0", "1.2.3.4", NULL, "::/0"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct networks networks = {0};
        struct buf printed = {0};
        struct address address;
        assert_true(networks_add(&networks, str_of(rows[i].network)));
        assert_true(address_parse(rows[i].in, 5, &address) && networks_hold(&networks, &address));
        if (rows[i].out) assert_true(address_parse(rows[i].out, 5, &address));
        if (rows[i].out) assert_false(networks_hold(&networks, &address));
        assert_int_equal(networks_print(&networks, 0, &printed), 0);
        assert_true(str_equal_text(buf_str(&printed), rows[i].printed));
        buf_free(&printed);
    }
}

static void what_is_no_network_is_refused(void **state) {
    (void)state;
    static const char *const wrong[] = {"",           "10.0.0.1/8", "10.0.0.0/33", "10.0.0.0/",
                                        "10.0.0.0/x", "/8",         "::/129",      "10.0.0",
                                        "a.example",  "::1%lo",     "10.0.0.0/-1"};
    struct networks networks = {0};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        if (networks_add(&networks, str_of(wrong[i]))) fail_msg("taken: %s", wrong[i]);
    for (unsigned i = 0; i < NETWORKS_MAX; i++) assert_true(networks_add(&networks, STR("10.0.0.0/8")));
    assert_false(networks_add(&networks, STR("10.0.0.0/8")));
    assert_int_equal(networks.count, NETWORKS_MAX);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_header_tells_the_client),
        cmocka_unit_test(what_comes_behind_the_addresses_is_not_needed),
        cmocka_unit_test(a_line_without_an_end_is_none),
        cmocka_unit_test(a_network_holds_its_addresses),
        cmocka_unit_test(what_is_no_network_is_refused),
    };
    return cmocka_run_group_tests_name("the PROXY protocol", tests, NULL, NULL);
}
