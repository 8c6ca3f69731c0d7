// What the table of routes points to; one file of handlers for each kind of thing.
#pragma once

#include "http/call.h"

bool identities_create(struct call *call);
void identities_list(struct call *call);
void identities_get(struct call *call);
bool identities_modify(struct call *call);
bool identities_delete(struct call *call);

bool import_next(struct call *call);

extern const struct step sign_in_steps[], end_sessions_steps[];
bool sessions_create(struct call *call);
void sessions_self(struct call *call);
bool sessions_leave(struct call *call);
// Refuses a request that needs a recent sign-in if it has an older cookie (permissions.c). False: it has responded.
bool permit_cookie(struct call *call);
// Records in a change who issues the link that it creates, or which link allows it.
void sessions_note_link(const struct call *call, struct change *change);
void sessions_refuse_link(struct call *call); // Responds that the password link is no longer valid.
bool sessions_link(struct call *call);
void sessions_list(struct call *call);
bool sessions_end_one(struct call *call);
bool sessions_end_others(struct call *call);

void groups_list(struct call *call);
void groups_get(struct call *call);
void groups_members(struct call *call);
void groups_of(struct call *call); // of an account
bool groups_create(struct call *call);
bool groups_modify(struct call *call);
bool groups_delete(struct call *call);
bool groups_put_member(struct call *call);
bool groups_drop_member(struct call *call);

void settings_list(struct call *call);
void settings_get(struct call *call);
bool settings_put(struct call *call);
bool settings_delete(struct call *call);

extern const struct api_section cluster_api;
void cluster_token(struct call *call);

void servers_get(struct call *call);
void load_get(struct call *call);

extern const struct api_section backup_api, retention_api;
void backup_get(struct call *call);
void changes_follow(struct call *call);
void activities_hear(struct call *call);
void activities_post(struct call *call);
void activities_edit(struct call *call);
// Reads the parameters `to` and `with`, of which at most one may be present, and decodes it into `text`. An absent
// one gets a NULL pointer. Returns false after it has sent an error response.
bool activities_room(struct call *call, struct buf *text, struct str *to, struct str *with);
void activities_delete(struct call *call);
void websocket_open(struct call *call);

void web_get(struct call *call);
void web_get_service_worker(struct call *call);
void web_get_login_page(struct call *call);
void openapi_get(struct call *call);
void about_get(struct call *call);
void health_live(struct call *call);
void health_ready(struct call *call);
bool health_is_ready(struct http_worker *worker); // what health_ready answers
// Returns the set of problems (base/problem_list.h) of which unauthenticated clients may learn.
uint64_t health_public_problems(const struct http_worker *worker);
void metrics_get(struct call *call);

// --- many people (import.c)
// What became of its last change. False: it cannot go on, which is the answer.
bool import_took(struct call *call);

// --- the cluster
// What a member is doing: as GET /v1/cluster tells it (cluster.c).
struct member_view;
const char *member_state(const struct member_view *view, size_t i);
