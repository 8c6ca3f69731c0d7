// Judges the finished plan of a line. See line_gate.h.
#include "lists/line_gate.h"

#include "wire/change.h"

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
};

enum need {
    UPDATE = 1 << 0,
    NO_EXPORT = 1 << 1,    // In an update, the line does not come from an export.
    SAME_UUID = 1 << 2,    // In an update, an exported line has the account's UUID, or none.
    ACTIVE = 1 << 3,       // The account is neither disabled nor expired.
    SAME_NAME = 1 << 4,    // The plan replaces no full name, and adds none while it replaces the address.
    SAME_ADDRESS = 1 << 5, // The plan replaces no address, unless a full name identifies the user.
    CONSENT = 1 << 6,      // The line does not come from an export, or `enable_listed` is set.
    NOT_DECLARED = 1 << 7, // The file itself does not mark the address as verified.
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
    // If a leaver's account only got the new name now, the next import would find nothing suspicious in enabling it.
    {RENAMES, ACTIVE},
    {CHANGES_ADDRESS, SAME_NAME},
    {VERIFIES, SAME_NAME},
    {SHARES_ADDRESS, NOT_DECLARED},
    // An unchanged address does not excuse a new name, because many sites derive the address from the login.
    {JOINS, SAME_NAME | SAME_ADDRESS},
    {EXTENDS, SAME_NAME | SAME_ADDRESS},
    {ENABLES, SAME_NAME | SAME_ADDRESS | CONSENT},
};

// The first row with an unmet need explains the refusal.
static const struct {
    unsigned needs;
    enum line_refusal refusal;
    const char *why;
} refusals[] = {
    {NO_EXPORT | SAME_UUID, LINE_OLD_EXPORT,
     "this line comes from an export, and its account no longer has this login; remove the line, or export "
     "the users again; to import it anyway, empty its cells uuid and has_password; only if the export is "
     "from another server, import without --update and --disable-missing"},
    {ACTIVE, LINE_UNCLEAR_OWNER, "a new name for a disabled account could mean another person"},
    {SAME_NAME, LINE_UNCLEAR_OWNER,
     "a new name with another address, a new group or a later expiry date could mean another person"},
    {SAME_ADDRESS, LINE_UNCLEAR_OWNER,
     "without a full name to compare, another address with more access could mean another person"},
    {CONSENT, LINE_FORBIDDEN,
     "this line comes from an export, and the account has expired since; to let the user return, add "
     "--enable-listed"},
    {NOT_DECLARED, LINE_ADDRESS_TAKEN,
     "give this user another address, or mark it as unverified in the file"},
};

static unsigned flag_if(bool condition, unsigned flag) {
    return condition ? flag : 0;
}

static unsigned find_effects(const struct line_plan *plan, const struct list_record *record,
                             const struct line_account *account) {
    unsigned effects = flag_if(plan->shares_address, SHARES_ADDRESS);
    if (line_plan_creates(plan)) return effects | CREATES;
    // Until the server has disabled an expired account, a later date alone lets its user return.
    bool revives = plan->extends && account->expired && !account->disabled && !record->expired;
    return effects | USES_ACCOUNT | plan->sets | flag_if(plan->renames, RENAMES) |
           flag_if(plan->changes_address, CHANGES_ADDRESS) | flag_if(plan->verifies, VERIFIES) |
           flag_if(plan->joins, JOINS) | flag_if(plan->enables || revives, ENABLES) |
           flag_if(plan->sets_expiry, CHANGE_SETS_EXPIRY) | flag_if(plan->extends, EXTENDS);
}

static unsigned find_unmet(const struct line_plan *plan, const struct list_record *record,
                           const struct line_account *account, const struct line_options *options) {
    bool exported = record->exported && (options->update || options->disable_missing);
    unsigned unmet = flag_if(!options->update, UPDATE) | flag_if(exported, NO_EXPORT) |
                     flag_if(exported && plan->other_uuid, SAME_UUID) |
                     flag_if(exported && !options->enable_listed, CONSENT) |
                     flag_if(record->declared_verified, NOT_DECLARED);
    if (account == NULL) return unmet;
    bool has_names = options->name_checked || (record->name.len > 0 && account->name.len > 0);
    bool has_left = account->disabled || account->expired;
    // A leaver's first address counts too, because its holder could reset the password.
    bool replaces_address = plan->changes_address && (account->email.len > 0 || has_left);
    return unmet | flag_if(has_left, ACTIVE) |
           flag_if(plan->renames && (account->name.len > 0 || replaces_address), SAME_NAME) |
           flag_if(replaces_address && !has_names, SAME_ADDRESS);
}

struct line_plan line_gate(const struct line_plan *plan, const struct list_record *record,
                           const struct line_account *account, const struct line_options *options) {
    if (plan->action == LINE_REFUSE || plan->action == LINE_SKIP) return *plan;
    unsigned unlisted = find_effects(plan, record, account), needs = 0;
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++) {
        if (unlisted & rules[i].effect) needs |= rules[i].needs;
        unlisted &= ~rules[i].effect;
    }
    unsigned unmet = needs & find_unmet(plan, record, account, options);
    if (unlisted == 0 && unmet == 0) return *plan;
    for (size_t i = 0; i < sizeof refusals / sizeof *refusals; i++)
        if (unmet & refusals[i].needs)
            return (struct line_plan){
                .action = LINE_REFUSE, .refusal = refusals[i].refusal, .why = refusals[i].why};
    return (struct line_plan){.action = LINE_REFUSE,
                              .refusal = LINE_FORBIDDEN,
                              .why = "an import cannot make this change; use herald user modify"};
}
