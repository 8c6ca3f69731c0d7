// The control socket. See control.h.
//
// docs/reference/control-socket.md lists the requests and responses. These need a remark:
//
//   {"command":"admin_link","login":"alice"}      ──► {"ok":true,"login":"alice","address":"https://..."}   an account is made, if
//                                                     there is none, becomes an admin, and gets a link that sets its password
//   {"command":"status"}                          ──► {"ok":true,"status":{...}}    as GET /v1/status
//   {"command":"health"}                          ──► {"ok":true,"status":"live"}   as GET /health/live
//   {"command":"cluster_..."}                     see control_cluster.c
//   {"command":"apply_..."}                       see control_apply.c
//   {"command":"app_..."}                         see control_apps.c
//   whatever is wrong                             ──► {"ok":false,"code":"...","error":"a sentence"}
//
// A token is told once, here; only its digest is kept.
#include "http/internal/control.h"

#include "auth/audit.h"
#include "auth/desk.h"
#include "auth/policy.h"
#include "base/clock.h"
#include "base/log.h"
#include "http/internal/control_private.h"
#include "http/json_entries.h"
#include "http/mail/notices.h"
#include "http/server.h"
#include "http/server_private.h"
#include "http/signin/token.h"
#include "http/site_file/site_plan.h"
#include "net/send.h"
#include "net/sock.h"
#include "store/directory/subjects.h"
#include "wire/control_socket.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>
#include <utlist.h>

#define LINE_DEPTH 9u // fits the value of a claim rule inside the settings of an application
#define TALKS_MAX  16u
#define PAGE       1000u       // tokens read from the store at a time
#define OUT_MAX    (16u << 20) // a list of tokens that nobody reads

struct wish { // a change on its way
    struct proposal proposal;
    struct talk *talk; // which waits for it
    char token[TOKEN_TEXT_SIZE];
    char login[LOGIN_MAX_BYTES + 1]; // whose link it ends with; empty: none
};

// --- answering ------------------------------------------------------------------------------------------

static void talk_free(struct talk *talk) {
    struct control *control = talk->control;
    DL_DELETE(control->talks, talk);
    control->count--;
    sock_close(talk->sock);
    framer_fini(&talk->framer);
    site_plan_close(talk->plan);
    buf_wipe(&talk->out);
    free(talk);
}

void talk_flush(struct talk *talk) {
    if (send_held(sock_fd(talk->sock), &talk->out, (struct str){0}) == SENT_LOST) {
        talk->over = true;
        buf_truncate(&talk->out, 0);
    }
    if (talk->over && talk->out.len == 0 && !talk->busy) {
        talk_free(talk);
        return;
    }
    sock_want(talk->sock,
              (talk->over || talk->busy ? 0 : SOCK_WANT_READ) | (talk->out.len > 0 ? SOCK_WANT_WRITE : 0));
}

struct json_writer talk_begin(struct talk *talk, bool ok) {
    struct json_writer json = {.out = &talk->out, .start = talk->out.len, .follows = true};
    json.failed = buf_append_text(&talk->out, ok ? TALK_OK : TALK_START("false")) != 0;
    return json;
}

void talk_refuse(struct talk *talk, const char *code, const char *why) {
    int rc = buf_printf(&talk->out, TALK_START("false") ",\"code\":\"%s\",\"error\":", code);
    rc |= value_write_text(&talk->out, str_of(why)) | buf_append_text(&talk->out, "}\n");
    if (rc != 0) talk->over = true;
}

static int write_token(struct buf *out, const struct uuid *id, const char *label) {
    char text[UUID_TEXT_SIZE];
    uuid_format(id, text);
    return buf_printf(out, "\"id\":\"%s\",\"label\":", text) | value_write_text(out, str_of(label));
}

// --- changes --------------------------------------------------------------------------------------------

static void log_done(const struct wish *wish) {
    struct audit what = {.via = AUDIT_CONTROL_SOCKET};
    if (wish->login[0]) what.login = str_of(wish->login);
    audit_change(&wish->proposal.change, &wish->proposal.answer, what);
    notices_follow_control(wish->talk->control->server, wish->talk->control->store, &wish->proposal);
}

static void answer_done(struct talk *talk, const struct wish *wish) {
    const struct change *change = &wish->proposal.change;
    char home[HTTP_HOME_SIZE];
    if (wish->login[0]) http_server_home(talk->control->server, home);
    const char *login = wish->login[0] ? wish->login : wish->proposal.answer.account.login;
    int rc = buf_append_text(&talk->out, TALK_OK);
    if (change->kind == CHANGE_MODIFY || wish->login[0])
        rc |= buf_append_text(&talk->out, ",\"login\":") | value_write_text(&talk->out, str_of(login));
    if (wish->login[0])
        rc |= buf_append_text(&talk->out, ",\"address\":") | link_write(&talk->out, home, wish->token);
    if (change->kind == CHANGE_TOKEN_ADD || change->kind == CHANGE_SCOPED_TOKEN_ADD) {
        rc |= buf_append_text(&talk->out, ",") | write_token(&talk->out, &change->uuid, change->label);
        rc |= buf_printf(&talk->out, ",\"token\":\"%s\"", wish->token);
        rc |= control_write_expiry(&talk->out, change->extension.expires_ms);
    }
    rc |= buf_append_text(&talk->out, "}\n");
    if (rc != 0) talk->over = true;
}

static void wish_propose(struct wish *wish) {
    wish->talk->busy = true;
    propose(wish->talk->control->proposer, &wish->proposal);
}

// There is an admin of that login: now the link.
static void propose_link(struct wish *wish, const struct uuid *account) {
    struct change *change = &wish->proposal.change;
    *change = (struct change){.at_ms = clock_wall_ms(), .machine = true, .label = LINK_BY_MACHINE};
    link_make(change, account, wish->token);
    wish_propose(wish);
}

static void on_proposed(struct proposal *proposal, void *context) {
    (void)context;
    struct wish *wish = (struct wish *)proposal;
    struct talk *talk = wish->talk;
    bool done = proposal->answer.outcome == OUTCOME_DONE;
    if (done) log_done(wish);
    if (done && wish->login[0] && proposal->change.kind != CHANGE_SESSION_ADD) {
        propose_link(wish, &proposal->answer.account.uuid);
        return;
    }
    talk->busy = false;
    if (done)
        answer_done(talk, wish);
    else if (proposal->answer.outcome == OUTCOME_ABSENT)
        talk_refuse(talk, "absent",
                    wish->proposal.change.kind == CHANGE_MODIFY ? "there is no such account"
                                                                : "there is no such token");
    else if (proposal->answer.outcome == OUTCOME_LAST_ADMIN)
        talk_refuse(talk, "last_admin", "no other admin has a password; make another user an admin first");
    else if (proposal->answer.outcome == OUTCOME_TAKEN)
        talk_refuse(talk, "taken",
                    proposal->answer.refusal ? proposal->answer.refusal
                                             : "another client is registering this login; try again");
    else if (proposal->answer.outcome == OUTCOME_CREDENTIAL)
        talk_refuse(talk, "disabled", "the account is disabled; enable it with herald user enable LOGIN");
    else if (proposal->answer.refusal != NULL)
        talk_refuse(talk, "refused", proposal->answer.refusal);
    else if (proposal->err.code == ERR_VERSION)
        talk_refuse(talk, "storage", proposal->err.text);
    else if (proposal->answer.outcome == OUTCOME_UNKNOWN)
        talk_refuse(
            talk, "storage",
            "the other nodes do not respond, so the outcome is unknown; check herald admin token list");
    else
        talk_refuse(talk, "storage", "the database is unavailable; nothing was changed");
    secret_wipe(wish, sizeof *wish);
    free(wish);
    talk_flush(talk);
}

static struct wish *wish_new(struct talk *talk, enum change_kind kind) {
    struct wish *wish = calloc(1, sizeof *wish);
    if (wish == NULL) {
        talk_refuse(talk, "memory", "out of memory");
        return NULL;
    }
    wish->talk = talk;
    wish->proposal.change.kind = kind;
    wish->proposal.change.at_ms = clock_wall_ms();
    wish->proposal.done = on_proposed;
    return wish;
}

static void token_add(struct talk *talk, const struct value *line) {
    struct str label = value_member_text(line, "label");
    if (label.len == 0 || label.len > CHANGE_LABEL_MAX) {
        talk_refuse(talk, "invalid", "the label must be 1 to 128 bytes long");
        return;
    }
    struct signin_fields rights = {0};
    struct change_extension expiry = {0};
    if (!control_read_rights(talk, line, &rights) || !control_read_expiry(talk, line, &expiry)) return;
    struct wish *wish = wish_new(talk, rights.scopes != 0 ? CHANGE_SCOPED_TOKEN_ADD : CHANGE_TOKEN_ADD);
    if (wish == NULL) return;
    struct change *change = &wish->proposal.change;
    change->signin = rights;
    change->extension = expiry;
    uuid_random(&change->uuid);
    str_copy(label, change->label, sizeof change->label);
    token_make(wish->token);
    token_digest(str_of(wish->token), &change->token);
    wish_propose(wish);
}

static void token_revoke(struct talk *talk, const struct value *line) {
    struct uuid id;
    if (!uuid_parse(value_member_text(line, "id"), &id)) {
        talk_refuse(talk, "invalid", "invalid token ID; use an ID from herald admin token list");
        return;
    }
    struct wish *wish = wish_new(talk, CHANGE_TOKEN_REVOKE);
    if (wish == NULL) return;
    wish->proposal.change.uuid = id;
    wish_propose(wish);
}

// Whom a line is about. 1 there, 0 not; -1: it has been refused.
static int find_account(struct talk *talk, const struct value *line, struct login *login,
                        struct account *account) {
    struct err err;
    if (login_parse(value_member_text(line, "login"), login, &err) != 0) {
        talk_refuse(talk, "invalid", err.text);
        return -1;
    }
    int found = store_find(talk->control->store, login->fold, account, NULL, &err);
    if (found < 0)
        talk_refuse(talk, "storage", "cannot read the accounts from the database; try again later");
    return found;
}

// The server's machine may say who is an admin: so there is a first one.
static void propose_admin(struct wish *wish, bool is_admin) {
    struct change *change = &wish->proposal.change;
    // Anybody may have registered the login of a link, so that promotion also ends the password and the sessions.
    change->sets = CHANGE_SETS_ADMIN | (wish->login[0] ? CHANGE_SETS_SECRET : 0u);
    change->is_admin = is_admin;
    change->machine = true;
    wish_propose(wish);
}

static void set_admin(struct talk *talk, const struct value *line, bool is_admin) {
    struct login login;
    struct account account;
    int found = find_account(talk, line, &login, &account);
    if (found == 0) talk_refuse(talk, "absent", "there is no such account");
    struct wish *wish = found == 1 ? wish_new(talk, CHANGE_MODIFY) : NULL;
    if (wish == NULL) return;
    wish->proposal.change.uuid = account.uuid;
    propose_admin(wish, is_admin);
}

enum link_effect control_link_effect(struct talk *talk, const struct value *line, struct login *login,
                                     struct account *account) {
    if (talk->control->server->listener == NULL) {
        talk_refuse(talk, "refused", "this server has no web UI; set the option http in herald.conf");
        return LINK_REFUSED;
    }
    int found = find_account(talk, line, login, account);
    const char *refusal = found == 0 ? policy_refuse_new_login(login) : NULL;
    if (refusal != NULL) talk_refuse(talk, "invalid", refusal);
    if (found <= 0) return found == 0 && refusal == NULL ? LINK_CREATES : LINK_REFUSED;
    if (account->connected) {
        talk_refuse(talk, "taken", subjects_is_connected);
        return LINK_REFUSED;
    }
    return account->admin || account->disabled ? LINK_ONLY
                                               : LINK_PROMOTES; // The link to a disabled account is refused.
}

// For the first admin, and for one who is locked out.
static void admin_link(struct talk *talk, const struct value *line) {
    struct login login;
    struct account account;
    enum link_effect effect = control_link_effect(talk, line, &login, &account);
    bool found = effect != LINK_CREATES;
    struct wish *wish = effect != LINK_REFUSED ? wish_new(talk, found ? CHANGE_MODIFY : CHANGE_CREATE) : NULL;
    if (wish == NULL) return;
    struct change *change = &wish->proposal.change;
    if (!found) uuid_timed(&account.uuid, change->at_ms);
    str_copy(str_of(found ? account.login : login.name), wish->login, sizeof wish->login);
    change->uuid = account.uuid;
    change->login = login;
    change->creator = CREATOR_ADMIN;
    if (effect == LINK_ONLY)
        propose_link(wish, &account.uuid);
    else
        propose_admin(wish, true);
}

static void admin_add(struct talk *talk, const struct value *line) {
    set_admin(talk, line, true);
}

static void admin_remove(struct talk *talk, const struct value *line) {
    set_admin(talk, line, false);
}

// --- lists ----------------------------------------------------------------------------------------------

struct list {
    struct store *store;
    struct buf *out;
    uint64_t last;
    bool begun;
    int rc;
};

static bool add_token(const struct admin_token *token, void *context) {
    struct list *list = context;
    list->rc |= buf_append_text(list->out, list->begun ? ",{" : "{");
    list->rc |= write_token(list->out, &token->id, token->label);
    list->rc |= control_write_rights(list->out, list->store, token);
    list->rc |= time_write(list->out, "created_at", token->created_ms) | buf_append_text(list->out, "}");
    list->begun = true;
    list->last = token->created;
    if (list->out->len > OUT_MAX) list->rc = -1;
    return list->rc == 0;
}

static void token_list(struct talk *talk, const struct value *line) {
    (void)line;
    struct list list = {.store = talk->control->store, .out = &talk->out};
    struct err err;
    size_t start = talk->out.len;
    int count;
    list.rc = buf_append_text(&talk->out, TALK_OK ",\"tokens\":[");
    do {
        count = store_tokens(talk->control->store, list.last, PAGE, add_token, &list, &err);
    } while (count == (int)PAGE && list.rc == 0);
    list.rc |= buf_append_text(&talk->out, "]}\n");
    if (count >= 0 && list.rc == 0) return;
    buf_truncate(&talk->out, start);
    talk_refuse(talk, "storage", "cannot read the admin tokens from the database; try again later");
}

// --- asking ---------------------------------------------------------------------------------------------

static const struct {
    const char *name;
    void (*run)(struct talk *talk, const struct value *line);
} commands[] = {{"token_add", token_add},
                {"scoped_token_add", token_add},
                {"expiring_token_add", token_add},
                {"token_list", token_list},
                {"token_revoke", token_revoke},
                {"admin_list", control_admin_list},
                {"admin_link_effect", control_admin_link_effect},
                {"admin_add", admin_add},
                {"admin_remove", admin_remove},
                {"admin_link", admin_link},
                {"local_token", control_local_token},
                {"status", control_status},
                {"health", control_health},
                {"private", control_private},
                {"cluster_losses", control_cluster_losses},
                {"cluster_recover", control_cluster_recover},
                {"cluster_standing", control_cluster_standing},
                {"cluster_conflicts", control_cluster_conflicts}};

static void talk_line(struct talk *talk, struct str line) {
    struct err err;
    const struct value *value = value_read(talk->control->parser, line, &err);
    struct str name = value_member_text(value, "command");
    for (size_t i = 0; i < sizeof commands / sizeof *commands; i++) {
        if (!str_equal_text(name, commands[i].name)) continue;
        commands[i].run(talk, value);
        return;
    }
    if (control_apps_run(talk, name, value) || control_unix_run(talk, name, value) ||
        control_apply_run(talk, name, value))
        return;
    talk_refuse(talk, "invalid", value == NULL ? err.text : "unknown control command");
}

static void talk_read(struct talk *talk) {
    char bytes[CONTROL_PLAN_LINE_MAX];
    size_t limit = talk->plan != NULL ? CONTROL_PLAN_LINE_MAX : CONTROL_LINE_MOST;
    ssize_t got = recv(sock_fd(talk->sock), bytes, limit, MSG_DONTWAIT);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
    struct str input = {.ptr = bytes, .len = got > 0 ? (size_t)got : 0}, line;
    if (got <= 0) talk->over = true;
    while (!talk->busy && framer_next(&talk->framer, &input, &line) == FRAME_LINE) {
        if (line.len > limit) {
            talk->over = true;
            break;
        }
        talk_line(talk, line);
    }
    // One question at a time is what the command asks; more, or a line without end, is not heard.
    if (input.len > 0 || framer_held(&talk->framer) >= limit) talk->over = true;
    if (got > 0) secret_wipe(bytes, (size_t)got); // A command may carry a secret.
    parser_forget(talk->control->parser);
}

static void talk_ready(void *context, unsigned events) {
    struct talk *talk = context;
    if ((events & SOCK_WANT_READ) != 0) talk_read(talk);
    talk_flush(talk);
}

static bool is_administrator(int fd) {
    struct ucred peer;
    socklen_t len = sizeof peer;
    return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) == 0 &&
           (peer.uid == 0 || peer.uid == geteuid());
}

static void on_ready(void *context, unsigned events) {
    struct control *control = context;
    (void)events;
    int fd = accept4(sock_fd(control->listening), NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd < 0) return;
    struct talk *talk = control->count < TALKS_MAX && is_administrator(fd) ? calloc(1, sizeof *talk) : NULL;
    if (talk != NULL) talk->sock = sock_open(control->loop, fd, 0, talk_ready, talk, NULL);
    if (talk == NULL || talk->sock == NULL) {
        free(talk);
        close(fd);
        return;
    }
    talk->control = control;
    framer_init(&talk->framer, CONTROL_PLAN_LINE_MAX);
    DL_APPEND(control->talks, talk);
    control->count++;
    sock_want(talk->sock, SOCK_WANT_READ);
}

// --- life -----------------------------------------------------------------------------------------------

// What a server that was killed has left there is in nobody's use: the store's lock says that we are alone.
static int listen_at(struct control *control, const char *directory, struct err *err) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int len = snprintf(control->path, sizeof control->path, "%s/" CONTROL_FILE, directory);
    if (len < 0 || (size_t)len >= sizeof control->path) {
        control->path[0] = '\0';
        log_warn(L_MSG("cannot create the control socket"),
                 L_STR("why", "the path of the data directory is too long for a Unix socket"));
        return -1;
    }
    memcpy(address.sun_path, control->path, (size_t)len + 1);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) return err_system(err, errno, "cannot create %s", control->path);
    (void)unlink(control->path);
    if (bind(fd, (const struct sockaddr *)&address, sizeof address) == 0 && chmod(control->path, 0600) == 0 &&
        listen(fd, (int)TALKS_MAX) == 0)
        return fd;
    err_system(err, errno, "cannot create %s", control->path);
    close(fd);
    return -1;
}

struct control *control_open(const struct http_server *server, struct err *err) {
    struct loop *loop = server->on.loop;
    const char *directory = server->on.directory;
    struct control *control = calloc(1, sizeof *control);
    if (control == NULL) {
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    *control = (struct control){
        .server = server, .loop = loop, .proposer = server->on.proposer, .member = server->member};
    control->parser = parser_open(CONTROL_PLAN_LINE_MAX, LINE_DEPTH);
    control->mailbox = mailbox_open(loop, control, err);
    control->store = desk_store(server->on.desk);
    int fd = control->mailbox != NULL && control->parser != NULL ? listen_at(control, directory, err) : -1;
    if (control->parser == NULL) err_set(err, ERR_MEMORY, "out of memory");
    if (fd >= 0) control->listening = sock_open(loop, fd, 0, on_ready, control, err);
    if (fd >= 0 && control->listening == NULL) close(fd);
    // A path that is too long costs the control socket, not the server.
    if (control->listening == NULL && control->path[0] != '\0') {
        control_close(control);
        return NULL;
    }
    if (control->listening != NULL) sock_want(control->listening, SOCK_WANT_READ);
    return control;
}

void control_shut(struct control *control) {
    if (control->listening != NULL) (void)unlink(control->path);
    sock_close(control->listening);
    control->listening = NULL;
    struct talk *talk, *next;
    DL_FOREACH_SAFE(control->talks, talk, next) {
        talk->over = true;
        talk_flush(talk);
    }
}

void control_close(struct control *control) {
    if (control == NULL) return;
    control_shut(control);
    mailbox_close(control->mailbox);
    struct talk *talk, *next;
    DL_FOREACH_SAFE(control->talks, talk, next) talk_free(talk);
    if (control->parser != NULL) parser_close(control->parser);
    free(control);
}
