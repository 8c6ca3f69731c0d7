// A line of JSON to DATA/control.sock, and one back. See control.h.
#include "cli/connect/control.h"

#include "base/clock.h"
#include "cli/connect/api.h"
#include "cli/connect/server_version.h"
#include "cli/local/place.h"
#include "cli/output.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#define RETRY_MS 50

static int socket_path(const struct args *args, char path[PLACE_MAX], struct err *err) {
    int len = snprintf(path, PLACE_MAX, "%s/" CONTROL_FILE, args->target->directory);
    return len < PLACE_MAX ? 0 : err_set(err, ERR_INVALID, "the path of the data directory is too long");
}

bool control_needs_sudo(void) {
    return getuid() != 0 && access(PLACE_SERVICE, F_OK) == 0;
}

const char *control_token(bool here) {
    char usual[PLACE_MAX], path[PLACE_MAX];
    const char *directory = getenv("HERALD_DATA");
    if (str_of(directory).len == 0) directory = place_data(0, usual, NULL) == 0 ? usual : NULL;
    bool own = directory != NULL && snprintf(path, sizeof path, "%s/" CONTROL_FILE, directory) < PLACE_MAX &&
               access(path, F_OK) == 0;
    if (here && own) return "herald admin token add LABEL";
    if (!here || control_needs_sudo()) return "sudo herald admin token add LABEL";
    return "herald admin token add LABEL --data DIR, where DIR is the server's data directory";
}

static void hint(const struct args *args, bool root, const char *why, const char *words) {
    struct buf data = {0};
    int status = args->data ? buf_append_text(&data, " --data") || output_shell_word(&data, args->data) : 0;
    if (!status && buf_append(&data, "", 1) == 0)
        say("%s: %sherald %s%s", why, root ? "sudo " : "", words, data.data);
    buf_free(&data);
}

void control_hint(const struct args *args, const char *why, const char *words) {
    hint(args, getuid() == 0 && getenv("SUDO_USER"), why, words);
}

// What was typed, for root.
static void say_sudo(const struct args *args, const char *why) {
    struct buf line = {0};
    char name[SUBCOMMAND_NAME_SIZE];
    subcommand_full_name(args->noun, args->subcommand, name);
    int status = buf_append_text(&line, name);
    for (size_t i = 0; i < args->word_count && !status; i++)
        status = output_shell_word(&line, args->words[i]);
    if (!status && buf_append(&line, "", 1) == 0) hint(args, true, why, line.data);
    buf_free(&line);
}

bool control_is_stopped(int number) {
    return number == ENOENT || number == ECONNREFUSED;
}

static void advise_stopped(const struct args *args) {
    const struct target *target = args->target;
    const char *other = args_needs(args) == FOR_SOCKET ? "--data DIR" : "--server URL or --data DIR";
    if (target->source == SOURCE_DATA_VARIABLE && access(target->directory, F_OK) != 0) {
        say("HERALD_DATA names %s, which does not exist; correct or unset the variable", target->directory);
        return;
    }
    if (target->source == SOURCE_DEFAULT_DIRECTORY && control_needs_sudo())
        say_sudo(args, "the installed service needs root");
    else if (place_is_of_service(target->directory))
        say("%s, or name another server with %s", place_start_advice(), other);
    else if (target->source == SOURCE_DATA_VARIABLE)
        say("start the server of HERALD_DATA, or name another server");
    else if (target->source == SOURCE_DATA_OPTION || args_needs(args) == FOR_SOCKET)
        say("run this command on the machine of a running server, and name its data directory with --data "
            "DIR");
    else
        say("that is the %s; start its server, or name another server with %s",
            target->source == SOURCE_SAVED_LOGIN ? "directory of the saved login" : "default data directory",
            other);
    say("a server also lacks the socket if it is still starting, or if its files were deleted; read its "
        "log%s before you stop it",
        place_is_of_service(target->directory) ? " (journalctl -u herald)" : "");
}

enum exits control_say_unreachable(const struct args *args, int number) {
    char path[PLACE_MAX] = "";
    (void)socket_path(args, path, NULL);
    say("cannot connect to %s: %s", path,
        control_is_stopped(number) ? "the server is not running"
        : number == EAGAIN         ? "the server does not respond; check its log"
                                   : strerror(number));
    if (number != EACCES && number != EAGAIN) advise_stopped(args);
    if (number != EACCES) return EXIT_UNREACHABLE;
    if (args->target->identity == AS_LOCAL_ADMIN)
        say_sudo(args, "only the server's user and root have access");
    else
        say("only the server's user and root have access; name the server with --server URL instead");
    return EXIT_REFUSED;
}

static uint64_t deadline(const struct args *args) {
    return clock_monotonic_ms() + (args->timeout_ms ? args->timeout_ms : API_TIMEOUT_MS);
}

// Returns the connected socket, or -1 and sets errno. EAGAIN means that the server's backlog was full until `until`.
static int connect_to(const char *path, uint64_t until) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    errno = ENAMETOOLONG;
    if (!str_copy(str_of(path), address.sun_path, sizeof address.sun_path)) return -1;
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) return -1;
    do { // Linux does not restart a connect with a time limit after Ctrl-Z.
        uint64_t now = clock_monotonic_ms(), left_ms = until > now ? until - now : 1;
        struct timeval limit = {(time_t)(left_ms / 1000), (suseconds_t)(left_ms % 1000 * 1000)};
        if (setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) == 0 &&
            connect(fd, (const struct sockaddr *)&address, sizeof address) == 0)
            return fd;
    } while (errno == EINTR);
    int number = errno;
    close(fd);
    errno = number;
    return -1;
}

int control_connect(const struct args *args) {
    char path[PLACE_MAX];
    if (socket_path(args, path, NULL) == 0) return connect_to(path, deadline(args));
    errno = EINVAL;
    return -1;
}

// With --timeout, this function waits for a stopped server.
static enum exits dial(const struct args *args, int *fd) {
    char path[PLACE_MAX];
    struct err err = {0};
    if (socket_path(args, path, &err)) {
        say("%s", err.text);
        return EXIT_USAGE;
    }
    uint64_t until = clock_monotonic_ms() + args->timeout_ms;
    while ((*fd = connect_to(path, deadline(args))) < 0 && control_is_stopped(errno) &&
           clock_monotonic_ms() < until)
        (void)poll(NULL, 0, RETRY_MS);
    return *fd >= 0 ? EXIT_DONE : control_say_unreachable(args, errno);
}

static bool await(int fd, uint64_t until, struct buf *answer) {
    for (;;) {
        struct pollfd wait = {.fd = fd, .events = POLLIN};
        uint64_t now = clock_monotonic_ms();
        if (buf_reserve(answer, 65536)) break;
        if (now >= until || (poll(&wait, 1, (int)(until - now)) <= 0 && errno != EINTR)) break;
        ssize_t got = recv(fd, answer->data + answer->len, 65536, MSG_DONTWAIT);
        if (got < 0 && (errno == EAGAIN || errno == EINTR)) continue;
        if (got <= 0 || answer->len > CONTROL_ANSWER_MOST) break;
        answer->len += (size_t)got;
        if (answer->data[answer->len - 1] == '\n') return true;
    }
    return false;
}

void control_exchange(const struct args *args, int fd, struct str line, struct control_response *response) {
    struct err err;
    response->value = NULL;
    buf_truncate(&response->text, 0);
    if (response->parser == NULL) response->parser = parser_open(CONTROL_ANSWER_MOST + 65536, 16);
    if (response->parser != NULL && say_raw(fd, line) == 0 && await(fd, deadline(args), &response->text))
        response->value = value_read(response->parser, buf_str(&response->text), &err);
}

// The server closes a connection at once while it has too many, so this function tries again.
int control_try(const struct args *args, const char *line, struct control_response *response,
                int *unreachable, struct err *err) {
    char path[PLACE_MAX];
    *unreachable = 0;
    if (socket_path(args, path, err) != 0) return -1;
    for (uint64_t until = deadline(args); clock_monotonic_ms() < until; (void)poll(NULL, 0, RETRY_MS)) {
        int fd = connect_to(path, until);
        if (fd < 0 && errno == EAGAIN) break;
        if (fd < 0) {
            *unreachable = errno;
            return err_system(err, errno, "cannot open %s", path);
        }
        buf_truncate(&response->text, 0);
        bool answered = dprintf(fd, "%s\n", line) > 0 && await(fd, until, &response->text);
        close(fd);
        if (!answered) continue;
        response->parser = parser_open(CONTROL_LINE_MOST, 16);
        if (response->parser == NULL) return err_set(err, ERR_MEMORY, "out of memory");
        response->value = value_read(response->parser, buf_str(&response->text), err);
        return response->value != NULL ? 0 : -1;
    }
    return err_set(err, ERR_BUSY, "%s does not respond; check the server's log", path);
}

bool control_accept_version(const struct value *response) {
    return server_version_accept("the server", value_member_text(response, "version"));
}

// Fills response->text.
static enum exits exchange_line(const struct args *args, struct buf *line,
                                struct control_response *response) {
    int fd = -1;
    if (line->len + 2 > CONTROL_LINE_MOST) {
        say("the command exceeds the control socket's limit of %u bytes; shorten it, or use --user",
            CONTROL_LINE_MOST);
        return EXIT_USAGE;
    }
    enum exits outcome = dial(args, &fd);
    if (outcome != EXIT_DONE) return outcome;
    if (buf_append_text(line, "}\n") == 0) (void)send(fd, line->data, line->len, MSG_NOSIGNAL);
    bool answered = await(fd, deadline(args), &response->text);
    close(fd);
    if (answered) return EXIT_DONE;
    say("%sthe server did not respond", response->is_read ? "" : "outcome unknown: ");
    return response->is_read ? EXIT_UNREACHABLE : EXIT_UNKNOWN;
}

enum exits control_request(const struct args *args, struct buf *line, struct control_response *response) {
    struct err err = {0};
    enum exits outcome = exchange_line(args, line, response);
    if (outcome != EXIT_DONE) return outcome;
    response->parser = parser_open(CONTROL_ANSWER_MOST + 65536, 16);
    response->value = response->parser ? value_read(response->parser, buf_str(&response->text), &err) : NULL;
    struct str why = value_member_text(response->value, "error");
    if (!response->value) say("cannot parse the response: %s", response->parser ? err.text : "out of memory");
    // A write that the server has accepted keeps its response, so that nobody repeats that write.
    if (response->value && !control_accept_version(response->value) && (response->is_read || why.len > 0))
        return EXIT_REFUSED;
    if (why.len > 0) say("refused: %.*s", (int)why.len, why.ptr);
    return response->value && why.len == 0 ? EXIT_DONE : EXIT_REFUSED;
}

void control_response_fini(struct control_response *response) {
    if (response->parser) parser_close(response->parser);
    buf_wipe(&response->text);
    *response = (struct control_response){0};
}

enum exits control_command(const struct args *args, const char *command, struct control_response *response) {
    struct buf line = {0};
    enum exits outcome = buf_printf(&line, "{\"command\":\"%s\"", command) == 0
                             ? control_request(args, &line, response)
                             : output_out_of_memory();
    buf_free(&line);
    return outcome;
}
