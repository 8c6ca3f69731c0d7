// Indexes keep the number of candidates of a search small. tests/system/signin/test_ldap_indexes.py checks the results.
#include "../store/place.h"
#include "../store/signin_changes.h"

#include "ldap/candidates.h"
#include "ldap/search_cache.h"

#define USERS 2100 // more than PREFIX_KEYS_MAX
#define TEAM  25
#define STAFF "(memberOf=cn=staff,ou=groups,dc=x)"
#define ODD   "(memberOf=cn=odd,ou=groups,dc=x)"
#define EVEN  "(memberOf=cn=even,ou=groups,dc=x)"
#define LAST  "(memberOf=cn=last,ou=groups,dc=x)"

enum { GROUP_STAFF = 10000, GROUP_ODD, GROUP_EVEN, GROUP_LAST };

static void apply(struct store *store, struct change change) {
    struct answer answer;
    change.machine = true;
    assert_int_equal(store_apply(store, &change, &answer, NULL), OUTCOME_DONE);
}

static void add_group(struct store *store, unsigned number, const char *name) {
    struct change change = change_of(CHANGE_GROUP_ADD, number);
    assert_int_equal(group_name_parse(str_of(name), &change.login, NULL), 0);
    apply(store, change);
}

static void join(struct store *store, unsigned group, unsigned user) {
    struct change change = change_of(CHANGE_MEMBER_ADD, group);
    change.member = id_of(user);
    apply(store, change);
}

// The user 17 has the login u0017, the name "Ann N0017", the stored last name S0017 and the address m0017@x.org.
static void add_user(struct store *store, unsigned number) {
    char text[32], attributes[32];
    (void)snprintf(text, sizeof text, "u%04u", number);
    struct change change = change_creating(text, number);
    (void)snprintf(change.name, sizeof change.name, "Ann N%04u", number);
    (void)snprintf(attributes, sizeof attributes, "last_name=S%04u\n", number);
    change.attributes = str_of(attributes);
    (void)snprintf(text, sizeof text, "m%04u@x.org", number);
    assert_int_equal(email_parse(str_of(text), &change.email, NULL), 0);
    change.verified = true;
    apply(store, change);
    join(store, GROUP_STAFF, number);
    join(store, number % 2 == 1 ? GROUP_ODD : GROUP_EVEN, number);
    if (number > USERS - TEAM) join(store, GROUP_LAST, number);
}

// The last users are too new for the index of names.
static int fill(void **state) {
    if (place_setup(state) != 0) return -1;
    struct store *store = ((struct place *)*state)->store;
    assert_int_equal(store_begin(store, NULL), 0);
    add_group(store, GROUP_STAFF, "staff");
    add_group(store, GROUP_ODD, "odd");
    add_group(store, GROUP_EVEN, "even");
    add_group(store, GROUP_LAST, "last");
    for (unsigned number = 1; number <= USERS; number++) add_user(store, number);
    return store_commit(store, NULL);
}

// Encodes the text of a filter that has only AND, OR, equality, and substrings with a "*" at one end or both.
static void encode(struct codec *codec, const char *text) {
    while (*text != '\0') {
        if (*text == ')' || text[1] == '&' || text[1] == '|') {
            if (*text == ')')
                codec_end(codec);
            else
                codec_begin(codec, *++text == '&' ? TAG_AND : TAG_OR);
            text++;
            continue;
        }
        const char *value = strchr(text, '=') + 1, *end = strchr(value, ')');
        bool initial = end[-1] == '*', final = *value == '*';
        codec_begin(codec, initial || final ? TAG_SUBSTRINGS : TAG_EQUAL);
        codec_put(codec, TAG_STRING, (struct str){text + 1, (size_t)(value - text - 2)});
        if (initial || final) codec_begin(codec, TAG_SEQUENCE);
        codec_put(codec,
                  initial && final ? TAG_ANY
                  : initial        ? TAG_INITIAL
                  : final          ? TAG_FINAL
                                   : TAG_STRING,
                  (struct str){value + final, (size_t)(end - value - initial - final)});
        if (initial || final) codec_end(codec);
        codec_end(codec);
        text = end + 1;
    }
}

struct effort {
    unsigned candidates, windows;
};

static struct search_cache cache;

static struct effort effort_of(void **state, enum dn_kind kind, const char *text) {
    struct app app = {.settings.flags = APP_EVERYONE};
    struct dn_base base;
    struct view view = {.store = ((struct place *)*state)->store,
                        .cache = &cache,
                        .base = &base,
                        .app = &app,
                        .sees_people = true};
    struct codec *codec = codec_open();
    struct buf element = {0};
    struct filter filter = {0};
    struct candidates candidates;
    struct known_entry known = {0};
    struct effort effort = {0};
    encode(codec, text);
    assert_true(dn_base_init(&base, "dc=x"));
    assert_int_equal(codec_flush(codec, &element), 0);
    assert_int_equal(filter_parse(&filter, codec, buf_str(&element)), FILTER_PARSED);
    for (candidates_reset(&candidates, 0); candidates.window.until != WINDOW_END; effort.windows++) {
        candidates_advance(&candidates, &view, &filter, kind, &known);
        effort.candidates += candidates.window.count;
    }
    assert_false(view.failed);
    filter_free(&filter);
    buf_free(&element);
    codec_close(codec);
    view_free(&view);
    dn_base_fini(&base);
    return effort;
}

static unsigned users_for(void **state, const char *text) {
    return effort_of(state, DN_USER, text).candidates;
}

static void names_and_addresses_are_found_by_prefix(void **state) {
    assert_int_equal(users_for(state, "(uid=u012*)"), 10);
    assert_int_equal(users_for(state, "(cn=u209*)"), 10);
    assert_int_equal(users_for(state, "(displayName=Ann N0123)"), 1);
    assert_int_equal(users_for(state, "(sn=s012*)"), 10);
    assert_int_equal(users_for(state, "(sn=S2100)"), 1);
    assert_int_equal(users_for(state, "(givenName=bob)"), 0);
    assert_int_equal(users_for(state, "(mail=m0*)"), 999);
    assert_int_equal(users_for(state, "(|(displayName=s012*)(sn=s012*)(mail=m012*)(uid=u0007))"), 11);
    assert_int_equal(effort_of(state, DN_GROUP, "(cn=sta*)").candidates, 1);
}

static void text_anywhere_is_found_by_an_index_that_the_first_search_fills(void **state) {
    const char *filter = "(|(displayName=*N0123*)(sn=*2099)(mail=*m0007@*)(uid=*1500*))";
    assert_int_equal(users_for(state, "(sn=s012*)") + cache.users.count, 10);
    struct effort first = effort_of(state, DN_USER, filter), second = effort_of(state, DN_USER, filter);
    assert_in_range(first.candidates, 4, 8);
    assert_int_equal(second.candidates, first.candidates);
    assert_true(first.windows > 1 && second.windows == 1);
    assert_int_equal(users_for(state, "(mail=*x.org*)"), USERS);
    assert_int_equal(users_for(state, "(sn=*x.org*)"), 0);
    assert_int_equal(effort_of(state, DN_GROUP, "(cn=*st*)").candidates, 2);
    search_cache_fini(&cache);
}

static void the_smaller_group_leads_in_either_order(void **state) {
    const char *const filters[] = {"(&" STAFF LAST ")", "(&" LAST STAFF ")",
                                   "(&(|" ODD EVEN ")(sn=*7)" LAST ")"};
    for (size_t i = 0; i < sizeof filters / sizeof *filters; i++) {
        struct effort effort = effort_of(state, DN_USER, filters[i]);
        assert_int_equal(effort.candidates, TEAM);
        assert_int_equal(effort.windows, 1);
    }
}

static void a_group_and_a_prefix_narrow_each_other(void **state) {
    assert_int_equal(users_for(state, "(&" STAFF "(sn=s012*))"), 10);
    assert_int_equal(users_for(state, "(&(uid=u*)" LAST ")"), TEAM);
    assert_int_equal(users_for(state, "(&" ODD "(sn=s00*))"), 50);
    assert_in_range(users_for(state, "(&" ODD EVEN ")"), 0, USERS / WINDOW_KEYS);
}

// User 2 is not in the group, so reading the group would leave no candidate.
static void a_group_is_not_read_if_other_terms_leave_few_candidates(void **state) {
    assert_int_equal(users_for(state, "(&" ODD "(uid=u0002))"), 1);
    assert_int_equal(users_for(state, "(&(&(objectClass=person)" ODD ")(sn=s0002))"), 1);
}

static void a_term_without_an_index_or_with_too_many_matches_scans(void **state) {
    assert_int_equal(users_for(state, "(|(uid=u0001)(sn=*7))"), USERS);
    assert_int_equal(users_for(state, "(sn=\xcc\x81*)"), USERS);
    assert_int_equal(users_for(state, "(mail=m*)"), USERS);
    assert_int_equal(users_for(state, "(&(mail=m*)" LAST ")"), TEAM);
}

// Returns the candidates of an OR with `count` terms, which each match one user.
static unsigned users_for_any(void **state, const char *before_number, const char *after_number,
                              unsigned count) {
    struct buf text = {0};
    int rc = buf_append_text(&text, "(|");
    for (unsigned i = 1; i <= count; i++)
        rc |= buf_printf(&text, "(%s%04u%s)", before_number, i, after_number);
    assert_int_equal(rc | buf_append(&text, ")", sizeof ")"), 0);
    unsigned users = users_for(state, text.data);
    buf_free(&text);
    return users;
}

static void a_window_reads_at_most_128_lists_and_16_names_but_any_number_of_single_entries(void **state) {
    assert_int_equal(users_for_any(state, "mail=m", "*", 128), 128);
    assert_int_equal(users_for_any(state, "mail=m", "*", 129), USERS);
    assert_int_equal(users_for_any(state, "sn=s", "", 16), 16);
    assert_int_equal(users_for_any(state, "sn=s", "", 17), USERS);
    assert_int_equal(users_for_any(state, "uid=u", "", 300), 300);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_and_addresses_are_found_by_prefix),
        cmocka_unit_test(text_anywhere_is_found_by_an_index_that_the_first_search_fills),
        cmocka_unit_test(the_smaller_group_leads_in_either_order),
        cmocka_unit_test(a_group_and_a_prefix_narrow_each_other),
        cmocka_unit_test(a_group_is_not_read_if_other_terms_leave_few_candidates),
        cmocka_unit_test(a_term_without_an_index_or_with_too_many_matches_scans),
        cmocka_unit_test(a_window_reads_at_most_128_lists_and_16_names_but_any_number_of_single_entries),
    };
    return cmocka_run_group_tests_name("ldap candidates", tests, fill, place_teardown);
}
