// Cards, the labels of links, and the differences between a webhook, mmetl and Mattermost.
// tests/unit/http/slack.c covers the blocks and the mentions.
#include "render/slack_message.h"
#include "render/emoji_codes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

static void assert_text(struct str text, const char *expected) {
    if (!str_equal_text(text, expected))
        fail_msg("\"%.*s\" is not \"%s\"", (int)text.len, text.len > 0 ? text.ptr : "", expected);
}

static void check(enum slack_source source, const char *markup, const char *expected) {
    struct slack_message message = {0};
    assert_int_equal(slack_message_convert(source, str_of(markup), NULL, NULL, &message), 0);
    assert_text(buf_str(&message.text), expected);
    assert_int_equal(message.cards.len, 0);
    slack_message_fini(&message);
}

static void swap(struct buf *text, char from, char to) {
    for (size_t i = 0; i < text->len; i++)
        if (text->data[i] == from) text->data[i] = to;
}

// To keep the cases readable, ' stands for " in `attachments` and in the cards of the result.
static struct slack_message convert(enum slack_source source, const char *markup, const char *attachments) {
    struct slack_message message = {0};
    struct buf json = {0};
    assert_int_equal(buf_printf(&json, "{'attachments':[%s]}", attachments), 0);
    swap(&json, '\'', '"');
    struct parser *parser = parser_open(json.len + 1, 8);
    const struct value *parts = value_read(parser, buf_str(&json), NULL);
    assert_non_null(parts);
    assert_int_equal(slack_message_convert(source, str_of(markup), parser, parts, &message), 0);
    swap(&message.cards, '"', '\'');
    parser_close(parser);
    buf_free(&json);
    return message;
}

static void check_cards(const char *markup, const char *attachments, const char *text, const char *cards) {
    for (enum slack_source source = SLACK_WEBHOOK; source <= SLACK_MATTERMOST; source++) {
        struct slack_message message = convert(source, markup, attachments);
        assert_text(buf_str(&message.text), text);
        assert_text(buf_str(&message.cards), cards);
        slack_message_fini(&message);
    }
}

static void a_card_names_the_lines_at_which_its_parts_start(void **state) {
    (void)state;
    check_cards(
        "\nOne\n\nTwo\n",
        "{'pretext':'Before','title':'Disk\\r\\nfull','title_link':'http://t','text':'a\\nb','footer':'End',"
        "'fields':[{'title':'Load:','value':'1\\n2'},{},{'title':'Up','value':false}]},{'text':'N\\u0000ext'"
        "}",
        "\nOne\n\nTwo\nBefore\n[Disk full](http://t)\na\nb\nLoad: 1\n2\nUp: false\nEnd\nNext",
        "[{'title':5,'text':6,'fields':[8,10],'labels':[1,1],'footer':11,'end':12},"
        "{'title':12,'text':12,'fields':[],'footer':13,'end':13}]");
    check_cards("", "{'fallback':'Only','fields':[{'title':' ','value':null}]}", "Only",
                "[{'title':0,'text':0,'fields':[],'footer':1,'end':1}]");
}

static void an_attachment_without_text_is_no_card(void **state) {
    (void)state;
    check_cards("Same", "{'color':'good'},7,{'pretext':'Before'},{'text':'Same'}", "Same\nBefore", "");
    check_cards("", "{},{'title':'a'},{}", "a", "[{'title':0,'text':1,'fields':[],'footer':1,'end':1}]");
}

static void a_color_is_six_hexadecimal_digits_or_absent(void **state) {
    (void)state;
    static const char *const colors[][2] = {{"good", "#2eb886"},
                                            {"warning", "#daa038"},
                                            {"danger", "#d00000"},
                                            {"#A1b2c3", "#A1b2c3"},
                                            {"a1b2c3", "#a1b2c3"},
                                            {"#3a5", "#33aa55"},
                                            {"red"},
                                            {"#12345"},
                                            {"#1234567"},
                                            {"12345\\u0000"},
                                            {""}};
    for (size_t i = 0; i < sizeof colors / sizeof *colors; i++) {
        char attachment[64], start[64] = "[{'title'";
        (void)snprintf(attachment, sizeof attachment, "{'text':'a','color':'%s'}", colors[i][0]);
        if (colors[i][1] != NULL) (void)snprintf(start, sizeof start, "[{'color':'%s',", colors[i][1]);
        struct slack_message message = convert(SLACK_WEBHOOK, "", attachment);
        if (!str_starts_with(buf_str(&message.cards), start)) fail_msg("%s", colors[i][0]);
        slack_message_fini(&message);
    }
}

static void check_limit(size_t cards, size_t fields, bool has_cards) {
    struct buf json = {0};
    int rc = buf_append_text(&json, "{'text':'a','fields':[{}");
    for (size_t i = 0; i < fields; i++) rc |= buf_append_text(&json, ",{'value':1}");
    rc |= buf_append_text(&json, "]}");
    for (size_t i = 1; i < cards; i++) rc |= buf_append_text(&json, ",{'text':'a'}");
    assert_int_equal(rc | buf_append(&json, "", 1), 0);
    struct slack_message message = convert(SLACK_WEBHOOK, "", json.data);
    assert_int_equal(message.text.len, 2 * (cards + fields) - 1);
    assert_int_equal(message.cards.len > 0, has_cards);
    slack_message_fini(&message);
    buf_free(&json);
}

static void too_many_cards_or_fields_remain_text(void **state) {
    (void)state;
    check_limit(SLACK_CARDS_MAX, SLACK_FIELDS_MAX, true);
    check_limit(SLACK_CARDS_MAX + 1, 0, false);
    check_limit(1, SLACK_FIELDS_MAX + 1, false);
}

static void a_label_cannot_end_its_link_or_start_another(void **state) {
    (void)state;
    check(SLACK_WEBHOOK, "<http://a|[1] Fix `b[` in C:\\c>", "[[1] Fix `b[` in C:\\c](http://a)");
    check(SLACK_WEBHOOK,
          "<http://a|b]>\n<http://a|[b>\n<http://a|b\\>\n<http://a|b`>\n<http://a|[b](http://c)>",
          "b] (http://a)\n[b (http://a)\nb\\ (http://a)\nb` (http://a)\n[b](http://c) (http://a)");
    check(SLACK_WEBHOOK, "<ftp://a|b>c", "b (ftp://a) c");
    check(SLACK_WEBHOOK, "Failed!<http://a|b> \\<http://a|b> www.a<http://a|b>c",
          "Failed! [b](http://a) \\ [b](http://a) www.a [b](http://a)c");
    check(SLACK_WEBHOOK, "<http://a/é。`\\\n|b>", "[b](http://a/é%E3%80%82%60%5C%0A)");
}

static void a_link_without_a_label_keeps_its_final_punctuation(void **state) {
    (void)state;
    check(SLACK_WEBHOOK, "<http://a/(D.C.>. <http://a/?q=b?|http://a/?q=b?> <http://a/b_>, `<http://a/!>`",
          "[http://a/%28D.C.](http://a/%28D.C.). [http://a/?q=b?](http://a/?q=b?) http://a/b_, `http://a/!`");
    check_cards("", "{'image_url':'http://a/b’'}", "[http://a/b’](http://a/b’)",
                "[{'title':0,'text':0,'fields':[],'footer':0,'end':1}]");
    check(SLACK_WEBHOOK, "<ftp://a/b.> <http://a/?b[]=c> <http://a/]b>",
          "ftp://a/b. http://a/?b[]=c http://a/%5Db");
}

static void a_phone_number_loses_the_link_that_slack_has_added(void **state) {
    (void)state;
    check(SLACK_WEBHOOK, "<tel:5550100|(555) 0100> <tel:+15550100|Call> <tel:1>",
          "(555) 0100 Call (tel:+15550100) tel:1");
    check(SLACK_MMETL, "[+1 555](tel:+1555) `id = [5550100](tel:5550100)`", "+1 555 `id = 5550100`");
}

static void code_of_slack_gets_back_what_was_typed(void **state) {
    (void)state;
    check(SLACK_WEBHOOK, "`f(<http://a/(b)&amp;c>+<http://d.org|d.org>) &lt; :x:` ```\n<http://e|f>\n```",
          "`f(http://a/(b)&c+d.org) < :x:` ```\nf (http://e)\n```");
    check(SLACK_MMETL,
          "```x &lt;- [d.org](http://d.org)[1](2) [a@b.c](mailto:a@b.c) [e](http://f)``` &amp;lt;",
          "```x <- d.org[1](2) a@b.c [e](http://f)``` &lt;");
}

static void a_quote_gets_the_space_that_the_chat_needs(void **state) {
    (void)state;
    for (enum slack_source source = SLACK_WEBHOOK; source <= SLACK_MATTERMOST; source++) {
        check(source, ">One\n&gt;*two*\n>три\n> four", "> One\n> *two*\n> три\n> four");
        const char *others = ">= 2\n>5 kg\n>>> a\n>_<\na >b\n```\n>c\n```\n>";
        check(source, others, others);
    }
}

static void mmetl_keeps_links_and_loses_unresolved_references(void **state) {
    (void)state;
    check(SLACK_MMETL, "[d.org](http://d.org) [a &amp; b](http://c/?d&amp;e) [typed](<http://f/?g&amp;h>).",
          "[d.org](http://d.org) [a & b](http://c/?d&e) [typed](http://f/?g&h).");
    check(SLACK_MMETL,
          "[http://a](http://a) [b](http://c/(d)&amp;e) [f](http://g 'h') `[http://i](http://i)`",
          "http://a [b](http://c/(d)&e) [f](http://g 'h') `http://i`");
    check(SLACK_MMETL,
          "[ida](@U1) [ops](#C1) [@dba](!subteam^S1) [today](!date^1^{date}) <@U2> [top](#top) [a](@U1",
          "@ida #ops @dba today @U2 [top](#top) [a](@U1");
    check(SLACK_MMETL, "[ida](@W1) [staff](#G1) <!group> [group](!group) [a](#General) [b](@Uwe)",
          "@ida #staff @all @all [a](#General) [b](@Uwe)");
}

static void mattermost_converts_only_outside_code(void **state) {
    (void)state;
    check(SLACK_MATTERMOST, ":tada: done (:+1:), :-1::dog::nothing::tada:", "🎉 done (👍), 👎🐶:nothing:🎉");
    check(SLACK_MATTERMOST, "[:tada: a](http://b) f()[:-1:]", "[🎉 a](http://b) f()[:-1:]");
    check(SLACK_MATTERMOST, "~~:tada:~~ a lone ` and :tada:\n`", "~~🎉~~ a lone ` and 🎉\n`");
    check(SLACK_MATTERMOST, "`a` :tada: ```\nb\n``` &lt; <http://a|b>", "`a` 🎉 ```\nb\n``` < [b](http://a)");
    static const char *const texts[] = {"`:tada: &lt; <http://a|b>`",
                                        "``a ` :tada:``",
                                        "```\n:tada:\n```",
                                        "~~~\n&lt;\n~~~",
                                        "```\nnever closed :tada:",
                                        "https://example.org/?a-:tada:~:tada:",
                                        "<!here> <@ann> <#a> [a](@U1)",
                                        "12:100:45",
                                        "fe80::a:",
                                        "list[:-1:]",
                                        ":tada:x",
                                        ":tada",
                                        "::",
                                        ""};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) check(SLACK_MATTERMOST, texts[i], texts[i]);
}

static void emoji_have_the_names_of_slack_and_mattermost(void **state) {
    (void)state;
    check(SLACK_WEBHOOK, ":egg: :flag-br: :first_place_medal: :the_horns: :runner: :male-technologist:",
          "🥚 🇧🇷 🥇 🤘 🏃 👨‍💻");
    check(SLACK_MMETL,
          ":pray::skin-tone-2::+1::skin-tone-6: :egg::skin-tone-3: :ours::skin-tone-2: :v::skin-tone-7:",
          "🙏🏻👍🏿 🥚 :ours::skin-tone-2: ✌️:skin-tone-7:");
    check(SLACK_MATTERMOST, ":+1_medium_light_skin_tone: :handshake_light_skin_tone_dark_skin_tone:",
          "👍🏼 🫱🏻‍🫲🏿");
    check(SLACK_MATTERMOST, ":people_holding_hands_dark_skin_tone_dark_skin_tone:", "🧑🏿\u200d🤝\u200d🧑🏿");
    check(SLACK_MMETL, ":simple_smile:", "🙂");
    assert_null(emoji_of_code(STR("tada\0a")));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_card_names_the_lines_at_which_its_parts_start),
        cmocka_unit_test(an_attachment_without_text_is_no_card),
        cmocka_unit_test(a_color_is_six_hexadecimal_digits_or_absent),
        cmocka_unit_test(too_many_cards_or_fields_remain_text),
        cmocka_unit_test(a_label_cannot_end_its_link_or_start_another),
        cmocka_unit_test(a_link_without_a_label_keeps_its_final_punctuation),
        cmocka_unit_test(a_phone_number_loses_the_link_that_slack_has_added),
        cmocka_unit_test(code_of_slack_gets_back_what_was_typed),
        cmocka_unit_test(a_quote_gets_the_space_that_the_chat_needs),
        cmocka_unit_test(mmetl_keeps_links_and_loses_unresolved_references),
        cmocka_unit_test(mattermost_converts_only_outside_code),
        cmocka_unit_test(emoji_have_the_names_of_slack_and_mattermost),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
