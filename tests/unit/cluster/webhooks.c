// Webhooks follow their changes, and a merge after a split never brings back a deleted one or lets a new one send.
#include "cluster/merge/merge.h"

#include "../store/user_room_changes.h"
#include "sides.h"
#include "store/messages/webhooks.h"
#include "wire/activity.h"

enum { ANN = 1, TOKEN = 3, BOT = 10, INCOMING = 20, OUTGOING, NEW_INCOMING, NEW_OUTGOING, NEW_BOT, LUNCH };

struct split {
    struct sides sides;
    struct store *abandoned, *cluster;
    struct merge merge;
    unsigned conflicts;
};

static struct change with_value(enum change_kind kind, unsigned number, struct buf *value) {
    struct change change = from_token(change_of(kind, number), TOKEN);
    change.value = borrowed(value->data, value->len);
    (void)snprintf(change.label, sizeof change.label, "hook%u", number);
    buf_free(value);
    return change;
}

// The webhook is incoming if `url` is empty.
static struct change adding(unsigned number, const char *url) {
    struct webhook_settings settings = {
        .outgoing = url[0] != '\0', .room = room_general, .secret = {(uint8_t)number}};
    struct buf value = {0};
    if (!settings.outgoing) settings.bot = id_of(BOT);
    (void)str_copy(str_of(url), settings.url, sizeof settings.url);
    assert_int_equal(webhook_settings_encode(&settings, &value), 0);
    return with_value(CHANGE_WEBHOOK_ADD, number, &value);
}

static struct change updating(unsigned number, struct webhook_update update) {
    struct buf value = {0};
    assert_int_equal(webhook_update_encode(&update, &value), 0);
    return with_value(CHANGE_WEBHOOK_MODIFY, number, &value);
}

static struct change pausing(unsigned number, enum webhook_pause pause) {
    return updating(number, (struct webhook_update){.sets_pause = true, .pause = pause});
}

static struct change deleting(unsigned number) {
    return from_token(change_of(CHANGE_WEBHOOK_DELETE, number), TOKEN);
}

static struct change creating_bot(const char *login, unsigned number) {
    struct change change = from_machine(change_creating(login, number));
    change.is_bot = true;
    return change;
}

static struct change posting(unsigned number, unsigned author) {
    struct change change = change_of(CHANGE_WEBHOOK_POST, number);
    change.message = (struct message_change){.room.uuid = room_general, .author = id_of(author)};
    change.value = STR("{}");
    return change;
}

static enum outcome outcome_at(struct store *store, struct change change) {
    return try_apply(store, &change);
}

static struct webhook found;

static int find(struct store *store, unsigned number) {
    struct uuid id = id_of(number);
    return store_webhook(store, &id, &found, NULL);
}

// Both sides have a bot, and one webhook of each direction.
static int set_up(void **state) {
    static struct split split;
    split = (struct split){0};
    begin(&split.sides);
    split.cluster = split.sides.now;
    split.abandoned = store_open_writer(split.sides.before, NULL);
    const struct change changes[] = {creating_bot("bot", BOT), adding(INCOMING, ""),
                                     adding(OUTGOING, "http://old")};
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        apply(split.abandoned, changes[i]);
        apply(split.cluster, changes[i]);
    }
    split.merge = (struct merge){
        .had = split.abandoned, .has = split.cluster, .shared = SHARED + sizeof changes / sizeof *changes};
    found_next(split.cluster);
    *state = &split;
    return 0;
}

static int tear_down(void **state) {
    struct split *split = *state;
    store_close(split->abandoned);
    end(&split->sides);
    return 0;
}

// --- one database ------------------------------------------------------------------------------------------

static void applying_a_change_checks_what_the_routes_have_checked_before(void **state) {
    struct store *store = ((struct split *)*state)->cluster;
    struct change unauthorized[] = {adding(NEW_INCOMING, ""), pausing(INCOMING, WEBHOOK_PAUSED_BY_ADMIN),
                                    deleting(INCOMING), creating_bot("other", NEW_BOT)};
    for (size_t i = 0; i < sizeof unauthorized / sizeof *unauthorized; i++) {
        unauthorized[i].admin = (struct uuid){0};
        unauthorized[i].machine = false;
        assert_int_equal(outcome_at(store, unauthorized[i]), OUTCOME_FORBIDDEN);
    }
    struct change same_name = adding(NEW_INCOMING, "");
    (void)snprintf(same_name.label, sizeof same_name.label, "HOOK%u", INCOMING);
    assert_int_equal(outcome_at(store, same_name), OUTCOME_TAKEN);
    assert_int_equal(outcome_at(store, posting(INCOMING, ANN)), OUTCOME_FORBIDDEN);
    apply(store, deleting(INCOMING));
    assert_int_equal(outcome_at(store, posting(INCOMING, BOT)), OUTCOME_CREDENTIAL);
    assert_int_equal(outcome_at(store, deleting(INCOMING)), OUTCOME_ABSENT);
}

static void the_server_does_not_pause_a_webhook_for_the_response_of_its_previous_url(void **state) {
    struct store *store = ((struct split *)*state)->cluster;
    struct buf value = {0};
    struct change change;
    assert_int_equal(find(store, OUTGOING), 1);
    assert_int_equal(
        webhook_pause_change(&change, &value, &found.uuid, found.version, WEBHOOK_PAUSED_GONE, NOW_MS), 0);
    apply(store, updating(OUTGOING, (struct webhook_update){.url = "http://new"}));
    assert_int_equal(outcome_at(store, change), OUTCOME_VERSION);
    assert_true(find(store, OUTGOING) == 1 && found.settings.pause == WEBHOOK_ACTIVE);
    change.expected = found.version;
    apply(store, change);
    assert_true(find(store, OUTGOING) == 1 && found.settings.pause == WEBHOOK_PAUSED_GONE);
    buf_free(&value);
}

// The route checks the membership, but the room can become private before the change is applied.
static void
an_outsider_cannot_add_or_resume_the_webhook_of_a_room_that_has_just_become_private(void **state) {
    struct store *store = ((struct split *)*state)->cluster;
    struct webhook_settings settings = {.outgoing = true, .room = id_of(LUNCH), .url = "http://new"};
    struct buf value = {0};
    apply(store, creating_room(ANN, LUNCH, "lunch", true));
    assert_int_equal(webhook_settings_encode(&settings, &value), 0);
    apply(store, with_value(CHANGE_WEBHOOK_ADD, NEW_OUTGOING, &value));
    assert_true(find(store, NEW_OUTGOING) == 1 && found.settings.pause == WEBHOOK_PAUSED_PRIVATE);
    apply(store, pausing(NEW_OUTGOING, WEBHOOK_ACTIVE));
    assert_true(find(store, NEW_OUTGOING) == 1 && found.settings.pause == WEBHOOK_PAUSED_PRIVATE);
}

static void a_client_cannot_imitate_the_activity_of_a_webhook(void **state) {
    (void)state;
    struct parser *parser = parser_open(1024, 8);
    struct buf genuine = {0}, frame = {0};
    struct message message = {0};
    struct err err;
    assert_int_equal(webhook_write_activity(&genuine, STR("hello"), STR("[]"), "bot"), 0);
    assert_true(webhook_wrote_activity(buf_str(&genuine)));
    assert_int_equal(activity_parse(parser, buf_str(&genuine), &message, &err), 0);
    assert_int_equal(activity_encode(parser, &message, STR("bot"), &frame), 0);
    assert_false(webhook_wrote_activity(activity_of(buf_str(&frame))));
    buf_free(&genuine);
    buf_free(&frame);
    parser_close(parser);
}

// --- merging -----------------------------------------------------------------------------------------------

static bool merge_one(const struct logged *logged, void *context) {
    struct split *split = context;
    struct buf value = {0};
    struct change change;
    int advice = merge_advise(&split->merge, logged, &change, &value, NULL);
    assert_true(advice >= 0);
    if (advice == MERGE_PROPOSE || advice == MERGE_PARTLY) apply(split->cluster, change);
    split->conflicts += advice == MERGE_CONFLICT || advice == MERGE_PARTLY;
    buf_free(&value);
    return true;
}

// Returns the number of conflicts.
static unsigned merge(struct split *split) {
    split->conflicts = 0;
    assert_int_equal(merge_ends_read(&split->merge.ends, split->cluster, split->merge.shared, NULL), 0);
    assert_true(store_history(split->abandoned, split->merge.shared, 100, merge_one, split, NULL) > 0);
    merge_ends_free(&split->merge.ends);
    return split->conflicts;
}

static void a_webhook_that_either_side_deleted_stays_deleted(void **state) {
    struct split *split = *state;
    apply(split->abandoned, deleting(INCOMING));
    apply(split->cluster, pausing(INCOMING, WEBHOOK_ACTIVE));
    apply(split->abandoned, updating(OUTGOING, (struct webhook_update){.url = "http://new"}));
    apply(split->cluster, deleting(OUTGOING));
    assert_int_equal(merge(split), 1);
    assert_true(find(split->cluster, INCOMING) == 0 && find(split->cluster, OUTGOING) == 0);
}

static void new_bots_and_webhooks_are_merged_and_an_outgoing_one_starts_paused(void **state) {
    struct split *split = *state;
    struct account bot;
    apply(split->abandoned, creating_bot("other", NEW_BOT));
    apply(split->abandoned, adding(NEW_INCOMING, ""));
    apply(split->abandoned, adding(NEW_OUTGOING, "http://first"));
    apply(split->abandoned, updating(NEW_OUTGOING, (struct webhook_update){.url = "http://second"}));
    assert_int_equal(merge(split), 0);
    assert_true(store_find(split->cluster, "other", &bot, NULL, NULL) == 1 && bot.bot);
    assert_true(find(split->cluster, NEW_INCOMING) == 1 && found.settings.pause == WEBHOOK_ACTIVE &&
                found.settings.secret[0] == NEW_INCOMING);
    assert_true(find(split->cluster, NEW_OUTGOING) == 1 && found.settings.pause == WEBHOOK_PAUSED_MERGED);
    assert_string_equal(found.settings.url, "http://second");
    apply(split->cluster, deleting(NEW_INCOMING));
    merge(split); // A merge can be restarted.
    assert_int_equal(find(split->cluster, NEW_INCOMING), 0);
}

static void a_pause_is_merged_and_a_resumption_or_a_new_url_is_a_conflict(void **state) {
    struct split *split = *state;
    apply(split->abandoned,
          updating(OUTGOING, (struct webhook_update){true, WEBHOOK_PAUSED_BY_ADMIN, "http://new"}));
    apply(split->abandoned, pausing(INCOMING, WEBHOOK_ACTIVE));
    apply(split->cluster, pausing(INCOMING, WEBHOOK_PAUSED_BY_ADMIN));
    assert_int_equal(merge(split), 2);
    assert_true(find(split->cluster, INCOMING) == 1 && found.settings.pause == WEBHOOK_PAUSED_BY_ADMIN);
    assert_true(find(split->cluster, OUTGOING) == 1 && found.settings.pause == WEBHOOK_PAUSED_BY_ADMIN);
    assert_string_equal(found.settings.url, "http://old");
}

static void a_merged_revocation_pauses_what_the_token_configured_in_the_cluster(void **state) {
    struct split *split = *state;
    apply(split->abandoned, change_token(CHANGE_TOKEN_REVOKE, TOKEN));
    apply(split->cluster, adding(NEW_OUTGOING, "http://new"));
    assert_int_equal(merge(split), 0);
    assert_true(find(split->cluster, NEW_OUTGOING) == 1 && found.settings.pause == WEBHOOK_PAUSED_REVOKED);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(applying_a_change_checks_what_the_routes_have_checked_before),
        TEST(the_server_does_not_pause_a_webhook_for_the_response_of_its_previous_url),
        TEST(an_outsider_cannot_add_or_resume_the_webhook_of_a_room_that_has_just_become_private),
        cmocka_unit_test(a_client_cannot_imitate_the_activity_of_a_webhook),
        TEST(a_webhook_that_either_side_deleted_stays_deleted),
        TEST(new_bots_and_webhooks_are_merged_and_an_outgoing_one_starts_paused),
        TEST(a_pause_is_merged_and_a_resumption_or_a_new_url_is_a_conflict),
        TEST(a_merged_revocation_pauses_what_the_token_configured_in_the_cluster),
    };
    return secret_init(NULL) != 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
