// What is read of a request: parameters, headers, preconditions, the clock.
#include "http/call_read.h"
#include "cluster/log/propose.h"
#include "cluster/members/member.h"
#include "http/call_answer.h"
#include "http/cursor.h"
#include "http/fields.h"
#include "http/server_private.h"
#include "http/signin/credentials.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool call_header(struct call *call, const char *name, bool *found, struct str *value) {
    int count = http_header(call->request, name, value);
    *found = count != 0;
    if (count >= 0) return true;
    return call_refuse(call, PROBLEM_HEADER, "the header appears more than once; send it once", name);
}

struct str call_header_text(const struct call *call, const char *name) {
    struct str value;
    return http_header(call->request, name, &value) == 1 ? value : STR("");
}

bool call_parameter(struct call *call, const char *name, bool *found, struct str *value) {
    struct str query = call->request->query, at, encoded;
    struct err err;
    *found = false;
    *value = (struct str){0};
    if (query.len == 0 || (query.ptr[0] != name[0] && memchr(query.ptr, '&', query.len) == NULL))
        return true; // most requests have one parameter, and are asked for several
    while (http_parameter(&query, &at, &encoded)) {
        if (!str_equal_text(at, name)) continue;
        if (*found)
            return call_refuse(call, PROBLEM_PARAMETER, "the parameter appears more than once; send it once",
                               name);
        *found = true;
        if (http_decode(encoded, &call->worker->text, &err) != 0)
            return call_refuse(call, PROBLEM_PARAMETER, err.text, name);
        *value = buf_str(&call->worker->text);
    }
    return true;
}

bool call_search_parameter(struct call *call, const char *name, bool *found, struct str *value) {
    struct str query = call->request->query, at, encoded;
    if (!call_parameter(call, name, found, value)) return false;
    if (!*found) return true;
    while (http_parameter(&query, &at, &encoded) && !str_equal_text(at, name)) continue;
    for (size_t from = 0, to = 0; from < encoded.len; from += encoded.ptr[from] == '%' ? 3 : 1, to++)
        if (encoded.ptr[from] == '+') call->worker->text.data[to] = ' ';
    return true;
}

bool call_switch(struct call *call, const char *name, bool *on) {
    struct str value;
    bool found;
    if (!call_parameter(call, name, &found, &value)) return false;
    *on = found && str_equal_text(value, "true");
    if (!found || *on || str_equal_text(value, "false")) return true;
    return call_refuse(call, PROBLEM_PARAMETER, "the value must be true or false", name);
}

bool call_limit(struct call *call, unsigned *limit) {
    struct str value;
    bool found;
    uint64_t number = CALL_PAGE_DEFAULT;
    if (!call_parameter(call, "limit", &found, &value)) return false;
    if (found && (value.len == 0 || !text_parse_u64(value, &number) || number < 1 || number > CALL_PAGE_MAX))
        return call_refuse(call, PROBLEM_PARAMETER, "limit must be an integer from 1 to 1000", "limit");
    *limit = (unsigned)number;
    return true;
}

// --- preconditions --------------------------------------------------------------------------------------

static bool is_blank(char c) {
    return c == ' ' || c == '\t';
}

// The next entity tag of a list, without its quotes: 1; 0: there are no more; -1: what stands there is none.
static int next_tag(struct str *list, struct str *tag, bool *weak) {
    const char *at = list->ptr, *end = at + list->len;
    while (at < end && (*at == ',' || is_blank(*at))) at++;
    if (at == end) return 0;
    *weak = end - at > 2 && memcmp(at, "W/", 2) == 0;
    if (*weak) at += 2;
    const char *quote = *at == '"' ? memchr(at + 1, '"', (size_t)(end - at - 1)) : NULL;
    if (quote == NULL) return -1;
    *tag = (struct str){at + 1, (size_t)(quote - at - 1)};
    for (at = quote + 1; at < end && is_blank(*at);) at++;
    *list = (struct str){at, (size_t)(end - at)};
    return at == end || *at == ',' ? 1 : -1;
}

// The version that a tag of ours says, such as 42. 0, which no version is: it is none of ours, as "042" is.
static uint64_t version_of(struct str tag) {
    uint64_t version;
    return tag.len > 0 && tag.ptr[0] != '0' && text_parse_u64(tag, &version) ? version : 0;
}

// Versions only grow: of a list none but the latest can still be the current one. UINT64_MAX: there is none.
static bool read_latest(struct str list, uint64_t *latest) {
    struct str tag;
    bool weak, some = false;
    int more;
    *latest = 0;
    while ((more = next_tag(&list, &tag, &weak)) == 1) {
        uint64_t version = weak ? 0 : version_of(tag);
        if (version > *latest) *latest = version;
        some = true;
    }
    if (*latest == 0) *latest = UINT64_MAX;
    return more == 0 && some;
}

bool call_if_match(struct call *call, struct change *change) {
    struct str value, none;
    bool found, refuses, makes = change->kind == CHANGE_SETTING_PUT;
    if (!call_header(call, "If-Match", &found, &value) ||
        !call_header(call, "If-None-Match", &refuses, &none))
        return false;
    bool any = found && str_equal_text(value, "*");
    if (found && !any && !read_latest(value, &change->expected))
        return call_refuse(call, PROBLEM_HEADER,
                           "If-Match must be * or an ETag from a response, including its quotes", "If-Match");
    if (refuses && (!makes || found || !str_equal_text(none, "*")))
        return call_refuse(call, PROBLEM_HEADER,
                           makes ? "If-None-Match must be * and cannot be combined with If-Match"
                                 : "this request supports only If-Match; omit If-None-Match",
                           "If-None-Match");
    call->edit->replaces = any && makes; // other changes are refused anyway where there is nothing
    change->expects = (found && !any) || refuses || call->edit->replaces;
    if (refuses) change->expected = 0;
    if (call->edit->replaces) change->expected = UINT64_MAX;
    return true;
}

bool call_not_modified(struct call *call, uint64_t version, bool *same) {
    struct str value, tag;
    bool found, weak; // both do: what we give is the same byte for byte
    *same = false;
    if (!call_header(call, "If-None-Match", &found, &value)) return false;
    if (found && str_equal_text(value, "*")) *same = true;
    while (found && !*same && next_tag(&value, &tag, &weak) == 1) *same = version_of(tag) == version;
    return true;
}

// --- any request ----------------------------------------------------------------------------------------

static bool check_target(struct call *call) {
    const char *path = call->route->path;
    const struct str *params = call->conn->params;
    bool group = strncmp(path, "/v1/groups", 10) == 0 || strncmp(path, "/v1/rooms", 9) == 0;
    enum problem problem = group ? PROBLEM_NO_GROUP : PROBLEM_NO_IDENTITY;
    if (strstr(path, "{uuid}") == NULL) return true;
    if (uuid_parse(params[0], &call->target)) {
        bool session = strstr(path, "{session}") != NULL;
        if ((!session && strstr(path, "{member}") == NULL) || uuid_parse(params[1], &call->member))
            return true;
        problem = session ? PROBLEM_NO_SESSION : PROBLEM_NO_IDENTITY;
    }
    return call_refuse(call, problem, "the ID in the path is not a valid UUID", NULL);
}

// What jQuery and Ext JS put behind an address so that no cache answers. It means nothing here.
static bool is_for_caches(struct str name) {
    return text_has("_ _dc", name);
}

static void refuse_parameter(struct call *call, struct str encoded) {
    const char *known = call->route->query;
    char name[64] = "query", detail[256]; // of theirs only as much as names it
    if (encoded.len == 0 || http_decode(encoded, &call->worker->text, NULL) != 0 ||
        !str_copy(buf_str(&call->worker->text), name, sizeof name))
        str_copy(STR("query"), name, sizeof name);
    (void)snprintf(detail, sizeof detail, "unknown query parameter; this route accepts %s%s",
                   known != NULL ? "these: " : "none", known != NULL ? known : "");
    call_problem(call, PROBLEM_PARAMETER, detail, name);
}

static bool check_parameters(struct call *call) {
    struct str query = call->request->query, name, value;
    while (http_parameter(&query, &name, &value)) {
        if (text_has(call->route->query, name) || is_for_caches(name)) continue;
        char ignored[32];
        if (!text_has(call->route->ignored, name) || !str_copy(name, ignored, sizeof ignored)) {
            refuse_parameter(call, name);
            return false;
        }
        if (!call_switch(call, ignored, &(bool){false})) return false;
    }
    return true;
}

static bool check_concern(struct call *call) {
    struct str value;
    bool found;
    if (!call_header(call, "Herald-Consistency", &found, &value)) return false;
    if (found && !str_equal_text(value, "local") && !str_equal_text(value, "causal") &&
        !str_equal_text(value, "linearizable"))
        return call_refuse(call, PROBLEM_HEADER, "Herald-Consistency must be local, causal or linearizable",
                           "Herald-Consistency");
    call->linearizable = found && str_equal_text(value, "linearizable");
    return true;
}

// A body that is a part of something would be taken for all of it.
static bool check_part(struct call *call) {
    struct str value;
    if (call->route->takes == TAKES_NOTHING || http_header(call->request, "Content-Range", &value) == 0)
        return true;
    return call_refuse(call, PROBLEM_HEADER,
                       "partial updates are not supported; send the whole value without Content-Range",
                       "Content-Range");
}

bool call_check(struct call *call) {
    return check_parameters(call) && check_target(call) && check_concern(call) && check_part(call);
}

// --- the clock ------------------------------------------------------------------------------------------

static bool parse_number(struct str text, uint64_t *number) {
    return text.len > 0 && text_parse_u64(text, number);
}

bool call_parse_clock(struct str text, uint64_t *epoch, uint64_t *clock) {
    const char *dot = memchr(text.ptr, '.', text.len);
    if (dot == NULL) return parse_number(text, clock);
    size_t len = (size_t)(dot - text.ptr);
    return parse_number((struct str){text.ptr, len}, epoch) &&
           parse_number((struct str){dot + 1, text.len - len - 1}, clock);
}

bool call_read_clock(struct call *call) {
    uint64_t ours = proposer_epoch(call->worker->proposer), epoch = ours;
    struct str value;
    bool found;
    if (!call_header(call, "Herald-Clock", &found, &value)) return false;
    if (!found) return true;
    if (!call_parse_clock(value, &epoch, &call->clock))
        return call_refuse(call, PROBLEM_HEADER,
                           "Herald-Clock must be a value from a response: EPOCH.CLOCK, such as 1.42",
                           "Herald-Clock");
    if (epoch == ours) return true;
    if (epoch < ours) { // of what there was before a backup was restored: it does not come back
        call->clock = 0;
        return true;
    }
    return call_refuse(
        call, PROBLEM_CLOCK,
        "this Herald-Clock is from another database epoch and will never be reached; omit the header",
        "Herald-Clock");
}

// --- herald-Write-Concern: how many members shall have a change on their disks before it is answered -------

static unsigned count_there(const struct member_view *view) {
    unsigned count = 0;
    for (size_t i = 0; i < view->roster.count; i++) count += view->there[i];
    return count;
}

// A majority has every change; of one server that is all.
static bool read_count(struct call *call, struct str value, const struct member_view *view) {
    uint64_t count = 0;
    if (str_equal_text(value, "majority")) return true;
    if (str_equal_text(value, "all")) {
        call->copies = view != NULL ? count_there(view) : 0;
        return true;
    }
    if (!text_parse_u64(value, &count) || count == 0 || count > (view != NULL ? view->roster.count : 1))
        return false;
    call->copies = view != NULL ? (unsigned)count : 0;
    return true;
}

bool call_read_concern(struct call *call) {
    struct member *member = call->worker->server->member;
    struct str value;
    bool found;
    if (!call_header(call, "Herald-Write-Concern", &found, &value)) return false;
    if (!found) return true;
    struct member_view *view = member != NULL ? malloc(sizeof *view) : NULL;
    if (member != NULL && view == NULL)
        return call_refuse(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
    if (view != NULL) member_look(member, view);
    bool read = read_count(call, value, view);
    free(view);
    if (!read)
        return call_refuse(
            call, PROBLEM_HEADER,
            member != NULL
                ? "the write concern must be majority, all, or a number up to the number of nodes"
                : "the write concern must be majority, all, or a number up to the number of nodes (1)",
            "Herald-Write-Concern");
    return true;
}

// --- members of a body -------------------------------------------------------------------------------------

static struct field *find(struct field *fields, size_t count, struct str name) {
    for (size_t i = 0; i < count; i++)
        if (str_equal_text(name, fields[i].name)) return &fields[i];
    return NULL;
}

static const char *fault_of(const struct field *field, const struct value *value) {
    if (field->value != NULL) return "the field appears twice; send it once";
    if (field->any_kind || (value_kind(value) == VALUE_NULL && field->nullable)) return NULL;
    if (field->is_bool) return value_kind(value) == VALUE_BOOL ? NULL : "the field must be true or false";
    return value_kind(value) == VALUE_TEXT ? NULL : "the field must be a string";
}

const struct value *fields_read_object(struct call *call) {
    struct err err;
    const struct value *body = value_read(call->worker->parser, call->request->body, &err);
    if (value_kind(body) == VALUE_OBJECT) return body;
    call_problem(call, PROBLEM_JSON, body == NULL ? err.text : "the body must be a single JSON object", NULL);
    return NULL;
}

bool fields_read(struct call *call, struct field *fields, size_t count) {
    const struct value *body = fields_read_object(call), *value;
    if (body == NULL) return false;
    struct value_walk walk = value_walk(body);
    while ((value = value_next(&walk)) != NULL) {
        struct field *field = find(fields, count, walk.name);
        const char *fault = field != NULL ? fault_of(field, value) : "this field is unknown; leave it out";
        if (fault != NULL) {
            char name[64];
            str_copy(walk.name, name, sizeof name); // of theirs only as much as names it
            if (!text_is_utf8(str_of(name))) name[0] = '\0';
            return call_refuse(call, PROBLEM_FIELD, fault, field != NULL ? field->name : name);
        }
        field->value = value;
    }
    for (size_t i = 0; i < count; i++) {
        if (!fields[i].required || fields[i].value != NULL) continue;
        return call_refuse(call, PROBLEM_FIELD, "a required field is missing", fields[i].name);
    }
    return true;
}

// --- cursors: "c" or "k" and what is meant, in hexadecimal -------------------------------------------------

static int digit_of(char c) {
    return c >= '0' && c <= '9' ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

int cursor_write(struct buf *out, uint64_t at) {
    return buf_printf(out, "\"c%016" PRIx64 "\"", at);
}

bool cursor_parse(struct str text, uint64_t *at) {
    if (text.len != 17 || text.ptr[0] != 'c') return false;
    *at = 0;
    for (size_t i = 1; i < text.len; i++) {
        int digit = digit_of(text.ptr[i]);
        if (digit < 0) return false;
        *at = *at << 4 | (uint64_t)digit;
    }
    return *at <= INT64_MAX; // what a clock can be
}

int cursor_write_key(struct buf *out, const char *key) {
    int rc = buf_append_text(out, "\"k");
    for (; *key != '\0'; key++) rc |= buf_printf(out, "%02x", (unsigned char)*key);
    return rc | buf_append_text(out, "\"");
}

bool cursor_parse_key(struct str text, char *key, size_t capacity) {
    if (text.len % 2 != 1 || text.ptr[0] != 'k' || text.len / 2 >= capacity) return false;
    for (size_t i = 0; i < text.len / 2; i++) {
        int high = digit_of(text.ptr[1 + 2 * i]), low = digit_of(text.ptr[2 + 2 * i]);
        if (high < 0 || low < 0) return false;
        key[i] = (char)(high * 16 + low);
    }
    key[text.len / 2] = '\0';
    return strlen(key) == text.len / 2;
}

bool call_is_expected_account(const struct call *call) {
    struct str expected = call_header_text(call, "herald-account");
    struct uuid uuid;
    return expected.len == 0 || (uuid_parse(expected, &uuid) && uuid_equal(&uuid, &call->account.uuid));
}

struct uuid call_rate_id(const struct call *call, struct uuid id) {
    struct address_key from = address_key(&call->conn->from);
    id.bytes[0] ^= from.family;
    for (size_t i = 0; i < sizeof from.bytes; i++) id.bytes[i + 1] ^= from.bytes[i];
    return id;
}
