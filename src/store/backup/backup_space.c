// Counts and deletes the backups that may give way. See backup_space.h.
#include "store/backup/backup_space.h"

#include "base/clock.h"
#include "store/backup/image.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

#define YOUNG_EPOCH_MS (7 * 24 * 3600 * INT64_C(1000))

static atomic_uint_fast64_t surplus;

uint64_t backup_space_add_surplus(uint64_t free, uint64_t least) {
    return free < least ? free : free + atomic_load(&surplus);
}

struct all_series {
    char folder[BACKUP_PATH_SIZE];
    struct buf list; // of struct backup_series, by the time of their first backup
};

static void add_series(struct all_series *all, const struct backup_series *series) {
    const struct backup_series *known = (const struct backup_series *)all->list.data;
    for (size_t i = 0; i < all->list.len / sizeof *known; i++)
        if (backup_series_equal(&known[i], series)) return;
    (void)buf_append(&all->list, series, sizeof *series); // Without memory, the series is spared.
}

// An epoch is the time at which it began (epoch_next).
static bool is_spared(const struct backup_disk *disk, const struct backup_series *series) {
    return series->epoch != disk->epoch &&
           (disk->is_empty || clock_wall_ms() - YOUNG_EPOCH_MS < (int64_t)disk->epoch);
}

// Returns the number of series. The caller frees all->list.
static size_t find_series(const struct backup_disk *disk, struct all_series *all) {
    const char *data = disk->request.directory;
    struct dirent **entries = NULL;
    all->list = (struct buf){0};
    int count =
        backup_files_default_folder(data, all->folder) ? scandir(all->folder, &entries, NULL, alphasort) : 0;
    for (int i = 0; i < count; i++) {
        struct backup_series series = {.directory = all->folder};
        if (backup_files_identify(entries[i]->d_name, &series) == BACKUP_ENTRY_FILE &&
            !is_spared(disk, &series))
            add_series(all, &series);
        free(entries[i]);
    }
    free((void *)entries);
    if (disk->current != NULL && store_image_is_on_disk(data, disk->current->directory))
        add_series(all, disk->current);
    return all->list.len / sizeof(struct backup_series);
}

uint64_t backup_space_count(const struct backup_disk *disk) {
    struct all_series all;
    uint64_t bytes = 0;
    const size_t count = find_series(disk, &all);
    for (size_t i = 0; i < count; i++)
        bytes += backup_files_surplus((struct backup_series *)all.list.data + i);
    buf_free(&all.list);
    atomic_store(&surplus, bytes);
    return bytes;
}

bool backup_space_free(const struct backup_disk *disk, uint64_t extra) {
    const char *data = disk->request.directory;
    struct all_series all;
    const uint64_t most = atomic_load(&surplus);
    const int64_t spare = most > 0 ? store_image_spare(data, data) : INT64_MAX;
    if (spare >= (int64_t)extra) return false;
    const uint64_t needed = (uint64_t)((int64_t)extra - spare);
    if (extra > 0 && needed > most) return false;
    const size_t count = find_series(disk, &all);
    uint64_t freed = 0;
    for (size_t i = 0; i < count && freed < needed; i++)
        freed += backup_files_trim((struct backup_series *)all.list.data + i, &disk->request, needed - freed);
    buf_free(&all.list);
    // If that was not enough, any remaining backups are needed after all, or cannot be deleted.
    if (freed < needed)
        atomic_store(&surplus, 0);
    else
        (void)backup_space_count(disk);
    return true;
}
