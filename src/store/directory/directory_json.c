// Writes accounts and change events as JSON. See directory_json.h.
#include "store/directory/directory_json.h"

#include "base/clock.h"
#include "base/hash_text.h"
#include "store/directory/last_active.h"
#include "wire/value.h"

#include <assert.h>
#include <inttypes.h>

static int put_time(struct buf *out, const char *name, const char *text) {
    return buf_append_text(out, ",\"") | buf_append_text(out, name) | buf_append_text(out, "\":\"") |
           buf_append_text(out, text) | buf_append_text(out, "\"");
}

int time_write(struct buf *out, const char *name, int64_t wall_ms) {
    char text[CLOCK_RFC3339_SIZE];
    clock_rfc3339(wall_ms, text);
    return put_time(out, name, text);
}

static int put_credential(struct buf *out, const struct credential *credential) {
    struct buf text = {0};
    if (!credential->hash[0]) return buf_append_text(out, ",\"password_hash\":null");
    int rc = hash_text_write(&credential->key, credential->hash, &text);
    rc |= buf_append_text(out, ",\"password_hash\":") | value_write_text(out, buf_str(&text));
    buf_wipe(&text);
    return rc;
}

static int put_own(struct buf *out, const struct account *account) {
    int rc = account->email[0]
                 ? buf_append_text(out, ",\"email\":") | value_write_text(out, str_of(account->email))
                 : 0;
    if (account->verified) rc |= buf_append_text(out, ",\"email_verified\":true");
    if (account->disabled) rc |= buf_append_text(out, ",\"disabled\":true");
    if (account->lapsed) rc |= buf_append_text(out, ",\"lapsed\":true");
    if (account->expires_ms != 0) rc |= time_write(out, "expires_at", account->expires_ms);
    return account->admin ? rc | buf_append_text(out, ",\"admin\":true") : rc;
}

static int put_activity(struct buf *out, const struct last_active *last, int factors) {
    char day[DAY_TEXT_SIZE];
    day_format(last->is_known ? last->day : last->start_day, day);
    int rc =
        last->is_known ? put_time(out, "last_active", day) : buf_append_text(out, ",\"last_active\":null");
    if (!last->is_known && last->is_older) rc |= put_time(out, "not_active_since", day);
    rc |= buf_append_text(out, ",\"second_factors\":[");
    if (factors & FACTOR_TOTP)
        rc |= buf_append_text(out, factors & FACTOR_PASSKEY ? "\"totp\"," : "\"totp\"");
    if (factors & FACTOR_PASSKEY) rc |= buf_append_text(out, "\"passkey\"");
    return rc | buf_append_text(out, "]");
}

int identity_write(struct buf *out, const struct account *account, const struct identity_more *more) {
    char uuid[UUID_TEXT_SIZE], time[CLOCK_RFC3339_SIZE];
    uuid_format(&account->uuid, uuid);
    int rc = buf_append_text(out, "{\"uuid\":\"") | buf_append_text(out, uuid);
    rc |= buf_append_text(out, "\",\"login\":");
    rc |= value_write_text(out, str_of(account->login)) | buf_append_text(out, ",\"name\":");
    rc |=
        value_write_text(out, str_of(account->name)) | user_list_write_json(out, str_of(account->attributes));
    clock_rfc3339(account->created_ms, time);
    rc |= put_time(out, "created_at", time);
    // Most accounts were never modified, so the formatted creation time is reused as the modification time.
    if (account->modified_ms != account->created_ms) clock_rfc3339(account->modified_ms, time);
    rc |= put_time(out, "modified_at", time);
    rc |= buf_append_text(out, ",\"created_from\":") |
          value_write_text(out, str_of(more->own ? account->created_from : ""));
    if (account->avatar != 0)
        rc |= buf_append_text(out, ",\"avatar\":") | buf_append_u64(out, account->avatar);
    if (account->bot) rc |= buf_append_text(out, ",\"bot\":true");
    if (account->guest) rc |= buf_append_text(out, ",\"guest\":true");
    if (more->own) rc |= put_own(out, account);
    if (more->subject != NULL)
        rc |= buf_append_text(out, ",\"provider_subject\":") | value_write_text(out, str_of(more->subject)) |
              buf_append_text(out, ",\"provider_issuer\":") | value_write_text(out, str_of(more->issuer)) |
              time_write(out, "lapses_at", more->lapses_ms);
    if (more->is_other_issuer)
        rc |= buf_append_text(out, ",\"other_provider\":") | value_write_text(out, str_of(more->issuer));
    if (more->groups.len > 0) rc |= buf_append_text(out, ",\"groups\":") | buf_append_str(out, more->groups);
    if (more->has_password)
        rc |= buf_printf(out, ",\"has_password\":%s", account->has_secret ? "true" : "false");
    if (more->last_active) rc |= put_activity(out, more->last_active, more->factors);
    if (more->credential) rc |= put_credential(out, more->credential);
    return rc | buf_append_text(out, "}");
}

// --- events of the change feed ------------------------------------------------------------------------------

#define ATTRIBUTE_FIELD(field, ...) {#field, 1u << (CHANGE_SETS_ATTRIBUTE_SHIFT + USER_##field), true},

static int write_account(struct buf *out, const struct logged *logged, bool own) {
    char uuid[UUID_TEXT_SIZE];
    uuid_format(&logged->uuid, uuid);
    int rc = buf_printf(out, ",\"uuid\":\"%s\",\"login\":", uuid) | value_write_text(out, logged->login);
    if (logged->kind != CHANGE_DELETE)
        rc |= buf_append_text(out, ",\"name\":") | value_write_text(out, logged->name);
    if (logged->kind != CHANGE_MODIFY) return rc;
    static const struct {
        const char *name;
        unsigned bit;
        bool public; // Otherwise only the account itself and admins see it.
    } fields[] = {{"login", CHANGE_SETS_LOGIN, true},
                  {"name", CHANGE_SETS_NAME, true},
                  {"password", CHANGE_SETS_SECRET, true},
                  {"email", CHANGE_SETS_EMAIL, false},
                  {"disabled", CHANGE_SETS_DISABLED, false},
                  {"admin", CHANGE_SETS_ADMIN, false},
                  {"expires_at", CHANGE_SETS_EXPIRY, false},
                  {"guest", CHANGE_SETS_GUEST, true},
                  {"provider_subject", CHANGE_SETS_SUBJECT, false},
                  {"lapsed", CHANGE_SETS_LAPSE, false},
                  USER_ATTRIBUTES(ATTRIBUTE_FIELD)};
    static_assert(CHANGE_SETS_ACCOUNT == 63, "name the new account field in the change feed");
    const char *before = ",\"sets\":[";
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        if ((logged->sets & fields[i].bit) == 0 || !(own || fields[i].public)) continue;
        rc |= buf_printf(out, "%s\"%s\"", before, fields[i].name);
        before = ",";
    }
    return rc | buf_append_text(out, before[1] == '"' ? "" : "]");
}

// This event has no `uuid` or `key`, because `herald mirror` takes those for an account or a setting.
static int write_group(struct buf *out, const struct logged *logged) {
    char uuid[UUID_TEXT_SIZE];
    uuid_format(&logged->group, uuid);
    int rc = buf_printf(out, ",\"group\":\"%s\",\"name\":", uuid) | value_write_text(out, logged->name);
    if (change_family(logged->kind) != FAMILY_MEMBERSHIP) return rc;
    uuid_format(&logged->member, uuid);
    return rc | buf_printf(out, ",\"member\":\"%s\",\"login\":", uuid) | value_write_text(out, logged->login);
}

// This event has no `uuid` or `key` either.
static int write_credential(struct buf *out, const struct logged *logged) {
    char uuid[UUID_TEXT_SIZE];
    uuid_format(&logged->member, uuid);
    return buf_printf(out, ",\"member\":\"%s\",\"login\":", uuid) | value_write_text(out, logged->login);
}

// Only the list of conflicts shows these events.
static int write_user_room(struct buf *out, const struct logged *logged) {
    int rc = buf_append_text(out, ",\"room\":") | value_write_text(out, logged->name);
    return change_family(logged->kind) == FAMILY_ROOM_MEMBER ? rc | write_credential(out, logged) : rc;
}

int change_write_fields(struct buf *out, uint64_t epoch, const struct logged *logged, bool own) {
    int rc = buf_printf(out, "\"clock\":\"%" PRIu64 ".%" PRIu64 "\",\"kind\":\"%s\"", epoch, logged->clock,
                        change_kind_name(logged->kind)) |
             time_write(out, "at", logged->at_ms);
    switch (change_family(logged->kind)) {
    case FAMILY_ACCOUNT: rc |= write_account(out, logged, own); break;
    case FAMILY_SETTING: rc |= buf_append_text(out, ",\"key\":") | value_write_text(out, logged->name); break;
    case FAMILY_GROUP:
    case FAMILY_MEMBERSHIP: rc |= write_group(out, logged); break;
    case FAMILY_USER_ROOM:
    case FAMILY_ROOM_MEMBER: rc |= write_user_room(out, logged); break;
    case FAMILY_APP: rc |= buf_append_text(out, ",\"app\":") | value_write_text(out, logged->name); break;
    case FAMILY_WEBHOOK:
        rc |= buf_append_text(out, ",\"webhook\":") | value_write_text(out, logged->name);
        break;
    case FAMILY_CREDENTIAL: rc |= write_credential(out, logged); break;
    case FAMILY_UNIX: // Only the list of conflicts shows these events.
        rc |= write_credential(out, logged);
        rc |= buf_append_text(out, ",\"name\":") | value_write_text(out, logged->name);
        break;
    case FAMILY_LOGIN:
        rc |= buf_append_text(out, ",\"login\":") | value_write_text(out, logged->login);
        break;
    case FAMILY_TOKEN: // The events of these families have no further fields.
    case FAMILY_PREFERENCE:
    case FAMILY_AVATAR:
    case FAMILY_ERASURE:
    case FAMILY_SIGNUP:
    case FAMILY_EPOCH:
    case FAMILY_KEYS:
    case FAMILY_RESERVATION:
    case FAMILY_CURSOR:
    case FAMILY_FILE:
    case FAMILY_SESSION:
    case FAMILY_PUSH:
    case FAMILY_MESSAGE:
    case FAMILY_GRANT: break; // These have no events.
    }
    return rc;
}

int change_write(struct buf *out, uint64_t epoch, const struct logged *logged, bool own) {
    int rc = buf_append_text(out, "{");
    rc |= change_write_fields(out, epoch, logged, own);
    return rc | buf_append_text(out, "}");
}
