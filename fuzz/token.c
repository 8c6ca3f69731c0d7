// Join tokens. Checked: what is read is written and read again the same; nothing but the word itself gets through.
//
// Input: a byte; odd: the rest is what a token holds, and gets its checksum here, or nobody would ever find one; even:
// the rest is the text.
#include "base/secret.h"
#include "cluster/members/member_token.h"
#include "world.h"

#include <ctype.h>

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void put_word(struct str bytes, struct buf *text) {
    uint64_t held = 0;
    unsigned bits = 0;
    check(buf_append_text(text, "heraldjoin") == 0);
    for (size_t i = 0; i < bytes.len; i++) {
        held = held << 8 | (uint8_t)bytes.ptr[i];
        for (bits += 8; bits >= 5; bits -= 5)
            check(buf_append(text, &"abcdefghijklmnopqrstuvwxyz234567"[held >> (bits - 5) & 31], 1) == 0);
    }
    if (bits > 0)
        check(buf_append(text, &"abcdefghijklmnopqrstuvwxyz234567"[held << (5 - bits) & 31], 1) == 0);
}

static void seal(struct str held, struct buf *text) {
    const struct secret_key none = {0};
    struct secret_digest digest;
    struct buf bytes = {0};
    secret_digest(&none, held, &digest);
    check(buf_append_str(&bytes, held) == 0 && buf_append(&bytes, digest.bytes, 4) == 0);
    put_word(buf_str(&bytes), text);
    buf_free(&bytes);
}

// Without white space, in lower case.
static void plain(struct str text, struct buf *word) {
    for (size_t i = 0; i < text.len; i++) {
        char c = (char)tolower((unsigned char)text.ptr[i]);
        if (strchr(" \t\r\n", c) == NULL) check(buf_append(word, &c, 1) == 0);
    }
}

static void take(struct str text) {
    struct token token, again;
    struct buf written = {0}, word = {0};
    struct err err = {0};
    char *copy = copy_of(text);
    int rc = token_read((struct str){copy, text.len}, &token, &err);
    free(copy);
    if (rc != 0) {
        check(err.text[0] != '\0' && (err.code == ERR_INVALID || err.code == ERR_VERSION));
        return;
    }
    check(token.count > 0 && token.count <= TOKEN_ADDRESSES);
    check(token_write(&token, &written, &err) == 0);
    plain(text, &word);
    check(str_equal(buf_str(&written), buf_str(&word)));
    check(token_read(buf_str(&written), &again, &err) == 0 && again.count == token.count);
    buf_free(&written);
    buf_free(&word);
}

int LLVMFuzzerInitialize(int *argc, char ***argv) {
    (void)argc, (void)argv;
    check(secret_init(NULL) == 0);
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    if (size == 0) return 0;
    struct str rest = {(const char *)data + 1, size - 1};
    struct buf text = {0};
    if (data[0] & 1) seal(rest, &text);
    take(data[0] & 1 ? buf_str(&text) : rest);
    buf_free(&text);
    return 0;
}
