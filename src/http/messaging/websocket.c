// GET /v1/stream: the client protocol over a WebSocket (RFC 6455), for clients that HTTP has authenticated.
// This is the only file that uses libwslay. A wslay context takes 9 KiB, so a connection has one only while a
// message is partly received or the connection is closing.
//
//   incoming messages ──► wslay ──► `said` buffer ──► stream_publish_line, for each line
//   outgoing frames   ◄── subscriber_more ◄── write_frame: built once for all subscribers at the same position
//                     ◄── wslay: pongs
//                     ◄── send_close: the close frame, after all messages received before it are published
#include "http/messaging/websocket.h"

#include "base/base64.h"
#include "base/imported_hash.h"
#include "http/call_answer.h"
#include "http/handlers.h"
#include "http/signin/cookie.h"
#include "http/signin/credentials.h"
#include "stream/publish.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/types.h>
#include <wslay/wslay.h>

#define CLOSING_PUMPS 16u   // A closing connection is sent at most this many pieces of pending events.
#define HEAD_MOST     10u   // maximum size of a frame header
#define MASK_LEN      4u    // size of the masking key in a client's frame
#define KEY_LEN       24u   // length of Sec-WebSocket-Key: 16 bytes in base64
#define CONTROL_MAX   125u  // The payload of a control frame has at most this many bytes.
#define PARSER_SIZE   9216u // the approximate size of a wslay context

struct websocket {
    struct publisher publisher; // This must be the first field.
    struct conn *conn;
    wslay_event_context_ptr frames; // NULL between messages
    // The bytes given to wslay, minus the sizes of the frames that it has begun. It is 0 between frames.
    uint64_t unparsed;
    struct str *input; // the received bytes that are being parsed
    struct buf said;   // `whole` bytes of complete lines, followed by the partly received message
    size_t whole;
    bool rejected;          // A result has ended the connection, so later lines are discarded.
    bool text;              // whether the current frame is a data frame, not a control frame
    bool fragmented;        // More frames of the current message follow.
    uint16_t code;          // the close code that the server is sending, or 0 while open
    const char *reason;     // This static string goes into the close frame.
    struct buf control;     // wslay writes its frames here during a flush.
    uint64_t ping_ms;       // The last ping was sent, or the last input arrived, at this time.
    uint64_t unanswered_ms; // The first unanswered ping was sent at this time, or it is 0.
    char user[LOGIN_MAX_BYTES + 1];
    bool guest, has_rooms;
    struct room_limit rooms[]; // The application's limit is allocated only with `has_rooms`.
};

// --- sending to the client --------------------------------------------------------------------------------

// Returns the size of the extended length field in the header of a frame with `len` bytes of payload.
static unsigned length_field_size(uint64_t len) {
    return len < 126 ? 0 : len <= UINT16_MAX ? 2 : 8;
}

// Wraps the line that starts at offset `at` in a text frame. wslay is not used, because its frames cannot be
// shared between connections.
static int put_in_frame(struct buf *out, size_t at) {
    size_t len = out->len - at;
    unsigned wide = length_field_size(len);
    unsigned char head[HEAD_MOST] = {0x80 | WSLAY_TEXT_FRAME};
    head[1] = (unsigned char)(wide == 0 ? len : wide == 2 ? 126 : 127);
    for (unsigned i = 0; i < wide; i++) head[2 + i] = (unsigned char)(len >> (8 * (wide - 1 - i)));
    if (buf_reserve(out, HEAD_MOST) != 0) return -1;
    memmove(out->data + at + 2 + wide, out->data + at, len);
    memcpy(out->data + at, head, 2 + wide);
    out->len += 2 + wide;
    return 0;
}

// The subscriber_write callback: appends one message or notification as a WebSocket frame.
static int write_frame(struct buf *out, const struct subscriber_thing *thing) {
    const struct conn *conn = thing->context; // set for SUBSCRIBER_PLACE events
    size_t at = out->len;
    int rc = stream_write_line(conn != NULL ? conn->worker->stream : NULL, out, thing);
    return rc == 0 ? put_in_frame(out, at) : -1;
}

// --- publishing -------------------------------------------------------------------------------------------

// Stops reading from the WebSocket and records the close code. flush() later sends the close frame.
static void end(struct websocket *socket, uint16_t code, const char *reason) {
    socket->code = code;
    socket->reason = reason;
    if (socket->frames != NULL) wslay_event_shutdown_read(socket->frames);
}

// Sends an error message and then closes the connection, as the TCP protocol does.
static void refuse(struct websocket *socket, enum command command, const char *info) {
    struct buf line = {0};
    if (message_write_info(&line, command, info) != 0 || put_in_frame(&line, 0) != 0)
        socket->conn->doomed = true;
    (void)conn_write(socket->conn, buf_str(&line));
    buf_free(&line);
    end(socket, WSLAY_CODE_POLICY_VIOLATION,
        command == COMMAND_INVALID_MESSAGE ? "a message was invalid; see the preceding INVALID_MESSAGE"
                                           : "you may not publish; see the preceding AUTHENTICATION_FAIL");
}

static void on_report(struct publisher *publisher, const struct publish_result *result) {
    struct websocket *socket = (struct websocket *)publisher;
    struct buf line = {0};
    int rc = publish_respond(publisher, socket->conn->follow->listen, result, &line);
    if (rc < 0 || result->status == PUBLISH_NO_MEMORY || (line.len > 0 && put_in_frame(&line, 0) != 0))
        socket->conn->doomed = true;
    else if (rc == 0)
        (void)conn_write(socket->conn, buf_str(&line));
    else if (result->status == PUBLISH_REVOKED)
        end(socket, WSLAY_CODE_POLICY_VIOLATION, FOLLOW_ACCOUNT_CHANGED);
    else if (result->status == PUBLISH_IN_DOUBT)
        end(socket, WSLAY_CODE_INTERNAL_SERVER_ERROR, publish_reason(PUBLISH_IN_DOUBT));
    else if (result->status == PUBLISH_INVALID || result->status == PUBLISH_TOO_LONG)
        refuse(socket, COMMAND_INVALID_MESSAGE, result->reason);
    else
        refuse(socket, COMMAND_AUTHENTICATION_FAIL, result->reason);
    socket->rejected |= rc > 0;
    buf_free(&line);
}

static void on_resume(struct publisher *publisher) {
    struct conn *conn = ((struct websocket *)publisher)->conn;
    websocket_retry(conn);
    conn_settle(conn);
}

// Publishes one line. Returns false if the line must be retried later.
static bool say_line(struct websocket *socket, struct str line) {
    struct conn *conn = socket->conn;
    struct http_worker *worker = conn->worker;
    const struct follow *follow = conn->follow;
    struct sender sender = {.publisher = &socket->publisher,
                            .credential = follow->principal.credential_version,
                            .as_of = worker->told, // A revocation up to here has closed the connection.
                            .user = str_of(socket->user),
                            .guest = socket->guest,
                            .from = &conn->from,
                            .no_direct = (follow->principal.limits & PRINCIPAL_NO_DIRECT) != 0,
                            .rooms = socket->has_rooms ? socket->rooms : NULL,
                            .paid_us = &conn->paid_us,
                            .subscriber = follow->listen};
    uint64_t wait_ms = 0;
    if (follow->asker == ASKER_ACCOUNT) sender.account = follow->principal.id;
    enum publish_progress progress =
        stream_publish_line(worker->stream, worker->index, &sender, line, &wait_ms);
    conn->rests = progress != PUBLISH_TAKEN;
    if (progress == PUBLISH_RETRY && wait_ms == 1) timer_start(worker->timer, 1, WORKER_TICK_MS);
    return progress == PUBLISH_TAKEN;
}

static void say_lines(struct websocket *socket) {
    size_t at = 0;
    socket->conn->rests = false;
    while (at < socket->whole && !socket->rejected && !socket->conn->doomed) {
        const char *line = socket->said.data + at, *newline = memchr(line, '\n', socket->whole - at);
        size_t len = (size_t)(newline - line);
        if (!say_line(socket, (struct str){line, len})) break;
        at += len + 1;
    }
    socket->whole -= at;
    buf_consume(&socket->said, at);
    if (socket->said.len == 0) buf_free(&socket->said); // Idle connections keep no buffer.
}

// --- receiving frames -------------------------------------------------------------------------------------

static ssize_t on_input(wslay_event_context_ptr frames, uint8_t *data, size_t len, int flags, void *context) {
    struct websocket *socket = context;
    struct str *input = socket->input;
    (void)flags;
    if (len > input->len) len = input->len;
    if (len == 0 || socket->whole > 0) { // Publish the complete lines before reading more.
        wslay_event_set_error(frames, WSLAY_ERR_WOULDBLOCK);
        return -1;
    }
    memcpy(data, input->ptr, len);
    socket->unparsed += len;
    *input = (struct str){input->ptr + len, input->len - len};
    return (ssize_t)len;
}

static ssize_t on_output(wslay_event_context_ptr frames, const uint8_t *data, size_t len, int flags,
                         void *context) {
    (void)frames;
    (void)flags;
    return buf_append(&((struct websocket *)context)->control, data, len) == 0 ? (ssize_t)len : -1;
}

static void on_frame(wslay_event_context_ptr frames, const struct wslay_event_on_frame_recv_start_arg *frame,
                     void *context) {
    struct websocket *socket = context;
    size_t room = socket->conn->worker->settings.max_message - (socket->said.len - socket->whole);
    (void)frames;
    socket->unparsed -= 2 + length_field_size(frame->payload_length) + MASK_LEN + frame->payload_length;
    socket->text = !wslay_is_ctrl_frame(frame->opcode);
    if (socket->text) socket->fragmented = !frame->fin;
    if (frame->opcode == WSLAY_BINARY_FRAME)
        end(socket, WSLAY_CODE_UNSUPPORTED_DATA, "binary messages are not supported; send JSON as text");
    else if (socket->text && frame->payload_length > room)
        end(socket, WSLAY_CODE_MESSAGE_TOO_BIG, "the message is longer than max_message; send a shorter one");
}

static void on_piece(wslay_event_context_ptr frames, const struct wslay_event_on_frame_recv_chunk_arg *piece,
                     void *context) {
    struct websocket *socket = context;
    (void)frames;
    if (socket->text && buf_append(&socket->said, piece->data, piece->data_length) != 0)
        socket->conn->doomed = true;
}

// Whether `text` holds exactly one JSON object or array, judging by its brackets. The parser checks the rest later.
static bool is_one_json_text(struct str text) {
    size_t depth = 0;
    bool quoted = false, escaped = false, closed = false;
    for (size_t i = 0; i < text.len; i++) {
        char c = text.ptr[i];
        if (quoted) {
            if (c == '\n') return false;
            quoted = escaped || c != '"';
            escaped = !escaped && c == '\\';
        } else if (c != ' ' && c != '\t' && c != '\r' && c != '\n') {
            if (c == '{' || c == '[') depth++;
            if (closed || depth == 0) return false;
            if (c == '}' || c == ']') closed = --depth == 0;
            quoted = c == '"';
        }
    }
    return closed;
}

// Turns a message that is one indented JSON text into one line.
static void join_lines(char *text, size_t len) {
    if (memchr(text, '\n', len - 1) == NULL || !is_one_json_text((struct str){text, len})) return;
    for (size_t i = 0; i < len; i++)
        if (text[i] == '\n') text[i] = ' ';
}

static void on_message(wslay_event_context_ptr frames, const struct wslay_event_on_msg_recv_arg *message,
                       void *context) {
    struct websocket *socket = context;
    struct buf *said = &socket->said;
    (void)frames;
    if (message->opcode != WSLAY_TEXT_FRAME || socket->code != 0) return;
    if (said->len > socket->whole) join_lines(said->data + socket->whole, said->len - socket->whole);
    bool ended = said->len > socket->whole && said->data[said->len - 1] == '\n';
    if (!ended && buf_append_text(said, "\n") != 0) socket->conn->doomed = true;
    socket->whole = said->len;
}

static int open_parser(struct websocket *socket) {
    static const struct wslay_event_callbacks callbacks = {.recv_callback = on_input,
                                                           .send_callback = on_output,
                                                           .on_frame_recv_start_callback = on_frame,
                                                           .on_frame_recv_chunk_callback = on_piece,
                                                           .on_msg_recv_callback = on_message};
    wslay_event_context_ptr frames;
    if (socket->frames != NULL) return 0;
    if (wslay_event_context_server_init(&frames, &callbacks, socket) != 0) return -1;
    // Without wslay's buffering, memory use depends on the message length and not on the number of fragments.
    wslay_event_config_set_no_buffering(frames, 1);
    socket->frames = frames;
    return 0;
}

// wslay's own close frames for protocol errors contain no reason text. The server therefore writes every
// close frame itself, except the reply to the client's close frame.
static void send_close(struct websocket *socket) {
    unsigned char frame[2 + CONTROL_MAX] = {0x80 | WSLAY_CONNECTION_CLOSE};
    size_t len = strlen(socket->reason);
    assert(2 + len <= CONTROL_MAX);
    frame[1] = (unsigned char)(2 + len);
    frame[2] = (unsigned char)(socket->code >> 8);
    frame[3] = (unsigned char)socket->code;
    memcpy(frame + 4, socket->reason, len);
    (void)conn_write(socket->conn, (struct str){(const char *)frame, 4 + len});
}

// Collects wslay's frames in `control`. Returns true if one of them is a close frame.
static bool take_control_frames(struct websocket *socket) {
    wslay_event_context_ptr frames = socket->frames;
    if (frames == NULL) return false;
    if (wslay_event_send(frames) != 0) socket->conn->doomed = true;
    bool closed = wslay_event_get_close_sent(frames);
    if (closed && socket->code == 0 && !wslay_event_get_close_received(frames)) {
        uint16_t code = wslay_event_get_status_code_sent(frames);
        // wslay closes without a code after some malformed frames, and reports that as 1005, which must not be sent.
        if (code == WSLAY_CODE_NO_STATUS_RCVD) code = WSLAY_CODE_PROTOCOL_ERROR;
        end(socket, code,
            code == WSLAY_CODE_INVALID_FRAME_PAYLOAD_DATA ? "the text is not valid UTF-8"
                                                          : "a frame violates RFC 6455");
    }
    return closed;
}

static bool is_closing(const struct websocket *socket) {
    return socket->code != 0 || (socket->frames != NULL && !wslay_event_get_read_enabled(socket->frames));
}

// Sends the pending control frames. After a close frame the connection is closing, and `socket` has been freed.
static void flush(struct websocket *socket) {
    struct conn *conn = socket->conn;
    if (is_closing(socket)) { // The results of all requests precede the close frame.
        conn->rests = conn->rests || socket->publisher.outstanding > 0;
        if (conn->rests) return;
        struct room_subscription *rooms = room_subscription_of(conn->follow->listen);
        for (unsigned i = 0; i < CLOSING_PUMPS && room_subscription_owes(rooms); i++) (void)follow_pump(conn);
    }
    bool closed = take_control_frames(socket);
    if (socket->code != 0)
        send_close(socket);
    else if (socket->control.len > 0)
        (void)conn_write(conn, buf_str(&socket->control));
    buf_free(&socket->control);
    if (closed || socket->code != 0) {
        conn_finish(conn);
    } else if (socket->unparsed == 0 && !socket->fragmented) {
        wslay_event_context_free(socket->frames);
        socket->frames = NULL;
    }
}

// Closes the connection at once, and drops the client's messages that are not yet published.
static void close_now(struct websocket *socket, uint16_t code, const char *reason) {
    socket->conn->rests = false;
    publisher_fini(&socket->publisher);
    room_subscription_stop(room_subscription_of(socket->conn->follow->listen));
    end(socket, code, reason);
    flush(socket);
}

static void note_alive(struct websocket *socket) {
    socket->ping_ms = loop_now(socket->conn->worker->loop);
    socket->unanswered_ms = 0;
}

void websocket_talk(struct conn *conn, struct str *input) {
    struct websocket *socket = conn->follow->socket;
    socket->input = input;
    if (input->len > 0) note_alive(socket);
    if (!is_closing(socket) &&
        (open_parser(socket) != 0 || wslay_event_recv(socket->frames) == WSLAY_ERR_NOMEM))
        conn->doomed = true;
    if (!conn->doomed) say_lines(socket);
    flush(socket);
}

void websocket_retry(struct conn *conn) {
    say_lines(conn->follow->socket);
    flush(conn->follow->socket);
}

bool websocket_tick(struct conn *conn) {
    struct websocket *socket = conn->follow->socket;
    uint64_t now = loop_now(conn->worker->loop), timeout_ms = conn->worker->settings.idle_timeout_ms;
    // Do not time out a ping while reading is paused or output is blocked, because the pong may be waiting
    // unread. Blocked output has its own timeout.
    if (conn->rests || conn->transport.out.len > 0) socket->unanswered_ms = 0;
    if (socket->unanswered_ms != 0 && now - socket->unanswered_ms >= timeout_ms) {
        close_now(socket, WSLAY_CODE_GOING_AWAY,
                  "a ping was not answered within http_idle_timeout; reconnect");
        return true;
    }
    uint64_t interval_ms = timeout_ms < FOLLOW_HEARTBEAT_MS ? timeout_ms : FOLLOW_HEARTBEAT_MS;
    if (now - socket->ping_ms < interval_ms || conn->transport.out.len > 0) return false;
    socket->ping_ms = now;
    if (socket->unanswered_ms == 0) socket->unanswered_ms = now;
    static const unsigned char ping[] = {0x80 | WSLAY_PING, 0};
    (void)conn_write(conn, (struct str){(const char *)ping, sizeof ping});
    return true;
}

void websocket_heartbeat(struct conn *conn) {
    struct buf line = {0};
    if (buf_append_text(&line, "{\"command\":\"HERALD\",\"heartbeat\":true}\n") != 0 ||
        put_in_frame(&line, 0) != 0)
        conn->doomed = true;
    (void)conn_write(conn, buf_str(&line));
    buf_free(&line);
}

void websocket_part(struct conn *conn) {
    close_now(conn->follow->socket, WSLAY_CODE_GOING_AWAY, "the server is stopping; reconnect");
}

static void ask_to_reconnect(struct websocket *socket, const char *reason) {
    bool is_in_doubt = socket->publisher.outstanding > 0;
    close_now(socket, is_in_doubt ? WSLAY_CODE_INTERNAL_SERVER_ERROR : WSLAY_CODE_GOING_AWAY, reason);
}

void websocket_close_stranded(struct conn *conn) {
    ask_to_reconnect(conn->follow->socket, "this node has no quorum; reconnect");
}

void websocket_evict(struct conn *conn) {
    ask_to_reconnect(conn->follow->socket, CONNECTION_EVICTED);
}

size_t websocket_unfinished_size(const struct conn *conn) {
    const struct websocket *socket = conn->follow->socket;
    return socket->said.cap + (socket->frames != NULL ? PARSER_SIZE : 0);
}

void websocket_dismiss(struct conn *conn, const char *reason) {
    close_now(conn->follow->socket, WSLAY_CODE_POLICY_VIOLATION, reason);
}

// --- opening and closing ----------------------------------------------------------------------------------

static struct websocket *websocket_new(struct call *call) {
    static const struct publisher_ops publisher_ops = {.report = on_report, .resume = on_resume};
    struct websocket *socket = calloc(1, sizeof *socket + (call->rooms.applies ? sizeof call->rooms : 0));
    if (socket == NULL) return NULL;
    socket->guest = call_is_guests(call);
    socket->has_rooms = call->rooms.applies;
    if (socket->has_rooms) socket->rooms[0] = call->rooms;
    socket->publisher.ops = &publisher_ops;
    socket->conn = call->conn;
    note_alive(socket);
    str_copy(str_of(call->asker == ASKER_ACCOUNT ? call->account.login : LOGIN_ANONYMOUS), socket->user,
             sizeof socket->user);
    return socket;
}

void websocket_free(struct websocket *socket) {
    if (socket == NULL) return;
    publisher_fini(&socket->publisher);
    wslay_event_context_free(socket->frames);
    buf_free(&socket->said);
    buf_free(&socket->control);
    free(socket);
}

static bool is_upgrade(const struct http_request *request, struct str *key) {
    struct str to, version;
    return request->method == METHOD_GET && request->minor > 0 && http_header(request, "upgrade", &to) == 1 &&
           to.len == 9 && strncasecmp(to.ptr, "websocket", 9) == 0 &&
           http_header(request, "sec-websocket-version", &version) == 1 && str_equal_text(version, "13") &&
           http_header(request, "sec-websocket-key", key) == 1 && key->len == KEY_LEN;
}

// Appends the handshake headers. Sec-WebSocket-Accept proves to the client that the server read its key.
static int put_accept(struct buf *header, struct str key) {
    char text[KEY_LEN + 37];
    unsigned char digest[20];
    (void)snprintf(text, sizeof text, "%.*s258EAFA5-E914-47DA-95CA-C5AB0DC85B11", (int)KEY_LEN, key.ptr);
    imported_hash_sha1(str_of(text), digest);
    return buf_append_text(header, "Upgrade: websocket\r\nSec-WebSocket-Accept: ") |
           base64_encode((struct str){(const char *)digest, sizeof digest}, header) |
           buf_append_text(header, "\r\n");
}

// A browser that offers subprotocols, as it must to send a token, fails unless the server selects one.
static int put_subprotocol(const struct call *call, struct buf *header) {
    struct str rest;
    if (!credentials_find_subprotocol(call, "herald", &rest) || rest.len > 0) return 0;
    return buf_append_text(header, "Sec-WebSocket-Protocol: herald\r\n");
}

void websocket_open(struct call *call) {
    struct conn *conn = call->conn;
    struct buf *header = &call->worker->header;
    struct str key;
    if (!is_upgrade(call->request, &key)) {
        call_problem(call, PROBLEM_UPGRADE, "this route requires a WebSocket handshake (version 13)",
                     "Upgrade");
        return;
    }
    if (call->worker->draining) {
        call_problem(call, PROBLEM_STOPPING, "use another server, or try again later", NULL);
        return;
    }
    if (!guard_page(call)) return;
    struct follow *follow = activities_follow(call, write_frame);
    if (follow == NULL) return;
    follow->socket = websocket_new(call);
    call_fresh(call);
    if (follow->socket == NULL || put_accept(header, key) != 0 || put_subprotocol(call, header) != 0)
        conn->doomed = true;
    conn->checked = call->asker != ASKER_NOBODY;
    conn_reply_upgrade(conn, buf_str(header));
}
