// One thread's event loop.
//
//     loop_turn:  poll ──> sockets, mails, wakes, signals ──> timers ──> turn(): the flush pass
//                  ^          (libuv: uv_run, one round)                   │
//                  └───────────────────────────────────────────────────────┘
//
// libuv runs its timers after its "check" handles, so a flush pass in one of those would leave what a timer
// did lying until the next event. Hence we take libuv's rounds one by one and end each with the pass.
#include "net/loop_private.h"

#include <assert.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdlib.h>

int loop_error(struct err *err, int status, const char *what) {
    return err_set(err, status == UV_ENOMEM ? ERR_MEMORY : ERR_SYSTEM, "cannot %s: %s", what,
                   uv_strerror(status));
}

void loop_refresh(struct loop *loop) {
    if (!loop->turning) uv_update_time(&loop->uv);
}

struct loop *loop_open(struct err *err) {
    struct loop *loop = calloc(1, sizeof *loop);
    if (loop == NULL) {
        loop_error(err, UV_ENOMEM, "create an event loop");
        return NULL;
    }
    int status = uv_loop_init(&loop->uv);
    if (status < 0) {
        loop_error(err, status, "create an event loop");
        free(loop);
        return NULL;
    }
    if (socks_init(loop, err) == 0) return loop;
    uv_loop_close(&loop->uv);
    free(loop);
    return NULL;
}

static void must_be_closing(uv_handle_t *handle, void *unused) {
    (void)unused;
    assert(uv_is_closing(handle));
}

void loop_close(struct loop *loop) {
    if (loop == NULL) return;
    assert(!loop->turning);
    socks_close(loop);
    uv_walk(&loop->uv, must_be_closing, NULL);
    // Frees what waits for its close callback; a resolver that was cancelled in mid-question is waited for.
    uv_run(&loop->uv, UV_RUN_DEFAULT);
    int status = uv_loop_close(&loop->uv);
    assert(status == 0);
    (void)status;
    free(loop);
}

void loop_run(struct loop *loop) {
    while (!loop->stopped) loop_turn(loop, true);
    loop->stopped = false;
}

void loop_stop(struct loop *loop) {
    loop->stopped = true;
}

void loop_turn(struct loop *loop, bool wait) {
    assert(!loop->turning);
    loop->turning = true;
    uv_update_time(&loop->uv); // how long to poll is reckoned from now, not from before the last flush pass
    uv_run(&loop->uv, wait ? UV_RUN_ONCE : UV_RUN_NOWAIT);
    if (loop->turn != NULL) loop->turn(loop->turn_context);
    loop->turning = false;
}

uint64_t loop_now(struct loop *loop) {
    loop_refresh(loop);
    return uv_now(&loop->uv);
}

void loop_on_turn(struct loop *loop, void (*turn)(void *context), void *context) {
    assert(loop->turn == NULL || turn == NULL);
    loop->turn = turn;
    loop->turn_context = context;
}

// --- timers on a loop --------------------------------------------------------------------------------------

struct timer {
    uv_timer_t uv;
    struct loop *loop;
    void (*fired)(void *context);
    void *context;
};

static void on_timer(uv_timer_t *uv) {
    struct timer *timer = uv->data;
    timer->fired(timer->context);
}

static void on_timer_closed(uv_handle_t *uv) {
    free(uv->data);
}

struct timer *timer_open(struct loop *loop, void (*fired)(void *context), void *context, struct err *err) {
    struct timer *timer = calloc(1, sizeof *timer);
    if (timer == NULL) {
        loop_error(err, UV_ENOMEM, "create a timer");
        return NULL;
    }
    uv_timer_init(&loop->uv, &timer->uv); // cannot fail
    timer->uv.data = timer;
    timer->loop = loop;
    timer->fired = fired;
    timer->context = context;
    return timer;
}

void timer_start(struct timer *timer, uint64_t after_ms, uint64_t repeat_ms) {
    loop_refresh(timer->loop);
    int status = uv_timer_start(&timer->uv, on_timer, after_ms, repeat_ms);
    assert(status == 0); // fails only for a closed timer
    (void)status;
}

void timer_stop(struct timer *timer) {
    uv_timer_stop(&timer->uv);
}

void timer_close(struct timer *timer) {
    if (timer == NULL) return;
    uv_close((uv_handle_t *)&timer->uv, on_timer_closed);
}

// --- wakes -------------------------------------------------------------------------------------------------
// Wakes: any thread tells a loop that there is something to do.
//
// libuv merges sends, too, but without promising that what a merged sender wrote before is seen: `pending`
// gives that order (release by each sender, acquire by the woken) and spares merged senders the call.

struct wake {
    uv_async_t async;
    atomic_bool pending; // sent, and not yet called back
    void (*woken)(void *context);
    void *context;
};

static void on_wake(uv_async_t *async) {
    struct wake *wake = async->data;
    atomic_exchange_explicit(&wake->pending, false, memory_order_acq_rel);
    wake->woken(wake->context);
}

static void on_wake_closed(uv_handle_t *async) {
    free(async->data);
}

struct wake *wake_open(struct loop *loop, void (*woken)(void *context), void *context, struct err *err) {
    struct wake *wake = calloc(1, sizeof *wake);
    if (wake == NULL) {
        loop_error(err, UV_ENOMEM, "create a thread wake-up handle");
        return NULL;
    }
    int status = uv_async_init(&loop->uv, &wake->async, on_wake);
    if (status < 0) {
        loop_error(err, status, "create a thread wake-up handle");
        free(wake);
        return NULL;
    }
    wake->async.data = wake;
    wake->woken = woken;
    wake->context = context;
    return wake;
}

void wake_send(struct wake *wake) {
    if (atomic_exchange_explicit(&wake->pending, true, memory_order_acq_rel)) return;
    uv_async_send(&wake->async);
}

void wake_close(struct wake *wake) {
    if (wake == NULL) return;
    uv_close((uv_handle_t *)&wake->async, on_wake_closed);
}

// --- mailboxes ---------------------------------------------------------------------------------------------
// Mailboxes: many threads post, one delivers; no locks.
//
//     post ──push──> inbound (newest first) ──take all, turn round──> batch (oldest first) ──> deliver
//                       │ was empty: wake the loop
//
// The batch is kept in the mailbox and not on the stack of the one who delivers it, so that a mail which
// drains or closes its own mailbox neither loses nor overtakes the mails behind it.
//
// Pushing and taking must both be acq_rel. One direction publishes the mail, and the other prevents a lost
// wake-up: uv_async_send does nothing if a relaxed load finds its flag still set, and libuv clears that flag
// before the loop takes the list. A thread that finds the list empty must therefore also see the cleared flag.

struct mailbox {
    uv_async_t async;
    _Atomic(struct mail *) inbound;
    atomic_uint posting; // threads inside mailbox_post
    struct mail *batch;
    struct mail **batch_end;
    void *context;
};

static void on_mailbox(uv_async_t *async) {
    mailbox_drain(async->data);
}

static void on_mailbox_closed(uv_handle_t *async) {
    free(async->data);
}

struct mailbox *mailbox_open(struct loop *loop, void *context, struct err *err) {
    struct mailbox *mailbox = calloc(1, sizeof *mailbox);
    if (mailbox == NULL) {
        loop_error(err, UV_ENOMEM, "create a message queue between threads");
        return NULL;
    }
    int status = uv_async_init(&loop->uv, &mailbox->async, on_mailbox);
    if (status < 0) {
        loop_error(err, status, "create a message queue between threads");
        free(mailbox);
        return NULL;
    }
    mailbox->async.data = mailbox;
    mailbox->batch_end = &mailbox->batch;
    mailbox->context = context;
    return mailbox;
}

void mailbox_post(struct mailbox *mailbox, struct mail *mail) {
    assert(mail->deliver != NULL);
    atomic_fetch_add_explicit(&mailbox->posting, 1, memory_order_relaxed);
    struct mail *newest = atomic_load_explicit(&mailbox->inbound, memory_order_relaxed);
    do {
        mail->next = newest;
    } while (!atomic_compare_exchange_weak_explicit(&mailbox->inbound, &newest, mail, memory_order_acq_rel,
                                                    memory_order_relaxed));
    // From here on `mail` is not ours to look at. Who finds the list empty wakes for all who follow.
    if (newest == NULL) uv_async_send(&mailbox->async);
    atomic_fetch_sub_explicit(&mailbox->posting, 1, memory_order_release);
}

static void take_inbound(struct mailbox *mailbox) {
    struct mail *mail = atomic_exchange_explicit(&mailbox->inbound, NULL, memory_order_acq_rel);
    if (mail == NULL) return;
    struct mail *newest = mail;
    struct mail *oldest_first = NULL;
    while (mail != NULL) {
        struct mail *older = mail->next;
        mail->next = oldest_first;
        oldest_first = mail;
        mail = older;
    }
    *mailbox->batch_end = oldest_first;
    mailbox->batch_end = &newest->next;
}

void mailbox_drain(struct mailbox *mailbox) {
    take_inbound(mailbox);
    struct mail *mail;
    while ((mail = mailbox->batch) != NULL) {
        mailbox->batch = mail->next;
        if (mailbox->batch == NULL) mailbox->batch_end = &mailbox->batch;
        mail->deliver(mail, mailbox->context);
    }
}

void mailbox_close(struct mailbox *mailbox) {
    if (mailbox == NULL) return;
    // The mail that told us to close may have been posted by a thread which is still about to wake us.
    while (atomic_load_explicit(&mailbox->posting, memory_order_acquire) != 0) sched_yield();
    do {
        mailbox_drain(mailbox);
    } while (atomic_load_explicit(&mailbox->inbound, memory_order_relaxed) != NULL);
    uv_close((uv_handle_t *)&mailbox->async, on_mailbox_closed);
}

// --- signals, delivered on a loop's thread like any other event --------------------------------------------

struct signal_watch {
    uv_signal_t uv;
    void (*caught)(void *context, int signal);
    void *context;
};

static void on_signal(uv_signal_t *uv, int number) {
    struct signal_watch *watch = uv->data;
    watch->caught(watch->context, number);
}

static void on_signal_closed(uv_handle_t *uv) {
    free(uv->data);
}

struct signal_watch *signal_open(struct loop *loop, int signal, void (*caught)(void *context, int signal),
                                 void *context, struct err *err) {
    struct signal_watch *watch = calloc(1, sizeof *watch);
    if (watch == NULL) {
        loop_error(err, UV_ENOMEM, "watch for a signal");
        return NULL;
    }
    watch->caught = caught;
    watch->context = context;
    int status = uv_signal_init(&loop->uv, &watch->uv);
    if (status < 0) {
        loop_error(err, status, "watch for a signal");
        free(watch);
        return NULL;
    }
    watch->uv.data = watch;
    status = uv_signal_start(&watch->uv, on_signal, signal);
    if (status < 0) {
        loop_error(err, status, "watch for a signal");
        signal_close(watch);
        return NULL;
    }
    return watch;
}

void signal_close(struct signal_watch *watch) {
    if (watch == NULL) return;
    uv_close((uv_handle_t *)&watch->uv, on_signal_closed);
}
