// Writes the options into the pages that have them, between two lines of each that say so: manual DOCS
#include "daemon/manual.h"
#include "cli/local/place.h"
#include "cli/man_page.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#define BEGIN "options: made of src/daemon/options.h"
#define END   "options: to here"

static const struct page {
    const char *name;
    void (*put)(struct buf *out);
    const char *begin, *end; // the marks around the generated part
} pages[] = {
    {"reference/configuration.md", manual_tables, BEGIN, END},
    {"man/herald.conf.5", manual_keys, BEGIN, END},
    {"man/heraldd.8", manual_flags, BEGIN, END},
    {"man/herald.1", man_page_reference, "Generated from the rows in src/cli", "End of the generated part"}};

// The page up to its first mark's line, what is between made anew, and the rest from the line of the second one.
static int write_page(const char *path, const struct page *page) {
    struct buf old = {0}, made = {0};
    struct err err = {.text = "out of memory"};
    int rc = place_read(path, 1 << 20, 0, &old, &err);
    if (rc == 0) rc = buf_append(&old, "", 1);
    if (rc != 0) goto out;
    const char *begin = strstr(old.data, page->begin), *end = begin ? strstr(begin, page->end) : NULL;
    if (end == NULL) {
        rc = err_set(&err, ERR_INVALID, "%s lacks the marks", path);
        goto out;
    }
    while (end[-1] != '\n') end--;
    buf_append(&made, old.data, (size_t)(strchr(begin, '\n') + 1 - old.data));
    page->put(&made);
    buf_append_text(&made, end);
    FILE *file = fopen(path, "we");
    bool written = file != NULL && fwrite(made.data, 1, made.len, file) == made.len;
    if (file == NULL || fclose(file) != 0 || !written) rc = err_system(&err, errno, "cannot write %s", path);
out:
    if (rc != 0) fprintf(stderr, "%s\n", err.text);
    buf_free(&old);
    buf_free(&made);
    return rc;
}

int main(int argc, char **argv) {
    int rc = 0;
    char path[4096];
    if (argc != 2) return fprintf(stderr, "use: manual DOCS   the folder with reference and man\n"), 2;
    for (size_t i = 0; i < sizeof pages / sizeof *pages; i++) {
        snprintf(path, sizeof path, "%s/%s", argv[1], pages[i].name);
        rc |= write_page(path, &pages[i]);
    }
    return rc ? 1 : 0;
}
