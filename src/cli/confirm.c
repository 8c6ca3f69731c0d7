// Asks before a command erases a message history. See confirm.h.
#include "cli/confirm.h"

#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <strings.h>
#include <unistd.h>

bool confirm_asks(const struct args *args) {
    return !args->yes && isatty(STDIN_FILENO) && isatty(STDERR_FILENO);
}

static bool reads_yes(int signals) {
    struct pollfd inputs[] = {{.fd = STDIN_FILENO, .events = POLLIN}, {.fd = signals, .events = POLLIN}};
    char line[256] = "";
    while (poll(inputs, 2, -1) < 0)
        if (errno != EINTR) return false;
    if (inputs[1].revents != 0 || read(STDIN_FILENO, line, sizeof line - 1) <= 0) return false;
    return strcasecmp(line, "y\n") == 0 || strcasecmp(line, "yes\n") == 0;
}

bool confirm(const struct args *args, int signals, const char *format, ...) {
    char effect[1024];
    va_list list;
    if (args->yes) return true;
    va_start(list, format);
    (void)vsnprintf(effect, sizeof effect, format, list);
    va_end(list);
    say("%s", effect);
    if (!confirm_asks(args)) {
        say("nothing was changed; add --yes to confirm this without a terminal");
        return false;
    }
    if (say_raw(STDERR_FILENO, STR("Continue? [y/N] ")) == 0 && reads_yes(signals)) return true;
    say("nothing was changed; --yes skips this question");
    return false;
}
