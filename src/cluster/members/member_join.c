// Asks a cluster to admit this machine, with a join token or after a recovery. See member_start.h.
//
//   token ──► admission ──► cluster secret, certificates, state ──► database snapshot
#include "cluster/members/member_private.h"

#include "base/atomic_file.h"
#include "base/base64.h"
#include "base/clock.h"
#include "base/secret.h"
#include "cluster/members/member_token.h"
#include "net/tls_authority.h"
#include "net/tls_certificate.h"
#include "store/backup/reset.h"
#include "wire/value.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define JOIN_MS 20000u // time allowed for admission

static bool take_text(const struct value *object, const char *name, char *to, size_t size) {
    struct str text = value_member_text(object, name);
    return text.len > 0 && str_copy(text, to, size);
}

const struct member_shown member_shown[MEMBER_SHOWN_COUNT] = {
    {"tls_key", TLS_OWN_KEY, 0600},
    {"tls_certificate", TLS_OWN_CERTIFICATE, 0644},
};

static int keep_shown(const struct member *member, const struct value *welcome, struct err *err) {
    char path[MEMBER_PATH];
    for (size_t i = 0; i < MEMBER_SHOWN_COUNT; i++) {
        struct str text = value_member_text(welcome, member_shown[i].name);
        (void)snprintf(path, sizeof path, "%s/%s", member->data, member_shown[i].file);
        if (text.len > 0 && atomic_file_write(path, member_shown[i].mode, text, err) != 0) return -1;
    }
    return 0;
}

static int take_welcome(struct member *member, struct str welcome, struct err *err) {
    struct state *state = &member->state;
    struct buf secret = {0};
    const struct value *object = value_read(member->parser, welcome, err), *one;
    bool read = object && take_text(object, "id", state->id, sizeof state->id) &&
                take_text(object, "journal", state->journal, sizeof state->journal) &&
                text_parse_u64(value_member_text(object, "generation"), &state->generation) &&
                base64_decode(value_member_text(object, "secret"), &secret) == 0 &&
                secret.len == sizeof state->secret;
    if (read) memcpy(state->secret, secret.data, sizeof state->secret);
    (void)text_parse_u64(value_member_text(object, "began"), &state->began);
    if (!text_parse_u64(value_member_text(object, "root"), &state->root)) state->root = state->generation;
    (void)str_copy(value_member_text(object, "etcd"), state->etcd, sizeof state->etcd);
    struct value_walk walk = value_walk(value_member(object, "members"));
    while (read && state->count < ROSTER_MEMBERS && (one = value_next(&walk)) != NULL) {
        read = take_text(one, "address", state->others[state->count].address, ROSTER_ADDRESS);
        state->others[state->count++].votes = str_equal_text(value_member_text(one, "votes"), "1");
    }
    int rc =
        read ? keep_shown(member, object, err)
             : err_set(err, ERR_INVALID,
                       "cannot parse the other node's join response: check whether it runs a newer Herald");
    buf_wipe(&secret);
    parser_forget(member->parser);
    return rc;
}

static int refused(struct member *member, const char *address, unsigned status, struct str answer,
                   struct err *err) {
    struct str why = value_member_text(value_read(member->parser, answer, err), "detail");
    if (why.len == 0) why = STR("it gave no reason");
    (void)err_set(err, status == 503 ? ERR_BUSY : ERR_INVALID, "%s refused to let this machine join: %.*s",
                  address, (int)why.len, why.ptr);
    parser_forget(member->parser);
    return -1;
}

// Polls one node until it admits or refuses this machine. After ERR_BUSY, another node is worth trying.
// Sets *is_known if the cluster has accepted the request.
static int ask_one(struct member *member, const char *address, const struct member_papers *papers,
                   struct str question, bool *is_known, struct err *err) {
    struct member_client *ask = member_client_open(address, papers, err);
    uint64_t end_ms = clock_monotonic_ms() + JOIN_MS;
    unsigned status = 0;
    int rc = ask ? 0 : -1;
    while (rc == 0 && status != 200) {
        struct buf answer = {0};
        rc = member_client_ask(ask, "POST", "/cluster/1/join", question, 65536, &answer, &status, NULL, err);
        *is_known |= rc == 0 && (status == 200 || status == 202);
        if (rc == 0 && status == 200) rc = take_welcome(member, buf_str(&answer), err);
        if (rc == 0 && status != 200 && status != 202)
            rc = refused(member, address, status, buf_str(&answer), err);
        if (rc == 0 && status == 202 && clock_monotonic_ms() > end_ms)
            rc = err_set(err, ERR_BUSY, "%s did not admit this machine in time; try again", address);
        buf_wipe(&answer);
        if (rc == 0 && status == 202) member_pause(20);
    }
    member_client_close(ask);
    return rc;
}

// Sets this node's address to the local address from which it reaches the node at `address`. Only the connection
// matters, so the request may be refused.
static int detect_address(struct member *member, const char *address, const struct member_papers *papers,
                          struct err *err) {
    struct member_get get = {.path = "/", .most = 4096};
    if (member_client_get(address, papers, &get, err) != 0) return -1;
    if (get.here[0] != '\0')
        member->state.detected =
            address_join(str_of(get.here), MEMBER_PORT, member->address, sizeof member->address);
    return 0;
}

static int ask_with_token(struct member *member, const char *address, const struct token *token,
                          bool *is_known, struct err *err) {
    struct member_papers papers = member_papers(member);
    char question[ROSTER_ADDRESS + 16];
    papers.authority = NULL; // the CA certificate is not known yet
    papers.print = token->authority;
    bool has_address = member->state.detected || (member->settings.address && member->settings.address[0]);
    if (!has_address && detect_address(member, address, &papers, err) != 0) return -1;
    (void)snprintf(question, sizeof question, "{\"address\":\"%s\"}", member->address);
    return ask_one(member, address, &papers, str_of(question), is_known, err);
}

static int ask_all(struct member *member, const struct token *token, bool *is_known, struct err *err) {
    uint64_t end_ms = clock_monotonic_ms() + JOIN_MS;
    for (size_t i = 0;; i = (i + 1) % token->count) { // a new token may not be on every node
        // A former node finds its own address in the token. That failure would hide the other nodes' reasons.
        if (i > 0 && strcmp(token->addresses[i], member->address) == 0) continue;
        if (ask_with_token(member, token->addresses[i], token, is_known, err) == 0) return 0;
        if (err->code != ERR_BUSY || clock_monotonic_ms() > end_ms) return -1;
        member_pause(100);
    }
}

int member_ask_in_again(struct member *member, const char *address, uint64_t epoch, uint64_t clock,
                        struct err *err) {
    struct member_papers papers = member_papers(member);
    char question[600];
    (void)snprintf(question, sizeof question,
                   "{\"address\":\"%s\",\"generation\":%" PRIu64 ",\"journal\":\"%s\",\"epoch\":%" PRIu64
                   ",\"clock\":%" PRIu64 ",\"name\":\"%s\",\"rank\":%" PRIu64 "}",
                   member->address, member->state.generation, member->state.journal, epoch, clock,
                   member->state.name, member->state.rank);
    member->state.count = 0;
    member->state.votes = false;
    return ask_one(member, address, &papers, str_of(question), &(bool){false}, err);
}

static int has_accounts(struct member *member, struct err *err) {
    uint64_t accounts = 0;
    if (!data_has(member->data, STORE_FILE)) return 0;
    struct store *store = store_open_writer(member->data, err);
    int rc = store ? store_count(store, &accounts, err) : -1;
    store_close(store);
    if (rc != 0 || accounts == 0) return rc;
    return err_set(err, ERR_EXISTS,
                   "%s has %" PRIu64 " accounts that do not belong to the cluster: save them with "
                   "herald user export, and run herald cluster reset before you join",
                   member->data, accounts);
}

// Rejects an incompatible etcd early, so the join can be retried. A node without etcd joins but never votes.
static int check_etcd(struct member *member, struct err *err) {
    if (member_check_etcd(member, err) != 0) return err->code == ERR_VERSION ? -1 : 0;
    member->able.look_ms = UINT64_MAX; // member_leadership.c need not check again
    return 0;
}

static int ask_for_admission(struct member *member, bool *is_known, struct err *err) {
    struct token token;
    if (has_accounts(member, err) != 0 || token_read(str_of(member->settings.token), &token, err) != 0)
        return -1;
    struct tls_certificate *guest =
        tls_authority_of_token((struct str){(const char *)token.secret, sizeof token.secret}, err);
    struct tls_certificate *own = guest ? tls_guest_papers(member->home, guest, err) : NULL;
    if (own && member->settings.discovers) member_call(member, &token);
    int rc = own ? ask_all(member, &token, is_known, err) : -1;
    tls_certificate_close(own);
    tls_certificate_close(guest);
    secret_wipe(&token, sizeof token);
    return rc;
}

int member_join(struct member *member, struct err *err) {
    // The cluster recognizes a request by this machine's key, so a retry with a used token needs the same key.
    bool is_known = data_has(member->home, TLS_NODE_KEY_FILE);
    // The cluster may need this node's vote later.
    int rc = child_socket(member->home, member->place.socket, err) == 0
                 ? ask_for_admission(member, &is_known, err)
                 : -1;
    if (rc != 0 && !is_known) {
        (void)unlink(member->papers[1]);
        (void)unlink(member->papers[2]);
        (void)rmdir(member->home);
    }
    if (rc != 0 || check_etcd(member, err) != 0) return -1;
    (void)str_copy(str_of(member->address), member->state.address, sizeof member->state.address);
    if (member_make_papers(member, err) != 0 || member_place(member, err) != 0 ||
        state_write(member->home, &member->state, err) != 0)
        return -1;
    log_info(L_MSG("this machine has joined a cluster"), L_STR("address", member->state.address));
    member->etcd = etcd_open(&member->place, err);
    return member->etcd ? member_first_image(member, err) : -1;
}

const char *member_detected_address(const struct member *member) {
    return member != NULL && member->state.detected ? member->address : NULL;
}
