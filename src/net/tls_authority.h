// The certificates by which the nodes of a cluster authenticate each other. They need no renewal or
// distribution.
//
//   cluster secret ──► CA key ──► ca.pem, byte-identical on every node
//                        │ signs
//                        ▼
//                      node.pem, for node.key, which never leaves its machine
//
// Any holder of the cluster secret can sign certificates, and can therefore act as a node. A join token has
// its own secret, from which a second CA is derived. A joining machine (a guest) uses that CA to prove that
// it holds both the token and its own private key. All certificates are valid from 1970 to 9999, so a wrong
// system clock cannot lock a node out.
//
// The files are PEM, so that etcd and libcurl can use them. These calls block on disk I/O, so do not make
// them on an event loop.
#pragma once

#include "base/err.h"
#include "base/text.h"
#include "net/tls_certificate.h"

#include <stddef.h>

#define TLS_AUTHORITY_FILE "ca.pem"
#define TLS_NODE_FILE      "node.pem" // the machine's certificate, followed by its issuer's
#define TLS_NODE_KEY_FILE  "node.key" // the machine's private key, mode 0600
#define TLS_MEMBER_SIZE    17         // size of a node ID: 16 lower-case hex digits and the NUL

// Derive a CA deterministically from a secret. The result is an ordinary certificate with a fingerprint, and
// the caller must close it. Both return NULL and set `err` on failure.
struct tls_certificate *tls_authority_of_cluster(struct str secret, struct err *err);
struct tls_certificate *tls_authority_of_token(struct str secret, struct err *err);

// Writes a node's TLS files into `directory`. `names` are the node's IP addresses and host names. node.key is
// generated once, but the certificate is reissued on every call, so that it has the current names. Returns
// the node's certificate, which the caller owns. On failure, returns NULL and sets `err`; each file is then
// either its old or its new version.
struct tls_certificate *tls_member_papers(const char *directory, const struct tls_certificate *cluster,
                                          const char member[TLS_MEMBER_SIZE], const struct str *names,
                                          size_t count, struct err *err);
// Like tls_member_papers, for a joining machine. Writes node.key and a node.pem signed by the join token's
// CA, but no ca.pem.
struct tls_certificate *tls_guest_papers(const char *directory, const struct tls_certificate *token,
                                         struct err *err);
