// Reads the secrets that a site file has or names. See site_file.h.
#include "cli/site_file/site_file.h"

#include "base/scan.h"
#include "base/secret_file.h"
#include "cli/local/place.h"
#include "lists/decode.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#define SECRET_FILE_MAX 4200 // bytes, which hold the longest password in any encoding

// A relative path starts at the folder of the site file, so that the working directory does not matter. Sets errno.
static bool is_readable(const struct site_file *file, const char *name, char path[PLACE_MAX]) {
    const char *slash = name[0] != '/' ? strrchr(file->path, '/') : NULL;
    int len = snprintf(path, PLACE_MAX, "%.*s%s", slash != NULL ? (int)(slash + 1 - file->path) : 0,
                       file->path, name);
    errno = ENAMETOOLONG;
    return len < PLACE_MAX && access(path, R_OK) == 0;
}

// Everybody who reads the file would know such a password, and correcting the file would not change it.
static bool is_placeholder(const struct site_file *file, const char *value) {
    char path[PLACE_MAX];
    return (strstr(value, "{{") != NULL && strstr(value, "}}") != NULL) || value[0] == '$' ||
           strstr(value, "secrets/") != NULL || (value[0] != '\0' && is_readable(file, value, path));
}

static int read_file(const struct site_file *file, const char *name, struct buf *text, struct err *err) {
    char path[PLACE_MAX];
    if (!is_readable(file, name, path))
        return err_set(err, ERR_SYSTEM, "cannot open the secret file (%s); %s", strerror(errno),
                       errno == EACCES ? "give it to the user who runs this command"
                                       : "create it, or correct the path");
    if (place_read(path, SECRET_FILE_MAX, 1, text, err) != 0) return -1;
    if (str_starts_with(buf_str(text), SITE_VAULT_MARK)) return err_set(err, ERR_INVALID, SITE_IS_ENCRYPTED);
    return decode_whole(text, err) == 0
               ? 0
               : err_set(err, ERR_INVALID, "%s is not plain text in UTF-8; save it as UTF-8", path);
}

void site_put_secret(struct site_file *file, const struct site_object *object, const struct site_pair *pair,
                     struct json_writer *json) {
    const struct site_section *section = &site_sections[object->kind];
    const char *value = site_read_text(file, object, pair->key, pair->value);
    bool is_path = strcmp(pair->key, section->secret_file_key) == 0;
    struct buf text = {0};
    struct err err;
    if (value == NULL) return;
    file->has_inline_secret |= !is_path;
    if (is_path && site_find_pair(&object->keys, section->secret_key) != NULL) {
        site_mistake(file, pair->line, object, pair->key, "the entry also has %s; keep only one",
                     section->secret_key);
    } else if (!is_path && is_placeholder(file, value)) {
        site_mistake(
            file, pair->line, object, pair->key,
            "this looks like a path or an unfilled template; put the secret into a file, and write %s",
            section->secret_file_key);
    } else if (is_path && read_file(file, value, &text, &err) != 0) {
        site_mistake(file, pair->line, object, pair->key, "%s", err.text);
    } else {
        // Spaces can be part of a password.
        struct str secret = str_trim(is_path ? decode_unmarked(buf_str(&text)) : str_of(value),
                                     object->kind == SITE_USER ? "\r\n" : " \t\r\n");
        if (secret.len > 0 && text_is_one_line(secret))
            json_put_str(json, section->secret_field, secret);
        else
            site_mistake(file, pair->line, object, pair->key,
                         "the secret must be one line of UTF-8 text, and must not be empty");
    }
    buf_wipe(&text);
}

void site_warn_of_inline_secret(const struct site_file *file) {
    struct stat status;
    if (file->has_inline_secret && strcmp(file->path, "-") != 0 && stat(file->path, &status) == 0 &&
        S_ISREG(status.st_mode) && (status.st_mode & 077) != 0 &&
        !secret_file_is_managed(file->path, &status))
        say("warning: %s contains a secret, and other users can read it; use a key that ends with -file",
            file->path);
}
