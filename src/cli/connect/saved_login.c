// Reads and writes the file of the saved login. See saved_login.h.
#include "cli/connect/saved_login.h"

#include "cli/connect/route.h"
#include "cli/connect/saved.h"
#include "cli/local/place.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_NAME "login"

static bool take_line(struct saved_login *login, char *line) {
    char *value = strchr(line, ' ');
    if (value == NULL) return false;
    *value++ = '\0';
    if (strcmp(line, "encryption") == 0) {
        login->security.tls = strcmp(value, "tls") == 0;
        login->security.plaintext = strcmp(value, "plaintext") == 0;
        return login->security.tls || login->security.plaintext;
    }
    const char **field = strcmp(line, "user") == 0        ? &login->user
                         : strcmp(line, "servers") == 0   ? &login->servers
                         : strcmp(line, "directory") == 0 ? &login->directory
                         : strcmp(line, "ca") == 0        ? &login->security.ca
                         : strcmp(line, "key") == 0       ? &login->security.fingerprint
                                                          : NULL;
    if (field != NULL) *field = value;
    return field != NULL && value[0] != '\0';
}

int saved_login_read(struct saved_login *login, struct buf *text, struct err *err) {
    char path[PLACE_MAX], *rest;
    struct stat file;
    *login = (struct saved_login){0};
    // sudo and su can keep the HOME of another user, whose login is not this user's.
    if (place_config(FILE_NAME, 0, path, NULL) != 0 || stat(path, &file) != 0 || file.st_uid != geteuid())
        return 0;
    if (place_load(PLACE_CONFIG, FILE_NAME, text, err) != 0) return -1;
    if (buf_append(text, "", 1) != 0) return err_set(err, ERR_MEMORY, "out of memory");
    bool valid = true;
    for (char *line = strtok_r(text->data, "\r\n", &rest); line != NULL; line = strtok_r(NULL, "\r\n", &rest))
        valid &= take_line(login, line);
    if (valid && login->user != NULL && login->servers != NULL) return 0;
    return err_set(err, ERR_INVALID, "%s is damaged; delete it, and run herald login --save again", path);
}

// Later commands may run in another directory, so the path must be absolute.
static int append_path(struct buf *out, const char *key, const char *path, struct err *err) {
    if (path == NULL) return 0;
    char *whole = realpath(path, NULL);
    if (whole == NULL) return err_system(err, errno, "cannot find %s", path);
    int status = strpbrk(whole, "\r\n") != NULL ? err_set(err, ERR_INVALID, "a path has a line break")
                 : buf_printf(out, "%s %s\n", key, whole) != 0 ? err_set(err, ERR_MEMORY, "out of memory")
                                                               : 0;
    free(whole);
    return status;
}

// A URL is saved without the stream port that it has reported, because the next network may block that port.
int saved_login_write(const struct args *args, struct err *err) {
    const struct target *target = args->target;
    const struct security *security = &target->security;
    bool was_found = target->directory != NULL || args->discover;
    char path[PLACE_MAX];
    struct buf text = {0};
    int status = buf_printf(&text, "user %s\nservers ", target->user) ||
                         addresses_write(was_found ? &args->route->servers : &target->servers, &text) ||
                         buf_append_text(&text, security->tls         ? "\nencryption tls\n"
                                                : security->plaintext ? "\nencryption plaintext\n"
                                                                      : "\n") ||
                         (security->fingerprint && buf_printf(&text, "key %s\n", security->fingerprint))
                     ? err_set(err, ERR_MEMORY, "out of memory")
                     : 0;
    if (status != 0 || append_path(&text, "directory", target->directory, err) != 0 ||
        append_path(&text, "ca", security->ca, err) != 0 || place_config(FILE_NAME, 1, path, err) != 0 ||
        place_write(path, buf_str(&text), err) != 0)
        status = -1;
    buf_free(&text);
    return status;
}

static bool shares_server(const struct saved_login *login, const struct args *args) {
    const struct security any = {.plaintext = true};
    struct addresses saved;
    const char *address;
    if (addresses_of_list(&saved, login->servers, false, &any, NULL) != 0) return false;
    for (size_t i = 0; (address = addresses_at(&saved, i)) != NULL; i++)
        if (addresses_have(&args->route->servers, str_of(address))) return true;
    return false;
}

int saved_login_remove(const struct args *args, bool *removed, struct err *err) {
    char path[PLACE_MAX];
    struct saved_login login;
    struct buf text = {0};
    int status = saved_login_read(&login, &text, err);
    *removed = status == 0 && login.user != NULL &&
               saved_is_same_user(str_of(login.user), args->target->user) && shares_server(&login, args);
    buf_free(&text);
    if (*removed && (place_config(FILE_NAME, 0, path, err) != 0 || unlink(path) != 0))
        status = err_system(err, errno, "cannot remove %s", path);
    return status;
}
