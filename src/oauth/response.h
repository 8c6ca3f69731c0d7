// The response to an authorization request, in each response mode.
//
//   query       redirect URI?code=...&state=...&iss=...
//   fragment    redirect URI#code=...&state=...&iss=...
//   form_post   an HTML form with the same fields, which the browser posts to the redirect URI
#pragma once

#include "oauth/form.h"
#include "oauth/sealed.h"

struct oauth_response {
    const struct oauth_request *request;
    const char *issuer;
    struct oauth_error error;
    struct str code; // It is empty if there is an error.
};

// These functions append to `out`, and return -1 if out of memory.

// Writes the address for the modes query and fragment.
int oauth_response_uri(const struct oauth_response *response, struct buf *out);
// Writes the form element for the mode form_post, whose button has the label `button`.
int oauth_response_form(const struct oauth_response *response, const char *button, struct buf *out);
// Writes `text` between two pieces of markup. It is escaped for the content of an element and for a quoted attribute.
int oauth_html_append(struct buf *out, const char *before, struct str text, const char *after);
