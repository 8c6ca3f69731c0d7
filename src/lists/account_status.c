// Interprets the account status columns of an import file. See account_status.h.
#include "lists/account_status.h"

#include <string.h>
#include <strings.h>

#define DISABLED_BIT 2u          // in Active Directory's userAccountControl
#define CONTROL_MAX  0x10000000u // larger numbers are timestamps

static bool is_one_of(struct str text, const char *const *words, size_t count) {
    for (size_t i = 0; i < count; i++)
        if (strlen(words[i]) == text.len && strncasecmp(words[i], text.ptr, text.len) == 0) return true;
    return false;
}
#define IS_ONE_OF(text, words) is_one_of(text, words, sizeof(words) / sizeof *(words))

// Interprets a timestamp such as "2026-11-30 08:12" or "20261130081244Z" as true. A time in the year 1 or
// 1970 means "never" and is false.
static int time_truth(struct str text) {
    size_t digits = 0;
    while (digits < text.len && text.ptr[digits] >= '0' && text.ptr[digits] <= '9') digits++;
    // LDAP may omit the seconds, as in OpenLDAP's permanent lock "000001010000Z".
    if ((digits == 10 || digits == 12) && text.len == digits + 1 && text.ptr[digits] == 'Z') digits = 14;
    if (digits != 4 && digits != 14) return -1;
    if (digits == 4 ? text.len < 10 || text.ptr[4] != '-' : text.len > 15 && text.ptr[14] != '.') return -1;
    return strncmp(text.ptr, "1970", 4) != 0 && strncmp(text.ptr, "0001-", 5) != 0;
}

static int word_truth(struct str text) {
    // The words for true and false include the translations that localized spreadsheets write.
    static const char *const yes[] = {"1",    "true", "yes",  "y",    "t",         "on",         "x",
                                      "1.0",  "1,0",  "ja",   "oui",  "si",        "s\u00ed",    "sim",
                                      "tak",  "WAHR", "VRAI", "VERO", "VERDADERO", "VERDADEIRO", "WAAR",
                                      "SAND", "SANT", "SANN", "TOSI", "PRAWDA",    "ИСТИНА"};
    static const char *const no[] = {"0",      "false",        "no",         "n",      "f",        "off",
                                     "-",      "0.0",          "0,0",        "never",  "nein",     "non",
                                     "nej",    "nei",          "nee",        "nie",    "n\u00e3o", "null",
                                     "FALSCH", "FAUX",         "FALSO",      "ONWAAR", "FALSK",    "USANT",
                                     "FALSKT", "EP\u00c4TOSI", "FA\u0141SZ", "ЛОЖЬ"};
    if (text.len == 0 || IS_ONE_OF(text, no)) return 0;
    return IS_ONE_OF(text, yes) ? 1 : -1;
}

int account_status_truth(struct str text) {
    uint64_t number;
    int truth = word_truth(text);
    if (truth >= 0) return truth;
    if (text_parse_u64(text, &number)) return number > CONTROL_MAX || (number & DISABLED_BIT) != 0;
    return time_truth(text);
}

enum slack_role account_status_role(struct str text) {
    static const char *const guests[] = {"guest", "single-channel guest", "multi-channel guest"};
    static const char *const bots[] = {"bot"};
    return IS_ONE_OF(text, bots) ? SLACK_BOT : IS_ONE_OF(text, guests) ? SLACK_GUEST : SLACK_MEMBER;
}

int account_status_guest(struct str text) {
    static const char *const full[] = {"member"};
    if (account_status_role(text) == SLACK_GUEST) return 1;
    return IS_ONE_OF(text, full) ? 0 : word_truth(text);
}

// Parses an account status such as "active" or "suspended" into *standing. Returns -1 if the text is not
// recognized.
static int read_status(struct str text, bool loose, enum account_status *standing) {
    // These status values come from the exports of Google, GitLab, Okta, Canvas, Zammad and others.
    static const char *const free[] = {
        "active", "enabled", "ok", "normal", "current", "unlocked", "unblocked", "provisioned", "staged",
        "recovery", "password_expired", "aktiv", "actif", "activo",
        // For an active user, Slack exports the user's role as the status.
        "member", "full member", "admin", "owner", "primary owner", "workspace admin", "workspace owner",
        "workspace primary owner", "org admin", "org owner"};
    static const char *const disabled[] = {
        "suspended",   "blocked",     "inactive", "disabled",      "locked",       "locked_out",
        "deactivated", "banned",      "archived", "deprovisioned", "ldap_blocked", "blocked_pending_approval",
        "not active",  "gesperrt",    "inaktiv",  "suspendu",      "inactif",      "terminated",
        "expired",     "deaktiviert", "bloqué",   "désactivé",     "inactivo",     "bloqueado",
        "suspendido",  "desactivado"};
    static const char *const deleted[] = {"deleted",       "removed",   "gel\u00f6scht",
                                          "supprim\u00e9", "eliminado", "tobedeleted"};
    uint64_t code;
    // Each product has its own numeric status codes, so only 0 and 1 are understood.
    int truth = loose || (text_parse_u64(text, &code) && code > 1) ? -1 : account_status_truth(text);
    if (IS_ONE_OF(text, deleted))
        *standing = ACCOUNT_STATUS_DELETED;
    else if (IS_ONE_OF(text, disabled) || (text.len > 0 && truth == 0))
        *standing = ACCOUNT_STATUS_DISABLED;
    else if (text.len == 0 || loose || IS_ONE_OF(text, free) || truth == 1 ||
             account_status_role(text) != SLACK_MEMBER)
        *standing = ACCOUNT_STATUS_FREE;
    else
        return -1;
    return 0;
}

bool account_status_blocks(enum column column, struct str text) {
    enum account_status standing;
    if (column == COLUMN_STATUS)
        return read_status(text, true, &standing) == 0 && standing != ACCOUNT_STATUS_FREE;
    return column == COLUMN_DISABLED && account_status_truth(text) == 1;
}

// --- headings -----------------------------------------------------------------------------------------------

// Words that mark a column heading as an account status, separated by spaces. "inactive" must come before
// "active", which it contains.
static const struct {
    enum column column;
    const char *words;
} heading_words[] = {
    {COLUMN_DISABLED,
     "disabled suspended blocked lockedout locked banned archived deactivated inactive prohibited prohibit "
     "gesperrt deaktiviert inaktiv bloqué désactivé suspendu inactif bloqueado suspendido desactivado "
     "inactivo"},
    {COLUMN_DELETED, "deleted removed gelöscht supprimé eliminado"},
    {COLUMN_ENABLED, "enabled activated active aktiviert aktiv activé actif activo habilitado"},
    {COLUMN_STATUS, "status statut"},
};
#define SUBJECTS                                                                                             \
    "is user account login signin flag msds dspwp benutzer konto utilisateur compte usuario cuenta"
#define TIMES " at on date time since"

// Returns true if the text is a sequence of the given words.
static bool consists_of(struct str text, const char *words) {
    while (text.len > 0) {
        size_t len = text.len < 16 ? text.len : 16;
        while (len > 0 && !text_has(words, (struct str){text.ptr, len})) len--;
        if (len == 0) return false;
        text = (struct str){text.ptr + len, text.len - len};
    }
    return true;
}

// Finds the first status word, such as "banned", in a column heading. Sets *plain if the rest of the heading
// does not change that word's meaning, as in "isbanned".
static enum column find_word(const char *heading, bool *plain) {
    size_t heading_len = strlen(heading);
    for (size_t i = 0; i < sizeof heading_words / sizeof *heading_words; i++) {
        enum column column = heading_words[i].column;
        for (const char *word = heading_words[i].words; *word; word += strspn(word, " ")) {
            size_t len = strcspn(word, " ");
            const char *found = memmem(heading, heading_len, word, len);
            word += len;
            if (!found) continue;
            *plain = consists_of((struct str){heading, (size_t)(found - heading)}, SUBJECTS) &&
                     consists_of(str_of(found + len), column == COLUMN_ENABLED ? SUBJECTS : SUBJECTS TIMES);
            return column;
        }
    }
    return COLUMN_COUNT;
}

enum column account_status_column(const char *heading) {
    bool plain = false;
    enum column column = find_word(heading, &plain);
    // A heading that merely contains "status" is not taken as the account status. WordPress, for example,
    // exports "user_status" as 0 for every user.
    return plain && column != COLUMN_STATUS ? column : COLUMN_COUNT;
}

enum column account_status_suspect(const char *heading) {
    bool plain;
    enum column column = find_word(heading, &plain);
    if (column == COLUMN_DELETED) return COLUMN_DISABLED;
    if (column != COLUMN_COUNT) return column;
    if (strcmp(heading, "state") == 0) return COLUMN_STATUS;
    return strstr(heading, "expir") ? COLUMN_ENABLED : COLUMN_COUNT;
}

// --- rows ---------------------------------------------------------------------------------------------------

static int unclear(struct err *err, const char *column, const char *wanted) {
    return err_set(err, ERR_INVALID,
                   "the %s value is %s; correct it, or ignore the column with --columns %s=", column, wanted,
                   column);
}

int account_status_of(const struct str texts[COLUMN_COUNT], bool loose, enum account_status *standing,
                      struct err *err) {
    int disabled = account_status_truth(texts[COLUMN_DISABLED]),
        deleted = account_status_truth(texts[COLUMN_DELETED]);
    int enabled = texts[COLUMN_ENABLED].len > 0 ? account_status_truth(texts[COLUMN_ENABLED]) : 1;
    if (disabled < 0) return unclear(err, "disabled", "neither yes nor no");
    if (deleted < 0) return unclear(err, "deleted", "neither yes nor no");
    if (enabled < 0) return unclear(err, "enabled", "neither yes nor no");
    if (!loose && str_equal_text(texts[COLUMN_STATUS], ACCOUNT_STATUS_HIDDEN))
        return err_set(
            err, ERR_INVALID,
            "the status is unknown, so this user may be disabled; export the users as an admin, or "
            "add --columns status= to create all of them enabled");
    if (read_status(texts[COLUMN_STATUS], loose, standing))
        return unclear(err, "status", "not a known account status");
    if (deleted) *standing = ACCOUNT_STATUS_DELETED;
    if ((disabled || !enabled) && *standing == ACCOUNT_STATUS_FREE) *standing = ACCOUNT_STATUS_DISABLED;
    return 0;
}
