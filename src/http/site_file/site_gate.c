// Presents what a site file does to an account to the gate of imports (lists/line_gate.h). See site_entry.h.
//
// The sections of a file are planned one after the other. An account is therefore judged for its own entry, and again for
// each group or application that it gains. Each time, the gate compares the stored account with the planned one.
#include "http/site_file/site_entry.h"

#include "http/directory/import_guard.h"
#include "http/directory/import_update.h"
#include "lists/line_gate.h"
#include "lists/line_remedy.h"
#include "lists/same_name.h"

// These sets of a plan hold the UUIDs of accounts.
#define HAS_NAME  "entry has a full name"
#define HAS_PARTS "entry has a first or last name"
#define POSTS     "a webhook posts as the account"
#define REFUSED   "the gate has refused the account"

static const struct line_options options = {.importer = IMPORTER_ADMIN, .update = true};

// It points into the two accounts and into itself.
struct comparison {
    struct line_user user;
    struct line_account account;
    struct line_plan plan;
    struct import_holder holder; // for plan.shares_address
    char joined[CHANGE_NAME_MAX + 1], parts[USER_LIST_SIZE];
};

static bool is_in(const struct site_entry *entry, const char *set, const struct account *account) {
    return site_is_marked(entry, set, SITE_BYTES(account->uuid));
}

static struct str join_for_applications(const struct account *account, char joined[CHANGE_NAME_MAX + 1]) {
    const struct user_names names = {account->login, account->name, account->attributes};
    char parts[USER_LIST_SIZE] = "";
    for (enum user_attribute each = 0; each < USER_ATTRIBUTE_COUNT && account->name[0] != '\0'; each++)
        if (user_attributes[each].part_of_name)
            user_list_add(parts, each, user_attribute_for_apps(&names, each));
    user_list_join_name(str_of(parts), joined, CHANGE_NAME_MAX + 1);
    return str_of(joined);
}

// Unlike an empty cell, an empty value removes the name or the address, and the next run could then fill in another one.
static bool differs(struct str planned, struct str stored, bool is_same(struct str, struct str)) {
    return !str_equal(planned, stored) && !is_same(planned, stored);
}

// Applications receive the first and last name, so these can suggest another person although the full name stays.
static void compare_names(const struct site_entry *entry, const struct account *before,
                          const struct account *after, struct comparison *out) {
    struct line_plan *plan = &out->plan;
    out->user.name = str_of(after->name);
    plan->renames = differs(out->user.name, out->account.name, same_name);
    if (!is_in(entry, HAS_PARTS, after)) return;
    // Another spelling of the full name clears the parts that the entry lacks, which is no removal.
    bool keeps_name = strcmp(before->name, after->name) == 0;
    for (enum user_attribute each = 0; each < USER_ATTRIBUTE_COUNT; each++) {
        struct str part = user_list_get(str_of(after->attributes), each);
        if (user_attributes[each].part_of_name && (part.len > 0 || keeps_name))
            user_list_add(out->parts, each, part.len > 0 ? part : STR(""));
    }
    out->user.name_parts = str_of(out->parts);
    plan->replaces_part = line_has_other_part(out->user.name_parts, &out->account);
    if (is_in(entry, HAS_NAME, after)) return;

    // Only the parts say whom this entry means, so they must match the full name before the account gains anything.
    char joined_before[CHANGE_NAME_MAX + 1];
    bool gains = plan->joins || plan->promotes || plan->extends || plan->verifies || plan->changes_address;
    out->user.name = join_for_applications(after, out->joined);
    plan->replaces_part |= differs(out->user.name, join_for_applications(before, joined_before), same_name);
    plan->renames = (plan->replaces_part || gains) && differs(out->user.name, out->account.name, same_name);
    plan->replaces_part |= plan->renames;
}

// `before` is all zeros for a new account.
static void compare(const struct site_entry *entry, const struct account *before, const struct account *after,
                    bool joins, struct comparison *out) {
    *out = (struct comparison){.user = {.login = str_of(after->login),
                                        .email = str_of(after->email),
                                        .bot = is_in(entry, POSTS, after),
                                        .declared_verified = true},
                               .account = import_account(entry->plan->store, &(struct buf){0}, before)};
    bool stays_verified =
        before->verified && after->verified && line_is_same_address(out->user.email, out->account.email);
    out->plan = (struct line_plan){
        .action = uuid_is_nil(&before->uuid) ? LINE_CREATE : LINE_UPDATE,
        .sets = account_is_shut(before) != account_is_shut(after) ? CHANGE_SETS_DISABLED : 0u,
        .sets_guest = before->guest != after->guest,
        .verifies = after->verified && !stays_verified,
        .frees_address = before->verified && !stays_verified,
        .promotes = after->admin && !before->admin,
        .extends = site_extends(before, after),
        .joins = joins,
        .changes_address = differs(out->user.email, out->account.email, line_is_same_address)};
    compare_names(entry, before, after, out);
}

static bool refuse(struct site_entry *entry, const struct account *account, const char *why) {
    if (!site_mark(entry, REFUSED, SITE_BYTES(account->uuid))) return false;
    return buf_append_text(entry->explanation, why) == 0 ? SITE_REFUSE(entry, "", "%s", why)
                                                         : site_refuse_memory(entry);
}

static bool refuse_address(struct site_entry *entry, const struct comparison *seen,
                           const struct line_plan *verdict, bool creates) {
    struct buf text = {0};
    bool is_stored = line_forecast_holder(&entry->plan->forecast, seen->user.email) == NULL;
    const char *why = line_remedy_address(seen->holder.cause.text, verdict, seen->user.login,
                                          seen->holder.login, creates && is_stored, &text);
    if (buf_append_text(entry->explanation, why) != 0) buf_truncate(entry->explanation, 0);
    (void)SITE_REFUSE(entry, "email", "%s", why);
    buf_free(&text);
    return false;
}

// `creation` is NULL for an existing account.
static bool judge(struct site_entry *entry, const struct comparison *seen, const struct account *before,
                  const struct account *after, const struct change *creation) {
    struct site_plan *plan = entry->plan;
    struct buf text = {0};
    const struct line_plan verdict =
        line_gate(&seen->plan, &seen->user, creation != NULL ? NULL : &seen->account, &options);
    // A renamed user usually still has the entry's address, so the former login is the better explanation.
    const char *why = creation != NULL ? import_guard_login(plan->store, creation, true, &text) : NULL;
    if (why == NULL && verdict.refusal == LINE_ADDRESS_TAKEN)
        return refuse_address(entry, seen, &verdict, creation != NULL);
    if (why == NULL && verdict.action == LINE_REFUSE) {
        why = line_remedy(&verdict, &seen->user, &seen->account, &text);
        if (why == NULL) why = verdict.why;
    } else if (creation == NULL && !plan->allow_self_registered) {
        why = import_guard_account(plan->store, before, &verdict, NULL, &text);
    }
    bool passes = why == NULL || refuse(entry, after, why);
    buf_free(&text);
    return passes;
}

bool site_gate_note_keys(struct site_entry *entry, const struct uuid *account) {
    bool has_parts = false;
    for (enum user_attribute each = 0; each < USER_ATTRIBUTE_COUNT; each++)
        has_parts |= user_attributes[each].part_of_name &&
                     value_member(entry->body, user_attributes[each].field) != NULL;
    return (value_member(entry->body, "name") == NULL || site_mark(entry, HAS_NAME, SITE_BYTES(*account))) &&
           (!has_parts || site_mark(entry, HAS_PARTS, SITE_BYTES(*account))) &&
           (!entry->posts || site_mark(entry, POSTS, SITE_BYTES(*account)));
}

bool site_gate_doubts_owner(const struct site_entry *entry, const struct account *before,
                            const struct account *after) {
    struct comparison seen;
    compare(entry, before, after, false, &seen);
    return line_gate(&seen.plan, &seen.user, &seen.account, &options).refusal == LINE_UNCLEAR_OWNER;
}

bool site_gate_user(struct site_entry *entry, const struct account *before, const struct account *after,
                    const struct change *change) {
    struct site_plan *plan = entry->plan;
    bool creates = change->kind == CHANGE_CREATE;
    struct comparison seen;
    compare(entry, before, after, false, &seen);
    seen.plan.shares_address = seen.plan.verifies && import_address_is_taken(plan->store, &plan->forecast,
                                                                             change, before, &seen.holder);
    if (!judge(entry, &seen, before, after, creates ? change : NULL)) return false;
    struct buf text = {0};
    const char *why = creates && !line_forecast_is_freed(&plan->forecast, seen.user.login)
                          ? import_check_conflicts(plan->store, change, &text)
                          : NULL;
    if (why == NULL && line_forecast_add(&plan->forecast, &seen.user, entry->line, &seen.account, &seen.plan,
                                         &entry->err) != 0)
        why = entry->err.text;
    bool passes =
        why == NULL || SITE_REFUSE(entry, "", "%s; change that user's address in an earlier run", why);
    buf_free(&text);
    return passes;
}

bool site_gate_gain(struct site_entry *entry, const struct account *after) {
    struct comparison seen;
    struct account before;
    // One line for each user is enough, and the plan is not written anyway.
    if (is_in(entry, REFUSED, after)) return true;
    int found = store_find_uuid(entry->plan->store, &after->uuid, &before, NULL, &entry->err);
    if (found != 1) return found == 0 || site_refuse_storage(entry);
    compare(entry, &before, after, true, &seen);
    return judge(entry, &seen, &before, after, NULL);
}
