// GET /v1/status. See status.h.
#include "http/ops/status.h"

#include "auth/lapse.h"
#include "base/clock.h"
#include "base/problem_list.h"
#include "cluster/log/propose.h"
#include "cluster/members/member.h"
#include "cluster/merge/saved.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/ops/privacy.h"
#include "http/ops/problem_checks.h"
#include "http/server_private.h"
#include "store/backup/image.h"
#include "store/disk.h"
#include "store/files/file_volume.h"
#include "store/messages/message_index.h"
#include "store/messages/retention.h"
#include "upstream/options.h"
#include "wire/json_writer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void put_problem(struct json_writer *json, const struct listed_problem *problem, const char *node) {
    json_begin_object(json, NULL);
    json_put_text(json, "name", problem->name);
    json_put_text(json, "severity", (LISTED_BIT(problem->id) & LISTED_NOTICES) != 0 ? "notice" : "problem");
    json_put_text(json, "summary", problem->summary);
    json_put_text(json, "cause", problem->cause);
    json_put_text(json, "remedy", problem->remedy);
    json_put_time(json, "since", problem->since_ms);
    if (node != NULL) json_put_text(json, "node", node);
    json_end_object(json);
}

// A node reports only the names of its problems, and one text for those that concern the cluster. A node of an earlier
// release reports only that text.
static void put_problems_of(struct json_writer *json, const struct roster_member *node) {
    const uint64_t described = LISTED_BIT(LISTED_CLUSTER) | LISTED_BIT(LISTED_DAMAGE) |
                               LISTED_BIT(LISTED_CLOCK_SKEW) | LISTED_BIT(LISTED_SLOW_DISK) |
                               (fitness_sentence(node->fitness)[0] != '\0' ? LISTED_BIT(LISTED_WRITES) : 0);
    bool unnamed = node->trouble[0] != '\0';
    for (enum listed_id id = 0; id < LISTED_COUNT; id++)
        if ((LISTED_BIT(id) & described) != 0 && node->problems[id] != 0) unnamed = false;
    for (enum listed_id id = 0; id < LISTED_COUNT; id++) {
        struct listed_problem problem = {.id = id,
                                         .name = problem_list_name(id),
                                         .summary = problem_list_summary(id),
                                         .since_ms = node->problems[id]};
        if (id == LISTED_CLUSTER && unnamed) problem.since_ms = clock_wall_ms();
        if (problem.since_ms == 0 || (LISTED_BIT(id) & LISTED_SHARED) != 0) continue;
        if ((LISTED_BIT(id) & described) != 0 && node->trouble[0] != '\0')
            (void)str_copy(str_of(node->trouble), problem.cause, sizeof problem.cause);
        else
            (void)snprintf(problem.cause, sizeof problem.cause, "the node %s reports this", node->name);
        (void)snprintf(problem.remedy, sizeof problem.remedy, "run herald %sstatus on %s for the details",
                       id == LISTED_CLUSTER && unnamed ? "cluster " : "", node->name);
        put_problem(json, &problem, node->name);
    }
}

static void put_other_nodes(struct json_writer *json, const struct member_view *view) {
    for (size_t i = 0; i < view->roster.count; i++)
        if (view->there[i] && strcmp(view->roster.members[i].id, view->self) != 0)
            put_problems_of(json, &view->roster.members[i]);
}

// Catching up is normal after a start, so it becomes a problem only if it lasts. See check_writes.
static void put_node(struct json_writer *json, const struct http_server *server,
                     const struct member_view *view) {
    const struct roster_member *self = roster_find(&view->roster, view->self);
    char trouble[ROSTER_TROUBLE];
    bool behind = !proposer_is_current(server->on.proposer);
    json_begin_object(json, "node");
    if (self != NULL) json_put_text(json, "name", self->name);
    json_put_bool(json, "catching_up", behind && !member_say_trouble(server->member, trouble));
    json_end_object(json);
}

static void put_files(struct json_writer *json, uint64_t bytes, uint64_t limit) {
    const struct store_room disk = file_volume_latest().disk;
    json_begin_object(json, "files");
    json_put_int(json, "bytes", (int64_t)bytes);
    json_put_int(json, "limit", limit < INT64_MAX ? (int64_t)limit : INT64_MAX);
    json_put_int(json, "free", (int64_t)disk.free);
    json_put_int(json, "total", (int64_t)disk.all);
    json_end_object(json);
}

static void put_usage(struct json_writer *json, struct store *store) {
    struct history_state history = {0};
    struct room_settings limits = {0};
    struct store_disk disk;
    struct image_space space = {0};
    (void)store_image_space(store, &space);
    (void)store_history_state(store, &history, NULL);
    (void)store_room_settings(store, &limits, NULL);
    store_disk(store, &disk);
    json_begin_object(json, "history");
    json_put_int(json, "bytes", (int64_t)history.bytes);
    json_put_int(json, "limit", (int64_t)limits.size);
    if (limits.size == HISTORY_UNLIMITED) json_put_int(json, "quota", (int64_t)HISTORY_QUOTA);
    if (history.expired_rows > 0) json_put_int(json, "expired", (int64_t)history.expired_rows);
    if (store_index_lags(store, NULL) == 1) json_put_bool(json, "indexing", true);
    json_end_object(json);
    put_files(json, history.file_bytes, limits.files.size);
    json_begin_object(json, "database");
    json_put_int(json, "bytes", (int64_t)space.database);
    json_put_int(json, "unused", (int64_t)space.unused);
    json_end_object(json);
    json_begin_object(json, "disk");
    json_put_int(json, "free", (int64_t)disk.free);
    json_put_int(json, "total", (int64_t)disk.all);
    json_end_object(json);
}

static void put_provider(struct json_writer *json, struct store *store) {
    struct lapse_counts counts;
    if (store_lapse_counts(store, &counts, NULL) != 0 ||
        (counts.connected == 0 && upstream_options()->issuer[0] == '\0'))
        return;
    json_begin_object(json, "provider");
    json_put_int(json, "connected", counts.connected);
    json_put_int(json, "lapsed", counts.lapsed);
    if (counts.oldest_ms != 0) json_put_time(json, "next_lapse", lapse_time(counts.oldest_ms));
    json_end_object(json);
}

static bool put_saved(const char *path, void *json) {
    json_begin_object(json, NULL);
    json_put_text(json, "directory", path);
    json_put_int(json, "bytes", (int64_t)saved_bytes(path));
    json_put_text(json, "reason", saved_reason_name(saved_reason(path)));
    json_end_object(json);
    return true;
}

// A server that has left its cluster keeps its saved databases too.
static void put_saved_databases(struct json_writer *json, const char *data) {
    char home[CONFLICTS_PATH];
    (void)snprintf(home, sizeof home, "%s/cluster", data);
    json_begin_array(json, "saved_databases");
    saved_for_each(home, put_saved, json);
    json_end_array(json);
}

int status_write(const struct http_server *server, const struct http_settings *settings, struct store *store,
                 bool with_logins, struct buf *out) {
    struct listed_problem problems[LISTED_COUNT];
    struct member_view *view = NULL;
    if (server->member != NULL) {
        view = malloc(sizeof *view);
        if (view == NULL) return -1;
        member_look(server->member, view);
    }
    problem_checks_refresh(server, store);
    privacy_check_review(settings, store);
    size_t count = problem_list_read(problems);
    struct json_writer json = json_begin(out);
    json_put_text(&json, "name", settings->name);
    json_put_text(&json, "version", HERALD_VERSION);
    json_put_bool(&json, "private", settings->is_private);
    if (view != NULL) put_node(&json, server, view);
    put_usage(&json, store);
    backups_put_status(&server->backups, &json);
    put_provider(&json, store);
    put_saved_databases(&json, server->on.directory);
    json_begin_array(&json, "problems");
    for (size_t i = 0; i < count; i++) {
        char *logins = strstr(problems[i].cause, LARGEST_AUTHORS);
        if (logins != NULL && !with_logins) *logins = '\0';
        put_problem(&json, &problems[i], NULL);
    }
    if (view != NULL) put_other_nodes(&json, view);
    json_end_array(&json);
    free(view);
    return json_end(&json);
}

static void status_get(struct call *call) {
    struct http_worker *worker = call->worker;
    bool with_logins = call->principal.token_scopes == 0;
    call_fresh(call);
    call->secret = true; // This sends Cache-Control: no-store.
    if (status_write(worker->server, &worker->settings, worker_store(worker), with_logins, &worker->body) !=
        0)
        call->conn->doomed = true;
    call_json(call, 200);
}

static const struct route routes[] = {
    {METHOD_GET, "/v1/status", WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .handle = status_get, .ignored = "files",
     .scopes = TOKEN_SCOPE_METRICS, .operation = "getStatus", .tag = "health",
     .summary = "Get the status and the list of problems",
     .about = "Lists whatever stops users now or soon, the most urgent problem first.",
     .gives = "200 Status"},
};

static const char *const schemas[] = {
    "    Status:",
    "      type: object",
    "      required: [name, version, private, history, database, disk, saved_databases, problems]",
    "      properties:",
    "        name: {type: string}",
    "        version: {type: string}",
    "        private: {type: boolean}",
    "        node:",
    "          type: object",
    "          description: This node. It is absent on a single server.",
    "          required: [catching_up]",
    "          properties:",
    "            name: {type: string, description: Absent until the node has read the list of nodes.}",
    "            catching_up: {type: boolean}",
    "        history:",
    "          type: object",
    "          description: The size of the stored room messages and its limit, in bytes.",
    "          required: [bytes, limit]",
    "          properties:",
    "            bytes: {type: integer, format: int64}",
    "            limit: {type: integer, format: int64}",
    "            quota:",
    "              type: integer",
    "              format: int64",
    "              description: The limit for each account. Present only if there is no size limit.",
    "            expired:",
    "              type: integer",
    "              format: int64",
    "              description: Expired messages that are hidden but not yet removed. Absent if 0.",
    "            indexing: {type: boolean, description: Present while the search index is being built.}",
    "        files:",
    "          type: object",
    "          description: The uploaded files, their limit and their file system, in bytes.",
    "          required: [bytes, limit, free, total]",
    "          properties:",
    "            bytes: {type: integer, format: int64}",
    "            limit: {type: integer, format: int64}",
    "            free: {type: integer, format: int64}",
    "            total: {type: integer, format: int64, description: 0 if the file system is unknown.}",
    "        database:",
    "          type: object",
    "          description: This node's database, in bytes. `herald shrink` frees the unused part.",
    "          required: [bytes, unused]",
    "          properties:",
    "            bytes: {type: integer, format: int64}",
    "            unused: {type: integer, format: int64}",
    "        disk:",
    "          type: object",
    "          description: The file system of the data directory, in bytes.",
    "          required: [free, total]",
    "          properties:",
    "            free: {type: integer, format: int64}",
    "            total: {type: integer, format: int64}",
    "        backup:",
    "          type: object",
    "          description: This node's scheduled backups. It is absent while `backup_dir` is empty.",
    "          required: [directory, last, next]",
    "          properties:",
    "            directory: {type: string}",
    "            last: {oneOf: [{$ref: '#/components/schemas/Time'}, {type: 'null'}]}",
    "            next:",
    "              description: Null while the database has no accounts.",
    "              oneOf: [{$ref: '#/components/schemas/Time'}, {type: 'null'}]",
    "        provider:",
    "          type: object",
    "          description: The connected accounts. It is absent without any, unless there is a provider.",
    "          required: [connected, lapsed]",
    "          properties:",
    "            connected: {type: integer, format: int64, description: Includes the lapsed accounts.}",
    "            lapsed: {type: integer, format: int64}",
    "            next_lapse: {$ref: '#/components/schemas/Time'}",
    "        saved_databases:",
    "          type: array",
    "          description: The old databases that this node saved before it installed the cluster's.",
    "          items:",
    "            type: object",
    "            required: [directory, bytes, reason]",
    "            properties:",
    "              directory: {type: string}",
    "              bytes: {type: integer, format: int64}",
    "              reason: {enum: [rejoin, divergence, damage, unknown]}",
    "        problems:",
    "          type: array",
    "          items:",
    "            type: object",
    "            required: [name, severity, summary, cause, remedy, since]",
    "            properties:",
    "              name: {type: string}",
    "              severity: {enum: [problem, notice], description: A notice is only advice.}",
    "              summary: {type: string}",
    "              cause: {type: string}",
    "              remedy: {type: string}",
    "              since: {$ref: '#/components/schemas/Time'}",
    "              node: {type: string, description: Another node that has the problem.}",
    NULL,
};

static const struct openapi_example examples[] = {
    {"Status", NULL,
     "{name: herald, version: 0.4.0, private: true, history: {bytes: 52428800, limit: 1073741824}, "
     "database: {bytes: 62914560, unused: 4096}, disk: {free: 32212254720, total: 42949672960}, "
     "saved_databases: [], problems: []}"},
    {0},
};

const struct api_section status_api = {
    .routes = routes, .count = sizeof routes / sizeof *routes, .schemas = schemas, .examples = examples};
