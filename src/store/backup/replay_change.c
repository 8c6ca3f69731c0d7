// Applies and lists the changes of the replay. See replay_private.h.
#include "store/backup/replay_private.h"

#include "base/shell_word.h"
#include "wire/batch_rules.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

int replay_out_of_memory(struct replay *replay) {
    replay->is_broken = true;
    return err_set(replay->err, ERR_MEMORY, "out of memory");
}

int replay_apply(struct replay *replay, const struct named *named, struct change *change) {
    struct answer answer;
    change->at_ms = named->at_ms;
    change->machine = true;
    batch_choose_rules(change, false);
    // The earlier database knows which secrets are revoked for good, and a site file may have reused this one.
    change->extension.keeps_secret = change->extension.tracks_secrets;
    enum outcome outcome = store_apply(replay->restored, change, &answer, replay->err);
    if (outcome == OUTCOME_DONE) return 0;
    if (outcome != OUTCOME_FAILED)
        return err_set(replay->err, ERR_INVALID, "the restored database refused the change %s (%s)",
                       change_kind_name(change->kind),
                       answer.refusal != NULL ? answer.refusal : outcome_name(outcome));
    replay->is_broken = true;
    return -1;
}

int replay_option(struct buf *options, const char *name, const char *value) {
    return buf_printf(options, " %s", name) || shell_word_append(options, str_of(value));
}

static int append_command(struct buf *out, const struct undo *undo) {
    bool has_dash = false;
    if (undo->words == NULL) return 0;
    int failed = buf_append_text(out, undo->words);
    size_t count = 0;
    for (; count < sizeof undo->operands / sizeof *undo->operands && undo->operands[count] != NULL; count++)
        has_dash |= undo->operands[count][0] == '-';
    if (has_dash) failed = failed || buf_append_str(out, undo->options) || buf_append_text(out, " --");
    for (size_t i = 0; i < count; i++) failed = failed || shell_word_append(out, str_of(undo->operands[i]));
    return failed || (!has_dash && buf_append_str(out, undo->options));
}

int replay_list(struct replay *replay, struct undo undo, const char *format, ...) {
    struct buf *ended = &replay->report->ended;
    char what[1024];
    va_list list;
    va_start(list, format);
    (void)vsnprintf(what, sizeof what, format, list);
    va_end(list);
    if (buf_append(&replay->starts, &ended->len, sizeof ended->len) != 0 ||
        buf_append(ended, what, strlen(what) + 1) != 0 || append_command(ended, &undo) != 0 ||
        buf_append(ended, "", 1) != 0)
        return replay_out_of_memory(replay);
    replay->report->count++;
    return 0;
}

int replay_finish_report(struct replay *replay) {
    struct buf *ended = &replay->report->ended, reversed = {0};
    size_t end = ended->len, start;
    for (size_t i = replay->report->count; i-- > 0; end = start) {
        memcpy(&start, replay->starts.data + i * sizeof start, sizeof start);
        if (buf_append(&reversed, ended->data + start, end - start) == 0) continue;
        buf_free(&reversed);
        return replay_out_of_memory(replay);
    }
    buf_free(ended);
    *ended = reversed;
    return 0;
}
