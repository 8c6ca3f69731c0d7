// Records and logs the uses of accounts. See uses.h.
#include "auth/uses.h"

#include "auth/audit.h"
#include "auth/desk_private.h"
#include "auth/rate_table.h"
#include "base/clock.h"
#include "wire/last_active_change.h"

int uses_open(struct desk *desk, struct err *err) {
    desk->active = active_users_open(desk->proposer, desk->store, desk->mailbox, clock_wall_ms());
    desk->logged = rate_table_open(1, UINT64_C(24) * 3600 * 1000);
    return desk->active != NULL && desk->logged != NULL ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

void uses_close(struct desk *desk) {
    active_users_close(desk->active);
    rate_table_close(desk->logged);
}

struct active_users *uses_table(const struct desk *desk) {
    return desk->active;
}

void uses_note(struct desk *desk, const struct uuid *account) {
    active_users_note(desk->active, account, clock_wall_ms());
}

void uses_note_principal(struct desk *desk, const struct principal *principal) {
    if (principal->method != PRINCIPAL_ADMIN_TOKEN && principal->method != PRINCIPAL_BACKEND_TOKEN)
        uses_note(desk, &principal->id);
}

// A full table forgets its oldest line, so it can repeat a line but never hides one.
static bool is_first_today(struct desk *desk, const struct repeated_sign_in *sign_in) {
    const struct address_key from = address_key(sign_in->from);
    struct {
        struct uuid account, app_password;
        uint64_t credential_version, day, family;
        char address[sizeof from.bytes], protocol[8];
    } line = {.account = sign_in->account->uuid,
              .app_password = sign_in->app_password,
              .credential_version = sign_in->account->credential_version,
              .day = (uint64_t)utc_day(clock_wall_ms()),
              .family = from.family};
    _Static_assert(sizeof line.address % 8 == 0, "the hashed struct must have no padding");
    struct secret_digest digest;
    struct uuid id;
    memcpy(line.address, from.bytes, sizeof line.address);
    (void)str_copy(str_of(sign_in->protocol), line.protocol, sizeof line.protocol);
    secret_sha256((struct str){(const char *)&line, sizeof line}, &digest);
    memcpy(id.bytes, digest.bytes, sizeof id.bytes);
    return rate_table_take(desk->logged, &id, clock_monotonic_ms()) == 0;
}

void uses_note_sign_in(struct desk *desk, const struct repeated_sign_in *sign_in) {
    const struct account *account = sign_in->account;
    char id[UUID_TEXT_SIZE];
    uses_note(desk, &account->uuid);
    if (!is_first_today(desk, sign_in)) return;
    bool by_password = uuid_is_nil(&sign_in->app_password);
    struct audit line = {.login = str_of(account->login),
                         .uuid = &account->uuid,
                         .details = {L_STR("method", by_password ? "password" : "app_password"),
                                     L_STR("protocol", sign_in->protocol)}};
    uuid_format(&sign_in->app_password, id);
    if (!by_password) line.details[2] = L_STR("id", id);
    if (sign_in->app != NULL) line.details[3] = L_STR("app", sign_in->app);
    audit_from(AUDIT_signed_in, sign_in->from, line);
}

void uses_note_login(struct desk *desk, const struct request *request) {
    if (request->opens_session) return; // A second factor may still be missing.
    const char *protocol = request->kind == REQUEST_LOGIN ? "tcp" : "http";
    uses_note_sign_in(desk, &(struct repeated_sign_in){.account = &request->account,
                                                       .from = &request->from,
                                                       .protocol = request->directory ? "ldap" : protocol,
                                                       .app_password = request->app_password});
}
