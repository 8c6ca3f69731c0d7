// Reports the Linux hosts that bind with a retired secret (store/signin/apps.h), as the problem `linux_hosts`. SSSD treats
// the refusal as an outage, so such a host admits the users in its cache, even those who were disabled since.
//
// A host stays listed until it stops trying. A successful bind from its address proves nothing, because hosts behind NAT
// or a load balancer share an address. The list is only in memory: after a restart, the hosts' retries fill it again.
//
// Any thread may call these functions. Times are monotonic.
#pragma once

#include "base/address.h"
#include "wire/app.h"

#include <pthread.h>

// The setup script makes SSSD retry every 30 to 60 seconds.
#define STALE_HOST_MS ((uint64_t)3 * 60 * 1000)
// The text of a problem has no space for more hosts. A further host takes a place when one becomes free.
#define STALE_HOSTS_MOST 32

struct stale_host {
    char app[APP_NAME_MAX + 1], address[ADDRESS_TEXT_SIZE];
    bool app_is_gone; // The application was deleted, or is no longer for Linux hosts.
    uint64_t seen_ms;
};

struct stale_hosts {
    pthread_mutex_t lock;
    size_t count;
    struct stale_host hosts[STALE_HOSTS_MOST]; // sorted by application and address
    uint64_t overflow_until_ms;                // Until then, a host that found no place counts as stale.
};

void stale_hosts_init(struct stale_hosts *stale);
void stale_hosts_fini(struct stale_hosts *stale);
// Adds or renews the host, and updates the problem.
void stale_hosts_note(struct stale_hosts *stale, const struct stale_host *host);
// Forgets the hosts that have stopped trying, and updates or clears the problem.
void stale_hosts_expire(struct stale_hosts *stale, uint64_t now_ms);
