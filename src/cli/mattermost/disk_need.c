// Estimates the disk space of an import. See disk_need.h.
#include "cli/mattermost/disk_need.h"

#include "base/size_text.h"
#include "store/files/file_bytes.h"
#include "store/files/file_volume.h"
#include "store/messages/messages.h"
#include "store/messages/signature.h"

#include <inttypes.h>
#include <sys/stat.h>

#define MIB        (UINT64_C(1) << 20)
#define PAGE       UINT64_C(4096)      // a page of the database, and a block of the file system
#define FIGURE_MAX (UINT64_C(1) << 60) // It keeps the sizes that an archive states from overflowing.
#define HEADROOM   (8 * MIB)           // for the running server's write-ahead log, and its first messages

// What the database grows by, with the indexes of each table. These are measured, and rounded up.
#define MESSAGE_COLUMNS 100 // beside the body
#define MESSAGE_INDEXES 150 // with the table's interior pages
#define THREAD_BYTES    150 // more for a message in a thread
#define REACTION_BYTES  130
#define FILE_BYTES      400
#define ENTRY_BYTES     250 // for each entry of the catalog, such as a room or a membership

// A row that fits in a page is never split, so the rest of the page can stay empty.
static uint64_t in_pages(uint64_t row) {
    return row <= PAGE ? PAGE / (PAGE / row) : row + PAGE / 2;
}

static bool has_own_volume(const char *directory) {
    char folder[FILE_PATH_SIZE];
    struct stat data, files;
    file_folder_path(directory, folder);
    return stat(directory, &data) == 0 && stat(folder, &files) == 0 && data.st_dev != files.st_dev;
}

struct disk_need disk_need_begin(struct store *store, const char *directory, uint64_t history_bytes) {
    const struct store_room volume = file_volume_check(directory).disk;
    struct disk_need need = {.history = history_bytes,
                             .has_own_volume = has_own_volume(directory),
                             .volume_free = volume.all > 0 ? volume.free : FIGURE_MAX};
    if (!store_image_space(store, &need.before)) need.before.free = FIGURE_MAX;
    return need;
}

void disk_need_add(struct disk_need *need, const struct post *post) {
    need->rows += in_pages(MESSAGE_COLUMNS + post->body_len) + MESSAGE_INDEXES +
                  (post->thread != 0 ? THREAD_BYTES : 0) + (uint64_t)post->reaction_count * REACTION_BYTES +
                  (uint64_t)post->file_count * FILE_BYTES;
    need->index += in_pages(sizeof(uint64_t) + signature_size(post->text_len));
    need->spool += post_size(post);
    need->history += MESSAGE_OVERHEAD + post->body_len;
    for (size_t i = 0; i < post->file_count && need->files < FIGURE_MAX; i++)
        need->files += (post_files(post)[i].entry.size / PAGE + 1) * PAGE;
}

void disk_need_add_places(struct disk_need *need, const struct catalog *catalog) {
    need->rows += catalog->entries * ENTRY_BYTES;
}

void disk_need_correct(struct disk_need *need, struct store *store) {
    struct image_space now;
    if (store_image_space(store, &now) && now.needed > need->before.needed + need->rows)
        need->rows = now.needed - need->before.needed;
}

uint64_t disk_need_total(const struct disk_need *need) {
    // The server extends the index only while a sixteenth of the history fits three times more (message_index.c).
    uint64_t running = 2 * (need->rows + need->index) + need->history / 16 * 3;
    uint64_t writing = need->spool + need->rows;
    return (running > writing ? running : writing) + need->before.needed + HEADROOM +
           (need->has_own_volume ? 0 : need->files);
}

static int check_disk(const char *disk, uint64_t needed, uint64_t free, struct err *err) {
    char needed_text[SIZE_TEXT_SIZE], free_text[SIZE_TEXT_SIZE];
    if (needed <= free) return 0;
    return err_set(
        err, ERR_LIMIT,
        "the import needs %s on the disk of %s, which has only %s free: free or add %" PRIu64 " MiB",
        size_text(needed, needed_text), disk, size_text(free, free_text), (needed - free + MIB - 1) / MIB);
}

int disk_need_check(const struct disk_need *need, struct err *err) {
    if (check_disk("the data directory", disk_need_total(need), need->before.free, err) != 0) return -1;
    return need->has_own_volume ? check_disk("the folder files", need->files, need->volume_free, err) : 0;
}

bool disk_need_allows_uploads(const struct disk_need *need) {
    uint64_t growth = need->rows + need->index;
    uint64_t data_free = need->before.free - growth - (need->has_own_volume ? 0 : need->files);
    uint64_t files_free = need->has_own_volume ? need->volume_free - need->files : data_free;
    const struct file_space space = {.is_known = true,
                                     .free = files_free < data_free ? files_free : data_free,
                                     .database = need->before.database + growth};
    return file_space_spare(&space) > 0;
}
