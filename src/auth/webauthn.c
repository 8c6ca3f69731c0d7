// Passkey verification. See webauthn.h.
//
// Authenticator data:  RP ID hash (32) | flags (1) | counter (4) | for a new passkey: AAGUID (16) | ID length (2) | ID | key
#include "auth/webauthn.h"

#include "auth/cose.h"
#include "base/base64.h"
#include "base/secret.h"
#include "base/translatable.h"
#include "net/signature.h"

#define FIELD_MAX   4096 // bytes of the client data, the authenticator data or a signature
#define FLAGS_AT    32
#define HEADER_SIZE 37
#define AAGUID_SIZE 16

enum {
    FLAG_USER_PRESENT = 0x01,
    FLAG_USER_VERIFIED = 0x04,
    FLAG_BACKUP_ELIGIBLE = 0x08,
    FLAG_BACKED_UP = 0x10,
    FLAG_HAS_CREDENTIAL = 0x40,
};

// --- the relying party ------------------------------------------------------------------------------------

bool webauthn_party_of(const char *url, struct webauthn_party *party) {
    char *origin = party->origin;
    if (!str_copy(str_of(url), origin, sizeof party->origin)) return false;
    for (char *at = origin; *at != '\0'; at++)
        if (*at >= 'A' && *at <= 'Z') *at = (char)(*at - 'A' + 'a');
    bool https = strncmp(origin, "https://", 8) == 0;
    if (!https && strncmp(origin, "http://", 7) != 0) return false;
    char *host = origin + (https ? 8 : 7), *port = host + strcspn(host, ":/");
    host[strcspn(host, "/")] = '\0';
    if (strcmp(port, https ? ":443" : ":80") == 0) *port = '\0';
    str_copy((struct str){host, (size_t)(port - host)}, party->id, sizeof party->id);
    const char *dot = strrchr(party->id, '.'), *last_label = dot != NULL ? dot + 1 : party->id;
    if (host[0] == '[' || last_label[strspn(last_label, "0123456789")] == '\0') return false;
    return https || strcmp(last_label, "localhost") == 0;
}

// --- reading a response -----------------------------------------------------------------------------------

static bool decode(const struct value *object, const char *name, size_t max, struct buf *out) {
    const struct value *value = value_member(object, name);
    return value_kind(value) == VALUE_TEXT && value_text(value).len > 0 &&
           base64url_decode(value_text(value), out) == 0 && out->len <= max;
}

// Returns the bytes that follow a big-endian length of two bytes at `offset`, or nothing if `data` is too short.
static struct str prefixed_bytes(struct str data, size_t offset) {
    if (data.len < offset + 2) return (struct str){0};
    size_t len = (size_t)(uint8_t)data.ptr[offset] << 8 | (uint8_t)data.ptr[offset + 1];
    return len <= data.len - offset - 2 ? (struct str){data.ptr + offset + 2, len} : (struct str){0};
}

// Browsers may supply a new passkey's authenticator data only inside the attestation object.
static bool read_authenticator_data(const struct value *inner, struct webauthn_response *response) {
    struct buf attestation = {0}, *out = &response->authenticator_data;
    if (response->ceremony == WEBAUTHN_GET || value_member_text(inner, "authenticatorData").len > 0)
        return decode(inner, "authenticatorData", FIELD_MAX, out);
    struct str data = {0};
    if (decode(inner, "attestationObject", WEBAUTHN_ATTESTATION_MAX, &attestation))
        data = cose_authenticator_data(buf_str(&attestation));
    bool valid = data.len > 0 && data.len <= FIELD_MAX && buf_append_str(out, data) == 0;
    buf_free(&attestation);
    return valid;
}

// The key in the authenticator data comes first, because `publicKey` is only the browser's conversion of it.
// An unsupported key stays empty, so that webauthn_check reports the reason.
static bool read_public_key(const struct value *inner, struct webauthn_response *response) {
    struct str data = buf_str(&response->authenticator_data);
    struct str id = prefixed_bytes(data, HEADER_SIZE + AAGUID_SIZE);
    size_t key_at = HEADER_SIZE + AAGUID_SIZE + 2 + id.len;
    enum cose_result result = COSE_MALFORMED;
    if (id.len > 0)
        result = cose_key_to_der((struct str){data.ptr + key_at, data.len - key_at}, &response->public_key);
    if (result == COSE_OK) return response->public_key.len <= WEBAUTHN_KEY_MAX;
    if (value_member_text(inner, "publicKey").len == 0) return result == COSE_UNSUPPORTED;
    return decode(inner, "publicKey", WEBAUTHN_KEY_MAX, &response->public_key);
}

bool webauthn_response_read(const struct value *credential, enum webauthn_ceremony ceremony,
                            struct webauthn_response *response) {
    const struct value *inner = value_member(credential, "response");
    response->ceremony = ceremony;
    if (!decode(credential, "id", WEBAUTHN_ID_MAX, &response->id) ||
        !decode(inner, "clientDataJSON", FIELD_MAX, &response->client_data) ||
        !read_authenticator_data(inner, response))
        return false;
    if (ceremony == WEBAUTHN_CREATE) return read_public_key(inner, response);
    return decode(inner, "signature", FIELD_MAX, &response->signature) &&
           decode(inner, "userHandle", FIELD_MAX, &response->user_handle);
}

void webauthn_response_fini(struct webauthn_response *response) {
    buf_free(&response->id);
    buf_free(&response->client_data);
    buf_free(&response->authenticator_data);
    buf_free(&response->public_key);
    buf_free(&response->signature);
    buf_free(&response->user_handle);
}

// --- checking a response ----------------------------------------------------------------------------------

static const char *check_client_data(const struct webauthn_response *response,
                                     const struct webauthn_party *party, struct parser *parser,
                                     char challenge[WEBAUTHN_CHALLENGE_MAX + 1]) {
    struct err err;
    const struct value *data = value_read(parser, buf_str(&response->client_data), &err);
    struct str sent = value_member_text(data, "challenge");
    if (!str_equal_text(value_member_text(data, "type"),
                        response->ceremony == WEBAUTHN_CREATE ? "webauthn.create" : "webauthn.get"))
        return "the passkey's client data is malformed or belongs to another operation";
    if (!str_equal_text(value_member_text(data, "origin"), party->origin) ||
        value_is_true(value_member(data, "crossOrigin")))
        return TRANSLATABLE(
            "the passkey was used on another site; open this server at its configured address");
    if (!str_copy(sent, challenge, WEBAUTHN_CHALLENGE_MAX + 1) || strlen(challenge) != sent.len)
        return "the passkey's challenge is malformed";
    return NULL;
}

static const char *check_authenticator_data(const struct webauthn_response *response,
                                            const struct webauthn_party *party) {
    struct str data = buf_str(&response->authenticator_data);
    struct secret_digest party_hash;
    if (data.len < HEADER_SIZE) return "the passkey's authenticator data is too short";
    secret_sha256(str_of(party->id), &party_hash);
    if (memcmp(data.ptr, party_hash.bytes, sizeof party_hash.bytes) != 0)
        return TRANSLATABLE("the passkey belongs to another host name");
    unsigned flags = (uint8_t)data.ptr[FLAGS_AT];
    if ((flags & FLAG_USER_PRESENT) == 0 || (flags & FLAG_USER_VERIFIED) == 0)
        return TRANSLATABLE(
            "the device did not verify you; set up a PIN, a fingerprint or a screen lock on it");
    if ((flags & (FLAG_BACKUP_ELIGIBLE | FLAG_BACKED_UP)) == FLAG_BACKED_UP)
        return "the passkey's flags contradict each other";
    if (response->ceremony == WEBAUTHN_GET) return NULL;
    if ((flags & FLAG_HAS_CREDENTIAL) == 0 ||
        !str_equal(prefixed_bytes(data, HEADER_SIZE + AAGUID_SIZE), buf_str(&response->id)))
        return "the passkey's ID differs from the ID in its authenticator data";
    if (!signature_key_supported(buf_str(&response->public_key)))
        return TRANSLATABLE("the passkey's algorithm is not supported; use ES256, RS256 or Ed25519");
    return NULL;
}

const char *webauthn_check(const struct webauthn_response *response, const struct webauthn_party *party,
                           struct parser *parser, char challenge[WEBAUTHN_CHALLENGE_MAX + 1]) {
    const char *refusal = check_client_data(response, party, parser, challenge);
    return refusal != NULL ? refusal : check_authenticator_data(response, party);
}

// --- stored passkeys --------------------------------------------------------------------------------------

int webauthn_record_write(const struct webauthn_response *created, struct buf *out) {
    const uint8_t len[2] = {(uint8_t)(created->id.len >> 8), (uint8_t)created->id.len};
    bool failed = buf_append(out, len, sizeof len) || buf_append_str(out, buf_str(&created->id)) ||
                  buf_append_str(out, buf_str(&created->public_key));
    return failed ? -1 : 0;
}

struct str webauthn_record_id(struct str record) {
    return prefixed_bytes(record, 0);
}

bool webauthn_verify(const struct webauthn_response *response, struct str record, const struct uuid *owner) {
    struct str id = webauthn_record_id(record);
    struct secret_digest client_hash;
    struct buf message = {0};
    if (id.len == 0 || !str_equal(id, buf_str(&response->id)) ||
        !str_equal(buf_str(&response->user_handle),
                   (struct str){(const char *)owner->bytes, sizeof owner->bytes}))
        return false;
    struct str key = {id.ptr + id.len, record.len - 2 - id.len};
    secret_sha256(buf_str(&response->client_data), &client_hash);
    bool valid = buf_append_str(&message, buf_str(&response->authenticator_data)) == 0 &&
                 buf_append(&message, client_hash.bytes, sizeof client_hash.bytes) == 0 &&
                 signature_verify(key, buf_str(&message), buf_str(&response->signature));
    buf_free(&message);
    return valid;
}
