// An etcd as heraldd runs it: real processes, real certificates, and everything that ends one.
#include "keep.h"

#include "etcd/journal.h"

#include <curl/curl.h>
#include <dirent.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>

#define SECRET "0123456789abcdef0123456789abcdef"

static int begin(void **state) {
    struct keep *keep = calloc(1, sizeof *keep);
    keep_make(keep, SECRET, "first");
    *state = keep;
    return 0;
}

static int finish(void **state) {
    struct keep *keep = *state;
    child_close(keep->child, 0);
    machine_close(&keep->machine);
    free(keep);
    return 0;
}

// The process whose command line has that word: there is no other way to it, for it belongs to the child.
static pid_t find_process(const char *word) {
    DIR *all = opendir("/proc");
    if (!all) abort();
    pid_t found = 0;
    for (struct dirent *one; !found && (one = readdir(all));) {
        char path[300], line[8192] = "";
        snprintf(path, sizeof path, "/proc/%.200s/cmdline", one->d_name);
        int fd = open(path, O_RDONLY);
        ssize_t len = fd < 0 ? 0 : read(fd, line, sizeof line - 1);
        if (fd >= 0) close(fd);
        pid_t pid = (pid_t)strtol(one->d_name, NULL, 10);
        if (len > 0 && pid != getpid() && memmem(line, (size_t)len, word, strlen(word))) found = pid;
    }
    closedir(all);
    return found;
}

static bool runs(const struct keep *keep, pid_t *pid) {
    char word[128];
    snprintf(word, sizeof word, "--data-dir=%s/etcd", keep->machine.scratch.root);
    *pid = find_process(word);
    return *pid > 0;
}

static pid_t process_of(const struct keep *keep) {
    pid_t pid;
    for (struct soon there = soon(); !runs(keep, &pid);) soon_wait(there, "it runs");
    return pid;
}

static void it_serves_a_socket_and_members_by_tls(void **state) {
    struct keep *keep = *state;
    struct etcd_place by_tls = {
        .authority = keep->authority, .certificate = keep->certificate, .key = keep->key};
    struct etcd_state status;
    struct err err = {0};
    keep_open(keep);
    keep_ready(keep);
    assert_string_equal(child_why(keep->child), "");
    setenv("https_proxy", "http://127.0.0.1:1", 1); // is for others
    // The first of two addresses has nobody.
    snprintf(by_tls.urls[0], sizeof by_tls.urls[0], "https://127.0.0.1:%u", free_port());
    snprintf(by_tls.urls[3], sizeof by_tls.urls[3], "https://%s", keep->client);
    struct etcd *etcd = etcd_open(&by_tls, NULL);
    if (etcd_status(etcd, &status, &err) != 0) fail_msg("%s", err.text);
    assert_true(status.leader != 0);
    etcd_close(etcd);
}

// With the papers of a member: whether they come to terms.
static bool shakes_hands(const struct keep *keep, const char *address, long versions) {
    char url[100];
    CURL *handle = curl_easy_init();
    snprintf(url, sizeof url, "https://%s/", address);
    int failed = curl_easy_setopt(handle, CURLOPT_URL, url) != CURLE_OK;
    failed |= curl_easy_setopt(handle, CURLOPT_CONNECT_ONLY, 1L) != CURLE_OK;
    failed |= curl_easy_setopt(handle, CURLOPT_PROXY, "") != CURLE_OK;
    failed |= curl_easy_setopt(handle, CURLOPT_SSLVERSION, versions) != CURLE_OK;
    failed |= curl_easy_setopt(handle, CURLOPT_CAINFO, keep->authority) != CURLE_OK;
    failed |= curl_easy_setopt(handle, CURLOPT_SSLCERT, keep->certificate) != CURLE_OK;
    failed |= curl_easy_setopt(handle, CURLOPT_SSLKEY, keep->key) != CURLE_OK;
    assert_false(failed);
    CURLcode code = curl_easy_perform(handle);
    curl_easy_cleanup(handle);
    return code == CURLE_OK;
}

static void its_ports_speak_tls_1_3_alone(void **state) {
    struct keep *keep = *state;
    const char *const ports[] = {keep->peer, keep->client};
    keep_open(keep);
    keep_ready(keep);
    for (size_t i = 0; i < 2; i++) {
        assert_true(shakes_hands(keep, ports[i], CURL_SSLVERSION_TLSv1_3));
        assert_false(shakes_hands(keep, ports[i], CURL_SSLVERSION_TLSv1_2 | CURL_SSLVERSION_MAX_TLSv1_2));
    }
}

static void nothing(void *context) {
    (void)context;
}

// The next event of the journal.
static struct journal_event next(struct journal *journal) {
    struct journal_event event;
    for (struct soon there = soon(); !journal->ops->next(journal, &event);)
        soon_wait(there, "it tells something");
    return event;
}

// Another member's etcd may be that of a later generation: the next one may not.
static void a_journal_asks_on_when_others_have_another_one(void **state) {
    struct keep *keep = *state;
    struct etcd_place by_tls = {
        .authority = keep->authority, .certificate = keep->certificate, .key = keep->key};
    struct err err = {0};
    keep_open(keep);
    keep_ready(keep);
    snprintf(by_tls.urls[0], sizeof by_tls.urls[0], "https://%s", keep->client);
    struct journal *journal = etcd_journal_open(&by_tls, "00112233445566aa", "ours", nothing, NULL, &err);
    if (!journal) fail_msg("%s", err.text);
    for (unsigned i = 0; i < 2; i++) {
        journal->ops->follow(journal, 0);
        struct journal_event event = next(journal);
        assert_int_equal(event.kind, JOURNAL_BROKEN);
        assert_string_equal(event.text, "this etcd holds the replicated log of another cluster");
        journal->ops->write(journal, 0, 2, STR("two"), 5000);
        assert_int_equal(next(journal).kind, JOURNAL_REFUSED);
    }
    journal->ops->close(journal);
}

static void a_stranger_is_not_served(void **state) {
    struct keep *keep = *state, stranger = {0};
    struct etcd_state status;
    struct err err = {0};
    keep_open(keep);
    keep_ready(keep);
    keep_make(&stranger, "another secret", "stranger");
    struct etcd_place place = {
        .authority = keep->authority, .certificate = stranger.certificate, .key = stranger.key};
    snprintf(place.urls[0], sizeof place.urls[0], "https://%s", keep->client);
    struct etcd *etcd = etcd_open(&place, NULL);
    assert_int_equal(etcd_status(etcd, &status, &err), -1);
    etcd_close(etcd);
    place.authority = stranger.authority; // nor does it believe this etcd
    etcd = etcd_open(&place, NULL);
    assert_int_equal(etcd_status(etcd, &status, &err), -1);
    assert_string_equal(err.text, "etcd has a certificate of another cluster, or for another address");
    etcd_close(etcd);
    machine_close(&stranger.machine);
}

// --- what it gets of us -------------------------------------------------------------------------------------

static size_t read_proc(pid_t pid, const char *name, char *bytes, size_t most) {
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/%s", pid, name);
    int fd = open(path, O_RDONLY);
    ssize_t len = fd < 0 ? -1 : read(fd, bytes, most);
    if (fd >= 0) close(fd);
    assert_true(len > 0);
    return (size_t)len;
}

static void it_gets_no_setting_and_no_file_of_ours(void **state) {
    struct keep *keep = *state;
    char environment[4096], path[64], target[128];
    int ours = open("/proc/self/status", O_RDONLY); // without O_CLOEXEC
    setenv("ETCD_NAME", "another", 1);              // with the flag it would end etcd
    setenv("https_proxy", "http://127.0.0.1:1", 1);
    setenv("HTTPS_PROXY", "http://127.0.0.1:1", 1);
    setenv("NOTIFY_SOCKET", "/nowhere", 1);
    setenv("HERALD_TOKEN", "secret", 1);
    keep_open(keep);
    keep_ready(keep);
    pid_t pid = process_of(keep);
    size_t len = read_proc(pid, "environ", environment, sizeof environment);
    assert_non_null(memmem(environment, len, "PATH=", 5));
    static const char *const words[] = {"ETCD_", "proxy", "PROXY", "NOTIFY", "secret", "GOMEMLIMIT"};
    for (size_t i = 0; i < 6; i++) assert_null(memmem(environment, len, words[i], strlen(words[i])));
    snprintf(path, sizeof path, "/proc/%d/fd/%d", pid, ours);
    ssize_t got = readlink(path, target, sizeof target);
    assert_true(got < 0 || !memmem(target, (size_t)got, "status", 6));
    assert_true(getpgid(pid) == pid); // Ctrl-C is not for it
    close(ours);
    unsetenv("HERALD_TOKEN");
}

// A heraldd that is killed: its etcd must not be in the way of the next one.
static void it_dies_with_its_parent(void **state) {
    struct keep *keep = *state;
    int ends[2];
    char byte;
    assert_int_equal(pipe(ends), 0);
    pid_t parent = fork();
    if (parent == 0) {
        keep_open(keep);
        keep_ready(keep);
        (void)!write(ends[1], "", 1);
        for (;;) pause();
    }
    assert_int_equal(read(ends[0], &byte, 1), 1);
    close(ends[0]);
    close(ends[1]);
    pid_t pid = process_of(keep);
    kill(parent, SIGKILL);
    waitpid(parent, NULL, 0);
    for (struct soon gone = soon(); runs(keep, &pid);) soon_wait(gone, "it is gone");
    keep_open(keep); // the ports are free, the folder as well
    keep_ready(keep);
}

// Also when whoever starts it has all signals blocked, as threads of heraldd do.
static void it_ends_when_it_is_asked_to(void **state) {
    struct keep *keep = *state;
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    keep_open(keep);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    keep_ready(keep);
    uint64_t asked = clock_monotonic_ms();
    child_close(keep->child, 2 * MACHINE_PATIENCE_MS);
    keep->child = NULL;
    assert_true(clock_monotonic_ms() < asked + MACHINE_PATIENCE_MS); // or it has been killed
}

// --- what ends it -------------------------------------------------------------------------------------------

static int take_port(const char *address) {
    struct sockaddr_in taken = {.sin_family = AF_INET,
                                .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
                                .sin_port = htons((uint16_t)strtoul(strchr(address, ':') + 1, NULL, 10))};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) abort();
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)), 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&taken, sizeof taken), 0);
    assert_int_equal(listen(fd, 1), 0);
    return fd;
}

static void it_waits_for_a_port_that_another_has(void **state) {
    struct keep *keep = *state;
    int peer = take_port(keep->peer);
    keep_open(keep);
    keep_until(keep, CHILD_WAITS);
    assert_non_null(strstr(child_why(keep->child), "another program is using a port that etcd needs"));
    assert_non_null(strstr(child_why(keep->child), keep->peer));
    for (int i = 1; i <= 4; i++) { // however often: its folder is not to blame
        keep_again(keep);
        keep_until(keep, CHILD_WAITS);
    }
    close(peer);
    int client = take_port(keep->client);
    keep_again(keep);
    keep_until(keep, CHILD_WAITS);
    assert_non_null(strstr(child_why(keep->child), keep->client));
    close(client);
    keep_again(keep);
    keep_ready(keep);
}

static void a_damaged_folder_is_told(void **state) {
    struct keep *keep = *state;
    char path[200];
    keep_open(keep);
    keep_ready(keep);
    child_close(keep->child, 5000);
    snprintf(path, sizeof path, "%s/etcd/member/wal/0000000000000000-0000000000000000.wal",
             keep->machine.scratch.root);
    int fd = open(path, O_WRONLY);
    assert_int_equal(pwrite(fd, "not what it was", 15, 100), 15);
    close(fd);
    keep->settings.founding = false;
    keep_open(keep);
    keep_until(keep, CHILD_DAMAGED);
    assert_string_equal(child_why(keep->child), "etcd's data directory is damaged: walpb: crc mismatch");
    keep_again(keep); // no time heals it
    keep_until(keep, CHILD_DAMAGED);
}

// That says nothing of its folder.
static void one_that_is_killed_is_started_again_however_often(void **state) {
    struct keep *keep = *state;
    keep_open(keep);
    for (int i = 0; i < 5; i++) {
        if (i > 0) keep_again(keep);
        assert_int_equal(kill(process_of(keep), SIGKILL), 0);
        keep_until(keep, CHILD_WAITS);
        assert_string_equal(child_why(keep->child), "etcd was killed by signal 9");
    }
    keep->ahead += 5000; // ever more rarely
    (void)keep_step(keep);
    assert_int_equal(child_await_start(keep->child, clock_monotonic_ms() + keep->ahead), CHILD_WAITS);
    keep_again(keep);
    keep_ready(keep);
}

// Whoever decides alone has no other one.
static void one_that_always_ends_is_given_up_and_tried_all_the_same(void **state) {
    struct keep *keep = *state;
    char path[200];
    struct buf script = {0};
    snprintf(path, sizeof path, "%s/program", keep->machine.scratch.root);
    assert_int_equal(buf_printf(&script,
                                "#!/bin/sh\n[ \"$1\" = --version ] || [ -e %s/well ] || exit 1\n"
                                "exec '%s' \"$@\"\n",
                                keep->machine.scratch.root, machine_need()),
                     0);
    int fd = open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0700);
    assert_int_equal(write(fd, script.data, script.len), script.len);
    close(fd);
    buf_free(&script);
    keep->settings.program = path;
    keep_open(keep);
    keep_until(keep, CHILD_DAMAGED);
    assert_string_equal(child_why(keep->child), "etcd exited with status 1");
    snprintf(path, sizeof path, "%s/well", keep->machine.scratch.root);
    assert_int_equal(mkdir(path, 0700), 0);
    keep_again(keep);
    keep_ready(keep);
}

// A removed etcd cannot exit while one of its requests waits for a machine that has lost power.
static void an_etcd_that_reports_its_removal_is_killed(void **state) {
    struct keep *keep = *state;
    char path[200];
    pid_t pid;
    snprintf(path, sizeof path, "%s/program", keep->machine.scratch.root);
    int fd = open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0700);
    assert_true(
        dprintf(fd,
                "#!/bin/sh\n[ \"$1\" = --version ] || echo '{\"level\":\"warn\",\"msg\":\"server error\","
                "\"error\":\"the member has been permanently removed from the cluster\"}' >&2\n"
                "exec '%s' \"$@\"\n",
                machine_need()) > 0);
    close(fd);
    keep->settings.program = path;
    keep_open(keep);
    keep_until(keep, CHILD_REMOVED);
    assert_string_equal(child_why(keep->child), "this node's etcd was removed from the cluster");
    assert_false(runs(keep, &pid));
}

// One that has lost its log must not found a cluster of its own.
static void it_founds_once(void **state) {
    struct keep *keep = *state;
    char path[200];
    snprintf(path, sizeof path, "%s/etcd", keep->machine.scratch.root);
    keep_open(keep);
    keep_ready(keep);
    kill(process_of(keep), SIGKILL);
    keep_until(keep, CHILD_WAITS);
    nftw(path, scratch_remove_one, 8, FTW_DEPTH | FTW_PHYS);
    keep_until(keep, CHILD_RUNS);
    keep_until(keep, CHILD_WAITS);
    assert_memory_equal(child_why(keep->child), "etcd does not respond on any other node of the cluster", 54);
}

static void a_program_that_goes_away_is_missed(void **state) {
    struct keep *keep = *state;
    char path[200];
    struct err err = {0};
    snprintf(path, sizeof path, "%s/program", keep->machine.scratch.root);
    keep->settings.program = path;
    assert_null(child_open(&keep->settings, &err));
    assert_int_equal(err.code, ERR_ABSENT);
    assert_int_equal(symlink(machine_need(), path), 0);
    keep_open(keep);
    pid_t pid = process_of(keep);
    unlink(path);
    kill(pid, SIGKILL);
    keep_until(keep, CHILD_ABSENT);
    assert_non_null(strstr(child_why(keep->child), "install the package etcd-server"));
    assert_int_equal(symlink(machine_need(), path), 0);
    keep_again(keep);
}

static void a_slow_version_check_does_not_block_the_caller(void **state) {
    struct keep *keep = *state;
    char path[200], gate[200];
    pid_t pid;
    snprintf(path, sizeof path, "%s/program", keep->machine.scratch.root);
    snprintf(gate, sizeof gate, "%s/gate", keep->machine.scratch.root);
    assert_int_equal(mkfifo(gate, 0600), 0);
    int gate_fd = open(gate, O_RDWR | O_CLOEXEC), fd = open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0700);
    assert_true(dprintf(fd, "#!/bin/sh\n[ \"$1\" = --version ] && read line <%s\nexec '%s' \"$@\"\n", gate,
                        machine_need()) > 0);
    close(fd);
    keep->settings.program = path;
    keep->child = child_open(&keep->settings, NULL);
    assert_non_null(keep->child);
    assert_int_equal(keep_step(keep), CHILD_RUNS);
    assert_false(runs(keep, &pid));
    assert_int_equal(write(gate_fd, "\n", 1), 1);
    keep_ready(keep);
    close(gate_fd);
}

// It could not read what the cluster's etcds have written, and may be replaced while we live.
static void one_of_another_series_is_not_started(void **state) {
    struct keep *keep = *state;
    pid_t pid;
    keep->settings.series = "3.6";
    keep_open(keep);
    assert_int_equal(keep_step(keep), CHILD_OTHER);
    assert_non_null(
        strstr(child_why(keep->child), "but the cluster uses 3.6: reinstall the cluster's version"));
    assert_false(runs(keep, &pid));
    child_close(keep->child, 0);
    keep->settings.series = NULL;
    keep_open(keep);
    keep_ready(keep);
    assert_string_equal(child_series(keep->child), "3.5");
}

static void a_folder_that_does_not_fit_is_refused(void **state) {
    struct keep *keep = *state;
    struct err err = {0};
    chmod(keep->machine.scratch.root, 0750);
    assert_null(child_open(&keep->settings, &err));
    assert_int_equal(err.code, ERR_INVALID);
    assert_non_null(strstr(err.text, "chmod 700"));
    char path[128] = "/";
    memset(path + 1, 'x', 100);
    keep->settings.directory = path;
    assert_null(child_open(&keep->settings, &err));
    assert_non_null(strstr(err.text, "is too long for etcd's Unix socket: at most 97 bytes"));
}

// The others go on meanwhile; nothing was lost, and it starts when there is room.
static void it_waits_for_room_on_a_full_disk(void **state) {
    struct keep *keep = *state;
    char small[90];
    snprintf(small, sizeof small, "%s/small", keep->machine.scratch.root);
    assert_int_equal(mkdir(small, 0700), 0);
    bool own = unshare(CLONE_NEWNS) == 0;
    if (own) (void)mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL); // where nobody has done so already
    if (!own || mount("tmpfs", small, "tmpfs", 0, "size=20m,mode=700") != 0) {
        print_message("skipped: this machine lacks mount namespaces\n");
        skip();
    }
    keep->settings.directory = small;
    snprintf(keep->machine.place.socket, sizeof keep->machine.place.socket, "%s/etcd.sock", small);
    keep_open(keep);
    for (int i = 0; i < 4; i++) {
        if (i > 0) keep_again(keep);
        keep_until(keep, CHILD_WAITS);
        assert_memory_equal(child_why(keep->child), "the disk is full: etcd restarts when space is available",
                            55);
    }
    assert_int_equal(mount("tmpfs", small, "tmpfs", MS_REMOUNT, "size=400m"), 0);
    keep_again(keep);
    keep_ready(keep);
    child_close(keep->child, 0);
    keep->child = NULL;
    assert_int_equal(umount2(small, MNT_DETACH), 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
#define STORY(name) cmocka_unit_test_setup_teardown(name, begin, finish)
        STORY(it_serves_a_socket_and_members_by_tls),
        STORY(its_ports_speak_tls_1_3_alone),
        STORY(a_journal_asks_on_when_others_have_another_one),
        STORY(a_stranger_is_not_served),
        STORY(it_gets_no_setting_and_no_file_of_ours),
        STORY(it_dies_with_its_parent),
        STORY(it_ends_when_it_is_asked_to),
        STORY(it_waits_for_a_port_that_another_has),
        STORY(a_damaged_folder_is_told),
        STORY(one_that_is_killed_is_started_again_however_often),
        STORY(one_that_always_ends_is_given_up_and_tried_all_the_same),
        STORY(an_etcd_that_reports_its_removal_is_killed),
        STORY(it_founds_once),
        STORY(a_program_that_goes_away_is_missed),
        STORY(a_slow_version_check_does_not_block_the_caller),
        STORY(one_of_another_series_is_not_started),
        STORY(a_folder_that_does_not_fit_is_refused),
        STORY(it_waits_for_room_on_a_full_disk),
    };
    machine_need();
    return cmocka_run_group_tests_name("child", tests, NULL, NULL);
}
