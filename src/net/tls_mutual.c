// Verifies client certificates on the cluster port. See tls_mutual.h.
//
//   chain presented        condition                                     result
//   node.pem, ca.pem       the cluster's CA signed node.pem              node
//   node.pem, token's CA   the token is valid, its CA signed node.pem    guest (a joining machine)
//   any other, or none                                                   rejected
//
// A guest has its own key, so that a token can be bound to the first machine that uses it. The guest's
// certificate is useless without that key, and the handshake proves possession of the key.
#include "net/tls_mutual.h"

#include "net/tls_private.h"

#include <openssl/err.h>
#include <stdlib.h>
#include <string.h>

#define SHOWN_MOST (16L * 1024) // limit on the certificate chain of an unauthenticated client, in bytes

struct tls_mutual {
    X509 *cluster;
    struct tls_tokens tokens;
};

void tls_mutual_close(struct tls_mutual *mutual) {
    if (mutual == NULL) return;
    X509_free(mutual->cluster);
    free(mutual);
}

// --- verifying the client ----------------------------------------------------------------------------------

static bool read_member(const X509 *shown, char member[TLS_MEMBER_SIZE]) {
    const X509_NAME *subject = X509_get_subject_name(shown);
    int at = X509_NAME_get_index_by_NID(subject, NID_userId, -1);
    const ASN1_STRING *id = at >= 0 ? X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)) : NULL;
    if (id == NULL || ASN1_STRING_length(id) != TLS_MEMBER_SIZE - 1) return false;
    memcpy(member, ASN1_STRING_get0_data(id), TLS_MEMBER_SIZE - 1);
    member[TLS_MEMBER_SIZE - 1] = '\0';
    return strspn(member, "0123456789abcdef") == TLS_MEMBER_SIZE - 1;
}

static bool has_token(const struct tls_mutual *mutual, STACK_OF(X509) * shown) {
    char fingerprint[TLS_FINGERPRINT_SIZE];
    if (sk_X509_num(shown) != 2) return false;
    X509 *own = sk_X509_value(shown, 0), *token = sk_X509_value(shown, 1);
    return tls_fingerprint(token, fingerprint) == 0 &&
           mutual->tokens.is_open(mutual->tokens.context, fingerprint) &&
           X509_verify(own, X509_get0_pubkey(token)) == 1;
}

// The certificate verification callback. Every rejected client gets the same TLS alert.
static int judge(X509_STORE_CTX *store, void *context) {
    const struct tls_mutual *mutual = context;
    struct tls *tls =
        SSL_get_app_data(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
    char member[TLS_MEMBER_SIZE];
    bool fits = X509_verify_cert(store) == 1 && read_member(X509_STORE_CTX_get0_cert(store), member);
    tls->guest = !fits && has_token(mutual, X509_STORE_CTX_get0_untrusted(store));
    fits |= tls->guest;
    ERR_clear_error();
    X509_STORE_CTX_set_error(store, fits ? X509_V_OK : X509_V_ERR_CERT_UNTRUSTED);
    return fits;
}

int tls_visitor(const struct tls *tls, struct tls_visitor *visitor) {
    const X509 *own = SSL_get0_peer_certificate(tls->ssl);
    *visitor = (struct tls_visitor){0};
    if (tls_fingerprint(own, visitor->key) != 0) return -1;
    if (tls->guest)
        return tls_fingerprint(sk_X509_value(SSL_get_peer_cert_chain(tls->ssl), 0), visitor->token);
    (void)read_member(own, visitor->member);
    return 0;
}

// --- the context ------------------------------------------------------------------------------------------

int tls_mutual_demand(const struct tls_mutual *mutual, SSL_CTX *made) {
    // Send no CA list in the certificate request, because it would reveal the CAs to unauthenticated clients.
    SSL_CTX_set_verify(made, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    SSL_CTX_set_cert_verify_callback(made, judge, (void *)mutual);
    SSL_CTX_set_max_cert_list(made, SHOWN_MOST);
    return X509_STORE_add_cert(SSL_CTX_get_cert_store(made), mutual->cluster) == 1 ? 0 : -1;
}

struct tls_context *tls_context_mutual(const struct tls_certificate *own,
                                       const struct tls_certificate *cluster, const struct tls_tokens *tokens,
                                       struct err *err) {
    struct tls_mutual *mutual = malloc(sizeof *mutual);
    if (mutual == NULL) {
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    *mutual = (struct tls_mutual){.cluster = cluster->own, .tokens = *tokens};
    X509_up_ref(cluster->own);
    struct tls_context *made = tls_context_serving(own, mutual, err);
    if (made == NULL) tls_mutual_close(mutual);
    return made;
}
