// The bodies that senders of Slack messages use become readable text, and mistakes are refused.
#include "http/webhooks/slack.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

// To keep the cases readable, ' stands for " in `body`. A NULL `expected` means that the body is refused.
static void check_as(enum slack_media media, const char *body, const char *expected) {
    struct buf input = {0}, text = {0};
    struct err err = {0};
    for (const char *at = body; *at != '\0'; at++)
        assert_int_equal(buf_append(&input, *at == '\'' ? "\"" : at, 1), 0);
    int rc = slack_to_text(buf_str(&input), media, &text, &err);
    if (expected == NULL ? rc == 0 || err.code != ERR_INVALID
                         : rc != 0 || !str_equal_text(buf_str(&text), expected))
        fail_msg("%s gives \"%.*s\" and the error \"%s\"", body, (int)text.len, text.len > 0 ? text.data : "",
                 err.text);
    buf_free(&input);
    buf_free(&text);
}

static void check(const char *body, const char *expected) {
    check_as(SLACK_MEDIA_OTHER, body, expected);
}

static void links_mentions_and_escapes_become_text(void **state) {
    (void)state;
    check("{'text':'<https://a.example/?x=1&amp;y=2|A &lt; B> and <http://b.example>'}",
          "A < B (https://a.example/?x=1&y=2) and http://b.example");
    check("{'text':'<http://a|http://a> <http://a|> <mailto:ida@example.org|Ida>'}",
          "http://a http://a Ida (mailto:ida@example.org)");
    check("{'text':'<!channel> <!here|here> <@ida> <@U1|bob> <#C1|ops> <!date^1^{date}|today>'}",
          "@all @all @ida @bob #ops today");
    check("{'text':'&amp;lt; &quot; &'}", "&lt; &quot; &");
}

static void angle_brackets_that_are_no_link_stay(void **state) {
    (void)state;
    check("{'text':'List<String> <std::vector> <> <|x> <@> <!x> a<b <http://a|c> d>e <'}",
          "List<String> <std::vector> <> <|x> <@> <!x> a<b c (http://a) d>e <");
}

static void each_part_of_a_block_is_a_line(void **state) {
    (void)state;
    check("{'blocks':[{'type':'header','text':{'type':'plain_text','text':'Deployed'}},{'type':'divider'},"
          "{'type':'section','text':{'text':'v2'},'fields':[{'text':'a'},{'text':'b'}],"
          "'accessory':{'type':'button','text':{'text':'Open'},'url':'http://o'}},"
          "{'type':'context','elements':[{'type':'mrkdwn','text':'by Ida'}]},"
          "{'type':'actions','elements':[{'type':'button','text':{'text':'Works only in Slack'}}]},"
          "{'type':'image','alt_text':'Graph','image_url':'http://g'},{'type':'future'},7]}",
          "Deployed\nv2\na\nb\nOpen (http://o)\nby Ida\nGraph (http://g)");
}

static void rich_text_shares_a_line(void **state) {
    (void)state;
    check(
        "{'attachments':[{'blocks':[{'type':'rich_text','elements':[{'type':'rich_text_list','elements':["
        "{'type':'rich_text_section','elements':[{'type':'text','text':'See <this> ','style':{'bold':true}},"
        "{'type':'link','url':'http://a','text':'A'},{'type':'emoji','name':'tada'},{'type':'broadcast'}]},"
        "{'type':'rich_text_section','elements':[{'type':'text','text':'next'}]}]}]}]}]}",
        "See <this> A (http://a):tada:@all\nnext");
}

static void a_block_that_repeats_the_text_is_dropped(void **state) {
    (void)state;
    check("{'text':'Down','blocks':[{'text':{'text':'Down'}},{'text':{'text':'Dawn'}},{'text':{'text':'Dawn'}"
          "}]}",
          "Down\nDawn\nDawn");
}

static void an_attachment_gives_its_parts_or_else_its_fallback(void **state) {
    (void)state;
    check("{'attachments':[{'footer':'End','fields':[{'title':'Load','value':7.5},{'value':'<http://"
          "v>'},{'title':'T'}],"
          "'text':'Body\\n','title':'Title','title_link':'http://"
          "t','pretext':'Before','fallback':'Unused','image_url':'http://i'}]}",
          "Before\nTitle (http://t)\nBody\nLoad: 7.5\nhttp://v\nT\nhttp://i\nEnd");
    check("{'text':'Two','attachments':[{'fallback':'First','title_link':'http://"
          "t'},{'pretext':'Same','fallback':'Same'}]}",
          "Two\nFirst\nSame");
}

static void a_form_has_the_json_in_its_field_payload(void **state) {
    (void)state;
    check("payload=%7B%0A%22text%22%3A%22a+%2B+%C3%A9%22%7D", "a + é");
    check("token=x&payload=%7B%22text%22%3A%22a%22%7D&more=1", "a");
    check("payload={'text':'100% a+b & c'}", "100% a+b & c");
    check("payload={%22text%22:%22a+b%22}", "a b");
    check("The request had a&payload=1", "The request had a&payload=1");
    check("payload=%7B%2", NULL);
    check("payload=hello", NULL);
    check("payload=", NULL);
}

static void plain_text_stays_as_it_is(void **state) {
    (void)state;
    check("  a <http://b|c> &amp; 1+1=2 %20\r\n", "  a <http://b|c> &amp; 1+1=2 %20");
    check("[OK] done", "[OK] done");
    check("\xef\xbb\xbf{'text':'a'}", "a");
    check("caf\xe9", NULL);
}

static void the_media_type_decides_only_about_a_body_that_is_no_json_object(void **state) {
    (void)state;
    check_as(SLACK_MEDIA_TEXT, " {'text':'a'}", "a");
    check_as(SLACK_MEDIA_TEXT, "{job} failed", "{job} failed");
    check_as(SLACK_MEDIA_OTHER, "{job} failed", NULL);
    check_as(SLACK_MEDIA_JSON, "failed", NULL);
    check_as(SLACK_MEDIA_JSON, "['a']", NULL);
}

static void a_body_without_text_is_refused(void **state) {
    (void)state;
    static const char *const bodies[] = {"",
                                         " \n",
                                         "{}",
                                         "{'text':' '}",
                                         "{'text':null,'blocks':7,'attachments':[[]]}",
                                         "{'channel':'#ops','blocks':[{'type':'divider'}]}"};
    for (size_t i = 0; i < sizeof bodies / sizeof *bodies; i++) check_as(SLACK_MEDIA_TEXT, bodies[i], NULL);
}

static void json_may_be_nested_up_to_the_limit(void **state) {
    (void)state;
    for (int depth = SLACK_DEPTH_MAX; depth <= SLACK_DEPTH_MAX + 1; depth++) {
        struct buf body = {0};
        int rc = buf_append_text(&body, "{'text':'a','other':");
        for (int i = 0; i < 2 * (depth - 1); i++) rc |= buf_append_text(&body, i < depth - 1 ? "[" : "]");
        assert_int_equal(rc | buf_append(&body, "}", sizeof "}"), 0);
        check(body.data, depth <= SLACK_DEPTH_MAX ? "a" : NULL);
        buf_free(&body);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(links_mentions_and_escapes_become_text),
        cmocka_unit_test(angle_brackets_that_are_no_link_stay),
        cmocka_unit_test(each_part_of_a_block_is_a_line),
        cmocka_unit_test(rich_text_shares_a_line),
        cmocka_unit_test(a_block_that_repeats_the_text_is_dropped),
        cmocka_unit_test(an_attachment_gives_its_parts_or_else_its_fallback),
        cmocka_unit_test(a_form_has_the_json_in_its_field_payload),
        cmocka_unit_test(plain_text_stays_as_it_is),
        cmocka_unit_test(the_media_type_decides_only_about_a_body_that_is_no_json_object),
        cmocka_unit_test(a_body_without_text_is_refused),
        cmocka_unit_test(json_may_be_nested_up_to_the_limit),
    };
    return cmocka_run_group_tests_name("slack", tests, NULL, NULL);
}
