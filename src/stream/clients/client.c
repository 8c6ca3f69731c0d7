// A client's connection. See client.h for the path of the bytes.
#include "stream/clients/client.h"

#include "auth/desk.h"
#include "base/log.h"
#include "cluster/log/required_factor.h"
#include "net/sock.h"
#include "stream/links/handoff.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utlist.h>

static void client_ready(void *context, unsigned events);
static void client_take(struct client *client, struct str input);
static const struct session_ops session_ops;

// --- life --------------------------------------------------------------------------------------------------

struct client *client_new(int fd, const struct address *from, struct shard *shard) {
    struct client *client = calloc(1, sizeof *client);
    if (client == NULL) return NULL;
    client->fd = fd;
    client->from = *from;
    client->shard = shard;
    client->publisher.ops = &client_publisher_ops;
    client->mail.deliver = client_arrived;
    return client;
}

void client_free(struct client *client) {
    if (client->fd >= 0) close(client->fd);
    free(client);
}

void client_arrived(struct mail *mail, void *context) {
    struct client *client = (struct client *)mail;
    struct shard *shard = context;
    session_init(&client->session, &session_ops, client, &shard->hub->key, &shard->settings);
    reader_init(&client->reader);
    framer_init(&client->framer, shard->settings.max_message);
    DL_APPEND2(shard->all, client, all_prev, all_next);
    struct err err;
    client->sock = sock_open(shard->loop, client->fd, SOCK_WANT_READ, client_ready, client, &err);
    if (client->sock == NULL) {
        client_close(client, CLOSE_MEMORY);
        return;
    }
    client->fd = -1;
    shard_deadline(shard, client, &shard->newcomers, shard->settings.first_message_timeout_ms);
    if (shard->draining) client_finish(client, CLOSE_STOPPING);
}

static void client_departed(struct client *client) {
    if (client->departure == NULL) return;
    shard_departs_not(client->shard, client->departure);
    free(client->departure);
    client->departure = NULL;
}

// Off the shard: whoever is in a list leaves it. The core thread, which counts connections, frees it.
static void client_detach(struct client *client, enum close_reason reason) {
    struct shard *shard = client->shard;
    // One that is finishing was counted when it began to.
    if (client->phase == CLIENT_OPEN || reason == CLOSE_LAPPED) hub_count_closed(shard->hub, reason);
    shard_place(shard, client, PLACE_NONE);
    shard_no_deadline(shard, client);
    DL_DELETE2(shard->all, client, all_prev, all_next);
    if (client->touched) LL_DELETE2(shard->touched, client, touched_next);
    if (client->doomed) LL_DELETE2(shard->doomed, client, doomed_next);
    if (client->waits_for_reel) LL_DELETE2(shard->stalled, client, stalled_next);
    if (client->request != NULL) client->request->asker = NULL;
    client_departed(client);
    if (client->counted) {
        pthread_mutex_lock(&shard->hub->balance_lock);
        balance_leave(shard->hub->balance);
        pthread_mutex_unlock(&shard->hub->balance_lock);
        shard->core_news = true;
    }
    session_fini(&client->session);
    subscriber_end(client->listen);
    publisher_fini(&client->publisher);
    free(client->wish);
    reader_fini(&client->reader);
    input_charge_release(&client->charge);
    framer_fini(&client->framer);
    veil_close(client->veil);
    buf_wipe(&client->stalled);
}

void client_close(struct client *client, enum close_reason reason) {
    struct shard *shard = client->shard;
    if (reason == CLOSE_LAPPED) {
        char from[ADDRESS_TEXT_SIZE];
        address_format(&client->from, from);
        log_warn(L_MSG("client closed"), L_STR("why", close_words(reason)), L_STR("client", from),
                 L_STR("user", session_user(&client->session)));
    }
    if ((client->resets || client->publisher.outstanding > 0) && client->sock != NULL)
        (void)setsockopt(sock_fd(client->sock), SOL_SOCKET, SO_LINGER, &(struct linger){.l_onoff = 1},
                         sizeof(struct linger));
    client_detach(client, reason);
    sock_close(client->sock);
    client->mail.deliver = shard->hub->client_gone;
    mailbox_post(shard->hub->core_mailbox, &client->mail);
}

// The connection is a server's: the descriptor, the AUTHENTICATE line and what was read behind it go to the core.
static void client_adopt(struct client *client, struct str line, struct str rest) {
    struct shard *shard = client->shard;
    struct handoff *adoption = handoff_new(&client->from, line);
    if (adoption == NULL || framer_keep(&client->framer, &rest) != 0) {
        if (adoption != NULL) handoff_free(adoption);
        client_close(client, CLOSE_MEMORY);
        return;
    }
    adoption->framer = client->framer;
    framer_init(&client->framer, 0);
    if (client->veil != NULL) veil_hand_over(client->veil, &adoption->connection);
    client_detach(client, CLOSE_ADOPTED);
    adoption->connection.fd = sock_detach(client->sock);
    adoption->mail.deliver = shard->hub->adopt; // it still counts as a connection from its address
    mailbox_post(shard->hub->core_mailbox, &adoption->mail);
    client_free(client);
}

// --- finishing ---------------------------------------------------------------------------------------------

void client_finish(struct client *client, enum close_reason reason) {
    struct shard *shard = client->shard;
    if (client->phase != CLIENT_OPEN) return;
    shard_no_deadline(shard, client);
    client->phase = CLIENT_FINISHING;
    hub_count_closed(shard->hub, reason);
    reader_finish(&client->reader, reel_head(shard->hub->reel));
    room_subscription_stop(room_subscription_of(client->listen));
    uint64_t now = loop_now(shard->loop),
             until = shard->drain_until_ms; // a stop gives it drain_ms to take its part
    shard_deadline(shard, client, &shard->finishing,
                   !shard->draining ? LINGER_MS
                   : until > now    ? until - now
                                    : 0);
    if (!client->eof) sock_want(client->sock, sock_wanted(client->sock) | SOCK_WANT_READ);
    shard_touch(shard, client);
}

// All is sent.
static void client_linger(struct client *client) {
    if (client->eof) {
        shard_doom(client->shard, client, CLOSE_GONE);
        return;
    }
    if (client->phase == CLIENT_LINGERING) return;
    client->phase = CLIENT_LINGERING;
    if (client->shard->draining) {
        shard_no_deadline(client->shard, client);
        shard_deadline(client->shard, client, &client->shard->finishing, LINGER_STOPPING_MS);
    }
    linger_begin(sock_fd(client->sock));
}

// The client sends no more, but may read on: what it asked is still answered, then we close.
void client_heard_all(struct client *client) {
    client->eof = true;
    sock_want(client->sock, sock_wanted(client->sock) & ~SOCK_WANT_READ);
}

static void client_throw_away(struct client *client) {
    struct shard *shard = client->shard;
    enum lingering linger = linger_read(sock_fd(client->sock), shard->input, SHARD_INPUT, &client->thrown);
    if (linger == LINGER_ON) return;
    if (linger == LINGER_ENDED && client->phase == CLIENT_FINISHING) { // it may still be reading
        client_heard_all(client);
        return;
    }
    client_close(client, CLOSE_GONE);
}

// --- reading -----------------------------------------------------------------------------------------------

// Not now: the session waits for the desk, the reel is busy, it has said too much, or replies are not being
// read.
static bool client_must_wait(const struct client *client) {
    return client->session.state == SESSION_ASKING || client->waits_for_reel || client->resting ||
           client->awaits_results || client->departure != NULL || client->reader.lane.len > READER_LANE_MAX;
}

static void client_invalid(struct client *client, const char *info) {
    if (client->phase == CLIENT_OPEN) session_invalid(&client->session, info);
}

static bool is_request(const struct message *message) {
    return command_needs_rooms(message->command) || message->command == COMMAND_ACTIVITY_MESSAGE ||
           message->command == COMMAND_ACTIVITY_DELETE;
}

static enum session_result client_message(struct client *client, const struct message *message,
                                          struct str line) {
    // publish() keeps requests in order. Other commands wait, because a normal close acknowledges everything.
    if (!is_request(message) && client_awaits_results(client, message->command == COMMAND_LOGOUT))
        return SESSION_AGAIN;
    bool enters = message->command == COMMAND_LOGIN || message->command == COMMAND_REGISTER;
    if (enters && !atomic_load(&client->shard->hub->logins)) return SESSION_AGAIN;
    if (message->command == COMMAND_LOGIN && client_note_subscription(client, message, line) != 0)
        shard_doom(client->shard, client, CLOSE_MEMORY);
    if (command_needs_rooms(message->command) && client->session.entered && !client->in_rooms) {
        client_invalid(client, "this command requires a LOGIN that subscribes to rooms");
        return SESSION_TAKEN;
    }
    enum session_result result = session_message(&client->session, message);
    client_close_if_refused(client);
    return result;
}

// One line to the session. False: it cannot be taken now, and was kept.
static bool client_line(struct client *client, struct str line) {
    struct shard *shard = client->shard;
    struct message message;
    struct err err;
    bool taken = true;
    const char *fault = NULL;
    if (message_parse(shard->parser, line, &message, &err) != 0) {
        taken = !client_awaits_results(client, true);
        if (taken) client_invalid(client, err.text);
    } else if (!client->session.spoken && (fault = client_transport_fault(client, &message)) != NULL) {
        client_invalid(client, fault);
    } else {
        taken = client_message(client, &message, line) != SESSION_AGAIN;
    }
    // A line that came out of `stalled` stays there; another is copied.
    if (!taken && line.ptr != client->stalled.data &&
        (buf_append_str(&client->stalled, line.len > 0 ? line : STR(" ")) != 0))
        shard_doom(shard, client, CLOSE_MEMORY);
    else if (!taken && !client->awaits_results)
        shard_stall(shard, client);
    parser_forget(shard->parser);
    return taken;
}

// What was read waits with the client. The socket is left alone until it has something (client_ready): most
// who ask wait for the answer, and changing what is wanted costs system calls.
static void client_pause(struct client *client, struct str input) {
    client->paused = true;
    if (framer_keep(&client->framer, &input) != 0) shard_doom(client->shard, client, CLOSE_MEMORY);
}

static void refuse_long_line(struct client *client) {
    client_invalid(client,
                   client->framer.max < client->shard->settings.max_message
                       ? "the line is longer than 16 KiB; log in first, because this server is private"
                       : "the line is longer than max_message");
}

// Takes lines from what is held and from `input`, as long as they may be served. Returns false if the connection has
// become a server link, which frees the client.
static bool take_lines(struct client *client, struct str input) {
    struct shard *shard = client->shard;
    struct str line;
    while (client->phase == CLIENT_OPEN && !client->doomed) {
        if (client_must_wait(client)) {
            client_pause(client, input);
            return true;
        }
        client->framer.max = client_line_max(client);
        switch (client->line_too_long ? FRAME_TOO_LONG : framer_next(&client->framer, &input, &line)) {
        case FRAME_MORE:
            if (client->eof && !client_awaits_results(client, true)) client_finish(client, CLOSE_GONE);
            return true;
        case FRAME_TOO_LONG:
            client->line_too_long = client_awaits_results(client, true);
            if (!client->line_too_long) refuse_long_line(client);
            return true;
        case FRAME_MEMORY: shard_doom(shard, client, CLOSE_MEMORY); return true;
        case FRAME_LINE: break;
        }
        if (!client->session.spoken) shard_no_deadline(shard, client); // the first message is here
        client_line(client, line);
        if (client->session.state == SESSION_ADOPTED) {
            client_adopt(client, line, input);
            return false;
        }
    }
    return true;
}

static void client_take(struct client *client, struct str input) {
    if (take_lines(client, input)) client_charge_input(client);
}

// Whatever made the client wait may be over: go on with what is held, then with the socket.
void client_resume(struct client *client) {
    if (client->phase != CLIENT_OPEN || client->doomed || client_must_wait(client)) return;
    client->paused = false;
    if (!client->eof) sock_want(client->sock, sock_wanted(client->sock) | SOCK_WANT_READ);
    client_take(client, (struct str){0});
}

void client_retry(struct client *client) {
    if (client->doomed) return;
    if (client->shard->draining && client->request == NULL) client_stop(client);
    if (client->awaits_results) return;
    if (client->stalled.len > 0 && client->phase == CLIENT_OPEN) {
        struct str line = buf_str(&client->stalled);
        if (!client_line(client, line)) return;
        buf_wipe(&client->stalled);
        client_charge_input(client);
    }
    client_resume(client);
}

static void client_read(struct client *client) {
    struct shard *shard = client->shard;
    ssize_t got = recv(sock_fd(client->sock), shard->input, client_read_size(client), MSG_DONTWAIT);
    if (got > 0) {
        client->charge.received = true;
        struct str input = {.ptr = shard->input, .len = (size_t)got};
        if (client->in_clear || client_decrypt(client, &input)) client_take(client, input);
        return;
    }
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (got < 0) {
        client_close(client, CLOSE_GONE);
        return;
    }
    client_heard_all(client);
    client_take(client, (struct str){0});
}

static void client_ready(void *context, unsigned events) {
    struct client *client = context;
    if ((events & SOCK_WANT_WRITE) != 0) shard_touch(client->shard, client);
    if ((events & SOCK_WANT_READ) == 0) return;
    if (client->phase != CLIENT_OPEN)
        client_throw_away(client);
    else if (client->paused)
        sock_want(client->sock, sock_wanted(client->sock) & ~SOCK_WANT_READ);
    else
        client_read(client);
}

// --- sending -----------------------------------------------------------------------------------------------

static void client_sent_all(struct client *client) {
    sock_want(client->sock, sock_wanted(client->sock) & ~SOCK_WANT_WRITE);
    if (client->reader.listening) shard_place(client->shard, client, PLACE_READY);
    if (client->phase != CLIENT_OPEN) {
        // What is to be its last may lie beyond this pass's head: the next pass comes.
        if (!reader_pending(&client->reader, client->reader.end)) client_linger(client);
    } else if (client->awaits_results) {
        if (client->publisher.outstanding == 0 && !client_awaits_results(client, true))
            shard_stall(client->shard, client);
    } else if (client->paused) {
        client_resume(client); // it waited for this
    }
}

void client_flush(struct client *client, reel_pos head, reel_pos tail) {
    struct shard *shard = client->shard;
    uint64_t delivered = 0;
    int fd = sock_fd(client->sock);
    enum reader_result result =
        client->veil == NULL ? reader_flush(&client->reader, shard->hub->reel, fd, head, tail, &delivered)
                             : veil_flush(client->veil, &shard->veil, &client->reader, shard->hub->reel, fd,
                                          head, tail, client->phase != CLIENT_OPEN, &delivered);
    if (delivered > 0 && !client->rooms_only)
        atomic_fetch_add_explicit(&shard->hub->counters.deliveries, delivered, memory_order_relaxed);
    if (client->listen != NULL && subscriber_has_failed(client->listen))
        shard_doom(shard, client, CLOSE_MEMORY);
    switch (result) {
    case READER_DONE: client_sent_all(client); break;
    case READER_BLOCKED:
        if (client->reader.listening) shard_place(shard, client, PLACE_BLOCKED);
        sock_want(client->sock, sock_wanted(client->sock) | SOCK_WANT_WRITE);
        break;
    case READER_LAPPED: shard_doom(shard, client, CLOSE_LAPPED); break;
    case READER_GONE: shard_doom(shard, client, CLOSE_GONE); break;
    }
}

// --- what the session does ---------------------------------------------------------------------------------

struct buf *client_lane(struct client *client) {
    shard_touch(client->shard, client);
    return reader_lane(&client->reader, reel_head(client->shard->hub->reel));
}

static void on_reply(void *context, enum command command, const char *info) {
    struct client *client = context;
    client->refused = command != COMMAND_LOGIN_SUCCESS && command != COMMAND_REGISTER_SUCCESS;
    if (message_write_info(client_lane(client), command, info) != 0)
        shard_doom(client->shard, client, CLOSE_MEMORY);
}

static void on_finish(void *context) {
    struct client *client = context;
    if (client->departure == NULL)
        client_finish(client, client->ended ? CLOSE_ENDED : client->refused ? CLOSE_REFUSED : CLOSE_LOGOUT);
}

#define ENDED                                                                                                \
    "your account was renamed, converted, disabled or deleted, or its password changed; log in again"

static void end_login(struct client *client, const char *why) {
    if (client->phase != CLIENT_OPEN || client->doomed) return;
    client->ended = true;
    session_ended(&client->session, why);
    client_finish(client, CLOSE_ENDED); // also one that is being redirected
}

void client_ended(struct client *client) {
    end_login(client, ENDED);
}

void client_check_factor(struct client *client) {
    if (client->by_password && !client->session.anonymous && factor_is_required())
        end_login(client, PASSWORD_LACKS_FACTOR);
}

// Returns why the connection cannot serve this account, or NULL. Its first LOGIN decides about the public stream.
static const char *refusal_of_guest(const struct client *client, const struct account *account) {
    if (client->session.entered)
        return account->guest == client->guest
                   ? NULL
                   : "a connection cannot switch between a guest and a full user; open another connection";
    return account->guest && !client->in_rooms ? GUESTS_LACK_STREAM : NULL;
}

static void client_answered(struct client *client, const struct request *request) {
    bool ok = request->verdict == VERDICT_OK;
    const char *refusal = ok ? refusal_of_guest(client, &request->account) : request->info;
    client->guest = request->account.guest;
    client->request = NULL;
    client->account = request->account.uuid;
    client->credential = request->account.credential_version;
    // Other servers of a tree know neither app passwords nor second factors, so only nodes may take the client.
    client->created = uuid_is_nil(&request->app_password) ? request->account.created : BALANCE_ROOMS;
    client->as_of = request->as_of;
    if (ok && shard_has_ended(client->shard, &client->account, client->as_of))
        client_ended(client);
    else if (request->kind == REQUEST_LOGIN)
        session_login_done(&client->session, ok && refusal == NULL, request->user, refusal);
    else
        session_register_done(&client->session, ok, request->user, request->info);
    client->by_password =
        ok && request->kind == REQUEST_LOGIN && uuid_is_nil(&request->app_password) && !request->account.bot;
    client->shard->has_passwords |= client->by_password;
    client_check_factor(client); // The setting may have changed since the desk has decided.
    if (client->shard->draining) client_stop(client);
    client_resume(client);
}

static void on_answered(struct request *request) {
    struct client *client = request->asker; // NULL: it has gone
    if (client != NULL) client_answered(client, request);
    request_free(request);
}

static void client_ask(struct client *client, enum request_kind kind, struct str username,
                       struct str secret) {
    struct shard *shard = client->shard;
    client->request = request_new(kind, &client->from, username, secret);
    client->resets |= client->request == NULL;
    if (client->request == NULL)
        shard_doom(shard, client, CLOSE_MEMORY);
    else
        desk_ask(shard->hub->desk, client->request, shard->mailbox, on_answered, client);
}

static void on_ask_login(void *context, struct str username, struct str secret) {
    client_ask(context, REQUEST_LOGIN, username, secret);
}

static void on_ask_register(void *context, struct str username, struct str secret) {
    client_ask(context, REQUEST_REGISTER, username, secret);
}

// Which servers would let it in, and give it what it has asked for.
static uint64_t client_needs(const struct client *client) {
    if (client->session.anonymous) return 0;
    return client->in_rooms ? BALANCE_ROOMS : client->created;
}

// A login that balancing sends to another server: the REDIRECT waits until the client is expected there.
static bool client_sent_away(struct client *client) {
    struct shard *shard = client->shard;
    struct balance_target target;
    pthread_mutex_lock(&shard->hub->balance_lock);
    bool away = balance_login(shard->hub->balance, loop_now(shard->loop), client_needs(client), &target);
    pthread_mutex_unlock(&shard->hub->balance_lock);
    shard->core_news = true;
    if (!away) return false;
    client->departure = calloc(1, sizeof *client->departure);
    if (client->departure == NULL) {
        shard_doom(shard, client, CLOSE_MEMORY);
        return true;
    }
    client->departure->target = target;
    client->departure->client = client;
    shard_departs(shard, client->departure);
    return true;
}

void client_depart(struct client *client) {
    struct balance_target *target = &client->departure->target;
    pthread_mutex_lock(&client->shard->hub->balance_lock);
    balance_confirm(client->shard->hub->balance, loop_now(client->shard->loop), client_needs(client), target);
    pthread_mutex_unlock(&client->shard->hub->balance_lock);
    client->shard->core_news = true; // it may be another than the others were told of
    if (message_write_redirect(client_lane(client), str_of(target->hostname), target->port) != 0)
        shard_doom(client->shard, client, CLOSE_MEMORY);
    client_departed(client);
    client_finish(client, CLOSE_REDIRECTED);
}

void client_beat(struct client *client) {
    bool quiet = client->reader.lane.len == 0 && client->place != PLACE_BLOCKED;
    if (!client->beats || client->phase != CLIENT_OPEN || !client->reader.listening || !quiet) return;
    room_subscription_heartbeat(room_subscription_of(client->listen));
    if (buf_append(client_lane(client), "\t\n", 2) != 0) shard_doom(client->shard, client, CLOSE_MEMORY);
}

void client_stop(struct client *client) {
    struct shard *shard = client->shard;
    struct balance_target target;
    bool elsewhere = false;
    if (client->phase == CLIENT_OPEN && client_awaits_results(client, true)) return;
    if (client->counted && client->phase == CLIENT_OPEN) {
        pthread_mutex_lock(&shard->hub->balance_lock);
        elsewhere =
            balance_elsewhere(shard->hub->balance, loop_now(shard->loop), client_needs(client), &target);
        pthread_mutex_unlock(&shard->hub->balance_lock);
    }
    if (elsewhere && message_write_redirect(client_lane(client), str_of(target.hostname), target.port) != 0)
        shard_doom(shard, client, CLOSE_MEMORY);
    client_finish(client, CLOSE_STOPPING);
}

static bool on_entered(void *context, bool again) {
    struct client *client = context;
    if (!again && client_sent_away(client)) return true;
    if (!again) client->counted = true;
    if (client->session.anonymous) client->account = (struct uuid){0};
    if (!client_subscribe(client)) return true;
    if (client->place == PLACE_NONE) shard_place(client->shard, client, PLACE_READY);
    return false;
}

static void on_adopt(void *context) {
    (void)context; // client_take sees the session's state
}

static const struct session_ops session_ops = {.reply = on_reply,
                                               .finish = on_finish,
                                               .ask_login = on_ask_login,
                                               .ask_register = on_ask_register,
                                               .entered = on_entered,
                                               .publish = client_publish,
                                               .take_back = client_publish,
                                               .adopt = on_adopt};
