// LDAP framing and request decoding. The input is a client's byte stream. Our framing must agree with liblber,
// and a decoded request must not point outside its message.
#include "ldap/protocol.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(bool holds) {
    if (!holds) abort();
}

static void check_inside(struct str part, struct str message) {
    check(part.len == 0 || (part.ptr >= message.ptr && part.ptr + part.len <= message.ptr + message.len));
}

static void check_framing(struct codec *codec, struct str message) {
    struct str rest = message, contents;
    check(message.len <= LDAP_MESSAGE_MAX && codec_get(codec, &rest, TAG_SEQUENCE, &contents) &&
          rest.len == 0);
    for (size_t len = 0; len < message.len; len++)
        check(ldap_frame_next(&(struct str){message.ptr, len}, &contents) == LDAP_FRAME_PARTIAL);
}

static void check_request(struct codec *codec, const struct ldap_request *request, struct str message) {
    check_inside(request->name, message);
    if (request->operation == OPERATION_BIND) check_inside(request->bind.password, message);
    if (request->operation == OPERATION_COMPARE) check_inside(request->compare.value, message);
    if (request->operation != OPERATION_SEARCH) return;
    check_inside(request->search.filter, message);
    check_inside(request->search.attributes, message);
    check_inside(request->search.cookie, message);

    struct ldap_response response = {.matched = request->name, .cookie = &request->search.cookie};
    struct buf out = {0};
    struct str fields;
    int id;
    check(ldap_write_response(codec, request->id, request->operation, &response, &out) == 0);
    struct str written = buf_str(&out);
    check(codec_get(codec, &written, TAG_SEQUENCE, &fields) && written.len == 0);
    check(codec_get_int(codec, &fields, TAG_INTEGER, &id) && id == request->id);
    buf_free(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct codec *codec = codec_open();
    struct str input = {(const char *)data, size}, message;
    struct ldap_request request;
    check(codec != NULL);
    while (ldap_frame_next(&input, &message) == LDAP_FRAME_COMPLETE) {
        check_framing(codec, message);
        if (ldap_request_decode(codec, message, &request)) check_request(codec, &request, message);
    }
    codec_close(codec);
    return 0;
}
