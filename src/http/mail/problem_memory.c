// The record of mailed problems. See problem_memory.h. Each line of the file is "NAME GONE_MS".
#include "http/mail/problem_memory.h"

#include "base/log.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define FILE_SIZE 2048
#define FORGET_MS (24 * 3600 * 1000)

static void read_line(struct problem_memory *memory, struct str line) {
    const char *space = memchr(line.ptr, ' ', line.len);
    uint64_t gone_ms;
    if (space == NULL) return;
    struct str name = {line.ptr, (size_t)(space - line.ptr)};
    if (!text_parse_u64((struct str){space + 1, line.len - name.len - 1}, &gone_ms) || gone_ms > INT64_MAX)
        return;
    for (enum listed_id id = 0; id < LISTED_COUNT; id++) {
        if (!str_equal_text(name, problem_list_name(id))) continue;
        memory->mailed |= LISTED_BIT(id);
        memory->gone_ms[id] = (int64_t)gone_ms;
    }
}

void problem_memory_load(struct problem_memory *memory, const char *directory) {
    struct buf bytes = {0};
    struct err err;
    *memory = (struct problem_memory){0};
    (void)snprintf(memory->path, sizeof memory->path, "%s/problems", directory);
    memory->unsaved = atomic_file_read(memory->path, false, &bytes, &err) != 0;
    for (struct str rest = buf_str(&bytes), line; text_line(&rest, &line);) read_line(memory, line);
    buf_free(&bytes);
}

void problem_memory_update(struct problem_memory *memory, uint64_t present, uint64_t mailed, int64_t now_ms) {
    uint64_t before = memory->mailed;
    memory->mailed |= mailed;
    for (enum listed_id id = 0; id < LISTED_COUNT; id++) {
        int64_t gone_ms = memory->gone_ms[id];
        if (gone_ms != 0 && now_ms - gone_ms >= FORGET_MS) memory->mailed &= ~LISTED_BIT(id);
        if ((memory->mailed & ~present & LISTED_BIT(id)) == 0)
            gone_ms = 0;
        else if (gone_ms == 0 || gone_ms > now_ms)
            gone_ms = now_ms;
        if (gone_ms != memory->gone_ms[id]) memory->unsaved = true;
        memory->gone_ms[id] = gone_ms;
    }
    if (memory->mailed != before) memory->unsaved = true;
}

void problem_memory_save(struct problem_memory *memory) {
    char text[FILE_SIZE];
    size_t len = 0;
    struct err err;
    if (!memory->unsaved) return;
    memory->unsaved = false;
    for (enum listed_id id = 0; id < LISTED_COUNT; id++)
        if ((memory->mailed & LISTED_BIT(id)) != 0)
            len += (size_t)snprintf(text + len, sizeof text - len, "%.32s %" PRId64 "\n",
                                    problem_list_name(id), memory->gone_ms[id]);
    memset(text + len, '\n', sizeof text - len);
    int fd = open(memory->path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0 || write(fd, text, sizeof text) != (ssize_t)sizeof text) {
        (void)err_system(&err, errno, "cannot write %s", memory->path);
        log_warn(L_MSG("an e-mail about a problem may be repeated after a restart"), L_STR("why", err.text));
    }
    if (fd >= 0) close(fd);
}
