// Serves requests from other cluster nodes. See node_port.h.
#include "http/internal/node_port.h"

#include "base/secret.h"
#include "cluster/files/file_transfer.h"
#include "cluster/members/member.h"
#include "http/server_private.h"
#include "net/tls_mutual.h"
#include "net/tls_tunnel.h"
#include "store/files/full_disk.h"
#include "wire/value.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#define JOIN      "/cluster/1/join"
#define IMAGE     "/cluster/1/image"
#define JOIN_MOST 4096u

static void reply(struct conn *conn, unsigned status, const char *type, struct str headers, struct str body) {
    struct http_reply answer = {.status = status, .type = type, .headers = headers, .body = body};
    conn_reply(conn, &answer);
}

static void refuse(struct conn *conn, enum problem problem, const char *why) {
    conn_problem(conn, problem, why, NULL, (struct str){0});
}

// --- join ---------------------------------------------------------------------------------------------------

static void join(struct conn *conn, const struct tls_visitor *visitor) {
    struct http_worker *worker = conn->worker;
    struct err err;
    struct buf answer = {0};
    const struct value *body = value_read(worker->parser, conn->http.request.body, &err);
    struct member_comer comer = {.token = visitor->token,
                                 .key = visitor->key,
                                 .address = value_member_text(body, "address"),
                                 .journal = value_member_text(body, "journal"),
                                 .name = value_member_text(body, "name")};
    uint64_t generation = 0;
    (void)text_parse_u64(value_member_text(body, "generation"), &generation);
    (void)text_parse_u64(value_member_text(body, "rank"), &comer.rank);
    (void)text_parse_u64(value_member_text(body, "epoch"), &comer.epoch);
    (void)text_parse_u64(value_member_text(body, "clock"), &comer.clock);
    if (visitor->token[0] == '\0' && !member_may_come(worker->server->member, generation, comer.journal)) {
        refuse(conn, PROBLEM_FORBIDDEN, "this node is or was already part of the current cluster generation");
        return;
    }
    int rc = member_host_join(worker->server->member, &comer, &answer, &err);
    if (rc < 0)
        refuse(conn, err.code == ERR_INVALID ? PROBLEM_FORBIDDEN : PROBLEM_BUSY, err.text);
    else
        reply(conn, rc == 1 ? 200 : 202, "application/json", (struct str){0},
              rc == 1 ? buf_str(&answer) : STR("{}"));
    buf_wipe(&answer);
}

// --- database snapshot ------------------------------------------------------------------------------------

static void image(struct conn *conn, const struct tls_visitor *visitor) {
    struct http_worker *worker = conn->worker;
    struct str query = conn->http.request.query, name, value;
    struct buf piece = {0}, header = {0};
    struct image_minimum minimum = {0};
    uint64_t from = 0, of = 0, size = 0;
    struct err err;
    (void)visitor;
    while (http_parameter(&query, &name, &value)) {
        if (str_equal_text(name, "from")) (void)text_parse_u64(value, &from);
        if (str_equal_text(name, "of")) (void)text_parse_u64(value, &of);
        if (str_equal_text(name, "clock")) (void)text_parse_u64(value, &minimum.clock);
        if (str_equal_text(name, "revision")) (void)text_parse_u64(value, &minimum.revision);
    }
    int rc = member_host_image(worker->server->member, from, minimum, &of, &piece, &size, &err);
    if (rc < 0)
        refuse(conn, PROBLEM_BUSY, err.text);
    else if (rc == 0)
        reply(conn, 202, "application/json", (struct str){0}, STR("{}"));
    else if (buf_printf(&header, "Herald-Size: %" PRIu64 "\r\nHerald-Image: %" PRIu64 "\r\n", size, of) != 0)
        conn->doomed = true;
    else
        reply(conn, from + piece.len < size ? 206 : 200, "application/octet-stream", buf_str(&header),
              buf_str(&piece));
    buf_free(&header);
    buf_wipe(&piece);
}

// --- quorum and membership status -------------------------------------------------------------------------

static void standing(struct conn *conn, const struct tls_visitor *visitor) {
    struct buf answer = {0};
    struct str query = conn->http.request.query, name, value, at = {0};
    uint64_t run = 0;
    while (http_parameter(&query, &name, &value)) {
        if (str_equal_text(name, "at")) at = value;
        if (str_equal_text(name, "run")) (void)text_parse_u64(value, &run);
    }
    if (member_host_standing(conn->worker->server->member, visitor->member, run, at, &answer) != 0)
        conn->doomed = true;
    else
        reply(conn, 200, "application/json", (struct str){0}, buf_str(&answer));
    buf_free(&answer);
}

static void fork_position(struct conn *conn, const struct tls_visitor *visitor) {
    struct buf answer = {0};
    (void)visitor;
    if (member_host_fork(conn->worker->server->member, &answer) != 0)
        refuse(conn, PROBLEM_NO_ROUTE, "this node has not recovered the cluster automatically");
    else
        reply(conn, 200, "application/json", (struct str){0}, buf_str(&answer));
    buf_free(&answer);
}

// --- files ------------------------------------------------------------------------------------------------

struct file_query {
    struct uuid id; // It is nil, which no file has, if the parameter is invalid.
    uint64_t size, from;
    struct store_journal before;
};

static struct file_query read_file_query(struct str query) {
    struct file_query read = {0};
    struct str name, value;
    while (http_parameter(&query, &name, &value)) {
        if (str_equal_text(name, "id") && !uuid_parse(value, &read.id)) read.id = (struct uuid){0};
        if (str_equal_text(name, "size")) (void)text_parse_u64(value, &read.size);
        if (str_equal_text(name, "from")) (void)text_parse_u64(value, &read.from);
        if (str_equal_text(name, "revision")) (void)text_parse_u64(value, &read.before.revision);
        if (str_equal_text(name, "journal"))
            (void)str_copy(value, read.before.identity, sizeof read.before.identity);
    }
    return read;
}

static void reply_about_file(struct conn *conn, int found, struct str body, const struct err *err) {
    if (found < 0)
        refuse(conn, PROBLEM_BUSY, err->text);
    else if (found == 0)
        refuse(conn, PROBLEM_NO_FILE, "this node does not hold the file");
    else
        reply(conn, 200, "application/octet-stream", (struct str){0}, body);
}

static void file_piece(struct conn *conn, const struct tls_visitor *visitor) {
    const struct file_query query = read_file_query(conn->http.request.query);
    struct buf piece = {0};
    struct err err;
    (void)visitor;
    int found =
        file_read_piece(conn->worker->server->on.directory, &query.id, query.size, query.from, &piece, &err);
    reply_about_file(conn, found, buf_str(&piece), &err);
    buf_free(&piece);
}

static void file_witness(struct conn *conn, const struct tls_visitor *visitor) {
    const struct file_query query = read_file_query(conn->http.request.query);
    struct err err;
    (void)visitor;
    reply_about_file(conn, full_disk_is_witness(worker_store(conn->worker), &query.id, &query.before, &err),
                     STR(""), &err);
}

// --- routing ----------------------------------------------------------------------------------------------

static const struct node_route {
    const char *path;
    bool is_post;
    void (*serve)(struct conn *conn, const struct tls_visitor *visitor);
} node_routes[] = {
    {JOIN, true, join},
    {IMAGE, false, image},
    {MEMBER_STANDING_ROUTE, false, standing},
    {MEMBER_FORK_ROUTE, false, fork_position},
    {FILE_ROUTE, false, file_piece},
    {FILE_WITNESS_ROUTE, false, file_witness},
};

static const struct node_route *find_route(const struct http_request *request) {
    for (size_t i = 0; i < sizeof node_routes / sizeof *node_routes; i++)
        if (str_equal_text(request->path, node_routes[i].path) &&
            request->method == (node_routes[i].is_post ? METHOD_POST : METHOD_GET))
            return &node_routes[i];
    return NULL;
}

static bool on_head(struct conn *conn, size_t *body_max) {
    const struct node_route *route = find_route(&conn->http.request);
    *body_max = route != NULL && route->is_post ? JOIN_MOST : 0;
    if (route == NULL)
        refuse(conn, PROBLEM_NO_ROUTE, "this port only serves cluster nodes of this version or newer");
    return route != NULL;
}

static void on_request(struct conn *conn) {
    const struct node_route *route = find_route(&conn->http.request);
    struct tls_visitor visitor;
    if (tls_visitor(conn->transport.tls, &visitor) != 0)
        refuse(conn, PROBLEM_BUSY, "the server is out of memory; try again later");
    else if (route->serve == join || visitor.member[0] != '\0')
        route->serve(conn, &visitor);
    else
        refuse(conn, PROBLEM_FORBIDDEN, "only cluster nodes may send this request; join the cluster first");
}

// Handles the first decrypted bytes of a connection. If they start with '{', the peer speaks the server
// protocol: the TLS connection of a cluster node is handed to the messaging server (src/stream) together with
// its unsent output, and any other peer is disconnected. Returns false for HTTP.
static bool on_words(struct conn *conn, struct str plain) {
    struct tls_visitor visitor;
    if (plain.ptr[0] != '{') return false;
    conn->doomed = true;
    if (tls_visitor(conn->transport.tls, &visitor) != 0 || visitor.member[0] == '\0') return true;
    struct tls_tunnel_end far = {
        .fd = sock_detach(conn->transport.sock), .tls = conn->transport.tls, .out = conn->transport.out};
    conn->transport.sock = NULL;
    conn->transport.tls = NULL;
    conn->transport.out = (struct buf){0};
    if (stream_take_member(conn->worker->stream, conn->worker->index, &far, &conn->from, plain)) return true;
    tls_close(far.tls);
    buf_wipe(&far.out);
    close(far.fd);
    return true;
}

static void on_answered(struct conn *conn, unsigned status) {
    (void)conn, (void)status;
}

struct conn_ops node_port_ops(const struct conn_ops *others) {
    struct conn_ops ops = *others;
    ops.words = on_words;
    ops.head = on_head;
    ops.request = on_request;
    ops.answered = on_answered;
    return ops;
}
