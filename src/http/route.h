// The description of one HTTP route: its path, permissions, request body and responses. routes.c has the
// table of all routes.
#pragma once

#include "http/proto/http.h"

#include <stdbool.h>

#define ROUTE_PARAMS 3u // maximum number of parameters in a path

struct call;
struct step;

enum who {
    WHO_ANYONE,   // public; credentials are ignored
    WHO_VISITOR,  // public, but the session cookie is read
    WHO_READER,   // depends on the option `directory`
    WHO_LISTENER, // depends on the option `anonymous`
    WHO_CREATOR,  // depends on the option `registration`
    WHO_OWNER,    // the user named in the path, or an admin
    WHO_ACCOUNT,  // any user, but not an admin token
    WHO_KNOWN,    // any user or admin token
    WHO_SIGNS_IN, // the user whose credentials are in the body
    WHO_SESSION,  // any user with a session cookie
    WHO_ADMIN,
    WHO_MODERATOR, // a moderator of the group in the path, or an admin
    WHO_MONITOR,   // depends on the option `metrics`; like WHO_ANYONE while that is `public`
};

enum takes {
    TAKES_NOTHING,
    TAKES_JSON,
    TAKES_PATCH,    // JSON or JSON Merge Patch
    TAKES_ACTIVITY, // JSON, including the Activity Streams media types
    TAKES_FORM,     // an HTML form, which may be absent; the route's steps check the media type
    TAKES_BYTES,    // any media type
};

// Where a request names its room, for tokens that are limited to rooms (messaging/room_permit.h).
enum route_room {
    ROOM_UNDECLARED, // Such tokens cannot use the route.
    ROOM_NOT_NEEDED, // The route reveals nothing of any room.
    ROOM_IN_QUERY,   // the parameter `to`, which the route must read with room_permit_read_to
    ROOM_IN_PATH,    // the path's {uuid}
    ROOM_OF_MESSAGE, // the room of the path's {origin}/{number}
};

// Each row of a route table gives the first five fields by position, so their order matters more than padding.
// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding)
struct route {
    enum http_method method;
    const char *path; // "{key}" matches the rest of the path. Any other "{...}" matches one segment.
    enum who who;
    enum takes takes;
    size_t limit;                      // maximum body size, or 0 for max_message
    void (*handle)(struct call *call); // For routes that do not write to the database: sends the response.
    // For database writes: fills call->edit. Returns false if it has sent a response instead.
    bool (*prepare)(struct call *call);
    const struct step *steps; // The route's own list of steps (steps.h), or NULL for a standard list.
    bool limited;             // Access tokens and other limited credentials may use the route.
    bool guests;              // Guests may use the route, which must then apply store/directory/guests.h.
    // A session that lacks the second factor that the server requires may use the route, to enrol or to sign out.
    bool without_factor;
    enum route_room room; // It matters only with `limited`.
    unsigned scopes;      // An admin token that has scopes needs one of these (TOKEN_SCOPE_...).
    bool optional_body;   // A request without a body needs neither a length nor a media type.
    bool bulk_body;       // The body gets only the share of memory that input_budget.h gives to uploads.
    // The headers come from the visitor of another site, and say nothing about this request. The route gets no CORS
    // headers, and does not wait for a body.
    bool relayed;
    // Sends an error response in a format other than problem+json, if the route's protocol has its own.
    void (*refuse)(struct call *call, unsigned status, const char *detail);
    const char *query;   // accepted query parameters, separated by spaces
    const char *ignored; // accepted switches without an effect, whose fields the response always has
    const char *headers; // route-specific request headers, separated by spaces
    // The OpenAPI operation ID, tag and description. A route without a tag is left out of the document.
    const char *operation, *tag, *about;
    const char *summary; // title of the operation in the OpenAPI document
    const char *body;    // schema name of the request body
    const char *gives;   // response statuses and schemas, such as "200 Identity,304,404"
};
