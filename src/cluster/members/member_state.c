// A node's state files. See member_state.h.
//
// member.json records the fingerprint of the CA that is derived from the secret, which identifies the
// matching secret. To change both files atomically, the new secret is first written next to the old one:
//
//   secret: old        secret: new, old       secret: new, old      secret: new
//   member.json: old   member.json: old   ►   member.json: new      member.json: new
#include "cluster/members/member_state.h"

#include "base/address.h"
#include "base/atomic_file.h"
#include "base/base64.h"
#include "base/secret.h"
#include "wire/value.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define FORMAT    1
#define PATH_MOST 4200

static void path_of(const char *home, const char *name, char path[PATH_MOST]) {
    (void)snprintf(path, PATH_MOST, "%s/%s", home, name);
}

static int out_of_memory(struct err *err) {
    return err_set(err, ERR_MEMORY, "out of memory");
}

static int damaged(const char *home, const char *name, struct err *err) {
    return err_set(err, ERR_INVALID, "%s/%s is damaged: run herald cluster reset, and join again", home,
                   name);
}

static int print_of(const uint8_t secret[STATE_SECRET_SIZE], char print[TLS_FINGERPRINT_SIZE],
                    struct err *err) {
    struct tls_certificate *authority =
        tls_authority_of_cluster((struct str){(const char *)secret, STATE_SECRET_SIZE}, err);
    if (authority == NULL) return -1;
    (void)str_copy(str_of(tls_certificate_fingerprint(authority)), print, TLS_FINGERPRINT_SIZE);
    tls_certificate_close(authority);
    return 0;
}

// --- the secret file: one base64 secret per line -----------------------------------------------------------

static bool take_line(struct str *text, uint8_t secret[STATE_SECRET_SIZE]) {
    struct buf bytes = {0};
    struct str line;
    if (!text_line(text, &line)) return false;
    bool fits = base64_decode(line, &bytes) == 0 && bytes.len == STATE_SECRET_SIZE;
    if (fits) memcpy(secret, bytes.data, STATE_SECRET_SIZE);
    buf_wipe(&bytes);
    return fits;
}

// Reads the cluster secret from which the CA with the fingerprint `print` is derived.
static int read_secret(const char *home, const char *print, uint8_t secret[STATE_SECRET_SIZE],
                       struct err *err) {
    struct buf bytes = {0};
    char path[PATH_MOST], other[TLS_FINGERPRINT_SIZE] = "";
    path_of(home, "secret", path);
    int rc = atomic_file_read(path, true, &bytes, err);
    if (rc != 0 && err->code == ERR_ABSENT) rc = damaged(home, "secret", err);
    struct str text = buf_str(&bytes);
    while (rc == 0 && strcmp(print, other) != 0)
        rc = take_line(&text, secret) ? print_of(secret, other, err) : damaged(home, "secret", err);
    buf_wipe(&bytes);
    return rc;
}

// --- reading ----------------------------------------------------------------------------------------------

static bool take_text(const struct value *object, const char *name, char *to, size_t size) {
    return str_copy(value_member_text(object, name), to, size);
}

static bool take_address(const struct value *object, char address[STATE_ADDRESS_SIZE]) {
    char host[ADDRESS_HOST_MAX + 1];
    uint16_t port;
    return take_text(object, "address", address, STATE_ADDRESS_SIZE) &&
           address_split(str_of(address), host, &port);
}

static bool take_hex(const struct value *object, const char *name, char *to, size_t size) {
    return take_text(object, name, to, size) && strlen(to) == size - 1 &&
           strspn(to, "0123456789abcdef") == size - 1;
}

static bool take_number(const struct value *object, const char *name, uint64_t *number) {
    return text_parse_u64(value_member_text(object, name), number);
}

static bool take_votes(const struct value *object, bool *votes) {
    uint64_t number;
    if (!take_number(object, "votes", &number) || number > 1) return false;
    *votes = number == 1;
    return true;
}

static bool take_others(const struct value *list, struct state *state) {
    struct value_walk walk = value_walk(list);
    if (value_kind(list) != VALUE_ARRAY) return false;
    for (const struct value *one; (one = value_next(&walk)) != NULL; state->count++)
        if (state->count == STATE_OTHERS || !take_address(one, state->others[state->count].address) ||
            !take_votes(one, &state->others[state->count].votes))
            return false;
    return true;
}

static bool take_lost(const struct value *list, struct state *state) {
    struct value_walk walk = value_walk(list);
    for (const struct value *one; (one = value_next(&walk)) != NULL; state->lost_count++)
        if (state->lost_count == STATE_OTHERS ||
            !str_copy(value_text(one), state->lost[state->lost_count], STATE_ADDRESS_SIZE))
            return false;
    return true;
}

static bool take_member(const struct value *object, struct state *state, char print[TLS_FINGERPRINT_SIZE]) {
    state->founding = str_equal_text(value_member_text(object, "founding"), "1");
    state->detected = str_equal_text(value_member_text(object, "detected"), "1");
    (void)take_number(object, "began", &state->began); // absent if the cluster has never been recovered
    (void)take_text(object, "name", state->name, sizeof state->name);
    (void)take_number(object, "rank", &state->rank);
    return take_text(object, "etcd", state->etcd, sizeof state->etcd) &&
           take_hex(object, "id", state->id, sizeof state->id) &&
           take_hex(object, "journal", state->journal, sizeof state->journal) &&
           take_number(object, "generation", &state->generation) && take_votes(object, &state->votes) &&
           take_address(object, state->address) &&
           take_text(object, "authority", print, TLS_FINGERPRINT_SIZE) &&
           take_others(value_member(object, "others"), state) &&
           (take_number(object, "root", &state->root) || (state->root = state->generation) > 0) &&
           take_lost(value_member(object, "lost"), state);
}

static int parse(const char *home, struct parser *parser, struct str text, struct state *state,
                 char print[TLS_FINGERPRINT_SIZE], struct err *err) {
    struct err why = {0};
    uint64_t format = 0;
    const struct value *object = value_read(parser, text, &why);
    int rc = 0;
    if (why.code == ERR_MEMORY)
        rc = out_of_memory(err);
    else if (take_number(object, "format", &format) && format > FORMAT)
        rc =
            err_set(err, ERR_VERSION, "%s/member.json was written by a newer Herald: run that version", home);
    else if (format != FORMAT || !take_member(object, state, print))
        rc = damaged(home, "member.json", err);
    parser_forget(parser);
    return rc;
}

// The directory must be private, because it contains etcd's socket, which gives write access to the cluster.
static int check_home(const char *home, struct err *err) {
    struct stat status;
    if (stat(home, &status) != 0 || (status.st_mode & 077) == 0) return 0;
    return err_set(err, ERR_INVALID,
                   "other users can access %s, which holds the cluster secret: chmod 700 %s", home, home);
}

int state_read(const char *home, struct parser *parser, struct state *state, struct err *err) {
    struct buf bytes = {0};
    struct err why = {0};
    char path[PATH_MOST], print[TLS_FINGERPRINT_SIZE];
    *state = (struct state){0};
    path_of(home, "member.json", path);
    int rc = check_home(home, &why);
    if (rc == 0) rc = atomic_file_read(path, true, &bytes, &why);
    if (rc == 0) rc = parse(home, parser, buf_str(&bytes), state, print, &why);
    if (rc == 0) rc = read_secret(home, print, state->secret, &why);
    buf_free(&bytes);
    if (rc == 0) return 0;
    secret_wipe(state, sizeof *state);
    return why.code == ERR_ABSENT ? 0 : err_set(err, why.code, "%s", why.text);
}

// --- writing ----------------------------------------------------------------------------------------------

// Writes the fields `root` and `lost`, which exist only after a node has recovered the cluster automatically
// (--survive).
static int write_survived(struct buf *text, const struct state *state) {
    if (state->root == state->generation) return 0;
    int rc = buf_printf(text, ",\"root\":%" PRIu64 ",\"lost\":[", state->root);
    for (size_t i = 0; i < state->lost_count; i++)
        rc |= buf_append_text(text, i > 0 ? "," : "") | value_write_text(text, str_of(state->lost[i]));
    return rc | buf_append_text(text, "]");
}

static int write_member(const char *home, const struct state *state, struct err *err) {
    struct buf text = {0};
    char path[PATH_MOST], print[TLS_FINGERPRINT_SIZE];
    if (print_of(state->secret, print, err) != 0) return -1;
    int rc = buf_printf(&text,
                        "{\"format\":%d,\"id\":\"%s\",\"generation\":%" PRIu64
                        ",\"journal\":\"%s\",\"authority\":\"%s\",\"votes\":%d,\"address\":",
                        FORMAT, state->id, state->generation, state->journal, print, state->votes) |
             value_write_text(&text, str_of(state->address)) | buf_append_text(&text, ",\"others\":[");
    for (size_t i = 0; i < state->count; i++)
        rc |= buf_printf(&text, "%s{\"votes\":%d,\"address\":", i > 0 ? "," : "", state->others[i].votes) |
              value_write_text(&text, str_of(state->others[i].address)) | buf_append_text(&text, "}");
    rc |= buf_append_text(&text, "],\"name\":") | value_write_text(&text, str_of(state->name)) |
          buf_printf(&text, ",\"rank\":%" PRIu64 ",\"etcd\":", state->rank) |
          value_write_text(&text, str_of(state->etcd)) |
          buf_printf(&text, ",\"began\":%" PRIu64 "%s", state->began,
                     state->founding ? ",\"founding\":1" : "") |
          buf_append_text(&text, state->detected ? ",\"detected\":1" : "") | write_survived(&text, state) |
          buf_append_text(&text, "}\n");
    path_of(home, "member.json", path);
    rc = rc == 0 ? atomic_file_write(path, 0600, buf_str(&text), err) : out_of_memory(err);
    buf_free(&text);
    return rc;
}

static int write_secret(const char *home, const struct buf *line, const struct buf *before, struct err *err) {
    struct buf text = {0};
    char path[PATH_MOST];
    path_of(home, "secret", path);
    int rc = buf_reserve(&text, line->len + before->len); // one allocation leaves no copy of the secret
    if (rc == 0) rc = buf_append_str(&text, buf_str(line)) | buf_append_str(&text, buf_str(before));
    rc = rc == 0 ? atomic_file_write(path, 0600, buf_str(&text), err) : out_of_memory(err);
    buf_wipe(&text);
    return rc;
}

int state_write(const char *home, const struct state *state, struct err *err) {
    const struct buf none = {0};
    struct buf line = {0}, before = {0};
    struct err why = {0};
    char path[PATH_MOST];
    path_of(home, "secret", path);
    int rc = atomic_file_directory(home, err);
    if (rc == 0 && atomic_file_read(path, true, &before, &why) != 0 && why.code != ERR_ABSENT)
        rc = err_set(err, why.code, "%s", why.text);
    if (rc == 0 && (base64_encode((struct str){(const char *)state->secret, STATE_SECRET_SIZE}, &line) != 0 ||
                    buf_append(&line, "\n", 1) != 0))
        rc = out_of_memory(err);
    bool same = str_equal(buf_str(&line), buf_str(&before));
    if (rc == 0 && !same) rc = write_secret(home, &line, &before, err);
    if (rc == 0) rc = write_member(home, state, err);
    if (rc == 0 && !same && before.len > 0)
        (void)write_secret(home, &line, &none, NULL); // on failure, the next write retries
    buf_wipe(&line);
    buf_wipe(&before);
    return rc;
}

void state_lose(struct state *state, const char *address) {
    bool known = strcmp(address, state->address) == 0 || state->lost_count == STATE_OTHERS;
    for (size_t i = 0; i < state->count; i++) known |= strcmp(address, state->others[i].address) == 0;
    for (size_t i = 0; i < state->lost_count; i++) known |= strcmp(address, state->lost[i]) == 0;
    if (!known) (void)str_copy(str_of(address), state->lost[state->lost_count++], STATE_ADDRESS_SIZE);
}

void state_find(struct state *state) {
    size_t kept = 0;
    for (size_t i = 0; i < state->lost_count; i++) {
        bool found = false;
        for (size_t j = 0; j < state->count; j++)
            found |= strcmp(state->lost[i], state->others[j].address) == 0;
        if (!found) memmove(state->lost[kept++], state->lost[i], STATE_ADDRESS_SIZE);
    }
    state->lost_count = kept;
}

void state_copy_roster(struct state *to, const struct state *from) {
    to->votes = from->votes;
    to->rank = from->rank;
    to->count = from->count;
    to->lost_count = from->lost_count;
    memcpy(to->name, from->name, sizeof to->name);
    memcpy(to->others, from->others, sizeof to->others);
    memcpy(to->lost, from->lost, sizeof to->lost);
}
