// Secrets that were kept: the file read, looked through, and written anew as a whole.
#include "cli/local/saved.h"

#include "base/address.h"
#include "cli/local/place.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define FILE_NAME "secrets"

struct line {
    struct str whole, user, server, secret;
};

// The next line of `left`; false at the end. One that is not as ours are has no user.
static bool next_line(struct str *left, struct line *line) {
    *line = (struct line){0};
    if (!text_line(left, &line->whole)) return false;
    const char *blank = memchr(line->whole.ptr, ' ', line->whole.len);
    const char *at = blank ? memrchr(line->whole.ptr, '@', (size_t)(blank - line->whole.ptr)) : NULL;
    if (!at) return true;
    line->user = (struct str){line->whole.ptr, (size_t)(at - line->whole.ptr)};
    line->server = (struct str){at + 1, (size_t)(blank - at) - 1};
    line->secret = (struct str){blank + 1, line->whole.len - (size_t)(blank + 1 - line->whole.ptr)};
    return true;
}

static void full_name(const char *server, char full[ARGS_SERVER_MAX + 8]) {
    struct str host, port;
    address_cut(str_of(server), &host, &port);
    snprintf(full, ARGS_SERVER_MAX + 8, "%s%s", server, port.len > 0 ? "" : ":3780");
}

static bool same_user(struct str one, const char *other) {
    struct login a, b;
    if (login_parse(one, &a, NULL) || login_parse(str_of(other), &b, NULL)) return str_equal_text(one, other);
    return strcmp(a.fold, b.fold) == 0;
}

static bool is_for(const struct line *line, const struct args *args) {
    if (!line->user.ptr || !same_user(line->user, args->user)) return false;
    for (size_t i = 0; i < args->server_count; i++) {
        char full[ARGS_SERVER_MAX + 8];
        full_name(args->servers[i], full);
        if (line->server.len == strlen(full) && strncasecmp(line->server.ptr, full, line->server.len) == 0)
            return true;
    }
    return false;
}

int saved_find(struct args *args, struct err *err) {
    struct buf all = {0};
    struct line line;
    if (args_is_anonymous(args)) return 0;
    int found = place_load(PLACE_CONFIG, FILE_NAME, &all, err);
    for (struct str left = buf_str(&all); found == 0 && next_line(&left, &line);)
        if (is_for(&line, args)) found = args_set_secret(args, line.secret) ? -1 : 1;
    buf_wipe(&all);
    return found;
}

struct renewal {
    const struct args *args;
    struct str secret; // empty: none is kept
    int gone;          // lines
};

static int renew(void *context, struct str old, struct buf *fresh) {
    struct renewal *renewal = context;
    const struct args *args = renewal->args;
    char full[ARGS_SERVER_MAX + 8];
    struct line line;
    int status = 0;
    while (status == 0 && next_line(&old, &line)) {
        if (is_for(&line, args))
            renewal->gone++;
        else
            status = buf_append_str(fresh, line.whole) || buf_append_text(fresh, "\n");
    }
    for (size_t i = 0; status == 0 && renewal->secret.len > 0 && i < args->server_count; i++) {
        full_name(args->servers[i], full);
        status = buf_printf(fresh, "%s@%s %.*s\n", args->user, full, (int)renewal->secret.len,
                            renewal->secret.ptr);
    }
    return status;
}

int saved_keep(const struct args *args, struct str secret, struct err *err) {
    if (memchr(secret.ptr, '\n', secret.len) || strpbrk(args->user, " \n"))
        return err_set(err, ERR_INVALID, "cannot save a password that contains a line break");
    struct renewal renewal = {.args = args, .secret = secret};
    return place_edit(PLACE_CONFIG, FILE_NAME, renew, &renewal, err);
}

int saved_forget(const struct args *args, struct err *err) {
    struct renewal renewal = {.args = args};
    return place_edit(PLACE_CONFIG, FILE_NAME, renew, &renewal, err) == 0 ? renewal.gone : -1;
}
