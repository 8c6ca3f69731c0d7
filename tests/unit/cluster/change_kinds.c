// Walks the table of change kinds, so that a new kind cannot be incomplete and a released one cannot change.
#include "../store/place.h"
#include "cluster/log/order_batch.h"
#include "cluster/log/order_watch.h"
#include "kind_samples.h"

#define END (kind_samples + kind_sample_count)

#define KIND(kind, byte, name, family, level, queue, audience, traits) CHANGE_##kind,
static const enum change_kind kinds[] = {CHANGE_KINDS(KIND)};
#define KIND_COUNT (sizeof kinds / sizeof *kinds)

static const char *name_of(const struct kind_sample *sample) {
    return change_kind_name(sample->change.kind);
}

static void every_kind_has_a_sample(void **state) {
    (void)state;
    bool sampled[UINT8_MAX + 1] = {false};
    for (const struct kind_sample *sample = kind_samples; sample < END; sample++)
        sampled[sample->change.kind] = true;
    for (size_t i = 0; i < KIND_COUNT; i++)
        if (!sampled[kinds[i]])
            fail_msg("%s has no sample: add one to tests/unit/cluster/kind_samples.c",
                     change_kind_name(kinds[i]));
}

// A node that announces a level claims to know all of its kinds, and nodes of that level may be running already.
static void a_batch_level_never_gains_a_kind(void **state) {
    (void)state;
    static const unsigned expected[BATCH_LEVEL + 1] = {
        [1] = 7,  [2] = 3,  [3] = 1,  [4] = 7,  [5] = 0,  [6] = 17, [7] = 1,  [11] = 24,
        [12] = 4, [13] = 1, [16] = 2, [17] = 6, [18] = 4, [20] = 1, [21] = 1, [22] = 6,
        [24] = 1, [26] = 2, [29] = 4, [30] = 1, [33] = 2, [35] = 3};
    unsigned found[BATCH_LEVEL + 1] = {0};
    for (size_t i = 0; i < KIND_COUNT; i++) found[change_level(kinds[i])]++;
    for (unsigned level = 1; level <= BATCH_LEVEL; level++)
        if (found[level] != expected[level])
            fail_msg("batch level %u has %u kinds instead of %u: give new kinds a new level in "
                     "src/wire/change_kinds.h, and add that level's count to this test",
                     level, found[level], expected[level]);
}

static void every_sample_has_its_level_queue_and_audience(void **state) {
    (void)state;
    for (const struct kind_sample *sample = kind_samples; sample < END; sample++) {
        enum change_kind kind = sample->change.kind;
        if (batch_level_for(&sample->change) != (sample->level > BATCH_FLOOR ? sample->level : BATCH_FLOOR))
            fail_msg("%s needs batch level %u", name_of(sample), batch_level_for(&sample->change));
        if (change_queue(kind) != sample->queue) fail_msg("%s is in another queue", name_of(sample));
        if (change_audience(kind) != sample->audience) fail_msg("%s has another audience", name_of(sample));
    }
}

static void every_sample_is_encoded_as_recorded(void **state) {
    (void)state;
    for (const struct kind_sample *sample = kind_samples; sample < END; sample++) {
        struct buf bytes = {0}, hex = {0};
        assert_int_equal(change_encode(&sample->change, &bytes), 0);
        for (size_t i = 0; i < bytes.len; i++)
            assert_int_equal(buf_printf(&hex, "%02x", (unsigned)(uint8_t)bytes.data[i]), 0);
        if (!str_equal_text(buf_str(&hex), sample->hex))
            fail_msg("%s is encoded as %.*s", name_of(sample), (int)hex.len, hex.data);
        buf_free(&bytes);
        buf_free(&hex);
    }
}

// Both structs have zeroed padding: a sample is static, and the decoder clears its result.
static bool is_same(const struct change *sample, struct change *decoded) {
    if (!str_equal(sample->value, decoded->value) || !str_equal(sample->attributes, decoded->attributes))
        return false;
    decoded->attributes = sample->attributes;
    decoded->value = sample->value;
    return str_equal((struct str){(const char *)sample, sizeof *sample},
                     (struct str){(const char *)decoded, sizeof *decoded});
}

static void assert_survives_encoding(const struct kind_sample *sample) {
    struct buf bytes = {0};
    struct change decoded;
    assert_int_equal(change_encode(&sample->change, &bytes), 0);
    if (change_decode(buf_str(&bytes), &decoded) != 0 || !is_same(&sample->change, &decoded))
        fail_msg("%s loses a field: encode it in code_kind (src/wire/change.c)", name_of(sample));
    for (size_t len = 0; len < bytes.len; len++)
        if (change_decode((struct str){bytes.data, len}, &decoded) == 0)
            fail_msg("the first %zu bytes of %s are accepted", len, name_of(sample));
    buf_free(&bytes);
}

static void every_sample_survives_encoding(void **state) {
    (void)state;
    for (const struct kind_sample *sample = kind_samples; sample < END; sample++) {
        struct kind_sample recorded;
        assert_survives_encoding(sample);
        if (!change_can_be_recorded(&sample->change)) continue;
        memcpy(&recorded, sample, sizeof recorded);
        struct change_extension *extension = &recorded.change.extension;
        extension->recorded = extension->merged = true;
        assert_true(str_copy(STR("2001:db8::1"), extension->address, sizeof extension->address));
        assert_survives_encoding(&recorded);
    }
}

static void lengthen(char *text, size_t capacity) {
    memset(text, 'x', capacity - 1);
}

#define LENGTHEN(text) lengthen(text, sizeof(text))

static void assert_fits(const struct proposal *proposal) {
    struct buf bytes = {0};
    assert_int_equal(change_encode(&proposal->change, &bytes), 0);
    if (sizeof(uint32_t) + bytes.len > batch_room(proposal))
        fail_msg("%s takes %zu bytes: allow for them in batch_room", change_kind_name(proposal->change.kind),
                 bytes.len);
    buf_free(&bytes);
}

static void every_sample_fits_its_share_of_a_batch_with_the_longest_texts(void **state) {
    (void)state;
    const struct uuid some = {{1}};
    for (const struct kind_sample *sample = kind_samples; sample < END; sample++) {
        struct proposal proposal = {.change = sample->change};
        struct change *change = &proposal.change;
        LENGTHEN(change->login.name), LENGTHEN(change->login.fold), LENGTHEN(change->name);
        LENGTHEN(change->created_from), LENGTHEN(change->secret_hash);
        if (!change->signin.lifetimes) LENGTHEN(change->setting);
        LENGTHEN(change->server), LENGTHEN(change->message.origin);
        if (change->email.text[0]) LENGTHEN(change->email.text), LENGTHEN(change->email.fold);
        // The names of applications and webhooks have a lower limit.
        if (change->kind != CHANGE_APP_ADD && change->kind != CHANGE_WEBHOOK_ADD) LENGTHEN(change->label);
        if (!change_is_silent(change->kind)) LENGTHEN(change->request.key);
        change->admin = some;
        change->extension.recorded = change_can_be_recorded(change);
        change->extension.retires_secret = change_can_retire_secret(change);
        change->extension.tracks_secrets = change_can_track_secrets(change);
        change->extension.remembers_ends = change_can_end_sessions(change);
        LENGTHEN(change->extension.address);
        assert_fits(&proposal);
        change->person = change->link = some; // These select the second form of the encoding.
        change->strict = true;
        assert_fits(&proposal);
    }
}

// The samples name objects that do not exist, so most of them are refused. A failure would stop a node.
static void every_sample_can_be_applied(void **state) {
    struct place *place = *state;
    for (const struct kind_sample *sample = kind_samples; sample < END; sample++) {
        struct answer answer;
        struct err err = {0};
        assert_int_equal(store_begin(place->store, NULL), 0);
        if (store_apply(place->store, &sample->change, &answer, &err) == OUTCOME_FAILED)
            fail_msg("%s cannot be applied: %s", name_of(sample), err.text);
        store_rollback(place->store);
    }
}

static void a_snapshot_ends_the_connections_of_an_account_whose_credentials_changed(void **state) {
    (void)state;
    struct logged event = {.kind = CHANGE_CREDENTIAL_ADD, .uuid = {{1}}, .member = {{2}}};
    assert_ptr_equal(event_ends_connections(&event), &event.member);
    event.kind = CHANGE_CREDENTIAL_REMOVE;
    assert_ptr_equal(event_ends_connections(&event), &event.member);
    event.kind = CHANGE_MODIFY;
    event.sets = CHANGE_SETS_SECRET;
    assert_ptr_equal(event_ends_connections(&event), &event.uuid);
    event.sets = CHANGE_SETS_NAME;
    assert_null(event_ends_connections(&event));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_kind_has_a_sample),
        cmocka_unit_test(a_batch_level_never_gains_a_kind),
        cmocka_unit_test(every_sample_has_its_level_queue_and_audience),
        cmocka_unit_test(every_sample_is_encoded_as_recorded),
        cmocka_unit_test(every_sample_survives_encoding),
        cmocka_unit_test(every_sample_fits_its_share_of_a_batch_with_the_longest_texts),
        cmocka_unit_test(a_snapshot_ends_the_connections_of_an_account_whose_credentials_changed),
        STORY(every_sample_can_be_applied),
    };
    return cmocka_run_group_tests_name("change kinds", tests, NULL, NULL);
}
