// A database with users, a group, an admin token, an application and a session, and changes to them.
#pragma once

#include "place.h"
#include "signin_changes.h"

enum { ANN = 1, BOB, ROOT, STAFF = 10, TOKEN, WIKI = 20, CHAT, LAPTOP = 30, PHONE, LINK, GRANT = 100 };

#define expect(store, change, outcome)                                                                       \
    assert_string_equal(outcome_name(submit(store, change)), outcome_name(OUTCOME_##outcome))

static struct answer last_answer;

// Also checks that a refused change leaves the database as it was.
static inline enum outcome submit(struct store *store, struct change change) {
    struct buf bytes = {0};
    struct change decoded;
    change.strict = change_has_strict_rules(&change);
    assert_int_equal(change_encode(&change, &bytes), 0);
    for (size_t len = 0; len < bytes.len; len++)
        assert_int_equal(change_decode((struct str){bytes.data, len}, &decoded), -1);
    assert_int_equal(change_decode(buf_str(&bytes), &decoded), 0);
    struct secret_digest before = digest_of(store);
    enum outcome outcome = apply_to(store, &decoded, &last_answer);
    struct secret_digest after = digest_of(store);
    assert_int_equal(memcmp(&before, &after, sizeof before) != 0, outcome == OUTCOME_DONE);
    buf_free(&bytes);
    return outcome;
}

static inline struct account account_of(struct store *store, unsigned number) {
    struct account account;
    struct uuid id = id_of(number);
    assert_int_equal(store_find_uuid(store, &id, &account, NULL, NULL), 1);
    return account;
}

// The account itself makes the change.
static inline struct change own(struct store *store, struct change change, unsigned account) {
    change.machine = false;
    change.credential = account_of(store, account).credential_version;
    return change;
}

static inline struct change membership(enum change_kind kind, unsigned account) {
    struct change change = change_of(kind, STAFF);
    change.member = id_of(account);
    return change;
}

static inline struct change disabling(unsigned account) {
    struct change change = from_machine(change_of(CHANGE_MODIFY, account));
    change.sets = CHANGE_SETS_DISABLED;
    change.disabled = true;
    return change;
}

static inline struct change session(struct store *store, unsigned number, unsigned account) {
    struct change change = own(store, change_of(CHANGE_SESSION_ADD, number), account);
    change.session = SESSION_BROWSER;
    change.member = id_of(account);
    change.token = lookup_of(number);
    change.lasts_ms = DAY_MS;
    return change;
}

static inline struct change grant(unsigned number, unsigned browser, unsigned scopes) {
    struct change change = change_of(CHANGE_GRANT_ADD, number);
    change.member = id_of(ANN);
    change.credential = 1;
    change.lasts_ms = 30 * DAY_MS;
    change.signin =
        (struct signin_fields){.app = id_of(WIKI), .session = id_of(browser), .scopes = (uint8_t)scopes};
    return change;
}

// A lifetime starts at the first tick.
static inline void wait_ms(struct store *store, uint32_t ms) {
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(store_tick(store, 1, NULL) | store_tick(store, ms, NULL) | store_commit(store, NULL), 0);
}

// Ann and the admin are in the group that the wiki admits, and Ann is signed in on her laptop.
static inline int set_up(void **state) {
    place_setup(state);
    struct store *store = ((struct place *)*state)->store;
    struct change root = from_machine(change_creating("root", ROOT)), staff = change_creating("staff", STAFF);
    root.is_admin = true;
    staff.kind = CHANGE_GROUP_ADD;
    const struct change changes[] = {change_creating("ann", ANN),
                                     change_creating("bob", BOB),
                                     root,
                                     staff,
                                     membership(CHANGE_MEMBER_ADD, ANN),
                                     membership(CHANGE_MEMBER_ADD, ROOT),
                                     change_token(CHANGE_TOKEN_ADD, TOKEN),
                                     change_app(CHANGE_APP_ADD, WIKI, 0, STAFF)};
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) expect(store, changes[i], DONE);
    expect(store, session(store, LAPTOP, ANN), DONE);
    return 0;
}

static inline struct store *store_of(void **state) {
    return ((struct place *)*state)->store;
}

// `address` is NULL for a link that is not mailed. The link has no author yet.
static inline struct change link_for(unsigned account, enum session_kind kind, const char *address) {
    struct change change = change_of(CHANGE_SESSION_ADD, LINK);
    change.session = kind;
    change.member = id_of(account);
    change.token = lookup_of(LINK);
    change.lasts_ms = DAY_MS;
    change.signin.mailed = address != NULL;
    if (address != NULL) assert_int_equal(email_parse(str_of(address), &change.email, NULL), 0);
    return change;
}

static inline struct change through_link(struct store *store, struct change change) {
    change.link = id_of(LINK);
    return own(store, change, ANN);
}

static inline struct change addressing(unsigned account, const char *address, bool verified) {
    struct change change = from_machine(change_of(CHANGE_MODIFY, account));
    change.sets = CHANGE_SETS_EMAIL;
    change.verified = verified;
    assert_int_equal(email_parse(str_of(address), &change.email, NULL), 0);
    return change;
}

static inline struct change setting_admin(unsigned account, bool is_admin) {
    struct change change = from_machine(change_of(CHANGE_MODIFY, account));
    change.sets = CHANGE_SETS_ADMIN;
    change.is_admin = is_admin;
    return change;
}

static inline struct change app_acting_as(enum change_kind kind, unsigned app, unsigned flags,
                                          unsigned account) {
    return change_app_to(kind, app, &(struct app_settings){.flags = flags, .account = id_of(account)});
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, place_teardown)
