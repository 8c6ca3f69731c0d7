// Reads the mappings, lists and texts of a site file. See site_file.h.
#include "cli/site_file/site_file.h"

#include "wire/app_claims.h"

#include <stdlib.h>

#define MERGE_DEPTH_MAX 8 // Aliases can nest merge keys far deeper than the text does.

const struct tree_node *site_next_item(const struct site_file *file, const struct tree_node *list,
                                       const struct tree_node *previous) {
    if (list->kind != TREE_SEQUENCE) return previous == NULL ? list : NULL;
    return previous == NULL ? yaml_tree_first(&file->tree, list) : yaml_tree_next(&file->tree, previous);
}

const struct site_pair *site_find_pair(const struct site_mapping *mapping, const char *key) {
    for (size_t i = 0; key != NULL && i < mapping->count; i++)
        if (strcmp(mapping->pairs[i].key, key) == 0) return &mapping->pairs[i];
    return NULL;
}

// An empty variable in a template must not clear a field or empty a group.
const char *site_read_text(struct site_file *file, const struct site_object *object, const char *key,
                           const struct tree_node *node) {
    if (node->kind != TREE_TEXT)
        site_mistake(file, node->line, object, key,
                     "expected one value; put quotes around a text that has a colon or brackets");
    else if (yaml_tree_is_null(&file->tree, node))
        site_mistake(file, node->line, object, key,
                     "the value is missing; leave out the key, or write [] for an empty list or \"\" for an "
                     "empty text");
    else
        return yaml_tree_text(&file->tree, node).ptr;
    return NULL;
}

// --- mappings ----------------------------------------------------------------------------------------------

struct collector {
    struct site_file *file;
    const struct site_object *object;
    struct site_mapping *mapping;
};

// A key from before `first_own` belongs to a mapping that takes precedence.
static bool add_pair(const struct collector *into, struct site_pair pair, size_t first_own) {
    struct site_mapping *mapping = into->mapping;
    const struct site_pair *earlier = site_find_pair(mapping, pair.key);
    if (earlier != NULL && (size_t)(earlier - mapping->pairs) >= first_own)
        site_mistake(into->file, pair.line, into->object, NULL,
                     "duplicate key, which is also on line %u; keep only one", earlier->line);
    if (earlier != NULL) return true;
    if (mapping->count == SITE_ENTRIES_MAX)
        return site_mistake(into->file, pair.line, NULL, NULL, SITE_TOO_MANY);
    struct site_pair *pairs = realloc(mapping->pairs, (mapping->count + 1) * sizeof pair);
    if (pairs == NULL) return site_mistake(into->file, pair.line, NULL, NULL, "out of memory");
    mapping->pairs = pairs;
    pairs[mapping->count++] = pair;
    return true;
}

// NOLINTNEXTLINE(misc-no-recursion): MERGE_DEPTH_MAX bounds the recursion.
static bool collect(const struct collector *into, const struct tree_node *node, unsigned depth) {
    const struct yaml_tree *tree = &into->file->tree;
    const struct tree_node *merged = NULL, *value;
    size_t first_own = into->mapping->count;
    if (node->kind != TREE_MAPPING)
        return site_mistake(into->file, node->line, into->object, NULL,
                            "expected lines of the form KEY: VALUE, without dashes; check the indentation "
                            "and the space after each colon");
    if (depth > MERGE_DEPTH_MAX)
        return site_mistake(into->file, node->line, into->object, NULL,
                            "the limit is %d levels of merge keys; write the keys out", MERGE_DEPTH_MAX);
    for (const struct tree_node *key = yaml_tree_first(tree, node); key != NULL;
         key = yaml_tree_next(tree, value)) {
        value = yaml_tree_next(tree, key);
        if (!yaml_tree_is_merge(tree, key)) {
            if (!add_pair(into, (struct site_pair){yaml_tree_text(tree, key).ptr, key->line, value},
                          first_own))
                return false;
        } else if (merged == NULL) {
            merged = value;
        } else {
            return site_mistake(into->file, key->line, into->object, NULL,
                                "duplicate key; to merge several mappings, write <<: [*a, *b]");
        }
    }
    for (value = NULL; merged != NULL && (value = site_next_item(into->file, merged, value)) != NULL;)
        if (!collect(into, value, depth + 1)) return false;
    return true;
}

bool site_read_mapping(struct site_file *file, const struct tree_node *node, const struct site_object *object,
                       struct site_mapping *mapping) {
    return yaml_tree_is_null(&file->tree, node) ||
           collect(&(struct collector){file, object, mapping}, node, 0);
}

// --- the values of claims ----------------------------------------------------------------------------------

struct converter {
    struct site_file *file;
    const struct site_object *object;
    struct parser *parser;
    struct buf *out;
    int status; // nonzero if out of memory
};

// YAML 1.1 has these booleans, in three capitalizations. Many applications would take the text "no" as true.
static bool is_boolean_word(struct str text) {
    static const char *const words[] = {"y", "n", "yes", "no", "on", "off", "true", "false"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (str_equal_caseless(text, str_of(words[i]))) return true;
    return false;
}

static void convert_text(struct converter *converter, const struct tree_node *node) {
    struct str text = yaml_tree_text(&converter->file->tree, node);
    struct err err;
    const struct value *value = node->plain ? value_read(converter->parser, text, &err) : NULL;
    if (value != NULL)
        converter->status |= value_write(converter->parser, value, converter->out);
    else if (node->plain && is_boolean_word(text))
        site_mistake(
            converter->file, node->line, converter->object, "claims",
            "the value %s is ambiguous; write true or false for a boolean, or put quotes around a text",
            text.ptr);
    else if (site_read_text(converter->file, converter->object, "claims", node) != NULL)
        converter->status |= value_write_text(converter->out, text);
}

// NOLINTNEXTLINE(misc-no-recursion): `levels` bounds the recursion.
static void convert(struct converter *converter, const struct tree_node *node, unsigned levels) {
    struct buf *out = converter->out;
    struct site_mapping mapping = {0};
    const char *separator = "";
    if (node->kind == TREE_TEXT) {
        convert_text(converter, node);
    } else if (levels == 0) {
        site_mistake(converter->file, node->line, converter->object, "claims",
                     "the limit is %d levels of lists and mappings in a value", APP_CLAIM_DEPTH_MAX);
    } else if (node->kind == TREE_SEQUENCE) {
        converter->status |= buf_append_text(out, "[");
        for (const struct tree_node *item = NULL;
             (item = site_next_item(converter->file, node, item)) != NULL; separator = ",") {
            converter->status |= buf_append_text(out, separator);
            convert(converter, item, levels - 1);
        }
        converter->status |= buf_append_text(out, "]");
    } else if (site_read_mapping(converter->file, node, converter->object, &mapping)) {
        converter->status |= buf_append_text(out, "{");
        for (size_t i = 0; i < mapping.count; i++, separator = ",") {
            converter->status |= buf_append_text(out, separator) ||
                                 value_write_text(out, str_of(mapping.pairs[i].key)) ||
                                 buf_append_text(out, ":");
            convert(converter, mapping.pairs[i].value, levels - 1);
        }
        converter->status |= buf_append_text(out, "}");
    }
    free(mapping.pairs);
}

bool site_write_json(struct site_file *file, const struct site_object *object, const struct tree_node *node,
                     struct buf *out) {
    struct converter converter = {file, object, parser_open(SITE_FILE_MAX, 1), out, 0};
    unsigned mistakes = file->mistakes;
    if (converter.parser != NULL) convert(&converter, node, APP_CLAIM_DEPTH_MAX);
    if (converter.parser == NULL || converter.status != 0)
        site_mistake(file, node->line, NULL, NULL, "out of memory");
    parser_close(converter.parser);
    return file->mistakes == mistakes;
}
