// A list of the roll, page by page.
#include "cli/connect/pages.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

int pages_add(const struct pages *pages, const struct value *page, struct buf *out, struct buf *next) {
    struct value_walk walk = value_walk(value_member(page, pages->things));
    struct str following = value_member_text(page, "next");
    const struct value *thing;
    int status = 0;
    if (following.len > 0 && str_equal(following, buf_str(next))) { // it would never end
        say("the server returned the same page twice; check that this is a Herald server");
        return -1;
    }
    while (!status && (thing = value_next(&walk))) status = pages->add(pages->context, out, thing);
    buf_truncate(next, 0);
    if (!status) status = buf_append_str(next, following);
    if (status) say("out of memory");
    return status ? -1 : 0;
}

// Asks for the page that `next` begins with; nothing: the first.
static enum exits ask_page(const struct pages *pages, struct ask *ask, const struct buf *next) {
    char path[SERVERS_PATH_MAX];
    api_fill(pages->api, ask, "GET", pages->path, pages->tail);
    if (next->len > 0) {
        int len = snprintf(path, sizeof path, "%s&after=", ask->path);
        if (len < 0 || (size_t)len + 3 * next->len >= sizeof path) {
            say("the request for the next page is too long; use a shorter prefix");
            return EXIT_REFUSED;
        }
        api_fill(pages->api, ask, "GET", path, buf_str(next));
    }
    ask->patient |= pages->patient;
    return api_ask(pages->api, ask);
}

static enum exits write_page(const struct pages *pages, const struct ask *ask, bool first, struct buf *next) {
    struct buf out = {0};
    const struct value *page = api_value(pages->api, ask);
    enum exits outcome = EXIT_REFUSED;
    if (!page) return outcome;
    if (first && buf_append_str(&out, pages->heading))
        say("out of memory");
    else if (pages_add(pages, page, &out, next) == 0)
        outcome = EXIT_DONE;
    bool failed = outcome == EXIT_DONE && say_raw(pages->fd, buf_str(&out));
    if (failed && say_unread()) {
        buf_truncate(next, 0); // no more pages
    } else if (failed) {
        say("cannot write to %s: %s", pages->where, strerror(errno));
        outcome = EXIT_REFUSED;
    }
    buf_free(&out);
    return outcome;
}

enum exits pages_write(const struct pages *pages) {
    struct buf next = {0};
    enum exits outcome;
    bool first = true;
    do {
        struct ask ask = {0};
        outcome = ask_page(pages, &ask, &next);
        if (outcome == EXIT_DONE) outcome = write_page(pages, &ask, first, &next);
        ask_fini(&ask);
        first = false;
    } while (outcome == EXIT_DONE && next.len > 0);
    buf_free(&next);
    return outcome;
}

enum exits pages_visit(struct api *api, const char *path, const char *tail, const char *things,
                       int (*add)(void *context, struct buf *out, const struct value *thing), void *context) {
    return pages_write(&(struct pages){.api = api,
                                       .path = path,
                                       .tail = str_of(tail),
                                       .things = things,
                                       .fd = STDOUT_FILENO,
                                       .where = "standard output",
                                       .add = add,
                                       .context = context});
}

enum exits pages_print(struct api *api, const char *path, const char *tail, const char *things,
                       output_describe *line, const struct table_column *columns) {
    struct table_list list = {api->args, api->parser, line, columns};
    return table_end(&list, pages_visit(api, path, tail, things, table_add, &list));
}
