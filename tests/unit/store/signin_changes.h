// Builds changes of single sign-on for tests. Objects are numbered as in scratch.h.
#pragma once

#include "scratch.h"
#include "store/signin/apps.h"
#include "store/signin/grants.h"
#include "store/signin/keys.h"
#include "store/signin/user_credentials.h"

#define NOW_MS INT64_C(1700000100000)
#define DAY_MS (24 * 3600 * 1000u)

static inline struct uuid id_of(unsigned number) {
    return change_of(CHANGE_DELETE, number).uuid;
}

// Returns a copy that stays valid for the next 255 calls, because a change only borrows its value.
static inline struct str borrowed(const void *bytes, size_t len) {
    static char copies[256][512];
    static uint8_t next;
    if (len > sizeof *copies) abort();
    return (struct str){memcpy(copies[next++], bytes, len), len};
}

static inline struct change from_machine(struct change change) {
    change.machine = true;
    return change;
}

static inline struct change from_token(struct change change, unsigned token) {
    change.machine = false;
    change.credential = 0;
    change.admin = id_of(token);
    return change;
}

static inline struct change change_app_to(enum change_kind kind, unsigned number,
                                          const struct app_settings *settings) {
    struct change change = from_machine(change_of(kind, number));
    struct buf encoded = {0};
    if (app_settings_encode(settings, &encoded) != 0) abort();
    change.value = borrowed(encoded.data, encoded.len);
    buf_free(&encoded);
    (void)snprintf(change.label, sizeof change.label, "app%u", number);
    return change;
}

// `group` is 0 for none.
static inline struct change change_app(enum change_kind kind, unsigned number, unsigned flags,
                                       unsigned group) {
    struct app_settings settings = {.flags = flags,
                                    .group_count = group != 0,
                                    .groups = {id_of(group)},
                                    .redirects = "https://example.org/cb\n"};
    return change_app_to(kind, number, &settings);
}

static inline struct change change_app_secret(unsigned number, uint8_t secret) {
    struct change change = from_machine(change_of(CHANGE_APP_SECRET, number));
    change.token.bytes[0] = secret;
    return change;
}

// Without a time of withdrawal, it adds the keys only if there are none.
static inline struct change change_keys(unsigned number, int64_t withdraw_ms) {
    struct change change = {
        .kind = CHANGE_KEYS_ADD, .uuid = id_of(number), .at_ms = NOW_MS, .value = STR("private")};
    change.machine = withdraw_ms != 0;
    change.signin = (struct signin_fields){
        .encryption = true, .unless_present = withdraw_ms == 0, .withdraw_ms = withdraw_ms};
    return change;
}

static inline struct secret_digest lookup_of(unsigned number) {
    return (struct secret_digest){{(uint8_t)number, (uint8_t)(number >> 8), 1}};
}

// The account adds it with credential version 1. TOTP and recovery codes come with codes number+1 and number+2.
static inline struct change change_credential(enum credential_kind kind, unsigned number, unsigned account) {
    struct change change = change_of(CHANGE_CREDENTIAL_ADD, number);
    struct secret_digest value[] = {{"seed"}, lookup_of(number + 1), lookup_of(number + 2)};
    bool has_codes = kind == CREDENTIAL_TOTP || kind == CREDENTIAL_RECOVERY_CODE;
    change.member = id_of(account);
    change.credential = 1;
    change.token = lookup_of(number);
    change.signin =
        (struct signin_fields){.credential_kind = (uint8_t)kind, .recovery_codes = has_codes ? 2 : 0};
    change.value = borrowed(value, has_codes ? sizeof value : sizeof *value);
    return change;
}

static inline struct change change_removing(struct uuid credential, unsigned account) {
    return (struct change){.kind = CHANGE_CREDENTIAL_REMOVE,
                           .at_ms = NOW_MS,
                           .machine = true,
                           .member = id_of(account),
                           .value = borrowed(&credential, sizeof credential)};
}

static inline bool add_kind_letter(const struct stored_credential *credential, void *letters) {
    ((char *)letters)[strlen(letters)] = (credential->suspended ? " TSRAK" : " TPRAK")[credential->kind];
    return true;
}

// Returns one letter for each credential of the account: TOTP, Passkey, Suspended passkey, Recovery code, App
// password or SSH Key.
static inline const char *credentials_of(struct store *store, unsigned account) {
    static char letters[ACCOUNT_CREDENTIALS_MOST + 1];
    struct uuid id = id_of(account);
    memset(letters, 0, sizeof letters);
    if (store_credentials(store, &id, add_kind_letter, letters, NULL) < 0) abort();
    return letters;
}

static inline struct uuid recovery_code_id(struct store *store, unsigned number) {
    struct stored_credential code;
    struct secret_digest lookup = lookup_of(number);
    if (store_find_credential(store, CREDENTIAL_RECOVERY_CODE, &lookup, &code, NULL) != 1) abort();
    return code.id;
}

static inline bool add_key_digit(const struct stored_key *key, void *digits) {
    ((char *)digits)[strlen(digits)] = (char)('0' + key->id.bytes[0] % 10);
    return true;
}

// Returns the last digit of the number of each key that is valid at that time.
static inline const char *keys_at(struct store *store, int64_t now_ms) {
    static char digits[2 * KEYS_MOST + 1];
    memset(digits, 0, sizeof digits);
    if (store_keys(store, now_ms, add_key_digit, digits, NULL) < 0) abort();
    return digits;
}
