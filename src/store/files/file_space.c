// Measures the disk space that is left for uploaded files. See file_space.h.
#include "store/files/file_space.h"

#include "store/backup/backup_space.h"
#include "store/backup/image.h"
#include "store/files/file_bytes.h"
#include "store/files/files_private.h"

#include <stdio.h>
#include <sys/stat.h>

#define FIGURE_MAX (UINT64_C(1) << 60) // It keeps the figures that another node reports from overflowing.

struct file_space file_space_measure(const char *directory) {
    char path[FILE_PATH_SIZE];
    struct store_room room;
    struct stat database;
    if (!store_room(directory, &room)) return (struct file_space){0};
    struct file_space space = {.is_known = true,
                               .free = backup_space_add_surplus(room.free, FILE_SPACE_RESERVE / 4)};
    file_folder_path(directory, path);
    if (store_room(path, &room) && room.free < space.free && !store_image_is_on_disk(directory, path))
        space.free = room.free;
    (void)snprintf(path, sizeof path, "%s/" STORE_FILE, directory);
    if (stat(path, &database) == 0) space.database = (uint64_t)database.st_size;
    return space;
}

static int64_t bounded(uint64_t bytes) {
    return (int64_t)(bytes < FIGURE_MAX ? bytes : FIGURE_MAX);
}

int64_t file_space_spare(const struct file_space *space) {
    if (!space->is_known) return INT64_MAX;
    return bounded(space->free) - 3 * bounded(space->database) - (int64_t)FILE_SPACE_RESERVE;
}

int store_unwritten_bytes(struct store *store, uint64_t *bytes, struct err *err) {
    int64_t sum = 0;
    struct row row = ROW_BEGIN(store, STATEMENT_FILES_UNWRITTEN);
    if (row_take_number(&row, &sum, err) < 0) return -1;
    *bytes = (uint64_t)sum;
    return 0;
}
