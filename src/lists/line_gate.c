// Judges the finished plan for one account. See line_gate.h.
#include "lists/line_gate.h"

#include "lists/same_name.h"
#include "wire/change.h"

#include <string.h>

// The lower bits of a set of effects are the CHANGE_SETS_ flags.
enum effect {
    CREATES = 1 << 20,
    USES_ACCOUNT = 1 << 21,
    DESCRIBES_OWNER = 1 << 22, // The account gets a name or an address that is more than another spelling.
    REPLACES_OWNER = 1 << 23,  // It also loses the name or the address that it has.
    SHARES_ADDRESS = 1 << 24,
    REVIVES = 1 << 25, // The account is enabled, or has expired and gets a later date. No rule permits that.
    RESTRICTS = 1 << 26,   // An enabled full user becomes a guest.
    MARKS_GUEST = 1 << 27, // A disabled full user becomes a guest.
    UNRESTRICTS = 1 << 28, // A guest becomes a full user.
    CONNECTS = 1 << 29,    // The provider's user with the line's subject gets the account.
};

enum need {
    UPDATE = 1 << 0,
    NO_EXPORT = 1 << 1,       // In an update, the line does not come from an export.
    NO_OTHER_UUID = 1 << 2,   // The line has the account's UUID, or none.
    OWN_UUID = 1 << 3,        // The line has the account's UUID.
    NOT_DECLARED = 1 << 4,    // The file itself does not mark the address as verified.
    PERSON = 1 << 5,          // The account is not a bot, or the list knows that it is.
    UUID_TO_CONNECT = 1 << 6, // It equals OWN_UUID, but has another remedy.
};

static const struct {
    unsigned effect, needs;
} rules[] = {
    {CREATES, NO_EXPORT},
    {USES_ACCOUNT, NO_OTHER_UUID},
    {CHANGE_SETS_NAME, UPDATE},
    {CHANGE_SETS_ATTRIBUTES, UPDATE},
    {CHANGE_SETS_EMAIL, UPDATE},
    {CHANGE_SETS_DISABLED, UPDATE},
    {CHANGE_SETS_EXPIRY, UPDATE},
    {RESTRICTS, UPDATE},
    {MARKS_GUEST, 0},
    {UNRESTRICTS, UPDATE | OWN_UUID},
    {CONNECTS, UPDATE | UUID_TO_CONNECT},
    {DESCRIBES_OWNER, PERSON},
    // It does not matter what else the line does, because the next run could add the groups or the role.
    {REPLACES_OWNER, OWN_UUID},
    {SHARES_ADDRESS, NOT_DECLARED},
};

// The first row with an unmet need explains the refusal.
static const struct {
    unsigned needs;
    enum line_refusal refusal;
    const char *why;
} refusals[] = {
    {NO_EXPORT, LINE_OTHER_ACCOUNT,
     "the line comes from an export, and its account no longer has this login\nremove the line, or export "
     "the users again\nto import it anyway, empty its cells uuid and has_password\nonly if the export is "
     "from another server, import without --update and --disable-missing"},
    {NO_OTHER_UUID, LINE_OTHER_ACCOUNT,
     "the account with this login has another UUID than the line\nfor another person, remove the line, or "
     "give it another login\nfor the same person, empty the line's UUID and try again\nif the users were "
     "first imported without "
     "the file's UUIDs, delete that column, or add --columns uuid="},
    {UUID_TO_CONNECT, LINE_SUBJECT,
     "the account exists, and a list connects it to the provider only with its UUID; add the "
     "provider_subject to a file from herald user export, and import that with --update"},
    {PERSON, LINE_UNCLEAR_OWNER, " for a bot"},
    {OWN_UUID, LINE_UNCLEAR_OWNER, ""},
    {NOT_DECLARED, LINE_ADDRESS_TAKEN,
     "give this user another address, mark it as unverified in the file, or first change the other user's "
     "address"},
};

bool line_is_same_address(struct str one, struct str other) {
    struct email first, second;
    return email_parse(one, &first, NULL) == 0 && email_parse(other, &second, NULL) == 0 &&
           strcmp(first.fold, second.fold) == 0;
}

bool line_is_other_address(struct str address, const struct line_account *account) {
    return address.len > 0 && !line_is_same_address(address, account->email);
}

bool line_is_other_name(struct str name, const struct line_account *account) {
    return name.len > 0 && !same_name(name, account->name);
}

bool line_is_other_part(struct str parts, enum user_attribute attribute, const struct line_account *account) {
    struct str listed = user_list_get(parts, attribute), stored = account->attributes[attribute];
    return user_attributes[attribute].part_of_name && listed.ptr != NULL && stored.len > 0 &&
           !same_name(listed, stored);
}

bool line_has_other_part(struct str parts, const struct line_account *account) {
    for (enum user_attribute each = 0; each < USER_ATTRIBUTE_COUNT; each++)
        if (line_is_other_part(parts, each, account)) return true;
    return false;
}

static unsigned flag_if(bool condition, unsigned flag) {
    return condition ? flag : 0;
}

// A bot's name describes no person. The messages of a bulk export follow the address, so even a first one counts there.
static bool replaces_owner(const struct line_plan *plan, const struct line_user *user,
                           const struct line_account *account) {
    return ((plan->renames || plan->replaces_part) && account->name.len > 0 && !account->bot) ||
           (plan->changes_address && (account->email.len > 0 || user->has_history));
}

static unsigned find_effects(const struct line_plan *plan, const struct line_user *user,
                             const struct line_account *account) {
    unsigned effects = flag_if(plan->shares_address, SHARES_ADDRESS);
    if (plan->action == LINE_CREATE) return effects | CREATES;
    bool revives =
        (plan->sets & CHANGE_SETS_DISABLED && account->disabled) || (plan->extends && account->expired);
    if (plan->sets_guest)
        effects |= account->guest ? UNRESTRICTS : account->disabled ? MARKS_GUEST : RESTRICTS;
    return effects | USES_ACCOUNT | plan->sets | flag_if(plan->sets_expiry, CHANGE_SETS_EXPIRY) |
           flag_if(plan->renames || plan->replaces_part || plan->changes_address, DESCRIBES_OWNER) |
           flag_if(replaces_owner(plan, user, account), REPLACES_OWNER) | flag_if(revives, REVIVES) |
           flag_if(plan->connects, CONNECTS);
}

static unsigned find_unmet(const struct line_user *user, const struct line_account *account,
                           const struct line_options *options) {
    bool exported = user->exported && (options->update || options->disable_missing);
    unsigned unmet = flag_if(!options->update, UPDATE) | flag_if(exported, NO_EXPORT) |
                     flag_if(user->declared_verified, NOT_DECLARED);
    if (account == NULL) return unmet;
    bool has_uuid = !uuid_is_nil(&user->uuid), is_own = has_uuid && uuid_equal(&user->uuid, &account->uuid);
    return unmet | flag_if(has_uuid && !is_own, NO_OTHER_UUID) |
           flag_if(!is_own, OWN_UUID | UUID_TO_CONNECT) | flag_if(account->bot && !user->bot, PERSON);
}

struct line_plan line_gate(const struct line_plan *plan, const struct line_user *user,
                           const struct line_account *account, const struct line_options *options) {
    if (plan->action == LINE_REFUSE || plan->action == LINE_SKIP) return *plan;
    if (plan->action == LINE_CREATE && memchr(user->login.ptr, ':', user->login.len) != NULL)
        return (struct line_plan){.action = LINE_REFUSE,
                                  .refusal = LINE_FORBIDDEN,
                                  .why =
                                      "a new login must not contain a colon; give this user another login"};
    unsigned unlisted = find_effects(plan, user, account), needs = 0;
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++) {
        if (unlisted & rules[i].effect) needs |= rules[i].needs;
        unlisted &= ~rules[i].effect;
    }
    unsigned unmet = needs & find_unmet(user, account, options);
    if (unlisted == 0 && unmet == 0) return *plan;
    for (size_t i = 0; i < sizeof refusals / sizeof *refusals; i++)
        if (unmet & refusals[i].needs)
            return (struct line_plan){.action = LINE_REFUSE,
                                      .refusal = refusals[i].refusal,
                                      .why = refusals[i].why,
                                      .renames = plan->renames,
                                      .replaces_part = plan->replaces_part,
                                      .changes_address = plan->changes_address};
    return (struct line_plan){.action = LINE_REFUSE,
                              .refusal = LINE_FORBIDDEN,
                              .why = "a list cannot make this change; use herald user modify"};
}
