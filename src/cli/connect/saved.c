// Secrets that were kept: the file read, looked through, and written anew as a whole.
#include "cli/connect/saved.h"

#include "base/address.h"
#include "cli/connect/route.h"
#include "cli/local/place.h"

#include <stdio.h>
#include <string.h>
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

bool saved_is_same_user(struct str one, const char *other) {
    struct login a, b;
    if (login_parse(one, &a, NULL) || login_parse(str_of(other), &b, NULL)) return str_equal_text(one, other);
    return strcmp(a.fold, b.fold) == 0;
}

static bool is_of_user(const struct line *line, const struct args *args) {
    return line->user.ptr != NULL && saved_is_same_user(line->user, args->target->user);
}

static bool is_for(const struct line *line, const struct args *args) {
    return is_of_user(line, args) && addresses_have(&args->route->servers, line->server);
}

int saved_find(const struct args *args, struct buf *password, struct err *err) {
    struct buf all = {0};
    struct line line;
    if (target_is_anonymous(args->target)) return 0;
    // A URL can report the stream port of another server on its host, whose password it must not get.
    const struct addresses *servers =
        args->target->finds_ports && args->route->uses_http ? &args->target->servers : &args->route->servers;
    int found = place_load(PLACE_CONFIG, FILE_NAME, &all, err);
    for (struct str left = buf_str(&all); found == 0 && next_line(&left, &line);)
        if (is_of_user(&line, args) && addresses_have(servers, line.server))
            found = password && buf_append_str(password, line.secret)
                        ? err_set(err, ERR_MEMORY, "out of memory")
                        : 1;
    buf_wipe(&all);
    return found;
}

int saved_load(struct args *args, struct err *err) {
    struct buf password = {0};
    int found = saved_find(args, &password, err);
    if (found > 0 && args_set_secret(args, buf_str(&password)) != 0)
        found = err_set(err, ERR_MEMORY, "out of memory");
    args->secret_is_saved = found > 0;
    buf_wipe(&password);
    return found;
}

const char *saved_same_server(const struct args *args) {
    return args_names_address(args) || args->data ? " and the same options for the server" : "";
}

void saved_say_refused(const struct args *args) {
    if (args->command == CLI_login && args->save)
        say("the server has refused the saved password of %s", args->target->user);
    else
        say("the server has refused the saved password of %s; replace it with herald login %s --password "
            "--save%s",
            args->target->user, args->target->user, saved_same_server(args));
}

// A password that was saved for a URL and its stream port goes from both lines, whichever of them the command names.
static bool is_replaced(const struct line *line, const struct args *args, struct str all) {
    struct line other;
    if (is_for(line, args)) return true;
    bool port_is_unknown = args->route->servers.streams.count == 0 && args->command == CLI_logout;
    if (!is_of_user(line, args) || !(port_is_unknown || memchr(line->server.ptr, '/', line->server.len)))
        return false;
    while (next_line(&all, &other))
        if (is_for(&other, args) && str_equal(other.secret, line->secret) &&
            str_equal(address_url_host(other.server, NULL), address_url_host(line->server, NULL)))
            return true;
    return false;
}

struct renewal {
    const struct args *args;
    struct str secret; // empty: none is kept
    int gone;          // lines
};

static int renew(void *context, struct str old, struct buf *fresh) {
    struct renewal *renewal = context;
    const struct args *args = renewal->args;
    const char *address;
    struct line line;
    int status = 0;
    for (struct str left = old; status == 0 && next_line(&left, &line);) {
        if (is_replaced(&line, args, old))
            renewal->gone++;
        else
            status = buf_append_str(fresh, line.whole) || buf_append_text(fresh, "\n");
    }
    for (size_t i = 0;
         status == 0 && renewal->secret.len > 0 && (address = addresses_at(&args->route->servers, i)); i++)
        status = buf_printf(fresh, "%s@%s %.*s\n", args->target->user, address, (int)renewal->secret.len,
                            renewal->secret.ptr);
    return status;
}

int saved_keep(const struct args *args, struct str secret, struct err *err) {
    if (memchr(secret.ptr, '\n', secret.len) || strpbrk(args->target->user, " \n"))
        return err_set(err, ERR_INVALID, "cannot save a password that contains a line break");
    struct renewal renewal = {.args = args, .secret = secret};
    return place_edit(PLACE_CONFIG, FILE_NAME, renew, &renewal, err);
}

int saved_forget(const struct args *args, struct err *err) {
    struct renewal renewal = {.args = args};
    return place_edit(PLACE_CONFIG, FILE_NAME, renew, &renewal, err) == 0 ? renewal.gone : -1;
}
