// The members of a JSON body, checked against a table (call_read.c): nothing unknown, nothing twice, of the right kind.
#pragma once

#include "http/call.h"
#include "wire/value.h"

struct field {
    const char *name;
    bool required;
    bool nullable;
    bool is_bool;              // else it is a text
    bool any_kind;             // The caller checks the kind of the value.
    const struct value *value; // the outcome; NULL: it is not there
};

// False: has answered. The values live until the worker's parser is used again.
bool fields_read(struct call *call, struct field *fields, size_t count);
// Returns the body without checking its fields. If it is not a JSON object, this refuses the request and returns NULL.
const struct value *fields_read_object(struct call *call);
