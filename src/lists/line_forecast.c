// Predicts the conflicts between the lines of an import. See line_forecast.h.
#include "lists/line_forecast.h"

#include "wire/change.h"

void line_forecast_fini(struct line_forecast *forecast) {
    seen_fini(&forecast->claimed);
    seen_fini(&forecast->freed);
    seen_fini(&forecast->holders);
    buf_free(&forecast->logins);
}

static uint64_t find(const struct seen *seen, struct str address) {
    struct email email;
    return seen->count > 0 && email_parse(address, &email, NULL) == 0 ? seen_line(seen, str_of(email.fold))
                                                                      : 0;
}

static int put(struct seen *seen, struct str address, uint64_t line) {
    struct email email;
    return email_parse(address, &email, NULL) == 0 && seen_put(seen, str_of(email.fold), line) < 0 ? -1 : 0;
}

uint64_t line_forecast_claim(const struct line_forecast *forecast, struct str address) {
    return find(&forecast->claimed, address);
}

const char *line_forecast_holder(const struct line_forecast *forecast, struct str address) {
    uint64_t position = find(&forecast->holders, address);
    return position > 0 ? forecast->logins.data + position - 1 : NULL;
}

static int claim(struct line_forecast *forecast, const struct line_user *user, uint64_t line) {
    size_t position = forecast->logins.len + 1;
    return buf_append_str(&forecast->logins, user->login) || buf_append(&forecast->logins, "", 1) ||
           put(&forecast->holders, user->email, position) || put(&forecast->claimed, user->email, line);
}

bool line_forecast_is_freed(const struct line_forecast *forecast, struct str address) {
    return find(&forecast->freed, address) > 0;
}

int line_forecast_add(struct line_forecast *forecast, const struct line_user *user, uint64_t line,
                      const struct line_account *account, const struct line_plan *plan, struct err *err) {
    int64_t before = 0;
    if (plan->action == LINE_CREATE && find(&forecast->claimed, user->login) && !user->moved)
        return err_set(err, ERR_EXISTS, "the login is the verified e-mail address of an earlier line");
    if (plan->action == LINE_CREATE && !uuid_is_nil(&user->uuid))
        before = seen_put(&forecast->claimed,
                          (struct str){(const char *)user->uuid.bytes, sizeof user->uuid.bytes}, line);
    if (before > 0) return err_set(err, ERR_EXISTS, "line %lld has the same uuid", (long long)before);
    if (before < 0 || (plan->verifies && claim(forecast, user, line)) ||
        (plan->frees_address && account->verified && put(&forecast->freed, account->email, line)))
        return err_set(err, ERR_MEMORY, "out of memory");
    return 0;
}
