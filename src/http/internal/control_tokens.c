// Reads and writes the rights of an admin token for the control socket: its scopes, its expiry, and the users it acts for.
#include "http/internal/control_private.h"

#include "base/expiry_date.h"
#include "store/directory/directory.h"
#include "store/directory/directory_json.h"
#include "store/signin/apps.h"

static bool read_users(struct talk *talk, const struct value *line, struct signin_fields *rights) {
    struct login name;
    struct group group;
    rights->act_for_everyone = value_is_true(value_member(line, "act_for_everyone"));
    if (value_member(line, "act_for") == NULL) return true;
    bool found = group_name_parse(value_member_text(line, "act_for"), &name, NULL) == 0 &&
                 store_group_named(talk->control->store, name.fold, &group, NULL) == 1;
    if (found) rights->act_for = group.uuid;
    if (!found) talk_refuse(talk, "absent", "there is no such group; create it with herald group add");
    return found;
}

static bool is_expiring(const struct value *line) {
    return str_equal_text(value_member_text(line, "command"), "expiring_token_add");
}

// Scopes have a command of their own, because a server that does not know them would ignore the field in
// token_add and create a token with full rights.
bool control_read_rights(struct talk *talk, const struct value *line, struct signin_fields *rights) {
    const struct value *list = value_member(line, "scopes");
    bool scoped = str_equal_text(value_member_text(line, "command"), "scoped_token_add") ||
                  (is_expiring(line) && list != NULL);
    const char *refusal = NULL;
    if (!read_users(talk, line, rights)) return false;
    bool is_full = value_is_true(value_member(line, "full_rights"));
    unsigned named = token_scopes_read(list);
    bool acts = rights->act_for_everyone || !uuid_is_nil(&rights->act_for);
    rights->scopes = (uint8_t)(named | (acts && !is_full ? TOKEN_SCOPE_ACT_AS : 0u));
    if (!scoped && list != NULL)
        refusal = "token_add takes no scopes; use the command scoped_token_add";
    else if (scoped && named == 0)
        refusal = "scopes must be an array with one or more of " TOKEN_SCOPES_CHOICE;
    else if (scoped && is_full)
        refusal = "send either scopes or full_rights, but not both";
    else if (scoped && !signin_scopes_are_valid(rights))
        refusal = "the scope act-as needs act_for or act_for_everyone";
    else if (rights->act_for_everyone && !uuid_is_nil(&rights->act_for))
        refusal = "send either act_for or act_for_everyone, but not both";
    if (refusal != NULL) talk_refuse(talk, "invalid", refusal);
    return refusal == NULL;
}

int control_write_rights(struct buf *out, struct store *store, const struct admin_token *token) {
    char names[TOKEN_SCOPES_SIZE];
    struct token_users users;
    struct group group;
    if (store_token_users(store, &token->id, &users, NULL) < 0 ||
        control_write_expiry(out, token->expires_ms) != 0)
        return -1;
    if (token->scopes != 0 &&
        buf_printf(out, ",\"scopes\":[\"%s\"]", token_scopes_format(token->scopes, "\",\"", names)) != 0)
        return -1;
    if (users.everyone) return buf_append_text(out, ",\"act_for_everyone\":true");
    int found = store_group(store, &users.group, &group, NULL);
    return found == 1 ? buf_append_text(out, ",\"act_for\":") | value_write_text(out, str_of(group.name))
                      : found;
}

// An expiry has a command of its own for the same reason as scopes.
bool control_read_expiry(struct talk *talk, const struct value *line, struct change_extension *expiry) {
    const struct value *date = value_member(line, "expires_at");
    const char *refusal = NULL;
    struct err err;
    expiry->sets_expiry = is_expiring(line);
    if (expiry->sets_expiry != (date != NULL))
        refusal = "the command expiring_token_add needs expires_at, and that field needs this command";
    else if (date != NULL && expiry_parse_date(value_text(date), &expiry->expires_ms, &err) != 0)
        refusal = err.text;
    else if (expiry_has_passed(expiry->expires_ms, clock_wall_ms()))
        refusal = "the expiry date is in the past; give a later date";
    if (refusal != NULL) talk_refuse(talk, "invalid", refusal);
    return refusal == NULL;
}

int control_write_expiry(struct buf *out, int64_t expires_ms) {
    return expires_ms != 0 ? time_write(out, "expires_at", expires_ms) : 0;
}
