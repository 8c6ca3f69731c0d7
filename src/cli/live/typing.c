// The line that is being typed.
//
//   el_wgets ──► el_key ──► the owner's loop: server, signals, screen ──► a key
//
// libedit draws into nothing: it knows one cursor on an empty screen, while the window has other rows that
// change under it. What it has in its line is shown by cli/live/screen.h.
#include "cli/live/typing.h"

#include "base/buf.h"
#include "base/glyph.h"
#include "base/secret.h"
#include "cli/local/place.h"

#include <errno.h>
#include <fcntl.h>
#include <histedit.h>
#include <langinfo.h>
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct typing {
    EditLine *edit;
    HistoryW *history;
    FILE *nowhere;
    typing_key *key;
    void *context;
};

static int el_key(EditLine *edit, wchar_t *character) {
    struct typing *typing = NULL;
    el_wget(edit, EL_CLIENTDATA, (void **)&typing);
    return typing->key(typing->context, character);
}

// All other sequences come as what libedit knows (key_next).
static void bind_keys(EditLine *edit) {
    static const wchar_t *const keys[][2] = {
        {L"\\e[3~", L"ed-delete-next-char"},
        {L"^W", L"ed-delete-prev-word"},
    };
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        el_wset(edit, EL_BIND, keys[i][0], keys[i][1], NULL);
}

static int open_history(struct typing *typing) {
    HistEventW event;
    typing->history = history_winit();
    if (!typing->history) return -1;
    history_w(typing->history, &event, H_SETSIZE, HISTORY_LINES);
    history_w(typing->history, &event, H_SETUNIQUE, 1);
    el_wset(typing->edit, EL_HIST, history_w, typing->history);
    return 0;
}

struct typing *typing_open(typing_key *key, void *context, struct err *err) {
    // Which characters are letters is the locale's business, and text here is UTF-8 whatever the user has
    // set.
    if (!setlocale(LC_CTYPE, "") || strcmp(nl_langinfo(CODESET), "UTF-8") != 0)
        setlocale(LC_CTYPE, "C.UTF-8");
    struct typing *typing = calloc(1, sizeof *typing);
    if (!typing) goto memory;
    *typing = (struct typing){.key = key, .context = context, .nowhere = fopen("/dev/null", "we")};
    if (!typing->nowhere) {
        err_system(err, errno, "cannot open /dev/null");
        typing_close(typing);
        return NULL;
    }
    typing->edit = el_init_fd("herald", stdin, typing->nowhere, typing->nowhere, STDIN_FILENO, STDOUT_FILENO,
                              STDERR_FILENO);
    if (!typing->edit) goto memory;
    el_wset(typing->edit, EL_CLIENTDATA, typing);
    el_wset(typing->edit, EL_EDITOR, L"emacs");
    el_wset(typing->edit, EL_SIGNAL, 0);
    el_wset(typing->edit, EL_GETCFN, el_key);
    // Between two lines the terminal stays as it is: what comes in just then must not be echoed into the
    // window.
    el_wset(typing->edit, EL_SETTY, L"-x", L"-icanon", L"-echo", L"-ixon", NULL);
    el_wset(typing->edit, EL_SETTY, L"-d", L"-ixon", NULL);
    bind_keys(typing->edit);
    if (open_history(typing) == 0) return typing;
memory:
    err_set(err, ERR_MEMORY, "out of memory");
    typing_close(typing);
    return NULL;
}

void typing_close(struct typing *typing) {
    if (!typing) return;
    if (typing->edit) el_end(typing->edit);
    if (typing->history) history_wend(typing->history);
    if (typing->nowhere) fclose(typing->nowhere);
    free(typing);
}

void typing_resize(struct typing *typing) {
    el_resize(typing->edit);
}

struct typed typing_now(const struct typing *typing) {
    const LineInfoW *line = el_wline(typing->edit);
    return (struct typed){
        .text = line->buffer,
        .len = (size_t)(line->lastchar - line->buffer),
        .cursor = (size_t)(line->cursor - line->buffer),
    };
}

bool typing_line(struct typing *typing, struct buf *line) {
    int count = 0;
    const wchar_t *text = el_wgets(typing->edit, &count);
    line->len = 0;
    if (!text || count <= 0) return false;
    for (int i = 0; i < count && text[i] != L'\n' && text[i] != L'\r'; i++) {
        char bytes[GLYPH_MAX_BYTES];
        if (buf_append(line, bytes, glyph_encode((uint32_t)text[i], bytes))) return false;
    }
    return true;
}

void typing_remember(struct typing *typing, struct str line) {
    HistEventW event;
    wchar_t *wide = calloc(line.len + 1, sizeof *wide);
    size_t count = 0;
    if (!wide) return;
    while (line.len > 0) {
        struct glyph glyph = glyph_next(line);
        wide[count++] = (wchar_t)glyph.character;
        line.ptr += glyph.len;
        line.len -= glyph.len;
    }
    history_w(typing->history, &event, H_ENTER, wide);
    secret_wipe(wide, count * sizeof *wide);
    free(wide);
}

// --- sequences of keys: ECMA-48, as xterm, rxvt and the console of Linux use it ----------------------------

#define ESCAPE 0x1B

#define MOST 32 // bytes of a sequence

// Of the modifiers that xterm adds to 1. Shift changes nothing here.
#define ALT  2u
#define CTRL 4u

static bool is_digit(char c) {
    return c >= '0' && c <= '9';
}

// By the last letter: with Ctrl or Alt, and without.
static const char *key_of_letter(char letter, bool word) {
    switch (letter) {
    case 'A': return "\x10";                  // up: the line before
    case 'B': return "\x0E";                  // down
    case 'C': return word ? "\033f" : "\x06"; // right
    case 'D': return word ? "\033b" : "\x02"; // left
    case 'H': return "\x01";                  // home
    case 'F': return "\x05";                  // end
    case 'm': return " ";                     // no key: a colour, in what is pasted
    default: return "";
    }
}

static const char *key_of_number(unsigned number, bool word) {
    switch (number) {
    case 1:
    case 7: return "\x01";
    case 4:
    case 8: return "\x05";
    case 3: return word ? "\033d" : "\033[3~"; // delete; Ctrl-D would end the chat on an empty line
    default: return "";
    }
}

static struct key mapped(size_t len, const char *as) {
    return (struct key){.kind = KEY_MAPPED, .len = len, .as = as};
}

// rxvt has small letters for Ctrl and Shift, and other ends than `~`.
static struct key finish(size_t len, unsigned number, unsigned modifiers, char end) {
    if (number == 200 && end == '~') return (struct key){.kind = KEY_PASTE, .len = len};
    if (number == 201 && end == '~') return (struct key){.kind = KEY_PASTED, .len = len};
    bool word = modifiers & (ALT | CTRL);
    if (end == '~' || end == '$') return mapped(len, key_of_number(number, word));
    if (end == '^' || end == '@') return mapped(len, key_of_number(number, true));
    if (end >= 'a' && end <= 'd') return mapped(len, key_of_letter((char)(end - 'a' + 'A'), word));
    return mapped(len, key_of_letter(end, word));
}

// ESC [ 1 ; 5 C: numbers, and a character that ends it.
static struct key take_control(struct str typed) {
    unsigned numbers[2] = {0, 0}, at = 0;
    for (size_t i = 2; i < typed.len; i++) {
        char c = typed.ptr[i];
        if (is_digit(c) && at < 2 && numbers[at] < 1000) numbers[at] = numbers[at] * 10 + (unsigned)(c - '0');
        if (c == ';') at++;
        if (c == '[' && i == 2)
            return typed.len > 3 ? mapped(4, "") : (struct key){.kind = KEY_PART}; // F1 of Linux
        if (c < ' ' || c > '~') return mapped(i, "");                              // cut off
        if (c >= '@' || c == '$') return finish(i + 1, numbers[0], numbers[1] > 0 ? numbers[1] - 1 : 0, c);
    }
    return typed.len < MOST ? (struct key){.kind = KEY_PART} : mapped(typed.len, "");
}

struct key key_next(struct str typed) {
    if (typed.ptr[0] != ESCAPE) return (struct key){.kind = KEY_PLAIN, .len = 1};
    if (typed.len == 1) return (struct key){.kind = KEY_PART};
    if (typed.ptr[1] == '[') return take_control(typed);
    if (typed.ptr[1] != 'O') return (struct key){.kind = KEY_PLAIN, .len = 1}; // Alt and a letter
    if (typed.len == 2) return (struct key){.kind = KEY_PART};
    bool lower = typed.ptr[2] >= 'a' && typed.ptr[2] <= 'd'; // rxvt: Ctrl
    return finish(3, 0, lower ? CTRL : 0, typed.ptr[2]);
}

// --- what was typed, from one chat to the next -------------------------------------------------------------

#define FILE_NAME "history"
#define FILE_MOST (16u << 20)

int history_load(void (*give)(void *context, struct str line), void *context, struct err *err) {
    char path[PLACE_MAX];
    struct buf all = {0};
    struct err fault = {0};
    size_t lines = 0;
    if (place_state(FILE_NAME, 0, path, NULL)) return 0;
    if (place_read(path, FILE_MOST, 1, &all, &fault)) {
        if (fault.code == ERR_ABSENT) return 0;
        *err = fault;
        return -1;
    }
    for (size_t i = 0; i < all.len; i++) lines += all.data[i] == '\n';
    size_t skipped = lines > HISTORY_LINES ? lines - HISTORY_LINES : 0;
    struct str left = buf_str(&all), line;
    for (size_t i = 0; i < skipped; i++) (void)text_line(&left, &line);
    if (skipped > HISTORY_LINES) (void)place_write(path, left, NULL);
    while (text_line(&left, &line))
        if (line.len > 0) give(context, line);
    buf_wipe(&all);
    return 0;
}

void history_add(struct str line) {
    char path[PLACE_MAX];
    struct buf whole = {0};
    if (line.len == 0 || memchr(line.ptr, '\n', line.len) || place_state(FILE_NAME, 1, path, NULL)) return;
    int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) return;
    // In one write, so that the lines of several chats do not mix.
    if (buf_append_str(&whole, line) == 0 && buf_append_text(&whole, "\n") == 0)
        (void)!write(fd, whole.data, whole.len);
    buf_wipe(&whole);
    close(fd);
}
