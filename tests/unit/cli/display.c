// Activities as a person reads them: the rules of cli/live/display.h by their numbers.
#include "cli/live/display.h"
#include "cli/live/recent.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#define NOON 1772452800000 // 2026-03-02T12:00:00Z

static const char *language; // of the reader, NULL: none

// What is shown of `json`, posted by `user` at noon: "WHO: WHAT".
static void assert_shown_of(const char *user, const char *json, const char *expected) {
    struct display *display = display_open(language);
    struct shown shown;
    assert_non_null(display);
    assert_int_equal(display_activity(display, str_of(json), str_of(user), NOON, &shown), 0);
    char *line = NULL;
    assert_true(asprintf(&line, "%.*s: %.*s", (int)shown.who.len, shown.who.ptr, (int)shown.what.len,
                         shown.what.ptr) >= 0);
    assert_string_equal(line, expected);
    free(line);
    display_close(display);
}

static void assert_shown(const char *json, const char *expected) {
    assert_shown_of("alice", json, expected);
}

static void rule_1_the_server_s_word_stands_first(void **state) {
    (void)state;
    const char *by_bo = "{\"type\":\"Note\",\"content\":\"hi\",\"actor\":{\"name\":\"Bo\"}}";
    assert_shown_of("alice", by_bo, "alice (Bo): hi");
    assert_shown_of("bo", by_bo, "bo: hi"); // the same name, in another case
    assert_shown_of("alice",
                    "{\"type\":\"Note\",\"content\":\"hi\",\"actor\":\"https://a.example/people/alice\"}",
                    "alice: hi");
    assert_shown_of("alice",
                    "{\"type\":\"Note\",\"content\":\"hi\",\"actor\":\"https://a.example/people/bo\"}",
                    "alice (https://a.example/people/bo): hi");
    assert_shown_of("alice", "{\"type\":\"Note\",\"content\":\"hi\",\"authenticated_user\":\"mallory\"}",
                    "alice: hi");
    assert_shown_of("alice",
                    "{\"type\":\"Note\",\"content\":\"hi\",\"actor\":{\"name\":\"x\\u001b[2J\\ny\"}}",
                    "alice (x\\u001b[2J y): hi");
}

static void rule_2_of_a_note_the_text_is_shown(void **state) {
    (void)state;
    static const char *const notes[] = {
        "{\"type\":\"Note\",\"content\":\"hi\"}",
        "{\"type\":[\"Note\",\"Thing\"],\"content\":[\"hi\"]}",
        "{\"type\":\"Create\",\"object\":{\"type\":\"Note\",\"content\":\"hi\"}}",
        ("{\"type\":\"https://www.w3.org/ns/activitystreams#Create\",\"object\":{\"type\":\"as:Note\","
         "\"contentMap\":{\"en\":\"hi\"}}}"),
        "{\"verb\":\"post\",\"object\":{\"objectType\":\"note\",\"content\":\"hi\"}}",
        "{\"verb\":\"http://activitystrea.ms/schema/1.0/post\",\"object\":{\"content\":\"<p>hi</p>\"}}",
        "{\"object\":{\"objectType\":\"note\",\"summary\":\"hi\"}}",
    };
    for (size_t i = 0; i < sizeof notes / sizeof *notes; i++) assert_shown(notes[i], "alice: hi");
    assert_shown("{\"verb\":\"post\",\"object\":{\"objectType\":\"note\",\"content\":\"hi\"},"
                 "\"target\":{\"objectType\":\"blog\",\"displayName\":\"B\"}}",
                 "alice: hi to blog \"B\"");
    assert_shown("{\"type\":\"Note\",\"name\":\"Gate\",\"content\":\"opens\"}", "alice: Gate: opens");
}

static void markdown_becomes_readable_text_with_whole_addresses(void **state) {
    (void)state;
    assert_shown(
        "{\"type\":\"Note\",\"content\":\"# [Build 7](https://ci.example/7) **failed**\\n"
        "| Job | State |\\n|---|---|\\n| lint | `a|b` |\\n\\n- [x] ask @ann\\n```sh\\nls *a*\\n```\"}",
        "alice: # Build 7 (https://ci.example/7) failed Job | State; lint | `a|b` - [x] ask @ann "
        "```sh ls *a* ```");
    assert_shown("{\"type\":\"Note\",\"content\":\"# rm -rf /srv/old\"}", "alice: # rm -rf /srv/old");
    assert_shown("{\"type\":\"Note\",\"content\":\"[a.org](http://a.org) [a.org](http://a.org/b)\"}",
                 "alice: a.org a.org (http://a.org/b)");
    assert_shown("{\"type\":\"Note\",\"content\":\"<p>**a**</p>\"}", "alice: a");
    assert_shown("{\"pattern\":\"*a*\"}", "alice: {\"pattern\":\"*a*\"}");
}

static void the_media_type_decides_whether_content_is_html(void **state) {
    (void)state;
    assert_shown("{\"type\":\"Note\",\"content\":\"1 <b>&lt;</b> 2\"}", "alice: 1 < 2");
    assert_shown("{\"type\":\"Note\",\"mediaType\":\"text/plain\",\"content\":\"1 <b>&lt;</b> 2\"}",
                 "alice: 1 <b>&lt;</b> 2");
    assert_shown("{\"type\":\"Note\",\"content\":\"&#27;[2J&#x202e;\"}", "alice: \\u001b[2J\\u202e");
}

static void rule_3_everything_else_begins_with_its_kind(void **state) {
    (void)state;
    assert_shown("{\"type\":\"Add\",\"object\":{\"type\":\"Image\",\"name\":\"Dawn\"},"
                 "\"target\":{\"type\":\"Collection\",\"name\":\"Coast\"}}",
                 "alice: [Add] Image \"Dawn\" to Collection \"Coast\"");
    assert_shown("{\"type\":\"Travel\",\"origin\":{\"type\":\"Place\",\"name\":\"A\"},\"target\":\"B\","
                 "\"instrument\":{\"name\":\"ferry\"}}",
                 "alice: [Travel] from \"A\" to B with \"ferry\"");
    assert_shown("{\"type\":\"Accept\",\"object\":{\"type\":\"Offer\",\"object\":{\"name\":\"coal\"}},"
                 "\"content\":\"Thanks\"}",
                 "alice: [Accept] Offer \"coal\": Thanks");
    assert_shown("{\"type\":\"Flag\",\"object\":[\"a\",\"b\",\"c\",\"d\",\"e\"]}",
                 "alice: [Flag] a, b, c and 2 more");
    assert_shown(
        "{\"type\":\"Question\",\"name\":\"Lamp?\",\"oneOf\":[{\"name\":\"Red\"},{\"name\":\"Green\"}]}",
        "alice: [Question]: Lamp? (Red | Green)");
    assert_shown("{\"verb\":\"checkin\",\"object\":{\"objectType\":\"place\",\"displayName\":\"Old light\"}}",
                 "alice: [checkin] \"Old light\"");
    assert_shown("{\"type\":\"Like\",\"object\":{\"type\":\"Note\",\"content\":\"porridge\"}}",
                 "alice: [Like] porridge");
    assert_shown("{\"type\":\"Undo\",\"object\":{\"type\":\"Follow\",\"id\":\"urn:1\"}}",
                 "alice: [Undo] Follow urn:1");
    assert_shown("{\"type\":\"Arrive\",\"summary\":\"The mail coach is here.\"}",
                 "alice: [Arrive]: The mail coach is here.");
    assert_shown("{\"type\":\"Delete\",\"object\":{\"type\":\"Note\"}}", "alice: [Delete] Note");
    assert_shown("{\"type\":\"Leave\"}", "alice: [Leave]");
}

// What servers of the Fediverse and GitHub send: the same words, in other members.
static void posts_of_others_are_read_as_they_are_meant(void **state) {
    (void)state;
    static const char *const rows[][2] = {
        {"{\"type\":\"Create\",\"actor\":\"https://s.example/users/"
         "ann\",\"object\":{\"type\":\"Note\",\"sensitive\":true,"
         "\"summary\":\"Food &amp; drink\",\"content\":\"<p>Eel in jelly</p>\"}}",
         "alice (https://s.example/users/ann): Food & drink […]"},
        {"{\"type\":\"Update\",\"object\":{\"type\":\"Note\",\"sensitive\":true,\"summary\":\"Food\","
         "\"content\":\"Eel\"}}",
         "alice: [Update] Food […]"},
        {"{\"type\":\"Note\",\"sensitive\":false,\"summary\":\"Lunch\",\"content\":\"Eel\"}", "alice: Eel"},
        {"{\"type\":\"Create\",\"object\":{\"type\":\"Question\",\"content\":\"<p>Which "
         "road?</p>\",\"anyOf\":["
         "{\"type\":\"Note\",\"name\":\"High\"},{\"type\":\"Note\",\"name\":\"Low\"}]}}",
         "alice: Which road? (High | Low)"},
        {"{\"type\":\"Create\",\"object\":{\"type\":\"Note\",\"content\":\"\",\"attachment\":[{\"type\":"
         "\"Document\","
         "\"mediaType\":\"image/png\",\"url\":\"https://f.example/1.png\",\"name\":\"A heron on one leg\"},"
         "{\"type\":\"Document\",\"mediaType\":\"video/mp4\",\"url\":\"https://f.example/"
         "2.mp4\",\"name\":null}]}}",
         "alice: Image \"A heron on one leg\", Video https://f.example/2.mp4"},
        {"{\"type\":\"Create\",\"actor\":{\"type\":\"Person\",\"id\":\"https://v.example/accounts/"
         "cy\"},\"object\":{"
         "\"type\":\"Video\",\"name\":\"How to splice\",\"duration\":\"PT61S\",\"url\":[{\"type\":\"Link\","
         "\"mediaType\":\"text/html\",\"href\":\"https://v.example/w/1\"}]}}",
         "alice (https://v.example/accounts/cy): [Create] Video \"How to splice\""},
        {"{\"type\":\"Announce\",\"object\":{\"type\":\"Create\",\"object\":{\"type\":\"Page\",\"name\":"
         "\"Ferry times\"}}}",
         "alice: [Announce] Create Page \"Ferry times\""},
        {"{\"type\":\"Announce\",\"object\":{\"type\":\"Video\",\"url\":[{\"type\":\"Link\",\"href\":\"https:"
         "//v.example/2\"}]}}",
         "alice: [Announce] Video https://v.example/2"},
        {"{\"type\":\"Remove\",\"object\":\"https://s.example/1\",\"target\":\"https://s.example/pins\"}",
         "alice: [Remove] https://s.example/1 from https://s.example/pins"},
        {"{\"type\":\"Link\",\"href\":\"https://s.example/map.pdf\"}",
         "alice: [Link] https://s.example/map.pdf"},
        {"{\"type\":\"Note\",\"attributedTo\":\"https://s.example/users/ann\",\"content\":\"hi\"}",
         "alice (https://s.example/users/ann): hi"},
        {"{\"type\":\"PushEvent\",\"actor\":{\"id\":7,\"login\":\"dee\"},\"repo\":{\"id\":5,\"name\":\"dee/"
         "tide\"},"
         "\"payload\":{\"size\":1,\"ref\":\"refs/heads/main\",\"commits\":[{\"message\":\"Count the "
         "moon\\n\"}]},"
         "\"created_at\":\"2026-03-01T08:30:00Z\"}",
         "alice (dee): [PushEvent] main in dee/tide: Count the moon (of 2026-03-01 08:30)"},
        {"{\"type\":\"IssuesEvent\",\"repo\":{\"name\":\"dee/"
         "tide\"},\"payload\":{\"action\":\"opened\",\"issue\":{"
         "\"number\":3,\"title\":\"Ebb is late\"}}}",
         "alice: [IssuesEvent] opened \"Ebb is late\" in dee/tide"},
        {"{\"type\":\"WatchEvent\",\"repo\":{\"name\":\"dee/tide\"},\"payload\":{\"action\":\"started\"}}",
         "alice: [WatchEvent] started in dee/tide"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) assert_shown(rows[i][0], rows[i][1]);
}

static void objects_in_objects_end_somewhere(void **state) {
    (void)state;
    struct buf json = {0};
    for (int i = 0; i < 200; i++) assert_int_equal(buf_append_text(&json, "{\"type\":\"A\",\"object\":"), 0);
    assert_int_equal(buf_append_text(&json, "1"), 0);
    for (int i = 0; i < 200; i++) assert_int_equal(buf_append_text(&json, "}"), 0);
    assert_int_equal(buf_append(&json, "", 1), 0);
    assert_shown(json.data, "alice: [A] A A A A …");
    buf_free(&json);
}

static void rule_4_what_says_nothing_of_this_is_shown_as_json(void **state) {
    (void)state;
    assert_shown("{ \"lamp\": \"on\", \"level\": 1.10, \"authenticated_user\":\"x\"}",
                 "alice: {\"lamp\":\"on\",\"level\":1.10}");
    assert_shown("{\"authenticated_user\":\"x\"}", "alice: {}");
    assert_shown("{\"name\":\"sensor\",\"value\":3}", "alice: {\"name\":\"sensor\",\"value\":3}");
    assert_shown("{\"type\":null,\"object\":{},\"x\":\"\\u202e\"}",
                 "alice: {\"type\":null,\"object\":{},\"x\":\"\\u202e\"}");
    assert_shown("not JSON\033[2J", "alice: not JSON\\u001b[2J");
    assert_shown("[1]", "alice: [1]");
    assert_shown("", "alice: ");
}

// All that is read of an activity, and of an object in it.
static const char *const members[] = {"type",       "actor",     "object",  "target",    "content",
                                      "contentMap", "name",      "nameMap", "summary",   "summaryMap",
                                      "oneOf",      "published", "verb",    "mediaType", "authenticated_user",
                                      "attachment", "sensitive", "url",     "repo",      "payload"};

static void members_of_any_type_are_survived(void **state) {
    (void)state;
    static const char *const values[] = {"null",       "true",       "1",     "\"\"",  "\"x\"",
                                         "[]",         "[[]]",       "{}",    "[{}]",  "[null]",
                                         "{\"a\":{}}", "{\"en\":1}", "1e400", "[1,2]", "{\"type\":[]}"};
    struct display *display = display_open("en");
    for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
        for (size_t j = 0; j < sizeof values / sizeof *values; j++) {
            char json[200];
            struct shown shown;
            snprintf(json, sizeof json, "{\"type\":\"Like\",\"object\":{\"%s\":%s},\"%s\":%s}", members[i],
                     values[j], members[i], values[j]);
            assert_int_equal(display_activity(display, str_of(json), STR("alice"), NOON, &shown), 0);
            assert_true(shown.what.len > 0);
        }
    }
    display_close(display);
}

static void rule_5_when_is_told_if_it_was_not_lately(void **state) {
    (void)state;
    assert_shown("{\"type\":\"Leave\",\"published\":\"2026-03-02T12:09:00Z\"}", "alice: [Leave]");
    assert_shown("{\"type\":\"Leave\",\"published\":\"2026-03-02T13:00:00.5+01:00\"}", "alice: [Leave]");
    assert_shown("{\"type\":\"Leave\",\"published\":\"2016-02-10T15:04:55Z\"}",
                 "alice: [Leave] (of 2016-02-10 15:04)");
    assert_shown("{\"type\":\"Leave\",\"published\":\"2026-03-02T12:00:00-05:00\"}",
                 "alice: [Leave] (of 2026-03-02 17:00)");
    assert_shown("{\"type\":\"Leave\",\"published\":\"2016-02-10T15:04Z\"}",
                 "alice: [Leave] (of 2016-02-10 15:04)");
    assert_shown("{\"type\":\"Leave\",\"published\":\"2016-02-10T15:04+02:00\"}",
                 "alice: [Leave] (of 2016-02-10 13:04)");
    assert_shown("{\"type\":\"Leave\",\"published\":\"yesterday\"}", "alice: [Leave]");
    assert_shown("{\"type\":\"Leave\",\"published\":\"99999999999999-01-01T00:00:00Z\"}", "alice: [Leave]");
}

static void assert_harmless(struct display *display, const char *json) {
    struct shown shown;
    assert_int_equal(display_activity(display, str_of(json), STR("alice"), NOON, &shown), 0);
    const struct str texts[] = {shown.who, shown.what};
    for (size_t i = 0; i < 2; i++) {
        for (size_t j = 0; j < texts[i].len; j++)
            if ((unsigned char)texts[i].ptr[j] < ' ') fail_msg("of %s comes a control character", json);
        if (memmem(texts[i].ptr, texts[i].len, "\302\233", 2)) fail_msg("of %s comes a CSI", json);
    }
}

static void rule_6_nothing_gets_to_the_terminal_as_it_came(void **state) {
    (void)state;
#define EVIL "\"\\u001b]0;x\\u0007\\n\\u009b2J\""
    static const char *const values[] = {EVIL,
                                         "[" EVIL "]",
                                         "{\"name\":" EVIL "}",
                                         "{\"type\":" EVIL "}",
                                         "{\"en\":" EVIL "}",
                                         "{\"id\":" EVIL "}",
                                         "[{\"name\":" EVIL "}]"};
    struct display *display = display_open("en");
    for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
        for (size_t j = 0; j < sizeof values / sizeof *values; j++) {
            char json[400];
            snprintf(json, sizeof json, "{\"object\":{\"%s\":%s},\"%s\":%s}", members[i], values[j],
                     members[i], values[j]);
            assert_harmless(display, json);
        }
    }
    assert_harmless(display, "{\"repo\":{\"name\":" EVIL "},\"payload\":{\"action\":" EVIL ",\"ref\":" EVIL
                             ",\"issue\":{\"title\":" EVIL "},\"comment\":{\"body\":" EVIL "}}}");
    display_close(display);
}

static void the_reader_s_language_is_preferred(void **state) {
    (void)state;
    const char *json =
        "{\"type\":\"Note\",\"content\":\"gate\",\"contentMap\":{\"en\":\"gate\",\"de\":\"Tor\","
        "\"pt-BR\":\"portão\",\"pt\":\"porta\"}}";
    static const char *const spoken[][2] = {{"de_DE.UTF-8", "alice: Tor"},
                                            {"de", "alice: Tor"},
                                            {"pt_BR", "alice: portão"},
                                            {"pt_PT@euro", "alice: portão"},
                                            {"C.UTF-8", "alice: gate"},
                                            {"ja_JP", "alice: gate"},
                                            {"", "alice: gate"}};
    for (size_t i = 0; i < sizeof spoken / sizeof *spoken; i++) {
        language = spoken[i][0];
        assert_shown(json, spoken[i][1]);
    }
    language = NULL;
    assert_shown("{\"type\":\"Note\",\"contentMap\":{\"ja\":\"門\",\"de\":\"Tor\"}}", "alice: 門");
}

static void a_line_has_its_time_and_is_cut_by_columns(void **state) {
    (void)state;
    struct shown shown = {STR("alice"), STR("the 門 opens")};
    struct buf out = {0};
    assert_int_equal(display_line(&shown, NOON, NOON, 0, false, &out), 0);
    assert_true(str_equal_text(buf_str(&out), "12:00:00 alice: the 門 opens"));
    out.len = 0;
    assert_int_equal(display_line(&shown, NOON, NOON, 12 + 5 + 5, false, &out),
                     0); // half a gate does not fit
    assert_true(str_equal_text(buf_str(&out), "12:00:00 alice: the …"));
    out.len = 0;
    assert_int_equal(display_line(&shown, NOON, NOON, 0, true, &out), 0);
    assert_non_null(memmem(out.data, out.len, "\033[0m: the 門 opens", strlen("\033[0m: the 門 opens")));
    buf_free(&out);
}

static void a_cut_shows_a_host_whole_or_not_at_all(void **state) {
    (void)state;
    static const char *const texts[] = {
        "a (https://bank.example.evil.example/b) c", "a (https:///bank.example@evil.example?b) c",
        "a (mailto:a@bank.example.evil.example) c", "www.bank.example.evil.example c",
        "http://a/(http://bank.example.evil.example) c"};
    struct buf out = {0};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct shown shown = {STR("alice"), str_of(texts[i])};
        for (size_t columns = 1; columns < 80; columns++) {
            buf_truncate(&out, 0);
            assert_int_equal(display_line(&shown, NOON, NOON, columns, false, &out), 0);
            assert_int_equal(buf_append(&out, "", 1), 0);
            if (strstr(out.data, "bank") != NULL) assert_non_null(strstr(out.data, "evil.example"));
        }
    }
    buf_truncate(&out, 0);
    assert_int_equal(
        display_line(&(struct shown){STR("a"), STR("http://b/cde")}, NOON, NOON, 24, false, &out), 0);
    assert_true(str_equal_text(buf_str(&out), "12:00:00 a: http://b/c…"));
    buf_free(&out);

    char json[256], expected[128];
    (void)snprintf(json, sizeof json, "{\"type\":\"Like\",\"object\":{\"content\":\"%075d [a](%s)\"}}", 0,
                   "https://bank.example.evil.example");
    (void)snprintf(expected, sizeof expected, "alice: [Like] %075d a (…", 0);
    assert_shown(json, expected);
}

static void the_time_is_that_of_where_the_reader_is_now(void **state) {
    (void)state;
    struct shown shown = {.who = STR("alice"), .what = STR("hi")};
    struct buf out = {0};
    setenv("TZ", "XYZ-5:30", 1); // five and a half hours before UTC
    assert_int_equal(display_line(&shown, NOON, NOON, 0, false, &out), 0);
    setenv("TZ", "UTC", 1);
    assert_int_equal(display_line(&shown, NOON, NOON, 0, false, &out), 0);
    assert_true(str_equal_text(buf_str(&out), "17:30:00 alice: hi12:00:00 alice: hi"));
    buf_free(&out);
}

static void what_was_said_on_another_day_has_its_date(void **state) {
    (void)state;
    struct shown shown = {.who = STR("alice"), .what = STR("hi there")};
    struct buf out = {0};
    const int64_t half_a_day = 12 * 3600 * 1000;
    assert_int_equal(display_line(&shown, NOON - half_a_day, NOON, 0, false, &out), 0);
    assert_true(str_equal_text(buf_str(&out), "00:00:00 alice: hi there"));
    out.len = 0;
    assert_int_equal(display_line(&shown, NOON - half_a_day - 1, NOON, 20 + 4 + 5 + 2, false, &out), 0);
    assert_true(str_equal_text(buf_str(&out), "2026-03-01 23:59:59 alice: hi…"));
    buf_free(&out);
}

static void what_was_shown_is_found_by_its_name(void **state) {
    static struct recent said;
    struct herald_event event = {.kind = HERALD_KEPT, .origin = "east"}, nameless = {.origin = ""};
    (void)state;
    assert_int_equal(recent_find(&said, &nameless), RECENT_KEPT);
    for (event.number = 1; event.number <= RECENT_KEPT + 1; event.number++)
        recent_note(&said, &event, STR("alice"), 7, event.number);
    event.number = 1; // too long ago
    assert_int_equal(recent_find(&said, &event), RECENT_KEPT);
    event.number = 2;
    size_t at = recent_find(&said, &event);
    assert_int_equal(said.of[at].line, 2);
    assert_string_equal(said.of[at].who, "alice");
    event.kind = HERALD_GONE;
    assert_int_equal(recent_find(&said, &event), at);
    assert_int_equal(recent_find(&said, &event), RECENT_KEPT); // told once
    event.origin = "west";
    event.number = 3;
    assert_int_equal(recent_find(&said, &event), RECENT_KEPT);
}

static void what_was_said_last_is_taken_back_first(void **state) {
    static struct recent said;
    struct herald_event event = {.kind = HERALD_GONE, .origin = "east"}, nameless = {.origin = ""};
    (void)state;
    assert_int_equal(recent_last(&said), RECENT_KEPT);
    for (event.number = 1; event.number <= 4; event.number++)
        said.of[recent_note(&said, &event, STR("alice"), 7, 0)].own = event.number != 4;
    said.of[recent_note(&said, &nameless, STR("alice"), 7, 0)].own = true;
    assert_int_equal(said.of[recent_last(&said)].number, 3);
    said.of[recent_last(&said)].asked = true;
    assert_int_equal(said.of[recent_last(&said)].number, 2);
    event.number = 2;
    (void)recent_find(&said, &event); // gone, by another way
    assert_int_equal(said.of[recent_last(&said)].number, 1);
}

static void every_kind_of_the_vocabulary_is_one_line(void **state) {
    (void)state;
    static const char *const names[] = {
        "accept", "add",      "announce", "arrive",  "block", "create_note", "delete", "dislike",   "flag",
        "follow", "ignore",   "invite",   "join",    "leave", "like",        "move",   "offer",     "listen",
        "reject", "question", "travel",   "v1_post", "undo",  "update",      "view",   "v1_checkin"};
    struct display *display = display_open(NULL);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        char path[400], json[16384];
        struct shown shown;
        snprintf(path, sizeof path, TEST_DATA "/activities/%s.json", names[i]);
        FILE *file = fopen(path, "r");
        assert_non_null(file);
        size_t len = fread(json, 1, sizeof json, file);
        fclose(file);
        assert_int_equal(display_activity(display, (struct str){json, len}, STR("alice"), NOON, &shown), 0);
        assert_true(shown.what.len > 0 && shown.what.ptr[0] != '{'); // understood, not rule 4
        assert_null(memchr(shown.what.ptr, '\n', shown.what.len));
    }
    display_close(display);
}

int main(void) {
    setenv("TZ", "UTC", 1);
    tzset();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rule_1_the_server_s_word_stands_first),
        cmocka_unit_test(rule_2_of_a_note_the_text_is_shown),
        cmocka_unit_test(markdown_becomes_readable_text_with_whole_addresses),
        cmocka_unit_test(the_media_type_decides_whether_content_is_html),
        cmocka_unit_test(rule_3_everything_else_begins_with_its_kind),
        cmocka_unit_test(posts_of_others_are_read_as_they_are_meant),
        cmocka_unit_test(objects_in_objects_end_somewhere),
        cmocka_unit_test(rule_4_what_says_nothing_of_this_is_shown_as_json),
        cmocka_unit_test(members_of_any_type_are_survived),
        cmocka_unit_test(rule_5_when_is_told_if_it_was_not_lately),
        cmocka_unit_test(rule_6_nothing_gets_to_the_terminal_as_it_came),
        cmocka_unit_test(the_reader_s_language_is_preferred),
        cmocka_unit_test(a_line_has_its_time_and_is_cut_by_columns),
        cmocka_unit_test(a_cut_shows_a_host_whole_or_not_at_all),
        cmocka_unit_test(the_time_is_that_of_where_the_reader_is_now),
        cmocka_unit_test(what_was_said_on_another_day_has_its_date),
        cmocka_unit_test(what_was_shown_is_found_by_its_name),
        cmocka_unit_test(what_was_said_last_is_taken_back_first),
        cmocka_unit_test(every_kind_of_the_vocabulary_is_one_line),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
