// Builds the requests of Web Push. See push_request.h.
#include "notify/push_request.h"

#include "base/base64.h"
#include "base/clock.h"
#include "net/signature.h"
#include "net/web_push.h"
#include "wire/json_writer.h"

#include <assert.h>
#include <stdlib.h>

#define TOKEN_LIFETIME_S (12 * INT64_C(3600))
#define TOKEN_RENEWAL_S  (6 * INT64_C(3600))
#define TOKENS_MAX       64 // One more push service replaces the oldest token.
#define TOPIC_BYTES      24 // They are 32 characters in base64url, the most that RFC 8030 permits.
// Apple is reported to refuse valid topics with BadWebPushTopic.
#define ORIGINS_WITHOUT_TOPICS "https://*.push.apple.com"

static_assert(sizeof((struct push_key){0}.private_key) == WEB_PUSH_PRIVATE_SIZE &&
                  sizeof((struct push_device){0}.public_key) == WEB_PUSH_PUBLIC_SIZE &&
                  sizeof((struct push_device){0}.auth) == WEB_PUSH_AUTH_SIZE,
              "the stored keys have the formats of web_push.h");

struct token {
    char origin[PUSH_ORIGIN_MAX + 1]; // empty if the slot is free
    int64_t issued_s;
    struct buf header; // "Authorization: ...", terminated
};

struct push_signer {
    struct web_push *crypto; // NULL until the key has been read
    struct push_key key;
    char subject[sizeof((struct push_settings){0}.address)];
    struct token tokens[TOKENS_MAX];
};

struct push_signer *push_signer_open(void) {
    return calloc(1, sizeof(struct push_signer));
}

static void forget_key(struct push_signer *signer) {
    web_push_close(signer->crypto);
    for (size_t i = 0; i < TOKENS_MAX; i++) buf_wipe(&signer->tokens[i].header);
    secret_wipe(signer, sizeof *signer);
}

void push_signer_close(struct push_signer *signer) {
    if (signer == NULL) return;
    forget_key(signer);
    free(signer);
}

// A snapshot from another node can replace the key, and a reload can change the subject.
static int follow_key(struct push_signer *signer, struct store *store, const char *subject, struct err *err) {
    struct push_key key;
    int found = store_push_key(store, &key, err);
    if (found != 1) return found < 0 ? -1 : err_set(err, ERR_ABSENT, "the server has no VAPID key");
    if (signer->crypto == NULL || !secret_equal(&key, &signer->key, sizeof key) ||
        strcmp(subject, signer->subject) != 0) {
        forget_key(signer);
        signer->key = key;
        str_copy(str_of(subject), signer->subject, sizeof signer->subject);
        signer->crypto = web_push_open(key.private_key);
    }
    secret_wipe(&key, sizeof key);
    return signer->crypto != NULL ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

static int write_header(const struct push_signer *signer, struct str origin, int64_t now_s,
                        struct buf *header) {
    struct str public_key = {(const char *)signer->key.public_key, sizeof signer->key.public_key};
    uint8_t signature[WEB_PUSH_SIGNATURE_SIZE];
    struct buf claims = {0}, signed_part = {0};
    struct json_writer json = json_begin(&claims);
    json_put_str(&json, "aud", origin);
    json_put_int(&json, "exp", now_s + TOKEN_LIFETIME_S);
    json_put_text(&json, "sub", signer->subject);
    bool written =
        json_end(&json) == 0 &&
        base64url_encode(STR("{\"typ\":\"JWT\",\"alg\":\"ES256\"}"), &signed_part) == 0 &&
        buf_append_text(&signed_part, ".") == 0 && base64url_encode(buf_str(&claims), &signed_part) == 0 &&
        web_push_sign(signer->crypto, buf_str(&signed_part), signature) == 0 &&
        buf_printf(header, "Authorization: vapid t=%.*s.", (int)signed_part.len, signed_part.data) == 0 &&
        base64url_encode((struct str){(const char *)signature, sizeof signature}, header) == 0 &&
        buf_append_text(header, ", k=") == 0 && base64url_encode(public_key, header) == 0 &&
        buf_append(header, "", 1) == 0;
    buf_free(&claims);
    buf_free(&signed_part);
    return written ? 0 : -1;
}

// Returns NULL if out of memory.
static const struct token *token_for(struct push_signer *signer, struct str origin) {
    int64_t now_s = clock_wall_ms() / 1000;
    struct token *token = signer->tokens;
    for (size_t i = 0; i < TOKENS_MAX && !str_equal_text(origin, token->origin); i++)
        if (str_equal_text(origin, signer->tokens[i].origin) || signer->tokens[i].issued_s < token->issued_s)
            token = &signer->tokens[i];
    if (str_equal_text(origin, token->origin) && now_s >= token->issued_s &&
        now_s < token->issued_s + TOKEN_RENEWAL_S)
        return token;
    buf_wipe(&token->header);
    *token = (struct token){0};
    if (write_header(signer, origin, now_s, &token->header) != 0) return NULL;
    str_copy(origin, token->origin, sizeof token->origin);
    token->issued_s = now_s;
    return token;
}

// A service keeps only the newest push of each topic for an offline device (RFC 8030, 5.4). The service does not
// know the device's secret, so it can neither identify the room nor see which devices share it.
static int write_topic(struct buf *header, const struct push_device *device, const char *topic) {
    uint8_t mac[SIGNATURE_SHA256_SIZE];
    if (push_origins_match(ORIGINS_WITHOUT_TOPICS, str_of(device->endpoint)).len > 0) return 0;
    bool written = signature_hmac_sha256((struct str){(const char *)device->auth, sizeof device->auth},
                                         str_of(topic), mac) &&
                   buf_append_text(header, "Topic: ") == 0 &&
                   base64url_encode((struct str){(const char *)mac, TOPIC_BYTES}, header) == 0;
    return written ? buf_append(header, "", 1) : -1;
}

int push_request_build(struct push_request *request, struct http_post *post, struct push_signer *signer,
                       struct store *store, const struct push_settings *settings,
                       const struct push_device *device, const struct push_payload *payload,
                       struct err *err) {
    const struct web_push_recipient recipient = {device->public_key, device->auth};
    struct str origin = push_origins_match(settings->origins, str_of(device->endpoint));
    if (origin.len == 0)
        return err_set(err, ERR_INVALID,
                       "the option push_origins no longer permits this device's push service");
    if (follow_key(signer, store, settings->address, err) != 0) return -1;
    const struct token *token = token_for(signer, origin);
    if (token == NULL || buf_append_str(&request->authorization, buf_str(&token->header)) != 0 ||
        buf_append(&request->url, device->endpoint, strlen(device->endpoint) + 1) != 0 ||
        write_topic(&request->topic, device, payload->topic) != 0 ||
        web_push_encrypt(signer->crypto, &recipient, buf_str(&payload->json), NULL, &request->body) != 0)
        return err_set(err, ERR_MEMORY, "out of memory");
    const char *const headers[] = {request->authorization.data,
                                   "Content-Type: application/octet-stream",
                                   "Content-Encoding: aes128gcm",
                                   "TTL: 86400",
                                   "Urgency: high",
                                   request->topic.data, // NULL without a topic
                                   NULL};
    static_assert(sizeof headers <= sizeof post->headers, "the request has room for the headers");
    memcpy((void *)post->headers, (const void *)headers, sizeof headers);
    post->url = request->url.data;
    post->body = buf_str(&request->body);
    return 0;
}

void push_request_fini(struct push_request *request) {
    buf_wipe(&request->url);
    buf_wipe(&request->authorization);
    buf_free(&request->topic);
    buf_free(&request->body);
}
