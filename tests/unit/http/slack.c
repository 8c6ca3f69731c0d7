// The bodies that senders of Slack messages use become readable text, and mistakes are refused.
#include "http/webhooks/slack.h"
#include "render/mention.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

// To keep the cases readable, ' stands for " in `body`. A NULL `expected` means that the body is refused.
static void check_as(enum slack_media media, const char *body, const char *expected) {
    struct buf input = {0};
    struct slack_message message = {0};
    struct err err = {0};
    for (const char *at = body; *at != '\0'; at++)
        assert_int_equal(buf_append(&input, *at == '\'' ? "\"" : at, 1), 0);
    int rc = slack_read_body(buf_str(&input), media, &message, &err);
    const struct buf text = message.text;
    if (expected == NULL ? rc == 0 || err.code != ERR_INVALID
                         : rc != 0 || !str_equal_text(buf_str(&text), expected))
        fail_msg("%s gives \"%.*s\" and the error \"%s\"", body, (int)text.len, text.len > 0 ? text.data : "",
                 err.text);
    buf_free(&input);
    slack_message_fini(&message);
}

static void check(const char *body, const char *expected) {
    check_as(SLACK_MEDIA_OTHER, body, expected);
}

static void links_mentions_and_escapes_become_text(void **state) {
    (void)state;
    check("{'text':'<https://a.example/?x=1&amp;y=2|A &lt; B> and <http://b.example>'}",
          "[A < B](https://a.example/?x=1&y=2) and http://b.example");
    check("{'text':'<http://a|http://a> <http://a|> <mailto:ida@example.org|Ida>'}",
          "http://a http://a [Ida](mailto:ida@example.org)");
    check("{'text':'<!channel> <!here|here> <@ida> <@U1|bob> <#C1|ops> <!date^1^{date}|today>'}",
          "@all @all @ida @bob #ops today");
    check("{'text':'https://ci/7,<@ida> (www.ci/7)<!channel> (<@bo>)'}",
          "https://ci/7, @ida (www.ci/7) @all (@bo)");
    check("{'text':'&amp;lt; &quot; &'}", "&lt; &quot; &");
}

static void angle_brackets_that_are_no_link_stay(void **state) {
    (void)state;
    check("{'text':'List<String> <std::vector> <> <|x> <@> <!x> a<b <http://a|c> d>e <'}",
          "List<String> <std::vector> <> <|x> <@> <!x> a<b [c](http://a) d>e <");
}

static void each_part_of_a_block_is_a_line(void **state) {
    (void)state;
    check("{'blocks':[{'type':'header','text':{'type':'plain_text','text':'Deployed'}},{'type':'divider'},"
          "{'type':'section','text':{'text':'v2'},'fields':[{'text':'a'},{'text':'b'}],"
          "'accessory':{'type':'button','text':{'text':'Open'},'url':'http://o'}},"
          "{'type':'context','elements':[{'type':'mrkdwn','text':'by Ida'}]},"
          "{'type':'actions','elements':[{'type':'button','text':{'text':'Works only in Slack'}}]},"
          "{'type':'image','alt_text':'Graph','image_url':'http://g'},{'type':'future'},7]}",
          "Deployed\nv2\na\nb\n[Open](http://o)\nby Ida\n[Graph](http://g)");
}

static void rich_text_shares_a_line(void **state) {
    (void)state;
    check(
        "{'attachments':[{'blocks':[{'type':'rich_text','elements':[{'type':'rich_text_list','elements':["
        "{'type':'rich_text_section','elements':[{'type':'text','text':'See <this> ','style':{'bold':true}},"
        "{'type':'link','url':'http://a','text':'A'},{'type':'emoji','name':'tada'},{'type':'broadcast'}]},"
        "{'type':'rich_text_section','elements':[{'type':'text','text':'next'}]}]}]}]}]}",
        "See <this> [A](http://a)🎉@all\nnext");
}

static void a_block_that_repeats_the_text_is_dropped(void **state) {
    (void)state;
    check("{'text':'Fallback','blocks':[{'text':{'text':'Block'}}]}", "Fallback\nBlock");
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
          "Before\n[Title](http://t)\nBody\nLoad: 7.5\nhttp://v\nT\nhttp://i\nEnd");
    check("{'text':'Two','attachments':[{'fallback':'First','title_link':'http://"
          "t'},{'pretext':'Same','fallback':'Same'}]}",
          "Two\nFirst\nSame");
}

static void a_mention_is_separated_from_its_neighbours(void **state) {
    (void)state;
    check("{'text':'<!here|here><!subteam^ops><!subteam^S1|@dba><@ida><@bob>'}", "@all @ops @dba @ida @bob");
    check("{'text':'cc<@ida>now é<@ida>é <@ida>.Next <@ida>/<@bob> <@ida>@bob'}",
          "cc @ida now é @ida é @ida. Next @ida/ @bob @ida @bob");
    check("{'text':'(<@ida>,<@bob>) *<@ida>* _<@ida>_ <@ida>:look <@ida>.'}",
          "(@ida,@bob) *@ida* _@ida_ @ida:look @ida.");
}

static void a_link_is_separated_from_its_neighbours(void **state) {
    (void)state;
    check("{'text':'[<http://a/r|r>:<http://a/m|m>] [<http://a/r|r>:old]'}",
          "[[r](http://a/r):[m](http://a/m)] [[r](http://a/r):old]");
    check("{'text':'see<http://a/><http://b/>|<http://c/|c><@ida>'}",
          "see http://a/ http://b/ |[c](http://c/)@ida");
    check("{'text':'<http://a/>* ~<http://b/>~ <http://c/>&amp;'}", "http://a/ * ~http://b/ ~ http://c/ &");
    check("{'text':'*<http://a|a>*, ~~<http://b>~~ `<http://c>` <http://d>。<http://e>.'}",
          "*[a](http://a)*, ~~http://b~~ `http://c` http://d。http://e.");
}

static void characters_that_would_end_a_link_are_encoded(void **state) {
    (void)state;
    check("{'text':'<http://a/?f=\\'b c\\'&amp;g=(d&gt;1)|A> <http://a is down>'}",
          "[A](http://a/?f=%22b%20c%22&g=%28d%3E1%29) <http://a is down>");
}

static void common_emoji_are_converted_outside_of_code_and_words(void **state) {
    (void)state;
    check("{'text':':white_check_mark::+1: *:x:Down* <http://a/-:x:|:fire:> :our_logo: :x'}",
          "✅👍 *❌Down* [🔥](http://a/-:x:) :our_logo: :x");
    check("{'text':'root:x:0 a::lock::b http://a/:key: `:x:` ```\\n:x:\\n``` :x:'}",
          "root:x:0 a::lock::b http://a/:key: `:x:` ```\n:x:\n``` ❌");
    check("{'text':':ship: :large_green_circle::octagonal_sign: :man-shrugging: list[:1:2]'}",
          "🚢 🟢🛑 🤷‍♂️ list[:1:2]");
    check("{'text':'https://a/?q={:id:}&r=b-:up: :up: www.a.org/,:v:\\n:x:'}",
          "https://a/?q={:id:}&r=b-:up: 🆙 www.a.org/,:v:\n❌");
    check(":x: plain", ":x: plain");
}

static void strings_may_have_raw_control_characters(void **state) {
    (void)state;
    check("{\n\t'text': 'a\r\n\tb \x1b[0m'\n}", "a\r\n\tb \x1b[0m");
    check("{'text':'\\'a\nb\\\\',\n'x':1}", "\"a\nb\\");
    check("{'text':'make \\\nall'}", "make \\\nall");
    check("payload={'text':'a+\nb'}", "a+\nb");
    check("payload=%7B%22text%22:%22a%0Ab%22%7D", "a\nb");
    check("{'text':'a\n}", NULL);
    check("{\x01'text':'a'}", NULL);
}

static void an_attachment_keeps_its_author_its_link_buttons_and_any_value(void **state) {
    (void)state;
    check("{'attachments':[{'author_name':'Ida','author_link':'http://i','fallback':'Failed','actions':["
          "{'type':'button','text':'Log','url':'http://l'},{'type':'button','text':'Ack'},"
          "{'type':'select','text':'Assign'}]}]}",
          "Failed\n[Log](http://l)\n[Ida](http://i)");
    check("{'attachments':[{'fields':[{'title':'A','value':false},{'title':'B','value':[1,'x']},"
          "{'title':'C','value':null},{'title':'D','value':0}]}]}",
          "A: false\nB: [1,\"x\"]\nC\nD: 0");
}

static void each_row_of_a_table_is_a_line(void **state) {
    (void)state;
    check("{'blocks':[{'type':'data_table','caption':'Disks','rows':["
          "[{'type':'raw_text','text':'Host'},{'type':'raw_text','text':'Use'}],"
          "[{'type':'rich_text','elements':[{'elements':[{'type':'link','url':'http://d'}]},"
          "{'elements':[{'text':'d'},{'text':'b'}]}]},{'type':'raw_number','value':97}]]},"
          "{'type':'table','rows':[[{'text':'a'},null,{'text':'c'}],[],7]}]}",
          "Disks\nHost | Use\nhttp://d db | 97\na |  | c");
}

static void titles_of_blocks_and_references_in_rich_text_are_kept(void **state) {
    (void)state;
    check("{'blocks':[{'type':'video','title':{'text':'Demo'},'title_url':'http://v',"
          "'description':{'text':'Short'}},{'type':'rich_text_section','elements':["
          "{'type':'user','user_id':'ida'},{'type':'usergroup','usergroup_id':'ops'},"
          "{'type':'date','fallback':'today'},{'text':' in '},{'type':'channel','channel_id':'C1'},"
          "{'type':'emoji','name':'our_logo'}]}]}",
          "[Demo](http://v)\nShort\n@ida @ops today in #C1:our_logo:");
}

#define SILENT "@\u200c"

static void the_word_all_in_quoted_text_notifies_nobody(void **state) {
    (void)state;
    check("{'attachments':[{'title':'@ALL!','text':'＠ａｌｌ <@all> &lt;!here&gt; @ida @all/core'}]}",
          SILENT "ALL!\n＠\u200cａｌｌ " SILENT "all <!here> @ida @all/core");
    check("{'attachments':[{'text':'@here, @Channel _@everyone_ @c㏊nnel @channels'}]}",
          SILENT "here, " SILENT "Channel _" SILENT "everyone_ " SILENT "c㏊nnel @channels");
    check("{'attachments':[{'text':'@all.@all'}]}", SILENT "all." SILENT "all");
    check("{'text':'Opened <http://a|#1 @all>'}", "Opened [#1 " SILENT "all](http://a)");
    check("{'attachments':[{'text':'C:\\\\@all @a<!x|ll>'}]}", "C:\\" SILENT "all " SILENT "all");
    check("{'attachments':[{'text':'`R = @all` http://a/@all'}]}", "`R = @all` http://a/@all");
    check("{'attachments':[{'text':'**Hi** @all `R = @all` http://a/@all\n```\nR = @all\n``` @all_staff'}]}",
          "**Hi** " SILENT "all `R = @all` http://a/@all\n```\nR = @all\n``` @all_staff");
    check("{'attachments':[{'text':'**http://a/b**@all _@all_.x\nhttp://a/b_c/@all'}]}",
          "**http://a/b**@all _" SILENT "all_.x\nhttp://a/b_c/@all");
}

static void an_address_that_ends_in_all_is_kept(void **state) {
    (void)state;
    check("{'attachments':[{'title':'A','title_link':'http://a/@all','text':'<http://b/@here> "
          "<http://c/@all|C>'}]}",
          "[A](http://a/@all)\nhttp://b/@here [C](http://c/@all)");
}

static void the_sender_can_still_notify_everyone(void **state) {
    (void)state;
    check("{'attachments':[{'pretext':'<!everyone>'}]}", "@all");
    check("{'text':'<http://a|a>@all'}", "[a](http://a)@all");
    check("{'blocks':[{'text':{'text':'@all'}}]}", "@all");
    check("@all", "@all");
    check("@everyone", "@everyone");
}

static void many_other_names_do_not_hide_a_quoted_all(void **state) {
    struct buf body = {0};
    struct slack_message message = {0};
    (void)state;
    int rc = buf_append_text(&body, "{\"attachments\":[{\"text\":\"");
    for (int i = 0; i < MENTION_NAMES_MAX; i++) rc |= buf_append_text(&body, "@o'neil ");
    assert_int_equal(rc | buf_append_text(&body, "@all\"}]}"), 0);
    assert_int_equal(slack_read_body(buf_str(&body), SLACK_MEDIA_JSON, &message, NULL), 0);
    assert_non_null(memmem(message.text.data, message.text.len, SILENT "all", strlen(SILENT "all")));
    buf_free(&body);
    slack_message_fini(&message);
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
        cmocka_unit_test(a_mention_is_separated_from_its_neighbours),
        cmocka_unit_test(a_link_is_separated_from_its_neighbours),
        cmocka_unit_test(characters_that_would_end_a_link_are_encoded),
        cmocka_unit_test(common_emoji_are_converted_outside_of_code_and_words),
        cmocka_unit_test(strings_may_have_raw_control_characters),
        cmocka_unit_test(an_attachment_keeps_its_author_its_link_buttons_and_any_value),
        cmocka_unit_test(each_row_of_a_table_is_a_line),
        cmocka_unit_test(titles_of_blocks_and_references_in_rich_text_are_kept),
        cmocka_unit_test(the_word_all_in_quoted_text_notifies_nobody),
        cmocka_unit_test(an_address_that_ends_in_all_is_kept),
        cmocka_unit_test(the_sender_can_still_notify_everyone),
        cmocka_unit_test(many_other_names_do_not_hide_a_quoted_all),
        cmocka_unit_test(a_form_has_the_json_in_its_field_payload),
        cmocka_unit_test(plain_text_stays_as_it_is),
        cmocka_unit_test(the_media_type_decides_only_about_a_body_that_is_no_json_object),
        cmocka_unit_test(a_body_without_text_is_refused),
        cmocka_unit_test(json_may_be_nested_up_to_the_limit),
    };
    return cmocka_run_group_tests_name("slack", tests, NULL, NULL);
}
