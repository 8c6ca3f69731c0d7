// Plans the admin tokens of a site file, which knows them by their labels. A token cannot change in place, so any
// difference replaces it. See site_entry.h.
#include "http/site_file/site_entry.h"

#include "base/expiry_date.h"
#include "wire/token_scopes.h"

#include <limits.h>

struct label_search {
    struct str label;
    unsigned count;
    struct admin_token token;
};

static bool check_label(const struct admin_token *token, void *context) {
    struct label_search *search = context;
    if (str_equal_text(search->label, token->label) && search->count++ == 0) search->token = *token;
    return true;
}

static bool read_rights(struct site_entry *entry, struct signin_fields *rights) {
    const struct value *act_for = value_member(entry->body, "act_for");
    struct group group = {0};
    const struct value *scopes = value_member(entry->body, "scopes");
    rights->act_for_everyone = value_is_true(value_member(entry->body, "act_for_everyone"));
    bool acts = act_for != NULL || rights->act_for_everyone;
    rights->scopes = token_scopes_read(scopes);
    if (rights->scopes == 0 && (scopes != NULL || !acts))
        return SITE_REFUSE(entry, "scopes", "a token in a file needs one or more of " TOKEN_SCOPES_CHOICE);
    if (acts) rights->scopes |= TOKEN_SCOPE_ACT_AS;
    int found = act_for != NULL ? planned_group(&entry->plan->planned, entry->plan->store,
                                                value_text(act_for), &group, &entry->err)
                                : 1;
    if (found < 0) return site_refuse_storage(entry);
    if (found == 0) return SITE_REFUSE(entry, "act_for", PLANNED_LACKS_GROUP);
    rights->act_for = group.uuid;
    return (signin_scopes_are_valid(rights) && !(act_for != NULL && rights->act_for_everyone)) ||
           SITE_REFUSE(entry, "scopes", "the scope act-as needs either act-for or act-for-everyone");
}

static bool note_differences(struct site_entry *entry, struct admin_token *before,
                             const struct change *after) {
    struct store *store = entry->plan->store;
    char scopes[TOKEN_SCOPES_SIZE], date[EXPIRY_TEXT_SIZE];
    const struct uuid id = before->id;
    struct secret_digest secret = {0};
    struct token_users users = {0};
    struct group group;
    if (store_token(store, &id, before, &secret, &entry->err) < 0 ||
        store_token_users(store, &id, &users, &entry->err) < 0)
        return site_refuse_storage(entry);
    if (before->scopes != after->signin.scopes)
        site_note_text(entry, "scopes", token_scopes_format(before->scopes, ",", scopes));
    if (!uuid_equal(&users.group, &after->signin.act_for))
        site_note_text(entry, "act_for",
                       store_group(store, &users.group, &group, NULL) == 1 ? group.name : "");
    if (users.everyone != after->signin.act_for_everyone)
        site_note_bool(entry, "act_for_everyone", users.everyone);
    if (before->expires_ms != after->extension.expires_ms)
        site_note_text(entry, "expires", expiry_format(before->expires_ms, date));
    if (!secret_equal(&secret, &after->token, sizeof secret)) site_note_text(entry, "secret", NULL);
    return true;
}

static bool revoke_former(struct site_entry *entry, const struct admin_token *before) {
    struct change change = {.kind = CHANGE_TOKEN_REVOKE, .uuid = before->id};
    struct secret_digest secret = {0};
    if (store_token(entry->plan->store, &before->id, &(struct admin_token){0}, &secret, &entry->err) < 0)
        return site_refuse_storage(entry);
    return site_mark(entry, "deleted", SITE_BYTES(before->id)) &&
           (entry->absent ? site_add_step(entry, &change, "deleted", NULL)
                          : site_add_write(entry, &change)) &&
           site_end_secret(entry, &secret);
}

static bool claim_secret(struct site_entry *entry, const struct secret_digest *secret) {
    static const char taken[] =
        "another token has this secret; create a new secret, or give that token absent: yes";
    struct admin_token other;
    int found = store_find_token(entry->plan->store, secret, &other, &entry->err);
    if (found < 0) return site_refuse_storage(entry);
    if (found == 1 && !site_is_marked(entry, "deleted", SITE_BYTES(other.id)))
        return SITE_REFUSE(entry, "secret", "%s", taken);
    return site_mark_once(entry, "token secret", SITE_BYTES(*secret), "secret", taken) &&
           site_take_secret(entry, "secret", secret);
}

// `before` is NULL for a new token.
static bool plan_present(struct site_entry *entry, struct admin_token *before) {
    struct change change = {.kind = CHANGE_SCOPED_TOKEN_ADD};
    if (!read_rights(entry, &change.signin) || !site_read_secret(entry, &change.token) ||
        !site_read_expiry(entry, &change.extension.expires_ms) ||
        (before != NULL && !note_differences(entry, before, &change)))
        return false;
    bool has_expired = expiry_has_passed(change.extension.expires_ms, clock_wall_ms());
    if (has_expired) site_warn(entry, "it has expired; write a later date, or absent: yes");
    if (before != NULL && !site_has_notes(entry)) return true;
    if (has_expired)
        return SITE_REFUSE(entry, "expires", "the date is in the past; write a later date, or absent: yes");
    change.extension.sets_expiry = change.extension.expires_ms != 0;
    uuid_random(&change.uuid);
    (void)str_copy(entry->name, change.label, sizeof change.label);
    return (before == NULL || revoke_former(entry, before)) && claim_secret(entry, &change.token) &&
           site_add_step(entry, &change, before != NULL ? "changed" : "created", NULL);
}

bool site_plan_token(struct site_entry *entry) {
    struct label_search search = {.label = entry->name};
    if (entry->name.len == 0 || entry->name.len > CHANGE_LABEL_MAX || !text_is_one_line(entry->name))
        return SITE_REFUSE(entry, "", "the label must be one line of 1 to %d bytes", CHANGE_LABEL_MAX);
    if (store_tokens(entry->plan->store, 0, INT_MAX, check_label, &search, &entry->err) < 0)
        return site_refuse_storage(entry);
    if (search.count > 1)
        return SITE_REFUSE(
            entry, "",
            "%u tokens have this label; find them with herald admin token list, and revoke all but one",
            search.count);
    if (entry->absent) return search.count == 0 || revoke_former(entry, &search.token);
    return plan_present(entry, search.count == 1 ? &search.token : NULL);
}
