// Summarizes which access has ended for one or more leavers, and which access remains. The server supplies the texts.
#pragma once

#include "cli/connect/api.h"

struct leaver_item;

// A report that is all zero is empty.
struct leaver_report {
    size_t users;
    struct leaver_item *items;
    bool remains;    // An item needs the admin's action.
    bool incomplete; // The facts about a user are missing, so the report ends with general advice.
};

// Replaces `facts` with the response of /remaining-access. Call it before the change, which deletes the user's grants and
// may end the admin's own rights. A failure must not prevent that change, so it silently leaves `facts` empty.
void leaver_facts_fetch(struct api *api, const char *uuid, struct buf *facts);
// Returns the array of items, which lives until the parser's next use, or NULL if the facts are missing.
const struct value *leaver_facts_items(struct api *api, const struct buf *facts);

enum leaver_when { LEAVER_ALWAYS, LEAVER_IF_ACCESS_REMAINS };
// Prints the report about one user to standard error. Only LEAVER_ALWAYS replaces missing facts with general advice.
void leaver_facts_say(struct api *api, const struct buf *facts, enum leaver_when when);

// The server does not know whether a list or a site file has the user, so every admin gets this reminder.
void leaver_say_lists(void);

// Adds the result of leaver_facts_items.
void leaver_report_add(struct leaver_report *report, const struct value *items);
void leaver_report_print(const struct leaver_report *report, int fd);
void leaver_report_fini(struct leaver_report *report);
