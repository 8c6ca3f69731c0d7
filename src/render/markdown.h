// Parses a message's Markdown, and gives each character a role. Mentions and excerpts are built on the roles.
//
//   **Hi** [@ann](https://a.example) `x`
//   mmttmmtlttttaaaaaaaaaaaaaaaaaaaatkck     m: MARK, t: TEXT, l: LABEL, a: ADDRESS, k: BACKTICK, c: CODE
//
// src/web/chat/chat_markdown.js defines the dialect. The markers of headings, lists, tasks and quotes, rules, and the
// tildes of deleted text count as text here, because a line of plain text needs them.
#pragma once

#include "base/text.h"
#include "render/span.h"

#define MARKDOWN_TEXT_MAX 20000 // UTF-16 code units. The web UI does not format a longer text either.

enum markdown_role {
    MARKDOWN_TEXT,     // the only role in which an @ sign starts a mention
    MARKDOWN_LITERAL,  // other visible text, such as an escaped character or the rest of a word after a link
    MARKDOWN_LINK,     // a link without a label
    MARKDOWN_CODE,     // inline or in a block
    MARKDOWN_BACKTICK, // around inline code
    MARKDOWN_FENCE,    // around a code block, with its language
    MARKDOWN_MARK,     // of emphasis, an escape or a table's frame
    MARKDOWN_LABEL,    // the bracket that opens a link's label
    MARKDOWN_ADDRESS,  // the rest of that link after its label: `](`, the address and `)`
    MARKDOWN_CELL,     // the bar between two cells
    MARKDOWN_ROW,      // the line feed between two rows
};

struct markdown {
    struct span text; // without carriage returns, which the web UI also drops
    uint8_t *roles;   // an `enum markdown_role` for each character, and MARKDOWN_TEXT after the last
};

// Parses a UTF-8 text. A text above MARKDOWN_TEXT_MAX is all MARKDOWN_LITERAL. Returns -1 if out of memory.
// The caller calls markdown_fini only after a success.
int markdown_init(struct markdown *markdown, struct str text);
void markdown_fini(struct markdown *markdown);

// Returns whether the chat ends a link without a label before this character.
bool markdown_ends_link(uint32_t character);
