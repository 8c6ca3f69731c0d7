// Converts JSON objects and LDIF entries to user records. In this file, "members" are an object's fields.
#include "lists/record.h"

#include "base/base64.h"
#include "base/uuid.h"
#include "lists/cells.h"
#include "lists/row_doubts.h"
#include "lists/slack_roles.h"
#include "wire/change.h"

#include <string.h>

// The cost of a search for the columns, in the units of record_charge. Only a failed search counts, because a record of
// two bytes can cause it.
#define SEARCH_WORK          2048u
#define SEARCH_WORK_PER_BYTE 8u // for each byte of the field names

// --- fields -----------------------------------------------------------------------------------------------

int members_add(struct members *members, struct str name, const struct value *value, struct str text,
                struct err *err) {
    if (members->count == MEMBERS_MOST)
        return err_set(err, ERR_LIMIT, "the object has more than %u fields", MEMBERS_MOST);
    if (name.len > 0 && memchr(name.ptr, '\0', name.len)) // NUL separates the names in reader->names.
        return err_set(err, ERR_INVALID,
                       "a field name contains a NUL character; rename or remove that field");
    members->names[members->count] = name;
    members->values[members->count] = value;
    members->texts[members->count] = text;
    members->several[members->count++] = false;
    return 0;
}

// Slack has "real_name" both in the user and in the user's profile.
static bool is_repeated(const struct members *members, struct str name, const struct value *value) {
    for (size_t i = 0; i < members->count && value_kind(value) == VALUE_TEXT; i++)
        if (str_equal(members->names[i], name) &&
            str_equal(value_text(members->values[i]), value_text(value)))
            return true;
    return false;
}

// Collects the object's fields. Google, Okta and SCIM keep the name fields in a nested object.
static int read_members(const struct value *object, struct members *members, struct err *err) {
    struct value_walk walk = value_walk(object);
    const struct value *value;
    while ((value = value_next(&walk))) {
        bool inner = value_kind(value) == VALUE_OBJECT &&
                     (str_equal_text(walk.name, "name") || str_equal_text(walk.name, "profile"));
        if (is_repeated(members, walk.name, value)) continue;
        if (inner ? read_members(value, members, err)
                  : members_add(members, walk.name, value, (struct str){0}, err))
            return -1;
    }
    return 0;
}

// Only nested values, such as a Mattermost user's channels, may make a line longer than LIST_RECORD_MAX. The other fields
// go into the request, and the importer keeps many requests in memory.
static int check_size(const struct members *members, struct err *err) {
    size_t size = 0;
    for (size_t i = 0; i < members->count; i++)
        size += members->names[i].len + value_text(members->values[i]).len;
    if (size <= LIST_RECORD_MAX) return 0;
    return err_set(err, ERR_LIMIT,
                   "the user's fields are longer than %u bytes in total; shorten the longest field",
                   LIST_RECORD_MAX);
}

// Returns true if the value is a string that is neither a number nor a UUID.
static bool is_word(const struct value *value) {
    struct uuid uuid;
    uint64_t number;
    struct str text = value_text(value);
    return value_kind(value) == VALUE_TEXT && text.len > 0 && !text_parse_u64(text, &number) &&
           !uuid_parse(text, &uuid);
}

// In Authelia's file, the field "password" holds a hash.
static void choose_hash(struct columns_choice *choice) {
    if (choice->given[COLUMN_PASSWORD]) return;
    choice->given[COLUMN_PASSWORD] = true;
    if (choice->given[COLUMN_HASH]) return;
    choice->given[COLUMN_HASH] = true;
    choice->names[COLUMN_HASH] = STR("password");
    choice->optional |= 1u << COLUMN_HASH;
}

// Maps the fields to columns. lldap and Nextcloud keep the login in "id". Other products have a number there,
// so the e-mail address is preferred.
static int find_columns(struct list *reader, const struct members *members, struct err *err) {
    struct columns_choice choice = *reader->chosen;
    struct str names[MEMBERS_MOST];
    bool again = false;
    // A record may lack a chosen field only if another record has it. Otherwise its name may be misspelled.
    choice.optional = columns_sparse(&choice) & (reader->looks_ahead ? ~0u : reader->found_columns);
    if (reader->format == LIST_YAML) choose_hash(&choice);
    int status = columns_find(&choice, members->names, members->count, &reader->columns, err);
    if (!status || choice.given[COLUMN_LOGIN]) return status;
    for (size_t i = 0; i < members->count; i++) {
        names[i] = members->names[i];
        if (!str_equal_text(names[i], "id")) continue;
        again = true;
        choice.prefers_id = is_word(members->values[i]);
        if (!choice.prefers_id) names[i] = STR("");
    }
    return again ? columns_find(&choice, names, members->count, &reader->columns, err) : status;
}

// Reports the column mapping. Keycloak's "credentials" and Mattermost's "roles" are not columns, but they are not reported
// as unused.
static int tell_columns(struct list *reader, const struct members *members) {
    struct str names[MEMBERS_MOST];
    for (size_t i = 0; i < members->count; i++) {
        bool is_read =
            str_equal_text(members->names[i], "credentials") ||
            (i == reader->columns.role_names && slack_is_mattermost_role(value_text(members->values[i])));
        names[i] = is_read && !columns_is(&reader->columns, i) ? STR("") : members->names[i];
    }
    return columns_tell(&reader->columns, names, members->count, &reader->words);
}

int record_find_members(struct list *reader, const struct members *members, struct err *err) {
    struct buf names = {0};
    int status = 0;
    for (size_t i = 0; i < members->count && !status; i++)
        status = buf_append_str(&names, members->names[i]) || buf_append(&names, "", 1);
    if (status) err_set(err, ERR_MEMORY, "out of memory");
    bool known = reader->headed && names.len > 0 && str_equal(buf_str(&names), buf_str(&reader->names));
    if (!status && !known) {
        status = find_columns(reader, members, err);
        if (status)
            (void)record_charge(reader, SEARCH_WORK + SEARCH_WORK_PER_BYTE * names.len,
                                "too many records lack a usable login or another chosen field; remove them, "
                                "or choose the fields with --columns");
        for (enum column i = 0; i < COLUMN_COUNT; i++)
            if (reader->columns.at[i] != COLUMN_ABSENT) reader->found_columns |= 1u << i;
        if (!status && !reader->headed) status = tell_columns(reader, members);
        reader->headed |= !status;
        buf_free(&reader->names);
        if (!status) {
            reader->names = names;
            return 0;
        }
    }
    buf_free(&names);
    return status;
}

// --- field values -----------------------------------------------------------------------------------------

// Returns true for a line from `herald export`. No other supported product writes both "login" and "uuid".
static bool is_own(const struct members *members) {
    bool login = false, uuid = false;
    for (size_t i = 0; i < members->count; i++) {
        login |= str_equal_text(members->names[i], "login");
        uuid |= str_equal_text(members->names[i], "uuid");
    }
    return login && uuid;
}

// Reads groups in any of these forms: "staff", ["/staff", ...] or [{"name": "staff"}, ...].
static int take_groups(const struct members *members, size_t at, struct list_record *record) {
    const struct value *value = members->values[at];
    bool own = is_own(members);
    struct value_walk walk = value_walk(value);
    const struct value *group;
    if (value_kind(value) == VALUE_TEXT || value_kind(value) == VALUE_NUMBER)
        return record_add_groups(record, value_text(value));
    while (value_kind(value) == VALUE_ARRAY && (group = value_next(&walk))) {
        struct str name = value_text(group);
        if (value_kind(group) == VALUE_OBJECT) name = value_member_text(group, "name");
        if (value_kind(group) == VALUE_OBJECT && name.len == 0)
            name = value_member_text(group, "displayName");
        if (own ? record_add_own_group(record, name) : record_add_group(record, name)) return -1;
    }
    return 0;
}

// The API and the JSON exports describe a lapsed account with both "disabled" and "lapsed".
static bool is_lapsed(const struct members *members) {
    for (size_t i = 0; i < members->count; i++)
        if (str_equal_text(members->names[i], "lapsed")) return value_is_true(members->values[i]);
    return false;
}

static int take_member(enum column column, const struct members *members, size_t at, struct texts *texts,
                       struct err *err) {
    const struct value *value = members->values[at];
    enum value_kind kind = value ? value_kind(value) : VALUE_TEXT;
    struct str text = value ? value_text(value) : members->texts[at];
    if (kind == VALUE_NULL) return 0;
    if (column >= COLUMN_EMAIL && column < COLUMN_UUID && column != COLUMN_EXPIRES &&
        column != COLUMN_SUBJECT) {
        // These columns accept strings, numbers and booleans.
        if (kind == VALUE_BOOL) text = value_is_true(value) ? STR("1") : STR("0");
        if (column == COLUMN_DISABLED && texts->own && value_is_true(value) && is_lapsed(members))
            text = STR(LIST_LAPSED);
        if (kind == VALUE_ARRAY || kind == VALUE_OBJECT) {
            if (column == COLUMN_EMAIL) return 0;
            return err_set(err, ERR_INVALID, "the %s must be true or false", record_thing(column));
        }
    } else if (kind != VALUE_TEXT && texts->has_full_name &&
               (column == COLUMN_FIRST || column == COLUMN_LAST)) {
        texts->drops_attribute = true;
        return 0;
    } else if (kind != VALUE_TEXT && !(kind == VALUE_NUMBER && column == COLUMN_EXPIRES)) {
        return err_set(err, ERR_INVALID, "the %s must be a string", record_thing(column));
    } else if (members->several[at] && (column == COLUMN_LOGIN || column == COLUMN_PASSWORD)) {
        return err_set(err, ERR_INVALID, "the record has more than one %s; keep only one",
                       record_thing(column));
    }
    record_add(texts, column, text, true);
    return 0;
}

// --- Keycloak's hashes --------------------------------------------------------------------------------------

// Reads JSON that Keycloak nests in strings, which needs a second parser:
// {"type": "password", "secretData": "{\"value\": HASH, \"salt\": SALT}", "credentialData": "{\"algorithm\": ...}"}
static int add_inner(struct list *reader, struct str text, const char *const *names, size_t count,
                     struct buf *out) {
    struct err err;
    if (!reader->inner) reader->inner = parser_open(0, 8);
    const struct value *object = reader->inner ? value_read(reader->inner, text, &err) : NULL;
    int status = 0;
    for (size_t i = 0; i < count && !status; i++) {
        const struct value *value = value_member(object, names[i]);
        if (!value) value = value_member(value_member(object, "additionalParameters"), names[i]);
        struct value_walk walk = value_walk(value);
        if (value_kind(value) == VALUE_ARRAY) value = value_next(&walk);
        status = buf_append_str(out, value_text(value)) || buf_append(out, "", 1);
    }
    if (reader->inner) parser_forget(reader->inner);
    return status;
}

enum { VALUE, SALT, ALGORITHM, ROUNDS, TYPE, MEMORY, LANES, CREDENTIAL };

static int write_hash(const struct str of[CREDENTIAL], struct buf *out) {
    struct str salt = of[SALT], value = of[VALUE], algorithm = of[ALGORITHM];
    buf_truncate(out, 0);
    if (!str_equal_text(algorithm, "argon2"))
        return buf_printf(out, "$%.*s$%.*s$%.*s$%.*s", (int)algorithm.len, algorithm.ptr, (int)of[ROUNDS].len,
                          of[ROUNDS].ptr, (int)salt.len, salt.ptr, (int)value.len, value.ptr);
    while (salt.len > 0 && salt.ptr[salt.len - 1] == '=') salt.len--;
    while (value.len > 0 && value.ptr[value.len - 1] == '=') value.len--;
    return buf_printf(out, "$argon2%.*s$v=19$m=%.*s,t=%.*s,p=%.*s$%.*s$%.*s", (int)of[TYPE].len, of[TYPE].ptr,
                      (int)of[MEMORY].len, of[MEMORY].ptr, (int)of[ROUNDS].len, of[ROUNDS].ptr,
                      (int)of[LANES].len, of[LANES].ptr, (int)salt.len, salt.ptr, (int)value.len, value.ptr);
}

static int take_credential(struct list *reader, const struct value *credential, struct texts *texts) {
    static const char *const secret[] = {"value", "salt"};
    static const char *const about[] = {"algorithm", "hashIterations", "type", "memory", "parallelism"};
    struct str of[CREDENTIAL];
    struct buf pieces = {0};
    int status = add_inner(reader, value_member_text(credential, "secretData"), secret, 2, &pieces) ||
                 add_inner(reader, value_member_text(credential, "credentialData"), about, 5, &pieces);
    const char *at = pieces.data;
    for (size_t i = 0; i < CREDENTIAL && !status; i++) {
        of[i] = str_of(at);
        at += of[i].len + 1;
    }
    if (!status) status = write_hash(of, &reader->room);
    if (!status) record_add(texts, COLUMN_HASH, buf_str(&reader->room), true);
    buf_wipe(&pieces);
    return status;
}

static int take_credentials(struct list *reader, const struct members *members, struct texts *texts) {
    const struct value *credential, *password = NULL;
    for (size_t i = 0; i < members->count; i++) {
        struct value_walk walk = value_walk(members->values[i]);
        if (!members->values[i] || !str_equal_text(members->names[i], "credentials")) continue;
        while ((credential = value_next(&walk))) {
            struct str type = value_member_text(credential, "type");
            texts->drops_factor |= type.len > 0 && text_has("otp webauthn webauthn-passwordless", type);
            if (!password && str_equal_text(type, "password") &&
                value_member_text(credential, "secretData").len > 0)
                password = credential;
        }
    }
    return password && !reader->chosen->given[COLUMN_HASH] ? take_credential(reader, password, texts) : 0;
}

enum list_result record_take_members(struct list *reader, const struct members *members,
                                     struct list_record *record, struct err *err) {
    struct texts texts = {.own = is_own(members)};
    struct str cells[MEMBERS_MOST];
    struct column_places row;
    const struct column_places *columns = &row;
    if (record_find_members(reader, members, err)) return LIST_WRONG;
    for (size_t i = 0; i < members->count; i++) {
        const struct value *value = members->values[i];
        cells[i] = !value ? members->texts[i] : value_is_true(value) ? STR("1") : value_text(value);
        if (i == reader->columns.export.has_password && value_kind(value) == VALUE_BOOL) cells[i] = STR("1");
    }
    cells_choose(reader, cells, &row, &texts);
    row_doubts_check(reader, cells, &row, &texts);
    for (size_t i = 0; i < COLUMN_COUNT + columns->more_count; i++) {
        enum column column = i < COLUMN_COUNT ? (enum column)i : columns->more[i - COLUMN_COUNT].is;
        size_t at = i < COLUMN_COUNT ? columns->at[i] : columns->more[i - COLUMN_COUNT].at;
        if (at == COLUMN_ABSENT) continue;
        if (column == COLUMN_GROUPS) {
            if (members->values[at] && take_groups(members, at, record)) return record_no_memory(err);
        } else if (take_member(column, members, at, &texts, texts.invalid ? NULL : err)) {
            texts.invalid = true;
        }
    }
    if (take_credentials(reader, members, &texts)) return record_no_memory(err);
    return record_take(reader, &texts, record, err);
}

// --- JSON ---------------------------------------------------------------------------------------------------

// Reads a setting such as {"setting":"app/theme","value":"dark"}. A binary value has "base64" in place of
// "value".
static enum list_result take_setting(struct list *reader, const struct value *object,
                                     struct list_record *record, struct err *err) {
    struct str key = value_member_text(object, "setting"), text = value_member_text(object, "value");
    const struct value *coded = value_member(object, "base64");
    bool same;
    if (!setting_key_valid(key) ||
        (value_kind(value_member(object, "value")) == VALUE_TEXT) == (coded != NULL) ||
        (coded && base64_decode(value_text(coded), &record->body) != 0)) {
        err_set(err, ERR_INVALID, "a setting needs a key of 1 to 255 characters and a value or base64 field");
        return LIST_WRONG;
    }
    if (buf_append_str(&record->login, key) || buf_append_str(&record->body, text) ||
        buf_reserve(&record->body, 1) || // allocate a body even for an empty value
        buf_append_text(&record->name, " ") ||
        buf_append_str(&record->name, key)) // the space keeps the key distinct from any login
        return record_no_memory(err);
    int64_t before =
        seen_add(&reader->seen, buf_str(&record->name), buf_str(&record->body), reader->line, &same);
    if (before < 0) return record_no_memory(err);
    if (before == 0) return LIST_RECORD;
    err_set(err, ERR_EXISTS,
            same ? "duplicate of line %lld" : "same key as line %lld, which takes precedence",
            (long long)before);
    return same ? LIST_AGAIN : LIST_WRONG;
}

static enum list_result take_group_settings(struct str text, struct list_record *record, struct err *err) {
    record->setting = record->of_group = true;
    return buf_append_str(&record->body, text) ? record_no_memory(err) : LIST_RECORD;
}

// A bulk export wraps each item as {"type": T, T: ITEM}, as Mattermost does. The version may also have the field
// "info". Returns the item, or NULL.
static const struct value *wrapped_item(const struct value *object) {
    char type[32];
    bool has_info =
        str_equal_text(value_member_text(object, "type"), "version") && value_member(object, "info");
    if (value_count(object) != 2u + has_info ||
        !str_copy(value_member_text(object, "type"), type, sizeof type))
        return NULL;
    const struct value *item = value_member(object, type);
    return value_kind(item) == VALUE_OBJECT || strcmp(type, "version") == 0 ? item : NULL;
}

enum list_result record_take_object(struct list *reader, struct str text, struct list_record *record,
                                    struct err *err) {
    struct members members = {.count = 0};
    enum list_result result = LIST_WRONG;
    const struct value *object = value_read(reader->parser, text, err);
    const struct value *item = wrapped_item(object);
    bool other = item && !str_equal_text(value_member_text(object, "type"), "user");
    if (item) object = item;
    // Mattermost keeps the account of a user who was removed from every team active.
    const struct value *teams = value_member(item, "teams");
    record->lacks_team = teams != NULL && value_count(teams) == 0 && !reader->chosen->given[COLUMN_STATUS];
    record->setting =
        value_kind(value_member(object, "setting")) == VALUE_TEXT && !value_member(object, "login");
    if (!text_is_utf8(text))
        err_set(err, ERR_INVALID, "the line is not UTF-8; for a Windows file, try --encoding windows-1252");
    else if (value_member(object, "group_settings") && !value_member(object, "login"))
        result = take_group_settings(text, record, err);
    else if (other)
        result = LIST_SKIPPED;
    else if (record->setting)
        result = take_setting(reader, object, record, err);
    else if (object && value_kind(object) != VALUE_OBJECT)
        err_set(err, ERR_INVALID, "a line must be a JSON object");
    else if (object && read_members(object, &members, err) == 0 && check_size(&members, err) == 0)
        result = record_take_members(reader, &members, record, err);
    record->has_history = item != NULL;
    parser_forget(reader->parser);
    return result;
}
