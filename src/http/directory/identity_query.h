// Parses the query parameters of the routes that read accounts, and checks who may use them. The functions return
// false after they have sent an error response.
#pragma once

#include "http/call.h"
#include "store/directory/account_list.h"

// The optional fields that the request adds to each account.
struct identity_fields {
    bool secrets, groups, has_password, activity;
};

// The request for one page. `filter` points into this struct, and `begins` is valid until the next call_parameter.
struct identity_query {
    struct account_filter filter;
    struct account_cursor cursor;
    unsigned limit;
    bool resumes; // The request has `after`.
    bool ordered; // The request has `order`.
    struct str begins;
    struct email email;
    struct app app;
};

// Like call_switch, for a parameter that only admins may set to true.
bool identity_admin_switch(struct call *call, const char *name, bool *on);
bool identity_fields_read(struct call *call, struct identity_fields *fields);
bool identity_query_read(struct call *call, struct identity_query *query);
// Refuses the filters and the order, which do not apply to a lookup with `login`.
bool identity_query_refuse_filters(struct call *call);
