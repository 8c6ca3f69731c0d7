// A command line, in one string, read into `args`: what tests of cli/args.h share.
#pragma once

#include "cli/connect/route.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define MOST 32

static struct args args;
static struct target target;
static struct route route;
static char room[MOST][128]; // argv is written to
static char *argv[MOST + 1];
static char *copies[MOST + 1]; // the same words, in their first order

// Words by blanks; `''` is an empty one.
static inline int parse_with(const char *line, const struct probes *probes, struct err *err) {
    char copy[512];
    int argc = 0;
    assert_true(str_copy(str_of(line), copy, sizeof copy));
    for (char *word = strtok(copy, " "); word; word = strtok(NULL, " ")) {
        assert_true(argc < MOST);
        assert_true(
            str_copy(strcmp(word, "''") == 0 ? STR("") : str_of(word), room[argc], sizeof room[argc]));
        copies[argc] = argv[argc] = room[argc];
        argc++;
    }
    argv[argc] = NULL;
    args_fini(&args);
    if (args_parse(&args, argc, argv, err) != 0) return -1;
    if (args.help || args.version) return 0;
    args.target = &target;
    args.route = &route;
    if (target_choose(&target, &args, probes, err) != 0) return -1;
    route = (struct route){
        .servers = target.servers, .security = target.security, .uses_http = target.channel == CHANNEL_HTTP};
    return 0;
}

static inline int parse_in(const char *line, const char *servers, struct err *err) {
    const struct probes probes = {.servers = servers && servers[0] ? servers : NULL,
                                  .default_directory = "/default"};
    return parse_with(line, &probes, err);
}

// The servers that the command contacts first.
static inline const struct address_list *contacted(void) {
    return route.uses_http || route.servers.streams.count == 0 ? &route.servers.urls : &route.servers.streams;
}

static inline void parse(const char *line) {
    struct err err = {0};
    if (parse_in(line, NULL, &err)) fail_msg("%s: %s", line, err.text);
}

static inline void assert_wrong(const char *line, const char *why) {
    struct err err = {0};
    assert_int_equal(parse_in(line, NULL, &err), -1);
    assert_string_equal(err.text, why);
}
