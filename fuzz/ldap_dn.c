// Distinguished names. The input is parsed as a DN, and is also used as a login that must survive escaping.
#include "ldap/dn.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(bool holds) {
    if (!holds) abort();
}

static bool has_name(enum dn_kind kind) {
    return kind == DN_USER || kind == DN_GROUP || kind == DN_APP || kind == DN_UNIX_USER ||
           kind == DN_UNIX_GROUP;
}

// Whatever a login contains, its DN names that user and nothing else.
static void check_round_trip(const struct dn_base *base, struct str login) {
    struct buf folded = {0}, dn = {0}, normal = {0};
    if (login.len <= LOGIN_MAX_BYTES &&
        string_normalize(login, TRIM_START | TRIM_END, &folded) == NORMALIZED && folded.len > 0 &&
        memchr(folded.data, '\0', folded.len) == NULL) {
        check(dn_write(base, DN_USER, login, &dn) == 0 && dn_normalize(buf_str(&dn), &normal) == NORMALIZED);
        struct dn_target target = dn_locate(base, buf_str(&normal));
        check(target.kind == DN_USER && str_equal(target.name, buf_str(&folded)));
    }
    buf_free(&folded);
    buf_free(&dn);
    buf_free(&normal);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct str text = {(const char *)data, size};
    struct buf normal = {0};
    struct dn_base base;
    check(dn_base_init(&base, "dc=x"));
    if (dn_normalize(text, &normal) == NORMALIZED) {
        struct dn_target target = dn_locate(&base, buf_str(&normal));
        check((target.kind == DN_ROOT) == (size == 0));
        check(has_name(target.kind) == (target.name.len > 0) && text_is_utf8(target.name));
        struct dn_target alias = dn_locate_with_aliases(&base, buf_str(&normal));
        check(alias.kind == target.kind ||
              (target.kind == DN_NOTHING && (alias.kind == DN_USER || alias.kind == DN_GROUP)));
        check(has_name(alias.kind) == (alias.name.len > 0) && text_is_utf8(alias.name));
    }
    check_round_trip(&base, text);
    buf_free(&normal);
    dn_base_fini(&base);
    return 0;
}
