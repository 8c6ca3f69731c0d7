// Joins and prints the remaining access of leavers. See leaver_report.h.
#include "cli/manage/leaver_report.h"

#include "cli/output.h"
#include "render/plain.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static const char general_advice[] =
    "The server has not listed what remains. In general:\n"
    "  - Applications keep their own sessions, API keys, and phone or desktop apps. "
    "Disable the user in each application.\n"
    "  - Shells and jobs continue on Linux hosts. Run sudo pkill -KILL -U NUMBER there, with the number from "
    "herald unix list LOGIN.\n"
    "  - Admin tokens, webhook URLs and secrets of applications outlive an admin. Replace those that the "
    "admin knows.\n";

// One kind of access. Its texts are escaped for the terminal, and so contain no newline.
struct leaver_item {
    struct leaver_item *next;
    struct buf kind, title, advice, command;
    struct buf names; // Each name ends with a newline.
    bool remains;
};

void leaver_facts_fetch(struct api *api, const char *uuid, struct buf *facts) {
    char path[sizeof "/v1/identities//remaining-access" + UUID_TEXT_SIZE];
    struct ask ask;
    buf_free(facts);
    (void)snprintf(path, sizeof path, "/v1/identities/%s/remaining-access", uuid);
    api_fill(api, &ask, "GET", path, (struct str){0});
    if (api_wait(api, &ask) && ask.end == ASK_ANSWERED && ask.status == 200)
        (void)buf_append_str(facts, buf_str(&ask.answer));
    ask_fini(&ask);
}

const struct value *leaver_facts_items(struct api *api, const struct buf *facts) {
    struct err err;
    return facts->len > 0 ? value_member(value_read(api->parser, buf_str(facts), &err), "access") : NULL;
}

// Finds or adds the item of this kind. Returns NULL if out of memory.
static struct leaver_item *item_for(struct leaver_report *report, const struct value *fact) {
    struct str kind = value_member_text(fact, "kind");
    struct leaver_item **link = &report->items;
    for (; *link != NULL; link = &(*link)->next)
        if (str_equal(buf_str(&(*link)->kind), kind)) return *link;
    struct leaver_item *item = *link = calloc(1, sizeof *item);
    if (item == NULL) return NULL;
    item->remains = value_is_true(value_member(fact, "remains"));
    report->remains |= item->remains;
    bool failed = buf_append_str(&item->kind, kind) ||
                  plain_append(&item->title, value_member_text(fact, "title")) ||
                  plain_append(&item->advice, value_member_text(fact, "advice")) ||
                  plain_append(&item->command, value_member_text(fact, "command"));
    return failed ? NULL : item;
}

static int add_name(struct buf *names, struct str name) {
    struct buf escaped = {0};
    int status = plain_append(&escaped, name);
    bool known = false;
    for (struct str rest = buf_str(names), line; !known && text_line(&rest, &line);)
        known = str_equal(line, buf_str(&escaped));
    if (status == 0 && !known)
        status = buf_append_text(&escaped, "\n") || buf_append_str(names, buf_str(&escaped));
    buf_free(&escaped);
    return status;
}

void leaver_report_add(struct leaver_report *report, const struct value *items) {
    struct value_walk facts = value_walk(items);
    report->users++;
    report->incomplete |= items == NULL;
    for (const struct value *fact; (fact = value_next(&facts)) != NULL;) {
        struct leaver_item *item = item_for(report, fact);
        struct value_walk names = value_walk(value_member(fact, "names"));
        report->incomplete |= item == NULL;
        for (const struct value *name; item != NULL && (name = value_next(&names)) != NULL;)
            report->incomplete |= add_name(&item->names, value_text(name)) != 0;
    }
}

static int put_names(struct buf *out, const struct leaver_item *item, const char *before,
                     const char *between) {
    for (struct str rest = buf_str(&item->names), name; text_line(&rest, &name); before = between)
        if (buf_append_text(out, before) || buf_append_str(out, name)) return -1;
    return 0;
}

static int put_text(struct buf *out, const char *before, const struct buf *text) {
    return text->len > 0 && (buf_append_text(out, before) || buf_append_str(out, buf_str(text)));
}

static int put_section(struct buf *out, const struct leaver_report *report, bool remains, const char *heading,
                       const struct leaver_item *omitted) {
    for (const struct leaver_item *item = report->items; item != NULL; item = item->next) {
        bool has_command = item->command.len > 0;
        if (item->remains != remains || item == omitted) continue;
        if (buf_append_text(out, heading) || put_text(out, "  - ", &item->title) ||
            (!has_command && put_names(out, item, ": ", ", ")) || put_text(out, "\n    ", &item->advice) ||
            put_text(out, "\n      ", &item->command) || (has_command && put_names(out, item, " ", ",")) ||
            buf_append_text(out, "\n"))
            return -1;
        heading = "";
    }
    return 0;
}

void leaver_report_print(const struct leaver_report *report, int fd) {
    struct buf out = {0};
    // A sentence replaces the item about sessions.
    const struct leaver_item *sessions = report->items;
    while (sessions != NULL && !str_equal_text(buf_str(&sessions->kind), "sessions"))
        sessions = sessions->next;
    if ((sessions != NULL && buf_printf(&out,
                                        "%s can no longer sign in. Herald's sessions, connections, and "
                                        "unused invitation and reset links have ended.\n",
                                        report->users == 1 ? "The user" : "These users")) ||
        put_section(&out, report, false,
                    sessions != NULL ? "Herald has also ended:\n" : "Herald has ended:\n", sessions) ||
        put_section(&out, report, true, "Herald cannot end:\n", NULL) ||
        (report->incomplete && buf_append_text(&out, general_advice)))
        (void)output_out_of_memory();
    else
        (void)say_raw(fd, buf_str(&out));
    buf_free(&out);
}

void leaver_report_fini(struct leaver_report *report) {
    for (struct leaver_item *item; (item = report->items) != NULL; free(item)) {
        report->items = item->next;
        buf_free(&item->kind);
        buf_free(&item->title);
        buf_free(&item->advice);
        buf_free(&item->command);
        buf_free(&item->names);
    }
}

void leaver_facts_say(struct api *api, const struct buf *facts, enum leaver_when when) {
    struct leaver_report report = {0};
    leaver_report_add(&report, leaver_facts_items(api, facts));
    if (report.remains || when == LEAVER_ALWAYS) leaver_report_print(&report, STDERR_FILENO);
    leaver_report_fini(&report);
}

void leaver_say_lists(void) {
    say("if a site file or a list for imports has this user, change it too, or its next run can restore "
        "access");
}
