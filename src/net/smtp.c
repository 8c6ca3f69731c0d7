// The SMTP client wraps one libcurl easy handle. See smtp.h.
#include "net/smtp.h"

#include "base/address.h"
#include "net/system_cas.h"

#include <curl/curl.h>
#include <idn2.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define SOCKETS_MAX 8 // libcurl tries IPv4 and IPv6 at the same time.
#define REPLY_SIZE  240

struct smtp {
    CURL *handle; // NULL while disconnected
    atomic_bool cancelled;
    pthread_mutex_t lock; // Protects the sockets, which smtp_cancel shuts down.
    int sockets[SOCKETS_MAX];
    size_t socket_count;
    bool any_mechanism; // The server offers neither PLAIN nor LOGIN. This is forgotten on disconnection.

    // The state of the current message.
    struct str unsent;
    bool sent_login;
    bool named_recipient;   // The server has accepted the connection, the credentials and the sender.
    char reply[REPLY_SIZE]; // the server's 4xx or 5xx reply to the latest command
    char curl_error[CURL_ERROR_SIZE];
};

// --- URLs -------------------------------------------------------------------------------------------------

struct url {
    char *scheme, *user, *password, *options, *host; // NULL if absent
};

static void url_fini(struct url *url) {
    curl_free(url->scheme);
    curl_free(url->user);
    curl_free(url->password);
    curl_free(url->options);
    curl_free(url->host);
}

// Call url_fini afterwards, also on failure.
static bool url_init(struct url *url, const char *text) {
    CURLU *parsed = curl_url();
    *url = (struct url){0};
    if (parsed != NULL && curl_url_set(parsed, CURLUPART_URL, text, 0) == CURLUE_OK) {
        (void)curl_url_get(parsed, CURLUPART_SCHEME, &url->scheme, 0);
        (void)curl_url_get(parsed, CURLUPART_USER, &url->user, CURLU_URLDECODE);
        (void)curl_url_get(parsed, CURLUPART_PASSWORD, &url->password, 0);
        (void)curl_url_get(parsed, CURLUPART_OPTIONS, &url->options, 0);
        (void)curl_url_get(parsed, CURLUPART_HOST, &url->host, 0);
    }
    curl_url_cleanup(parsed);
    return url->scheme != NULL && url->host != NULL &&
           (strcmp(url->scheme, "smtp") == 0 || strcmp(url->scheme, "smtps") == 0);
}

int smtp_check_url(const char *text, bool *has_user, struct err *err) {
    struct url url;
    int rc = 0;
    if (!url_init(&url, text))
        rc = err_set(err, ERR_INVALID,
                     "smtp is not a valid URL; expected smtps://[USER@]HOST[:PORT], or smtp:// for STARTTLS, "
                     "with %%40 for an @ in USER");
    else if (url.password != NULL)
        rc = err_set(err, ERR_INVALID, "smtp must not contain a password; put it into smtp_password_file");
    *has_user = url.user != NULL;
    url_fini(&url);
    return rc;
}

// EHLO needs a fully qualified name or an address literal (RFC 5321, 4.1.4). The local address is not known before
// libcurl connects, so a site without a qualified name uses the loopback address.
static void greeting_name(const char *site, char *name, size_t size) {
    const char *scheme_end = strstr(site, "://"), *start = scheme_end != NULL ? scheme_end + 3 : site;
    struct str host, port;
    struct address address;
    char text[ADDRESS_HOST_MAX + 1] = "";
    address_cut((struct str){start, strcspn(start, "/")}, &host, &port);
    str_copy(host, text, sizeof text);
    if (text[0] == '[')
        (void)snprintf(name, size, "[IPv6:%s", text + 1);
    else if (address_parse(text, 1, &address))
        (void)snprintf(name, size, "[%s]", text);
    else
        (void)snprintf(name, size, "%s", strchr(text, '.') != NULL ? text : "[127.0.0.1]");
}

// libcurl sends the URL's path in EHLO, or else the first label of the machine's name. A configured path is kept.
static bool set_url(CURL *handle, const struct smtp_settings *settings) {
    CURLU *parsed = curl_url();
    char name[ADDRESS_HOST_MAX + 8], *path = NULL, *url = NULL;
    greeting_name(settings->site, name, sizeof name);
    bool done = parsed != NULL && curl_url_set(parsed, CURLUPART_URL, settings->url, 0) == CURLUE_OK &&
                curl_url_get(parsed, CURLUPART_PATH, &path, 0) == CURLUE_OK &&
                (strcmp(path, "/") != 0 ||
                 curl_url_set(parsed, CURLUPART_PATH, name, CURLU_URLENCODE) == CURLUE_OK) &&
                curl_url_get(parsed, CURLUPART_URL, &url, 0) == CURLUE_OK &&
                curl_easy_setopt(handle, CURLOPT_URL, url) == CURLE_OK;
    curl_free(path);
    curl_free(url);
    curl_url_cleanup(parsed);
    return done;
}

// --- addresses --------------------------------------------------------------------------------------------

// IDNA maps some characters to ASCII punctuation, such as a full-width ">", so its result needs this check.
static bool is_host_name(const char *name) {
    char previous = '.';
    for (const char *at = name; *at != '\0'; previous = *at++) {
        if ((*at >= 'a' && *at <= 'z') || (*at >= '0' && *at <= '9')) continue;
        if ((*at != '.' && *at != '-') || previous == '.' || (*at == '.' && previous == '-')) return false;
    }
    return previous != '.' && previous != '-';
}

void smtp_ascii_address(const char *address, char out[SMTP_ADDRESS_SIZE]) {
    const char *at = strrchr(address, '@');
    char *domain = NULL;
    bool ascii = true;
    for (const char *rest = at; rest != NULL && *rest != '\0'; rest++) ascii &= (unsigned char)*rest < 0x80;
    if (ascii || idn2_to_ascii_8z(at + 1, &domain, IDN2_NFC_INPUT | IDN2_NONTRANSITIONAL) != IDN2_OK ||
        !is_host_name(domain) ||
        snprintf(out, SMTP_ADDRESS_SIZE, "%.*s@%s", (int)(at - address), address, domain) >=
            SMTP_ADDRESS_SIZE)
        str_copy(str_of(address), out, SMTP_ADDRESS_SIZE);
    idn2_free(domain);
}

// --- cancellation -----------------------------------------------------------------------------------------
// libcurl calls the progress callback only once a second, and not at all while it waits for the reply to QUIT.
// Shutting down its sockets ends every such wait at once.

static int on_socket(void *context, curl_socket_t fd, curlsocktype purpose) {
    struct smtp *smtp = context;
    (void)purpose;
    pthread_mutex_lock(&smtp->lock);
    bool usable = !smtp->cancelled && smtp->socket_count < SOCKETS_MAX;
    if (usable) smtp->sockets[smtp->socket_count++] = fd;
    pthread_mutex_unlock(&smtp->lock);
    return usable ? CURL_SOCKOPT_OK : CURL_SOCKOPT_ERROR;
}

static int on_close(void *context, curl_socket_t fd) {
    struct smtp *smtp = context;
    pthread_mutex_lock(&smtp->lock);
    for (size_t i = 0; i < smtp->socket_count; i++)
        if (smtp->sockets[i] == fd) smtp->sockets[i] = smtp->sockets[--smtp->socket_count];
    pthread_mutex_unlock(&smtp->lock);
    return close(fd);
}

static int on_progress(void *context, curl_off_t to_get, curl_off_t got, curl_off_t to_put, curl_off_t put) {
    const struct smtp *smtp = context;
    (void)to_get, (void)got, (void)to_put, (void)put;
    return smtp->cancelled;
}

void smtp_cancel(struct smtp *smtp) {
    pthread_mutex_lock(&smtp->lock);
    smtp->cancelled = true;
    for (size_t i = 0; i < smtp->socket_count; i++) (void)shutdown(smtp->sockets[i], SHUT_RDWR);
    pthread_mutex_unlock(&smtp->lock);
}

// --- sending ----------------------------------------------------------------------------------------------

static size_t on_read(char *bytes, size_t size, size_t count, void *context) {
    struct smtp *smtp = context;
    size_t len = smtp->unsent.len < size * count ? smtp->unsent.len : size * count;
    memcpy(bytes, smtp->unsent.ptr, len);
    smtp->unsent = (struct str){smtp->unsent.ptr + len, smtp->unsent.len - len};
    return len;
}

// Follows the conversation, because libcurl's errors contain only the number of the server's reply.
// NOLINTNEXTLINE(readability-non-const-parameter)
static int on_trace(CURL *handle, curl_infotype type, char *data, size_t len, void *context) {
    struct smtp *smtp = context;
    struct str line = {data, len};
    size_t used = strlen(smtp->reply);
    (void)handle;
    if (type == CURLINFO_HEADER_OUT && !str_starts_with(line, "QUIT")) smtp->reply[0] = '\0';
    if (type == CURLINFO_HEADER_OUT && str_starts_with(line, "AUTH ")) smtp->sent_login = true;
    if (type == CURLINFO_HEADER_OUT && str_starts_with(line, "RCPT ")) smtp->named_recipient = true;
    if (type != CURLINFO_HEADER_IN || !(str_starts_with(line, "4") || str_starts_with(line, "5"))) return 0;
    while (line.len > 0 && (data[line.len - 1] == '\n' || data[line.len - 1] == '\r')) line.len--;
    (void)snprintf(smtp->reply + used, REPLY_SIZE - used, "%s%.*s", used > 0 ? " " : "", (int)line.len, data);
    return 0;
}

static bool set_callbacks(struct smtp *smtp) {
    CURL *handle = smtp->handle;
    return !(
        curl_easy_setopt(handle, CURLOPT_SOCKOPTFUNCTION, on_socket) ||
        curl_easy_setopt(handle, CURLOPT_SOCKOPTDATA, smtp) ||
        curl_easy_setopt(handle, CURLOPT_CLOSESOCKETFUNCTION, on_close) ||
        curl_easy_setopt(handle, CURLOPT_CLOSESOCKETDATA, smtp) ||
        curl_easy_setopt(handle, CURLOPT_XFERINFOFUNCTION, on_progress) ||
        curl_easy_setopt(handle, CURLOPT_XFERINFODATA, smtp) ||
        curl_easy_setopt(handle, CURLOPT_NOPROGRESS, 0L) ||
        curl_easy_setopt(handle, CURLOPT_READFUNCTION, on_read) ||
        curl_easy_setopt(handle, CURLOPT_READDATA, smtp) || curl_easy_setopt(handle, CURLOPT_UPLOAD, 1L) ||
        curl_easy_setopt(handle, CURLOPT_DEBUGFUNCTION, on_trace) ||
        curl_easy_setopt(handle, CURLOPT_DEBUGDATA, smtp) || curl_easy_setopt(handle, CURLOPT_VERBOSE, 1L) ||
        curl_easy_setopt(handle, CURLOPT_ERRORBUFFER, smtp->curl_error));
}

static bool set_cas(CURL *handle, const char *ca) {
    if (ca[0] != '\0')
        return !(curl_easy_setopt(handle, CURLOPT_CAINFO, ca) ||
                 curl_easy_setopt(handle, CURLOPT_CAPATH, NULL));
    const char *file = system_ca_file(curl_version_info(CURLVERSION_NOW)->cainfo);
    const char *directory = system_ca_directory();
    return !(curl_easy_setopt(handle, CURLOPT_CAINFO, file) ||
             (directory != NULL && curl_easy_setopt(handle, CURLOPT_CAPATH, directory)));
}

// libcurl tries only one mechanism, and prefers Kerberos and others that may not work with a password.
static bool set_login(const struct smtp *smtp, const struct smtp_settings *settings, const struct url *url) {
    CURL *handle = smtp->handle;
    const char *mechanisms = url->options != NULL  ? url->options
                             : smtp->any_mechanism ? "AUTH=*"
                                                   : "AUTH=PLAIN;AUTH=LOGIN";
    return url->user == NULL || !(curl_easy_setopt(handle, CURLOPT_USERNAME, url->user) ||
                                  curl_easy_setopt(handle, CURLOPT_PASSWORD, settings->password) ||
                                  curl_easy_setopt(handle, CURLOPT_LOGIN_OPTIONS, mechanisms));
}

static bool set_server(CURL *handle, const struct smtp_settings *settings, const struct url *url) {
    bool strict = settings->ca[0] != '\0' || !address_host_is_loopback(str_of(url->host));
    char from[SMTP_ADDRESS_SIZE];
    smtp_ascii_address(settings->from, from);
    return set_url(handle, settings) && set_cas(handle, settings->ca) &&
           !(curl_easy_setopt(handle, CURLOPT_PROXY, "") || curl_easy_setopt(handle, CURLOPT_NOSIGNAL, 1L) ||
             curl_easy_setopt(handle, CURLOPT_QUICK_EXIT, 1L) || // Do not wait for a hanging DNS lookup.
             curl_easy_setopt(handle, CURLOPT_TIMEOUT, (long)SMTP_TIMEOUT_S) ||
             curl_easy_setopt(handle, CURLOPT_USE_SSL, (long)(strict ? CURLUSESSL_ALL : CURLUSESSL_TRY)) ||
             curl_easy_setopt(handle, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2) ||
             curl_easy_setopt(handle, CURLOPT_SSL_VERIFYPEER, strict ? 1L : 0L) ||
             curl_easy_setopt(handle, CURLOPT_SSL_VERIFYHOST, strict ? 2L : 0L) ||
             curl_easy_setopt(handle, CURLOPT_MAIL_FROM, from));
}

static const char *remedy(CURLcode code) {
    switch (code) {
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_CONNECT: return "; check the host and port in the option smtp";
    case CURLE_OPERATION_TIMEDOUT:
    case CURLE_SSL_CONNECT_ERROR:
        return "; check that smtp has smtps:// for port 465, and smtp:// for 587 or 25";
    case CURLE_USE_SSL_FAILED: return "; the mail server must offer TLS";
    case CURLE_PEER_FAILED_VERIFICATION:
        return system_lacks_cas(curl_version_info(CURLVERSION_NOW)->cainfo)
                   ? "; check the host name, and install ca-certificates or set smtp_ca"
                   : "; check the host name, or set smtp_ca for a private CA";
    case CURLE_SSL_CACERT_BADFILE: return "; install ca-certificates, or set smtp_ca to a PEM file";
    case CURLE_LOGIN_DENIED: return "; check the user in the option smtp, and smtp_password_file";
    default: return "";
    }
}

static void describe_failure(const struct smtp *smtp, CURLcode code, char error[SMTP_ERROR_SIZE]) {
    if (smtp->reply[0] != '\0')
        (void)snprintf(error, SMTP_ERROR_SIZE, "the mail server replied: %s%s", smtp->reply, remedy(code));
    else
        (void)snprintf(error, SMTP_ERROR_SIZE, "%s%s",
                       smtp->curl_error[0] != '\0' ? smtp->curl_error : curl_easy_strerror(code),
                       remedy(code));
    for (char *at = error; *at != '\0'; at++)
        if (*at < ' ' || *at > '~') *at = '?';
}

// Servers report quotas and other problems of the sender only after RCPT or DATA, with the same reply codes as for
// an unknown recipient. Every phrase has a space, so that a recipient's address in the reply cannot match it.
static bool concerns_sender(const char *reply, const char *from, const char *to) {
    static const char *const statuses[] = {"5.1.7",  "5.1.8",  "5.1.90",  "5.2.252", "5.4.5",   "5.7.8",
                                           "5.7.57", "5.7.60", "5.7.232", "5.7.233", "5.7.705", "5.7.708"};
    static const char *const phrases[] = {"sender address",
                                          "sender verify",
                                          "sending limit",
                                          "sending quota",
                                          "sending paused",
                                          "sending suspended",
                                          "message quota",
                                          "relay limit",
                                          "rate limit",
                                          "helo command",
                                          "client host",
                                          "relay access denied",
                                          "relaying denied",
                                          "relay not permitted",
                                          "unable to relay",
                                          "authentication required",
                                          " STOREDRV.Submission.Exception:SendAsDenied",
                                          " STOREDRV.Submission.Exception:SubmissionQuotaExceeded"};
    const char *status = strlen(reply) > 4 ? reply + 4 : "";
    struct str code = {status, strcspn(status, " ")};
    if (str_starts_with(str_of(reply), "530") || str_starts_with(str_of(reply), "535")) return true;
    for (size_t i = 0; i < sizeof statuses / sizeof statuses[0]; i++)
        if (code.len == strlen(statuses[i]) && str_starts_with(code, statuses[i])) return true;
    if (str_starts_with(code, "5.1.1")) return false; // The mailbox does not exist.
    for (size_t i = 0; i < sizeof phrases / sizeof phrases[0]; i++)
        if (strcasestr(reply, phrases[i]) != NULL) return true;
    return strcasestr(reply, from) != NULL && strcasestr(reply, to) == NULL;
}

static enum smtp_result classify_failure(const struct smtp *smtp, const char *from, const char *to) {
    if (!smtp->named_recipient) return SMTP_UNAVAILABLE;
    // 421 means that the server is closing the connection.
    if (smtp->reply[0] == '\0' || str_starts_with(str_of(smtp->reply), "421")) return SMTP_INTERRUPTED;
    if (smtp->reply[0] == '4') return SMTP_DEFERRED;
    return concerns_sender(smtp->reply, from, to) ? SMTP_INTERRUPTED : SMTP_REJECTED;
}

static CURLcode transfer(struct smtp *smtp, const struct smtp_settings *settings, const char *to,
                         struct str message) {
    struct curl_slist *recipients = curl_slist_append(NULL, to);
    struct url url;
    CURLcode code = CURLE_FAILED_INIT;
    smtp->unsent = message;
    smtp->sent_login = smtp->named_recipient = false;
    smtp->reply[0] = smtp->curl_error[0] = '\0';
    if (smtp->handle == NULL) smtp->handle = curl_easy_init();
    if (smtp->handle != NULL) curl_easy_reset(smtp->handle); // This keeps the connection.
    if (url_init(&url, settings->url) && smtp->handle != NULL && recipients != NULL && set_callbacks(smtp) &&
        set_server(smtp->handle, settings, &url) && set_login(smtp, settings, &url) &&
        curl_easy_setopt(smtp->handle, CURLOPT_MAIL_RCPT, recipients) == CURLE_OK)
        code = curl_easy_perform(smtp->handle);
    url_fini(&url);
    curl_slist_free_all(recipients);
    return code;
}

enum smtp_result smtp_send(struct smtp *smtp, const struct smtp_settings *settings, const char *to,
                           struct str message, char error[SMTP_ERROR_SIZE]) {
    char recipient[SMTP_ADDRESS_SIZE];
    smtp_ascii_address(to, recipient);
    CURLcode code = transfer(smtp, settings, recipient, message);
    if (code == CURLE_LOGIN_DENIED && !smtp->sent_login && !smtp->any_mechanism) {
        smtp_disconnect(smtp);
        smtp->any_mechanism = true;
        code = transfer(smtp, settings, recipient, message);
    }
    if (code == CURLE_OK) return SMTP_SENT;
    describe_failure(smtp, code, error);
    enum smtp_result result = classify_failure(smtp, settings->from, recipient);
    smtp_disconnect(smtp);
    return result;
}

void smtp_disconnect(struct smtp *smtp) {
    curl_easy_cleanup(smtp->handle);
    smtp->handle = NULL;
    smtp->any_mechanism = false;
}

struct smtp *smtp_open(struct err *err) {
    struct smtp *smtp = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK ? calloc(1, sizeof *smtp) : NULL;
    if (smtp == NULL)
        err_set(err, ERR_MEMORY, "out of memory");
    else
        pthread_mutex_init(&smtp->lock, NULL);
    return smtp;
}

void smtp_close(struct smtp *smtp) {
    if (smtp == NULL) return;
    smtp_disconnect(smtp);
    pthread_mutex_destroy(&smtp->lock);
    free(smtp);
}
