// Checks the encryption against the example of RFC 8291, and the signatures with OpenSSL's verifier.
#include "net/web_push.h"
#include "base/base64.h"
#include "net/signature.h"

#include <openssl/ec.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void decode(const char *text, uint8_t *bytes, size_t len) {
    struct buf decoded = {0};
    assert_int_equal(base64url_decode(str_of(text), &decoded), 0);
    assert_int_equal(decoded.len, len);
    memcpy(bytes, decoded.data, len);
    buf_free(&decoded);
}

static struct web_push *open_with_new_key(uint8_t public_key[WEB_PUSH_PUBLIC_SIZE]) {
    uint8_t private_key[WEB_PUSH_PRIVATE_SIZE];
    assert_int_equal(web_push_generate(private_key, public_key), 0);
    struct web_push *push = web_push_open(private_key);
    assert_non_null(push);
    return push;
}

static void encryption_gives_the_example_of_rfc_8291(void **state) {
    (void)state;
    uint8_t public_key[WEB_PUSH_PUBLIC_SIZE], auth[WEB_PUSH_AUTH_SIZE], expected[144];
    struct web_push *push = open_with_new_key(public_key);
    struct web_push_randomness fixed;
    struct buf body = {0};
    decode("BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4",
           public_key, sizeof public_key);
    decode("BTBZMqHH6r4Tts7J_aSIgg", auth, sizeof auth);
    decode("yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw", fixed.private_key, sizeof fixed.private_key);
    decode("DGv6ra1nlYgDCS1FRnbzlw", fixed.salt, sizeof fixed.salt);
    decode("DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27ml"
           "mlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A_yl95bQpu6cVPT"
           "pK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN",
           expected, sizeof expected);
    assert_int_equal(web_push_encrypt(push, &(struct web_push_recipient){public_key, auth},
                                      STR("When I grow up, I want to be a watermelon"), &fixed, &body),
                     0);
    assert_int_equal(body.len, sizeof expected);
    assert_memory_equal(body.data, expected, sizeof expected);
    buf_free(&body);
    web_push_close(push);
}

static void the_largest_payload_gives_4096_bytes_with_a_new_salt_and_key(void **state) {
    (void)state;
    static const char payload[WEB_PUSH_PAYLOAD_MAX];
    uint8_t public_key[WEB_PUSH_PUBLIC_SIZE], auth[WEB_PUSH_AUTH_SIZE] = {0};
    struct web_push *push = open_with_new_key(public_key);
    struct buf bodies = {0};
    for (int i = 0; i < 2; i++)
        assert_int_equal(web_push_encrypt(push, &(struct web_push_recipient){public_key, auth},
                                          (struct str){payload, sizeof payload}, NULL, &bodies),
                         0);
    assert_int_equal(bodies.len, 2 * 4096);
    assert_memory_not_equal(bodies.data, bodies.data + 4096, WEB_PUSH_SALT_SIZE);
    assert_memory_not_equal(bodies.data + 21, bodies.data + 4096 + 21, WEB_PUSH_PUBLIC_SIZE);
    buf_free(&bodies);
    web_push_close(push);
}

static void a_point_that_is_not_on_the_curve_is_refused(void **state) {
    (void)state;
    uint8_t public_key[WEB_PUSH_PUBLIC_SIZE], auth[WEB_PUSH_AUTH_SIZE] = {0};
    struct web_push *push = open_with_new_key(public_key);
    struct buf body = {0};
    assert_true(web_push_is_public_key(public_key));
    public_key[0] = (uint8_t)(6 + (public_key[64] & 1)); // OpenSSL would accept this hybrid form.
    assert_false(web_push_is_public_key(public_key));
    public_key[0] = 4;
    public_key[64] ^= 1;
    assert_false(web_push_is_public_key(public_key));
    assert_int_equal(
        web_push_encrypt(push, &(struct web_push_recipient){public_key, auth}, STR("a"), NULL, &body), -1);
    assert_int_equal(body.len, 0);
    buf_free(&body);
    web_push_close(push);
}

static bool verifies(struct str key, const uint8_t signature[WEB_PUSH_SIGNATURE_SIZE]) {
    ECDSA_SIG *numbers = ECDSA_SIG_new();
    unsigned char *der = NULL;
    assert_int_equal(
        ECDSA_SIG_set0(numbers, BN_bin2bn(signature, 32, NULL), BN_bin2bn(signature + 32, 32, NULL)), 1);
    int len = i2d_ECDSA_SIG(numbers, &der);
    bool valid =
        len > 0 && signature_verify(key, STR("claims"), (struct str){(const char *)der, (size_t)len});
    OPENSSL_free(der);
    ECDSA_SIG_free(numbers);
    return valid;
}

static void signatures_with_a_short_r_or_s_are_padded(void **state) {
    (void)state;
    uint8_t public_key[WEB_PUSH_PUBLIC_SIZE], signature[WEB_PUSH_SIGNATURE_SIZE];
    struct web_push *push = open_with_new_key(public_key);
    struct buf key = {0};
    const char *point = (const char *)public_key;
    assert_true(signature_encode_p256((struct str){point + 1, 32}, (struct str){point + 33, 32}, &key));
    for (size_t start = 0; start < sizeof signature; start += 32) {
        // One of 256 numbers is short, so this many attempts practically always find a short number.
        unsigned attempts = 0;
        do assert_int_equal(web_push_sign(push, STR("claims"), signature), 0);
        while (signature[start] != 0 && ++attempts < 10000);
        assert_int_equal(signature[start], 0);
        assert_true(verifies(buf_str(&key), signature));
    }
    buf_free(&key);
    web_push_close(push);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(encryption_gives_the_example_of_rfc_8291),
        cmocka_unit_test(the_largest_payload_gives_4096_bytes_with_a_new_salt_and_key),
        cmocka_unit_test(a_point_that_is_not_on_the_curve_is_refused),
        cmocka_unit_test(signatures_with_a_short_r_or_s_are_padded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
