// The list of problems. See problem_list.h.
#include "base/problem_list.h"

#include "base/clock.h"
#include "base/log.h"

#include <pthread.h>
#include <string.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static uint64_t listed;
_Static_assert(LISTED_COUNT <= 64, "a set of problems has 64 bits");
static struct listed_problem rows[LISTED_COUNT] = {
#define LISTED_ROW(kind, word, sentence) {.id = LISTED_##kind, .name = (word), .summary = (sentence)},
    LISTED_PROBLEMS(LISTED_ROW)
#undef LISTED_ROW
};

// Cuts between two characters, because the texts go into JSON.
static void copy_cut(const char *text, char copy[LISTED_TEXT_SIZE]) {
    size_t len = strnlen(text, LISTED_TEXT_SIZE - 1);
    while (len > 0 && ((unsigned char)text[len] & 0xc0) == 0x80) len--;
    memcpy(copy, text, len);
    copy[len] = '\0';
    // A path or an error of another program can have any encoding.
    if (text_is_utf8(str_of(copy))) return;
    for (size_t i = 0; i < len; i++)
        if ((unsigned char)copy[i] >= 0x80) copy[i] = '?';
}

void problem_list_set_public(enum listed_id id, const char *cause, const char *remedy, const char *sentence) {
    struct listed_problem *row = &rows[id];
    char kept[LISTED_TEXT_SIZE];
    copy_cut(remedy, kept);
    pthread_mutex_lock(&lock);
    bool is_new = (listed & LISTED_BIT(id)) == 0, is_news = is_new || strcmp(row->remedy, kept) != 0;
    if (is_new) row->since_ms = clock_wall_ms();
    listed |= LISTED_BIT(id);
    copy_cut(cause, row->cause);
    copy_cut(kept, row->remedy);
    copy_cut(sentence, row->sentence);
    pthread_mutex_unlock(&lock);
    if (is_news)
        log_warn(L_MSG(row->summary), L_STR("problem", row->name), L_STR("why", cause),
                 L_STR("cure", remedy));
}

void problem_list_set(enum listed_id id, const char *cause, const char *remedy) {
    problem_list_set_public(id, cause, remedy, "");
}

void problem_list_clear(enum listed_id id) {
    pthread_mutex_lock(&lock);
    bool was_listed = (listed & LISTED_BIT(id)) != 0;
    listed &= ~LISTED_BIT(id);
    pthread_mutex_unlock(&lock);
    if (was_listed) log_info(L_MSG("problem resolved"), L_STR("problem", rows[id].name));
}

size_t problem_list_read(struct listed_problem problems[LISTED_COUNT]) {
    size_t count = 0;
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < LISTED_COUNT; i++)
        if ((listed & LISTED_BIT(i)) != 0) problems[count++] = rows[i];
    pthread_mutex_unlock(&lock);
    return count;
}

uint64_t problem_list_current(void) {
    pthread_mutex_lock(&lock);
    uint64_t current = listed;
    pthread_mutex_unlock(&lock);
    return current;
}

bool problem_list_has(enum listed_id id) {
    return (problem_list_current() & LISTED_BIT(id)) != 0;
}

const char *problem_list_name(enum listed_id id) {
    return rows[id].name;
}

const char *problem_list_summary(enum listed_id id) {
    return rows[id].summary;
}
