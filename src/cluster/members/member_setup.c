// Reports setups that cannot work. See member_problems.h.
#include "cluster/members/member_private.h"

#include "store/signin/apps.h"

#include <stdio.h>
#include <string.h>

#define PROMOTION_MS 30000u // A working node that has the database gets its vote in less time.
// A starting node reports its mail settings sooner than this, and a scripted change reaches every node sooner.
#define DIFFERENCE_MS 10000u
#define CANCELLED_MS  600000u // how long a cancelled removal is listed

const struct roster_member *member_find_remote(const struct roster *roster) {
    for (size_t i = 0; i < roster->count; i++)
        if (!address_text_is_loopback(str_of(roster->members[i].address))) return &roster->members[i];
    return NULL;
}

// A join with a loopback address is refused, but a node can have moved there, or have joined before 0.4.0.
static void check_addresses(struct member *member) {
    const struct roster_member *remote = member_find_remote(&member->view.roster);
    char text[ROSTER_TROUBLE] = "";
    if (remote != NULL && address_text_is_loopback(str_of(member->state.address)))
        (void)snprintf(text, sizeof text,
                       "this node has a loopback address, which other machines cannot reach: set the option "
                       "cluster to an address that %s reaches, and restart this node",
                       remote->name);
    else if (member->settings.strands_proxy)
        (void)snprintf(
            text, sizeof text,
            "forwarded_from names a proxy on this machine, but the option cluster has moved the HTTP "
            "port away from loopback: set the option http to the address that the proxy uses, such as "
            "127.0.0.1:3781, and restart this node");
    (void)member_trouble(member, TROUBLE_ADDRESS, text);
}

// Returns an online node whose vote the cluster needs and lacks, or NULL.
static const struct roster_member *find_missing_voter(const struct member *member) {
    const struct member_view *view = &member->view;
    const struct roster_member *missing = NULL;
    size_t voters = 0;
    for (size_t i = 0; i < view->roster.count; i++) {
        const struct roster_member *node = &view->roster.members[i];
        voters += node->role == ROSTER_VOTER;
        if (node->role == ROSTER_VOTER || node->role == ROSTER_LEAVING || !view->there[i] || !node->ready)
            continue;
        if (missing == NULL || node->unfit || node->role == ROSTER_LEARNER) missing = node;
    }
    return voters < policy_voters(&member->settings.policy, &view->roster, NULL) ? missing : NULL;
}

void member_cancel_removal(struct member *member, const struct roster_member *node, const char *why) {
    char text[ROSTER_TROUBLE];
    (void)snprintf(text, sizeof text, "the removal of %s was cancelled, because %.500s", node->name, why);
    log_warn(L_MSG("the removal of a node was cancelled"), L_STR("node", node->name), L_STR("why", why));
    memcpy(member->setup.kept, node->id, sizeof node->id);
    member->setup.kept_until_ms = member->reach.last_ms + CANCELLED_MS;
    (void)member_trouble(member, TROUBLE_REMOVAL, text);
}

static void check_voters(struct member *member, uint64_t now_ms) {
    const struct roster_member *missing = member->leads.now ? find_missing_voter(member) : NULL;
    const struct roster_member *leaving =
        member->leads.now ? roster_leaving_voter(&member->view.roster) : NULL;
    char text[ROSTER_TROUBLE] = "";
    if (missing == NULL && leaving == NULL) member->setup.right_voters_ms = now_ms;
    bool lasts = now_ms - member->setup.right_voters_ms >= PROMOTION_MS;
    if (lasts && missing != NULL)
        (void)snprintf(
            text, sizeof text,
            "the cluster has too few voters, because %s does not become one: check that etcd is "
            "installed there and that the nodes reach each other's etcd ports, and look for \"etcd\" "
            "in that node's log",
            missing->name);
    else if (lasts && leaving != NULL)
        (void)snprintf(text, sizeof text,
                       "the removal of %s waits, because its vote may be needed: repair or remove the voters "
                       "that are offline or that this node cannot reach",
                       leaving->name);
    (void)member_trouble(member, TROUBLE_VOTERS, text);
    if (now_ms >= member->setup.kept_until_ms || !roster_find(&member->view.roster, member->setup.kept))
        (void)member_trouble(member, TROUBLE_REMOVAL, "");
}

// A standby needs no etcd as long as the cluster has enough voters, and none of them needs a replacement.
static void check_etcd(struct member *member, uint64_t now_ms) {
    const struct roster *roster = &member->view.roster;
    bool is_ousted = member->local.mode == LOCAL_OUSTED;
    bool is_stopped = is_ousted || (member->local.mode == LOCAL_VOTER && member->child == NULL);
    if (is_stopped && !member->state.founding && !member_has_etcd_log(member)) {
        const char *text =
            is_ousted ? "this node's etcd has no log, and resyncs once the other voters have quorum"
                      : "this node was the only voter, and its etcd data is gone: run herald cluster recover";
        if (member_trouble(member, TROUBLE_ETCD, text) && !is_ousted) log_error(L_MSG(text));
        return;
    }
    bool is_needed = member->child != NULL || is_ousted || find_missing_voter(member) != NULL;
    for (size_t i = 0; member->view.reached && i < roster->count; i++)
        is_needed |= roster_votes(&roster->members[i]) &&
                     presence_away_ms(&member->presence, roster->members[i].id, now_ms) >= MEMBER_RESTART_MS;
    (void)member_trouble(member, TROUBLE_ETCD, is_needed ? member->able.why.text : "");
}

// --- differences between the nodes ------------------------------------------------------------------------

typedef bool report_comparison(const struct roster_member *own, const struct roster_member *other);

static bool has_other_url(const struct roster_member *own, const struct roster_member *other) {
    return own->wall_ms != 0 && other->wall_ms != 0 && strcmp(other->url, own->url) != 0;
}

static bool has_other_openness(const struct roster_member *own, const struct roster_member *other) {
    return own->wall_ms != 0 && other->report != 0 && other->is_open != own->is_open;
}

// The reports say only whether mail is configured, so no credential leaves its machine.
static bool has_mail_only_there(const struct roster_member *own, const struct roster_member *other) {
    return own->ready && own->mail.mailer == ROSTER_MAILER_OFF && other->mail.mailer != ROSTER_MAILER_OFF;
}

static bool has_other_version(const struct roster_member *own, const struct roster_member *other) {
    return own->version[0] != '\0' && other->version[0] != '\0' && strcmp(other->version, own->version) != 0;
}

// Returns the first online node whose report differs from this node's report, or NULL.
static const struct roster_member *find_different(const struct member *member, report_comparison *differs) {
    const struct member_view *view = &member->view;
    const struct roster_member *own = roster_find(&view->roster, member->state.id);
    for (size_t i = 0; own != NULL && i < view->roster.count; i++)
        if (view->there[i] && differs(own, &view->roster.members[i])) return &view->roster.members[i];
    return NULL;
}

static bool has_lasted(const struct roster_member *different, uint64_t *since_ms, uint64_t now_ms) {
    if (different == NULL) *since_ms = 0;
    if (different != NULL && *since_ms == 0) *since_ms = now_ms;
    return different != NULL && now_ms - *since_ms >= DIFFERENCE_MS;
}

static void check_openness(struct member *member) {
    const struct roster_member *other = find_different(member, has_other_openness);
    char text[ROSTER_TROUBLE] = "";
    if (other != NULL)
        (void)snprintf(text, sizeof text,
                       "%s is open and %s is private, so visitors can register and read the whole cluster's "
                       "users: give the option open the same value on all nodes, and restart them",
                       other->is_open ? other->name : member->state.name,
                       other->is_open ? member->state.name : other->name);
    (void)member_trouble(member, TROUBLE_OPEN, text);
}

// The address is the issuer of ID tokens. As long as no application exists, each node may have its own.
static void check_urls(struct member *member) {
    const struct roster_member *other = find_different(member, has_other_url);
    struct store *store = member->election.reader;
    char text[ROSTER_TROUBLE] = "";
    if (other != NULL && store != NULL && store_has_apps(store, NULL) == 1)
        (void)snprintf(text, sizeof text,
                       "the option address is %s on %s and differs on this node, so applications reject some "
                       "ID tokens: set the same address on all nodes",
                       other->url[0] ? other->url : "not set", other->name);
    (void)member_trouble(member, TROUBLE_URL, text);
}

static void check_mail(struct member *member, uint64_t now_ms) {
    const struct roster_member *other = find_different(member, has_mail_only_there);
    char text[ROSTER_TROUBLE] = "";
    if (has_lasted(other, &member->setup.mail_ms, now_ms))
        (void)snprintf(text, sizeof text,
                       "the option smtp is set on %s but not on %s, which therefore sends no password "
                       "resets or other e-mails: set the same mail options on all nodes, and reload them",
                       other->name, member->state.name);
    (void)member_trouble(member, TROUBLE_MAIL, text);
}

static void check_versions(struct member *member, uint64_t now_ms) {
    const struct roster_member *other = find_different(member, has_other_version);
    char text[ROSTER_TROUBLE] = "";
    if (has_lasted(other, &member->setup.version_ms, now_ms) && member->troubles[TROUBLE_TOO_OLD][0] == '\0')
        (void)snprintf(text, sizeof text,
                       "%s runs Herald %s and %s runs %s, so new features may be off: "
                       "upgrade and restart every node",
                       other->name, other->version, member->state.name, member->settings.version);
    (void)member_trouble(member, TROUBLE_VERSION, text);
}

void member_check_setup(struct member *member, uint64_t now_ms) {
    check_addresses(member);
    check_voters(member, now_ms);
    check_etcd(member, now_ms);
    check_openness(member);
    check_urls(member);
    check_mail(member, now_ms);
    check_versions(member, now_ms);
}
