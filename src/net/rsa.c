// RS256 signatures. See rsa.h.
//
// Every function clears OpenSSL's error queue, because TLS connections on the same thread read that queue.
#include "net/rsa.h"

#include "base/base64.h"

#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>
#include <stdlib.h>

#define KEY_BITS (RSA_SIGNATURE_SIZE * 8)

struct rsa_key {
    EVP_PKEY *pair;
};

int rsa_generate(struct buf *der) {
    unsigned char *bytes = NULL;
    EVP_PKEY *pair = EVP_RSA_gen(KEY_BITS);
    int len = pair != NULL ? i2d_PrivateKey(pair, &bytes) : -1;
    int rc = len > 0 ? buf_append(der, bytes, (size_t)len) : -1;
    if (len > 0) OPENSSL_clear_free(bytes, (size_t)len);
    EVP_PKEY_free(pair);
    ERR_clear_error();
    return rc;
}

struct rsa_key *rsa_open(struct str der) {
    const unsigned char *bytes = (const unsigned char *)der.ptr;
    struct rsa_key *key = malloc(sizeof *key);
    if (key == NULL) return NULL;
    key->pair = d2i_PrivateKey(EVP_PKEY_RSA, NULL, &bytes, (long)der.len);
    ERR_clear_error();
    if (key->pair != NULL && EVP_PKEY_get_size(key->pair) == RSA_SIGNATURE_SIZE) return key;
    rsa_close(key);
    return NULL;
}

void rsa_close(struct rsa_key *key) {
    if (key != NULL) EVP_PKEY_free(key->pair);
    free(key);
}

int rsa_sign(struct rsa_key *key, struct str message, unsigned char signature[RSA_SIGNATURE_SIZE]) {
    size_t len = RSA_SIGNATURE_SIZE;
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    bool done =
        context != NULL && EVP_DigestSignInit(context, NULL, EVP_sha256(), NULL, key->pair) == 1 &&
        EVP_DigestSign(context, signature, &len, (const unsigned char *)message.ptr, message.len) == 1;
    EVP_MD_CTX_free(context);
    ERR_clear_error();
    return done ? 0 : -1;
}

bool rsa_verify(struct rsa_key *key, struct str message, struct str signature) {
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    bool valid = context != NULL && signature.len == RSA_SIGNATURE_SIZE &&
                 EVP_DigestVerifyInit(context, NULL, EVP_sha256(), NULL, key->pair) == 1 &&
                 EVP_DigestVerify(context, (const unsigned char *)signature.ptr, signature.len,
                                  (const unsigned char *)message.ptr, message.len) == 1;
    EVP_MD_CTX_free(context);
    ERR_clear_error();
    return valid;
}

static int append_number(const EVP_PKEY *pair, const char *name, struct buf *out) {
    unsigned char bytes[RSA_SIGNATURE_SIZE];
    BIGNUM *number = NULL;
    int len = -1;
    if (EVP_PKEY_get_bn_param(pair, name, &number) == 1 && BN_num_bytes(number) <= RSA_SIGNATURE_SIZE)
        len = BN_bn2bin(number, bytes);
    BN_free(number);
    ERR_clear_error();
    return len > 0 ? base64url_encode((struct str){(const char *)bytes, (size_t)len}, out) : -1;
}

int rsa_public_parts(const struct rsa_key *key, struct buf *modulus, struct buf *exponent) {
    if (append_number(key->pair, OSSL_PKEY_PARAM_RSA_N, modulus) != 0) return -1;
    return append_number(key->pair, OSSL_PKEY_PARAM_RSA_E, exponent);
}
