// SSH public keys. The input is read as a .pub file, and also as the binary key of the type that it names.
// An accepted key must be stored as exactly two words, which parse to themselves and have a fingerprint.
#include "wire/ssh_key.h"
#include "base/base64.h"
#include "world.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void examine(struct str text) {
    struct buf stored = {0}, again = {0};
    char fingerprint[SSH_FINGERPRINT_SIZE];
    size_t spaces = 0;
    if (ssh_key_parse(text, &stored, NULL) != 0) {
        check(stored.len == 0);
        return;
    }
    for (size_t i = 0; i < stored.len; i++) spaces += stored.data[i] == ' ';
    check(spaces == 1 && stored.len <= SSH_KEY_MAX && text_is_one_line(buf_str(&stored)));
    check(ssh_key_parse(buf_str(&stored), &again, NULL) == 0 && str_equal(buf_str(&stored), buf_str(&again)));
    check(ssh_key_fingerprint(buf_str(&stored), fingerprint) == 0 &&
          strlen(fingerprint) == sizeof fingerprint - 1);
    buf_free(&stored);
    buf_free(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct str input = {(const char *)data, size};
    struct buf line = {0};
    examine(input);
    if (size < 4 || data[3] > size - 4) return 0;
    check(buf_append(&line, data + 4, data[3]) == 0 && buf_append_text(&line, " ") == 0 &&
          base64_encode(input, &line) == 0);
    examine(buf_str(&line));
    buf_free(&line);
    return 0;
}
