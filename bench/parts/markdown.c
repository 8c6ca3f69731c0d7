// The CPU time of finding a message's mentions and of writing its excerpt, for ordinary texts and for hostile texts
// at the size limit. Run it with `scripts/bench markdown`.
#include "render/markdown.h"
#include "render/excerpt.h"
#include "render/mention.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define TARGET_US 23000
#define ROUNDS    20

// A text is a line with `@ann`, then `first` repeated, then `middle`, then `last` repeated. The repetitions fill the limit.
static const struct shape {
    const char *name, *first, *middle, *last;
} shapes[] = {
    {"ordinary", "", "could you look at the build when you have a minute?", ""},
    {"ordinary, formatted", "", "**Lunch** at `12`, see [the menu](https://example.org/menu)", ""},
    {"nested marks", "*a _b ", "", "c_ d* "},
    {"unpaired marks", "**a ", "", "b_ "},
    {"nested brackets", "[", "", "]"},
    {"nested links", "[*a ", "", "](http://a)"},
    {"empty links", "[](", "", ""},
    {"unclosed addresses", "[a](http://", "", ""},
    {"links in a long paragraph", "a\n", "", "[](http://a)"},
    {"links without labels", "(http://a)", "", ""},
    {"nested lists", "- ", "*a*", "\n"},
    {"wide table with short rows", "", "|a|a|a|a|a|a|a|a\n|-|-|-|-|-|-|-|-\n", "|\n"},
    {"wide table", "|*a*", "\n", "|-"},
    {"brackets in cells", "", "|a\n-|-\n", "[|"},
    {"backslashes", "\\*", "", ""},
    {"backticks", "`a``", "", ""},
    {"escaped backticks", "\\``", "", ""},
    {"at signs", "@a.b,", "", ""},
};

static void repeat(struct buf *text, const char *part, size_t bytes) {
    for (size_t len = strlen(part); len > 0 && bytes >= len; bytes -= len)
        if (buf_append_text(text, part) != 0) abort();
}

static int visit(const struct login *login, void *context) {
    (void)context;
    return strcmp(login->fold, "ann") == 0;
}

static int look_up(const struct login *login, struct buf *out, void *context) {
    (void)out;
    return visit(login, context);
}

static double measure_us(struct str text) {
    struct buf excerpt = {0};
    clock_t start = clock();
    for (int i = 0; i < ROUNDS; i++)
        if (mentions_find(&(struct mention_search){.visit = visit}, NULL, text) != 0 ||
            excerpt_write(&excerpt, text, look_up, NULL) != 0)
            abort();
    buf_free(&excerpt);
    return (double)(clock() - start) * 1e6 / CLOCKS_PER_SEC / ROUNDS;
}

int main(void) {
    bool missed = false;
    for (const struct shape *shape = shapes; shape < shapes + sizeof shapes / sizeof *shapes; shape++) {
        struct buf text = {0};
        size_t room = MARKDOWN_TEXT_MAX - strlen("@ann\n") - strlen(shape->middle);
        if (buf_append_text(&text, "@ann\n") != 0) abort();
        repeat(&text, shape->first, shape->last[0] != '\0' ? room / 2 : room);
        if (buf_append_text(&text, shape->middle) != 0) abort();
        repeat(&text, shape->last, MARKDOWN_TEXT_MAX - text.len);
        double us = measure_us(buf_str(&text));
        printf("%-28s %6zu bytes %8.1f µs\n", shape->name, text.len, us);
        missed |= us > TARGET_US;
        buf_free(&text);
    }
    return missed;
}
