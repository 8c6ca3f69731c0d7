// Generates passwords for new accounts and writes the printable password list (the "handout").
//
//   seed, login ──► 57 bits ──► "4829-7352-9463-2857-3924" ──► the request
//                                      └──► a row of the list, once the account exists
//
// Each import has its own random seed. The seed is kept until the import ends, so a resumed import generates
// the same passwords.
#include "cli/import/work.h"

#include "cli/local/place.h"
#include "lists/row.h"

#include <errno.h>
#include <fcntl.h>
#include <langinfo.h>
#include <libgen.h>
#include <limits.h>
#include <locale.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define GROUPS     5u
#define GROUP_SIZE 4u

// The password has no letters, so it cannot spell a word in any language, and it is the same on every keyboard layout. It has
// no 0 or 1, which look like letters, and no digit twice in a row. Each group has 8 * 7 * 7 * 7 values, which is 11.4 bits.
// newPassword in src/web/admin/user.js builds the same form.
static void write_password(const struct secret_digest *digest, char *at) {
    for (size_t group = 0; group < GROUPS; group++) {
        uint64_t random = 0;
        for (size_t i = 0; i < 6; i++) random = random << 8 | digest->bytes[group * 6 + i];
        uint64_t digit = random % 8;
        random /= 8;
        for (size_t i = 0; i < GROUP_SIZE; i++, random /= 7) {
            *at++ = (char)('2' + digit);
            digit = (digit + 1 + random % 7) % 8;
        }
        *at++ = group + 1 < GROUPS ? '-' : '\0';
    }
}

int handout_make(const struct secret_key *seed, struct slot *slot) {
    struct secret_digest digest;
    struct buf *body = &slot->record.body;
    struct login login;
    struct str name = buf_str(&slot->record.login);
    if (login_parse(name, &login, NULL) == 0) name = str_of(login.fold);
    secret_digest(seed, name, &digest);
    write_password(&digest, slot->password);
    secret_wipe(&digest, sizeof digest);
    buf_truncate(body, body->len - strlen("}"));
    return buf_printf(body, ",\"password\":\"%s\"}", slot->password);
}

// Returns the CSV separator that spreadsheets expect in the user's locale: a comma, unless the locale uses a
// decimal comma.
static char separator_here(void) {
    locale_t here = newlocale(LC_NUMERIC_MASK, "", (locale_t)0);
    char separator = here != (locale_t)0 && nl_langinfo_l(RADIXCHAR, here)[0] == ',' ? ';' : ',';
    if (here != (locale_t)0) freelocale(here);
    return separator;
}

static int add_field(struct buf *out, struct str text, char before) {
    int status = before ? buf_append(out, &before, 1) : 0;
    status |= buf_append_text(out, row_is_computed(text) ? "\"'" : "\"");
    for (size_t i = 0; i < text.len && !status; i++)
        status = buf_append(out, text.ptr + i, 1) || (text.ptr[i] == '"' && buf_append_text(out, "\""));
    return status || buf_append_text(out, "\"") ? -1 : 0;
}

static int add_row(struct handout *handout, struct str login, struct str name, struct str password) {
    struct buf *out = &handout->lines;
    return add_field(out, login, '\0') || add_field(out, name, handout->separator) ||
           add_field(out, password, handout->separator) || buf_append_text(out, "\r\n");
}

static void say_unusable(const char *path, int error) {
    if (error == EEXIST)
        say("%s already exists and may hold the only copy of its passwords; choose another file name", path);
    else
        say("cannot write %s: %s", path, strerror(error));
}

void handout_check(const char *path) {
    struct stat existing;
    char copy[PATH_MAX];
    if (!place_is_permitted(path)) return;
    if (lstat(path, &existing) == 0)
        say_unusable(path, EEXIST);
    else if (errno != ENOENT || !str_copy(str_of(path), copy, sizeof copy) ||
             access(dirname(copy), W_OK) != 0)
        say_unusable(path, errno);
}

bool handout_open(struct handout *handout, const char *path, bool goes_on) {
    *handout = (struct handout){.fd = -1, .separator = separator_here()};
    if (!place_is_permitted(path)) return false;
    handout->fd =
        open(path, O_WRONLY | O_APPEND | O_CLOEXEC | O_NOFOLLOW | (goes_on ? 0 : O_CREAT | O_EXCL), 0600);
    if (handout->fd < 0 && goes_on && errno == ENOENT) return handout_open(handout, path, false);
    if (handout->fd < 0) {
        say_unusable(path, errno);
        return false;
    }
    if (goes_on) return true;
    handout->fresh = true;
    // The byte order mark tells spreadsheets that the password list is UTF-8.
    bool headed = buf_append_text(&handout->lines, "\xef\xbb\xbf") == 0 &&
                  add_row(handout, STR("login"), STR("name"), STR("password")) == 0;
    if (!headed) say("out of memory");
    return headed && handout_write(handout);
}

void handout_add(struct handout *handout, const struct slot *slot) {
    if (handout->fd < 0 || !slot->password[0]) return;
    if (add_row(handout, buf_str(&slot->record.login), buf_str(&slot->record.name), str_of(slot->password)))
        say("out of memory: the generated password of %.*s was not saved; reset it with herald user link",
            (int)slot->record.login.len, slot->record.login.data);
    handout->count++;
}

bool handout_write(struct handout *handout) {
    if (handout->fd < 0 || handout->lines.len == 0) return true;
    bool written = say_raw(handout->fd, buf_str(&handout->lines)) == 0 && fdatasync(handout->fd) == 0;
    if (!written) say("cannot write the password list: %s", strerror(errno));
    buf_truncate(&handout->lines, 0);
    return written;
}

void handout_close(struct handout *handout, const char *path) {
    if (handout->fd < 0) return;
    (void)handout_write(handout);
    close(handout->fd);
    buf_wipe(&handout->lines);
    handout->fd = -1;
    if (handout->count == 0 && handout->fresh) (void)unlink(path);
    if (handout->count > 0)
        say("%s contains the password%s of %llu new account%s; print it, then delete it", path,
            handout->count == 1 ? "" : "s", (unsigned long long)handout->count,
            handout->count == 1 ? "" : "s");
}
