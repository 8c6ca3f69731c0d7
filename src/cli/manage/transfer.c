// Transfers the coordinator role to another node. See transfer.h.
#include "cli/manage/transfer.h"

#include "base/clock.h"
#include "cli/connect/api.h"
#include "cli/manage/cluster.h"
#include "cli/manage/setting.h"
#include "cli/output.h"
#include "render/plain.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define ELECTION "cluster.election"
#define LOOK_MS  100
#define AWAY_MS  3000 // a node that is silent for this long is offline

struct transfer {
    struct api *api;
    const char *name;
    bool leads, absent; // the node is the coordinator; the node is not in the cluster
    const char *why;    // why the node cannot be the coordinator, or NULL if it can
    struct buf before;  // the election setting before the transfer, if it has a version
    uint64_t version;
};

// --- checking the node ------------------------------------------------------------------------------------

static const struct value *find_member(const struct value *cluster, const char *name) {
    struct value_walk walk = value_walk(value_member(cluster, "members"));
    const struct value *member;
    while ((member = value_next(&walk)) && !str_equal_text(value_member_text(member, "name"), name)) {
    }
    return member;
}

// Returns why the node cannot become the coordinator now, or NULL.
static const char *find_obstacle(const struct value *member) {
    struct str state = value_member_text(member, "state"), fitness = value_member_text(member, "fitness");
    if (member == NULL) return "is not in the cluster; herald cluster status lists the nodes";
    if (str_equal_text(state, "away")) return "is offline; only an online node can be the coordinator";
    if (str_equal_text(state, "joining")) return "has not caught up yet; try again later";
    if (str_equal_text(state, "coordinator") || str_equal_text(fitness, "fit")) return NULL;
    return str_equal_text(fitness, "recovering") ? "was unfit within the last minute; try again later"
                                                 : "is unfit; herald cluster status gives the reason";
}

static enum exits look(struct transfer *transfer) {
    const struct value *cluster;
    enum exits outcome = cluster_read(transfer->api, &cluster);
    const struct value *member = find_member(cluster, transfer->name);
    bool led = transfer->leads;
    transfer->absent = cluster && !member;
    transfer->leads = str_equal_text(value_member_text(cluster, "coordinator"), transfer->name);
    // The vote stays where it is, so the admin may still be unable to stop the former coordinator.
    if (transfer->leads && !led) cluster_warn_of_two_nodes(cluster);
    transfer->why = find_obstacle(member);
    return outcome;
}

// Waits until the node is the coordinator (if `role` is set) or is able to become the coordinator. A busy
// node may briefly appear to be offline.
static enum exits await(struct transfer *transfer, bool role, uint64_t patience_ms) {
    struct api *api = transfer->api;
    uint64_t end_ms = clock_monotonic_ms() + patience_ms;
    enum exits outcome;
    while ((outcome = look(transfer)) == EXIT_DONE && (role ? !transfer->leads : transfer->why != NULL)) {
        if (!transfer->absent) (void)api_rest(api, LOOK_MS);
        if (!transfer->absent && !api->interrupted && clock_monotonic_ms() < end_ms) continue;
        if (api->interrupted)
            say("interrupted: %s is not the coordinator yet", transfer->name);
        else if (transfer->why != NULL)
            say("%s %s", transfer->name, transfer->why);
        else
            say("%s did not become the coordinator in time; check herald cluster status", transfer->name);
        return EXIT_REFUSED;
    }
    return outcome;
}

static enum exits read_setting(struct transfer *transfer) {
    struct ask ask;
    enum exits outcome = EXIT_DONE;
    api_fill(transfer->api, &ask, "GET", "/v1/settings/" ELECTION, (struct str){0});
    (void)api_wait(transfer->api, &ask);
    if (ask.end != ASK_ANSWERED || (ask.status != 200 && ask.status != 404))
        outcome = refusal_say(transfer->api, &ask);
    else if (ask.status == 200 && (!setting_version(ask.etag, &transfer->version) ||
                                   buf_append_str(&transfer->before, buf_str(&ask.answer))))
        outcome = EXIT_REFUSED;
    ask_fini(&ask);
    return outcome;
}

// --- changing the election rule ---------------------------------------------------------------------------

// Removes and returns the next token of the setting that selects the coordinator. It splits the text as the
// servers do. Returns an empty string at the end.
static struct str next_word(struct str *rule) {
    while (rule->len > 0 && strchr(" \t\r\n,", rule->ptr[0])) rule->ptr++, rule->len--;
    if (rule->len == 0) return *rule; // the pointer is NULL if there is no setting
    struct str word = {rule->ptr, 0};
    while (word.len < rule->len && !strchr(" \t\r\n,", word.ptr[word.len])) word.len++;
    rule->ptr += word.len;
    rule->len -= word.len;
    return word;
}

int transfer_chain(struct str rule, const char *name, struct buf *chain) {
    int status = buf_printf(chain, "chain %s", name);
    struct str word;
    (void)next_word(&rule); // skip the word "chain"
    while (!status && (word = next_word(&rule)).len > 0)
        if (!str_equal_text(word, name)) status = buf_append_text(chain, " ") || buf_append_str(chain, word);
    return status ? -1 : 0;
}

// Writes the setting that selects the coordinator, provided that it still has transfer->version, and stores
// the new version there. A null value deletes the setting.
static enum exits set(struct transfer *transfer, struct str value) {
    struct setting_change change = {.method = value.len > 0 ? "PUT" : "DELETE",
                                    .key = ELECTION,
                                    .value = value,
                                    .expects = true,
                                    .expected = transfer->version};
    struct ask ask = {0};
    enum exits outcome = setting_change(transfer->api, &change, &ask);
    const struct value *answer =
        outcome == EXIT_DONE && value.len > 0 ? api_value(transfer->api, &ask) : NULL;
    (void)text_parse_u64(value_member_text(answer, "version"), &transfer->version);
    ask_fini(&ask);
    return outcome;
}

static enum exits hand_over(struct transfer *transfer, bool stable) {
    struct buf chain = {0};
    const struct args *args = transfer->api->args;
    struct str before = buf_str(&transfer->before);
    enum exits outcome = EXIT_REFUSED;
    if (transfer_chain(stable ? (struct str){0} : before, transfer->name, &chain) != 0)
        say("out of memory");
    else
        outcome = set(transfer, buf_str(&chain));
    buf_free(&chain);
    if (outcome != EXIT_DONE) return outcome;
    outcome = await(transfer, true, args->timeout_ms ? args->timeout_ms : API_TIMEOUT_MS);
    if (!stable) return outcome;
    enum exits restored = set(transfer, before); // restore `stable` even after a failure (rule 2)
    if (restored != EXIT_DONE) say("the setting " ELECTION " is now: chain %s", transfer->name);
    return outcome == EXIT_DONE ? restored : outcome;
}

static enum exits transfer_by_rule(struct transfer *transfer) {
    struct str rest = buf_str(&transfer->before), rule = next_word(&rest);
    bool stable = rule.len == 0 || str_equal_text(rule, "stable");
    if (stable && transfer->leads) return EXIT_DONE;
    if (stable || str_equal_text(rule, "chain")) return hand_over(transfer, stable);
    say("refused: the setting " ELECTION " is %.*s, a rule that chooses the coordinator automatically",
        (int)rule.len,
        rule.ptr); // safe to print, as servers validate the rule
    say("change the rule to stable or to a chain of node names: herald settings set " ELECTION " stable");
    return EXIT_REFUSED;
}

enum exits transfer_run(struct api *api) {
    struct transfer transfer = {.api = api, .name = api->args->words[0]};
    enum exits outcome = await(&transfer, false, AWAY_MS);
    if (outcome == EXIT_DONE) outcome = read_setting(&transfer);
    if (outcome == EXIT_DONE) outcome = transfer_by_rule(&transfer);
    if (outcome == EXIT_DONE)
        outcome = output_sentence(api->args, "coordinator", "", str_of(transfer.name), " is the coordinator");
    buf_free(&transfer.before);
    return outcome;
}
