// Quotes a word for the shell. See shell_word.h.
#include "base/shell_word.h"

#include <string.h>

int shell_word_append(struct buf *line, struct str word) {
    static const char safe[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./:=@%+,-";
    bool plain = word.len > 0;
    for (size_t i = 0; i < word.len && plain; i++) plain = memchr(safe, word.ptr[i], sizeof safe - 1) != NULL;
    if (plain) return buf_append_text(line, " ") || buf_append_str(line, word);
    int status = buf_append_text(line, " '");
    for (size_t i = 0; i < word.len && !status; i++)
        status = word.ptr[i] == '\'' ? buf_append_text(line, "'\\''") : buf_append(line, word.ptr + i, 1);
    return status || buf_append_text(line, "'");
}
