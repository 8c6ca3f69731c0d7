// The exceptions that Herald's dialect makes to Markdown. Only markdown.c uses this module.
//
// md4c has no hooks for other rules, so it reads a shadow of the text, with one byte for each character. The shadow
// has only the marks that the dialect permits:
//
//   text     **Note:** rm /srv/*/a `*` <b>
//   shadow   **xxxxx** xx ,xxx,,,x ,,, ,x,
#pragma once

#include "render/markdown.h"

struct shadow {
    struct span text;
    uint8_t *roles;
    char *bytes;
};

// Fills in `bytes` and `roles`, which starts as MARKDOWN_TEXT, for a text without code blocks. A mark that stays in the
// shadow gets the role that it has if it formats, and md4c then decides whether it does.
void shadow_cast(struct shadow shadow);
// Changes MARKDOWN_TEXT to MARKDOWN_LITERAL wherever any parser could see the address of a labelled link. The web UI
// hides no other names, so a difference between the two parsers cannot notify a user whose name is invisible.
void shadow_guard_addresses(struct shadow shadow);
