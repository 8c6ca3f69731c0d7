// Join tokens: one word that comes through a shell and a mail, and one that did not come through whole is never tried.
#include "cluster/members/member_token.h"

#include "base/secret.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define AUTHORITY "SHA256:ZCp1hHYYoBL4uSuqZZE3Ap4G/s5VhuTc05pWhbEvcMs="

static struct token example(void) {
    struct token token = {.addresses = {"10.0.0.12:3782", "[fd00::12]:3782", "s1.example:4000"},
                          .count = 3,
                          .authority = AUTHORITY};
    for (size_t i = 0; i < sizeof token.secret; i++) token.secret[i] = (uint8_t)(i * 17);
    return token;
}

static void write_word(const struct token *token, char word[TOKEN_TEXT_MAX + 1]) {
    struct buf text = {0};
    assert_int_equal(token_write(token, &text, NULL), 0);
    assert_true(str_copy(buf_str(&text), word, TOKEN_TEXT_MAX + 1));
    buf_free(&text);
}

static void assert_same(const struct token *one, const struct token *other) {
    assert_int_equal(one->count, other->count);
    for (size_t i = 0; i < one->count; i++) assert_string_equal(one->addresses[i], other->addresses[i]);
    assert_string_equal(one->authority, other->authority);
    assert_memory_equal(one->secret, other->secret, sizeof one->secret);
}

static enum err_code fault_of(const char *word, struct err *err) {
    struct token token;
    const struct token none = {0};
    *err = (struct err){0};
    if (token_read(str_of(word), &token, err) == 0) return ERR_NONE;
    assert_memory_equal(&token, &none, sizeof token);
    return err->code;
}

// --- the word ---------------------------------------------------------------------------------------------

// As the first release wrote it: tokens are carried between machines of several.
static const char WORD[] =
    "heraldjoinafscu5meoymkaexyxev2uzmrg4bj4bx6zzkynzg42onfnbnrf5ymwaareizuivlgo6ejtkv3zto657yogeyc4mbogaxdcm"
    "r2gm3tqmqplntgimbqhi5dcms5hiztoobsb5ztcltfpbqw24dmmu5dimbqgc6avx4n";

static void a_token_is_one_word_of_letters_and_digits(void **state) {
    (void)state;
    struct token token = example(), read;
    char word[TOKEN_TEXT_MAX + 1];
    struct err err;
    write_word(&token, word);
    assert_string_equal(word, WORD);
    assert_int_equal(strspn(word, "abcdefghijklmnopqrstuvwxyz0123456789"), strlen(word));
    assert_int_equal(token_read(str_of(word), &read, &err), 0);
    assert_same(&token, &read);
}

static void a_mail_may_wrap_it_and_a_telephone_may_spell_it_large(void **state) {
    (void)state;
    struct token token = example(), read;
    char word[TOKEN_TEXT_MAX + 1] = "\n  ";
    size_t len = 3;
    for (size_t i = 0; WORD[i] != '\0'; i++) {
        if (i > 10 && i % 60 == 0) word[len++] = '\r', word[len++] = '\n', word[len++] = '\t';
        word[len++] = (char)(WORD[i] >= 'a' && i % 7 == 0 ? WORD[i] - 'a' + 'A' : WORD[i]);
    }
    word[len++] = '\n';
    assert_int_equal(token_read((struct str){word, len}, &read, NULL), 0);
    assert_same(&token, &read);
}

static void an_address_that_others_cannot_use_is_left_out(void **state) {
    (void)state;
    struct token token = example(), read;
    char word[TOKEN_TEXT_MAX + 1];
    strcpy(token.addresses[0], "0.0.0.0:3782"); // NOLINT: it fits
    strcpy(token.addresses[2], "s1.example:0"); // NOLINT: it fits
    write_word(&token, word);
    assert_int_equal(token_read(str_of(word), &read, NULL), 0);
    assert_int_equal(read.count, 1);
    assert_string_equal(read.addresses[0], "[fd00::12]:3782");

    struct buf text = {0};
    struct err err;
    token.count = 1;
    assert_int_equal(token_write(&token, &text, &err), -1);
    assert_int_equal(err.code, ERR_INVALID);
    assert_int_equal(text.len, 0);
}

static void the_longest_token_is_read(void **state) {
    (void)state;
    struct token token = example(), read;
    char word[TOKEN_TEXT_MAX + 1];
    token.count = TOKEN_ADDRESSES;
    for (size_t i = 0; i < TOKEN_ADDRESSES; i++) {
        memset(token.addresses[i], 'a' + (int)i, TOKEN_ADDRESS_SIZE);
        memcpy(token.addresses[i] + TOKEN_ADDRESS_SIZE - 7, ":37820", 7);
        token.addresses[i][TOKEN_ADDRESS_SIZE - 2] = '\0';
    }
    write_word(&token, word);
    assert_int_equal(token_read(str_of(word), &read, NULL), 0);
    assert_same(&token, &read);
}

// --- what is wrong ----------------------------------------------------------------------------------------

static void a_cut_or_mistyped_one_is_named_as_such(void **state) {
    (void)state;
    struct err err;
    char word[sizeof WORD];
    for (size_t len = strlen("heraldjoin"); len < sizeof WORD - 1; len++) {
        memcpy(word, WORD, len);
        word[len] = '\0';
        assert_int_equal(fault_of(word, &err), ERR_INVALID);
        assert_non_null(strstr(err.text, "truncated or mistyped"));
    }
    for (size_t at = strlen("heraldjoin"); at < sizeof WORD - 1; at++) {
        for (const char *other = "aq7018 "; *other != '\0'; other++) {
            memcpy(word, WORD, sizeof word);
            if (word[at] == *other) continue;
            word[at] = *other;
            assert_int_equal(fault_of(word, &err), ERR_INVALID);
            assert_non_null(strstr(err.text, "truncated or mistyped"));
        }
    }
    for (size_t at = strlen("heraldjoin"); at + 2 < sizeof WORD; at++) { // two that have changed places
        memcpy(word, WORD, sizeof word);
        word[at] = WORD[at + 1], word[at + 1] = WORD[at];
        assert_int_equal(fault_of(word, &err), WORD[at] == WORD[at + 1] ? ERR_NONE : ERR_INVALID);
    }
}

static void what_is_no_token_is_told_apart(void **state) {
    (void)state;
    const char *const words[] = {"", " ", "heraldjoi", "10.0.0.12:3782", "heraldjim2"};
    struct err err;
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        assert_int_equal(fault_of(words[i], &err), ERR_INVALID);
        assert_non_null(strstr(err.text, "this is not a join token"));
    }
    static char much[TOKEN_TEXT_MAX + 2] = "heraldjoin";
    memset(much + 10, 'a', TOKEN_TEXT_MAX + 1 - 10);
    assert_int_equal(fault_of(much, &err), ERR_INVALID);
    assert_non_null(strstr(err.text, "this is not a join token"));
}

static void one_of_a_newer_herald_says_so(void **state) {
    (void)state;
    struct err err;
    assert_int_equal(fault_of("heraldjoinaj3wqylumv3gk4ranf2ca53jnrwcaytf34rpbrq", &err), ERR_VERSION);
    assert_non_null(strstr(err.text, "newer Herald"));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_token_is_one_word_of_letters_and_digits),
        cmocka_unit_test(a_mail_may_wrap_it_and_a_telephone_may_spell_it_large),
        cmocka_unit_test(an_address_that_others_cannot_use_is_left_out),
        cmocka_unit_test(the_longest_token_is_read),
        cmocka_unit_test(a_cut_or_mistyped_one_is_named_as_such),
        cmocka_unit_test(what_is_no_token_is_told_apart),
        cmocka_unit_test(one_of_a_newer_herald_says_so),
    };
    struct err err;
    if (secret_init(&err) != 0) return 1;
    return cmocka_run_group_tests_name("cluster token", tests, NULL, NULL);
}
