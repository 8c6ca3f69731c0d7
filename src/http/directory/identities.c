// The routes that create, change and delete accounts. identity_read.c has those that read them.
#include "base/clock.h"
#include "base/expiry_date.h"
#include "base/glyph.h"
#include "base/hash_text.h"
#include "base/imported_hash.h"
#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/directory/edit.h"
#include "http/fields.h"
#include "http/handlers.h"
#include "http/mail/notices.h"
#include "http/signin/credentials.h"
#include "http/signup/signup_routes.h"
#include "store/directory/directory.h"
#include "upstream/options.h"

#include <string.h>

enum {
    FIELD_LOGIN,
    FIELD_NAME,
    FIELD_PASSWORD,
    FIELD_HASH,
    FIELD_EMAIL,
    FIELD_VERIFIED,
    FIELD_DISABLED,
    FIELD_ADMIN,
    FIELD_GUEST,
    FIELD_EXPIRES,
    FIELD_SUBJECT,
    FIELD_ATTRIBUTES, // the first of the user attributes
    FIELDS_OF_CHANGE = FIELD_ATTRIBUTES + USER_ATTRIBUTE_COUNT,
    FIELD_UUID = FIELDS_OF_CHANGE,
    FIELD_CREATED,
    FIELD_MODIFIED,
    FIELD_FROM,
    FIELD_BOT,
    FIELD_SIGNUP,
    FIELD_PROOF,
    FIELDS
};
enum { FIELD_REMOVE_SSH_KEYS = FIELDS_OF_CHANGE, FIELDS_OF_PATCH };

#define FIELD_OF_ATTRIBUTE(field, ...) [FIELD_ATTRIBUTES + USER_##field] = {.name = #field, .nullable = true},
#define FIELDS_OWN                                                                                           \
    USER_ATTRIBUTES(FIELD_OF_ATTRIBUTE)                                                                      \
    [FIELD_EMAIL] = {.name = "email", .nullable = true},                                                     \
    [FIELD_VERIFIED] = {.name = "email_verified", .is_bool = true},                                          \
    [FIELD_DISABLED] = {.name = "disabled", .is_bool = true},                                                \
    [FIELD_EXPIRES] = {.name = "expires_at", .nullable = true},                                              \
    [FIELD_SUBJECT] = {.name = "provider_subject", .nullable = true},                                        \
    [FIELD_GUEST] = {.name = "guest", .is_bool = true}, [FIELD_ADMIN] = {.name = "admin", .is_bool = true}

static bool take_login(struct call *call, const struct value *value, struct change *change) {
    struct err err;
    if (login_parse(value_text(value), &change->login, &err) != 0)
        return call_refuse(call, PROBLEM_FIELD, err.text, "login");
    if (!login_is_anonymous(&change->login)) return true;
    return call_refuse(call, PROBLEM_FIELD,
                       TRANSLATABLE("the login \"anonymous\" is reserved; choose another login"), "login");
}

// A line of text: what is shown beside the login.
static bool take_name(struct call *call, const struct value *value, struct change *change) {
    struct str name = value_text(value); // of null: empty
    bool fits = str_copy(glyph_unless_blank(name), change->name, sizeof change->name);
    for (size_t i = 0; i < name.len; i++) fits &= (unsigned char)name.ptr[i] >= 0x20 && name.ptr[i] != 0x7f;
    if (!fits)
        return call_refuse(
            call, PROBLEM_FIELD,
            TRANSLATABLE("the full name must be at most 256 bytes of UTF-8 without control characters"),
            "name");
    return true;
}

// A new account has no attribute to remove, so its empty values are left out.
static bool take_attributes(struct call *call, const struct field *fields, unsigned *sets) {
    struct edit *edit = call->edit;
    bool creates = edit->proposal.change.kind == CHANGE_CREATE;
    for (enum user_attribute each = 0; each < USER_ATTRIBUTE_COUNT; each++) {
        struct str value = glyph_unless_blank(user_value_trim(value_text(fields[each].value)));
        if (fields[each].value == NULL || (creates && value.len == 0)) continue;
        if (!user_value_is_valid(value))
            return call_refuse(call, PROBLEM_FIELD,
                               "the value must be at most 256 bytes of UTF-8 without control characters",
                               fields[each].name);
        if (!(creates && user_attributes[each].part_of_name) &&
            user_attributes[each].writer == USER_WRITER_ADMINS)
            edit->of_admins = fields[each].name;
        user_list_add(edit->attributes, each, value);
        edit->proposal.change.attributes = str_of(edit->attributes);
        *sets |= CHANGE_SETS_ATTRIBUTES;
    }
    return true;
}

// Of a password that others have hashed: whoever moves here brings it along.
static bool take_hash(struct call *call, const struct value *value) {
    struct change *change = &call->edit->proposal.change;
    struct err err;
    call->edit->of_admins = "password_hash";
    if (hash_text_read(value_text(value), &change->secret_key, change->secret_hash, &err) == 0 &&
        imported_hash_check_available(change->secret_hash, &err) == 0)
        return true;
    return call_refuse(call, err.code == ERR_MEMORY ? PROBLEM_BUSY : PROBLEM_FIELD, err.text,
                       "password_hash");
}

// What is told to themselves and to admins. Who is an admin, disabled, or whose e-mail that is, admins say.
static bool take_own(struct call *call, const struct field fields[FIELDS_OF_CHANGE], unsigned *sets) {
    struct edit *edit = call->edit;
    struct change *change = &edit->proposal.change;
    struct err err;
    if (fields[FIELD_EMAIL].value) {
        struct str text = value_text(fields[FIELD_EMAIL].value); // of null: empty
        *sets |= CHANGE_SETS_EMAIL;
        if (text.len > 0 && email_parse(text, &change->email, &err) != 0)
            return call_refuse(call, PROBLEM_FIELD, err.text, "email");
    }
    change->verified = value_is_true(fields[FIELD_VERIFIED].value);
    if (change->verified && !change->email.text[0])
        return call_refuse(call, PROBLEM_FIELD, "email_verified requires the email field in the same request",
                           "email_verified");
    change->disabled = value_is_true(fields[FIELD_DISABLED].value);
    change->is_admin = value_is_true(fields[FIELD_ADMIN].value);
    if (fields[FIELD_DISABLED].value) *sets |= CHANGE_SETS_DISABLED;
    if (fields[FIELD_ADMIN].value) *sets |= CHANGE_SETS_ADMIN;
    change->extension.guest = value_is_true(fields[FIELD_GUEST].value);
    // A new full user needs no flag.
    change->extension.sets_guest =
        change->kind == CHANGE_MODIFY ? fields[FIELD_GUEST].value != NULL : change->extension.guest;
    for (size_t i = FIELD_VERIFIED; i <= FIELD_GUEST; i++)
        if (fields[i].value) edit->of_admins = fields[i].name;
    return true;
}

// A new account has no date to remove, so null is left out.
static bool take_expiry(struct call *call, const struct field *field, unsigned sets) {
    struct change *change = &call->edit->proposal.change;
    int64_t *expires_ms = &change->extension.expires_ms;
    struct err err;
    if (field->value == NULL) return true;
    call->edit->of_admins = field->name;
    if (value_kind(field->value) != VALUE_NULL &&
        expiry_parse_date(value_text(field->value), expires_ms, &err) != 0)
        return call_refuse(call, PROBLEM_FIELD, err.text, field->name);
    change->extension.sets_expiry = change->kind == CHANGE_MODIFY || *expires_ms != 0;
    bool enables = change->kind == CHANGE_MODIFY && sets & CHANGE_SETS_DISABLED && !change->disabled;
    if (!enables || !expiry_has_passed(*expires_ms, clock_wall_ms())) return true;
    return call_refuse(
        call, PROBLEM_FIELD,
        "an account cannot be enabled with an expiry date in the past; choose a later date or none",
        field->name);
}

// No provider pads a subject, so whitespace around it comes from pasting.
static bool is_subject(struct str text) {
    return text.len > 0 && text.len <= CHANGE_SUBJECT_MAX && text_is_one_line(text) && text.ptr[0] != ' ' &&
           text.ptr[text.len - 1] != ' ';
}

// A new account has no connection to remove, so null is left out.
static bool take_subject(struct call *call, const struct field *field) {
    struct edit *edit = call->edit;
    const struct change *change = &edit->proposal.change;
    struct str subject = value_text(field->value);
    if (field->value == NULL) return true;
    edit->of_admins = field->name;
    edit->names_subject = change->kind == CHANGE_MODIFY;
    if (value_kind(field->value) == VALUE_NULL) return true;
    if (!is_subject(subject))
        return call_refuse(call, PROBLEM_FIELD,
                           "the subject must be 1 to 255 bytes without control characters or surrounding "
                           "spaces, or null for a local account",
                           field->name);
    if (upstream_options()->issuer[0] == '\0')
        return call_refuse(call, PROBLEM_PROVIDER_OFF, "leave the subject out, or set the option provider",
                           field->name);
    if (edit->hashes || change->secret_hash[0] != '\0')
        return call_refuse(call, PROBLEM_CONNECTION,
                           "a connected account has no password; give either a subject or a password",
                           field->name);
    if (buf_append_str(&edit->value, subject) != 0)
        return call_refuse(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
    if (change->kind == CHANGE_CREATE) edit_set_subject(edit);
    return true;
}

// "" is what a roll tells to those who may not see it.
static bool is_address(struct str text) {
    for (size_t i = 0; i < text.len; i++)
        if (text.ptr[i] <= ' ' || text.ptr[i] > '~') return false;
    return text.len <= CHANGE_ADDRESS_MAX;
}

// What an account that comes from another roll was there.
static bool take_past(struct call *call, const struct field fields[FIELDS]) {
    struct edit *edit = call->edit;
    struct change *change = &edit->proposal.change;
    const char *fault = NULL;
    size_t at = FIELD_UUID;
    change->created_ms = clock_wall_ms();
    for (; at <= FIELD_FROM && fault == NULL; at++) {
        struct str text = value_text(fields[at].value);
        if (fields[at].value == NULL) continue;
        edit->of_admins = fields[at].name;
        change->moved = true;
        if (at == FIELD_UUID && (!uuid_parse(text, &change->uuid) || uuid_is_nil(&change->uuid)))
            fault = "uuid must be a valid UUID that is not all zeros";
        if ((at == FIELD_CREATED && !clock_parse(text, &change->created_ms)) ||
            (at == FIELD_MODIFIED && !clock_parse(text, &change->modified_ms)))
            fault = "the time must have the format 2026-01-31T23:59:59.123Z";
        if (at == FIELD_FROM && !is_address(text))
            fault = "created_from must be at most 64 printable ASCII characters";
        if (at == FIELD_FROM && fault == NULL)
            str_copy(text, change->created_from, sizeof change->created_from);
    }
    if (fields[FIELD_MODIFIED].value == NULL) change->modified_ms = change->created_ms;
    if (fault != NULL) return call_refuse(call, PROBLEM_FIELD, fault, fields[at - 1].name);
    return true;
}

// Only `true` is accepted, because `false` could not keep the keys when an admin sets the password.
static bool take_key_removal(struct call *call, const struct field *field, unsigned sets) {
    if (field->value == NULL) return true;
    call->edit->proposal.change.signin.removes_ssh_keys = true;
    if (value_is_true(field->value) && sets & CHANGE_SETS_SECRET) return true;
    return call_refuse(call, PROBLEM_FIELD,
                       "remove_ssh_keys must be true and needs a new password; otherwise leave it out",
                       field->name);
}

static bool take_fields(struct call *call, struct field *fields, size_t count, unsigned *sets) {
    struct change *change = &call->edit->proposal.change;
    *sets = 0;
    if (!fields_read(call, fields, count)) return false;
    if (count == FIELDS && (fields[FIELD_SIGNUP].value != NULL || fields[FIELD_PROOF].value != NULL) &&
        !signup_begin_use(call, fields, count, fields[FIELD_SIGNUP].value, fields[FIELD_PROOF].value))
        return false;
    if (fields[FIELD_LOGIN].value != NULL) {
        *sets |= CHANGE_SETS_LOGIN;
        if (!take_login(call, fields[FIELD_LOGIN].value, change)) return false;
    }
    if (fields[FIELD_NAME].value != NULL) {
        *sets |= CHANGE_SETS_NAME;
        if (!take_name(call, fields[FIELD_NAME].value, change)) return false;
    }
    if (fields[FIELD_PASSWORD].value != NULL) {
        *sets |= CHANGE_SETS_SECRET;
        const struct value *value = fields[FIELD_PASSWORD].value;
        if (value_kind(value) != VALUE_NULL && !edit_password(call, value_text(value))) return false;
    }
    if (fields[FIELD_HASH].value != NULL) {
        if (*sets & CHANGE_SETS_SECRET)
            return call_refuse(call, PROBLEM_FIELD, "send either password or password_hash, not both",
                               "password_hash");
        *sets |= CHANGE_SETS_SECRET;
        if (!take_hash(call, fields[FIELD_HASH].value)) return false;
    }
    if (count == FIELDS_OF_PATCH && !take_key_removal(call, &fields[FIELD_REMOVE_SSH_KEYS], *sets))
        return false;
    if (!take_attributes(call, fields + FIELD_ATTRIBUTES, sets)) return false;
    if (!take_own(call, fields, sets) || (count == FIELDS && !take_past(call, fields))) return false;
    if (!take_expiry(call, &fields[FIELD_EXPIRES], *sets) || !take_subject(call, &fields[FIELD_SUBJECT]))
        return false;
    change->is_bot = count == FIELDS && value_is_true(fields[FIELD_BOT].value);
    if (change->is_bot) call->edit->of_admins = "bot";
    parser_forget(call->worker->parser); // the password is not kept in it
    return true;
}

bool identities_create(struct call *call) {
    struct field fields[FIELDS] = {[FIELD_LOGIN] = {.name = "login", .required = true},
                                   [FIELD_NAME] = {.name = "name", .nullable = true},
                                   [FIELD_PASSWORD] = {.name = "password", .nullable = true},
                                   [FIELD_HASH] = {.name = "password_hash"},
                                   FIELDS_OWN,
                                   [FIELD_UUID] = {.name = "uuid"},
                                   [FIELD_CREATED] = {.name = "created_at"},
                                   [FIELD_MODIFIED] = {.name = "modified_at"},
                                   [FIELD_FROM] = {.name = "created_from"},
                                   [FIELD_BOT] = {.name = "bot", .is_bool = true},
                                   [FIELD_SIGNUP] = {.name = "signup"},
                                   [FIELD_PROOF] = {.name = "proof"}};
    unsigned sets;
    if (!edit_new(call, CHANGE_CREATE) || !take_fields(call, fields, FIELDS, &sets)) return false;
    struct change *change = &call->edit->proposal.change;
    // An import passes step_may once, before its lines are read.
    if (call->route->steps == import_steps && !permit_cookie(call)) return false;
    if (fields[FIELD_FROM].value == NULL) {
        char from[ADDRESS_TEXT_SIZE];
        address_format_host(&call->conn->from, from);
        str_copy(str_of(from), change->created_from, sizeof change->created_from);
    }
    edit_fingerprint(call, call->edit->hashes | (change->secret_hash[0] ? 2u : 0));
    if (fields[FIELD_UUID].value == NULL) uuid_timed(&change->uuid, clock_wall_ms());
    return true;
}

bool identities_modify(struct call *call) {
    struct field fields[FIELDS_OF_PATCH] = {
        [FIELD_LOGIN] = {.name = "login"},
        [FIELD_NAME] = {.name = "name", .nullable = true},
        [FIELD_PASSWORD] = {.name = "password", .nullable = true},
        [FIELD_HASH] = {.name = "password_hash"},
        FIELDS_OWN,
        [FIELD_REMOVE_SSH_KEYS] = {.name = "remove_ssh_keys", .is_bool = true}};
    unsigned sets;
    if (!edit_new(call, CHANGE_MODIFY) || !take_fields(call, fields, FIELDS_OF_PATCH, &sets)) return false;
    struct change *change = &call->edit->proposal.change;
    change->sets = call->edit->sets = sets;
    if (call->edit->names_subject) edit_set_subject(call->edit);
    if (!change_modifies_account(change))
        return call_refuse(call, PROBLEM_FIELD,
                           "the body has no field to change; send a field such as login, name or password",
                           "login");
    change->uuid = call->target;
    call->edit->keeps_verified = sets & CHANGE_SETS_EMAIL && fields[FIELD_VERIFIED].value == NULL;
    if (!call_if_match(call, change) || !notices_read_header(call)) return false;
    edit_fingerprint(call, sets | (call->edit->hashes ? 8u : 0) | (change->secret_hash[0] ? 16u : 0));
    return true;
}

bool identities_delete(struct call *call) {
    if (!edit_new(call, CHANGE_DELETE)) return false;
    struct change *change = &call->edit->proposal.change;
    change->uuid = call->target;
    if (!call_if_match(call, change)) return false;
    edit_fingerprint(call, 0);
    return true;
}
