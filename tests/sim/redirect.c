// Users register and log in while servers stop, crash, restart and join. A redirected user must be able to log in at the
// target, unless the lock was lost before the target had saved it. That happens if the target crashes before the hash, or if
// a server or link fails while the request is crossing the tree.
//
// This file plays the part of auth/lock_save.c and of the disks. The locks and the choice of targets are the real code.
#include "world_private.h"

#include "base/password.h"
#include "tree/lock_saving.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STEP_MS 50u // the time of one password hash
#define USERS   16u

// A machine keeps its disk through restarts. A set of users has the bit 1 << N for the user of world->registers[N].
struct machine {
    struct site *site;
    unsigned server;                // its latest run
    struct world_account *accounts; // while the server is down
    uint64_t missed_ms;             // Until then, other servers may not have noticed that it is down.
    struct buf neighbours;
    struct lock_account locks[USERS];
    unsigned saved;   // the users in `locks`
    unsigned kept;    // the users whose lock was saved and not denied
    unsigned present; // the users whose request was crossing the tree while this machine seemed up
    unsigned lost;    // the users whose lock was not saved at a crash
};

struct site {
    struct world *world;
    struct machine machines[WORLD_MAX];
    unsigned count;
    unsigned disturbed;  // the users whose request was crossing the tree during a failure
    uint64_t failure_ms; // The tree may have an undetected failure until then.
};

// These totals of all seeds show that the stories reach the cases that they are about.
static unsigned redirects, reloads, losses;

static struct server *server_of(const struct site *site, const struct machine *machine) {
    return site->world->servers[machine->server];
}

// Returns the longest time that a message takes to cross the tree.
static uint64_t transit_ms(const struct site *site) {
    return site->count * site->world->slowest_ms;
}

static unsigned user_of(const struct lock *lock) {
    return (unsigned)strtoul(lock->login.name + strlen("user-"), NULL, 10);
}

static bool matches(const struct lock *lock, struct str password) {
    struct secret_digest digest, saved;
    password_digest(&lock->account.key, password, &digest);
    return hex_read(str_of(lock->account.hash), &saved, sizeof saved) &&
           secret_equal(&digest, &saved, sizeof saved);
}

// --- saving ------------------------------------------------------------------------------------------------

static void on_remove(void *context, struct lock *lock) {
    struct machine *machine = context;
    machine->saved &= ~(1u << user_of(lock));
    if (lock->state != LOCK_SETTLING) machine->kept &= ~(1u << user_of(lock));
}

static void on_denial(void *context, struct lock *lock, struct str password) {
    struct machine *machine = context;
    if (matches(lock, password)) locks_cancel(&server_of(machine->site, machine)->node.locks, lock);
}

// Returns false if no lock waits for its hash.
static bool save_next_lock(struct site *site, struct machine *machine) {
    struct lock *lock = locks_unsaved(&server_of(site, machine)->node.locks);
    if (lock == NULL) return false;
    hex_write(&lock->digest, sizeof lock->digest, lock->account.hash);
    lock->slot = 1;
    machine->locks[user_of(lock)] = lock->account;
    machine->saved |= 1u << user_of(lock);
    machine->kept |= 1u << user_of(lock);
    return true;
}

static void save_neighbours(struct site *site, struct machine *machine) {
    const struct server *server = server_of(site, machine);
    buf_truncate(&machine->neighbours, 0);
    int rc = peer_accounts_write(&server->acquaint, HASH_COUNT(server->accounts), &machine->neighbours);
    assert(rc == 0);
}

// Returns the users whose locks came from other servers.
static unsigned held_locks(const struct server *server) {
    unsigned users = 0;
    for (const struct lock *lock = server->node.locks.table; lock != NULL; lock = lock->hh.next)
        if (!lock->ours) users |= 1u << user_of(lock);
    return users;
}

static unsigned crossing_requests(const struct site *site) {
    const struct world *world = site->world;
    unsigned users = 0;
    for (unsigned i = 0; i < world->register_count; i++) {
        const struct world_register *user = &world->registers[i];
        if (user->answers == 0 || world->now_ms <= user->answered_ms + transit_ms(site)) users |= 1u << i;
    }
    return users;
}

static void note_failure(struct site *site, uint64_t detection_ms) {
    uint64_t until_ms = site->world->now_ms + detection_ms + site->world->slowest_ms;
    if (site->failure_ms < until_ms) site->failure_ms = until_ms;
}

static void note_requests(struct site *site) {
    unsigned users = crossing_requests(site);
    if (site->world->now_ms <= site->failure_ms) site->disturbed |= users;
    for (struct machine *machine = site->machines; machine < site->machines + site->count; machine++)
        if (server_of(site, machine)->alive || site->world->now_ms <= machine->missed_ms)
            machine->present |= users;
}

// Busy servers are slow to hash, so some crashes lose locks.
static void run(struct site *site, uint64_t for_ms) {
    for (uint64_t passed = 0; passed < for_ms; passed += STEP_MS) {
        note_requests(site);
        world_run(site->world, STEP_MS);
        for (struct machine *machine = site->machines; machine < site->machines + site->count; machine++) {
            if (!server_of(site, machine)->alive) continue;
            if (world_chance(site->world, 10)) (void)save_next_lock(site, machine);
            if (world_chance(site->world, 2)) save_neighbours(site, machine);
        }
    }
}

// --- stopping and starting ---------------------------------------------------------------------------------

static void attach(struct site *site, struct machine *machine, unsigned server) {
    machine->site = site;
    machine->server = server;
    server_of(site, machine)->node.locks.saver =
        (struct locks_saver){.remove = on_remove, .check_denial = on_denial, .context = machine};
}

static void stop(struct site *site, struct machine *machine, bool crashes) {
    struct server *server = server_of(site, machine);
    while (!crashes && save_next_lock(site, machine)) continue;
    if (!crashes) save_neighbours(site, machine);
    unsigned lost = held_locks(server) & ~machine->saved;
    machine->lost |= lost;
    losses += lost != 0;
    note_failure(site, 0);
    machine->missed_ms = site->failure_ms;
    note_requests(site);
    machine->accounts = server->accounts;
    server->accounts = NULL;
    world_kill(site->world, machine->server);
}

static void restart(struct site *site, struct machine *machine) {
    struct world *world = site->world;
    attach(site, machine, world_restart(world, machine->server));
    struct server *server = server_of(site, machine);
    server->accounts = machine->accounts;
    peer_accounts_read(&server->acquaint, buf_str(&machine->neighbours));
    for (unsigned user = 0; user < USERS; user++) {
        struct login login;
        if ((machine->saved >> user & 1) == 0) continue;
        (void)login_parse(str_of(world->registers[user].name), &login, NULL);
        struct lock *lock = locks_reload(&server->node.locks, &login, &machine->locks[user], world->now_ms);
        promise(world, lock != NULL, "server %u cannot reload %s", server->index, login.name);
        lock->slot = 1;
        reloads++;
    }
    world_turn(server);
}

static void join(struct site *site) {
    struct world *world = site->world;
    unsigned server = world_place(world, WORLD_HERALD);
    for (unsigned i = 0; i < 2; i++)
        world_connect(world, server, site->machines[world_roll(world, 0, site->count - 1)].server);
    world_start(world, server);
    attach(site, &site->machines[site->count++], server);
}

// --- logging in --------------------------------------------------------------------------------------------

static bool accepts(struct server *server, const struct world_register *user) {
    const struct lock *lock = locks_find(&server->node.locks, user->name);
    if (lock == NULL) return world_account(server->world, server->index, user->name, user->secret) == 1;
    return lock->serial != LOCK_RELOADED || matches(lock, str_of(user->secret));
}

// Returns the account, or NULL if the login fails or has to wait.
static const struct world_account *log_in(struct server *server, const struct world_register *user) {
    struct locks *locks = &server->node.locks;
    struct lock *lock = locks_find(locks, user->name);
    struct str password = str_of(user->secret);
    if (lock != NULL && lock->serial == LOCK_RELOADED && matches(lock, password))
        locks_confirm(locks, lock, password);
    enum lock_login result = locks_login(locks, user->name, password, &lock);
    promise(server->world, lock == NULL || result != LOCK_LOGIN_UNKNOWN, "the lock of server %u refuses %s",
            server->index, user->name);
    if (result == LOCK_LOGIN_FIRST) world_settle(server, lock);
    struct world_account *account;
    HASH_FIND_STR(server->accounts, user->name, account);
    return account;
}

// Checks every server that the load balancer may choose, whatever the loads are.
static void check_redirects(struct site *site, struct server *server, unsigned number) {
    const struct world_register *user = &site->world->registers[number];
    const struct world_account *account = user->success ? log_in(server, user) : NULL;
    if (account == NULL) return;
    for (struct machine *machine = site->machines; machine < site->machines + site->count; machine++) {
        struct server *target = server_of(site, machine);
        const struct acquaintance *known;
        HASH_FIND_STR(server->acquaint.table, target->id, known);
        if (!target->alive || peers_find(&server->node.peers, str_of(target->id)) == NULL ||
            !peer_accounts_knows(known->ranges, account->created))
            continue;
        redirects++;
        // A REDIRECT waits for a notice to its target, and that notice follows the lock request on the same links.
        if (!accepts(target, user)) run(site, transit_ms(site));
        unsigned lost = machine->lost | (site->disturbed & machine->present & ~machine->kept);
        promise(site->world, accepts(target, user) || (lost >> number & 1) != 0,
                "server %u redirects %s to server %u, which answers LOGIN_FAILED", server->index, user->name,
                target->index);
    }
}

static void check_all_users(struct site *site, const struct machine *machine) {
    struct server *server = server_of(site, machine);
    for (unsigned number = 0; number < site->world->register_count; number++) {
        const struct world_register *user = &site->world->registers[number];
        bool is_owed = user->success && (machine->kept >> number & 1) != 0;
        promise(site->world, !is_owed || accepts(server, user), "server %u has lost %s", server->index,
                user->name);
        check_redirects(site, server, number);
    }
}

// --- the stories -------------------------------------------------------------------------------------------

static void take_step(struct site *site, unsigned cut_percent) {
    struct world *world = site->world;
    struct machine *machine = &site->machines[world_roll(world, 0, site->count - 1)];
    struct server *server = server_of(site, machine);
    bool has_room = world->count + site->count < WORLD_MAX; // for the restarts at the end
    if (!server->alive) {
        restart(site, machine);
    } else if (world_chance(world, 30) && world->register_count < USERS) {
        char name[32], password[32];
        snprintf(name, sizeof name, "user-%u", world->register_count);
        snprintf(password, sizeof password, "password-%u", world->register_count);
        world_register(world, machine->server, name, password);
    } else if (world_chance(world, 20) && has_room) {
        stop(site, machine, world_chance(world, 50));
        if (world_chance(world, 70)) restart(site, machine);
    } else if (world_chance(world, 8) && has_room && site->count < 10) {
        join(site);
    } else if (world_chance(world, cut_percent)) {
        bool silently = world_chance(world, 30);
        if (world_cut_any(world, silently)) note_failure(site, silently ? 4 * INTERVAL_MS : 0);
    } else if (world->register_count > 0) {
        check_redirects(site, server, (unsigned)world_roll(world, 0, world->register_count - 1));
    }
}

static void tell(struct world *world, unsigned cut_percent) {
    struct site site = {.world = world};
    world->heals = true; // No link falls back to the third-party protocol, which has no goodbyes.
    world_grow(world, (unsigned)world_roll(world, 2, 6), 0);
    for (; site.count < world->count; site.count++) attach(&site, &site.machines[site.count], site.count);
    for (unsigned i = 0; i < 80; i++) {
        take_step(&site, cut_percent);
        run(&site, world_roll(world, 0, world_chance(world, 70) ? 200 : 3000));
    }
    for (unsigned i = 0; i < site.count; i++)
        if (!server_of(&site, &site.machines[i])->alive) restart(&site, &site.machines[i]);
    run(&site, world_roll(world, INTERVAL_MS, 2 * WINDOW_MS));
    for (unsigned i = 0; i < site.count; i++) check_all_users(&site, &site.machines[i]);
    for (unsigned i = 0; i < site.count; i++) buf_free(&site.machines[i].neighbours);
}

static void with_restarts_and_late_joiners(struct world *world) {
    tell(world, 0);
}

static void with_broken_links_too(struct world *world) {
    tell(world, 15);
}

static const struct story stories[] = {
    {"redirects with restarts and late joiners", 200, with_restarts_and_late_joiners},
    {"redirects with broken links too", 200, with_broken_links_too},
};

int main(void) {
    int status = world_tell(stories, sizeof stories / sizeof stories[0]);
    printf("%u redirects, %u reloaded locks, %u crashes that lost a lock\n", redirects, reloads, losses);
    return getenv("HERALD_SEED") != NULL || (redirects > 0 && reloads > 0 && losses > 0) ? status : 1;
}
