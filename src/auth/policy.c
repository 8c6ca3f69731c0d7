// The rules for new passwords and logins. See policy.h.
#include "auth/policy.h"

#include "base/glyph.h"
#include "base/translatable.h"

#include <string.h>

// One case-folded password per line, and a final NUL. common_passwords.py generates the array during the build.
extern const unsigned char policy_common_passwords[];

static size_t count_characters(struct str text) {
    size_t count = 0;
    for (; text.len > 0; count++) {
        unsigned len = glyph_next(text).len;
        text = (struct str){text.ptr + len, text.len - len};
    }
    return count;
}

int policy_check_password(struct str password, unsigned least, struct err *err) {
    struct buf composed = {0};
    bool changes = !normal_is_ascii(password) && normal_write(password, NORMAL_COMPOSED, &composed) == 0;
    size_t count = count_characters(changes ? buf_str(&composed) : password);
    buf_wipe(&composed);
    if (count >= least) return 0;
    return translatable_error(
        err, ERR_INVALID,
        TRANSLATABLE("the password is too short; choose one with at least {number} characters"), least);
}

static bool is_whitespace(struct str text) {
    while (text.len > 0) {
        struct glyph glyph = glyph_next(text);
        if (glyph.kind != GLYPH_SPACE) return false;
        text = (struct str){text.ptr + glyph.len, text.len - glyph.len};
    }
    return true;
}

// The search takes far less time than the password hash that follows it.
static bool is_common(struct str folded) {
    struct str rest = str_of((const char *)policy_common_passwords);
    for (struct str line; text_line(&rest, &line);)
        if (str_equal(line, folded)) return true;
    return false;
}

static const char *find_weakness(struct str password, struct str login, struct str email) {
    if (is_whitespace(password)) return TRANSLATABLE("the password has only spaces; choose another password");
    if (str_equal(password, login))
        return TRANSLATABLE("the password is your username; choose another password");
    if (str_equal(password, email))
        return TRANSLATABLE("the password is your e-mail address; choose another password");
    if (is_common(password))
        return TRANSLATABLE("the password is too common and easy to guess; choose another password");
    return NULL;
}

int policy_check_guessable(struct str password, const char *login, const char *email, struct err *err) {
    struct buf folded = {0}, folded_login = {0}, folded_email = {0};
    int rc = 0;
    if (normal_write(password, NORMAL_FOLDED, &folded) != 0 ||
        normal_write(str_of(login), NORMAL_FOLDED, &folded_login) != 0 ||
        normal_write(str_of(email), NORMAL_FOLDED, &folded_email) != 0) {
        rc = err_set(err, ERR_MEMORY, "the server is out of memory; try again later");
    } else {
        const char *weakness =
            find_weakness(buf_str(&folded), buf_str(&folded_login), buf_str(&folded_email));
        if (weakness != NULL) rc = err_set(err, ERR_INVALID, "%s", weakness);
    }
    buf_wipe(&folded);
    buf_free(&folded_login);
    buf_free(&folded_email);
    return rc;
}

// HTTP Basic ends the login at its first colon, so such a user could not use an app password.
const char *policy_refuse_new_login(const struct login *login) {
    if (strchr(login->name, ':') == NULL) return NULL;
    return TRANSLATABLE("a user name must not contain a colon; choose another name");
}
