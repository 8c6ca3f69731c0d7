// Searches and compares. A search runs in steps, and between steps it holds only a cursor, never a database
// snapshot. The cookie of a paged search is the same cursor, so any connection to any node can continue it.
#pragma once

#include "ldap/entries.h"
#include "ldap/protocol.h"

struct ldap_search;
struct ldap_search *ldap_search_open(void);         // Returns NULL when out of memory.
void ldap_search_close(struct ldap_search *search); // Accepts NULL.

// Prepares a search request. A search object can be used for one request after another.
void ldap_search_start(struct ldap_search *search, struct view *view, struct codec *codec,
                       const struct ldap_request *request, uint64_t now_ms);
int ldap_search_id(const struct ldap_search *search);

// The limits of one step. A step always makes progress, and stops once it has passed either limit.
struct search_step {
    struct view *view;
    struct codec *codec;
    struct buf *out;
    size_t out_most;   // the length of `out`
    uint64_t until_us; // as of timing_now_us
    uint64_t now_ms;   // for the request's time limit
    unsigned entries;  // counts the entries that were appended to `out`
};

// Appends some entries. Returns NULL if another step is needed, and otherwise the final response, which is valid
// until the search object is used again.
const struct ldap_response *ldap_search_step(struct ldap_search *search, struct search_step *step);
// Runs a compare request, with the memory of a search object.
const struct ldap_response *ldap_search_compare(struct ldap_search *search, struct view *view,
                                                const struct ldap_request *request);
