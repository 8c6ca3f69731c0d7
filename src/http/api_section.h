// A section of the HTTP API: the routes of one feature, with everything that the OpenAPI document says about
// them. routes.c lists the sections.
#pragma once

#include "http/route.h"

#include <stddef.h>

#define JSON_MAX (16u * 1024) // the usual limit for a request body, in bytes

struct openapi_parameter {
    const char *name;
    const char *where;  // "path", "query" or "header"
    const char *schema; // one line of YAML
    const char *about;
};

struct openapi_example {
    const char *schema;    // schema name, as in `body` and `gives` of struct route
    const char *operation; // the only operation that uses the example, or NULL for all operations
    const char *value;     // one line of YAML
};

// The lines below `properties` that identify a room: a group, or the other user of a direct conversation.
#define ROOM_PROPERTIES                                                                                      \
    "        to: {type: string, description: \"The name of the group or user room, or `@general`.\"}",       \
        "        group: {$ref: '#/components/schemas/Uuid'}",                                                \
        "        with: {type: string, description: \"The other user's login, or the UUID if deleted.\"}",    \
        "        peer: {$ref: '#/components/schemas/Uuid'}"

// The lines below `properties` for the files, the reactions and the pin of a message.
#define ANNOTATION_PROPERTIES                                                                                \
    "        files: {type: array, maxItems: 20, items: {$ref: '#/components/schemas/AttachedFile'}}",        \
        "        reactions: {type: array, maxItems: 20, items: {$ref: '#/components/schemas/Reaction'}}",    \
        "        pinned: {type: boolean}"

// Each array other than `routes` may be NULL, and otherwise ends with an entry that starts with NULL. A route can
// use the parameters and examples of any section, but those of its own section take precedence.
struct api_section {
    const struct route *routes; // All routes with the same path belong to one section and are adjacent.
    size_t count;
    const struct openapi_parameter *parameters;
    // Lines of YAML below `components.schemas`. Only request schemas have `additionalProperties: false`, because
    // new features add fields to responses. A list of values that will grow is an `x-extensible-enum`. An integer has a
    // `format` or a `maximum`.
    const char *const *schemas;
    const struct openapi_example *examples;
};

// Returns a section, or NULL if `index` is beyond the last one.
const struct api_section *api_section_at(unsigned index);
const struct api_section *api_section_of(const struct route *route);

// The section for accounts, groups, settings, the public stream and operations is spread over several files.
extern const struct openapi_parameter core_parameters[];
extern const char *const core_schemas[];
extern const struct openapi_example core_examples[];

#define THREAD_PROPERTY                                                                                      \
    "        thread: {type: integer, format: int64, description: Only a reply has this ID of its root.}"
#define MENTIONED_GROUPS_PROPERTY "        mentioned_groups: {$ref: '#/components/schemas/MentionedGroups'}"
#define IN_ROOM_PROPERTY          "        in_room: {const: true, description: The reply is also in the timeline.}"
