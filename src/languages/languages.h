// The built-in translations, for the texts that the server itself renders: e-mails, pushes and a few pages.
// The English text is the key, and base/translatable.h marks it. table.py generates the table from the PO files.
#pragma once

#include "base/buf.h"
#include "base/translatable.h"

#define LANGUAGE_SETTING "herald.language"
#define LANGUAGE_ENGLISH (&languages[0])

struct store;

struct translation {
    const char *english, *text;
};

struct language {
    const char *tag;                        // such as "de" or "pt-BR"
    const struct translation *translations; // The last row is all zeros.
};

extern const struct language languages[]; // English is the first row, and the last row is all zeros.
extern const char language_tags[];        // "en, de, …", for error messages

// Returns the language that a value of the setting names, or NULL. The value may end with whitespace.
const struct language *language_find(struct str value);
// Returns the closest language to a browser's tag, or NULL. For example, "de-at" finds "de".
const struct language *language_match(struct str tag);
// Returns English if the setting is unset, unknown or unreadable.
const struct language *language_of_site(struct store *store);

// Returns the translation, or `english` itself if there is none.
const char *language_text(const struct language *language, const char *english);
// Returns the language of the text that language_text returns.
const struct language *language_of_text(const struct language *language, const char *english);

struct placeholder {
    const char *name; // without the braces; NULL ends a list
    struct str value;
};

// Appends the translation, and calls `append` for the value of each placeholder. Braces in a value have no meaning,
// and a placeholder without a value stays. `values` may be NULL. Returns -1 if out of memory.
int language_format(struct buf *out, const struct language *language, const char *english,
                    const struct placeholder *values, int (*append)(struct buf *out, struct str value));
