// Passkey signatures and HMAC-SHA-1, with OpenSSL. See signature.h.
#include "net/signature.h"

#include <limits.h>
#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509.h>
#include <string.h>

// Signatures are verified on an event loop, so their cost must be bounded. It grows with the exponent's length.
#define RSA_BITS_MIN          2048
#define RSA_BITS_MAX          4096
#define RSA_EXPONENT_BITS_MAX 32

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

bool signature_hmac_sha1(struct str key, struct str message, uint8_t mac[SIGNATURE_SHA1_SIZE]) {
    bool done =
        EVP_Q_mac(NULL, "HMAC", NULL, "SHA1", NULL, key.ptr, key.len, (const unsigned char *)message.ptr,
                  message.len, mac, SIGNATURE_SHA1_SIZE, NULL) != NULL;
    ERR_clear_error();
    return done;
}
