// Groups refusals by their advice. See advice.h.
#include "cli/advice.h"

#include "cli/say.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

struct refused_user {
    struct refused_user *next;
    uint64_t line;
    char text[];
};

struct advice {
    struct advice *next;
    struct refused_user *users;
    char text[];
};

static struct advice *find_or_add(struct advice **list, struct str text) {
    struct advice *advice = *list;
    while (advice != NULL && !str_equal_text(text, advice->text)) advice = advice->next;
    if (advice != NULL) return advice;
    advice = calloc(1, sizeof *advice + text.len + 1);
    if (advice == NULL) return NULL;
    memcpy(advice->text, text.ptr, text.len);
    LL_PREPEND(*list, advice);
    return advice;
}

bool advice_add(struct advice **list, uint64_t line, struct str refusal) {
    const char *end = refusal.len > 0 ? memrchr(refusal.ptr, '\n', refusal.len) : NULL;
    if (end == NULL) return false;
    const struct str first = {refusal.ptr, (size_t)(end - refusal.ptr)};
    refusal = (struct str){end + 1, refusal.len - first.len - 1};
    struct refused_user *user = calloc(1, sizeof *user + refusal.len + 1);
    struct advice *advice = user != NULL ? find_or_add(list, first) : NULL;
    if (advice == NULL) {
        free(user);
        return false;
    }
    user->line = line;
    memcpy(user->text, refusal.ptr, refusal.len);
    LL_PREPEND(advice->users, user);
    return true;
}

static int compare_users(const struct refused_user *a, const struct refused_user *b) {
    return a->line != b->line ? (a->line > b->line) - (a->line < b->line) : strcmp(a->text, b->text);
}

static int compare_advice(const struct advice *a, const struct advice *b) {
    return compare_users(a->users, b->users);
}

// An import finishes its lines in any order, but a dry run must print the same as the real run.
void advice_say(struct advice **list, const char *file) {
    for (struct advice *advice = *list; advice != NULL; advice = advice->next)
        LL_SORT(advice->users, compare_users);
    LL_SORT(*list, compare_advice);
    for (struct advice *advice; (advice = *list) != NULL; free(advice)) {
        *list = advice->next;
        for (struct str rest = str_of(advice->text), line; text_line(&rest, &line);)
            say("%s%.*s", line.ptr == advice->text ? "refused, because " : "- ", (int)line.len, line.ptr);
        for (struct refused_user *user; (user = advice->users) != NULL; free(user)) {
            advice->users = user->next;
            say("%s%sline %" PRIu64 ": %s", file != NULL ? file : "", file != NULL ? ": " : "", user->line,
                user->text);
        }
    }
}
