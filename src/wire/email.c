// E-mail addresses. See email.h.
#include "wire/email.h"

#include "base/glyph.h"
#include "base/text.h"
#include "base/translatable.h"

#include <string.h>

static bool is_visible(struct str text) {
    while (text.len > 0) {
        struct glyph glyph = glyph_next(text);
        if (glyph.kind != GLYPH_SHOWN) return false;
        text = (struct str){text.ptr + glyph.len, text.len - glyph.len};
    }
    return true;
}

static int refuse(struct err *err) {
    return translatable_error(
        err, ERR_INVALID,
        TRANSLATABLE("an e-mail address must look like name@example.org and have at most {number} bytes"),
        CHANGE_EMAIL_MAX);
}

int email_parse_stored(struct str raw, struct email *email, struct err *err) {
    struct buf fold = {0};
    struct email parsed = {0};
    const char *at = raw.len > 0 ? memrchr(raw.ptr, '@', raw.len) : NULL;
    if (!at || at == raw.ptr || at == raw.ptr + raw.len - 1 || raw.len > CHANGE_EMAIL_MAX || !is_visible(raw))
        return refuse(err);
    if (normal_write(raw, NORMAL_FOLDED, &fold) != 0) return err_set(err, ERR_MEMORY, "out of memory");
    bool fits = str_copy(raw, parsed.text, sizeof parsed.text) &&
                str_copy(buf_str(&fold), parsed.fold, sizeof parsed.fold);
    buf_free(&fold);
    if (!fits) return err_set(err, ERR_INVALID, TRANSLATABLE("the e-mail address is too long"));
    *email = parsed;
    return 0;
}

// Checks a case-folded domain: labels of letters, digits and inner hyphens, separated by single dots.
static bool is_domain(const char *domain) {
    char previous = '.';
    for (const char *at = domain; *at; previous = *at++) {
        if ((*at >= 'a' && *at <= 'z') || (*at >= '0' && *at <= '9') || (unsigned char)*at >= 0x80) continue;
        if ((*at != '.' && *at != '-') || previous == '.' || (*at == '.' && previous == '-')) return false;
    }
    return previous != '.' && previous != '-';
}

// Returns whether the address has exactly one "@", and no other character with a meaning in mail headers.
static bool is_mailbox(const char *address) {
    const char *at = strchr(address, '@');
    return at != NULL && at == strrchr(address, '@') && strpbrk(address, "()<>[]:;\\,\"") == NULL;
}

int email_parse(struct str raw, struct email *email, struct err *err) {
    struct email parsed = {0};
    if (email_parse_stored(raw, &parsed, err) != 0) return -1;
    // Check both forms, because folding merges "<" or ">" and a combining stroke into another symbol.
    if (!is_mailbox(parsed.text) || !is_mailbox(parsed.fold) || !is_domain(strchr(parsed.fold, '@') + 1))
        return refuse(err);
    *email = parsed;
    return 0;
}
