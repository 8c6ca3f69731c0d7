// Passkey signatures and HMAC-SHA-1, with OpenSSL. See signature.h.
#include "net/signature.h"

#include <limits.h>
#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/x509.h>
#include <string.h>

// Signatures are verified on an event loop, so their cost must be bounded. It grows with the exponent's length.
#define RSA_BITS_MIN          2048
#define RSA_BITS_MAX          4096
#define RSA_EXPONENT_BITS_MAX 32

#define P256_COORDINATE_SIZE 32

static bool has_short_exponent(const EVP_PKEY *key) {
    BIGNUM *exponent = NULL;
    bool is_short = EVP_PKEY_get_bn_param(key, OSSL_PKEY_PARAM_RSA_E, &exponent) == 1 &&
                    BN_num_bits(exponent) <= RSA_EXPONENT_BITS_MAX;
    BN_free(exponent);
    return is_short;
}

static bool is_supported(const EVP_PKEY *key) {
    char curve[32];
    if (EVP_PKEY_is_a(key, "RSA"))
        return EVP_PKEY_get_bits(key) >= RSA_BITS_MIN && EVP_PKEY_get_bits(key) <= RSA_BITS_MAX &&
               has_short_exponent(key);
    if (EVP_PKEY_is_a(key, "EC"))
        return EVP_PKEY_get_group_name(key, curve, sizeof curve, NULL) == 1 &&
               strcmp(curve, "prime256v1") == 0;
    return EVP_PKEY_is_a(key, "ED25519");
}

// Returns NULL unless `der` is exactly one supported key.
static EVP_PKEY *read_key(struct str der) {
    if (der.len == 0 || der.len > INT_MAX) return NULL;
    const unsigned char *start = (const unsigned char *)der.ptr, *end = start;
    EVP_PKEY *key = d2i_PUBKEY(NULL, &end, (long)der.len);
    if (key != NULL && end == start + der.len && is_supported(key)) return key;
    EVP_PKEY_free(key);
    return NULL;
}

bool signature_key_supported(struct str public_key) {
    EVP_PKEY *key = read_key(public_key);
    bool supported = key != NULL;
    EVP_PKEY_free(key);
    ERR_clear_error(); // TLS connections on this thread share the error queue.
    return supported;
}

bool signature_verify(struct str public_key, struct str message, struct str signature) {
    EVP_PKEY *key = read_key(public_key);
    EVP_MD_CTX *context = key != NULL && signature.len > 0 ? EVP_MD_CTX_new() : NULL;
    bool valid = context != NULL &&
                 EVP_DigestVerifyInit(context, NULL, EVP_PKEY_is_a(key, "ED25519") ? NULL : EVP_sha256(),
                                      NULL, key) == 1 &&
                 EVP_DigestVerify(context, (const unsigned char *)signature.ptr, signature.len,
                                  (const unsigned char *)message.ptr, message.len) == 1;
    EVP_MD_CTX_free(context);
    EVP_PKEY_free(key);
    ERR_clear_error();
    return valid;
}

// Frees `builder`, which is NULL or incomplete unless `filled` is true.
static bool encode_key(const char *type, OSSL_PARAM_BLD *builder, bool filled, struct buf *der) {
    OSSL_PARAM *parts = filled ? OSSL_PARAM_BLD_to_param(builder) : NULL;
    EVP_PKEY_CTX *context = parts != NULL ? EVP_PKEY_CTX_new_from_name(NULL, type, NULL) : NULL;
    EVP_PKEY *key = NULL;
    unsigned char *bytes = NULL;
    bool built = context != NULL && EVP_PKEY_fromdata_init(context) == 1 &&
                 EVP_PKEY_fromdata(context, &key, EVP_PKEY_PUBLIC_KEY, parts) == 1;
    int len = built ? i2d_PUBKEY(key, &bytes) : 0;
    bool done = len > 0 && buf_append(der, bytes, (size_t)len) == 0;
    OPENSSL_free(bytes);
    EVP_PKEY_free(key);
    EVP_PKEY_CTX_free(context);
    OSSL_PARAM_free(parts);
    OSSL_PARAM_BLD_free(builder);
    ERR_clear_error();
    return done;
}

bool signature_encode_p256(struct str x, struct str y, struct buf *der) {
    uint8_t point[1 + 2 * P256_COORDINATE_SIZE] = {POINT_CONVERSION_UNCOMPRESSED};
    if (x.len != P256_COORDINATE_SIZE || y.len != P256_COORDINATE_SIZE) return false;
    memcpy(point + 1, x.ptr, x.len);
    memcpy(point + 1 + x.len, y.ptr, y.len);
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    bool filled =
        builder != NULL &&
        OSSL_PARAM_BLD_push_utf8_string(builder, OSSL_PKEY_PARAM_GROUP_NAME, "prime256v1", 0) == 1 &&
        OSSL_PARAM_BLD_push_octet_string(builder, OSSL_PKEY_PARAM_PUB_KEY, point, sizeof point) == 1;
    return encode_key("EC", builder, filled, der);
}

bool signature_encode_ed25519(struct str point, struct buf *der) {
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    bool filled =
        builder != NULL && point.len > 0 &&
        OSSL_PARAM_BLD_push_octet_string(builder, OSSL_PKEY_PARAM_PUB_KEY, point.ptr, point.len) == 1;
    return encode_key("ED25519", builder, filled, der);
}

static BIGNUM *read_number(struct str bytes) {
    if (bytes.len == 0 || bytes.len > INT_MAX) return NULL;
    return BN_bin2bn((const unsigned char *)bytes.ptr, (int)bytes.len, NULL);
}

bool signature_encode_rsa(struct str modulus, struct str exponent, struct buf *der) {
    BIGNUM *n = read_number(modulus), *e = read_number(exponent);
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    bool filled = builder != NULL && n != NULL && e != NULL &&
                  OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_N, n) == 1 &&
                  OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_E, e) == 1;
    bool done = encode_key("RSA", builder, filled, der);
    BN_free(n);
    BN_free(e);
    return done;
}

static bool hmac(const char *digest, struct str key, struct str message, uint8_t *mac, size_t size) {
    bool done = EVP_Q_mac(NULL, "HMAC", NULL, digest, NULL, key.ptr, key.len,
                          (const unsigned char *)message.ptr, message.len, mac, size, NULL) != NULL;
    ERR_clear_error();
    return done;
}

bool signature_hmac_sha1(struct str key, struct str message, uint8_t mac[SIGNATURE_SHA1_SIZE]) {
    return hmac("SHA1", key, message, mac, SIGNATURE_SHA1_SIZE);
}

bool signature_hmac_sha256(struct str key, struct str message, uint8_t mac[SIGNATURE_SHA256_SIZE]) {
    return hmac("SHA256", key, message, mac, SIGNATURE_SHA256_SIZE);
}
