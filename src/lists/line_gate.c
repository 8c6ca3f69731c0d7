// Judges the finished plan for one account. See line_gate.h.
#include "lists/line_gate.h"

#include "lists/same_name.h"
#include "wire/change.h"

#include <string.h>

// The lower bits of a set of effects are the CHANGE_SETS_ flags.
enum effect {
    CREATES = 1 << 20,
    USES_ACCOUNT = 1 << 21,
    RENAMES = 1 << 22,
    CHANGES_ADDRESS = 1 << 23,
    VERIFIES = 1 << 24,
    SHARES_ADDRESS = 1 << 25,
    JOINS = 1 << 26,
    ENABLES = 1 << 27,
    EXTENDS = 1 << 28,
    PROMOTES = 1 << 29,
};

enum need {
    UPDATE = 1 << 0,
    NO_EXPORT = 1 << 1,    // In an update, the line does not come from an export.
    SAME_UUID = 1 << 2,    // In an update, an exported line has the account's UUID, or none.
    ACTIVE = 1 << 3,       // The account is neither disabled nor expired, and the plan does not disable it.
    SAME_NAME = 1 << 4,    // The plan replaces no full name, and adds none while it replaces the address.
    SAME_ADDRESS = 1 << 5, // The plan replaces no address, unless a full name identifies the user.
    CONSENT = 1 << 6,      // The line does not come from an export, or `enable_listed` is set.
    NOT_DECLARED = 1 << 7, // The file itself does not mark the address as verified.
    PERSON = 1 << 8,       // The account is not a bot, or the list knows that it is.
};

static const struct {
    unsigned effect, needs;
} rules[] = {
    {CREATES, NO_EXPORT},
    {USES_ACCOUNT, SAME_UUID},
    {CHANGE_SETS_NAME, UPDATE},
    {CHANGE_SETS_ATTRIBUTES, UPDATE},
    {CHANGE_SETS_EMAIL, UPDATE},
    {CHANGE_SETS_DISABLED, UPDATE},
    {CHANGE_SETS_EXPIRY, UPDATE},
    // If a leaver's account only got the new name now, the next run would find nothing suspicious in enabling it.
    {RENAMES, ACTIVE | PERSON},
    {CHANGES_ADDRESS, SAME_NAME | PERSON},
    {VERIFIES, SAME_NAME},
    {SHARES_ADDRESS, NOT_DECLARED},
    // An unchanged address does not excuse a new name, because many sites derive the address from the login.
    {JOINS, SAME_NAME | SAME_ADDRESS},
    {EXTENDS, SAME_NAME | SAME_ADDRESS},
    {PROMOTES, SAME_NAME | SAME_ADDRESS},
    {ENABLES, SAME_NAME | SAME_ADDRESS | CONSENT},
};

// The first row with an unmet need explains the refusal.
static const struct {
    unsigned needs;
    enum line_refusal refusal;
    const char *why;
} refusals[] = {
    {NO_EXPORT | SAME_UUID, LINE_OLD_EXPORT,
     "the line comes from an export, and its account no longer has this login\nremove the line, or export "
     "the users again\nto import it anyway, empty its cells uuid and has_password\nonly if the export is "
     "from another server, import without --update and --disable-missing"},
    {PERSON, LINE_UNCLEAR_OWNER, "for a bot"},
    {ACTIVE, LINE_UNCLEAR_OWNER, "for a disabled account"},
    {SAME_NAME, LINE_UNCLEAR_OWNER, "with another address or more access"},
    {SAME_ADDRESS, LINE_UNCLEAR_OWNER, "with more access and no full name"},
    {CONSENT, LINE_FORBIDDEN,
     "this line comes from an export, and the account has expired since; to let the user return, add "
     "--enable-listed"},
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

// Until the server has disabled an expired account, a later date alone lets its user return.
bool line_enables(const struct line_plan *plan, const struct line_user *user,
                  const struct line_account *account) {
    return plan->enables || (plan->extends && account->expired && !account->disabled && !user->expired);
}

static unsigned flag_if(bool condition, unsigned flag) {
    return condition ? flag : 0;
}

static unsigned find_effects(const struct line_plan *plan, const struct line_user *user,
                             const struct line_account *account) {
    unsigned effects = flag_if(plan->shares_address, SHARES_ADDRESS);
    if (line_plan_creates(plan)) return effects | CREATES;
    bool gains_history = plan->changes_address && user->has_history; // Like a group, it opens messages.
    return effects | USES_ACCOUNT | plan->sets | flag_if(plan->renames, RENAMES) |
           flag_if(plan->changes_address, CHANGES_ADDRESS) | flag_if(plan->verifies, VERIFIES) |
           flag_if(plan->joins || gains_history, JOINS) |
           flag_if(line_enables(plan, user, account), ENABLES) |
           flag_if(plan->sets_expiry, CHANGE_SETS_EXPIRY) | flag_if(plan->extends, EXTENDS) |
           flag_if(plan->promotes, PROMOTES);
}

static unsigned find_unmet(const struct line_plan *plan, const struct line_user *user,
                           const struct line_account *account, const struct line_options *options) {
    bool exported = user->exported && (options->update || options->disable_missing);
    unsigned unmet = flag_if(!options->update, UPDATE) | flag_if(exported, NO_EXPORT) |
                     flag_if(exported && plan->other_uuid, SAME_UUID) |
                     flag_if(exported && !options->enable_listed, CONSENT) |
                     flag_if(user->declared_verified, NOT_DECLARED);
    if (account == NULL) return unmet;
    bool has_names = options->name_checked || (user->name.len > 0 && account->name.len > 0);
    bool has_left = account->disabled || account->expired;
    // A leaver's first address counts too, because its holder could reset the password. So does an address with a history.
    bool replaces_address =
        plan->changes_address && (account->email.len > 0 || has_left || user->has_history);
    return unmet | flag_if(has_left || plan->sets & CHANGE_SETS_DISABLED, ACTIVE) |
           flag_if(account->bot && !user->bot, PERSON) |
           flag_if(plan->renames && (account->name.len > 0 || replaces_address), SAME_NAME) |
           flag_if(replaces_address && !has_names, SAME_ADDRESS);
}

struct line_plan line_gate(const struct line_plan *plan, const struct line_user *user,
                           const struct line_account *account, const struct line_options *options) {
    if (plan->action == LINE_REFUSE || plan->action == LINE_SKIP) return *plan;
    unsigned unlisted = find_effects(plan, user, account), needs = 0;
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++) {
        if (unlisted & rules[i].effect) needs |= rules[i].needs;
        unlisted &= ~rules[i].effect;
    }
    unsigned unmet = needs & find_unmet(plan, user, account, options);
    if (unlisted == 0 && unmet == 0) return *plan;
    for (size_t i = 0; i < sizeof refusals / sizeof *refusals; i++)
        if (unmet & refusals[i].needs)
            return (struct line_plan){
                .action = LINE_REFUSE, .refusal = refusals[i].refusal, .why = refusals[i].why};
    return (struct line_plan){.action = LINE_REFUSE,
                              .refusal = LINE_FORBIDDEN,
                              .why = "a list cannot make this change; use herald user modify"};
}
