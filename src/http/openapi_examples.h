// Examples of request and response bodies for the OpenAPI document.
#pragma once

struct openapi_example {
    const char *schema;    // schema name, as in `body` and `gives` of struct route
    const char *operation; // the only operation that uses the example, or NULL for all operations
    const char *value;     // one line of YAML
};

// The last entry has a NULL schema.
extern const struct openapi_example openapi_examples[];
