// Decides whether the server may start. See start_check.h.
#include "daemon/start_check.h"

#include "base/atomic_file.h"
#include "base/byte_order_mark.h"
#include "base/log.h"
#include "base/startup_step.h"
#include "base/user_name.h"
#include "cluster/members/member.h"
#include "store/backup/reset.h"
#include "store/backup/upgrade_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define TOKEN_MOST 4096u

static int read_input(struct buf *token, struct err *err) {
    while (token->len < TOKEN_MOST) {
        if (buf_reserve(token, 1024) != 0) return err_set(err, ERR_MEMORY, "out of memory");
        ssize_t got = read(STDIN_FILENO, token->data + token->len, 1024);
        if (got < 0 && errno == EINTR) continue;
        if (got < 0) return err_system(err, errno, "cannot read the join token from standard input");
        if (got == 0) break;
        token->len += (size_t)got;
    }
    return 0;
}

// A file that root has copied to the machine belongs to root, and is often in root's home directory.
static int read_file(const char *file, struct buf *token, struct err *err) {
    char user[USER_NAME_SIZE];
    if (atomic_file_read(file, true, token, err) == 0) return 0;
    if (access(file, R_OK) == 0 || errno != EACCES) return -1;
    (void)user_name(geteuid(), user);
    return err_set(err, ERR_SYSTEM,
                   "cannot open %s: Permission denied; keep the join token in a folder that the server can "
                   "read, such as /etc/herald, and run chown %s on the file",
                   file, user);
}

// Reads the join token without a byte order mark or trailing whitespace. A missing file counts as an empty token.
static int read_token(const struct config *config, struct buf *token, struct err *err) {
    const char *file = config->cluster.join_file;
    int rc = 0;
    if (file[0]) startup_step_set("reading the join token");
    if (config->cluster.join[0])
        rc =
            buf_append_text(token, config->cluster.join) == 0 ? 0 : err_set(err, ERR_MEMORY, "out of memory");
    else if (strcmp(file, "-") == 0)
        rc = read_input(token, err);
    else if (file[0])
        rc = read_file(file, token, err);
    if ((rc != 0 && err->code != ERR_ABSENT) || byte_order_mark_strip(token, "the join token", err) != 0)
        return -1;
    while (token->len > 0 && strchr(" \t\r\n", token->data[token->len - 1])) token->len--;
    return buf_append(token, "", 1) == 0 ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

static bool expects_token(const struct config *config) {
    return config->cluster.join_file[0] || config->cluster.join[0];
}

void start_check_log_remedies(const struct config *config) {
    char restore[CONFIG_PATH_MAX + 200], override[CONFIG_PATH_MAX + 200] = "remove the option join_file";
    (void)snprintf(restore, sizeof restore,
                   "if the whole cluster is lost, run herald restore FILE --data '%s' on one machine%s",
                   config->data, data_has(config->data, STORE_FILE) ? ", after herald cluster reset" : "");
    if (data_has(config->data, RESET_MARKER))
        (void)snprintf(override, sizeof override, "%sdelete %s/" RESET_MARKER,
                       expects_token(config) ? "remove the option join_file, and " : "", config->data);
    log_error(L_MSG("this machine is not a node of a cluster; if its data is on a disk that is not mounted, "
                    "mount it"),
              L_STR("to_join",
                    "run herald cluster token on a working node, save the token in a file of mode 0600 "
                    "that the option join_file names, and start this server again"),
              L_STR("to_restore", restore), L_STR("to_start_a_separate_server", override));
}

static int check_restored(const struct config *config, bool has_token, struct err *err) {
    if (has_token)
        return err_set(
            err, ERR_EXISTS,
            "this server has both a restored database and a join token: delete the token to create a "
            "cluster from that database, or run herald cluster reset to join the token's cluster");
    if (expects_token(config) && !config->cluster.address[0]) // The new cluster would be on loopback.
        return err_set(
            err, ERR_INVALID,
            "set the option cluster to this machine's address to create a cluster from the restored "
            "database, or remove the option join_file to run a single server");
    return 0;
}

static int refuse_without_token(const struct config *config, struct err *err) {
    const char *file = config->cluster.join_file;
    start_check_log_remedies(config);
    if (!expects_token(config))
        return err_set(
            err, ERR_INVALID,
            "herald cluster reset has set this server's data aside: join a cluster with the option "
            "join_file, or run herald restore");
    if (config->cluster.join[0] || strcmp(file, "-") == 0)
        return err_set(err, ERR_INVALID, "the join token is empty: create one with herald cluster token");
    return err_set(err, ERR_INVALID, "the join token file %s %s: create a token with herald cluster token",
                   file, access(file, F_OK) == 0 ? "is empty" : "does not exist");
}

static int check_data(const struct config *config, bool is_open, struct buf *token, struct err *err) {
    if (data_has(config->data, RESET_UNFINISHED))
        return err_set(err, ERR_INVALID,
                       "a reset was interrupted: run herald cluster reset --data '%s' again", config->data);
    if (member_check_left(config->data, err) != 0 || read_token(config, token, err) != 0) return -1;
    if (is_open && upgrade_copy_make(config->data, err) != 0) return -1; // data_is_restored migrates.
    if (member_is_there(config->data)) return 0;
    bool has_token = token->len > 1;
    int restored = data_is_restored(config->data, err);
    if (restored != 0) return restored < 0 ? -1 : check_restored(config, has_token, err);
    if (has_token || (!expects_token(config) && !data_has(config->data, RESET_MARKER))) return 0;
    return refuse_without_token(config, err);
}

// If the directory cannot be opened, opening the database reports the cause.
static int lock_directory(const char *data, int *lock, struct err *err) {
    *lock = open(data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return *lock >= 0 ? data_lock_for_server(*lock, data, err) : 0;
}

int start_check(const struct config *config, struct data_lock *lock, struct buf *token, struct err *err) {
    if (lock_directory(config->data, &lock->fd, err) != 0 ||
        check_data(config, lock->fd >= 0, token, err) != 0)
        return -1;
    if (lock->fd >= 0) return 0;
    lock->is_new = access(config->data, F_OK) != 0;
    return atomic_file_directory(config->data, err) == 0 ? lock_directory(config->data, &lock->fd, err) : -1;
}

void start_check_unlock(const struct config *config, const struct data_lock *lock) {
    if (lock->is_new) (void)rmdir(config->data);
    if (lock->fd >= 0) close(lock->fd);
}
