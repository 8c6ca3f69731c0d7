// --exec of herald mirror. See mirror_hook.h.
#include "cli/mirror/mirror_hook.h"

#include "base/clock.h"
#include "cli/signals.h"
#include "lists/converters.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>

#define OURS       2 // number of environment variables that the mirror sets
#define REST_FIRST 1000u
#define REST_MOST  (10u * 60 * 1000)

// Returns a copy of the environment in which `ours` replace any variables of the same names.
static char **environment(char *const ours[OURS]) {
    size_t count = 0, kept = 0;
    while (environ[count]) count++;
    char **all = (char **)calloc(count + OURS + 1, sizeof *all);
    if (!all) return NULL;
    for (size_t i = 0; i < OURS; i++) all[kept++] = ours[i];
    for (size_t i = 0; i < count; i++) {
        char *entry = converters_inherited(environ[i]);
        if (entry && strncmp(entry, "HERALD_MIRROR=", 14) != 0 && strncmp(entry, "HERALD_CHANGED=", 15) != 0)
            all[kept++] = entry;
    }
    return all;
}

// At a terminal the command may prompt the user. Otherwise it gets its own process group, so that its
// children can be terminated too.
static bool is_apart(void) {
    return !isatty(STDIN_FILENO);
}

static void end_all(pid_t pid, int number) {
    (void)kill(is_apart() ? -pid : pid, number);
}

// Starts the command with signals unblocked; the mirror blocks them to read them from a descriptor.
static int start(const char *command, char **variables, pid_t *pid) {
    char *words[] = {"sh", "-c", (char *)command, NULL};
    posix_spawnattr_t attributes;
    sigset_t none, usual;
    int failed = posix_spawnattr_init(&attributes);
    if (failed) return failed;
    sigemptyset(&none);
    sigemptyset(&usual);
    sigaddset(&usual, SIGPIPE);
    sigaddset(&usual, SIGIO);
    (void)posix_spawnattr_setsigmask(&attributes, &none);
    (void)posix_spawnattr_setsigdefault(&attributes, &usual);
    (void)posix_spawnattr_setpgroup(&attributes, 0);
    short apart = is_apart() ? POSIX_SPAWN_SETPGROUP : 0;
    (void)posix_spawnattr_setflags(&attributes,
                                   (short)(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | apart));
    failed = posix_spawn(pid, "/bin/sh", NULL, &attributes, words, variables);
    (void)posix_spawnattr_destroy(&attributes);
    return failed;
}

// Handles a timeout of the --exec command: the first timeout warns, the second terminates it, and the third
// kills it. Returns when the next step is due, or 0 after the last.
static uint64_t lose_patience(const struct hook *hook, pid_t pid, unsigned step) {
    unsigned first_ms = hook->most_ms / 10;
    if (step == 0) {
        say("--exec: %s: still running after %u s; no files are written until it exits (time limit %u s)",
            hook->command, first_ms / 1000, hook->most_ms / 1000);
        return hook->most_ms - first_ms;
    }
    if (step == 1)
        say("--exec: %s: exceeded the time limit of %u s; terminating it", hook->command,
            hook->most_ms / 1000);
    end_all(pid, step == 1 ? SIGTERM : SIGKILL);
    return step == 1 ? first_ms : 0;
}

static int await_end(const struct hook *hook, struct api *api, pid_t pid) {
    int status = 0, end = pidfd_open(pid, 0);
    struct pollfd waits[] = {{.fd = end, .events = POLLIN}, {.fd = api->signals, .events = POLLIN}};
    uint64_t due = clock_monotonic_ms() + hook->most_ms / 10, more = 1;
    for (unsigned step = 0; end >= 0;) {
        uint64_t now = clock_monotonic_ms();
        int ready = poll(waits, 2, !more ? -1 : due > now ? (int)(due - now) : 0);
        if (ready < 0 && errno != EINTR) break;
        if (ready == 0) {
            more = lose_patience(hook, pid, step++);
            due += more;
        }
        if (ready <= 0) continue;
        if (waits[0].revents) break;
        if (!waits[1].revents || signals_take(api->signals) == 0) continue;
        end_all(pid, api->interrupted ? SIGKILL : SIGTERM);
        api->interrupted = true;
    }
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) continue;
    if (end >= 0) close(end);
    return status;
}

// Removes duplicates from the list of changed files. A file may have changed several times since the --exec
// command last succeeded.
static void tidy(struct hook *hook) {
    struct buf *changed = &hook->changed;
    size_t kept = 0;
    if (changed->len > HOOK_CHANGED_MOST) hook->all = true;
    if (hook->all) buf_truncate(changed, 0);
    for (struct str left = buf_str(changed), line; text_line(&left, &line);) {
        size_t len = line.len + 1; // including the newline
        const char *before = memmem(changed->data, kept, line.ptr, len);
        while (before && before > changed->data && before[-1] != '\n')
            before = memmem(before + 1, kept - (size_t)(before + 1 - changed->data), line.ptr, len);
        if (before) continue;
        memmove(changed->data + kept, line.ptr, len);
        kept += len;
    }
    buf_truncate(changed, kept);
}

static bool has_done(const struct hook *hook, struct api *api) {
    struct buf mirror = {0}, names = {0};
    char **variables = NULL;
    pid_t pid;
    int failed = ENOMEM,
        len = hook->changed.len > 0 ? (int)hook->changed.len - 1 : 0; // omit the final newline
    if (buf_printf(&mirror, "HERALD_MIRROR=%s%c", hook->directory, 0) == 0 &&
        buf_printf(&names, "HERALD_CHANGED=%.*s%c", len, len ? hook->changed.data : "", 0) == 0)
        variables = environment((char *const[OURS]){mirror.data, names.data});
    if (variables) failed = start(hook->command, variables, &pid);
    free((void *)variables);
    buf_free(&mirror);
    buf_free(&names);
    if (failed) {
        say("--exec: cannot run sh: %s", strerror(failed));
        return false;
    }
    int status = await_end(hook, api, pid);
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return true;
    if (WIFEXITED(status))
        say("--exec: %s: exited with status %d", hook->command, WEXITSTATUS(status));
    else if (!api->interrupted)
        say("--exec: %s: killed by signal %d", hook->command, WTERMSIG(status));
    return false;
}

bool hook_run(struct hook *hook, struct api *api) {
    tidy(hook);
    bool done = has_done(hook, api);
    if (done) {
        buf_truncate(&hook->changed, 0);
        hook->all = false;
        hook->rest_ms = 0;
        return true;
    }
    hook->rest_ms = clock_backoff(hook->rest_ms, REST_FIRST, REST_MOST);
    hook->again_ms = clock_monotonic_ms() + hook->rest_ms;
    if (!api->interrupted && !api->args->once)
        say("the command will run again in %u s or at the next change, with all pending changes",
            hook->rest_ms / 1000);
    return false;
}
