// The checks of the provider's responses. The JSON in this file has ' in place of ".
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/base64.h"
#include "upstream/responses.h"
#include "wire/message.h"

#include <stdio.h>
#include <string.h>

#define ISSUER "https://id.example"
#define NOW_MS INT64_C(1800000000000)
// The first of two equal fields counts, so a test puts its own fields before these.
#define VALID_TOKEN "'iss':'" ISSUER "','aud':'herald','nonce':'n','exp':1800000060,'sub':'id-1'"
#define USER        "'groups':'staff','email':'ann@example.org',"
#define VALID_DOCUMENT                                                                                       \
    "'issuer':'" ISSUER "','authorization_endpoint':'" ISSUER "/a','token_endpoint':'" ISSUER "/t'"

static struct upstream_options options;
static struct parser *parser;
static struct upstream_signin signin;
static struct upstream_metadata metadata;
static struct err err;

static int set_up(void **state) {
    (void)state;
    options = (struct upstream_options){
        .issuer = ISSUER, .client_id = "herald", .require = "groups=staff", .subject = "sub"};
    parser = parser_open(65536, 32);
    return parser == NULL;
}

static int tear_down(void **state) {
    (void)state;
    buf_wipe(&signin.access_token);
    parser_close(parser);
    return 0;
}

// The result is valid until the next call.
static struct str object(const char *fields, const char *more) {
    static char text[4096];
    (void)snprintf(text, sizeof text, "{%s%s}", fields, more);
    for (char *quote; (quote = strchr(text, '\'')) != NULL;) *quote = '"';
    return str_of(text);
}

static int discover(const char *fields) {
    return upstream_read_discovery(&options, parser, 200, object(fields, VALID_DOCUMENT), &metadata, &err);
}

static enum upstream_verdict respond(unsigned status, struct str body) {
    buf_wipe(&signin.access_token);
    signin = (struct upstream_signin){
        .options = &options, .parser = parser, .nonce = "n", .has_userinfo = true, .now_ms = NOW_MS};
    return upstream_read_tokens(&signin, status, body, &err);
}

static enum upstream_verdict tokens_with(const char *access_token, const char *claims) {
    struct buf body = {0};
    assert_int_equal(buf_printf(&body, "{\"access_token\":\"%s\",\"id_token\":\"e30.", access_token), 0);
    assert_int_equal(base64url_encode(object(claims, VALID_TOKEN), &body) | buf_append_text(&body, ".x\"}"),
                     0);
    enum upstream_verdict verdict = respond(200, buf_str(&body));
    buf_free(&body);
    return verdict;
}

static enum upstream_verdict tokens(const char *claims) {
    return tokens_with("at", claims);
}

static enum upstream_verdict userinfo(const char *claims) {
    return upstream_read_userinfo(&signin, 200, object(claims, "'sub':'id-1'"), &err);
}

static void assert_names(const char *words) {
    if (strstr(err.text, words) == NULL) fail_msg("\"%s\" lacks \"%s\"", err.text, words);
}

static void an_endpoint_needs_https_unless_it_and_the_issuer_are_on_loopback(void **state) {
    (void)state;
    static const char *const never[] = {"",
                                        "http://id.example/t",
                                        "https://",
                                        "https:///t",
                                        "javascript:x",
                                        "https://id.example/t#x",
                                        "https://id.example/a b",
                                        "https://id.example/\r\n",
                                        "https://ann@id.example/",
                                        "http://127.0.0.1:80@id.example/",
                                        "http://localhost\\.id.example/",
                                        "http://localhost.id.example/",
                                        "http://127.0.0.1.id.example/"};
    assert_true(upstream_url_is_safe(&options, STR("https://other.example:8443/t?p=1")));
    assert_false(upstream_url_is_safe(&options, STR("http://127.0.0.1/t")));
    strcpy(options.issuer, "http://localhost:3000");
    assert_true(upstream_url_is_safe(&options, STR("http://127.0.0.1/t")));
    assert_true(upstream_url_is_safe(&options, STR("http://[::1]:3000/t")));
    for (size_t i = 0; i < sizeof never / sizeof *never; i++)
        if (upstream_url_is_safe(&options, str_of(never[i]))) fail_msg("%s passes", never[i]);
}

static void discovery_needs_the_exact_issuer_and_safe_endpoints(void **state) {
    (void)state;
    char overlong[2048];
    assert_int_equal(discover(""), 0);
    assert_string_equal(metadata.token, ISSUER "/t");
    assert_string_equal(metadata.userinfo, "");
    assert_int_equal(discover("'issuer':'" ISSUER "/',"), -1);
    assert_names("which is " ISSUER "/");
    assert_int_equal(discover("'issuer':'a\\nb',"), -1);
    assert_names("missing or invalid");
    assert_int_equal(discover("'authorization_endpoint':'javascript:x',"), -1);
    assert_names("authorization_endpoint");
    assert_int_equal(discover("'token_endpoint':null,"), -1);
    assert_names("token_endpoint");
    assert_int_equal(discover("'userinfo_endpoint':'http://id.example/u',"), -1);
    assert_names("userinfo_endpoint");
    (void)snprintf(overlong, sizeof overlong, "'token_endpoint':'" ISSUER "/%01024d',", 0);
    assert_int_equal(discover(overlong), -1);
    assert_int_equal(upstream_read_discovery(&options, parser, 200, STR("[]"), &metadata, &err), -1);
    assert_int_equal(
        upstream_read_discovery(&options, parser, 404, object("", VALID_DOCUMENT), &metadata, &err), -1);
}

static void the_required_claim_is_a_scope_only_if_the_provider_lists_it(void **state) {
    (void)state;
    assert_true(discover("'scopes_supported':['email','groups'],") == 0 && metadata.claim_is_scope);
    assert_true(discover("'scopes_supported':['email'],") == 0 && !metadata.claim_is_scope);
    strcpy(options.require, "email=ann@example.org");
    assert_true(discover("'scopes_supported':['email'],") == 0 && !metadata.claim_is_scope);
}

static void an_id_token_must_be_for_this_client_and_this_sign_in(void **state) {
    (void)state;
    static const char *const accepted[] = {USER, USER "'aud':['herald'],",
                                           USER "'aud':['x','herald'],'azp':'herald',",
                                           USER "'exp':1799999701,", USER "'exp':1800000000.5,"};
    static const char *const refused[][2] = {{"'iss':'id.example',", "iss"},
                                             {"'iss':null,", "iss"},
                                             {"'aud':[],", "aud"},
                                             {"'aud':'herald2',", "aud"},
                                             {"'aud':['x','herald'],", "azp"},
                                             {"'azp':'x',", "azp"},
                                             {"'nonce':null,", "nonce"},
                                             {"'nonce':'n\\u0000',", "nonce"},
                                             {"'exp':1799999700,", "exp"},
                                             {"'exp':'1800000060',", "exp"},
                                             {"'exp':-1,", "exp"},
                                             {"'exp':18446744073709551615,", "exp"},
                                             {"'sub':'',", "sub"},
                                             {"'sub':'id-1\\u0000x',", "sub"}};
    for (size_t i = 0; i < sizeof accepted / sizeof *accepted; i++)
        assert_int_equal(tokens(accepted[i]), UPSTREAM_OK);
    assert_int_equal(signin.access_token.len, 0);
    for (size_t i = 0; i < sizeof refused / sizeof *refused; i++) {
        assert_int_equal(tokens(refused[i][0]), UPSTREAM_WRONG);
        assert_names(refused[i][1]);
    }
    assert_int_equal(respond(200, STR("{}")), UPSTREAM_WRONG);
    assert_int_equal(respond(200, object("'id_token':'e30.e30'", "")), UPSTREAM_WRONG);
    assert_int_equal(respond(200, object("'id_token':'e30.!.x'", "")), UPSTREAM_WRONG);
    strcpy(options.issuer, "https://accounts.google.com");
    assert_int_equal(tokens(USER "'iss':'accounts.google.com',"), UPSTREAM_OK);
}

static void the_required_claim_equals_the_value_or_contains_it(void **state) {
    (void)state;
    static const char *const wrong[] = {"'groups':'Staff',", "'groups':'staff x',", "'groups':[['staff']],",
                                        "'groups':{'staff':'staff'},", "'groups':true,"};
    assert_int_equal(tokens("'groups':[1,'staff']," USER), UPSTREAM_OK);
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        assert_int_equal(tokens(wrong[i]), UPSTREAM_LACKS_CLAIM);
        assert_names("the claim groups lacks the required value (provider_require)");
    }
    strcpy(options.require, "employee=true");
    assert_int_equal(tokens(USER "'employee':true,"), UPSTREAM_OK);
    assert_int_equal(tokens(USER "'employee':false,"), UPSTREAM_LACKS_CLAIM);
    strcpy(options.require, "everybody");
    assert_int_equal(tokens("'email':'ann@example.org',"), UPSTREAM_OK);
}

static void userinfo_only_adds_what_the_id_token_lacks(void **state) {
    (void)state;
    assert_int_equal(tokens("'email':'ann@example.org','name':' ',"), UPSTREAM_NEEDS_USERINFO);
    assert_true(str_equal_text(buf_str(&signin.access_token), "at"));
    assert_int_equal(
        userinfo("'groups':'staff','email':'bob@example.org','email_verified':true,'name':'Ann',"),
        UPSTREAM_OK);
    assert_string_equal(signin.user.email, "ann@example.org");
    assert_string_equal(signin.user.name, "Ann");
    assert_false(signin.user.email_verified);

    assert_int_equal(tokens("'groups':'staff','email_verified':true,"), UPSTREAM_NEEDS_USERINFO);
    assert_int_equal(userinfo("'email':'ann@example.org',"), UPSTREAM_OK);
    assert_false(signin.user.email_verified);

    assert_int_equal(tokens(""), UPSTREAM_NEEDS_USERINFO);
    assert_int_equal(userinfo(""), UPSTREAM_LACKS_CLAIM);
    assert_names("the claim groups is missing");
    assert_int_equal(userinfo(USER "'sub':'id-2',"), UPSTREAM_WRONG);
    assert_int_equal(tokens_with("at\\r\\nHost: x", "'groups':'staff',"),
                     UPSTREAM_OK); // It asks for no userinfo.
}

static void another_claim_can_be_the_subject_and_is_never_cut(void **state) {
    (void)state;
    char claims[512];
    strcpy(options.subject, "oid");
    (void)snprintf(claims, sizeof claims, USER "'oid':'%0255d',", 0);
    assert_int_equal(tokens(claims), UPSTREAM_OK);
    assert_int_equal(strlen(signin.user.subject), 255);
    (void)snprintf(claims, sizeof claims, USER "'oid':'%0256d',", 0);
    assert_int_equal(tokens(claims), UPSTREAM_NEEDS_USERINFO);
    assert_int_equal(userinfo(""), UPSTREAM_WRONG);
    assert_names("provider_subject");
}

static void a_refused_secret_differs_from_a_refused_code_and_from_a_failure(void **state) {
    (void)state;
    static const struct {
        const char *fields;
        unsigned status;
        enum upstream_verdict verdict;
    } rows[] = {{"'error':'invalid_client'", 400, UPSTREAM_BAD_CLIENT},
                {"'error':'unauthorized_client'", 401, UPSTREAM_BAD_CLIENT},
                {"'error':'unauthorized_client','error_description':'invalid client secret'", 400,
                 UPSTREAM_BAD_CLIENT},
                {"'error':'unauthorized_client','error_description':'not authorized'", 400, UPSTREAM_WRONG},
                {"'error':'invalid_grant'", 401, UPSTREAM_WRONG},
                {"'error':'two words'", 400, UPSTREAM_UNAVAILABLE},
                {"'error':'invalid_client'", 429, UPSTREAM_UNAVAILABLE},
                {"'error':'invalid_grant'", 500, UPSTREAM_UNAVAILABLE}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        assert_int_equal(respond(rows[i].status, object(rows[i].fields, "")), rows[i].verdict);
}

static void the_proposed_login_is_valid_and_imitates_nobody(void **state) {
    (void)state;
    static const char *const unfit[] = {"", "two words", "ldap:alee", "anonymous",
                                        "\xd0\xb0nn"}; // The last one has a Cyrillic a.
    struct upstream_user user = {
        .subject = "id-1", .username = "alee@corp.example", .email = "ann@example.org"};
    struct login login;
    assert_true(upstream_user_login(&user, &login));
    assert_string_equal(login.name, "alee");
    for (size_t i = 0; i < sizeof unfit / sizeof *unfit; i++) {
        str_copy(str_of(unfit[i]), user.username, sizeof user.username);
        assert_true(upstream_user_login(&user, &login));
        assert_string_equal(login.name, "ann");
    }
    user = (struct upstream_user){.subject = "id-1"};
    assert_false(upstream_user_login(&user, &login));
    assert_string_equal(upstream_user_label(&user), "id-1");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(an_endpoint_needs_https_unless_it_and_the_issuer_are_on_loopback),
        TEST(discovery_needs_the_exact_issuer_and_safe_endpoints),
        TEST(the_required_claim_is_a_scope_only_if_the_provider_lists_it),
        TEST(an_id_token_must_be_for_this_client_and_this_sign_in),
        TEST(the_required_claim_equals_the_value_or_contains_it),
        TEST(userinfo_only_adds_what_the_id_token_lacks),
        TEST(another_claim_can_be_the_subject_and_is_never_cut),
        TEST(a_refused_secret_differs_from_a_refused_code_and_from_a_failure),
        TEST(the_proposed_login_is_valid_and_imitates_nobody),
    };
    return secret_init(NULL) != 0 || cmocka_run_group_tests(tests, NULL, NULL) != 0;
}
