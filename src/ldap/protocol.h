// LDAP messages (RFC 4511): framing, decoding requests and encoding results. There is no I/O here.
#pragma once

#include "ldap/codec.h"

#define LDAP_MESSAGE_MAX ((size_t)64 * 1024) // bytes of a request, including its tag and length

#define OID_PAGED_RESULTS "1.2.840.113556.1.4.319"  // RFC 2696
#define OID_WHO_AM_I      "1.3.6.1.4.1.4203.1.11.3" // RFC 4532

// Each row has an operation's name, its label in logs and metrics, and the tags of its request and response.
#define LDAP_OPERATIONS(X)                                                                                   \
    X(BIND, "bind", 0x60, 0x61)                                                                              \
    X(UNBIND, "unbind", 0x42, 0)                                                                             \
    X(SEARCH, "search", 0x63, 0x65)                                                                          \
    X(MODIFY, "modify", 0x66, 0x67)                                                                          \
    X(ADD, "add", 0x68, 0x69)                                                                                \
    X(DELETE, "delete", 0x4a, 0x6b)                                                                          \
    X(RENAME, "rename", 0x6c, 0x6d)                                                                          \
    X(COMPARE, "compare", 0x6e, 0x6f)                                                                        \
    X(ABANDON, "abandon", 0x50, 0)                                                                           \
    X(EXTENDED, "extended", 0x77, 0x78)

enum ldap_operation {
#define OPERATION_ENUM(name, ...) OPERATION_##name,
    LDAP_OPERATIONS(OPERATION_ENUM)
#undef OPERATION_ENUM
        OPERATION_COUNT
};
const char *ldap_operation_name(enum ldap_operation operation);

enum ldap_code {
    CODE_SUCCESS = 0,
    CODE_PROTOCOL_ERROR = 2,
    CODE_TIME_LIMIT_EXCEEDED = 3,
    CODE_SIZE_LIMIT_EXCEEDED = 4,
    CODE_COMPARE_FALSE = 5,
    CODE_COMPARE_TRUE = 6,
    CODE_AUTH_METHOD_NOT_SUPPORTED = 7,
    CODE_UNAVAILABLE_CRITICAL_EXTENSION = 12,
    CODE_CONFIDENTIALITY_REQUIRED = 13,
    CODE_NO_SUCH_ATTRIBUTE = 16,
    CODE_UNDEFINED_ATTRIBUTE_TYPE = 17,
    CODE_INAPPROPRIATE_MATCHING = 18,
    CODE_INVALID_ATTRIBUTE_SYNTAX = 21,
    CODE_NO_SUCH_OBJECT = 32,
    CODE_INVALID_DN_SYNTAX = 34,
    CODE_INVALID_CREDENTIALS = 49,
    CODE_INSUFFICIENT_ACCESS_RIGHTS = 50,
    CODE_BUSY = 51,
    CODE_UNAVAILABLE = 52,
    CODE_UNWILLING_TO_PERFORM = 53,
    CODE_END
};

enum ldap_scope { SCOPE_BASE, SCOPE_ONE_LEVEL, SCOPE_SUBTREE, SCOPE_CHILDREN };

// A decoded request. Its slices point into the message.
struct ldap_request {
    int id;
    enum ldap_operation operation;
    struct str name;      // the DN of a bind, search or compare, or the OID of an extended operation
    bool unknown_control; // It has a critical control that the server does not support for this operation.
    union {
        struct {
            int version;
            bool simple;
            struct str password;
        } bind;
        struct {
            int scope, size_limit, time_limit_s; // A limit of 0 means none.
            bool types_only;
            struct str filter;     // one BER element, for filter_parse
            struct str attributes; // a series of valid string elements
            bool paged;
            int page_size;
            struct str cookie;
        } search;
        struct {
            struct str attribute, value;
        } compare;
        int abandoned_id;
        bool extended_has_value;
    };
};

enum ldap_frame { LDAP_FRAME_COMPLETE, LDAP_FRAME_PARTIAL, LDAP_FRAME_TOO_LONG, LDAP_FRAME_INVALID };
// Takes one message off *input if it is complete. A message that is too long is refused by its header.
enum ldap_frame ldap_frame_next(struct str *input, struct str *message);
// Returns false if the message is malformed or is no request. The connection must then be closed.
bool ldap_request_decode(struct codec *codec, struct str message, struct ldap_request *request);

struct ldap_response {
    enum ldap_code code;
    struct str matched;       // CODE_NO_SUCH_OBJECT: the DN of the nearest entry above the missing one
    const char *text;         // the diagnostic message, or NULL
    const struct str *value;  // the value of an extended response, or NULL
    const struct str *cookie; // the cookie of a paged results control, or NULL for no control
};

// These append one message to `out`. They return -1 when out of memory.
int ldap_write_response(struct codec *codec, int id, enum ldap_operation operation,
                        const struct ldap_response *response, struct buf *out);
// Writes the unsolicited notice that the server is about to close the connection.
int ldap_write_disconnection(struct codec *codec, enum ldap_code code, const char *text, struct buf *out);
