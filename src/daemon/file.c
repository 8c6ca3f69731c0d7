// Reads secret files and herald.conf, an INI file in which any option may be in any section. Wraps inih.
//
//   file ──► whole in memory ──► next_line (counts them) ──► inih ──► take_pair ──► read_value ──► config_set
//
// inih tells no line numbers; it asks for a line, then hands over what that line says, so that the last
// line it asked for is the place.
#include "base/byte_order_mark.h"
#include "base/config_syntax.h"
#include "base/secret.h"
#include "base/secret_file.h"
#include "daemon/parts.h"

#include <errno.h>
#include <fcntl.h>
#include <ini.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_MAX       (1 << 20) // bytes of a herald.conf
#define LINE_MAX_BYTES 8192
#define KEY_SHOWN_MAX  24 // bytes of an unknown key that an error repeats

struct file_reading {
    struct config *config;
    struct config ignored; // takes what is overruled: a mistake there is still one
    struct complaints *complaints;
    const char *path;
    struct str left;                // not yet read
    unsigned line;                  // number of the line read last
    unsigned seen[OPTION_COUNT];    // line that set it; 0: none yet
    struct buf first[OPTION_COUNT]; // the value in that line
    char value[LINE_MAX_BYTES];     // of the current line, without quotes and comment
};

static void complain_here(struct file_reading *reading, unsigned line, const char *text) {
    char place[CONFIG_PATH_MAX + 16];
    snprintf(place, sizeof place, "%s:%u", reading->path, line);
    complain(reading->complaints, place, "%s", text);
}

// Returns false, with a complaint, unless the whole file is UTF-8 without NUL bytes.
static bool check_encoding(struct file_reading *reading, struct str text) {
    // UTF-16 and UTF-32 start with a byte order mark, or with an ASCII character that includes a NUL byte.
    if (text.len >= 2 && (memcmp(text.ptr, "\xff\xfe", 2) == 0 || memcmp(text.ptr, "\xfe\xff", 2) == 0 ||
                          !text.ptr[0] != !text.ptr[1])) {
        complain(reading->complaints, reading->path, "is UTF-16 or UTF-32 text; save the file as UTF-8");
        return false;
    }
    struct str line;
    for (unsigned number = 1; config_take_line(&text, &line); number++) {
        bool has_nul = memchr(line.ptr, '\0', line.len) != NULL;
        if (!has_nul && text_is_utf8(line)) continue;
        complain_here(reading, number,
                      has_nul ? "contains a NUL byte; remove it"
                              : "is not UTF-8 text; save the file as UTF-8");
        return false;
    }
    return true;
}

// Detects a line such as "[limits] max_depth = 5", in which inih would silently ignore the option.
static bool has_option_after_section(const char *line) {
    line += strspn(line, "\xef\xbb\xbf \t"); // The first line may start with a byte order mark.
    const char *rest = line[0] == '[' ? strchr(line, ']') : NULL;
    return rest && strcspn(rest, "=:") < strcspn(rest, "#;");
}

// fgets() of inih's. A line that is too long is said so and read as an empty one.
static char *next_line(char *to, int capacity, void *stream) {
    struct file_reading *reading = stream;
    struct str line;
    if (!config_take_line(&reading->left, &line)) return NULL;
    reading->line++;
    if (line.len < (size_t)capacity - 1) {
        str_copy(line, to, (size_t)capacity);
        if (has_option_after_section(to))
            complain_here(reading, reading->line,
                          "an option follows the section header; move it to its own line");
    } else {
        char text[64];
        snprintf(text, sizeof text, "the line is too long; the limit is %d bytes", capacity - 2);
        complain_here(reading, reading->line, text);
        to[0] = '\0';
    }
    return to;
}

static void complain_key(struct file_reading *reading, const char *key) {
    enum option_id near;
    struct buf text = {0};
    struct str word = {key, strcspn(key, " \t")};
    bool lacks_sign = option_find(word, &near);
    bool is_near = !lacks_sign && (option_nearest(str_of(key), &near) || option_nearest(word, &near));
    // A secret that contains = or : looks like a key if its own key is missing or has no = after it.
    bool may_be_secret =
        !lacks_sign && !is_near && (word.len > KEY_SHOWN_MAX || strcspn(key, "0123456789+/") < word.len);
    buf_append_text(&text, lacks_sign ? "= is missing after " : "unknown option ");
    if (may_be_secret)
        buf_append_text(&text, "(not shown)");
    else
        quote(&text, word);
    if (lacks_sign)
        buf_append_text(&text, "; write `key = value`");
    else if (is_near)
        buf_printf(&text, "; did you mean %s?", option_of(near)->key);
    else
        buf_append_text(&text, "; heraldd --print-config lists all options");
    buf_append(&text, "", 1);
    complain_here(reading, reading->line, text.data ? text.data : "unknown option");
    buf_free(&text);
}

// Any known section will do, because appended options land in whichever section is last. An unknown section is
// refused, because a name such as [staging] may be meant to set its options aside.
static bool check_section(struct file_reading *reading, const char *section, const char *key) {
    enum option_section found;
    struct buf text = {0};
    if (!section[0] || section_find(str_of(section), &found)) return true;
    buf_printf(&text, "%s is in the unknown section ", key);
    quote(&text, str_of(section));
    buf_append_text(&text, "; remove the section header");
    buf_append(&text, "", 1);
    complain_here(reading, reading->line, text.data ? text.data : "unknown section");
    buf_free(&text);
    return false;
}

// Repeating an option is harmless if reading->value agrees with its first value.
static void check_repeated(struct file_reading *reading, enum option_id id) {
    char text[200];
    if (str_equal_text(buf_str(&reading->first[id]), reading->value)) return;
    snprintf(text, sizeof text,
             "%s is given twice, first in line %u with another value; remove one of the lines",
             option_of(id)->key, reading->seen[id]);
    complain_here(reading, reading->line, text);
}

// What `written` means, into reading->value. Where more than one thing could be meant, that is said.
static void read_value(struct file_reading *reading, enum option_id id, const char *written) {
    struct buf *warnings = &reading->complaints->warnings;
    str_copy(str_of(written), reading->value, sizeof reading->value);
    bool comment = config_unquote(reading->value);
    if (option_of(id)->type == TYPE_SECRET && comment)
        complain_here(reading, reading->line,
                      "a comment would cut off this secret; quote the whole value, or move the comment to "
                      "its own line");
    if (option_of(id)->type != TYPE_PATH || strcmp(written, reading->value) == 0) return;
    if (access(written, F_OK) != 0) return;
    // Comments and quotes were parts of a path once: what lies there must be found again.
    buf_printf(warnings,
               "%s:%u: %s is read literally, with any quotes and comment, because this path exists: ",
               reading->path, reading->line, option_of(id)->key);
    quote(warnings, str_of(written));
    buf_append_text(warnings, "; rename it to ");
    quote(warnings, str_of(reading->value));
    buf_append_text(warnings, " if that was not intended\n");
    str_copy(str_of(written), reading->value, sizeof reading->value);
}

static int take_pair(void *user, const char *section, const char *key, const char *value) {
    struct file_reading *reading = user;
    enum option_id id;
    char place[CONFIG_PATH_MAX + 16];
    if (!option_find(str_of(key), &id)) {
        complain_key(reading, key);
        return 1;
    }
    if (!check_section(reading, section, key)) return 1;
    read_value(reading, id, value);
    if (reading->seen[id] != 0 && !option_is_list(id)) {
        check_repeated(reading, id);
        return 1;
    }
    if (reading->seen[id] == 0) buf_append_text(&reading->first[id], reading->value);
    reading->seen[id] = reading->line;
    bool overruled = reading->config->origin[id].kind > ORIGIN_FILE;
    snprintf(place, sizeof place, "%s:%u", reading->path, reading->line);
    config_set(overruled ? &reading->ignored : reading->config, id, str_of(reading->value),
               (struct config_origin){.kind = ORIGIN_FILE, .line = reading->line}, place,
               reading->complaints);
    return 1;
}

static void set_up_inih(void) {
    ini_allow_multiline = false;       // an indented key is a key, not the rest of the line above
    ini_allow_inline_comments = false; // config_unquote finds them
    ini_allow_bom = true;
    ini_use_stack = false;
    ini_allow_realloc = false;
    ini_initial_alloc = ini_max_line = LINE_MAX_BYTES;
}

// The container image sets these four variables, which the author of a mounted file does not see.
static void warn_of_overridden_lines(const struct file_reading *reading) {
    static const enum option_id preset[] = {OPTION_data, OPTION_listen, OPTION_http, OPTION_tls};
    char variable[OPTION_KEY_SIZE];
    for (size_t i = 0; i < sizeof preset / sizeof *preset; i++) {
        enum option_id id = preset[i];
        if (reading->seen[id] == 0 || reading->config->origin[id].kind != ORIGIN_ENVIRONMENT ||
            option_same(reading->config, &reading->ignored, id))
            continue;
        option_variable(id, variable);
        buf_printf(&reading->complaints->warnings,
                   "%s:%u: %s overrides this line; change the variable, or remove the line\n", reading->path,
                   reading->seen[id], variable);
    }
}

void file_parse(struct config *config, const char *path, struct complaints *complaints) {
    struct buf bytes = {0};
    struct file_reading reading = {.config = config, .complaints = complaints, .path = path};
    struct err err = {0};
    bool is_exposed = false;
    if (file_read(path, FILE_MAX, &bytes, &is_exposed, &err) != 0) {
        complain(complaints, path, "%s", err.text);
        goto out;
    }
    if (!check_encoding(&reading, buf_str(&bytes))) goto out;
    set_up_inih();
    reading.left = buf_str(&bytes);
    int wrong = ini_parse_stream(next_line, &reading, take_pair, &reading);
    if (wrong > 0)
        complain_here(&reading, (unsigned)wrong, "is neither `key = value` nor `[section]` nor a comment");
    if (wrong < 0) complain(complaints, path, "out of memory");
    warn_of_overridden_lines(&reading);
    if (reading.seen[OPTION_secret] != 0 && is_exposed)
        buf_printf(&complaints->warnings,
                   "%s:%u: this file contains a secret but other users can read it: chmod 600 %s\n", path,
                   reading.seen[OPTION_secret], path);
out:
    buf_wipe(&bytes);
    for (unsigned i = 0; i < OPTION_COUNT; i++) buf_wipe(&reading.first[i]);
    secret_wipe(&reading, sizeof reading);
}

// --- whole files --------------------------------------------------------------------------------------------

int file_read(const char *path, size_t max, struct buf *bytes, bool *is_exposed, struct err *err) {
    struct stat status;
    int rc = -1;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); // a FIFO must not make us wait
    if (fd < 0) return secret_file_open_failed(path, errno, err);
    if (fstat(fd, &status) != 0) {
        err_system(err, errno, "cannot read %s", path);
    } else if (!S_ISREG(status.st_mode)) {
        err_set(err, ERR_INVALID, "%s is not a regular file", path);
    } else {
        *is_exposed = (status.st_mode & 077) != 0 && !secret_file_is_managed(path, &status);
        ssize_t got = 1;
        while (got > 0 && bytes->len <= max && buf_reserve(bytes, 4096) == 0) {
            got = read(fd, bytes->data + bytes->len, 4096);
            if (got > 0) bytes->len += (size_t)got;
        }
        if (got < 0)
            err_system(err, errno, "cannot read %s", path);
        else if (got > 0)
            err_set(err, ERR_LIMIT, "%s is longer than %zu bytes", path, max);
        else
            rc = 0;
    }
    close(fd);
    return rc;
}

// Reads a file with one secret of at most `most` bytes, without its byte order mark and line ending. The caller
// wipes `bytes`.
static int read_secret_line(const char *path, size_t most, struct buf *bytes, struct err *err) {
    bool is_exposed = false;
    if (file_read(path, BYTE_ORDER_MARK_SIZE + most + 2, bytes, &is_exposed, err) != 0) return -1;
    if (is_exposed)
        return err_set(err, ERR_INVALID, "other users can read the secret in %s: chmod 600 %s", path, path);
    if (byte_order_mark_strip(bytes, path, err) != 0) return -1;
    size_t len = bytes->len;
    if (len > 0 && bytes->data[len - 1] == '\n') len--;
    if (len > 0 && bytes->data[len - 1] == '\r') len--;
    buf_truncate(bytes, len);
    return 0;
}

int secret_file_read(struct config *config, struct err *err) {
    struct buf bytes = {0};
    int rc = read_secret_line(config->secret_file, SETTINGS_SECRET_MAX, &bytes, err);
    struct str text = buf_str(&bytes);
    if (rc == 0 &&
        (text.len == 0 || memchr(text.ptr, '\0', text.len) || option_set(config, OPTION_secret, text) != 0))
        rc = err_set(err, ERR_INVALID, "%s must contain one line of UTF-8, 1 to %d bytes",
                     config->secret_file, SETTINGS_SECRET_MAX);
    buf_wipe(&bytes);
    return rc;
}

int password_file_read(const char *path, char *password, size_t size, struct err *err) {
    struct buf bytes = {0};
    int rc = read_secret_line(path, size - 1, &bytes, err);
    if (rc == 0 && (bytes.len == 0 || !str_copy(buf_str(&bytes), password, size) ||
                    strcspn(password, "\r\n") != bytes.len))
        rc = err_set(err, ERR_INVALID, "%s must contain one line, 1 to %zu bytes", path, size - 1);
    buf_wipe(&bytes);
    return rc;
}
