"""Disks that are slow, or full, while the programs on them live.

    SlowDisk(folder).program(etcd) ──► a program that runs etcd; delay(seconds): so long each of its syncs takes from now on

A program without libc syncs, too, so no library is put before it: the kernel asks a companion before each sync (seccomp),
which ends with the program."""

import os
import shlex
import shutil
import struct
import subprocess
from pathlib import Path

import pytest

from . import needs

SLOW = r"""
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static void delay_syncs(int listener, const volatile long *delay_us) {
    struct pollfd news = {listener, POLLIN, 0};
    signal(SIGCHLD, SIG_IGN);
    while (poll(&news, 1, -1) >= 0 || errno == EINTR) {
        struct seccomp_notif asked;
        memset(&asked, 0, sizeof asked);
        if (news.revents & POLLHUP) return; /* nobody is left who could ask */
        if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &asked) != 0) continue;
        pid_t child = delay_us[1] ? fork() : -1; /* The second number lets syncs overlap. */
        if (child > 0) continue;
        if (*delay_us > 0) poll(NULL, 0, (int)(*delay_us / 1000));
        struct seccomp_notif_resp answer = {.id = asked.id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
        ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &answer);
        if (child == 0) _exit(0);
    }
}

int main(int count, char **words) {
    struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 1, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog program = {sizeof steps / sizeof *steps, steps};
    char byte = 0, room[CMSG_SPACE(sizeof(int))];
    struct iovec part = {&byte, 1};
    struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1, .msg_control = room, .msg_controllen = sizeof room};
    int ends[2], file = open(words[1], O_RDONLY | O_CLOEXEC), listener;
    if (count < 3 || file < 0 || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) return 125;
    const volatile long *delay_us = mmap(NULL, 2 * sizeof *delay_us, PROT_READ, MAP_SHARED, file, 0);
    if (delay_us == MAP_FAILED) return 125;
    pid_t first = fork();
    if (first == 0) {
        if (fork() != 0) _exit(0); /* nobody has to wait for it */
        if (recvmsg(ends[1], &message, 0) != 1) _exit(1);
        memcpy(&listener, CMSG_DATA(CMSG_FIRSTHDR(&message)), sizeof listener);
        int own = fcntl(listener, F_DUPFD, 100);
        for (int fd = 0; fd < 100; fd++) close(fd);
        delay_syncs(own, delay_us);
        _exit(0);
    }
    waitpid(first, NULL, 0);
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    listener = (int)syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER, &program);
    if (listener < 0) return 125;
    struct cmsghdr *head = CMSG_FIRSTHDR(&message);
    *head = (struct cmsghdr){.cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS, .cmsg_len = CMSG_LEN(sizeof listener)};
    memcpy(CMSG_DATA(head), &listener, sizeof listener);
    if (sendmsg(ends[0], &message, 0) != 1) return 125;
    close(listener);
    execvp(words[2], words + 2);
    return 125;
}
"""


class SlowDisk:
    def __init__(self, folder):
        compiler = needs.program("cc")
        self.folder = Path(folder)
        self.folder.mkdir(parents=True, exist_ok=True)
        subprocess.run([compiler, "-O1", "-x", "c", "-o", self.folder / "slow", "-"], input=SLOW, text=True, check=True)
        self.delay(0)
        if subprocess.run([*self.under, "true"], check=False).returncode != 0:
            pytest.skip("this kernel has no seccomp notifications")

    @property
    def under(self):
        return str(self.folder / "slow"), str(self.folder / "delay")

    def delay(self, seconds, overlapping=False):
        """Unless syncs are `overlapping`, each also waits for the earlier ones."""
        file = self.folder / "delay"
        with file.open("r+b" if file.exists() else "wb") as written:
            written.write(struct.pack("=qq", int(seconds * 1e6), overlapping))

    def program(self, program, more=""):
        """A path that runs it on this disk, with an option more."""
        return with_option(self.folder, program, more, self.under)


def with_option(folder, program, more, under=()):
    """Returns the path of a script that runs the program with a further option."""
    script = Path(folder) / "program"
    command = shlex.join([*under, shutil.which(program) or program])
    script.write_text(f'#!/bin/sh\nexec {command} "$@" {more}\n')
    os.chmod(script, 0o755)
    return str(script)
