// Parses YAML into a tree, with libyaml. Every scalar stays text, so `007` and `no` keep their spelling.
//
//   base: &staff [a, b]         mapping ──► "base" ─ sequence ─ "groups" ─ sequence (alias)
//   groups: *staff                                      └──► "a" ─ "b" ◄───────┘
//
// An alias shares the children of its anchor, so the tree's memory is proportional to the text.
#pragma once

#include "base/buf.h"
#include "base/err.h"

#include <stdbool.h>
#include <stdint.h>

#define YAML_DEPTH_MAX   16u
#define YAML_NODES_MAX   2000000u
#define YAML_ANCHORS_MAX 256u
// With its aliases expanded, a file may be this many times as large, plus YAML_GROWTH_FREE bytes.
#define YAML_GROWTH_MAX  8u
#define YAML_GROWTH_FREE (64u * 1024)

enum tree_kind { TREE_TEXT, TREE_SEQUENCE, TREE_MAPPING };

struct tree_node {
    uint32_t line;        // 1-based
    uint32_t size;        // bytes of text plus one for each node, with aliases expanded
    uint32_t start, next; // private to yaml_tree.c
    uint8_t kind;         // enum tree_kind
    bool plain;           // The text is unquoted, so `null` and `<<` have their special meanings.
};

struct yaml_tree {
    struct buf nodes, texts;
};

// Parses UTF-8 text of less than 256 MiB into a zeroed tree. Returns the root, which is a sequence of the
// documents. On failure, returns NULL with an error that names the line and quotes nothing from the text.
// The tree must be finalized either way.
const struct tree_node *yaml_tree_read(struct yaml_tree *tree, struct str text, struct err *err);
void yaml_tree_fini(struct yaml_tree *tree); // wipes the texts

// Return a node's first child and its next sibling, or NULL. In a mapping, keys and values alternate, and
// every key is a text.
const struct tree_node *yaml_tree_first(const struct yaml_tree *tree, const struct tree_node *node);
const struct tree_node *yaml_tree_next(const struct yaml_tree *tree, const struct tree_node *node);
// Returns the text as written, which has no NUL and is terminated. It is empty for a sequence or mapping.
struct str yaml_tree_text(const struct yaml_tree *tree, const struct tree_node *node);
bool yaml_tree_is_null(const struct yaml_tree *tree, const struct tree_node *node);
bool yaml_tree_is_merge(const struct yaml_tree *tree, const struct tree_node *key);
