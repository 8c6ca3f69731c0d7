// Finds the etcd program and checks that its version is supported. See find_program.h.
#include "etcd/find_program.h"

#include "base/clock.h"

#include <stdlib.h>
#include <string.h>

#define PATIENCE_MS  10000 // timeout for "etcd --version", generous for a busy machine
#define OUTPUT_MOST  65536
#define OLDEST_PATCH 14 // etcd 3.5.14 added --experimental-snapshot-catchup-entries.

// Parses the version from an output line such as "etcd Version: 3.5.16".
static bool read_version(struct str said, char version[16]) {
    const char *at = memmem(said.ptr, said.len, "etcd Version: ", 14);
    if (!at) return false;
    at += 14;
    size_t left = said.len - (size_t)(at - said.ptr), len = 0;
    while (len < left && (at[len] == '.' || (at[len] >= '0' && at[len] <= '9'))) len++;
    return len > 0 && str_copy((struct str){at, len}, version, 16);
}

static bool is_of(const char *version, const char *series) {
    size_t len = strlen(series);
    return strncmp(version, series, len) == 0 && version[len] == '.';
}

static int check_supported(const char *path, const char *version, struct err *err) {
    if (is_of(version, "3.5") && strtoul(version + strlen("3.5."), NULL, 10) < OLDEST_PATCH)
        return err_set(err, ERR_ABSENT,
                       "%s is etcd %s, but Herald needs at least 3.5.%d: install a newer 3.5 release", path,
                       version, OLDEST_PATCH);
    // etcd 3.7 lacks options that Herald passes.
    if (is_of(version, "3.5") || is_of(version, "3.6")) return 0;
    return err_set(err, ERR_ABSENT, "%s is etcd %s, and Herald works with 3.5 and 3.6: install one of these",
                   path, version);
}

int version_check_start(struct version_check *check, const char *program, struct err *err) {
    const char *const words[] = {check->path, "--version", NULL};
    if (process_find(program ? program : "etcd", check->path, sizeof check->path, NULL) != 0)
        return err_set(err, ERR_ABSENT,
                       "etcd is not installed: install the package etcd-server, and stop the service that "
                       "comes with it (systemctl disable --now etcd)");
    check->end_ms = clock_monotonic_ms() + PATIENCE_MS;
    return process_start(&check->process, words, err);
}

bool version_check_is_running(const struct version_check *check) {
    return check->process.pid != 0;
}

int version_check_poll(struct version_check *check, int wait_ms, char version[16], struct err *err) {
    process_wait(&check->process, wait_ms);
    process_read(&check->process, &check->output, OUTPUT_MOST);
    if (check->process.output >= 0 && check->output.len < OUTPUT_MOST && clock_monotonic_ms() < check->end_ms)
        return 0;
    bool has_version = read_version(buf_str(&check->output), version);
    version_check_cancel(check);
    if (!has_version) return err_set(err, ERR_ABSENT, "%s did not report an etcd version", check->path);
    return check_supported(check->path, version, err) == 0 ? 1 : -1;
}

void version_check_cancel(struct version_check *check) {
    if (version_check_is_running(check)) process_kill(&check->process);
    buf_free(&check->output);
}

int child_find(const char *program, char version[16], struct err *err) {
    struct version_check check = {0};
    int rc = version_check_start(&check, program, err);
    while (rc == 0) rc = version_check_poll(&check, 100, version, err);
    return rc < 0 ? -1 : 0;
}

// Minor versions of etcd cannot be mixed: 3.6 misreads a member list written by 3.5, and 3.5 cannot read
// 3.6's data.
int child_check(const char *version, const char *series, struct err *err) {
    if (is_of(version, series)) return 0;
    return err_set(err, ERR_VERSION,
                   "this machine has etcd %s, but the cluster uses %s: reinstall the cluster's version, or "
                   "install the new version on all nodes and run: herald cluster recover",
                   version, series);
}
