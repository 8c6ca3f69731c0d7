// LDAP messages. See protocol.h. Unknown elements at the end of a sequence are ignored, as RFC 4511 requires.
#include "ldap/protocol.h"

#define OID_DISCONNECTION "1.3.6.1.4.1.1466.20036"

enum {
    TAG_CONTROLS = 0xa0,
    TAG_SIMPLE_PASSWORD = 0x80,
    TAG_REQUEST_NAME = 0x80,
    TAG_REQUEST_VALUE = 0x81,
    TAG_RESPONSE_NAME = 0x8a,
    TAG_RESPONSE_VALUE = 0x8b,
};

static const struct {
    const char *name;
    unsigned long request_tag, response_tag;
} operations[OPERATION_COUNT] = {
#define OPERATION_ROW(name, ...) {__VA_ARGS__},
    LDAP_OPERATIONS(OPERATION_ROW)
#undef OPERATION_ROW
};

const char *ldap_operation_name(enum ldap_operation operation) {
    return operations[operation].name;
}

// --- requests ---------------------------------------------------------------------------------------------

enum ldap_frame ldap_frame_next(struct str *input, struct str *message) {
    const unsigned char *bytes = (const unsigned char *)input->ptr;
    if (input->len > 0 && bytes[0] != TAG_SEQUENCE) return LDAP_FRAME_INVALID;
    if (input->len < 2) return LDAP_FRAME_PARTIAL;
    size_t header = 2, length = bytes[1];
    if (length >= 0x80) { // The low bits count the bytes of the length. LDAP forbids the indefinite form, 0.
        header += length & 0x7f;
        if (header == 2 || header > 2 + sizeof(uint64_t)) return LDAP_FRAME_INVALID;
        if (input->len < header) return LDAP_FRAME_PARTIAL;
        length = 0;
        for (size_t i = 2; i < header && length <= LDAP_MESSAGE_MAX; i++) length = length << 8 | bytes[i];
    }
    size_t size = header + length;
    if (size > LDAP_MESSAGE_MAX) return LDAP_FRAME_TOO_LONG;
    if (size > input->len) return LDAP_FRAME_PARTIAL;
    *message = (struct str){input->ptr, size};
    *input = (struct str){input->ptr + size, input->len - size};
    return LDAP_FRAME_COMPLETE;
}

static bool decode_bind(struct codec *codec, struct str body, struct ldap_request *request) {
    unsigned long method;
    if (!codec_get_int(codec, &body, TAG_INTEGER, &request->bind.version) ||
        !codec_get(codec, &body, TAG_STRING, &request->name) ||
        !codec_next(codec, &body, &method, &request->bind.password))
        return false;
    request->bind.simple = method == TAG_SIMPLE_PASSWORD;
    return true;
}

static bool decode_search(struct codec *codec, struct str body, struct ldap_request *request) {
    struct str contents;
    unsigned long tag;
    int aliases; // The directory has none.
    if (!codec_get(codec, &body, TAG_STRING, &request->name) ||
        !codec_get_int(codec, &body, TAG_ENUMERATED, &request->search.scope) ||
        !codec_get_int(codec, &body, TAG_ENUMERATED, &aliases) ||
        !codec_get_int(codec, &body, TAG_INTEGER, &request->search.size_limit) ||
        !codec_get_int(codec, &body, TAG_INTEGER, &request->search.time_limit_s) ||
        !codec_get_bool(codec, &body, &request->search.types_only))
        return false;
    request->search.filter = body;
    if (!codec_next(codec, &body, &tag, &contents)) return false;
    request->search.filter.len -= body.len;
    if (!codec_get(codec, &body, TAG_SEQUENCE, &request->search.attributes)) return false;
    for (struct str rest = request->search.attributes; rest.len > 0;)
        if (!codec_get(codec, &rest, TAG_STRING, &contents)) return false;
    return true;
}

static bool decode_compare(struct codec *codec, struct str body, struct ldap_request *request) {
    struct str assertion;
    return codec_get(codec, &body, TAG_STRING, &request->name) &&
           codec_get(codec, &body, TAG_SEQUENCE, &assertion) &&
           codec_get(codec, &assertion, TAG_STRING, &request->compare.attribute) &&
           codec_get(codec, &assertion, TAG_STRING, &request->compare.value);
}

static bool decode_extended(struct codec *codec, struct str body, struct ldap_request *request) {
    struct str value;
    if (!codec_get(codec, &body, TAG_REQUEST_NAME, &request->name)) return false;
    request->extended_has_value = codec_get(codec, &body, TAG_REQUEST_VALUE, &value);
    return true;
}

static bool decode_operation(struct codec *codec, struct str body, struct ldap_request *request) {
    switch (request->operation) {
    case OPERATION_BIND: return decode_bind(codec, body, request);
    case OPERATION_SEARCH: return decode_search(codec, body, request);
    case OPERATION_COMPARE: return decode_compare(codec, body, request);
    case OPERATION_EXTENDED: return decode_extended(codec, body, request);
    case OPERATION_ABANDON: return codec_decode_int(body, &request->abandoned_id);
    default: return true; // An unbind is empty, and writes are refused unread.
    }
}

static bool decode_paging(struct codec *codec, struct str value, struct ldap_request *request) {
    struct str fields;
    request->search.paged = true;
    return codec_get(codec, &value, TAG_SEQUENCE, &fields) &&
           codec_get_int(codec, &fields, TAG_INTEGER, &request->search.page_size) &&
           codec_get(codec, &fields, TAG_STRING, &request->search.cookie);
}

static bool decode_controls(struct codec *codec, struct str controls, struct ldap_request *request) {
    while (controls.len > 0) {
        struct str control, oid, value = {0};
        bool critical = false;
        if (!codec_get(codec, &controls, TAG_SEQUENCE, &control) ||
            !codec_get(codec, &control, TAG_STRING, &oid))
            return false;
        if (control.len > 0 && control.ptr[0] == TAG_BOOLEAN && !codec_get_bool(codec, &control, &critical))
            return false;
        (void)codec_get(codec, &control, TAG_STRING, &value);
        if (request->operation != OPERATION_SEARCH || !str_equal_text(oid, OID_PAGED_RESULTS))
            request->unknown_control |= critical;
        else if (!decode_paging(codec, value, request))
            return false;
    }
    return true;
}

bool ldap_request_decode(struct codec *codec, struct str message, struct ldap_request *request) {
    struct str fields, body;
    unsigned long tag;
    memset(request, 0, sizeof *request);
    if (!codec_get(codec, &message, TAG_SEQUENCE, &fields) ||
        !codec_get_int(codec, &fields, TAG_INTEGER, &request->id) || request->id <= 0 ||
        !codec_next(codec, &fields, &tag, &body))
        return false;
    while (request->operation < OPERATION_COUNT && operations[request->operation].request_tag != tag)
        request->operation++;
    if (request->operation == OPERATION_COUNT || !decode_operation(codec, body, request)) return false;
    while (fields.len > 0)
        if (!codec_next(codec, &fields, &tag, &body) ||
            (tag == TAG_CONTROLS && !decode_controls(codec, body, request)))
            return false;
    return true;
}

// --- responses --------------------------------------------------------------------------------------------

// Leaves the message and its operation open.
static void begin_response(struct codec *codec, int id, enum ldap_operation operation,
                           const struct ldap_response *response) {
    codec_begin(codec, TAG_SEQUENCE);
    codec_put_int(codec, TAG_INTEGER, id);
    codec_begin(codec, operations[operation].response_tag);
    codec_put_int(codec, TAG_ENUMERATED, (int)response->code);
    codec_put(codec, TAG_STRING, response->matched);
    codec_put(codec, TAG_STRING, str_of(response->text));
}

static void put_paging(struct codec *codec, struct str cookie) {
    codec_begin(codec, TAG_CONTROLS);
    codec_begin(codec, TAG_SEQUENCE);
    codec_put(codec, TAG_STRING, STR(OID_PAGED_RESULTS));
    codec_begin(codec, TAG_STRING); // The control's value is a string that contains BER.
    codec_begin(codec, TAG_SEQUENCE);
    codec_put_int(codec, TAG_INTEGER, 0); // The total number of entries is not estimated.
    codec_put(codec, TAG_STRING, cookie);
    for (int open = 4; open > 0; open--) codec_end(codec);
}

int ldap_write_response(struct codec *codec, int id, enum ldap_operation operation,
                        const struct ldap_response *response, struct buf *out) {
    begin_response(codec, id, operation, response);
    if (response->value != NULL) codec_put(codec, TAG_RESPONSE_VALUE, *response->value);
    codec_end(codec);
    if (response->cookie != NULL) put_paging(codec, *response->cookie);
    codec_end(codec);
    return codec_flush(codec, out);
}

int ldap_write_disconnection(struct codec *codec, enum ldap_code code, const char *text, struct buf *out) {
    begin_response(codec, 0, OPERATION_EXTENDED, &(struct ldap_response){.code = code, .text = text});
    codec_put(codec, TAG_RESPONSE_NAME, STR(OID_DISCONNECTION));
    codec_end(codec);
    codec_end(codec);
    return codec_flush(codec, out);
}
