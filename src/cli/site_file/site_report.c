// Describes the steps and refusals of `herald apply`. See site_report.h.
#include "cli/site_file/site_report.h"

#include "render/plain.h"

#define CLAIM_RULE_DEPTH 2 // a list of mappings

static const char *key_or_other(const struct site_object *object, struct str field) {
    const char *key = site_key_of(object, field);
    // The secret has changed, and not its file.
    if (key != NULL && key == site_sections[object->kind].secret_file_key)
        return site_sections[object->kind].secret_key;
    return key != NULL ? key : "other";
}

static int write_json(struct buf *out, const struct site_object *object, struct parser *parser,
                      const struct value *step) {
    const struct value *was = value_member(step, "was"), *member = value_member(step, "member");
    struct value_walk walk = value_walk(was);
    struct json_writer json = json_begin(out);
    json_put_text(&json, "kind", site_sections[object->kind].kind);
    json_put_text(&json, "name", object->name);
    json_put_str(&json, "action", value_member_text(step, "action"));
    if (member != NULL) json_put_str(&json, "member", value_text(member));
    if (was != NULL) json_begin_object(&json, "was");
    for (const struct value *value; (value = value_next(&walk)) != NULL;) {
        struct buf text = {0};
        json.failed |= value_write(parser, value, &text) != 0;
        json_put_raw(&json, key_or_other(object, walk.name), buf_str(&text));
        buf_free(&text);
    }
    if (was != NULL) json_end_object(&json);
    return json_end(&json);
}

static int add_former_value(struct buf *out, struct parser *parser, const struct value *value) {
    struct buf text = {0};
    if (value_kind(value) == VALUE_NULL) return 0;
    if (value_kind(value) == VALUE_BOOL)
        return buf_append_text(out, value_is_true(value) ? " (was yes)" : " (was no)");
    if (value_kind(value) == VALUE_TEXT && value_text(value).len == 0)
        return buf_append_text(out, " (was unset)");
    int status = value_write(parser, value, &text) || plain_append_after(out, " (was ", buf_str(&text)) ||
                 buf_append_text(out, ")");
    buf_free(&text);
    return status;
}

static int write_text(struct buf *out, const struct site_object *object, struct parser *parser,
                      const struct value *step) {
    struct value_walk walk = value_walk(value_member(step, "was"));
    struct str member = value_member_text(step, "member");
    const char *separator = " ";
    int status = buf_append_text(out, site_sections[object->kind].kind) ||
                 plain_append_after(out, " ", str_of(object->name)) ||
                 plain_append_after(out, ": ", value_member_text(step, "action")) ||
                 (member.len > 0 && plain_append_after(out, " ", member));
    for (const struct value *value; status == 0 && (value = value_next(&walk)) != NULL; separator = ", ")
        status = (object->kind != SITE_SETTING &&
                  buf_printf(out, "%s%s", separator, key_or_other(object, walk.name))) ||
                 add_former_value(out, parser, value);
    return status;
}

int site_report_step(struct buf *out, const struct site_object *object, struct parser *parser,
                     const struct value *step, bool as_json) {
    return (as_json ? write_json : write_text)(out, object, parser, step) || buf_append_text(out, "\n");
}

// The refusal of one item of a list starts with that item in quotes. Returns the item's line, or 0.
// NOLINTNEXTLINE(misc-no-recursion): `levels` bounds the recursion.
static uint32_t find_quoted(const struct yaml_tree *tree, const struct tree_node *node, struct str error,
                            unsigned levels) {
    uint32_t line = 0;
    if (node->kind == TREE_TEXT)
        return str_take_prefix(&error, "\"") && str_take_prefix(&error, yaml_tree_text(tree, node).ptr) &&
                       str_starts_with(error, "\":")
                   ? node->line
                   : 0;
    for (const struct tree_node *child = yaml_tree_first(tree, node);
         levels > 0 && line == 0 && child != NULL; child = yaml_tree_next(tree, child))
        line = find_quoted(tree, child, error, levels - 1);
    return line;
}

void site_report_refusal(struct site_file *file, const struct site_object *object,
                         const struct value *response) {
    struct str error = value_member_text(response, "error");
    const char *key = site_key_of(object, value_member_text(response, "field"));
    const struct site_pair *pair = site_find_pair(&object->keys, key);
    uint32_t line =
        pair != NULL ? find_quoted(&file->tree, pair->value, error, CLAIM_RULE_DEPTH) : object->line;
    if (pair != NULL && line == 0) line = pair->line;
    // The checks of an application are those of `herald app`, and give their remedies as options.
    bool names_options = object->kind == SITE_APP && memmem(error.ptr, error.len, " --", 3) != NULL;
    site_mistake(file, line, object, key, "%.*s%s", (int)error.len, error.ptr,
                 names_options ? " (in the file, an option is a key without dashes)" : "");
}
