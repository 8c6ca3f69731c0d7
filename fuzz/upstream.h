// What the fuzzers of the upstream provider's responses share.
#pragma once

#include "upstream/responses.h"
#include "world.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct upstream_options fuzz_options = {
    .issuer = "https://i", .client_id = "c", .require = "g=staff", .subject = "sub"};

static inline struct upstream_signin signin_open(void) {
    struct upstream_signin signin = {.options = &fuzz_options,
                                     .parser = parser_open(4096, 32),
                                     .nonce = "n",
                                     .has_userinfo = true,
                                     .now_ms = 1000000};
    check(signin.parser != NULL);
    return signin;
}

// Checks that the verdict is fit for a header, the log and the database. `claims` is the JSON of the user's claims.
static inline void signin_close(struct upstream_signin *signin, enum upstream_verdict verdict,
                                struct str claims, const struct err *err) {
    const struct upstream_user *user = &signin->user;
    const struct str token = buf_str(&signin->access_token);
    struct email email;
    struct login login;
    check((token.len > 0) == (verdict == UPSTREAM_NEEDS_USERINFO) && text_is_one_line(token));
    if (verdict == UPSTREAM_OK) {
        check(contains(claims, STR("\"staff\"")) || contains(claims, STR("\\u")));
        check(user->subject[0] != '\0' && strcmp(user->subject, signin->sub) == 0);
        check(text_is_one_line(str_of(user->subject)) && text_is_one_line(str_of(user->name)));
        check(text_is_one_line(str_of(upstream_user_label(user))));
        check(user->email[0] == '\0' ? !user->email_verified
                                     : email_parse(str_of(user->email), &email, NULL) == 0);
        check(!upstream_user_login(user, &login) || !login_deceives(&login));
    } else if (verdict != UPSTREAM_NEEDS_USERINFO) {
        check(err->text[0] != '\0' && text_is_one_line(str_of(err->text)));
    }
    buf_wipe(&signin->access_token);
    parser_close(signin->parser);
}
