// Which accounts other servers know, from one start to the next. See neighbours.h.
#include "stream/links/neighbours.h"

#include "base/log.h"
#include "base/whole.h"

#include <stdio.h>
#include <unistd.h>

#define PATH_MOST 4096

void neighbours_take(const char *directory, uint64_t clock, struct acquaint *acquaint) {
    char path[PATH_MOST];
    struct buf bytes = {0};
    struct err err;
    snprintf(path, sizeof path, "%s/" NEIGHBOURS_FILE, directory);
    if (whole_read(path, false, &bytes, &err) == 0 && unlink(path) == 0)
        acquaint_read(acquaint, buf_str(&bytes));
    else
        acquaint->before = clock;
    buf_free(&bytes);
}

void neighbours_leave(const char *directory, uint64_t clock, const struct acquaint *acquaint) {
    char path[PATH_MOST];
    struct buf bytes = {0};
    struct err err = {.text = "memory is out"};
    snprintf(path, sizeof path, "%s/" NEIGHBOURS_FILE, directory);
    if (acquaint_write(acquaint, clock, &bytes) != 0 || whole_write(path, 0600, buf_str(&bytes), &err) != 0)
        log_warn(L_MSG("it is not kept which accounts other servers know"), L_STR("why", err.text));
    buf_free(&bytes);
}
