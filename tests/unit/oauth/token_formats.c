// The formats that tokens are built from: sealed messages, their contents, and JSON.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/base64.h"
#include "base/seal.h"
#include "oauth/claim_rules.h"
#include "oauth/claims.h"
#include "oauth/sealed.h"
#include "wire/message.h"
#include "wire/signin_change.h"

#include <string.h>

static void a_sealed_message_opens_only_unaltered_and_with_its_key_and_purpose(void **state) {
    (void)state;
    const struct secret_key key = {{1}}, other = {{2}};
    struct buf text = {0}, again = {0};
    char plain[5];
    size_t len;
    assert_int_equal(secret_init(NULL), 0);
    assert_int_equal(seal_encrypt(&key, "code", STR("hello"), &text), 0);
    assert_int_equal(seal_encrypt(&key, "code", STR("hello"), &again), 0);
    assert_false(str_equal(buf_str(&text), buf_str(&again)));
    assert_true(seal_decrypt(&key, "code", buf_str(&text), plain, sizeof plain, &len));
    assert_true(str_equal_text((struct str){plain, len}, "hello"));
    assert_false(seal_decrypt(&other, "code", buf_str(&text), plain, sizeof plain, &len));
    assert_false(seal_decrypt(&key, "request", buf_str(&text), plain, sizeof plain, &len));
    assert_false(seal_decrypt(&key, "code", buf_str(&text), plain, sizeof plain - 1, &len));
    for (size_t i = 0; i < text.len; i++) {
        char before = text.data[i];
        assert_false(seal_decrypt(&key, "code", (struct str){text.data, i}, plain, sizeof plain, &len));
        text.data[i] = before == 'A' ? 'B' : 'A';
        assert_false(seal_decrypt(&key, "code", buf_str(&text), plain, sizeof plain, &len));
        text.data[i] = before;
    }
    buf_free(&text);
    buf_free(&again);
}

static void the_largest_request_can_be_sealed_and_no_part_of_it_decodes(void **state) {
    (void)state;
    struct oauth_request request = {.scopes = SCOPES_ALL, .challenge.present = true, .not_before_ms = -1},
                         read;
    struct buf bytes = {0};
    memset(request.redirect_uri, 'r', sizeof request.redirect_uri - 1);
    memset(request.state, 's', sizeof request.state - 1);
    memset(request.nonce, 'n', sizeof request.nonce - 1);
    memset(request.login_hint, 'l', sizeof request.login_hint - 1);
    assert_int_equal(oauth_request_encode(&request, &bytes), 0);
    assert_true(bytes.len <= SEAL_PLAIN_MAX);
    assert_true(oauth_request_decode(buf_str(&bytes), &read));
    assert_string_equal(read.state, request.state);
    assert_true(read.not_before_ms == -1 && read.challenge.present);
    for (size_t len = 0; len < bytes.len; len++)
        assert_false(oauth_request_decode((struct str){bytes.data, len}, &read));
    assert_int_equal(buf_append_text(&bytes, "x"), 0);
    assert_false(oauth_request_decode(buf_str(&bytes), &read));
    buf_free(&bytes);
}

static void only_a_request_with_a_response_mode_has_a_longer_encoding(void **state) {
    (void)state;
    struct oauth_request request = {0}, read;
    struct buf plain = {0}, with_mode = {0};
    assert_int_equal(oauth_request_encode(&request, &plain), 0);
    assert_int_equal(plain.len, 77); // as in releases without response modes
    request = (struct oauth_request){.mode = OAUTH_MODE_FORM_POST, .cancelled = true};
    assert_int_equal(oauth_request_encode(&request, &with_mode), 0);
    assert_memory_equal(with_mode.data, plain.data, plain.len);
    assert_true(oauth_request_decode(buf_str(&with_mode), &read));
    assert_true(read.mode == OAUTH_MODE_FORM_POST && read.cancelled);
    for (char mode = 0; mode < 4; mode++) {
        with_mode.data[plain.len] = mode;
        assert_int_equal(oauth_request_decode(buf_str(&with_mode), &read), mode == 1 || mode == 2);
    }
    buf_free(&plain);
    buf_free(&with_mode);
}

static void the_json_writer_nests_and_escapes(void **state) {
    (void)state;
    const struct oauth_user user = {.login = "Ann", .name = "\"A\"\n\\"};
    struct buf out = {0};
    struct json_writer json = json_begin(&out);
    json_begin_array(&json, "list");
    json_put_int(&json, NULL, INT64_MIN);
    json_put_text(&json, NULL, NULL);
    json_put_words(&json, NULL, " a  b");
    json_begin_object(&json, NULL);
    json_end_object(&json);
    json_end_array(&json);
    json_put_time(&json, "at", 1);
    oauth_put_user_claims(&json, &user, SCOPE_PROFILE | SCOPE_EMAIL);
    assert_int_equal(json_end(&json), 0);
    assert_int_equal(buf_append(&out, "", 1), 0);
    assert_string_equal(out.data, "{\"list\":[-9223372036854775808,null,[\"a\",\"b\"],{}],"
                                  "\"at\":\"1970-01-01T00:00:00.001Z\","
                                  "\"sub\":\"00000000-0000-0000-0000-000000000000\","
                                  "\"name\":\"\\\"A\\\"\\n\\\\\",\"preferred_username\":\"ann\","
                                  "\"family_name\":\"\\\"A\\\"\\n\\\\\"}");
    buf_free(&out);
}

static void a_token_of_an_unknown_origin_or_with_further_bytes_does_not_decode(void **state) {
    (void)state;
    struct oauth_token token = {.origin = OAUTH_FROM_BACKEND};
    struct buf bytes = {0};
    assert_int_equal(oauth_token_encode(&token, &bytes), 0);
    assert_int_equal(buf_append_text(&bytes, "x"), 0);
    assert_false(oauth_token_decode(buf_str(&bytes), &token));
    buf_truncate(&bytes, bytes.len - 1);
    assert_true(oauth_token_decode(buf_str(&bytes), &token));
    bytes.data[1]++; // The origin follows the version.
    assert_false(oauth_token_decode(buf_str(&bytes), &token));
    buf_free(&bytes);
}

static void an_id_token_hint_needs_this_issuer_a_user_a_session_and_a_client(void **state) {
    (void)state;
    static const char id[] = "00000000-0000-0000-0000-000000000001";
    static const char *const malformed[] = {"", "e30", "e30.", "e30.!", "e30.ew"};
    struct parser *parser = parser_open(4096, 8);
    struct oauth_hint hint;
    char wrong[sizeof hint.client_id + 1] = {0};
    memset(wrong, 'x', sizeof hint.client_id);
    const char *const claims[][4] = {{"here", id, id, "wiki"},
                                     {wrong, id, id, "wiki"},
                                     {"here", wrong, id, "wiki"},
                                     {"here", id, wrong, "wiki"},
                                     {"here", id, id, wrong}};
    for (size_t i = 0; i < sizeof claims / sizeof *claims; i++) {
        struct buf json = {0}, token = {0};
        assert_int_equal(buf_printf(&json, "{\"iss\":\"%s\",\"sub\":\"%s\",\"sid\":\"%s\",\"aud\":\"%s\"}",
                                    claims[i][0], claims[i][1], claims[i][2], claims[i][3]),
                         0);
        assert_int_equal(buf_append_text(&token, "e30."), 0);
        assert_int_equal(base64url_encode(buf_str(&json), &token), 0);
        assert_int_equal(oauth_hint_read(parser, buf_str(&token), "here", &hint), i == 0);
        buf_free(&json);
        buf_free(&token);
    }
    for (size_t i = 0; i < sizeof malformed / sizeof *malformed; i++)
        assert_false(oauth_hint_read(parser, str_of(malformed[i]), "here", &hint));
    parser_close(parser);
}

static void a_stored_rule_cannot_replace_a_standard_claim(void **state) {
    (void)state;
    static struct app_claims claims;
    const bool is_member[APP_CLAIMS_MAX] = {true, true};
    struct buf out = {0};
    assert_true(app_claims_add(&claims, &(struct app_claim){.name = "sub", .value = STR("1")}));
    assert_true(app_claims_add(&claims, &(struct app_claim){.name = "quota", .value = STR("2")}));
    assert_int_equal(oauth_claim_rules_write(&claims, is_member, &(struct oauth_user){0}, NULL, &out), 0);
    assert_true(str_equal_text(buf_str(&out), "\"quota\":2"));
    buf_free(&out);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_sealed_message_opens_only_unaltered_and_with_its_key_and_purpose),
        cmocka_unit_test(the_largest_request_can_be_sealed_and_no_part_of_it_decodes),
        cmocka_unit_test(only_a_request_with_a_response_mode_has_a_longer_encoding),
        cmocka_unit_test(the_json_writer_nests_and_escapes),
        cmocka_unit_test(a_token_of_an_unknown_origin_or_with_further_bytes_does_not_decode),
        cmocka_unit_test(an_id_token_hint_needs_this_issuer_a_user_a_session_and_a_client),
        cmocka_unit_test(a_stored_rule_cannot_replace_a_standard_claim),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
