// Encrypts and signs Web Push messages. See web_push.h.
//
//   body = salt (16) | record size (4) | 65 | the sender's public key (65) | AES-128-GCM(payload | 2) | tag (16)
//
// The key exchange uses points directly. An EVP_PKEY for each side would parse the curve again and validate the
// recipient's key with a further multiplication, which P-256 does not need.
#include "net/web_push.h"

#include "base/secret.h"

#include <assert.h>
#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/obj_mac.h>
#include <openssl/param_build.h>
#include <stdlib.h>

#define SCALAR_SIZE       32
#define SHA256_SIZE       32
#define TAG_SIZE          16
#define RECORD_SIZE       4096
#define HEADER_SIZE       (WEB_PUSH_SALT_SIZE + 4 + 1 + WEB_PUSH_PUBLIC_SIZE)
#define LAST_RECORD       2 // the padding delimiter
#define DER_SIGNATURE_MAX 72

static_assert(HEADER_SIZE + WEB_PUSH_PAYLOAD_MAX + 1 + TAG_SIZE == RECORD_SIZE,
              "the largest body has 4,096 bytes");

struct web_push {
    EC_GROUP *curve;
    EVP_PKEY *signing_key;
};

// --- the curve ----------------------------------------------------------------------------------------------

// Returns the given private key as a number, or a random private key if `bytes` is NULL. Returns NULL on failure.
static BIGNUM *new_scalar(const EC_GROUP *curve, const uint8_t *bytes) {
    BIGNUM *scalar = BN_secure_new();
    if (scalar == NULL) return NULL;
    BN_set_flags(scalar, BN_FLG_CONSTTIME);
    bool filled = bytes != NULL ? BN_bin2bn(bytes, SCALAR_SIZE, scalar) != NULL
                                : BN_priv_rand_range(scalar, EC_GROUP_get0_order(curve)) == 1;
    if (filled && !BN_is_zero(scalar)) return scalar;
    BN_clear_free(scalar);
    return NULL;
}

// Returns NULL unless the bytes are an uncompressed point on the curve.
static EC_POINT *read_point(const EC_GROUP *curve, const uint8_t bytes[WEB_PUSH_PUBLIC_SIZE]) {
    EC_POINT *point = bytes[0] == POINT_CONVERSION_UNCOMPRESSED ? EC_POINT_new(curve) : NULL;
    if (point != NULL && EC_POINT_oct2point(curve, point, bytes, WEB_PUSH_PUBLIC_SIZE, NULL) == 1)
        return point;
    EC_POINT_free(point);
    return NULL;
}

// Multiplies `point` by the scalar. NULL stands for the generator, so the product is then the public key.
static bool multiply(const EC_GROUP *curve, const BIGNUM *scalar, const EC_POINT *point,
                     uint8_t product[WEB_PUSH_PUBLIC_SIZE]) {
    EC_POINT *result = EC_POINT_new(curve);
    bool done = result != NULL &&
                EC_POINT_mul(curve, result, point == NULL ? scalar : NULL, point,
                             point != NULL ? scalar : NULL, NULL) == 1 &&
                EC_POINT_point2oct(curve, result, POINT_CONVERSION_UNCOMPRESSED, product,
                                   WEB_PUSH_PUBLIC_SIZE, NULL) == WEB_PUSH_PUBLIC_SIZE;
    EC_POINT_clear_free(result);
    return done;
}

int web_push_generate(uint8_t private_key[WEB_PUSH_PRIVATE_SIZE], uint8_t public_key[WEB_PUSH_PUBLIC_SIZE]) {
    EC_GROUP *curve = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1);
    BIGNUM *scalar = curve != NULL ? new_scalar(curve, NULL) : NULL;
    bool done = scalar != NULL && multiply(curve, scalar, NULL, public_key) &&
                BN_bn2binpad(scalar, private_key, SCALAR_SIZE) == SCALAR_SIZE;
    BN_clear_free(scalar);
    EC_GROUP_free(curve);
    ERR_clear_error(); // TLS connections on this thread share the error queue.
    return done ? 0 : -1;
}

bool web_push_is_public_key(const uint8_t public_key[WEB_PUSH_PUBLIC_SIZE]) {
    EC_GROUP *curve = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1);
    EC_POINT *point = curve != NULL ? read_point(curve, public_key) : NULL;
    bool valid = point != NULL;
    EC_POINT_free(point);
    EC_GROUP_free(curve);
    ERR_clear_error();
    return valid;
}

// --- signing ------------------------------------------------------------------------------------------------

static EVP_PKEY *new_signing_key(const BIGNUM *scalar) {
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    bool filled =
        builder != NULL &&
        OSSL_PARAM_BLD_push_utf8_string(builder, OSSL_PKEY_PARAM_GROUP_NAME, "prime256v1", 0) == 1 &&
        OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_PRIV_KEY, scalar) == 1;
    OSSL_PARAM *parts = filled ? OSSL_PARAM_BLD_to_param(builder) : NULL;
    EVP_PKEY_CTX *context = parts != NULL ? EVP_PKEY_CTX_new_from_name(NULL, "EC", NULL) : NULL;
    EVP_PKEY *key = NULL;
    if (context != NULL && EVP_PKEY_fromdata_init(context) == 1)
        (void)EVP_PKEY_fromdata(context, &key, EVP_PKEY_KEYPAIR, parts); // A failure leaves the key NULL.
    EVP_PKEY_CTX_free(context);
    OSSL_PARAM_free(parts);
    OSSL_PARAM_BLD_free(builder);
    return key;
}

struct web_push *web_push_open(const uint8_t private_key[WEB_PUSH_PRIVATE_SIZE]) {
    struct web_push *push = calloc(1, sizeof *push);
    if (push == NULL) return NULL;
    push->curve = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1);
    BIGNUM *scalar = push->curve != NULL ? new_scalar(push->curve, private_key) : NULL;
    if (scalar != NULL) push->signing_key = new_signing_key(scalar);
    BN_clear_free(scalar);
    ERR_clear_error();
    if (push->signing_key != NULL) return push;
    web_push_close(push);
    return NULL;
}

void web_push_close(struct web_push *push) {
    if (push == NULL) return;
    EVP_PKEY_free(push->signing_key);
    EC_GROUP_free(push->curve);
    free(push);
}

int web_push_sign(struct web_push *push, struct str message, uint8_t signature[WEB_PUSH_SIGNATURE_SIZE]) {
    uint8_t der[DER_SIGNATURE_MAX];
    const uint8_t *start = der;
    size_t len = sizeof der;
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    bool is_signed = context != NULL &&
                     EVP_DigestSignInit(context, NULL, EVP_sha256(), NULL, push->signing_key) == 1 &&
                     EVP_DigestSign(context, der, &len, (const uint8_t *)message.ptr, message.len) == 1;
    ECDSA_SIG *numbers = is_signed ? d2i_ECDSA_SIG(NULL, &start, (long)len) : NULL;
    // In about one of 128 signatures, r or s starts with a zero byte and needs padding.
    bool done = numbers != NULL &&
                BN_bn2binpad(ECDSA_SIG_get0_r(numbers), signature, SCALAR_SIZE) == SCALAR_SIZE &&
                BN_bn2binpad(ECDSA_SIG_get0_s(numbers), signature + SCALAR_SIZE, SCALAR_SIZE) == SCALAR_SIZE;
    ECDSA_SIG_free(numbers);
    EVP_MD_CTX_free(context);
    ERR_clear_error();
    return done ? 0 : -1;
}

// --- encrypting ---------------------------------------------------------------------------------------------

// The intermediate values, with the names of RFC 8291. AES uses the start of `cek` and of `nonce`.
struct secrets {
    uint8_t shared_point[WEB_PUSH_PUBLIC_SIZE];
    uint8_t prk_key[SHA256_SIZE], ikm[SHA256_SIZE], prk[SHA256_SIZE], cek[SHA256_SIZE], nonce[SHA256_SIZE];
};

static bool hmac(const uint8_t *key, size_t key_len, const void *data, size_t len, uint8_t mac[SHA256_SIZE]) {
    return EVP_Q_mac(NULL, "HMAC", NULL, "SHA256", NULL, key, key_len, data, len, mac, SHA256_SIZE, NULL) !=
           NULL;
}

// No output is longer than a hash, so each step of HKDF is one HMAC, whose input ends with the counter 1.
static bool derive(const struct web_push_recipient *recipient, const uint8_t *sender, const uint8_t *salt,
                   struct secrets *secrets) {
    static const char label[] = "WebPush: info";
    const struct str cek_info = STR("Content-Encoding: aes128gcm\0\1"),
                     nonce_info = STR("Content-Encoding: nonce\0\1");
    uint8_t key_info[sizeof label + WEB_PUSH_PUBLIC_SIZE + WEB_PUSH_PUBLIC_SIZE + 1];
    memcpy(key_info, label, sizeof label);
    memcpy(key_info + sizeof label, recipient->public_key, WEB_PUSH_PUBLIC_SIZE);
    memcpy(key_info + sizeof label + WEB_PUSH_PUBLIC_SIZE, sender, WEB_PUSH_PUBLIC_SIZE);
    key_info[sizeof key_info - 1] = 1;
    return hmac(recipient->auth, WEB_PUSH_AUTH_SIZE, secrets->shared_point + 1, SCALAR_SIZE,
                secrets->prk_key) &&
           hmac(secrets->prk_key, SHA256_SIZE, key_info, sizeof key_info, secrets->ikm) &&
           hmac(salt, WEB_PUSH_SALT_SIZE, secrets->ikm, SHA256_SIZE, secrets->prk) &&
           hmac(secrets->prk, SHA256_SIZE, cek_info.ptr, cek_info.len, secrets->cek) &&
           hmac(secrets->prk, SHA256_SIZE, nonce_info.ptr, nonce_info.len, secrets->nonce);
}

// Writes the encrypted payload, the delimiter and the tag.
static bool write_record(const struct secrets *secrets, struct str payload, uint8_t *record) {
    const uint8_t delimiter = LAST_RECORD;
    uint8_t *tag = record + payload.len + 1;
    int len;
    EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();
    bool done =
        context != NULL &&
        EVP_EncryptInit_ex(context, EVP_aes_128_gcm(), NULL, secrets->cek, secrets->nonce) == 1 &&
        EVP_EncryptUpdate(context, record, &len, (const uint8_t *)payload.ptr, (int)payload.len) == 1 &&
        EVP_EncryptUpdate(context, record + payload.len, &len, &delimiter, 1) == 1 &&
        EVP_EncryptFinal_ex(context, tag, &len) == 1 &&
        EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_GET_TAG, TAG_SIZE, tag) == 1;
    EVP_CIPHER_CTX_free(context);
    return done;
}

int web_push_encrypt(struct web_push *push, const struct web_push_recipient *recipient, struct str payload,
                     const struct web_push_randomness *fixed, struct buf *out) {
    static const uint8_t sizes[] = {0, 0, RECORD_SIZE >> 8, RECORD_SIZE & 0xff, WEB_PUSH_PUBLIC_SIZE};
    assert(payload.len <= WEB_PUSH_PAYLOAD_MAX);
    size_t size = HEADER_SIZE + payload.len + 1 + TAG_SIZE;
    if (buf_reserve(out, size) != 0) return -1;
    uint8_t *salt = (uint8_t *)out->data + out->len, *sender = salt + WEB_PUSH_SALT_SIZE + sizeof sizes;
    if (fixed != NULL)
        memcpy(salt, fixed->salt, WEB_PUSH_SALT_SIZE);
    else
        secret_random(salt, WEB_PUSH_SALT_SIZE);
    memcpy(salt + WEB_PUSH_SALT_SIZE, sizes, sizeof sizes);

    struct secrets secrets;
    BIGNUM *scalar = new_scalar(push->curve, fixed != NULL ? fixed->private_key : NULL);
    EC_POINT *point = read_point(push->curve, recipient->public_key);
    bool done = scalar != NULL && point != NULL && multiply(push->curve, scalar, NULL, sender) &&
                multiply(push->curve, scalar, point, secrets.shared_point) &&
                derive(recipient, sender, salt, &secrets) &&
                write_record(&secrets, payload, salt + HEADER_SIZE);
    secret_wipe(&secrets, sizeof secrets);
    EC_POINT_free(point);
    BN_clear_free(scalar);
    ERR_clear_error();
    if (done) out->len += size;
    return done ? 0 : -1;
}
