// How fast the reel is without sockets: appending, and passing over a thousand cursors.
//
//     scripts/env meson setup build-bench --buildtype=release
//     scripts/env ninja -C build-bench bench/bench_reel
//     scripts/env build-bench/bench/bench_reel
//
// Every line is the median of nine runs over the same work.
//
//     scripts/env build-bench/bench/bench_reel DIRECTORY
//
// How long an append takes when the reel is kept there: 100,000 a second, three times round the ring, beside two processes that write
// and sync there all the time; and when none of its pages is in memory any more.
#include "shared/median.h"

#include "stream/ring/reel_private.h"

#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define RUNS         9
#define FRAME        300
#define APPENDS      1000000
#define CURSORS      1000
#define SEGMENTS     64
#define SEGMENT_SIZE (1u << 20)
#define PARTICIPANTS 4

struct job {
    struct reel *reel;
    char frame[FRAME];
    unsigned appends;
};

static double now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

static void *append(void *context) {
    struct job *job = context;
    for (unsigned i = 0; i < job->appends; i++) {
        if (reel_append(job->reel, &(struct reel_frame){.bytes = {job->frame, FRAME}}) != REEL_OK) abort();
    }
    return NULL;
}

static void measure_appending(struct job *job, unsigned threads) {
    double runs[RUNS];
    for (int run = 0; run < RUNS; run++) {
        pthread_t others[PARTICIPANTS];
        double start = now();
        job->appends = APPENDS / threads;
        for (unsigned i = 0; i < threads; i++) {
            if (pthread_create(&others[i], NULL, append, job) != 0) abort();
        }
        for (unsigned i = 0; i < threads; i++) pthread_join(others[i], NULL);
        runs[run] = now() - start;
    }
    printf("append, %u thread%s: %.2f million frames/s\n", threads, threads > 1 ? "s" : "",
           APPENDS / median(runs, RUNS) / 1e6);
}

// Each turn `batch` frames are appended; then a pass gives every cursor its bytes (one look into the first
// line of each run stands for the send) and counts its frames, as reader_flush does.
static void measure_passes(struct job *job, unsigned batch, unsigned groups) {
    static reel_pos cursors[CURSORS];
    double runs[RUNS];
    unsigned turns = 2000000 / CURSORS;
    volatile char looked = 0;
    job->appends = batch;
    for (unsigned i = 0; i < CURSORS; i++) cursors[i] = reel_head(job->reel);
    for (int run = 0; run < RUNS; run++) {
        uint64_t delivered = 0;
        double passing = 0;
        for (unsigned turn = 0; turn < turns; turn++) {
            append(job);
            double start = now();
            reel_pos tail = reel_enter(job->reel, 0, 0), head = reel_head(job->reel);
            for (unsigned i = turn % groups; i < CURSORS; i += groups) { // the others are blocked this turn
                reel_pos begun = cursors[i];
                struct str bytes;
                if (reel_lapped(job->reel, &begun, tail)) abort();
                cursors[i] = begun;
                while ((bytes = reel_span(job->reel, &cursors[i], head)).len > 0) {
                    looked = bytes.ptr[0];
                    cursors[i] += bytes.len;
                }
                delivered += reel_frames_between(job->reel, begun, cursors[i]);
            }
            reel_leave(job->reel, 0);
            passing += now() - start;
        }
        runs[run] = passing;
        if (delivered == 0) abort();
    }
    (void)looked;
    double visits = (double)turns * CURSORS / groups;
    printf("pass over %u cursors, %u frames per pass, 1 in %u cursors active: %.1f ns per cursor\n", CURSORS,
           batch, groups, median(runs, RUNS) / visits * 1e9);
}

// --- kept --------------------------------------------------------------------------------------------------

#define RATE 100000

static pid_t write_and_sync(const char *directory, unsigned number) {
    pid_t child = fork();
    if (child != 0) return child;
    static char block[1u << 20];
    char path[4096];
    snprintf(path, sizeof path, "%s/other%u", directory, number);
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    unlink(path);
    for (off_t at = 0;; at = (at + (off_t)sizeof block) % (256 << 20))
        if (pwrite(fd, block, sizeof block, at) < 0 || fdatasync(fd) != 0) _exit(1);
}

static int by_size(const void *a, const void *b) {
    float one = *(const float *)a, two = *(const float *)b;
    return one < two ? -1 : one > two;
}

// With all its pages on the disk alone, before each segment is begun.
static void drop_pages(const struct reel *reel, bool drop, uint64_t *serial) {
    if (!drop || serial_of(reel_head(reel)) == *serial) return;
    *serial = serial_of(reel_head(reel));
    (void)madvise(reel->bytes, reel->segment_count * reel->segment_size, MADV_PAGEOUT);
    (void)madvise(reel->index, reel->segment_count * reel->index_size * sizeof *reel->index, MADV_PAGEOUT);
}

static void measure_keeping(const char *directory, unsigned segments, bool keep, bool drop) {
    struct err err;
    static struct job job;
    memset(job.frame, 'x', FRAME);
    struct reel *reel = reel_open(segments, SEGMENT_SIZE, 1, &err);
    if (reel == NULL) abort();
    if (keep) reel_keep(reel, directory, REEL_FILE, "bench");
    size_t count = (size_t)segments * SEGMENT_SIZE / FRAME * 3, first = count / 3;
    float *took = malloc(count * sizeof *took);
    if (took == NULL) abort();
    double start = now();
    uint64_t serial = 0;
    for (size_t i = 0; i < count; i++) {
        drop_pages(reel, drop && i > first, &serial);
        while (now() < start + (double)i / RATE && !drop) usleep(200);
        double before = now();
        if (reel_append(reel, &(struct reel_frame){.bytes = {job.frame, FRAME}}) != REEL_OK) abort();
        took[i] = (float)((now() - before) * 1e6);
    }
    qsort(took + first, count - first, sizeof *took, by_size); // the first time round takes the memory
    const float *sorted = took + first;
    size_t rest = count - first;
    printf("%4u MiB, %s: p50 %.1f us, p99 %.1f, p99.99 %.1f, max %.0f\n", segments,
           !keep  ? "in memory"
           : drop ? "file, not cached"
                  : "file",
           sorted[rest / 2], sorted[rest * 99 / 100], sorted[rest * 9999 / 10000], sorted[rest - 1]);
    fflush(stdout);
    free(took);
    reel_close(reel);
}

static int measure_kept(const char *directory) {
    pid_t others[] = {write_and_sync(directory, 1), write_and_sync(directory, 2)};
    measure_keeping(directory, 64, false, false);
    for (unsigned segments = 64; segments <= 1024; segments *= 4)
        measure_keeping(directory, segments, true, false);
    measure_keeping(directory, 64, true, true);
    for (int i = 0; i < 2; i++) {
        kill(others[i], SIGKILL);
        waitpid(others[i], NULL, 0);
    }
    return 0;
}

int main(int count, char **words) {
    if (count > 1) return measure_kept(words[1]);
    struct err err;
    static struct job job;
    memset(job.frame, 'x', FRAME);
    job.frame[FRAME - 1] = '\n';
    job.reel = reel_open(SEGMENTS, SEGMENT_SIZE, PARTICIPANTS, &err);
    if (job.reel == NULL) return 1;
    measure_appending(&job, 1); // the first run also touches the memory
    measure_appending(&job, 2);
    for (unsigned batch = 1; batch <= 256; batch *= 16) measure_passes(&job, batch, 1);
    measure_passes(&job, 16, 4);
    measure_passes(&job, 256, 10);
    reel_close(job.reel);
    return 0;
}
