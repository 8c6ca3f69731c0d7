// Writes authorization responses. See response.h.
#include "oauth/response.h"

#include <string.h>

typedef int field_writer(struct buf *out, const char *name, struct str value);

static int write_fields(const struct oauth_response *response, field_writer *add, struct buf *out) {
    int rc = add(out, "code", response->code);
    rc |= add(out, "error", str_of(response->error.code));
    rc |= add(out, "error_description", str_of(response->error.description));
    rc |= add(out, "state", str_of(response->request->state));
    // A client of several providers can thus tell which one has responded (RFC 9207).
    return rc | add(out, "iss", str_of(response->issuer));
}

int oauth_response_uri(const struct oauth_response *response, struct buf *out) {
    if (buf_append_text(out, response->request->redirect_uri) != 0) return -1;
    size_t separator = out->len;
    if (write_fields(response, oauth_uri_add, out) != 0) return -1;
    if (response->request->mode == OAUTH_MODE_FRAGMENT && out->len > separator) out->data[separator] = '#';
    return 0;
}

int oauth_html_append(struct buf *out, const char *before, struct str text, const char *after) {
    int rc = buf_append_text(out, before);
    for (size_t i = 0; i < text.len; i++) {
        char c = text.ptr[i];
        rc |= strchr("<>&\"'", c) != NULL ? buf_printf(out, "&#%d;", c) : buf_append(out, &c, 1);
    }
    return rc | buf_append_text(out, after);
}

// Browsers change the line breaks in a field, but oauth_form_parse has refused a `state` that contains one.
static int add_input(struct buf *out, const char *name, struct str value) {
    if (value.len == 0) return 0;
    if (buf_printf(out, "<input type=\"hidden\" name=\"%s\"", name) != 0) return -1;
    return oauth_html_append(out, " value=\"", value, "\">\n");
}

int oauth_response_form(const struct oauth_response *response, const char *button, struct buf *out) {
    int rc = oauth_html_append(out, "<form method=\"post\" action=\"",
                               str_of(response->request->redirect_uri), "\">\n");
    rc |= write_fields(response, add_input, out);
    return rc | oauth_html_append(out, "<button class=\"main\">", str_of(button), "</button>\n</form>\n");
}
