// People: who is found by which words, who may what, who belongs together, who is signed in.
#include "place.h"

static struct change by_machine(struct change change) {
    change.machine = true;
    return change;
}

// Account `number`, with the credential version that let them in.
static struct change by_person(struct change change, unsigned number, uint64_t credential) {
    change.person = change_of(CHANGE_DELETE, number).uuid;
    change.person_credential = credential;
    return change;
}

static struct change setting(unsigned number, unsigned sets) {
    struct change change = change_of(CHANGE_MODIFY, number);
    change.sets = sets;
    return change;
}

static struct change making_admin(unsigned number, bool is) {
    struct change change = setting(number, CHANGE_SETS_ADMIN);
    change.is_admin = is;
    return change;
}

static struct change disabling(unsigned number, bool is) {
    struct change change = setting(number, CHANGE_SETS_DISABLED);
    change.disabled = is;
    return change;
}

static struct change mailing(unsigned number, const char *text, bool verified) {
    struct change change = setting(number, CHANGE_SETS_EMAIL);
    if (text[0]) assert_int_equal(email_parse(str_of(text), &change.email, NULL), 0);
    change.verified = verified;
    return change;
}

static void make(struct store *store, const char *login, unsigned number) {
    struct change change = change_creating(login, number);
    assert_done(store, &change, NULL);
}

static void done(struct store *store, struct change change) {
    enum outcome outcome = apply_to(store, &change, NULL);
    if (outcome != OUTCOME_DONE) fail_msg("%s: %s", change_kind_name(change.kind), outcome_name(outcome));
}

static void refused(struct store *store, struct change change, enum outcome why) {
    struct answer answer;
    assert_refused(store, &change, &answer, why);
}

static struct account account_of(struct store *store, unsigned number) {
    struct account account;
    struct uuid uuid = change_of(CHANGE_DELETE, number).uuid;
    assert_int_equal(store_find_uuid(store, &uuid, &account, NULL, NULL), 1);
    return account;
}

// --- finding ----------------------------------------------------------------------------------------------

#define TEXT 1024 // what lists are written into

static void note(char *text, const char *word, const char *end) {
    size_t len = strlen(text);
    snprintf(text + len, TEXT - len, "%s%s", word, end);
}

static bool note_login(const struct account *account, void *context) {
    note(context, account->login, " ");
    return true;
}

static void assert_found(struct store *store, const char *begins, const char *logins) {
    char found[TEXT] = "";
    assert_true(store_search(store, str_of(begins), 0, 100, note_login, found, NULL) >= 0);
    if (strcmp(found, logins) != 0) fail_msg("\"%s\" finds \"%s\", not \"%s\"", begins, found, logins);
}

static void call(struct store *store, unsigned number, const char *name) {
    done(store, change_calling(number, name));
}

static void people_are_found_by_how_any_of_their_words_begins(void **state) {
    struct store *store = ((struct place *)*state)->store;
    make(store, "JSchmidt", 1), call(store, 1, "Jürgen Meyer-Schmidt");
    make(store, "müller", 2), call(store, 2, "Łukasz \"Luk\" O'Brien");
    make(store, "carla.m", 3), call(store, 3, "Καλλιόπη\u00a0Иванова");
    make(store, "王小明", 4), call(store, 4, "");
    static const struct {
        const char *begins, *logins;
    } finds[] = {
        {"js", "JSchmidt "},
        {"JURG", "JSchmidt "},
        {"jürg", "JSchmidt "},
        {"ju\u0308r", "JSchmidt "},
        {"schm", "JSchmidt "},
        {"Meyer-Sch", "JSchmidt "},
        {"muller", "müller "},
        {"MÜLL", "müller "},
        {"lukasz", "müller "},
        {"o'br", "müller "},
        {"brien", "müller "},
        {"\"luk", "müller "},
        {"luk", "müller "},
        {"καλλιοπη", "carla.m "},
        {"ΙΒΑ", ""},
        {"ива", "carla.m "},
        {"carla.", "carla.m "},
        {"m", "JSchmidt müller "},
        {"王", "王小明 "},
        {"j schm", "JSchmidt "},
        {"schmidt jurgen", "JSchmidt "},
        {"j mul", ""},
        {"chmidt", ""},
        {"", ""},
        {" \t ", ""},
        {"* OR m", ""},
        {"\"", "müller "},
        {"jschmidtt", ""},
        {"jschmidt", "JSchmidt "},
    };
    for (unsigned old = 0; old < 2; old++) {
        for (size_t i = 0; i < sizeof finds / sizeof *finds; i++)
            assert_found(store, finds[i].begins, finds[i].logins);
        grow_old(store);
    }
    char none[TEXT] = "";
    assert_int_equal(store_search(store, STR("\xff"), 0, 9, note_login, none, NULL), 0);
}

static void change_who_is_found(struct place *place, bool old) {
    make(place->store, "alice", 1), make(place->store, "alina", 2);
    if (old) grow_old(place->store);
    done(place->store, change_renaming(1, "bob"));
    assert_found(place->store, "al", "alina ");
    assert_found(place->store, "bob", "bob ");
    assert_found(place->store, "number", "bob alina ");
    call(place->store, 1, "Zoe");
    assert_found(place->store, "number", "alina ");
    assert_found(place->store, "zoe", "bob ");
    done(place->store, change_of(CHANGE_DELETE, 1));
    assert_found(place->store, "zoe", "");
    place_reopen(place);
    assert_found(place->store, "al", "alina ");
    assert_int_equal(store_exec(place->store, "INSERT INTO found (found) VALUES ('integrity-check')", NULL),
                     0);
}

static void who_is_renamed_or_deleted_is_found_as_they_are(void **state) {
    change_who_is_found(*state, false);
}

static void who_was_there_long_ago_is_found_as_they_are(void **state) {
    change_who_is_found(*state, true);
}

static bool note_one(const struct account *account, void *context) {
    *(uint64_t *)context = account->created;
    return true;
}

static void a_search_goes_on_behind_the_last_one(void **state) {
    struct store *store = ((struct place *)*state)->store;
    char login[16];
    uint64_t last = 0;
    unsigned count = 0;
    for (unsigned i = 0; i < 1200; i++) { // some are old, some new
        snprintf(login, sizeof login, i % 3 ? "user%u" : "other%u", i);
        make(store, login, i);
    }
    for (int given; (given = store_search(store, STR("user"), last, 7, note_one, &last, NULL)) > 0;)
        count += (unsigned)given;
    assert_int_equal(count, 800);
    assert_int_equal(last, 1200);
}

static void an_email_that_is_verified_is_nobody_else_s(void **state) {
    struct store *store = ((struct place *)*state)->store;
    struct answer answer;
    char found[TEXT] = "";
    make(store, "ann", 1), make(store, "bob", 2), make(store, "eve", 3);
    done(store, mailing(1, "Ann@Example.org", false));
    done(store, mailing(2, "ann@example.ORG", false));
    struct change verify = by_machine(mailing(2, "ann@example.ORG", true));
    assert_done(store, &verify, NULL);
    refused(store, by_machine(mailing(1, "ann@example.org", true)), OUTCOME_TAKEN);
    struct change create = by_machine(change_creating("zoe", 4));
    create.email = verify.email, create.verified = true;
    assert_refused(store, &create, &answer, OUTCOME_TAKEN);
    assert_true(answer.email);
    assert_int_equal(store_email(store, "ann@example.org", 9, note_login, found, NULL), 2);
    assert_string_equal(found, "bob ann ");                                 // whose it is comes first
    refused(store, mailing(3, "eve@example.org", true), OUTCOME_FORBIDDEN); // only admins say so
    done(store, by_machine(mailing(2, "", false)));
    done(store, by_machine(mailing(1, "ann@example.org", true)));
    assert_string_equal(account_of(store, 1).email, "ann@example.org");
    assert_int_equal(store_email(store, "ann@example.org", 9, note_login, found, NULL), 1);
}

// --- who may ----------------------------------------------------------------------------------------------

static void who_is_disabled_must_go_and_keeps_the_login(void **state) {
    struct store *store = ((struct place *)*state)->store;
    struct answer answer;
    struct change disable = by_machine(disabling(1, true)), enable = by_machine(disabling(1, false));
    make(store, "ann", 1);
    refused(store, disabling(1, true), OUTCOME_FORBIDDEN);
    assert_done(store, &disable, &answer);
    assert_true(answer.ended);
    assert_memory_equal(&answer.whose, &disable.uuid, sizeof disable.uuid);
    assert_true(account_of(store, 1).disabled);
    refused(store, change_creating("ANN", 2), OUTCOME_TAKEN);
    assert_done(store, &enable, &answer);
    assert_false(answer.ended);
    assert_false(account_of(store, 1).disabled);
    assert_int_equal(account_of(store, 1).enabled, answer.clock);
}

static void admins_are_changed_by_people(void **state) {
    struct store *store = ((struct place *)*state)->store;
    struct change token = change_token(CHANGE_TOKEN_ADD, 9);
    for (unsigned i = 1; i <= 4; i++) make(store, (char[]){(char)('a' + i), 0}, i);
    assert_done(store, &token, NULL);
    done(store, by_machine(making_admin(1, true)));

    const struct change changes[] = {change_renaming(1, "other"), change_securing(1, "$new"),
                                     mailing(1, "a@b", false),    disabling(1, true),
                                     making_admin(1, false),      change_of(CHANGE_DELETE, 1),
                                     making_admin(2, true)};
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        struct change change = changes[i];
        refused(store, change, OUTCOME_FORBIDDEN);
        change.admin = token.uuid;
        refused(store, change, OUTCOME_FORBIDDEN);
        refused(store, by_person(changes[i], 3, 1), OUTCOME_CREDENTIAL); // no admin
        refused(store, by_person(changes[i], 1, 2), OUTCOME_CREDENTIAL); // not that secret any more
        refused(store, by_person(changes[i], 8, 1), OUTCOME_CREDENTIAL); // nobody
    }
    struct change own = making_admin(3, true);
    own.credential = 1;
    refused(store, own, OUTCOME_FORBIDDEN); // not by oneself
    done(store, by_person(making_admin(2, true), 1, 1));
    struct change secret = change_securing(2, "$mine");
    secret.credential = 1;
    done(store, secret);
    done(store, by_person(disabling(2, true), 1, 1));
    refused(store, by_person(making_admin(3, true), 2, 2), OUTCOME_CREDENTIAL); // is let in nowhere
    struct change made = change_creating("new", 5);
    made.is_admin = true, made.admin = token.uuid;
    refused(store, made, OUTCOME_FORBIDDEN);
    made.admin = (struct uuid){0};
    done(store, by_person(made, 1, 1));
}

static void one_admin_with_a_password_is_left(void **state) {
    struct store *store = ((struct place *)*state)->store;
    make(store, "ann", 1), make(store, "bob", 2), make(store, "eve", 3);
    done(store, by_machine(making_admin(1, true)));
    done(store, by_machine(making_admin(2, true)));
    done(store, by_machine(change_securing(2, ""))); // no password: does not count
    const struct change changes[] = {disabling(1, true), making_admin(1, false), change_securing(1, ""),
                                     change_of(CHANGE_DELETE, 1)};
    for (size_t i = 0; i < 4; i++) refused(store, by_machine(changes[i]), OUTCOME_LAST_ADMIN);
    done(store, by_machine(change_securing(1, "$other")));
    done(store, by_machine(change_securing(2, "$again")));
    for (size_t i = 0; i < 4; i++) {
        done(store, by_machine(changes[i]));
        if (i < 3)
            done(store, by_machine(i == 0   ? disabling(1, false)
                                   : i == 1 ? making_admin(1, true)
                                            : change_securing(1, "$a")));
    }
    refused(store, by_machine(disabling(2, true)), OUTCOME_LAST_ADMIN);
}

static void a_repeat_is_told_all_that_an_account_has(void **state) {
    struct store *store = ((struct place *)*state)->store;
    struct answer first, again;
    struct change change = by_machine(change_creating("ann", 1));
    assert_int_equal(email_parse(STR("ann@example.org"), &change.email, NULL), 0);
    change.verified = change.is_admin = true;
    request(&change, 1, "key", 1);
    assert_done(store, &change, &first);
    assert_int_equal(apply_to(store, &change, &again), OUTCOME_REPEATED);
    assert_memory_equal(&first.account, &again.account, sizeof first.account);
    assert_string_equal(again.account.email, "ann@example.org");
    assert_true(again.account.admin);
}

// --- groups -----------------------------------------------------------------------------------------------

static struct change group(enum change_kind kind, unsigned number, const char *name) {
    struct change change = change_of(kind, number);
    change.sets = CHANGE_SETS_NAME;
    if (name) assert_int_equal(group_name_parse(str_of(name), &change.login, NULL), 0);
    return change;
}

static struct change member(enum change_kind kind, unsigned in, unsigned number, bool muted) {
    struct change change = change_of(kind, in);
    change.member = change_of(kind, number).uuid;
    change.muted = muted;
    return change;
}

static bool note_member(const struct account *account, const struct membership *membership, void *context) {
    note(context, account->login, membership->muted ? "! " : " ");
    return true;
}

static bool note_group(const struct group *one, const struct membership *membership, void *context) {
    (void)membership;
    note(context, one->name, ", ");
    return true;
}

static void assert_members(struct store *store, unsigned number, const char *logins) {
    char found[TEXT] = "";
    struct group found_group;
    struct uuid uuid = change_of(CHANGE_DELETE, number).uuid;
    int count = store_members(store, &uuid, 0, 99, note_member, found, NULL);
    assert_string_equal(found, logins);
    assert_int_equal(store_group(store, &uuid, &found_group, NULL), 1);
    assert_int_equal(found_group.members, count);
}

static void groups_have_a_name_and_members(void **state) {
    struct store *store = ((struct place *)*state)->store;
    struct group found;
    struct membership in;
    char names[TEXT] = "";
    make(store, "ann", 1), make(store, "bob", 2), make(store, "eve", 3);
    struct change add = group(CHANGE_GROUP_ADD, 70, "Class 7B");
    struct answer answer;
    assert_done(store, &add, &answer);
    refused(store, group(CHANGE_GROUP_ADD, 71, "class 7b"), OUTCOME_TAKEN);
    refused(store, group(CHANGE_GROUP_ADD, 70, "other"), OUTCOME_TAKEN);
    done(store, group(CHANGE_GROUP_ADD, 71, "Teachers"));
    for (unsigned i = 1; i <= 3; i++) done(store, member(CHANGE_MEMBER_ADD, 70, i, false));
    uint64_t joined = clock_of(store);
    done(store, member(CHANGE_MEMBER_ADD, 70, 3, true)); // muted, and in since then
    assert_members(store, 70, "ann bob eve! ");
    assert_int_equal(store_membership(store, &add.uuid, &(struct uuid){{3}}, &in, NULL), 1);
    assert_int_equal(in.joined, joined);
    done(store, member(CHANGE_MEMBER_ADD, 71, 1, false));
    assert_int_equal(store_groups_of(store, &(struct uuid){{1}}, 0, 9, note_group, names, NULL), 2);
    assert_string_equal(names, "Class 7B, Teachers, ");
    assert_int_equal(store_groups_of(store, &(struct uuid){{1}}, answer.clock, 9, note_group, names, NULL),
                     1);

    refused(store, member(CHANGE_MEMBER_ADD, 72, 1, false), OUTCOME_ABSENT);
    refused(store, member(CHANGE_MEMBER_ADD, 70, 9, false), OUTCOME_ABSENT);
    refused(store, member(CHANGE_MEMBER_REMOVE, 71, 2, false), OUTCOME_ABSENT);
    done(store, member(CHANGE_MEMBER_REMOVE, 70, 2, false));
    done(store, change_of(CHANGE_DELETE, 1)); // is in none any more
    assert_members(store, 70, "eve! ");
    assert_members(store, 71, "");

    struct change modify = group(CHANGE_GROUP_MODIFY, 70, "class 8b");
    modify.sets |= CHANGE_SETS_SPEAKERS, modify.speakers = (struct uuid){{71}};
    modify.expects = true, modify.expected = answer.clock + 1;
    refused(store, modify, OUTCOME_VERSION);
    modify.expected = answer.clock;
    done(store, modify);
    refused(store, group(CHANGE_GROUP_MODIFY, 70, "TEACHERS"), OUTCOME_TAKEN);
    assert_int_equal(store_group_named(store, "class 8b", &found, NULL), 1);
    assert_memory_equal(&found.speakers, &modify.speakers, sizeof found.speakers);
    done(store, change_of(CHANGE_GROUP_DELETE, 70));
    refused(store, change_of(CHANGE_GROUP_DELETE, 70), OUTCOME_ABSENT);
    done(store, group(CHANGE_GROUP_ADD, 70, "class 8B"));
    assert_members(store, 70, "");
    assert_int_equal(meta_of(store).groups, 2);
}

static void groups_and_members_have_limits(void **state) {
    struct store *store = ((struct place *)*state)->store;
    make(store, "ann", 1), make(store, "bob", 2);
    done(store, group(CHANGE_GROUP_ADD, 70, "a")), done(store, group(CHANGE_GROUP_ADD, 71, "b"));
    done(store, member(CHANGE_MEMBER_ADD, 70, 1, false));
    assert_int_equal(store_exec(store, "UPDATE groups SET members = 100000", NULL), 0);
    refused(store, member(CHANGE_MEMBER_ADD, 70, 2, false), OUTCOME_FULL);
    done(store, member(CHANGE_MEMBER_ADD, 70, 1, true)); // is in
    assert_int_equal(
        store_exec(store,
                   "UPDATE groups SET members = 1; WITH RECURSIVE n(i) AS (SELECT 1000000 UNION ALL "
                   "SELECT i + 1 FROM n WHERE i < 1000999) INSERT INTO membership "
                   "SELECT 2, i, i, 0, 0, 0, 0, 0, 0 FROM n; UPDATE meta SET groups = 99999",
                   NULL),
        0);
    refused(store, member(CHANGE_MEMBER_ADD, 70, 2, false), OUTCOME_FULL);
    done(store, group(CHANGE_GROUP_ADD, 72, "c"));
    refused(store, group(CHANGE_GROUP_ADD, 73, "d"), OUTCOME_FULL);
}

static bool note_logged(const struct logged *logged, void *context) {
    char *text = context;
    if (!change_is_of_group(logged->kind)) return true;
    assert_true(uuid_is_nil(&logged->uuid));
    sprintf(text + strlen(text), "%s %u %u %.*s %.*s\n", change_kind_name(logged->kind),
            logged->group.bytes[0], logged->member.bytes[0], (int)logged->name.len, logged->name.ptr,
            (int)logged->login.len, logged->login.ptr);
    return true;
}

static void the_log_tells_which_group_and_who(void **state) {
    struct store *store = ((struct place *)*state)->store;
    char text[512] = "";
    make(store, "ann", 1);
    done(store, group(CHANGE_GROUP_ADD, 70, "a b"));
    done(store, member(CHANGE_MEMBER_ADD, 70, 1, false));
    done(store, group(CHANGE_GROUP_MODIFY, 70, "c"));
    done(store, member(CHANGE_MEMBER_REMOVE, 70, 1, false));
    done(store, change_of(CHANGE_GROUP_DELETE, 70));
    assert_int_equal(store_changes(store, 0, 99, note_logged, text, NULL), 6);
    assert_string_equal(text, "group_add 70 0 a b \nmember_add 70 1 a b ann\ngroup_modify 70 0 c \n"
                              "member_remove 70 1 c ann\ngroup_delete 70 0 c \n");
}

// --- sessions ---------------------------------------------------------------------------------------------

static struct change session(unsigned number, unsigned whose, enum session_kind kind) {
    struct change change = change_of(CHANGE_SESSION_ADD, 1000 + number);
    change.member = change_of(CHANGE_DELETE, whose).uuid;
    change.session = kind;
    change.credential = kind == SESSION_BROWSER;
    change.lasts_ms = 10000;
    memset(change.token.bytes, (int)number, sizeof change.token.bytes);
    strcpy(change.label, "Firefox"), strcpy(change.created_from, "192.0.2.1");
    return change;
}

static bool is_in(struct store *store, unsigned number, unsigned whose) {
    struct change change = session(number, whose, SESSION_BROWSER);
    struct stored_session found;
    struct account account;
    int in = store_find_session(store, &change.token, &found, &account, NULL);
    if (in != 1) return false;
    assert_memory_equal(&found.id, &change.uuid, sizeof found.id);
    assert_memory_equal(&found.account, &change.member, sizeof found.account);
    assert_memory_equal(&account.uuid, &change.member, sizeof found.account);
    assert_string_equal(found.client, "Firefox");
    assert_string_equal(found.address, "192.0.2.1");
    assert_int_equal(found.made_ms, change.at_ms);
    return true;
}

static void sessions_end_with_what_let_in(void **state) {
    struct store *store = ((struct place *)*state)->store;
    make(store, "ann", 1), make(store, "bob", 2);
    const struct change ends[] = {change_securing(1, "$new"), by_machine(disabling(1, true)),
                                  change_of(CHANGE_SESSION_END, 1001), change_of(CHANGE_DELETE, 1)};
    for (size_t i = 0; i < 4; i++) {
        struct change first = session(1, 1, SESSION_BROWSER), other = session(2, 2, SESSION_BROWSER);
        first.credential = account_of(store, 1).credential_version;
        if (i == 0) assert_done(store, &other, NULL); // no event
        assert_done(store, &first, NULL);
        assert_true(is_in(store, 1, 1));
        done(store, change_renaming(1, i % 2 ? "ann" : "anna")); // does not
        assert_true(is_in(store, 1, 1));
        done(store, ends[i]);
        assert_false(is_in(store, 1, 1));
        assert_true(is_in(store, 2, 2));
        assert_int_equal(meta_of(store).sessions, 1);
        if (i == 1) {
            refused(store, first, OUTCOME_CREDENTIAL);
            done(store, by_machine(disabling(1, false)));
        }
    }
    struct change old = session(3, 2, SESSION_BROWSER);
    old.credential = 7;
    refused(store, old, OUTCOME_CREDENTIAL);
}

static void a_link_takes_an_admin_and_one_to_an_admin_a_person(void **state) {
    struct store *store = ((struct place *)*state)->store;
    struct change token = change_token(CHANGE_TOKEN_ADD, 9), link = session(1, 1, SESSION_LINK);
    make(store, "ann", 1);
    assert_done(store, &token, NULL);
    refused(store, link, OUTCOME_FORBIDDEN);
    link.admin = token.uuid;
    done(store, link);
    done(store, by_machine(making_admin(1, true)));
    link = session(2, 1, SESSION_LINK);
    link.admin = token.uuid;
    refused(store, link, OUTCOME_FORBIDDEN);
    done(store, by_machine(session(2, 1, SESSION_LINK)));
}

static bool count_session(const struct stored_session *one, void *context) {
    assert_int_equal(one->id.bytes[0], (uint8_t)(1000 + ++*(unsigned *)context + 5));
    return true;
}

static void an_account_has_so_many_and_they_end_in_their_time(void **state) {
    struct store *store = ((struct place *)*state)->store;
    unsigned count = 0;
    make(store, "ann", 1);
    for (unsigned i = 1; i <= ACCOUNT_SESSIONS_MOST + 5; i++) done(store, session(i, 1, SESSION_BROWSER));
    refused(store, session(25, 1, SESSION_BROWSER), OUTCOME_TAKEN);
    assert_int_equal(store_sessions(store, &(struct uuid){{1}}, count_session, &count, NULL),
                     ACCOUNT_SESSIONS_MOST);
    assert_int_equal(meta_of(store).sessions, ACCOUNT_SESSIONS_MOST);
    const uint32_t ticks[] = {5000, 9999, 1}; // it begins with the next one
    for (unsigned i = 0; i < 3; i++) {
        assert_true(is_in(store, 25, 1));
        assert_int_equal(store_begin(store, NULL), 0);
        assert_int_equal(store_tick(store, ticks[i], NULL), 0);
        assert_int_equal(store_commit(store, NULL), 0);
    }
    assert_false(is_in(store, 25, 1));
    assert_int_equal(meta_of(store).sessions, 0);
}

static struct change strictly(struct change change) {
    change.strict = true;
    return change;
}

// Entries that an earlier release wrote to the replicated log must keep their effect.
static void only_strict_changes_end_links(void **state) {
    struct store *store = ((struct place *)*state)->store;
    make(store, "ann", 1);
    done(store, by_machine(session(1, 1, SESSION_LINK)));
    done(store, by_machine(session(2, 1, SESSION_LINK)));
    done(store, mailing(1, "ann@example.org", false));
    assert_true(is_in(store, 1, 1) && is_in(store, 2, 1));
    done(store, strictly(mailing(1, "anna@example.org", false)));
    assert_false(is_in(store, 1, 1) || is_in(store, 2, 1));
    assert_int_equal(meta_of(store).sessions, 0);
}

static void a_link_that_ends_while_it_is_used_sets_no_password(void **state) {
    struct store *store = ((struct place *)*state)->store;
    struct change link = strictly(by_machine(session(1, 1, SESSION_LINK)));
    struct change use = strictly(change_securing(1, "$new"));
    use.link = link.uuid;
    make(store, "ann", 1);
    done(store, link);
    done(store, strictly(by_machine(session(2, 1, SESSION_LINK))));
    refused(store, use, OUTCOME_CREDENTIAL);
    use.link = session(2, 1, SESSION_LINK).uuid;
    done(store, use);
}

static void a_token_ends_no_session_of_an_account_that_has_just_become_an_admin(void **state) {
    struct store *store = ((struct place *)*state)->store;
    struct change token = change_token(CHANGE_TOKEN_ADD, 9), end = change_of(CHANGE_SESSION_END, 1001);
    end.admin = token.uuid;
    make(store, "ann", 1);
    done(store, token);
    done(store, session(1, 1, SESSION_BROWSER));
    done(store, by_machine(making_admin(1, true)));
    refused(store, strictly(end), OUTCOME_FORBIDDEN);
    done(store, end);
}

static void a_search_pages_through_names_and_addresses_in_the_order_of_creation(void **state) {
    struct store *store = ((struct place *)*state)->store;
    static const char *const logins[] = {"meyer1", "a", "b", "meyer2", "c", "meyer3", "d"};
    char found[TEXT] = "";
    uint64_t last = 0;
    for (unsigned i = 0; i < 7; i++) {
        if (i == 4) grow_old(store); // The accounts before this one are in the search index.
        make(store, logins[i], i + 1);
        if (i % 2 == 0) done(store, mailing(i + 1, "Ann.Meyer@example.org", false));
    }
    while (store_search_with_email(store, STR("meyer"), last, 2, note_login, found, NULL) > 0)
        assert_true(store_search_with_email(store, STR("meyer"), last, 2, note_one, &last, NULL) > 0);
    assert_string_equal(found, "meyer1 b meyer2 c meyer3 d ");
    assert_int_equal(store_search_with_email(store, STR("ex"), 0, 9, note_one, &last, NULL), 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        STORY(people_are_found_by_how_any_of_their_words_begins),
        STORY(who_is_renamed_or_deleted_is_found_as_they_are),
        STORY(who_was_there_long_ago_is_found_as_they_are),
        STORY(a_search_goes_on_behind_the_last_one),
        STORY(an_email_that_is_verified_is_nobody_else_s),
        STORY(who_is_disabled_must_go_and_keeps_the_login),
        STORY(admins_are_changed_by_people),
        STORY(one_admin_with_a_password_is_left),
        STORY(a_repeat_is_told_all_that_an_account_has),
        STORY(groups_have_a_name_and_members),
        STORY(groups_and_members_have_limits),
        STORY(the_log_tells_which_group_and_who),
        STORY(sessions_end_with_what_let_in),
        STORY(a_link_takes_an_admin_and_one_to_an_admin_a_person),
        STORY(an_account_has_so_many_and_they_end_in_their_time),
        STORY(only_strict_changes_end_links),
        STORY(a_link_that_ends_while_it_is_used_sets_no_password),
        STORY(a_token_ends_no_session_of_an_account_that_has_just_become_an_admin),
        STORY(a_search_pages_through_names_and_addresses_in_the_order_of_creation),
    };
    return cmocka_run_group_tests_name("people", tests, NULL, NULL);
}
