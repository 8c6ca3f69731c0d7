// OAuth parameters. The input is a query string. The fuzzer checks that values survive encoding and decoding,
// that only registered hosts pass as redirect URIs, that every accepted request can be sealed, and
// that no value changes the structure of a response.
#include "base/seal.h"
#include "oauth/authorization.h"
#include "oauth/response.h"
#include "world.h"

#define NOW_MS INT64_C(1800000000000)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct app_settings app = {.flags = APP_PUBLIC,
                                        .redirects = "https://a.example/\nhttp://127.0.0.1/\napp:/\n"};

static void check_round_trip(struct str state) {
    struct oauth_form again = {0};
    struct buf uri = {0};
    check(buf_append_text(&uri, "?") == 0 && oauth_uri_add(&uri, "state", state) == 0);
    for (size_t i = 0; i < uri.len; i++) check(uri.data[i] > ' ' && uri.data[i] < 0x7f && uri.data[i] != '#');
    check(oauth_form_parse((struct str){uri.data + 1, uri.len - 1}, &again) == 0);
    check(again.invalid == NULL && str_equal(again.state, state));
    oauth_form_fini(&again);
    buf_free(&uri);
}

static void check_registered(struct str uri) {
    const struct str host = STR("http://127.0.0.1");
    if (str_equal_text(uri, "https://a.example/") || str_equal_text(uri, "app:/")) return;
    check(uri.len > host.len && memcmp(uri.ptr, host.ptr, host.len) == 0 && uri.ptr[uri.len - 1] == '/');
    for (size_t i = host.len; i < uri.len - 1; i++)
        check(i == host.len ? uri.ptr[i] == ':' : uri.ptr[i] >= '0' && uri.ptr[i] <= '9');
}

static size_t count_of(const struct buf *text, const char *characters) {
    size_t count = 0;
    for (size_t i = 0; i < text->len; i++) count += strchr(characters, text->data[i]) != NULL;
    return count;
}

static void check_response(const struct oauth_request *request) {
    struct oauth_request plain = {.state = "s"};
    struct buf out = {0}, expected = {0};
    if (request->state[0] == '\0') plain.state[0] = '\0';
    struct oauth_response response = {.request = request, .issuer = "https://id", .code = STR("c")};
    check(oauth_response_uri(&response, &out) == 0);
    check(count_of(&out, "#") == (request->mode == OAUTH_MODE_FRAGMENT ? 1u : 0u));
    buf_truncate(&out, 0);
    check(oauth_response_form(&response, "Continue", &out) == 0);
    response.request = &plain;
    check(oauth_response_form(&response, "Continue", &expected) == 0);
    check(count_of(&out, "<>\"'\r\n") == count_of(&expected, "<>\"'\r\n"));
    check(request->mode != OAUTH_MODE_FORM_POST || request->redirect_uri[0] == 'h');
    buf_free(&out);
    buf_free(&expected);
}

static void check_request(const struct oauth_form *form) {
    struct oauth_request request, read;
    struct buf bytes = {0};
    oauth_request_init(&request, &(struct uuid){{1}}, form->redirect_uri, form->state, NOW_MS);
    struct oauth_error error = oauth_authorization_read(form, &app, NOW_MS, &request);
    check_response(&request);
    if (error.code != NULL) return;
    check(request.challenge.present && form->invalid == NULL);
    check(request.confirms || str_equal_text(form->redirect_uri, "https://a.example/"));
    check(oauth_request_encode(&request, &bytes) == 0 && bytes.len <= SEAL_PLAIN_MAX);
    check(oauth_request_decode(buf_str(&bytes), &read) && read.mode == request.mode);
    check(str_equal_text(form->state, read.state) && str_equal_text(form->nonce, read.nonce));
    buf_free(&bytes);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct oauth_form form = {0};
    check(oauth_form_parse((struct str){(const char *)data, size}, &form) == 0);
    check_round_trip(form.state);
    check(oauth_uri_origin(form.redirect_uri).len <= form.redirect_uri.len);
    if (oauth_redirect_allowed(&app, form.redirect_uri)) {
        check_registered(form.redirect_uri);
        check_request(&form);
    }
    oauth_form_fini(&form);
    return 0;
}
