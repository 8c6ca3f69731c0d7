// Issues X.509 certificates: a server's self-signed certificate, CA certificates, and those that a CA signs.
#include "base/atomic_file.h"
#include "base/secret.h"
#include "net/tls_private.h"

#include <arpa/inet.h>
#include <openssl/bn.h>
#include <openssl/pem.h>
#include <string.h>

#define EARLY_S   (24L * 60 * 60) // backdate certificates, because other clocks may be behind
#define NAME_MOST 253             // longest host name, in bytes

// --- names ------------------------------------------------------------------------------------------------

static GENERAL_NAME *name_numeric(struct str name) {
    char text[64];
    unsigned char bytes[16];
    if (!str_copy(name, text, sizeof text)) return NULL;
    int len = inet_pton(AF_INET, text, bytes) == 1 ? 4 : inet_pton(AF_INET6, text, bytes) == 1 ? 16 : 0;
    ASN1_OCTET_STRING *address = len > 0 ? ASN1_OCTET_STRING_new() : NULL;
    GENERAL_NAME *made = address != NULL ? GENERAL_NAME_new() : NULL;
    if (made != NULL && ASN1_OCTET_STRING_set(address, bytes, len) == 1) {
        GENERAL_NAME_set0_value(made, GEN_IPADD, address);
        return made;
    }
    ASN1_OCTET_STRING_free(address);
    GENERAL_NAME_free(made);
    return NULL;
}

static bool is_host_name(struct str name) {
    if (name.len == 0 || name.len > NAME_MOST) return false;
    for (size_t i = 0; i < name.len; i++) {
        char c = name.ptr[i];
        bool fits = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
                    c == '_' || c == '.';
        if (!fits) return false;
    }
    return true;
}

static GENERAL_NAME *name_of_host(struct str name) {
    ASN1_IA5STRING *text = ASN1_IA5STRING_new();
    GENERAL_NAME *made = text != NULL ? GENERAL_NAME_new() : NULL;
    if (made != NULL && ASN1_STRING_set(text, name.ptr, (int)name.len) == 1) {
        GENERAL_NAME_set0_value(made, GEN_DNS, text);
        return made;
    }
    ASN1_IA5STRING_free(text);
    GENERAL_NAME_free(made);
    return NULL;
}

// Adds the subject alternative names. Skips entries that are neither host names nor IP addresses, because no
// client could request them.
static int add_names(X509 *made, const struct str *names, size_t count) {
    GENERAL_NAMES *all = GENERAL_NAMES_new();
    int rc = -1;
    if (all == NULL) return -1;
    for (size_t i = 0; i < count; i++) {
        GENERAL_NAME *name = name_numeric(names[i]);
        if (name == NULL && !is_host_name(names[i])) continue;
        if (name == NULL) name = name_of_host(names[i]);
        if (name == NULL || sk_GENERAL_NAME_push(all, name) <= 0) {
            GENERAL_NAME_free(name);
            goto out;
        }
    }
    rc = X509_add1_ext_i2d(made, NID_subject_alt_name, all, 0, 0) == 1 ? 0 : -1;
out:
    GENERAL_NAMES_free(all);
    return rc;
}

// --- the other fields -------------------------------------------------------------------------------------

static int add_extension(X509 *made, const X509 *by, int nid, const char *value) {
    X509V3_CTX context;
    X509V3_set_ctx(&context, (X509 *)by, made, NULL, NULL, 0);
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &context, nid, value);
    int rc = extension != NULL && X509_add_ext(made, extension, -1) == 1 ? 0 : -1;
    X509_EXTENSION_free(extension);
    return rc;
}

// Sets a random serial number. A CA always gets serial 1, because its certificate must be reproducible.
static int set_serial(X509 *made, bool authority) {
    unsigned char bytes[16];
    if (authority) return ASN1_INTEGER_set(X509_get_serialNumber(made), 1) == 1 ? 0 : -1;
    secret_random(bytes, sizeof bytes);
    bytes[0] &= 0x7f;
    BIGNUM *number = BN_bin2bn(bytes, sizeof bytes, NULL);
    int rc = number != NULL && BN_to_ASN1_INTEGER(number, X509_get_serialNumber(made)) != NULL ? 0 : -1;
    BN_free(number);
    return rc;
}

static int set_subject(X509 *made, const struct tls_draft *draft) {
    X509_NAME *subject = X509_NAME_new();
    int rc = subject != NULL ? 0 : -1;
    for (size_t i = 0; i < TLS_SUBJECT_MOST && rc == 0; i++) {
        struct str value = draft->subject[i].value;
        if (draft->subject[i].field != NULL &&
            X509_NAME_add_entry_by_txt(subject, draft->subject[i].field, MBSTRING_UTF8,
                                       (const unsigned char *)value.ptr, (int)value.len, -1, 0) != 1)
            rc = -1;
    }
    if (rc == 0 && X509_set_subject_name(made, subject) != 1) rc = -1;
    X509_NAME_free(subject);
    return rc;
}

static int set_time(X509 *made, int days) {
    ASN1_TIME *from = X509_getm_notBefore(made), *until = X509_getm_notAfter(made);
    if (days > 0)
        return X509_gmtime_adj(from, -EARLY_S) != NULL && X509_time_adj_ex(until, days, 0, NULL) != NULL ? 0
                                                                                                         : -1;
    return ASN1_TIME_set_string_X509(from, "19700101000000Z") == 1 &&
                   ASN1_TIME_set_string_X509(until, "99991231235959Z") == 1
               ? 0
               : -1;
}

static int set_use(X509 *made, const X509 *by, const char *use) {
    if (use == NULL)
        return add_extension(made, by, NID_basic_constraints, "critical,CA:TRUE") == 0
                   ? add_extension(made, by, NID_key_usage, "critical,keyCertSign")
                   : -1;
    if (add_extension(made, by, NID_basic_constraints, "critical,CA:FALSE") != 0 ||
        add_extension(made, by, NID_key_usage, "critical,digitalSignature") != 0)
        return -1;
    return add_extension(made, by, NID_ext_key_usage, use);
}

// --- building and signing the certificate ------------------------------------------------------------------

X509 *tls_sign(const struct tls_draft *draft) {
    X509 *made = X509_new();
    const X509 *by = draft->by != NULL ? draft->by->own : made;
    EVP_PKEY *key = draft->by != NULL ? draft->by->key : draft->key;
    // Ed25519 takes no separate digest.
    const EVP_MD *digest = EVP_PKEY_is_a(key, "ED25519") ? NULL : EVP_sha256();
    if (made != NULL && X509_set_version(made, X509_VERSION_3) == 1 &&
        set_serial(made, draft->use == NULL) == 0 && set_time(made, draft->days) == 0 &&
        set_subject(made, draft) == 0 && X509_set_issuer_name(made, X509_get_subject_name(by)) == 1 &&
        X509_set_pubkey(made, draft->key) == 1 && set_use(made, by, draft->use) == 0 &&
        add_extension(made, by, NID_subject_key_identifier, "hash") == 0 &&
        (draft->by == NULL || add_extension(made, by, NID_authority_key_identifier, "keyid") == 0) &&
        (draft->names == NULL || add_names(made, draft->names, draft->name_count) == 0) &&
        X509_sign(made, key, digest) > 0)
        return made;
    X509_free(made);
    return NULL;
}

// --- files ------------------------------------------------------------------------------------------------

// Writes the PEM text in `bio` to a file, and frees `bio`, which may be NULL.
static int write_pem(const char *path, unsigned mode, BIO *bio, bool filled, struct err *err) {
    char *text = NULL;
    long len = filled ? BIO_get_mem_data(bio, &text) : 0;
    int rc =
        len > 0 ? atomic_file_write(path, mode, (struct str){text, (size_t)len}, err) : tls_error(err, path);
    BIO_free(bio);
    return rc;
}

int tls_write_key(const char *path, const EVP_PKEY *key, struct err *err) {
    BIO *bio = BIO_new(BIO_s_secmem());
    bool filled = bio != NULL && PEM_write_bio_PrivateKey(bio, key, NULL, NULL, 0, NULL, NULL) == 1;
    return write_pem(path, 0600, bio, filled, err);
}

int tls_write_chain(const char *path, const struct tls_certificate *certificate, struct err *err) {
    BIO *bio = BIO_new(BIO_s_mem());
    bool filled = bio != NULL && PEM_write_bio_X509(bio, certificate->own) == 1;
    for (int i = 0; filled && i < sk_X509_num(certificate->chain); i++)
        filled = PEM_write_bio_X509(bio, sk_X509_value(certificate->chain, i)) == 1;
    return write_pem(path, 0644, bio, filled, err);
}
