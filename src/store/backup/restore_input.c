// Reads the backup that is being restored. See restore_private.h.
#include "store/backup/restore_private.h"

#include <errno.h>
#include <unistd.h>

int restore_report(const struct store_restore *how, uint64_t copied, const char *doing, struct err *err) {
    if (how->on == NULL || how->on(how->context, copied, doing)) return 0;
    return err_set(err, ERR_BUSY, "the restore was cancelled");
}

int restore_read(struct restore_input *input, uint64_t len, struct str *bytes, struct err *err) {
    size_t wanted = len < RESTORE_PIECE ? (size_t)len : RESTORE_PIECE;
    *bytes = (struct str){input->piece, 0};
    while (bytes->len < wanted) {
        if (restore_report(input->how, input->check.size + bytes->len, NULL, err) != 0) return -1;
        ssize_t got = read(input->fd, input->piece + bytes->len, wanted - bytes->len);
        if (got < 0 && errno == EINTR) continue;
        if (got < 0) return err_system(err, errno, "the backup cannot be read");
        if (got == 0) break;
        bytes->len += (size_t)got;
    }
    backup_check_add(&input->check, *bytes);
    return 0;
}

int restore_write_failed(const struct store_restore *how, int errnum, struct err *err) {
    if (errnum == ENOSPC || errnum == EDQUOT)
        return err_set(err, ERR_STORAGE, "the disk is full: free some space (%s)", how->directory);
    return err_system(err, errnum, "cannot write to %s", how->directory);
}
