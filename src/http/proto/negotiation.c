// Reads weighted lists in request headers. See negotiation.h.
#include "http/proto/negotiation.h"

// Removes the text up to the next separator from `text`, and returns it without surrounding whitespace.
static struct str take_until(struct str *text, char separator) {
    struct str part = {text->ptr, 0};
    while (part.len < text->len && part.ptr[part.len] != separator) part.len++;
    size_t taken = part.len < text->len ? part.len + 1 : part.len;
    *text = (struct str){text->ptr + taken, text->len - taken};
    while (part.len > 0 && (part.ptr[0] == ' ' || part.ptr[0] == '\t'))
        part = (struct str){part.ptr + 1, part.len - 1};
    while (part.len > 0 && (part.ptr[part.len - 1] == ' ' || part.ptr[part.len - 1] == '\t')) part.len--;
    return part;
}

// Returns the weight in a parameter such as "q=0.5", in thousandths. An invalid weight counts as 0.
static int weight_of(struct str parameter) {
    if (parameter.len == 0) return 1000;
    if (!http_is_token(take_until(&parameter, '='), "q")) return 0;
    struct str whole = take_until(&parameter, '.');
    if (!http_is_token(whole, "0")) return http_is_token(whole, "1") ? 1000 : 0;
    int weight = 0;
    for (size_t i = 0; i < 3; i++) {
        int digit = i < parameter.len ? parameter.ptr[i] - '0' : 0;
        if (digit < 0 || digit > 9) return 0;
        weight = weight * 10 + digit;
    }
    return weight;
}

bool negotiation_wants_gzip(const struct http_request *request) {
    int gzip = -1, identity = -1, others = 0; // The header does not name a coding whose weight is -1.
    struct str name, list;
    for (size_t i = 0; http_header_at(request, i, &name, &list); i++) {
        while (http_is_token(name, "accept-encoding") && list.len > 0) {
            struct str item = take_until(&list, ',');
            struct str coding = take_until(&item, ';');
            int weight = weight_of(take_until(&item, ';'));
            if (http_is_token(coding, "gzip") || http_is_token(coding, "x-gzip")) gzip = weight;
            if (http_is_token(coding, "identity")) identity = weight;
            if (http_is_token(coding, "*")) others = weight;
        }
    }
    if (gzip < 0) gzip = others;
    return gzip > 0 && gzip >= (identity < 0 ? others : identity);
}

const struct language *negotiation_language(const struct http_request *request) {
    const struct language *best = NULL;
    int best_weight = 0;
    struct str name, list;
    for (size_t i = 0; http_header_at(request, i, &name, &list); i++) {
        while (http_is_token(name, "accept-language") && list.len > 0) {
            struct str item = take_until(&list, ',');
            const struct language *language = language_match(take_until(&item, ';'));
            int weight = weight_of(take_until(&item, ';'));
            if (language == NULL || weight <= best_weight) continue;
            best = language;
            best_weight = weight;
        }
    }
    return best;
}
