// Interprets the responses of push services. See push_health.h.
#include "notify/push_health.h"

#include "base/address.h"
#include "notify/refusal_reason.h"

#include <stdio.h>
#include <stdlib.h>

#define STATUS      " status "
#define OR_TURN_OFF "; to turn push notifications off, set the option push_origins to an empty value"

bool push_status_is_gone(unsigned status) {
    return status == 404 || status == 410;
}

// Microsoft throttles with 406.
bool push_status_is_temporary(unsigned status) {
    return status == 0 || status == 406 || status == 408 || status == 429 || status >= 500;
}

static bool refuses_token(unsigned status) {
    return status == 401 || status == 403;
}

static bool is_public_url(const char *address) {
    static const char *const local_domains[] = {"arpa",  "home",        "internal",  "invalid", "lan",
                                                "local", "localdomain", "localhost", "test"};
    struct str authority = {address, (size_t)(address_url_path(address) - address)}, host, port;
    if (!str_take_prefix(&authority, "https://")) return false;
    address_cut(authority, &host, &port);
    const char *dot = memrchr(host.ptr, '.', host.len);
    if (dot == NULL || (dot[1] >= '0' && dot[1] <= '9')) return false;
    struct str domain = {dot + 1, (size_t)(host.ptr + host.len - dot - 1)};
    for (size_t i = 0; i < sizeof local_domains / sizeof *local_domains; i++)
        if (str_equal_caseless(domain, str_of(local_domains[i]))) return false;
    return true;
}

bool push_status_blames_address(unsigned status, const char *address) {
    return (status == 400 || refuses_token(status)) && !is_public_url(address);
}

void push_health_forget_failures(struct push_health *health) {
    *health = (struct push_health){.successes = {health->successes[0], health->successes[1]}};
}

void push_health_note_success(struct push_health *health, const struct uuid *subscription, int64_t wall_ms) {
    struct push_success *successes = health->successes;
    if (!uuid_equal(&successes[0].subscription, subscription)) successes[1] = successes[0];
    successes[0] = (struct push_success){*subscription, wall_ms};
    push_health_forget_failures(health);
}

static bool works_for_another_device(const struct push_health *health, int64_t wall_ms) {
    bool was_latest = uuid_equal(&health->successes[0].subscription, &health->subscription);
    int64_t success_ms = health->successes[was_latest ? 1 : 0].at_ms;
    return success_ms != 0 && wall_ms - success_ms < PUSH_SUCCESS_KEPT_MS;
}

bool push_health_note_failure(struct push_health *health, const char *origin, const struct uuid *subscription,
                              const struct http_post *post, int64_t wall_ms) {
    if (post->status == 413) return false;
    if (health->failures++ == 0) {
        health->failing_ms = wall_ms;
        health->subscription = *subscription;
    }
    health->widespread |= post->status / 100 != 4 || !uuid_equal(&health->subscription, subscription);
    bool lasts = health->failures >= PUSH_FAILURES_REPORTED || refuses_token(post->status) ||
                 (push_status_is_temporary(post->status) && post->retry_after_ms >= PUSH_PAUSE_REPORTED_MS);
    health->reported |= lasts && (health->widespread || !works_for_another_device(health, wall_ms));
    if (post->status < 400)
        (void)snprintf(health->error, sizeof health->error, "%.45s: %.80s", origin, post->error);
    else // This form leaves more space for the reason.
        (void)snprintf(health->error, sizeof health->error, "%.45s:" STATUS "%u", origin, post->status);
    refusal_reason_append(post, health->error, sizeof health->error);
    return true;
}

bool push_health_is_worse(const struct push_health *health, const struct push_health *other) {
    if (health->widespread != other->widespread) return health->widespread;
    return health->failing_ms < other->failing_ms;
}

const char *push_health_remedy(const char *error, const char *address) {
    const char *found = strstr(error, STATUS);
    unsigned status = found != NULL ? (unsigned)strtoul(found + strlen(STATUS), NULL, 10) : 0;
    if (status < 400) return "allow direct outgoing HTTPS to this service" OR_TURN_OFF;
    if (push_status_is_temporary(status))
        return "wait for the service, which is failing or throttling this server; pushes are retried for up "
               "to an hour";
    if (push_status_blames_address(status, address)) return PUSH_ADDRESS_REMEDY OR_TURN_OFF;
    if (refuses_token(status))
        return "check the server's clock; if only some devices get no pushes, turn notifications off and on "
               "there" OR_TURN_OFF;
    return "look up this response in the service's documentation" OR_TURN_OFF;
}
