// Runs a program as a child process that inherits only what it needs and does not outlive its parent.
#pragma once

#include "base/buf.h"
#include "base/err.h"

#include <stdbool.h>
#include <sys/types.h>

// Finds a program's path: `name` itself if it contains a slash, or else the first match in PATH. Returns -1
// with ERR_ABSENT if there is none.
int process_find(const char *name, char *path, size_t capacity, struct err *err);

struct process {
    pid_t pid;  // 0 if no process is running
    int output; // pipe from the child's stdout and stderr; -1 after EOF
};
// Starts a program. `words` is its NULL-terminated argv, beginning with the path. The child is killed when
// the calling thread exits. It inherits no descriptors and only a few environment variables, and does not
// receive signals meant for the parent. Returns -1 and sets `err` on failure.
int process_start(struct process *process, const char *const *words, struct err *err);

// Appends the available output to `said` without blocking, until `said` holds at least `most` bytes.
void process_read(struct process *process, struct buf *said, size_t most);
// Waits until the child writes output, or until shortly after it exits, for at most `timeout_ms`.
void process_wait(const struct process *process, int timeout_ms);
// Returns whether the child has exited, and sets `status` as waitpid does. Its output can still be read.
bool process_ended(struct process *process, int *status);
// Returns whether a signal such as SIGSTOP has suspended the child.
bool process_is_suspended(const struct process *process);
// Kills the child unless it has exited, waits for it, and closes the pipe.
void process_kill(struct process *process);
