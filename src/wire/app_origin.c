// Parses and normalizes web origins. See app_origin.h.
#include "wire/app_origin.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#define HOST_MAX  253
#define LABEL_MAX 63

// Removes the prefix from the text if the text starts with it, ignoring case.
static bool take_prefix(struct str *text, const char *prefix) {
    size_t len = strlen(prefix);
    if (!str_starts_caseless(*text, prefix)) return false;
    *text = (struct str){text->ptr + len, text->len - len};
    return true;
}

static bool is_one_of(char byte, const char *bytes) {
    return byte != '\0' && strchr(bytes, byte) != NULL;
}

static bool is_label_byte(char byte) {
    return (byte >= 'a' && byte <= 'z') || (byte >= '0' && byte <= '9') || byte == '-' || byte == '_';
}

// Returns the length of the host at the start of an authority.
static size_t host_length(struct str authority) {
    size_t len = 0;
    if (authority.len > 0 && authority.ptr[0] == '[')
        while (len < authority.len && authority.ptr[len] != ']') len++;
    while (len < authority.len && authority.ptr[len] != ':') len++;
    return len;
}

// Browsers shorten the first of the longest runs of zeros. Unlike inet_ntop, they never end with a dotted address.
static void format_ipv6(const uint8_t bytes[16], char host[HOST_MAX + 1]) {
    unsigned pieces[8], start = 8, longest = 1, run = 0;
    for (size_t i = 0; i < 8; i++) {
        pieces[i] = (unsigned)bytes[2 * i] << 8 | bytes[2 * i + 1];
        run = pieces[i] == 0 ? run + 1 : 0;
        if (run <= longest) continue;
        longest = run;
        start = (unsigned)i + 1 - run;
    }
    size_t len = 1;
    for (unsigned i = 0; i < 8; i++) {
        if (i == start)
            len += (size_t)snprintf(host + len, HOST_MAX + 1 - len, "%s", i == 0 ? "::" : ":");
        else if (i < start || i >= start + longest)
            len += (size_t)snprintf(host + len, HOST_MAX + 1 - len, "%x%s", pieces[i], i < 7 ? ":" : "");
    }
    (void)str_copy(STR("]"), host + len, HOST_MAX + 1 - len);
}

static const char *normalize_ipv6(char host[HOST_MAX + 1]) {
    static const char *const invalid = "the IPv6 address is invalid; write it as in https://[2001:db8::1]";
    uint8_t bytes[16];
    size_t len = strlen(host);
    if (host[len - 1] != ']') return invalid;
    host[len - 1] = '\0';
    if (inet_pton(AF_INET6, host + 1, bytes) != 1) return invalid;
    format_ipv6(bytes, host);
    return NULL;
}

// Browsers take a host for an IPv4 address if its last label is a decimal or hexadecimal number.
static bool is_number(const char *label) {
    bool hexadecimal = strncmp(label, "0x", 2) == 0;
    const char *digits = hexadecimal ? label + 2 : label;
    return digits[strspn(digits, hexadecimal ? "0123456789abcdef" : "0123456789")] == '\0';
}

static const char *host_name_problem(const char *host) {
    const char *label = host;
    struct in_addr address;
    for (;;) {
        size_t len = strcspn(label, ".");
        if (len == 0 && *label == '\0') return "the host name ends with a dot; remove it";
        if (len == 0 || len > LABEL_MAX)
            return "each part of a host name must have 1 to 63 characters; check the spelling";
        if (label[len] == '\0') break;
        label += len + 1;
    }
    if (is_number(label) && inet_pton(AF_INET, host, &address) != 1)
        return "the IPv4 address is invalid; write it as in https://192.0.2.1";
    return NULL;
}

static const char *read_host(struct str text, char host[HOST_MAX + 1]) {
    if (text.len == 0) return "the URL needs a host, as in https://tv.example.net";
    if (!str_copy(text, host, HOST_MAX + 1)) return "the limit is 253 characters for a host name";
    bool is_ipv6 = host[0] == '[';
    for (size_t i = 0; i < text.len; i++) {
        if (host[i] >= 'A' && host[i] <= 'Z') host[i] = (char)(host[i] - 'A' + 'a');
        if (host[i] == '*') return "wildcards are not supported; name each site";
        if ((unsigned char)host[i] > 127) return "the host name is not ASCII; use its xn-- form (Punycode)";
        if (!is_label_byte(host[i]) && !is_one_of(host[i], is_ipv6 ? "[]:." : "."))
            return "a host name can have only letters, digits, dots, hyphens and underscores";
    }
    return is_ipv6 ? normalize_ipv6(host) : host_name_problem(host);
}

const char *app_origin_parse(struct str url, char origin[APP_ORIGIN_MAX + 1]) {
    char host[HOST_MAX + 1], port_text[sizeof ":65535"] = "";
    bool https = take_prefix(&url, "https://");
    if (!https && !take_prefix(&url, "http://"))
        return "the URL must start with https:// or http://, as in https://tv.example.net";
    struct str authority = {url.ptr, 0};
    while (authority.len < url.len && !is_one_of(url.ptr[authority.len], "/?#")) authority.len++;
    if (memchr(authority.ptr, '@', authority.len) != NULL)
        return "the URL must not contain a user name or password; remove the part up to @";
    if (url.len > authority.len + 1 || (url.len > authority.len && url.ptr[authority.len] != '/'))
        return "the URL must name a whole site; remove the path, query or fragment after the host and port";
    size_t len = host_length(authority);
    const char *problem = read_host((struct str){authority.ptr, len}, host);
    if (problem != NULL) return problem;
    uint64_t usual = https ? 443 : 80, port = usual;
    if (len < authority.len &&
        (!text_parse_u64((struct str){authority.ptr + len + 1, authority.len - len - 1}, &port) ||
         port == 0 || port > UINT16_MAX))
        return "the port must be a number from 1 to 65535";
    if (port != usual) (void)snprintf(port_text, sizeof port_text, ":%u", (uint16_t)port);
    (void)snprintf(origin, APP_ORIGIN_MAX + 1, "%s://%s%s", https ? "https" : "http", host, port_text);
    return NULL;
}

bool app_origin_is_safe(struct str origin) {
    if (origin.len > APP_ORIGIN_MAX) return false;
    for (size_t i = 0; i < origin.len; i++)
        if (!is_label_byte(origin.ptr[i]) && !is_one_of(origin.ptr[i], "./:[]")) return false;
    return (take_prefix(&origin, "https://") || take_prefix(&origin, "http://")) && origin.len > 0 &&
           memchr(origin.ptr, '/', origin.len) == NULL;
}

struct str app_origin_host(const char *origin) {
    struct str authority = str_of(origin);
    if (!take_prefix(&authority, "https://")) (void)take_prefix(&authority, "http://");
    return (struct str){authority.ptr, host_length(authority)};
}

bool app_origin_is_https(const char *origin) {
    return strncmp(origin, "https:", strlen("https:")) == 0;
}
