// Many connections that ask. See inquirer.h.
//
//   connections ──► on_heard ──► manner->take ──► line_answered: checked, counted ──► manner->ask the next
//        ▲                                                                                   │
//        └──────────────────── say: what has gathered in its `out` ◄─────────────────────────┘
#include "inquirer.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LONGEST   (1u << 20) // of an answer
#define SECOND_NS 1e9
#define FOREVER   UINT64_MAX

static const struct place *place_of(const struct line *line) {
    const struct inquirer *inquirer = line->owner;
    return &inquirer->places[line->index % inquirer->place_count];
}

static void fail(struct line *line, const char *what, const char *detail) {
    struct inquirer *inquirer = line->owner;
    if (inquirer->failed) return;
    inquirer->failed = inquirer->connections.stopped = true;
    err_set(&inquirer->err, ERR_SYSTEM, "connection %u to %s: %s%s%s", line->index, place_of(line)->text,
            what, detail[0] != '\0' ? ": " : "", detail);
}

// --- questions ------------------------------------------------------------------------------------------

static void name_next(struct inquirer *inquirer, struct inquiry *inquiry) {
    const struct inquirer_options *options = inquirer->options;
    uint32_t number = (uint32_t)inquirer->report->asked;
    if (options->work == WORK_LOGIN || options->work == WORK_TOKEN || options->work == WORK_CHECK) {
        const struct credential *one =
            &inquirer->credentials[inquirer->next_credential++ % inquirer->credential_count];
        memcpy(inquiry->name, one->name, sizeof inquiry->name);
        inquiry->secret = one->secret;
    } else if (work_uses_uuid(options->work)) {
        if (options->work == WORK_REVERSE)
            number = (uint32_t)dice_below(&inquirer->dice, inquirer->credential_count);
        memcpy(inquiry->name, inquirer->credentials[number].name, sizeof inquiry->name);
        str_copy(str_of(inquirer->credentials[number].secret), inquiry->uuid, sizeof inquiry->uuid);
    } else if (options->work == WORK_SEARCH) {
        snprintf(inquiry->name, sizeof inquiry->name, "%s", options->begins);
    } else if (options->work == WORK_CREATE && !options->fill) {
        snprintf(inquiry->name, sizeof inquiry->name, "made%08x%08u", inquirer->run, number);
        inquiry->secret = options->password;
    } else {
        number =
            options->fill ? options->first + number : (uint32_t)dice_below(&inquirer->dice, options->records);
        snprintf(inquiry->name, sizeof inquiry->name, "user%08u", number);
    }
}

static void ask(struct line *line, uint32_t slot, uint64_t since_ns) {
    struct inquirer *inquirer = line->owner;
    struct inquiry *inquiry = &line->slots[slot];
    if (inquirer->budget == 0 || inquirer->failed) return;
    inquirer->budget--;
    name_next(inquirer, inquiry);
    inquiry->asked_ns = since_ns;
    inquirer->report->asked++;
    inquirer->under_way++;
    if (inquirer->options->manner->ask(line, slot) != 0) fail(line, "out of memory", "");
}

static void say(struct line *line) {
    struct inquirer *inquirer = line->owner;
    const struct manner *manner = inquirer->options->manner;
    if (manner->flush != NULL && manner->flush(line) != 0) fail(line, "cannot encode the request", "");
    connection_send(&inquirer->connections, &line->connection);
}

void line_ready(struct line *line) {
    struct inquirer *inquirer = line->owner;
    line->ready = true;
    inquirer->ready++;
}

void line_refused(struct line *line, const char *wrong, struct str what) {
    char detail[INQUIRER_DETAIL];
    str_copy(what, detail, sizeof detail);
    fail(line, wrong, detail);
}

void line_answered(struct line *line, uint32_t slot, const char *wrong, struct str what) {
    struct inquirer *inquirer = line->owner;
    struct inquirer_report *report = inquirer->report;
    struct inquiry *inquiry = &line->slots[slot];
    if (inquiry->asked_ns == 0) {
        fail(line, "unexpected response", "");
        return;
    }
    if (wrong == NULL) {
        report->right++;
        if (inquirer->created != NULL) fprintf(inquirer->created, "%s %s\n", inquiry->name, inquiry->uuid);
        if (inquirer->measure_ns != 0 && inquiry->asked_ns >= inquirer->measure_ns)
            histogram_add(&report->latency, inquirer->now_ns - inquiry->asked_ns);
    } else if (report->wrong++ == 0) {
        char detail[INQUIRER_DETAIL];
        str_copy(what, detail, sizeof detail);
        detail[strcspn(detail, "\r\n")] = '\0';
        snprintf(report->first_wrong, sizeof report->first_wrong, "%s: %s: %s", inquiry->name, wrong, detail);
    }
    inquiry->asked_ns = 0;
    inquirer->under_way--;
    if (!inquirer->options->once) ask(line, slot, inquirer->now_ns);
}

void line_answered_next(struct line *line, const char *wrong, struct str what) {
    uint32_t slot = line->oldest;
    line->oldest = (slot + 1) % line->depth;
    line_answered(line, slot, wrong, what);
}

// --- connections ----------------------------------------------------------------------------------------

static void dial(struct line *line) {
    struct inquirer *inquirer = line->owner;
    connection_dial(&inquirer->connections, &line->connection, place_of(line), 0);
}

// Whoever asks once a connection begins each question with it.
static void ask_anew(struct line *line) {
    struct inquirer *inquirer = line->owner;
    connection_hang_up(&line->connection);
    line->ready = false;
    if (inquirer->budget == 0 || inquirer->failed) return;
    ask(line, 0, gauge_now_ns());
    dial(line);
}

static void on_opened(void *context, struct connection *connection) {
    struct line *line = (struct line *)connection;
    const struct manner *manner = ((struct inquirer *)context)->options->manner;
    if (manner->greet == NULL)
        line_ready(line);
    else if (manner->greet(line) != 0)
        fail(line, "out of memory", "");
    say(line);
}

static size_t on_heard(void *context, struct connection *connection, const char *data, size_t len,
                       uint64_t now_ns) {
    struct inquirer *inquirer = context;
    struct line *line = (struct line *)connection;
    const struct manner *manner = inquirer->options->manner;
    inquirer->now_ns = now_ns;
    size_t taken = manner->take(line, data, len);
    if (taken == INQUIRY_GARBLED) fail(line, "the server violated the protocol", "");
    if (inquirer->failed) return len;
    if (line->once && line->ready && line->slots[0].asked_ns == 0)
        ask_anew(line);
    else
        say(line);
    return taken;
}

static void on_lost(void *context, struct connection *connection, const char *what, const char *detail) {
    (void)context;
    fail((struct line *)connection, what, detail);
}

static const struct connections_ops ops = {.opened = on_opened, .heard = on_heard, .lost = on_lost};

// --- phases ---------------------------------------------------------------------------------------------

static uint64_t after(double seconds) {
    return gauge_now_ns() + (uint64_t)(seconds * SECOND_NS);
}

static int gather(struct inquirer *inquirer, struct err *err) {
    const struct inquirer_options *options = inquirer->options;
    if (options->once) return 0; // each question has its own
    for (uint32_t i = 0; i < options->connections && !inquirer->failed; i++) dial(&inquirer->lines[i]);
    uint64_t end_ns = after(options->deadline);
    while (inquirer->ready < options->connections && !inquirer->failed) {
        if (gauge_now_ns() >= end_ns)
            return err_set(err, ERR_SYSTEM, "only %u of %u connections are ready after %g s", inquirer->ready,
                           options->connections, options->deadline);
        connections_turn(&inquirer->connections, end_ns);
    }
    return 0;
}

static void begin(struct inquirer *inquirer) {
    for (uint32_t i = 0; i < inquirer->options->connections && !inquirer->failed; i++) {
        struct line *line = &inquirer->lines[i];
        if (inquirer->options->once) {
            ask_anew(line);
            continue;
        }
        uint64_t now_ns = gauge_now_ns();
        for (uint32_t slot = 0; slot < line->depth; slot++) ask(line, slot, now_ns);
        say(line);
    }
}

static void go_on(struct inquirer *inquirer, uint64_t end_ns, bool to_the_last) {
    while (!inquirer->failed && gauge_now_ns() < end_ns && !(to_the_last && inquirer->under_way == 0))
        connections_turn(&inquirer->connections, end_ns);
}

static int measure(struct inquirer *inquirer, struct err *err) {
    const struct inquirer_options *options = inquirer->options;
    struct inquirer_report *report = inquirer->report;
    // These kinds of work send one request for each account, however long that takes.
    bool counted = options->fill || options->work == WORK_MODIFY || options->work == WORK_DELETE;
    inquirer->budget = options->fill ? options->records : counted ? inquirer->credential_count : FOREVER;
    if (!counted) {
        begin(inquirer);
        go_on(inquirer, after(options->warmup), false);
    }
    if (gauge_read(&options->gauge, &report->from, err) != 0) return -1;
    uint64_t right = report->right;
    inquirer->measure_ns = report->from.at_ns;
    if (counted) begin(inquirer);
    // What is to be filled takes as long as it takes, while something happens.
    for (uint64_t answers = 0; counted && inquirer->under_way > 0 && !inquirer->failed;) {
        answers = report->right + report->wrong;
        go_on(inquirer, after(options->deadline), true);
        if (answers == report->right + report->wrong) break;
    }
    if (!counted) go_on(inquirer, after(options->seconds), false);
    report->measured = report->right - right;
    if (gauge_read(&options->gauge, &report->to, err) != 0) return -1;
    inquirer->budget = 0;
    go_on(inquirer, after(options->deadline), true);
    report->missing = inquirer->under_way;
    return 0;
}

// --- life -----------------------------------------------------------------------------------------------

static int read_credentials(struct inquirer *inquirer, const char *path, const char *form, struct err *err) {
    struct credential one;
    FILE *file = fopen(path, "re");
    int result = 0;
    if (file == NULL) return err_system(err, errno, "cannot read %s", path);
    while (result == 0 && fscanf(file, "%31s %511s", one.name, one.secret) == 2) {
        struct credential *grown =
            realloc(inquirer->credentials, (inquirer->credential_count + 1) * sizeof *grown);
        if (grown == NULL) {
            result = err_set(err, ERR_MEMORY, "out of memory");
            break;
        }
        inquirer->credentials = grown;
        grown[inquirer->credential_count++] = one;
    }
    fclose(file);
    if (result == 0 && inquirer->credential_count == 0)
        return err_set(err, ERR_INVALID, "%s has no %s line", path, form);
    return result;
}

static int open_files(struct inquirer *inquirer, struct err *err) {
    const struct inquirer_options *options = inquirer->options;
    if (work_uses_uuid(options->work))
        return read_credentials(inquirer, options->accounts, "LOGIN UUID", err);
    if (options->fill && options->accounts != NULL) {
        inquirer->created = fopen(options->accounts, "we");
        if (inquirer->created == NULL) return err_system(err, errno, "cannot write %s", options->accounts);
    }
    return options->login != NULL ? read_credentials(inquirer, options->login, "USERNAME PASSWORD", err) : 0;
}

static int find_places(struct inquirer *inquirer, struct err *err) {
    for (char *one = strtok(inquirer->options->server, ","); one != NULL; one = strtok(NULL, ",")) {
        if (inquirer->place_count == INQUIRER_PLACES)
            return err_set(err, ERR_INVALID, "--server takes at most %d addresses", INQUIRER_PLACES);
        if (place_parse(&inquirer->places[inquirer->place_count++], one, err) != 0) return -1;
    }
    return inquirer->place_count > 0 ? 0 : err_set(err, ERR_INVALID, "--server HOST:PORT is required");
}

static int open_lines(struct inquirer *inquirer) {
    const struct inquirer_options *options = inquirer->options;
    inquirer->lines = calloc(options->connections, sizeof *inquirer->lines);
    if (inquirer->lines == NULL) return -1;
    for (uint32_t i = 0; i < options->connections; i++) {
        struct line *line = &inquirer->lines[i];
        *line = (struct line){.connection.fd = -1,
                              .index = i,
                              .once = options->once,
                              .depth = options->depth,
                              .work = options->work,
                              .credential = inquirer->credentials,
                              .token = options->token,
                              .owner = inquirer};
        line->slots = calloc(options->depth, sizeof *line->slots);
        if (line->slots == NULL) return -1;
        if (options->manner->open != NULL && options->manner->open(line) != 0) return -1;
    }
    return 0;
}

static void close_all(struct inquirer *inquirer) {
    const struct manner *manner = inquirer->options->manner;
    for (uint32_t i = 0; inquirer->lines != NULL && i < inquirer->options->connections; i++) {
        struct line *line = &inquirer->lines[i];
        if (line->owner == NULL) break; // never opened
        connection_fini(&line->connection);
        if (manner->close != NULL) manner->close(line);
        free(line->slots);
    }
    connections_close(&inquirer->connections);
    free(inquirer->lines);
    free(inquirer->credentials);
}

int inquirer_run(const struct inquirer_options *options, struct inquirer_report *report, struct err *err) {
    struct inquirer inquirer = {.options = options, .report = report};
    int result = connections_open(&inquirer.connections, LONGEST, &ops, &inquirer, err);
    inquirer.run = (uint32_t)gauge_now_ns() ^ (uint32_t)getpid();
    dice_seed(&inquirer.dice, 1); // the same names in the same order for everyone
    if (result == 0) result = find_places(&inquirer, err);
    if (result == 0) result = open_files(&inquirer, err);
    if (result == 0 && open_lines(&inquirer) != 0) result = err_set(err, ERR_MEMORY, "out of memory");
    if (result == 0) result = gauge_read(&options->gauge, &report->before, err);
    if (result == 0) result = gather(&inquirer, err);
    if (result == 0 && !inquirer.failed) result = measure(&inquirer, err);
    if (result == 0 && inquirer.failed) {
        *err = inquirer.err;
        result = -1;
    }
    if (inquirer.created != NULL && fclose(inquirer.created) != 0 && result == 0)
        result = err_system(err, errno, "cannot write %s", options->accounts);
    close_all(&inquirer);
    return result;
}
