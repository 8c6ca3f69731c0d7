// A short notation for the life of connected accounts, in which the tests of merges and restores are tables.
//
// A story is a list of steps, such as "key connect:A9 bob.disable". A step concerns Ann unless it names Bob or Cid, who
// does not exist at first. In its argument, a letter is a subject, and a number is a time in days before today. A small
// letter is a subject of another issuer. describe() writes the result in the same notation.
#pragma once

#include "base/clock.h"
#include "secret_changes.h"
#include "store/directory/subjects.h"

enum { CID = 4, PERIOD_DAYS = 7 };

static int64_t today_ms;

static inline int64_t days_ago(const char *days) {
    if (today_ms == 0) today_ms = clock_wall_ms();
    return today_ms - strtol(days, NULL, 10) * (int64_t)DAY_MS;
}

static inline struct change with_subject(struct change change, const char *argument) {
    change.secret_hash[0] = '\0';
    change.secret_key = (struct secret_key){0};
    change.extension.sets_subject = true;
    if (argument[0] == '\0') return change;
    change.extension.issuer = argument[0] < 'a' ? STR("https://one.example") : STR("https://other.example");
    change.extension.subject = borrowed(argument, 1);
    change.extension.confirmed_ms = days_ago(argument + 1);
    return change;
}

static inline struct change lapsing(struct store *store, unsigned user) {
    const struct account account = account_of(store, user);
    struct stored_subject subject;
    struct change change = disabling(user);
    assert_int_equal(store_subject(store, &account, &subject, NULL), 1);
    change.extension = (struct change_extension){.lapse = true, .confirmed_ms = subject.confirmed_ms};
    return change;
}

static inline struct change enabling(unsigned user, const char *days, bool by_proof) {
    struct change change = disabling(user);
    change.disabled = false;
    change.at_ms = days_ago(days);
    change.extension.lapse = by_proof;
    return change;
}

static inline struct change adding(struct store *store, unsigned user, enum credential_kind kind) {
    static unsigned number = 1000;
    return own(store, change_credential(kind, number += 3, user), user);
}

static inline struct change change_for_step(struct store *store, unsigned user, const char *step,
                                            const char *argument) {
    struct change change = change_of(CHANGE_MODIFY, user);
#define STEP(name) (strcmp(step, name) == 0)
    if (STEP("create")) return from_machine(with_subject(change_creating("cid", user), argument));
    if (STEP("connect") || STEP("disconnect"))
        return from_machine(with_subject(change_securing(user, ""), argument));
    if (STEP("link")) return from_machine(link_for(user, SESSION_LINK, NULL));
    if (STEP("accept")) return through_link(store, with_subject(change_securing(user, ""), argument));
    if (STEP("confirm"))
        return (struct change){.kind = CHANGE_CONFIRM, .uuid = id_of(user), .at_ms = days_ago(argument)};
    if (STEP("lapse")) return lapsing(store, user);
    if (STEP("return") || STEP("enable")) return enabling(user, argument, STEP("return"));
    if (STEP("disable")) return disabling(user);
    if (STEP("password")) return from_machine(change_securing(user, argument));
    if (STEP("rename")) return from_machine(change_calling(user, argument));
    if (STEP("promote") || STEP("demote")) return setting_admin(user, STEP("promote"));
    if (STEP("delete")) return from_machine(change_of(CHANGE_DELETE, user));
    if (STEP("app")) return adding(store, user, CREDENTIAL_APP_PASSWORD);
    if (STEP("key")) return adding(store, user, CREDENTIAL_SSH_KEY);
    if (STEP("passkey")) return adding(store, user, CREDENTIAL_PASSKEY);
    if (STEP("totp")) return adding(store, user, CREDENTIAL_TOTP);
    if (STEP("expire")) change = disabling(user);
    assert_true(STEP("date") || STEP("expire"));
    change.extension = (struct change_extension){
        .sets_expiry = STEP("date"), .expired = STEP("expire"), .expires_ms = days_ago(argument)};
#undef STEP
    return from_machine(change);
}

// Returns the account that the word names, and skips that name.
static inline unsigned take_user(const char **word) {
    unsigned user = strncmp(*word, "bob.", 4) == 0 ? BOB : strncmp(*word, "cid.", 4) == 0 ? CID : ANN;
    *word += user == ANN ? 0 : 4;
    return user;
}

static inline void play(struct store *store, const char *story) {
    static int64_t steps;
    char copy[200], *rest = copy, *word;
    assert_true(str_copy(str_of(story), copy, sizeof copy));
    while (story[0] != '\0' && (word = strsep(&rest, " ")) != NULL) {
        const char *step = strsep(&word, ":");
        unsigned user = take_user(&step);
        struct change change = change_for_step(store, user, step, word != NULL ? word : "");
        if (change.at_ms < NOW_MS + DAY_MS)
            change.at_ms = days_ago("0") + ++steps; // Each change differs from the others.
        enum outcome outcome = write_at_level(store, change, BATCH_LEVEL);
        if (outcome != OUTCOME_DONE) fail_msg("%s in \"%s\": %s", step, story, outcome_name(outcome));
    }
}

// Appends the state, the subject with its confirmation or else the password, the credentials (credentials_of), the
// role, and a changed name. The first password is "old".
static inline void describe(struct store *store, unsigned user, struct buf *out) {
    const struct uuid id = id_of(user);
    struct account account;
    struct credential password;
    struct stored_subject subject;
    int found = store_find_uuid(store, &id, &account, &password, NULL);
    int rc = buf_append_text(out, found != 1         ? "absent"
                                  : account.lapsed   ? "lapsed"
                                  : account.disabled ? "disabled"
                                                     : "enabled");
    if (found != 1) return;
    if (store_subject(store, &account, &subject, NULL) == 1)
        rc |= buf_printf(out, " %s%d", subject.subject, (int)((today_ms - subject.confirmed_ms) / DAY_MS));
    if (account.has_secret) rc |= buf_printf(out, " %s", password.hash[0] == '$' ? "old" : password.hash);
    if (credentials_of(store, user)[0] != '\0') rc |= buf_printf(out, " %s", credentials_of(store, user));
    if (account.admin) rc |= buf_append_text(out, " admin");
    if (strncmp(account.name, "Number", 6) != 0) rc |= buf_printf(out, " %s", account.name);
    assert_int_equal(rc, 0);
}

// `expected` describes accounts, separated by commas, such as "lapsed A9, bob.enabled old".
static inline bool is_described(struct store *store, const char *expected) {
    struct buf found = {0};
    for (const char *part = expected; part != NULL; part = strstr(part, ", ")) {
        const char *start = part;
        part += part == expected ? 0 : 2;
        unsigned user = take_user(&part);
        assert_int_equal(buf_append(&found, start, (size_t)(part - start)), 0);
        describe(store, user, &found);
    }
    bool is_equal = str_equal_text(buf_str(&found), expected);
    if (!is_equal) print_error("expected \"%s\", found \"%.*s\"\n", expected, (int)found.len, found.data);
    buf_free(&found);
    return is_equal;
}
