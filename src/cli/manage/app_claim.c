// The arguments and the output of `herald app claim`. See app_claim.h.
#include "cli/manage/app_claim.h"

#include "cli/say.h"
#include "cli/table.h"
#include "render/plain.h"
#include "wire/app_claims.h"

#include <limits.h>

enum { WORD_CLAIM = 1, WORD_VALUE }; // as in: claim add APP CLAIM VALUE

const char *claim_name(const struct args *args) {
    return args->words[WORD_CLAIM];
}

// Appends the JSON value without whitespace, because a line break would end a command on the control socket.
// Returns false if it is invalid, has more than `levels` levels, or memory runs out.
static bool append_compact(struct buf *out, struct str text, unsigned levels) {
    struct parser *parser = parser_open(text.len + APP_CLAIMS_BYTES, levels);
    struct err err;
    if (parser == NULL) return false;
    const struct value *value = value_read(parser, text, &err);
    bool appended = value != NULL && value_write(parser, value, out) == 0;
    parser_close(parser);
    return appended;
}

static bool check_value(struct str text) {
    struct buf compact = {0};
    bool valid = append_compact(&compact, text, APP_CLAIM_DEPTH_MAX);
    if (!valid && append_compact(&compact, text, UINT_MAX))
        say("the limit is %d levels of arrays and objects in a claim's value", APP_CLAIM_DEPTH_MAX);
    else if (!valid)
        say("the value is not JSON; put a string in double quotes, and protect them from the shell, as in "
            "'\"admin\"' or '[\"admin\"]'");
    buf_free(&compact);
    return valid;
}

bool claim_check_usage(const struct args *args) {
    bool has_value = args->word_count > WORD_VALUE;
    if (!app_claim_name_valid(str_of(claim_name(args)))) {
        say("a claim's name must have 1 to 128 ASCII characters, without spaces, quotes or backslashes");
        return false;
    }
    if (!subcommand_is(args->subcommand, "claim add")) return true;
    if (has_value == (args_listed(args, CLI_OPTION_claim_from) != NULL)) {
        say("give either a JSON value, such as '[\"admin\"]', or --from with login, name, email or groups");
        return false;
    }
    return !has_value || check_value(str_of(args->words[WORD_VALUE]));
}

static void put_value(struct json_writer *json, struct str text) {
    struct buf compact = {0};
    if (append_compact(&compact, text, APP_CLAIM_DEPTH_MAX))
        json_put_raw(json, "value", buf_str(&compact));
    else
        json->failed = true;
    buf_free(&compact);
}

void claim_put_rule(struct json_writer *json, const struct args *args) {
    const char *from = args_listed(args, CLI_OPTION_claim_from),
               *group = args_listed(args, CLI_OPTION_app_group);
    json_put_text(json, "name", claim_name(args));
    if (args->word_count > WORD_VALUE) put_value(json, str_of(args->words[WORD_VALUE]));
    if (from != NULL) json_put_text(json, "from", from);
    if (group != NULL) json_put_text(json, "group", group);
}

int claim_describe(struct buf *out, struct parser *parser, const struct value *rule) {
    const struct value *value = value_member(rule, "value");
    struct str group = value_member_text(rule, "group");
    struct buf text = {0};
    int status = plain_append(out, value_member_text(rule, "name"));
    if (value != NULL)
        status = status || value_write(parser, value, &text) || plain_append_after(out, "  ", buf_str(&text));
    else
        status = status || plain_append_after(out, "  from ", value_member_text(rule, "from"));
    buf_free(&text);
    return status || (group.len > 0 && plain_append_after(out, "  for ", group));
}

enum exits claim_list(const struct args *args, struct parser *parser, const struct value *rules) {
    static const struct table_column columns[] = {{"CLAIM", "name"},
                                                  {"VALUE", "value", .is_json = true},
                                                  {"FROM", "from"},
                                                  {"FOR GROUP", "group"},
                                                  {0}};
    if (args->json || output_is_for_person(args)) return table_each(args, parser, rules, NULL, columns);
    struct value_walk walk = value_walk(rules);
    struct buf line = {0};
    enum exits outcome = EXIT_DONE;
    for (const struct value *rule; outcome == EXIT_DONE && (rule = value_next(&walk)) != NULL;)
        outcome = output_line(&line, claim_describe(&line, parser, rule));
    return outcome;
}
