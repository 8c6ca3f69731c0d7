// Encodes and decodes codes, tokens and pending requests. See sealed.h.
#include "oauth/sealed.h"

#include "wire/coder.h"
#include "wire/signin_change.h"

#define FORMAT_VERSION 1

static int64_t code_time(struct coder *coder, int64_t ms) {
    return (int64_t)code_natural(coder, (uint64_t)ms, 8);
}

static unsigned code_scopes(struct coder *coder, unsigned scopes) {
    uint64_t value = code_natural(coder, scopes, 1);
    coder_require(coder, value <= SCOPES_ALL);
    return (unsigned)value;
}

static void code_version(struct coder *coder) {
    coder_require(coder, code_natural(coder, FORMAT_VERSION, 1) == FORMAT_VERSION);
}

static void code_challenge(struct coder *coder, struct oauth_challenge *challenge) {
    challenge->present = code_flag(coder, challenge->present);
    if (challenge->present) code_bytes(coder, challenge->digest.bytes, sizeof challenge->digest.bytes);
}

static void code_token(struct coder *coder, struct oauth_token *token) {
    code_version(coder);
    uint64_t origin = code_natural(coder, token->origin, 1);
    coder_require(coder, origin <= OAUTH_FROM_BACKEND);
    if (origin <= OAUTH_FROM_BACKEND) token->origin = (enum oauth_origin)origin;
    token->scopes = code_scopes(coder, token->scopes);
    code_uuid(coder, &token->account);
    token->credential_version = code_natural(coder, token->credential_version, 8);
    token->account_version = code_natural(coder, token->account_version, 8);
    code_uuid(coder, &token->app);
    code_uuid(coder, &token->source);
    token->source_version = code_natural(coder, token->source_version, 8);
    token->issued_ms = code_time(coder, token->issued_ms);
    token->expires_ms = code_time(coder, token->expires_ms);
}

static void code_code(struct coder *coder, struct oauth_code *code) {
    code_token(coder, &code->token);
    code_uuid(coder, &code->session);
    code_bytes(coder, code->redirect_uri.bytes, sizeof code->redirect_uri.bytes);
    code_challenge(coder, &code->challenge);
    CODE_TEXT(coder, code->nonce, 0);
}

// This tail is left out in the query mode, so that nodes which know no other mode can read the request.
static void code_mode(struct coder *coder, struct oauth_request *request) {
    if (coder->out != NULL ? request->mode == OAUTH_MODE_QUERY : coder->left.len == 0) return;
    uint64_t mode = code_natural(coder, request->mode, 1);
    coder_require(coder, mode == OAUTH_MODE_FRAGMENT || mode == OAUTH_MODE_FORM_POST);
    if (coder->status == 0) request->mode = (enum oauth_mode)mode;
    request->cancelled = code_flag(coder, request->cancelled);
}

static void code_request(struct coder *coder, struct oauth_request *request) {
    code_version(coder);
    request->logout = code_flag(coder, request->logout);
    code_uuid(coder, &request->app);
    request->expires_ms = code_time(coder, request->expires_ms);
    CODE_TEXT(coder, request->redirect_uri, 0);
    CODE_TEXT(coder, request->state, 0);
    if (request->logout) {
        if (coder->out != NULL ? request->unregistered_uri[0] != '\0' : coder->left.len > 0)
            CODE_TEXT(coder, request->unregistered_uri, 1);
        return;
    }
    request->scopes = code_scopes(coder, request->scopes);
    code_challenge(coder, &request->challenge);
    CODE_TEXT(coder, request->nonce, 0);
    CODE_TEXT(coder, request->login_hint, 0);
    request->confirms = code_flag(coder, request->confirms); // A silent request never reaches the login page.
    code_uuid(coder, &request->subject);
    request->not_before_ms = code_time(coder, request->not_before_ms);
    code_uuid(coder, &request->replaced_session);
    code_mode(coder, request);
}

static bool is_complete(const struct coder *coder) {
    return coder->status == 0 && coder->left.len == 0;
}

int oauth_token_encode(const struct oauth_token *token, struct buf *out) {
    struct coder coder = {.out = out};
    struct oauth_token copy = *token;
    code_token(&coder, &copy);
    return coder.status;
}

bool oauth_token_decode(struct str bytes, struct oauth_token *token) {
    struct coder coder = {.left = bytes};
    *token = (struct oauth_token){0};
    code_token(&coder, token);
    return is_complete(&coder);
}

int oauth_code_encode(const struct oauth_code *code, struct buf *out) {
    struct coder coder = {.out = out};
    struct oauth_code copy = *code;
    code_code(&coder, &copy);
    return coder.status;
}

bool oauth_code_decode(struct str bytes, struct oauth_code *code) {
    struct coder coder = {.left = bytes};
    *code = (struct oauth_code){0};
    code_code(&coder, code);
    return is_complete(&coder);
}

int oauth_request_encode(const struct oauth_request *request, struct buf *out) {
    struct coder coder = {.out = out};
    struct oauth_request copy = *request;
    code_request(&coder, &copy);
    return coder.status;
}

bool oauth_request_decode(struct str bytes, struct oauth_request *request) {
    struct coder coder = {.left = bytes};
    *request = (struct oauth_request){0};
    code_request(&coder, request);
    return is_complete(&coder);
}
