// Where a password comes from.
#include "cli/local/password.h"

#include "base/byte_order_mark.h"
#include "cli/local/place.h"
#include "cli/signals.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#define MOST        1024 // bytes of a password, as servers take them
#define SECRET_MOST 4096 // ... of a secret for the activity stream

// --- the terminal: without echo, character by character, and put back whatever happens --------------------

#define ANSWER_MOST 4096

enum key { KEY_CONTROL_C = 3, KEY_CONTROL_D = 4, KEY_BACKSPACE = 8, KEY_CONTROL_U = 21, KEY_DELETE = 127 };

static void drop_last(struct buf *answer) {
    while (answer->len > 0 && (answer->data[answer->len - 1] & 0xC0) == 0x80) answer->len--;
    if (answer->len > 0) answer->len--;
}

// 1: the answer is complete; 0: go on; -1: given up.
static int take_key(unsigned char key, struct buf *answer) {
    switch (key) {
    case '\r':
    case '\n': return 1;
    case KEY_CONTROL_C:
    case KEY_CONTROL_D: return -1;
    case KEY_CONTROL_U: answer->len = 0; return 0;
    case KEY_BACKSPACE:
    case KEY_DELETE: drop_last(answer); return 0;
    default: return answer->len < ANSWER_MOST && key >= ' ' ? buf_append(answer, &key, 1) : 0;
    }
}

static int read_answer(int terminal, int signals, struct buf *answer) {
    struct pollfd waits[] = {{.fd = terminal, .events = POLLIN}, {.fd = signals, .events = POLLIN}};
    for (;;) {
        unsigned char key;
        if (poll(waits, 2, -1) < 0 && errno != EINTR) return -1;
        if (waits[1].revents) return -1;
        if (!waits[0].revents) continue;
        if (read(terminal, &key, 1) != 1) return -1;
        int taken = take_key(key, answer);
        if (taken) return taken < 0 ? -1 : 0;
    }
}

bool password_can_prompt(void) {
    int terminal = open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY);
    bool can = terminal >= 0 && tcgetpgrp(terminal) == getpgrp();
    if (terminal >= 0) close(terminal);
    return can;
}

int prompt_secret(const char *question, const char *instead, struct buf *answer, struct err *err) {
    static const int ends[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP};
    struct termios before, quiet;
    int terminal = open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY);
    if (terminal < 0 || tcgetattr(terminal, &before) != 0) {
        if (terminal >= 0) close(terminal);
        return err_set(err, ERR_ABSENT, "cannot prompt without a terminal; use %s", instead);
    }
    int signals = signals_open(ends, sizeof ends / sizeof *ends);
    quiet = before;
    quiet.c_lflag &= ~(tcflag_t)(ECHO | ICANON | ISIG | IEXTEN);
    quiet.c_cc[VMIN] = 1;
    quiet.c_cc[VTIME] = 0;
    answer->len = 0;
    int status = tcsetattr(terminal, TCSAFLUSH, &quiet);
    if (!status) status = say_raw(terminal, str_of(question));
    if (!status) status = read_answer(terminal, signals, answer);
    tcsetattr(terminal, TCSAFLUSH, &before);
    (void)say_raw(terminal, STR("\n"));
    close(signals);
    close(terminal);
    if (!status && answer->len > 0) return 0;
    return err_set(err, ERR_INVALID, "no password was given");
}

// --- where it comes from ----------------------------------------------------------------------------------

static bool is_secret(const char *option) {
    return strncmp(option, "--secret", 8) == 0;
}

static void strip(struct buf *line) {
    while (line->len > 0 && (line->data[line->len - 1] == '\n' || line->data[line->len - 1] == '\r'))
        line->len--;
}

int password_file(const char *path, const char *what, struct buf *line) {
    struct err err = {0};
    size_t most = BYTE_ORDER_MARK_SIZE + (is_secret(what) ? SECRET_MOST : MOST) + 2;
    if (place_read(path, most, 1, line, &err) || byte_order_mark_strip(line, path, &err)) {
        say("%s: %s", what, err.text);
        return -1;
    }
    strip(line);
    if (line->len > 0 && !memchr(line->data, '\n', line->len) && !memchr(line->data, '\0', line->len))
        return 0;
    say("%s: %s must hold one line%s", what, path, is_secret(what) ? ", the password" : "");
    return -1;
}

// Byte by byte, for what follows is not ours: perhaps another password.
static int read_line(const char *option, struct buf *line) {
    struct err err = {0};
    char byte = '\0';
    ssize_t got;
    while ((got = read(STDIN_FILENO, &byte, 1)) == 1 || (got < 0 && errno == EINTR)) {
        if (got < 0) continue;
        if (byte == '\n' || byte == '\0' || line->len > BYTE_ORDER_MARK_SIZE + MOST) break;
        if (buf_append(line, &byte, 1)) return -1;
    }
    if (byte_order_mark_strip(line, "standard input", &err)) {
        say("%s -: %s", option, err.text);
        return -1;
    }
    strip(line);
    if (line->len > 0 && line->len <= MOST && byte != '\0') return 0;
    say("%s -: standard input must contain the value on one line", option);
    return -1;
}

int password_ask(const char *option, const char *question, bool twice, struct buf *answer) {
    struct err err = {0};
    struct buf again = {0};
    char instead[64] = "";
    str_copy(str_of(option), instead, sizeof instead - 16);
    strcat(instead, "-file FILE");
    int status = prompt_secret(question, instead, answer, &err);
    if (!status && twice) status = prompt_secret("again: ", instead, &again, &err);
    if (status && err.code == ERR_INVALID && !is_secret(option))
        err_set(&err, ERR_INVALID, "no password was given");
    if (!status && twice && !str_equal(buf_str(answer), buf_str(&again)))
        status = err_set(&err, ERR_INVALID, "the passwords do not match; try again");
    buf_wipe(&again);
    if (status) say("%s", err.text);
    return status;
}

bool password_settle(struct args_password *password, const char *option, const char *question, bool twice) {
    struct buf text = {0};
    char file[64] = "";
    int status = 0;
    if (password->given) return true;
    if (buf_reserve(&text, MOST * 4)) status = -1; // so that it does not move
    str_copy(str_of(option), file, sizeof file - 8);
    strcat(file, "-file");
    if (!status && password->file)
        status = password_file(password->file, file, &text);
    else if (!status && password->line)
        status = read_line(option, &text);
    else if (!status)
        status = password_ask(option, question, twice, &text);
    if (!status && (status = args_set_password(password, buf_str(&text)))) say("out of memory");
    buf_wipe(&text);
    return !status;
}
