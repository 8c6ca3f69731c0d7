// Reads a client secret from a file. See client_secret.h.
#include "cli/manage/client_secret.h"

#include "base/scan.h"
#include "cli/local/place.h"
#include "cli/say.h"
#include "lists/decode.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#define FILE_MAX 4096 // bytes, which hold the longest secret in any encoding

// Any file mode is accepted, because the file usually belongs to the application.
static int read_secret(const char *path, struct buf *file, struct buf *secret, struct err *err) {
    const char *source = strcmp(path, "-") == 0 ? "/dev/stdin" : path;
    if (access(source, R_OK) != 0) {
        // The path is not repeated, because it may be the secret itself.
        if (errno != ENOENT) return err_system(err, errno, "cannot open the file");
        return err_set(err, ERR_ABSENT,
                       "the file does not exist; give the path of a file that has the secret");
    }
    if (place_read(source, FILE_MAX, 0, file, err) != 0) return -1;
    if (decode_whole(file, err) != 0 || !text_is_utf8(buf_str(file)))
        return err_set(err, ERR_INVALID, "%s is not plain text in UTF-8; save it as UTF-8", path);
    struct str line = str_trim(decode_unmarked(buf_str(file)), " \t\n\v\f\r");
    if (line.len == 0 || !text_is_one_line(line))
        return err_set(err, ERR_INVALID, "%s must have the secret on one line, and nothing else", path);
    return buf_append_str(secret, line) == 0 ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

bool client_secret_read(const char *path, struct buf *secret) {
    struct buf file = {0};
    struct err err = {0};
    int rc = read_secret(path, &file, secret, &err);
    if (rc != 0) say("--client-secret-file: %s", err.text);
    buf_wipe(&file);
    return rc == 0;
}
