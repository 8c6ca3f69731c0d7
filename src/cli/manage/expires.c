// Reads --expires, and prints expiry dates. See expires.h.
#include "cli/manage/expires.h"

#include "cli/say.h"

bool expires_read(const struct args *args, int64_t *expires_ms) {
    const char *text = args_listed(args, CLI_OPTION_expires);
    int64_t now_ms = clock_wall_ms();
    struct err err;
    *expires_ms = 0;
    if (text == NULL) return true;
    if (expiry_parse(str_of(text), now_ms, expires_ms, &err) != 0)
        say("--expires: %s", err.text);
    else if (expiry_has_passed(*expires_ms, now_ms))
        say("--expires: %s is in the past; give a later date%s", text,
            args->command == CLI_modify ? ", or run herald user disable" : "");
    else
        return true;
    return false;
}

int64_t expires_of(const struct value *object) {
    int64_t expires_ms;
    return clock_parse(value_member_text(object, "expires_at"), &expires_ms) ? expires_ms : 0;
}

int expires_append(struct buf *out, const struct value *object, const char *before, const char *between,
                   const char *after) {
    char date[EXPIRY_TEXT_SIZE];
    int64_t expires_ms = expires_of(object);
    if (expires_ms == 0) return 0;
    return buf_printf(out, "%s%s%s%s%s", before,
                      expiry_has_passed(expires_ms, clock_wall_ms()) ? "expired" : "expires", between,
                      expiry_format(expires_ms, date), after);
}
