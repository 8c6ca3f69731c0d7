// An HTTP client that runs many requests concurrently.
//
//   http_client_send ──► pool of keep-alive connections ──► server
//   http_client_wait ◄── a finished request, with its response or error
//
// The client ignores proxy environment variables, follows no redirects, and does not normalize paths. Each
// client must be used by only one thread.
#pragma once

#include "base/buf.h"
#include "base/err.h"

#include <stdbool.h>
#include <stdint.h>

#define HTTP_BODY_MAX (4u << 20) // default limit of a response body, in bytes
#define HTTP_HEADERS  8
// Size of a database revision as text ("EPOCH.CLOCK"), as in the Herald-Clock header.
#define HTTP_CLOCK_SIZE 44
// Size of a public key fingerprint: "SHA256:", base64 and the terminator.
#define HTTP_KEY_SIZE 52

// The reason why a request got no response.
enum http_fault {
    HTTP_NONE,
    HTTP_NO_NAME,    // the host name does not resolve
    HTTP_NOBODY,     // nothing is listening at the address
    HTTP_LATE,       // the request timed out
    HTTP_CLOSED,     // the server closed the connection without responding
    HTTP_STRANGER,   // the server's certificate is not signed by a trusted CA
    HTTP_MISNAMED,   // the certificate is trusted, but is for another host name
    HTTP_OTHER_KEY,  // the server's public key differs from the pinned key
    HTTP_NO_TLS,     // the server does not speak TLS 1.3
    HTTP_NO_HTTP,    // the server does not speak HTTP
    HTTP_UNWELCOME,  // the server rejected this client in the TLS handshake
    HTTP_BAD_PAPERS, // a local certificate or key file is unusable; `words` has the details
    HTTP_TOO_LONG,   // the response exceeds the size limit
    HTTP_NO_MEMORY,
    HTTP_OTHER, // any other failure; see `err`
};
#define HTTP_WORDS_SIZE 256

enum http_end {
    HTTP_ANSWERED,   // a response arrived; `status` and the other results are set
    HTTP_UNREACHED,  // the request was not sent; `err` has the reason
    HTTP_DISTRUSTED, // the request was not sent, because the server failed verification
    HTTP_LOST,       // the request was sent but got no response, so it may have taken effect
    HTTP_STOPPED,    // the on_bytes callback aborted the transfer
};

struct client_request {
    // The request. The caller owns the strings, which must outlive the request.
    const char *method, *url;
    struct str body;
    const char *headers[HTTP_HEADERS + 1]; // "Name: value"; ends with NULL
    const char *ca;                        // PEM file of trusted CAs; NULL for the system's CAs
    struct str ca_text;                    // trusted CAs as PEM text, instead of a file
    const char *certificate, *private_key; // PEM files for client authentication; may be NULL
    bool any_name;                         // skip host name verification
    bool proxy_header;                     // start a connection with the header of the PROXY protocol
    bool notes_handshake;                  // set `began_handshake`
    const char *key;                       // pinned server key ("SHA256:..."); replaces CA verification
    unsigned connect_ms;                   // connect timeout
    unsigned answer_ms;                    // timeout of the whole request; 0 for none
    unsigned silence_ms;                   // idle timeout; 0 for none
    unsigned probe_s; // interval of TCP keepalive probes on a new connection; 0 for libcurl's minute
    size_t most;      // response size limit in bytes; 0 for HTTP_BODY_MAX
    // If set, receives the body of a 200 or 206 response as it arrives, instead of `answer`. `status` and the
    // headers are known by then. Returns false to abort.
    bool (*on_bytes)(struct client_request *request, struct str bytes);
    void *context;

    // The results of a finished request:
    enum http_end end;
    unsigned status;
    struct buf answer; // response body; the caller must wipe it
    char clock[HTTP_CLOCK_SIZE], etag[32];
    char version[32]; // from Herald-Version, or ""
    char session[80]; // the value of Herald's session cookie, if the response sets it
    unsigned retry_after_s;
    bool replayed; // the server replayed the response to an earlier request with the same idempotency key
    // For on_bytes: the total body length (0 if unknown), and the bytes delivered before the current call.
    uint64_t length, taken;
    uint32_t connect_us;  // time taken to connect; 0 if a connection was reused
    bool began_handshake; // A new TCP connection was established, even if TLS then timed out.
    // Size and ID of a database snapshot, from the Herald-Size and Herald-Image headers; 0 if absent.
    uint64_t size, image;
    int64_t crc;   // the CRC-32 of a downloaded file, from the Herald-Checksum header; -1 if absent
    char here[64]; // local IP address of the connection
    enum http_fault fault;
    struct err err;              // describes `fault` in words, without the server's name
    char words[HTTP_WORDS_SIZE]; // libcurl's error message

    // Private to the HTTP client.
    void *handle, *lines;
    int64_t moved; // bytes transferred in both directions
    uint64_t moved_ms;
    struct client_request *next;
};

struct http_client;
struct http_client *http_client_open(struct err *err);
void http_client_close(struct http_client *client); // cancels pending requests; accepts NULL

// Starts a request, which the client owns until http_client_wait returns it. Returns -1 and sets `err` if the
// request could not be started.
int http_client_send(struct http_client *client, struct client_request *request, struct err *err);
// Returns the next finished request. Returns NULL if `timeout_ms` expires or the descriptor `also` (-1 for
// none) becomes readable.
struct client_request *http_client_wait(struct http_client *client, int timeout_ms, int also);
// Cancels a request that http_client_wait has not returned yet.
void http_client_drop(struct http_client *client, struct client_request *request);

// Performs a TLS handshake without verifying the server or sending a request. Calls `each` for every line
// that describes the server's certificate chain, until it returns false. The server's own certificate is
// number 0 and comes first. Returns -1 and sets request->fault on failure.
typedef bool http_certificate_line(void *context, int number, const char *line);
int http_client_look(struct client_request *request, http_certificate_line *each, void *context);
// Fetches the fingerprint of the public key of the server at `url`. Returns -1 and sets `err` on failure.
int http_client_meet(const char *url, unsigned connect_ms, char key[HTTP_KEY_SIZE], struct err *err);
