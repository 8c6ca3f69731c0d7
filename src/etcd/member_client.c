// The HTTPS client for requests to other nodes. See member_client.h.
//
// Host names in certificates are not verified. Any node could sign a certificate for any name, and the check
// would reject a node that is reached at a second address. Only the signature of the cluster's CA counts.
#include "etcd/member_client.h"

#include "net/http_client.h"
#include "net/tls_certificate.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PATIENCE_MS 10000u
#define LOOK_MS     200 // interval between checks of the idle timeout
#define URL_MOST    512

struct member_client {
    struct http_client *http;
    struct client_request request; // the most recent request
    struct buf authority;          // the CA certificate, if it does not come from a file
    char address[160], url[URL_MOST];
};

static int say_failure(struct member_client *client, struct err *err) {
    const struct client_request *request = &client->request;
    const char *why = request->err.text;
    switch (request->fault) {
    case HTTP_BAD_PAPERS:
        return err_set(err, ERR_INVALID, "a certificate of this machine, or its key, cannot be used: %s",
                       request->words);
    case HTTP_NO_MEMORY: return err_set(err, ERR_MEMORY, "out of memory");
    case HTTP_TOO_LONG: return err_set(err, ERR_LIMIT, "the response from %s is too long", client->address);
    case HTTP_NO_NAME: why = "cannot resolve the host name"; break;
    case HTTP_NOBODY: why = "nothing is listening at that address"; break;
    case HTTP_LATE: why = "the node does not respond"; break;
    case HTTP_MISNAMED:
    case HTTP_STRANGER: why = "its certificate does not belong to this cluster"; break;
    case HTTP_NO_TLS: why = "this is not the cluster port of a node"; break;
    case HTTP_UNWELCOME: why = "the node rejected this machine's certificate"; break;
    default: break;
    }
    return err_set(err, ERR_BUSY, "%s: %s", client->address, why);
}

// --- first contact -----------------------------------------------------------------------------------------

static int look(struct member_client *client, http_certificate_line *each, void *context) {
    (void)snprintf(client->url, sizeof client->url, "https://%s/", client->address);
    return http_client_look(&client->request, each, context);
}

struct search {
    const char *wanted; // the fingerprint or name to look for in the server's certificates
    struct buf *found;
    bool any;
};

static bool find_authority(void *context, int number, const char *line) {
    struct search *search = context;
    char print[TLS_FINGERPRINT_SIZE];
    (void)number;
    if (strncmp(line, "Cert:", 5) != 0 || tls_fingerprint_of(str_of(line + 5), print, NULL) != 0 ||
        strcmp(print, search->wanted) != 0)
        return true;
    search->any = buf_append_text(search->found, line + 5) == 0;
    return false;
}

static bool find_name(void *context, int number, const char *line) {
    struct search *search = context;
    if (number > 0) return false;
    search->any |= strstr(line, search->wanted) != NULL;
    return !search->any;
}

static bool has_foreign_name(struct member_client *client, const char *name) {
    if (client->request.fault != HTTP_STRANGER && client->request.fault != HTTP_MISNAMED) return false;
    struct search search = {.wanted = name};
    return look(client, find_name, &search) == 0 && search.any;
}

// Looks for the CA certificate with this fingerprint in the server's chain, and trusts it. Every later
// handshake verifies that this CA signed the server's certificate.
static int meet(struct member_client *client, const char *print, struct err *err) {
    struct search search = {.wanted = print, .found = &client->authority};
    if (look(client, find_authority, &search) != 0) return say_failure(client, err);
    if (!search.any) client->request.fault = HTTP_STRANGER;
    if (!search.any) return say_failure(client, err);
    client->request.ca_text = buf_str(&client->authority);
    return 0;
}

struct member_client *member_client_open(const char *address, const struct member_papers *papers,
                                         struct err *err) {
    struct member_client *client = calloc(1, sizeof *client);
    if (client == NULL) {
        (void)err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    client->request = (struct client_request){.url = client->url,
                                              .headers = {"Content-Type: application/json"},
                                              .ca = papers->authority,
                                              .certificate = papers->certificate,
                                              .private_key = papers->key,
                                              .any_name = true};
    member_client_patience(client, PATIENCE_MS);
    client->http = http_client_open(err);
    bool opened = client->http != NULL;
    if (opened && !str_copy(str_of(address), client->address, sizeof client->address))
        opened = err_set(err, ERR_INVALID, "the node address is too long") == 0;
    if (opened && papers->authority == NULL) opened = meet(client, papers->print, err) == 0;
    if (opened) return client;
    member_client_close(client);
    return NULL;
}

void member_client_close(struct member_client *client) {
    if (client == NULL) return;
    http_client_close(client->http);
    buf_free(&client->authority);
    free(client);
}

void member_client_patience(struct member_client *client, uint32_t ms) {
    client->request.connect_ms = client->request.silence_ms = ms;
}

// --- requests ----------------------------------------------------------------------------------------------

int member_client_ask(struct member_client *client, const char *method, const char *path, struct str body,
                      size_t most, struct buf *answer, unsigned *status, struct member_whole *whole,
                      struct err *err) {
    struct client_request *request = &client->request;
    int len = snprintf(client->url, sizeof client->url, "https://%s%s", client->address, path);
    if (len < 0 || (size_t)len >= sizeof client->url || body.len > MEMBER_BODY_MAX)
        return err_set(err, ERR_LIMIT, "the request for %s is too long", client->address);
    request->method = method;
    request->body = body.ptr == NULL && strcmp(method, "POST") == 0 ? STR("") : body;
    request->most = most;
    if (http_client_send(client->http, request, err) != 0) return -1;
    while (http_client_wait(client->http, LOOK_MS, -1) == NULL) continue;
    int rc = request->end == HTTP_ANSWERED ? buf_append_str(answer, buf_str(&request->answer)) : -1;
    buf_wipe(&request->answer); // the response may contain the cluster secret
    if (request->end != HTTP_ANSWERED) return say_failure(client, err);
    if (rc != 0) return err_set(err, ERR_MEMORY, "out of memory");
    *status = request->status;
    if (whole != NULL) *whole = (struct member_whole){.size = request->size, .image = request->image};
    return 0;
}

int member_client_get(const char *address, const struct member_papers *papers, struct member_get *get,
                      struct err *err) {
    struct buf discarded = {0};
    struct member_client *client = member_client_open(address, papers, err);
    if (client == NULL) return -1;
    if (get->patience_ms != 0) member_client_patience(client, get->patience_ms);
    int rc = member_client_ask(client, "GET", get->path, (struct str){0}, get->most,
                               get->response ? get->response : &discarded, &get->status, NULL, err);
    if (rc == 0) (void)str_copy(str_of(client->request.here), get->here, sizeof get->here);
    get->has_foreign_name = get->foreign_name != NULL && has_foreign_name(client, get->foreign_name);
    buf_free(&discarded);
    member_client_close(client);
    return rc;
}
