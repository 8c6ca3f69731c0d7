// The steps of confinement. See confine.h.
#include "daemon/confine.h"

#include "daemon/membership.h"

#include <errno.h>
#include <linux/capability.h>
#include <sched.h>
#include <seccomp.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifndef PR_SET_MDWE // Linux 6.3
#define PR_SET_MDWE              65
#define PR_MDWE_REFUSE_EXEC_GAIN 1UL
#endif

// A server that runs as root may use ports below 1024, and read, replace or chmod the files of other users.
#define KEPT_CAPABILITIES                                                                                    \
    (1u << CAP_NET_BIND_SERVICE | 1u << CAP_DAC_OVERRIDE | 1u << CAP_DAC_READ_SEARCH | 1u << CAP_FOWNER)

// libseccomp translates the names for each architecture. libuv uses epoll alone if io_uring is denied.
static const char *const denied_calls[] = {
    // Other processes
    "ptrace", "process_vm_readv", "process_vm_writev", "pidfd_getfd",
    // Mounts and namespaces
    "mount", "umount", "umount2", "pivot_root", "open_tree", "move_mount", "mount_setattr", "fsopen",
    "fsconfig", "fsmount", "fspick", "open_by_handle_at", "unshare", "setns",
    // Interfaces that exploits of the kernel often use
    "bpf", "io_uring_setup", "io_uring_enter", "io_uring_register", "userfaultfd", "perf_event_open",
    "keyctl", "add_key", "request_key",
    // Kernel code
    "init_module", "finit_module", "delete_module", "kexec_load", "kexec_file_load"};

// Each of the following steps returns NULL, or the reason why it is not in force.

static const char *set_option(int option, unsigned long value) {
    return prctl(option, value, 0UL, 0UL, 0UL) == 0 ? NULL : strerror(errno);
}

// With no_new_privs, a child of root cannot regain capabilities either.
static const char *drop_capabilities(void) {
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct held[_LINUX_CAPABILITY_U32S_3] = {0};
    if (syscall(SYS_capget, &header, held) != 0) return strerror(errno);
    // The systemd unit grants no capabilities, and denies capset.
    if ((held[0].permitted & ~KEPT_CAPABILITIES) == 0 && held[1].permitted == 0) return NULL;
    struct __user_cap_data_struct kept[_LINUX_CAPABILITY_U32S_3] = {
        {.effective = held[0].effective & KEPT_CAPABILITIES,
         .permitted = held[0].permitted & KEPT_CAPABILITIES,
         .inheritable = held[0].inheritable & KEPT_CAPABILITIES}};
    return syscall(SYS_capset, &header, kept) == 0 ? NULL : strerror(errno);
}

static bool has_writable_code(void) {
    char rights[5];
    bool found = false;
    FILE *maps = fopen("/proc/self/maps", "re");
    if (!maps) return false;
    while (!found && fscanf(maps, "%*s %4s%*[^\n]", rights) == 1) found = strstr(rights, "wx") != NULL;
    (void)fclose(maps);
    return found;
}

// valgrind and emulators generate code inside this process, and would crash.
static const char *deny_writable_code(void) {
    if (has_writable_code()) return "the process already has writable code";
    return set_option(PR_SET_MDWE, PR_MDWE_REFUSE_EXEC_GAIN);
}

static const char *deny_dumps(void) {
    struct rlimit core;
    if (getrlimit(RLIMIT_CORE, &core) == 0 && core.rlim_cur > 0) return "core files are allowed";
    return set_option(PR_SET_DUMPABLE, 0);
}

// An older libseccomp may not know a name.
static int deny(scmp_filter_ctx filter, const char *name, unsigned errnum) {
    int number = seccomp_syscall_resolve_name(name);
    return number == __NR_SCMP_ERROR ? 0 : seccomp_rule_add(filter, SCMP_ACT_ERRNO(errnum), number, 0);
}

// Like unshare, clone can create a user namespace, in which the child has all capabilities. A filter cannot read
// the flags of clone3, and ENOSYS makes glibc use clone instead.
static int deny_user_namespaces(scmp_filter_ctx filter) {
    uint32_t arch = seccomp_arch_native();
    unsigned position = arch == SCMP_ARCH_S390 || arch == SCMP_ARCH_S390X ? 1 : 0;
    const struct scmp_arg_cmp flags = {position, SCMP_CMP_MASKED_EQ, CLONE_NEWUSER, CLONE_NEWUSER};
    int rc = seccomp_rule_add_array(filter, SCMP_ACT_ERRNO(EPERM), SCMP_SYS(clone), 1, &flags);
    return rc == 0 ? deny(filter, "clone3", ENOSYS) : rc;
}

static const char *install_filter(bool runs_etcd) {
    // At this level, libseccomp uses only prctl. valgrind lacks the call seccomp, and an outer filter may forbid it.
    (void)seccomp_api_set(1);
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ALLOW);
    if (!filter) return strerror(ENOMEM);
    // The calls of another ABI, such as 32-bit x86, have other numbers, so all of them are denied.
    int rc = seccomp_attr_set(filter, SCMP_FLTATR_ACT_BADARCH, SCMP_ACT_ERRNO(EPERM));
    if (rc == 0) rc = seccomp_attr_set(filter, SCMP_FLTATR_CTL_NNP, 0); // That is a separate step.
    for (size_t i = 0; rc == 0 && i < sizeof denied_calls / sizeof *denied_calls; i++)
        rc = deny(filter, denied_calls[i], EPERM);
    if (rc == 0) rc = deny_user_namespaces(filter);
    if (rc == 0 && !runs_etcd) rc = deny(filter, "execve", EPERM);
    if (rc == 0 && !runs_etcd) rc = deny(filter, "execveat", EPERM);
    if (rc == 0) rc = seccomp_load(filter);
    if (rc == -ECANCELED && errno != 0) rc = -errno; // The kernel has refused the filter.
    seccomp_release(filter);
    return rc == 0 ? NULL : strerror(-rc);
}

struct report {
    struct buf active, inactive;
};

static void record(struct report *report, const char *step, const char *obstacle) {
    if (obstacle)
        (void)buf_printf(&report->inactive, "%s%s: %s", report->inactive.len > 0 ? "; " : "", step, obstacle);
    else
        (void)buf_printf(&report->active, "%s%s", report->active.len > 0 ? "," : "", step);
}

static void apply_steps(bool runs_etcd) {
    struct report report = {0};
    record(&report, "no_new_privs", set_option(PR_SET_NO_NEW_PRIVS, 1));
    record(&report, "capabilities", drop_capabilities());
    record(&report, "no_writable_code", deny_writable_code());
    record(&report, "no_dumps", deny_dumps());
    const char *obstacle = install_filter(runs_etcd);
    record(&report, "seccomp", obstacle);
    record(&report, "no_exec", runs_etcd ? "a node runs etcd" : obstacle);
    log_info(L_MSG("confined"),
             L_STRN("active", report.active.len > 0 ? buf_str(&report.active) : STR("none")),
             L_STRN(report.inactive.len > 0 ? "inactive" : NULL, buf_str(&report.inactive)));
    buf_free(&report.active);
    buf_free(&report.inactive);
}

void confine_process(const struct config *config) {
    if (geteuid() == 0)
        log_warn(L_MSG("running as root"), L_STR("why", "a compromised server could change any file"),
                 L_STR("cure", "give the data directory to an ordinary user, and run heraldd as that user"));
    if (config->confine == CONFINE_NO)
        log_info(L_MSG("not confined"), L_STR("why", "confine = no"));
    else if (HERALD_SANITIZED)
        log_info(L_MSG("not confined"), L_STR("why", "the sanitizers of this build need ptrace and execve"));
    else
        apply_steps(membership_is_node(config));
}
