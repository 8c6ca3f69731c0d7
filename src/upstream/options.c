// Holds and checks the provider's options. See options.h.
#include "upstream/options.h"

#include "base/address.h"

#include <string.h>

#define ENTRA_HOST "login.microsoftonline.com"
// These tenants accept the accounts of other organisations, or personal accounts.
#define ENTRA_SHARED_TENANTS "common organizations consumers 9188040d-6c67-4c5b-b112-36a304b66dad"
// Users or their admins can change these claims, and a later user can get the same value.
#define CHANGEABLE_CLAIMS                                                                                    \
    "email mail verified_primary_email preferred_username upn unique_name username login name "              \
    "nickname given_name family_name phone_number"

static struct upstream_options current;

static struct str host_of(struct str url) {
    return address_url_host(url, NULL);
}

const struct upstream_options *upstream_options(void) {
    return &current;
}

void upstream_options_set(const struct upstream_options *options) {
    current = *options;
    if (current.issuer[0] && !current.name[0])
        str_copy(host_of(str_of(current.issuer)), current.name, sizeof current.name);
}

bool upstream_required_claim(const struct upstream_options *options, struct str *claim, struct str *value) {
    const char *text = options->require, *sign = strchr(text, '=');
    *claim = *value = (struct str){0};
    if (sign == NULL || sign == text || sign[1] == '\0') return false;
    *claim = (struct str){text, (size_t)(sign - text)};
    *value = str_of(sign + 1);
    return true;
}

// Parsers disagree about the host of a URL with unusual characters, so the authority may have only the usual ones.
static bool is_plain_url(struct str rest) {
    static const char usual[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._:[]";
    size_t i = 0;
    while (i < rest.len && memchr(usual, rest.ptr[i], sizeof usual - 1) != NULL) i++;
    if (i == 0 || (i < rest.len && rest.ptr[i] != '/')) return false;
    for (; i < rest.len; i++) {
        unsigned char c = (unsigned char)rest.ptr[i];
        if (c <= ' ' || c > '~' || c == '#' || c == '\\') return false;
    }
    return true;
}

bool upstream_url_is_safe(const struct upstream_options *options, struct str url) {
    struct str rest = url;
    if (str_take_prefix(&rest, "https://")) return is_plain_url(rest);
    return str_take_prefix(&rest, "http://") && is_plain_url(rest) &&
           address_host_is_loopback(host_of(url)) &&
           address_host_is_loopback(host_of(str_of(options->issuer)));
}

bool upstream_is_google(const struct upstream_options *options) {
    return str_equal_caseless(host_of(str_of(options->issuer)), STR("accounts.google.com"));
}

static bool is_shared_entra(const struct upstream_options *options) {
    const char *path = address_url_path(options->issuer);
    if (!str_equal_caseless(host_of(str_of(options->issuer)), STR(ENTRA_HOST)) || path[0] != '/')
        return false;
    return text_has_caseless(ENTRA_SHARED_TENANTS, (struct str){path + 1, strcspn(path + 1, "/")});
}

const char *upstream_check_issuer(const struct upstream_options *options) {
    if (strstr(options->issuer, "/.well-known/") != NULL)
        return "provider must be the issuer's URL; remove /.well-known/openid-configuration from it";
    if (upstream_url_is_safe(options, str_of(options->issuer)) && strchr(options->issuer, '?') == NULL)
        return NULL;
    return "provider must be an https:// URL without a user or query, such as https://accounts.google.com; "
           "http:// is permitted only on loopback";
}

const char *upstream_check_require(const struct upstream_options *options) {
    struct str claim, value;
    if (upstream_required_claim(options, &claim, &value) && claim.ptr[claim.len - 1] != ' ' &&
        value.ptr[0] != ' ')
        return NULL;
    if (strcmp(options->require, "everybody") != 0)
        return "provider_require must be CLAIM=VALUE without spaces around the sign, such as groups=staff, "
               "or everybody for a provider that has only your own users";
    if (upstream_is_google(options))
        return "provider_require = everybody would accept every Google account; use hd=YOUR_DOMAIN";
    if (is_shared_entra(options))
        return "provider_require = everybody would accept Microsoft accounts of anybody; put your tenant's "
               "ID into provider, and use roles=herald";
    return NULL;
}

const char *upstream_check_subject(const struct upstream_options *options) {
    if (!text_has_caseless(CHANGEABLE_CLAIMS, str_of(options->subject))) return NULL;
    return "provider_subject names an address or a name, which can pass to another person; use sub, or oid "
           "for Entra";
}
