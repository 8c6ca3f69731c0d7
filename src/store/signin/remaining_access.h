// Finds the access that disabling an account ends, and the access that Herald cannot end.
//
// The result is meant to be the same before and after the disabling, and lists too much rather than too little. An
// application counts if it would admit the enabled account, or if a grant, a recorded session or the account's history
// shows that it did. Herald does not know who has seen a secret, so an admin is assumed to know each secret that existed
// before the disabling or demotion. Admin tokens are created on the server's machine, and therefore count at any age.
#pragma once

#include "base/buf.h"
#include "store/store.h"

// The names are those of the API, in the order of its response.
// clang-format off
#define ACCESS_KINDS(X)                                                                                      \
    X(sessions) X(protected_sites) X(admin_links) X(apps_without_logout) X(ldap_apps) X(apps_with_logout)    \
    X(linux_hosts) X(processes) X(admin_tokens) X(incoming_webhooks) X(outgoing_webhooks) X(app_secrets)     \
    X(signup_links) X(connections) X(join_tokens) X(admin_knowledge)
// clang-format on

#define ACCESS_KIND_ENUM(kind) ACCESS_##kind,
enum access_kind { ACCESS_KINDS(ACCESS_KIND_ENUM) ACCESS_KIND_COUNT };

struct remaining_access {
    bool applies[ACCESS_KIND_COUNT];
    struct buf names[ACCESS_KIND_COUNT]; // Each name ends with a NUL. Some kinds have no names.
};

// Fills `access`. Returns 0 or -1, and the caller must call remaining_access_fini in both cases.
int store_remaining_access(struct store *store, const struct account *account, int64_t now_ms,
                           bool in_cluster, struct remaining_access *access, struct err *err);
void remaining_access_fini(struct remaining_access *access);
