// Recognizes the columns of an import file by their headings. See columns.h.
#include "lists/columns.h"

#include "lists/account_status.h"
#include "lists/heading_name.h"
#include "lists/row_doubts.h"
#include "lists/slack_roles.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// Herald 0.1.0b took logins only from the headings in FIRST_LOGINS, FIRST_IDS, "id" and EMAILS. These lists
// identify accounts that it imported, so they must not change.
#define FIRST_LOGINS "login, username, user_login, login name, login id, userPrincipalName, sAMAccountName"
#define FIRST_IDS    "uid, user id"
#define EMAILS       "email, email address, mail, user_email, primary email"

#define IDS               FIRST_IDS ", identifiant"
#define TRANSLATED_EMAILS "E-Mail-Adresse, courriel, adresse e-mail, correo electrónico, correo"

// The recognized headings for each column, with Herald's own first. If a file has several, the earlier heading wins.
// Moodle: username, firstname, lastname. Google: Email Address, First Name, Last Name. Microsoft:
// userPrincipalName, displayName, givenName, surname, passwordProfile. WordPress: user_login, display_name,
// user_pass. Canvas: login_id beside user_id, which is a number. Nextcloud: uid, displayname. Keycloak: username,
// firstName, lastName. lldap: id, displayName. LDAP: uid, cn, sn, userPassword. Active Directory: sAMAccountName.
// Firebase, Auth0: passwordHash. Devise: encrypted_password.
static const struct {
    const char *key, *names;
} known[COLUMN_COUNT] = {
    [COLUMN_LOGIN] = {"login", FIRST_LOGINS
                      ", preferred username, screen name, handle, Benutzername, Nutzername, "
                      "Anmeldename, Benutzerkennung, nom d'utilisateur, nombre de usuario, usuario"},
    [COLUMN_NAME] = {"name",
                     "name, full name, real name, display name, common name, cn, gecos, vollständiger Name, "
                     "Anzeigename, nom complet, nombre completo, nom, nombre"},
    [COLUMN_FIRST] = {"first_name", "first name, given name, forename, Vorname, prénom, prenom"},
    [COLUMN_LAST] = {"last_name",
                     "last name, surname, family name, sn, Nachname, Familienname, nom de famille, "
                     "apellidos, apellido"},
    [COLUMN_PASSWORD] = {"password",
                         "password, user_pass, user password, initial password, password profile, "
                         "Passwort, Kennwort, mot de passe, contraseña"},
    [COLUMN_HASH] = {"password_hash", "password hash, hashed password, encrypted password, crypt"},
    [COLUMN_EMAIL] = {"email", EMAILS ", official email, " TRANSLATED_EMAILS},
    [COLUMN_VERIFIED] = {"email_verified", "email verified"},
    [COLUMN_DISABLED] = {"disabled",
                         "disabled, suspended, blocked, locked, archived, deactivated, delete_at, "
                         "block sign in, block sign in (yes/no), nsAccountLock, pwdAccountLockedTime, "
                         "userAccountControl"},
    [COLUMN_ENABLED] = {"enabled", "enabled, active, account enabled"},
    [COLUMN_DELETED] = {"deleted", "deleted"},
    [COLUMN_STATUS] = {"status", "status, account status, statut, state, estado"},
    [COLUMN_GROUPS] = {"groups",
                       "groups, group, group names, groups_obj, cohort, class, memberOf, Gruppen, Gruppe, "
                       "Klasse, groupes, groupe, classe, grupos, grupo, clase"},
    [COLUMN_EXPIRES] = {"account_expires_at", "account_expires_at, accountExpires, shadowExpire"},
    [COLUMN_GUEST] = {"guest", "guest, is guest, guest user, guest account"},
    [COLUMN_SUBJECT] = {"provider_subject", "provider_subject"},
    [COLUMN_ADMIN] = {"admin", "admin"},
    [COLUMN_TITLE] = {"job_title", "job_title"},
    [COLUMN_BOT] = {"bot", "bot"},
    [COLUMN_UUID] = {"uuid", "uuid"},
    [COLUMN_CREATED] = {"created_at", "created_at"},
    [COLUMN_MODIFIED] = {"modified_at", "modified_at"},
    [COLUMN_FROM] = {"created_from", "created_from"},
};
// These columns hold plain passwords in handwritten files, and hashes in the products' own exports.
static const char mixed_passwords[] = "user_pass, user password";
// These columns are the login only if there is no better column. If a file has several of them, the user must
// choose.
static const char weak_logins[] = "id, " EMAILS ", " TRANSLATED_EMAILS;
// These columns hold the login in some products and an internal ID in others.
static const char id_logins[] = IDS;
// If the file also has a first-name or last-name column, these columns may hold the other part of the name.
static const char partial_names[] = "name, nom, nombre";
// These columns hold an account status in some products and a state or province in others.
static const char loose_statuses[] = "state, estado";
// Herald's exports can have these columns. An import cannot set them, and skips them without a remark.
static const char read_only[] =
    "last_active has_password second_factors lapsed lapses_at other_provider provider_issuer";

// --- names ----------------------------------------------------------------------------------------------

// A heading is matched in three forms: the whole text, the text in brackets, and the text before the
// brackets.
#define FORMS 3
static void forms_of(struct str text, struct heading_name forms[FORMS]) {
    const char *open = text.len > 0 ? memchr(text.ptr, '[', text.len) : NULL;
    size_t before = open ? (size_t)(open - text.ptr) : text.len;
    const char *close = open ? memchr(open, ']', text.len - before) : NULL;
    forms[0] = heading_fold(text);
    forms[1] = forms[2] = (struct heading_name){""};
    if (!close) return;
    forms[1] = heading_fold((struct str){open, (size_t)(close - open)});
    forms[2] = heading_fold((struct str){text.ptr, before});
}

// The column headings of a file, each with its normalized forms for matching.
struct headings {
    const struct str *texts;
    struct heading_name (*forms)[FORMS];
    size_t count;
};

// Returns true if the heading has `wanted` in brackets, like Microsoft's "Block sign in (Yes/No)
// [accountEnabled]" in any language.
static bool is_inside(const struct headings *all, size_t at, const char *wanted) {
    return strcmp(all->forms[at][1].text, wanted) == 0;
}

static bool has_form(const struct heading_name forms[FORMS], const char *wanted) {
    for (size_t i = 0; i < FORMS; i++)
        if (wanted[0] && strcmp(forms[i].text, wanted) == 0) return true;
    return false;
}

bool columns_is_named(struct str heading, struct str name) {
    struct heading_name forms[FORMS];
    forms_of(heading, forms);
    return has_form(forms, heading_fold(name).text);
}

// Takes the next name from a comma-separated list. Returns false at the end.
static bool next_name(const char **list, struct heading_name *name) {
    size_t len = strcspn(*list, ",");
    if (!**list) return false;
    *name = heading_fold((struct str){*list, len});
    *list += len + ((*list)[len] == ',');
    return true;
}

static bool is_listed(const struct headings *all, size_t at, const char *list) {
    struct heading_name name;
    while (at != COLUMN_ABSENT && next_name(&list, &name))
        if (has_form(all->forms[at], name.text)) return true;
    return false;
}

// --- matching columns -------------------------------------------------------------------------------------

// Finds the column with this heading and stores its index in *at, if there is one. Returns -1 and sets `err`
// if the heading appears twice.
static int find(const char *wanted, const struct headings *all, size_t *at, struct err *err) {
    for (size_t i = 0; i < all->count; i++) {
        if (!has_form(all->forms[i], wanted)) continue;
        if (*at != COLUMN_ABSENT)
            return err_set(err, ERR_INVALID,
                           "duplicate column \"%.*s\" at positions %zu and %zu; rename one of them",
                           (int)all->texts[i].len, all->texts[i].ptr, *at + 1, i + 1);
        *at = i;
    }
    return 0;
}

static int find_chosen(enum column column, const struct columns_choice *args, const struct headings *all,
                       size_t *at, struct err *err) {
    struct str chosen = args->names[column];
    struct heading_name wanted = heading_fold(chosen);
    if (chosen.len == 0) return 0;
    if (find(wanted.text, all, at, err)) return -1;
    if (*at != COLUMN_ABSENT || args->optional & 1u << column) return 0;
    return err_set(err, ERR_ABSENT, "there is no column \"%.*s\" to use as the %s; check --columns",
                   (int)chosen.len, chosen.ptr, known[column].key);
}

static int find_known(const char *list, const struct headings *all, size_t *at, struct err *err) {
    struct heading_name name;
    while (*at == COLUMN_ABSENT && next_name(&list, &name))
        if (find(name.text, all, at, err)) return -1;
    return 0;
}

// Returns the index of the file's column for the first matching heading in `list`. A heading that appears
// twice is not used.
static size_t find_one(const char *list, const struct headings *all) {
    size_t at = COLUMN_ABSENT;
    return find_known(list, all, &at, NULL) ? COLUMN_ABSENT : at;
}

static bool says_more(enum column column) {
    return (column >= COLUMN_DISABLED && column <= COLUMN_DELETED) || column == COLUMN_GROUPS;
}

// Returns true for a numbered heading such as "group1" or "Cohort 2".
static bool is_numbered(const char *heading, const char *name) {
    size_t len = strlen(name);
    return strncmp(heading, name, len) == 0 && !heading[len + strspn(heading + len, "0123456789")];
}

// Finds all columns of a kind that can repeat, such as groups, in file order.
static void find_all(enum column column, const struct columns_choice *args, const struct headings *all,
                     struct column_places *columns) {
    const char *list = known[column].names;
    struct heading_name names[32];
    size_t count = 0;
    while (count < sizeof names / sizeof *names && next_name(&list, &names[count])) count++;
    for (size_t i = 0; i < all->count; i++) {
        const struct heading_name *forms = all->forms[i];
        // As a status, any date in a chosen column such as "Disabled on" would disable the user at once.
        if (args->given[COLUMN_EXPIRES] && has_form(forms, heading_fold(args->names[COLUMN_EXPIRES]).text))
            continue;
        bool is =
            column != COLUMN_GROUPS && account_status_column(forms[forms[2].text[0] ? 2 : 0].text) == column;
        for (size_t k = 0; k < count && !is; k++)
            is = has_form(forms, names[k].text) ||
                 (column == COLUMN_GROUPS && is_numbered(forms[0].text, names[k].text));
        if (is && columns->at[column] == COLUMN_ABSENT) {
            columns->at[column] = i;
        } else if (is && columns->more_count < COLUMN_MORE) {
            columns->more[columns->more_count].is = column;
            columns->more[columns->more_count++].at = i;
        }
    }
}

static void add_candidate(struct column_places *columns, enum column column, size_t at,
                          enum candidate_kind kind) {
    if (at != COLUMN_ABSENT && columns->candidate_count < COLUMN_CANDIDATES)
        columns->candidates[columns->candidate_count++] = (struct column_candidate){column, at, kind};
}

static enum candidate_kind kind_of(const struct headings *all, enum column column, size_t at) {
    if (column == COLUMN_NAME && is_listed(all, at, partial_names)) return CANDIDATE_PARTIAL_NAME;
    if (is_listed(all, at, "accountExpires")) return CANDIDATE_TICKS;
    return is_listed(all, at, "shadowExpire") ? CANDIDATE_DAYS : CANDIDATE_PLAIN;
}

// Adds the file's columns whose headings are in `list` to the candidates for a field, in the order of `list`.
// Returns how many there are.
static size_t add_candidates(const char *list, const struct headings *all, enum column column,
                             struct column_places *columns) {
    size_t before = columns->candidate_count;
    struct heading_name name;
    while (next_name(&list, &name)) {
        size_t at = COLUMN_ABSENT;
        if (find(name.text, all, &at, NULL)) continue;
        add_candidate(columns, column, at, kind_of(all, column, at));
    }
    return columns->candidate_count - before;
}

// Lists the columns that could be the login in place of the ID column.
static void find_rivals(const struct columns_choice *args, const struct headings *all,
                        struct column_places *columns) {
    bool has_full_name =
        !args->given[COLUMN_NAME] && find_one("real name, full name, display name", all) != COLUMN_ABSENT;
    columns->bare_id = is_listed(all, columns->at[COLUMN_LOGIN], "id");
    for (size_t i = 0; i < all->count && columns->rival_count < COLUMN_RIVALS; i++)
        if (has_full_name && has_form(all->forms[i], "name")
                ? columns->bare_id
                : !columns_is(columns, i) && row_doubts_suggests_login(all->forms[i][0].text))
            columns->rivals[columns->rival_count++] = i;
}

// Fails with an error that names the chosen login column, its rivals and the column `other`.
static int refuse_logins(const struct columns_choice *args, const struct headings *all, size_t other,
                         struct column_places *columns, struct err *err) {
    struct str first = all->texts[columns->at[COLUMN_LOGIN]], last = all->texts[other];
    char rivals[100] = "";
    size_t len = 0;
    find_rivals(args, all, columns);
    for (size_t i = 0; i < columns->rival_count; i++) {
        struct str name = all->texts[columns->rivals[i]];
        if (columns->rivals[i] != other && text_is_utf8(name) &&
            len + name.len + sizeof " or \"\"" <= sizeof rivals)
            len +=
                (size_t)snprintf(rivals + len, sizeof rivals - len, " or \"%.*s\"", (int)name.len, name.ptr);
    }
    columns_doubt_login(columns);
    return err_set(
        err, ERR_INVALID,
        "either \"%.*s\"%s or \"%.*s\" could be the login column; choose one with --columns login=NAME",
        (int)first.len, first.ptr, rivals, (int)last.len, last.ptr);
}

static int find_weak_login(const struct columns_choice *args, const struct headings *all,
                           struct column_places *columns, struct err *err) {
    size_t *at = &columns->at[COLUMN_LOGIN];
    const char *list = weak_logins;
    struct heading_name name;
    while (next_name(&list, &name)) {
        size_t other = COLUMN_ABSENT;
        if (find(name.text, all, &other, err)) return -1;
        if (other == COLUMN_ABSENT || other == *at) continue;
        if (*at != COLUMN_ABSENT) return refuse_logins(args, all, other, columns, err);
        *at = other;
    }
    return 0;
}

// Returns true if this is a numeric Unix uid column, which is recognized by a group ID column in the same
// file.
static bool is_number(const struct headings *all, size_t at) {
    return is_listed(all, at, "uid") && find_one("gid", all) != COLUMN_ABSENT;
}

// Records the columns from which Herald 0.1.0b may have taken the login.
static void find_former_logins(const struct headings *all, struct column_places *columns) {
    size_t *former = columns->former_logins;
    former[0] = find_one(FIRST_LOGINS ", " FIRST_IDS, all);
    if (former[0] != COLUMN_ABSENT && !is_number(all, former[0])) return;
    former[0] = find_one("id", all);
    former[1] = find_one(EMAILS, all);
}

// Lists the columns that could supply the login. An ID or e-mail column is a candidate only if the file has
// no real login column.
static int find_logins(const struct columns_choice *args, const struct headings *all,
                       struct column_places *columns, struct err *err) {
    size_t *login = &columns->at[COLUMN_LOGIN];
    find_former_logins(all, columns);
    if (add_candidates(known[COLUMN_LOGIN].names, all, COLUMN_LOGIN, columns) > 0) return 0;
    if (find_known(id_logins, all, login, err)) return -1;
    if (is_number(all, *login)) *login = COLUMN_ABSENT;
    if (*login == COLUMN_ABSENT && args->prefers_id) *login = find_one("id", all);
    if (*login == COLUMN_ABSENT && find_weak_login(args, all, columns, err)) return -1;
    if (!is_listed(all, *login, id_logins) && !is_listed(all, *login, "id")) return 0;
    add_candidate(columns, COLUMN_LOGIN, *login, CANDIDATE_ID);
    find_rivals(args, all, columns);
    // If the file also has a full-name column, "name" is the username, as in Slack exports.
    if (find_one("real name, full name", all) != COLUMN_ABSENT && !args->given[COLUMN_NAME])
        add_candidate(columns, COLUMN_LOGIN, find_one("name", all), CANDIDATE_REPLACES_ID);
    add_candidate(columns, COLUMN_LOGIN, find_one(known[COLUMN_EMAIL].names, all), CANDIDATE_REPLACES_ID);
    return 0;
}

// A column that --columns names as the hash column is never the password column, and the reverse is also true.
static void settle_hashes(const struct columns_choice *args, const struct headings *all,
                          struct column_places *columns) {
    size_t *password = &columns->at[COLUMN_PASSWORD];
    if (*password == columns->at[COLUMN_HASH] && !args->given[COLUMN_PASSWORD]) *password = COLUMN_ABSENT;
    if (*password == columns->at[COLUMN_HASH] && !args->given[COLUMN_HASH])
        columns->at[COLUMN_HASH] = COLUMN_ABSENT;
    columns->mixed =
        (!args->given[COLUMN_PASSWORD] || args->clear) && is_listed(all, *password, mixed_passwords);
    columns->secrets[0] =
        args->given[COLUMN_PASSWORD] ? find_one(known[COLUMN_PASSWORD].names, all) : *password;
    columns->secrets[1] =
        args->given[COLUMN_HASH] ? find_one(known[COLUMN_HASH].names, all) : columns->at[COLUMN_HASH];
}

// Finds the uuid, created_at, modified_at and created_from columns. Other products use these headings with
// other formats, so the last three count only if all four are present. A UUID always tells namesakes apart.
static void find_past(const struct columns_choice *args, const struct headings *all,
                      struct column_places *columns) {
    bool ours = args->moves;
    for (enum column i = COLUMN_UUID; i < COLUMN_COUNT; i++)
        if (!args->given[i])
            ours &= find_known(known[i].names, all, &columns->at[i], NULL) == 0 &&
                    columns->at[i] != COLUMN_ABSENT;
    for (enum column i = COLUMN_UUID; i < COLUMN_COUNT && !ours; i++)
        if (!args->given[i]) columns->at[i] = COLUMN_ABSENT;
    for (enum column i = COLUMN_ADMIN; i <= COLUMN_BOT && ours; i++)
        if (!args->given[i]) (void)find_known(known[i].names, all, &columns->at[i], NULL);
    columns->export.has_password = find_one("has_password", all);
    columns->issuer = find_one("provider_issuer", all);
    columns->export.uuid = find_one("uuid", all);
    columns->export.created = find_one("created_at", all);
    columns->lone_uuid = args->moves && !ours && !args->given[COLUMN_UUID];
    if (columns->lone_uuid) columns->at[COLUMN_UUID] = columns->export.uuid;
    bool settled = ours || args->given[COLUMN_UUID];
    columns->entry_uuid = settled ? COLUMN_ABSENT : find_one("entryUUID", all);
    columns->sub = settled ? COLUMN_ABSENT : find_one("sub", all);
    columns->keycloak.totp = find_one("totp", all);
    bool of_keycloak =
        columns->keycloak.totp != COLUMN_ABSENT || find_one("createdTimestamp", all) != COLUMN_ABSENT;
    columns->keycloak.id = settled || !of_keycloak ? COLUMN_ABSENT : find_one("id", all);
}

// Resolves ambiguous status columns. In Microsoft's "Block sign in" column, "yes" means blocked, although the
// heading also says "accountEnabled".
static void settle_standing(const struct columns_choice *args, const struct headings *all,
                            struct column_places *columns) {
    size_t *enabled = &columns->at[COLUMN_ENABLED], *disabled = &columns->at[COLUMN_DISABLED];
    size_t status = columns->at[COLUMN_STATUS];
    columns->loose = !args->given[COLUMN_STATUS] && is_listed(all, status, loose_statuses);
    if (columns->loose && is_inside(all, status, "state")) // "State or province [state]"
        columns->at[COLUMN_STATUS] = COLUMN_ABSENT;
    if (*enabled == COLUMN_ABSENT || args->given[COLUMN_ENABLED]) return;
    if (*disabled == COLUMN_ABSENT && is_inside(all, *enabled, "accountenabled")) *disabled = *enabled;
    if (*enabled == *disabled) *enabled = COLUMN_ABSENT;
}

// Lists the unused columns whose heading suggests an account status, unless the admin has chosen that kind of
// status column with --columns.
static void find_suspects(const struct columns_choice *args, const struct headings *all,
                          struct column_places *columns) {
    for (size_t i = 0; i < all->count && columns->suspect_count < COLUMN_MORE; i++) {
        if (text_has(read_only, all->texts[i])) continue;
        enum column is =
            columns_is(columns, i) ? COLUMN_COUNT : account_status_suspect(all->forms[i][0].text);
        if (is != COLUMN_COUNT && !args->given[is])
            columns->suspects[columns->suspect_count++] = (struct column_candidate){.is = is, .at = i};
    }
}

static void find_roles(const struct columns_choice *args, const struct headings *all,
                       struct column_places *columns) {
    columns->slack_id = find_one("user id, id", all);
    columns->role_names = columns_ignores(args, COLUMN_GUEST) ? COLUMN_ABSENT : find_one("roles", all);
    columns->user_type = columns_ignores(args, COLUMN_GUEST) ? COLUMN_ABSENT : find_one("user type", all);
    columns->role_status = find_one("status", all);
    columns->keycloak.client = find_one("serviceAccountClientId", all);
    for (size_t i = 0; i < all->count && columns->role_count < COLUMN_ROLES; i++) {
        enum slack_role role = slack_role_of_heading(all->forms[i][0].text);
        if (role == SLACK_MEMBER || columns_is(columns, i) || columns_ignores(args, slack_role_column(role)))
            continue;
        columns->roles[columns->role_count].is = role;
        columns->roles[columns->role_count++].at = i;
    }
}

static int find_columns(const struct columns_choice *args, const struct headings *all,
                        struct column_places *columns, struct err *err) {
    for (enum column i = 0; i < COLUMN_COUNT; i++) {
        size_t *at = &columns->at[i];
        if (!args->given[i] && says_more(i))
            find_all(i, args, all, columns);
        else if (!args->given[i] && (i == COLUMN_EMAIL || i == COLUMN_VERIFIED))
            *at = find_one(known[i].names, all);
        else if (args->given[i] ? find_chosen(i, args, all, at, err)
                                : i < COLUMN_ADMIN && find_known(known[i].names, all, at, err))
            return -1;
    }
    settle_standing(args, all, columns);
    find_past(args, all, columns);
    if (!args->given[COLUMN_LOGIN] && find_logins(args, all, columns, err)) return -1;
    bool parts = args->given[COLUMN_FIRST] || args->given[COLUMN_LAST];
    if (parts && !args->given[COLUMN_NAME]) columns->at[COLUMN_NAME] = COLUMN_ABSENT;
    for (enum column i = COLUMN_FIRST; i <= COLUMN_LAST; i++)
        if (!args->given[i] && columns->at[i] == columns->at[COLUMN_NAME]) columns->at[i] = COLUMN_ABSENT;
    for (enum column i = COLUMN_LOGIN; i <= COLUMN_EMAIL && !args->given[COLUMN_GUEST]; i++)
        if (columns->at[i] == columns->at[COLUMN_GUEST]) columns->at[COLUMN_GUEST] = COLUMN_ABSENT;
    for (enum column i = COLUMN_NAME; i <= COLUMN_EMAIL; i++)
        if ((i <= COLUMN_LAST || i == COLUMN_EMAIL) && !args->given[i] && columns->at[i] != COLUMN_ABSENT)
            (void)add_candidates(known[i].names, all, i, columns);
    size_t expires = columns->at[COLUMN_EXPIRES];
    if (args->given[COLUMN_EXPIRES])
        add_candidate(columns, COLUMN_EXPIRES, expires, kind_of(all, COLUMN_EXPIRES, expires));
    else
        (void)add_candidates(known[COLUMN_EXPIRES].names, all, COLUMN_EXPIRES, columns);
    settle_hashes(args, all, columns);
    find_roles(args, all, columns);
    find_suspects(args, all, columns);
    return columns->at[COLUMN_LOGIN] != COLUMN_ABSENT
               ? 0
               : err_set(err, ERR_ABSENT, "no login column found; choose one with --columns login=NAME");
}

int columns_find(const struct columns_choice *args, const struct str *names, size_t count,
                 struct column_places *columns, struct err *err) {
    struct headings all = {.texts = names, .forms = calloc(count + 1, sizeof *all.forms), .count = count};
    *columns =
        (struct column_places){.former_logins = {COLUMN_ABSENT, COLUMN_ABSENT}, .user_type = COLUMN_ABSENT};
    for (enum column i = 0; i < COLUMN_COUNT; i++) columns->at[i] = COLUMN_ABSENT;
    if (!all.forms) return err_set(err, ERR_MEMORY, "out of memory");
    for (size_t i = 0; i < count; i++) forms_of(names[i], all.forms[i]);
    int status = find_columns(args, &all, columns, err);
    free(all.forms);
    return status;
}

void columns_doubt_login(struct column_places *columns) {
    columns->at[COLUMN_LOGIN] = COLUMN_ABSENT;
    columns->ambiguous = true;
}

const char *columns_key(enum column column) {
    return known[column].key;
}

unsigned columns_known(const struct column_places *columns) {
    unsigned count = 0;
    for (size_t i = 0; i < COLUMN_COUNT; i++) count += columns->at[i] != COLUMN_ABSENT;
    return count;
}

// --- reporting --------------------------------------------------------------------------------------------

#define TOLD_MOST 12 // maximum number of columns named in a message

static int tell_found(const struct column_places *columns, const struct str *names, struct buf *out) {
    for (size_t i = 0; i < COLUMN_COUNT; i++) {
        size_t at = columns->at[i];
        if (at == COLUMN_ABSENT || columns_is_named(names[at], str_of(known[i].key))) continue;
        if (buf_printf(out, "%s%s is \"%.*s\"", out->len > 0 ? ", " : "", known[i].key, (int)names[at].len,
                       names[at].ptr))
            return -1;
    }
    return 0;
}

const char *columns_is(const struct column_places *columns, size_t at) {
    for (size_t i = 0; i < COLUMN_COUNT; i++)
        if (columns->at[i] == at) return known[i].key;
    for (size_t i = 0; i < columns->more_count; i++)
        if (columns->more[i].at == at) return known[columns->more[i].is].key;
    for (size_t i = 0; i < columns->candidate_count; i++)
        if (columns->candidates[i].at == at && columns->candidates[i].is != COLUMN_LOGIN)
            return known[columns->candidates[i].is].key;
    for (size_t i = 0; i < columns->role_count; i++)
        if (columns->roles[i].at == at) return known[slack_role_column(columns->roles[i].is)].key;
    return at == columns->user_type ? known[COLUMN_GUEST].key : NULL;
}

int columns_tell(const struct column_places *columns, const struct str *names, size_t count,
                 struct buf *out) {
    struct buf found = {0}, unused = {0};
    size_t told = 0;
    bool has_dates = false, may_have_dates = false;
    int status = tell_found(columns, names, &found);
    for (size_t i = 0; i < count && !status; i++) {
        has_dates |= columns->at[COLUMN_EXPIRES] == i;
        if (columns_is(columns, i) || text_has(read_only, names[i]) || heading_fold(names[i]).text[0] == '\0')
            continue;
        may_have_dates |=
            strstr(heading_fold(names[i]).text, "expir") || strstr(heading_fold(names[i]).text, "ablauf");
        if (told++ < TOLD_MOST)
            status = buf_printf(&unused, "%s\"%.*s\"", told > 1 ? ", " : "", (int)names[i].len, names[i].ptr);
    }
    if (!status && told > TOLD_MOST) status = buf_printf(&unused, " and %zu more", told - TOLD_MOST);
    if (!status) status = buf_append_str(out, buf_str(&found));
    if (!status && unused.len > 0)
        status = buf_printf(out, "%snot used: %.*s", found.len > 0 ? "; " : "", (int)unused.len, unused.data);
    if (!status && may_have_dates && !has_dates)
        status = buf_append_text(out, "; to import expiry dates, add --columns account_expires_at=NAME");
    for (size_t i = 0; i < columns->suspect_count && !status; i++) {
        struct str name = names[columns->suspects[i].at];
        status = buf_printf(out, "%s\"%.*s\"",
                            i > 0 ? ", " : "; check these unused columns, which look like a status: ",
                            (int)name.len, name.ptr);
    }
    buf_free(&found);
    buf_free(&unused);
    return status ? -1 : 0;
}

#define HELP_WIDTH 100

static void help_row(struct buf *out, const char *key, const char *names) {
    size_t start = out->len, len;
    buf_printf(out, "  %-18s", key);
    for (const char *name = names; *name; name += len + strspn(name + len, " ")) {
        len = strcspn(name, ",");
        len += name[len] == ',';
        if (out->len - start + 1 + len > HELP_WIDTH) {
            start = out->len + 1;
            buf_printf(out, "\n%20s", "");
        }
        buf_printf(out, " %.*s", (int)len, name);
    }
    buf_append_text(out, "\n");
}

void columns_help(struct buf *out) {
    for (size_t i = 0; i < COLUMN_COUNT; i++) help_row(out, known[i].key, known[i].names);
    help_row(out, "(if no login)", IDS ", id, " EMAILS ", " TRANSLATED_EMAILS);
}
