// Starts a child process, reads its output and stops it. See process.h.
#include "etcd/process.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define PIECE 4096

// --- finding the program -----------------------------------------------------------------------------------

int process_find(const char *name, char *path, size_t capacity, struct err *err) {
    const char *places = getenv("PATH");
    if (strchr(name, '/')) {
        if (str_copy(str_of(name), path, capacity) && access(path, X_OK) == 0) return 0;
        return err_set(err, ERR_ABSENT, "cannot find the program %s", name);
    }
    for (const char *at = places ? places : "/usr/bin:/bin"; *at;) {
        int len = (int)strcspn(at, ":");
        int size = snprintf(path, capacity, "%.*s/%s", len, at, name);
        if (len > 0 && size < (int)capacity && access(path, X_OK) == 0) return 0;
        at += len + (at[len] == ':');
    }
    return err_set(err, ERR_ABSENT, "cannot find the program %s", name);
}

// --- starting the process ----------------------------------------------------------------------------------

// The only environment variables that the child inherits. Others, such as ETCD_NAME, https_proxy or
// NOTIFY_SOCKET, could change its behavior or leak a secret.
static const char *const passed_on[] = {"PATH", "HOME", "TMPDIR", "TZ", "GOMAXPROCS", "GOGC"};
#define PASSED_ON (sizeof passed_on / sizeof *passed_on)

static void free_environment(char *environment[PASSED_ON + 1]) {
    for (char **at = environment; *at; at++) free(*at);
}

static int make_environment(char *environment[PASSED_ON + 1]) {
    size_t count = 0;
    environment[0] = NULL;
    for (size_t i = 0; i < PASSED_ON; i++) {
        const char *value = getenv(passed_on[i]);
        if (!value) continue;
        if (asprintf(&environment[count], "%s=%s", passed_on[i], value) < 0) {
            environment[count] = NULL;
            free_environment(environment);
            return -1;
        }
        environment[++count] = NULL;
    }
    return 0;
}

// Runs in the child between fork and exec. The parent has threads, so only system calls are safe here.
static _Noreturn void become(const char *const *words, char *const *environment, int output, pid_t parent) {
    static const char failed[] = "cannot execute the program\n";
    sigset_t none;
    int null = open("/dev/null", O_RDONLY);
    sigemptyset(&none);
    // Reset the inherited signal handlers before unblocking signals.
    for (int number = 1; number < NSIG; number++) (void)signal(number, SIG_DFL);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    (void)setpgid(0, 0); // use a separate process group, so that Ctrl-C reaches only the parent
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) _exit(1); // the parent exited before PR_SET_PDEATHSIG took effect
    if (dup2(null, 0) != 0 || dup2(output, 1) != 1 || dup2(output, 2) != 2) _exit(127);
    (void)close_range(3, ~0U, 0);
    (void)execve(words[0], (char *const *)words, environment);
    (void)!write(2, failed, sizeof failed - 1);
    _exit(127);
}

int process_start(struct process *process, const char *const *words, struct err *err) {
    char *environment[PASSED_ON + 1];
    int ends[2];
    sigset_t all, before;
    pid_t parent = getpid();
    *process = (struct process){.output = -1};
    if (make_environment(environment) != 0) return err_set(err, ERR_MEMORY, "out of memory");
    if (pipe2(ends, O_CLOEXEC) != 0) {
        free_environment(environment);
        return err_system(err, errno, "cannot start %s", words[0]);
    }
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    pid_t pid = fork();
    if (pid == 0) become(words, environment, ends[1], parent);
    int errnum = errno;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    free_environment(environment);
    close(ends[1]);
    if (pid < 0) {
        close(ends[0]);
        return err_system(err, errnum, "cannot start %s", words[0]);
    }
    (void)fcntl(ends[0], F_SETFL, O_NONBLOCK);
    *process = (struct process){pid, ends[0]};
    return 0;
}

// --- the running process -----------------------------------------------------------------------------------

void process_read(struct process *process, struct buf *said, size_t most) {
    while (process->output >= 0 && said->len < most && buf_reserve(said, PIECE) == 0) {
        ssize_t got = read(process->output, said->data + said->len, PIECE);
        if (got > 0) {
            said->len += (size_t)got;
        } else if (got < 0 && errno == EINTR) {
            continue;
        } else {
            if (got == 0 || errno != EAGAIN) {
                close(process->output);
                process->output = -1;
            }
            return;
        }
    }
}

void process_wait(const struct process *process, int timeout_ms) {
    struct pollfd output = {.fd = process->output, .events = POLLIN};
    // A child that has closed its output is about to exit. No descriptor signals the exit, so wait at most 2
    // ms.
    (void)poll(&output, 1, process->output < 0 && timeout_ms > 2 ? 2 : timeout_ms);
}

bool process_ended(struct process *process, int *status) {
    if (process->pid == 0 || waitpid(process->pid, status, WNOHANG) != process->pid) return false;
    process->pid = 0;
    return true;
}

bool process_is_suspended(const struct process *process) {
    siginfo_t info = {0};
    return waitid(P_PID, (id_t)process->pid, &info, WSTOPPED | WNOHANG | WNOWAIT) == 0 && info.si_pid != 0;
}

void process_kill(struct process *process) {
    if (process->pid > 0) {
        kill(process->pid, SIGKILL);
        while (waitpid(process->pid, NULL, 0) < 0 && errno == EINTR) {
        }
    }
    if (process->output >= 0) close(process->output);
    *process = (struct process){.output = -1};
}
