// The handler of fatal signals. See crash.h. The crashed thread may hold any lock, including that of malloc or of
// the log, so the handler neither locks nor allocates.
#include "daemon/crash.h"

#include "base/log.h"
#include "base/notice.h"
#include "net/thread.h"

#include <dlfcn.h>
#include <link.h>
#include <setjmp.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>
#include <unwind.h>

#define FRAMES_MAX 40u

static const struct {
    int number;
    const char *name;
} fatal[] = {
#define FATAL_ROW(number) {number, #number},
    THREAD_FAULT_SIGNALS(FATAL_ROW)
#undef FATAL_ROW
};
#define FATAL_COUNT (sizeof fatal / sizeof *fatal)

static atomic_int reporter; // the ID of the first thread that has crashed, or 0

// Only that thread uses this.
static struct {
    char text[2048];
    size_t len;
    unsigned frames;
    bool left_handler;
    sigjmp_buf skip_step;
} trace;

static void append(const char *text) {
    for (; *text && trace.len < sizeof trace.text; text++)
        trace.text[trace.len++] = (char)(*text >= ' ' && *text <= '~' ? *text : '?');
}

static void append_address(uintptr_t address) {
    struct dl_find_object found;
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the unwinder returns addresses as integers.
    if (_dl_find_object((void *)address, &found) != 0) {
        append("?"); // An overwritten return address may be a part of a password.
        return;
    }
    const char *slash = strrchr(found.dlfo_link_map->l_name, '/');
    const char *file = slash ? slash + 1 : found.dlfo_link_map->l_name;
    char digits[2 * sizeof address + 1] = "";
    char *first = digits + sizeof digits - 1;
    address -= found.dlfo_link_map->l_addr;
    do *--first = "0123456789abcdef"[address % 16];
    while ((address /= 16) != 0);
    append(file[0] ? file : "heraldd");
    append("+0x");
    append(first);
}

static _Unwind_Reason_Code add_frame(struct _Unwind_Context *frame, void *unused) {
    (void)unused;
    int interrupted = 0;
    uintptr_t address = _Unwind_GetIPInfo(frame, &interrupted);
    if (interrupted && !trace.left_handler) { // The frames so far belong to this handler.
        trace.left_handler = true;
        trace.len = trace.frames = 0;
    }
    if (address == 0 && !interrupted) return _URC_END_OF_STACK;
    if (trace.len > 0) append(" ");
    append_address(interrupted ? address
                               : address - 1); // A return address may be on the line after the call.
    return ++trace.frames < FRAMES_MAX ? _URC_NO_REASON : _URC_END_OF_STACK;
}

static void collect_frames(void) {
    trace.len = trace.frames = 0;
    (void)_Unwind_Backtrace(add_frame, NULL);
}

static void write_report(int number) {
    char thread[16] = "";
    size_t row = 0;
    while (row + 1 < FATAL_COUNT && fatal[row].number != number) row++;
    (void)prctl(PR_GET_NAME, thread);
    log_from_signal_handler(
        (const struct log_field[]){L_MSG("crashed"),
                                   L_STR("signal", fatal[row].name),
                                   L_STR("version", HERALD_VERSION),
                                   L_STR("thread", gettid() == getpid() ? "main" : thread),
                                   L_STRN("stack", ((struct str){trace.text, trace.len})),
                                   {0}});
}

static void on_fatal_signal(int number, siginfo_t *info, void *unused) {
    (void)unused;
    int first = 0;
    if (!atomic_compare_exchange_strong(&reporter, &first, gettid())) {
        // The unwinder itself crashes on a corrupted stack. The frames before that are still worth reporting.
        if (first == gettid()) siglongjmp(trace.skip_step, 1);
        for (;;) pause();
    }
    if (sigsetjmp(trace.skip_step, 0) == 0) collect_frames();
    if (sigsetjmp(trace.skip_step, 0) == 0) write_report(number);
    (void)signal(number, SIG_DFL);
    (void)raise(number);
    // Only the first process of a container survives its own signal. After a real fault, it returns to the faulty
    // instruction, and the kernel ends it.
    if (info->si_code <= 0) _exit(128 + number);
}

void crash_report_install(void) {
    static char stack[THREAD_SIGNAL_STACK_BYTES];
    struct sigaction action = {.sa_sigaction = on_fatal_signal,
                               .sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER};
    // These two initialize themselves on their first use, which is not safe in a handler.
    collect_frames();
    (void)notice_in_journal();
    (void)thread_use_signal_stack(stack);
    for (size_t i = 0; i < FATAL_COUNT; i++) {
        struct sigaction before;
        if (sigaction(fatal[i].number, NULL, &before) == 0 && before.sa_handler == SIG_DFL)
            (void)sigaction(fatal[i].number, &action, NULL);
    }
}
