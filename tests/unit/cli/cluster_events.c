// What two looks at a cluster make of what happened between them.
#include "cli/manage/cluster_events.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define TIME 1763650000 // 2025-11-20 14:46:40 UTC

static struct parser *parser;
static struct scene scene;

// "s1 coordinator voter, s2 away standby": as GET /v1/cluster has it.
static struct scene look(const char *members, const char *more) {
    char name[16], state[16], role[16], text[2048];
    struct scene found;
    struct err err = {0};
    int len = snprintf(text, sizeof text, "{%s,\"members\":[", more);
    for (const char *at = members; at; at = strchr(at, ',')) {
        if (*at == ',') at++;
        assert_int_equal(sscanf(at, " %15s %15s %15[a-z]", name, state, role), 3);
        len += snprintf(text + len, sizeof text - (size_t)len,
                        "%s{\"name\":\"%s\",\"state\":\"%s\",\"role\":\"%s\"}", at == members ? "" : ",",
                        name, state, role);
    }
    (void)snprintf(text + len, sizeof text - (size_t)len, "]}");
    assert_true(scene_read(value_read(parser, str_of(text), &err), &found));
    return found;
}

static void assert_told(const struct scene *now, bool json, const char *expected) {
    struct buf out = {0};
    assert_int_equal(events_write(&scene, now, TIME, json, &out), 0);
    assert_int_equal(buf_append(&out, "", 1), 0);
    assert_string_equal(out.data, expected);
    buf_free(&out);
}

#define GOOD "\"majority\":true,\"epoch\":1,\"election\":\"stable\""
#define AT   "2025-11-20 14:46:40  "

static void each_change_is_a_line(void **state) {
    (void)state;
    struct scene now;
    scene = look("s1 coordinator voter, s2 follower voter", GOOD ",\"coordinator\":\"s1\"");
    now = scene;
    assert_told(&now, false, "");
    now = look("s1 away voter, s2 coordinator voter, s3 joining standby", GOOD ",\"coordinator\":\"\"");
    assert_told(&now, false, AT "s1 is offline\n" AT "s3 has joined\n");
    now = look("s1 joining voter, s2 coordinator voter, s3 follower voter",
               "\"majority\":true,\"epoch\":1,\"election\":\"bully\",\"coordinator\":\"s2\"");
    assert_told(&now, false,
                AT "s1 is back online\n" AT "s3 has caught up\n" AT "s3 is now a voter\n" AT
                   "the election rule is now: bully\n" AT
                   "s2 is now the coordinator: it has the highest rank (0) among the available nodes\n");
    now = look("s2 coordinator voter, s3 follower standby",
               "\"majority\":true,\"epoch\":2,\"election\":\"bully\",\"coordinator\":\"s2\"");
    assert_told(&now, true,
                "{\"time\":\"2025-11-20T14:46:40Z\",\"event\":\"recovered\",\"epoch\":2}\n"
                "{\"time\":\"2025-11-20T14:46:40Z\",\"event\":\"left\",\"member\":\"s1\"}\n"
                "{\"time\":\"2025-11-20T14:46:40Z\",\"event\":\"standby\",\"member\":\"s3\"}\n");
}

static void who_reaches_no_majority_knows_nothing_of_the_others(void **state) {
    (void)state;
    struct scene now;
    scene = look("s1 coordinator voter, s2 follower voter", GOOD ",\"coordinator\":\"s1\"");
    now = look("s1 follower voter, s2 away voter", "\"majority\":false,\"epoch\":1,\"coordinator\":\"\"");
    assert_told(&now, false, AT "quorum lost: writes are unavailable\n");
    assert_told(&now, true, "");
    now = look("s1 coordinator voter, s2 follower voter", GOOD ",\"coordinator\":\"s1\"");
    assert_told(&now, true, "{\"time\":\"2025-11-20T14:46:40Z\",\"event\":\"majority_back\"}\n");
}

// s1 is in the given state, and s2 and s3 are fit. `more` holds further fields of the cluster.
static struct scene with_details(const char *rule, const char *coordinator, const char *first,
                                 const char *more) {
    char text[1024];
    struct scene found;
    struct err err = {0};
    (void)snprintf(
        text, sizeof text,
        "{\"majority\":true,\"election\":\"%s\",\"coordinator\":\"%s\",%s\"members\":["
        "{\"name\":\"s1\",\"rank\":1,\"clock\":7,\"number\":\"5\",%s},"
        "{\"name\":\"s2\",\"rank\":2,\"clock\":7,\"number\":\"18446744073709551615\",\"state\":\"follower\"},"
        "{\"name\":\"s3\",\"rank\":3,\"clock\":7,\"number\":\"6\",\"state\":\"follower\"}]}",
        rule, coordinator, more, first);
    assert_true(scene_read(value_read(parser, str_of(text), &err), &found));
    return found;
}

#define ONLINE  "\"state\":\"follower\",\"fitness\":\"fit\""
#define OFFLINE "\"state\":\"away\",\"fitness\":\"fit\""
#define FAILING "\"state\":\"follower\",\"fitness\":\"failing\",\"trouble\":\"check its disk\""
#define BEHIND  "\"state\":\"follower\",\"fitness\":\"catching_up\""

static void a_new_coordinator_has_the_reason_of_its_rule(void **state) {
    (void)state;
    static const struct {
        const char *rule, *winner, *first, *more, *reason;
    } cases[] = {
        {"stable", "s2", OFFLINE, "", ": it has the lowest rank (2) among the available nodes"},
        {"stable", "s2", BEHIND, "", ": it has the lowest rank (2) among the available nodes"},
        {"bully", "s3", ONLINE, "", ": it has the highest rank (3) among the available nodes"},
        {"random", "s2", ONLINE, "",
         ": it has the highest random number (18446744073709551615) among the available nodes"},
        {"rank", "s2", OFFLINE, "",
         ": it has the lowest rank (2) among the available nodes with the latest revision (7)"},
        {"chain", "s3", OFFLINE, "\"chain\":[\"s1\",\"s3\"],",
         ": it is the first available node of the chain (position 2)"},
        {"chain", "s2", OFFLINE, "\"chain\":[\"s1\"],",
         ": it has the lowest rank (2) among the available nodes"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char expected[256];
        struct scene now = with_details(cases[i].rule, cases[i].winner, cases[i].first, cases[i].more);
        scene = with_details(cases[i].rule, "s1", cases[i].first, cases[i].more);
        (void)snprintf(expected, sizeof expected, AT "%s is now the coordinator%s\n", cases[i].winner,
                       cases[i].reason);
        assert_told(&now, false, expected);
    }
}

static void a_new_coordinator_waits_five_seconds_for_its_reason(void **state) {
    (void)state;
    struct scene old = with_details("stable", "s1", ONLINE, ""),
                 early = with_details("stable", "s2", ONLINE, "");
    struct scene late = with_details("stable", "s2", OFFLINE, "");
    scene = old;
    assert_told(&early, false, "");
    assert_told(&late, false,
                AT "s1 is offline\n" AT
                   "s2 is now the coordinator: it has the lowest rank (2) among the available nodes\n");
    scene = old;
    assert_told(&early, false, "");
    scene.unexplained_s -= 5;
    assert_told(&early, false, AT "s2 is now the coordinator\n");
    scene = old;
    assert_told(&early, true,
                "{\"time\":\"2025-11-20T14:46:40Z\",\"event\":\"coordinator\",\"member\":\"s2\"}\n");
}

static void fitness_is_reported_only_as_text(void **state) {
    (void)state;
    struct scene fit = with_details("stable", "s2", ONLINE, ""),
                 unfit = with_details("stable", "s2", FAILING, "");
    struct scene offline = with_details("stable", "s2", OFFLINE, "");
    scene = fit;
    assert_told(&unfit, false, AT "s1 is unfit: check its disk\n");
    assert_told(&offline, false, AT "s1 is offline\n");
    assert_told(&fit, false, AT "s1 is back online\n" AT "s1 is fit again\n");
    assert_told(&unfit, true, "");
    assert_told(&fit, true, "");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_change_is_a_line),
        cmocka_unit_test(a_new_coordinator_has_the_reason_of_its_rule),
        cmocka_unit_test(a_new_coordinator_waits_five_seconds_for_its_reason),
        cmocka_unit_test(fitness_is_reported_only_as_text),
        cmocka_unit_test(who_reaches_no_majority_knows_nothing_of_the_others),
    };
    setenv("TZ", "UTC", 1);
    parser = parser_open(65536, 8);
    if (!parser) return 1;
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    parser_close(parser);
    return failed;
}
