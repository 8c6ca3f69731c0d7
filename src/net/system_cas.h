// Finds the system's CAs for every TLS client. OpenSSL and libcurl know only the paths of the distribution that
// built them, and scripts/build and the tarball take Debian's libraries to other distributions. libcurl also
// ignores SSL_CERT_FILE and SSL_CERT_DIR.
#pragma once

#include <stdbool.h>
#include <stdlib.h>
#include <unistd.h>

// Returns the first readable PEM file of CAs, or NULL. `built_in` is the library's default, and may be NULL.
static inline const char *system_ca_file(const char *built_in) {
    const char *const files[] = {
        secure_getenv("SSL_CERT_FILE"),
        built_in,
        "/etc/ssl/certs/ca-certificates.crt",                // Debian, Arch, Alpine
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", // Fedora, RHEL
        "/etc/pki/tls/certs/ca-bundle.crt",                  // their older name
        "/etc/ssl/ca-bundle.pem",                            // openSUSE
    };
    for (size_t i = 0; i < sizeof files / sizeof *files; i++)
        if (files[i] != NULL && access(files[i], R_OK) == 0) return files[i];
    return NULL;
}

// Returns the directory of hashed certificates, or NULL for the library's default.
static inline const char *system_ca_directory(void) {
    const char *directory = secure_getenv("SSL_CERT_DIR");
    return directory != NULL && directory[0] != '\0' ? directory : NULL;
}

// Returns true if the system has no file of CAs, and the environment names no directory.
static inline bool system_lacks_cas(const char *built_in) {
    return system_ca_file(built_in) == NULL && system_ca_directory() == NULL;
}
