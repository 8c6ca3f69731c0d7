// Finds the groups that a new or edited message mentions, by the rules of render/mention.h. Tags mention no group.
//
// The node that proposes the message does this, for the reason in reply_mentions.h. The search is independent of that for
// users, so a name mentions both the group and the user, and nobody can capture `@ops` by registering it.
#pragma once

#include "store/messages/mentioned_groups.h"

// Only the tags of a larger message are searched for users, and nothing for groups. A worker renders the message, and 1 MiB of
// HTML would delay all of its other clients.
#define MENTIONS_RENDERED_MAX ((size_t)64 * 1024)

// Returns false if a quick look shows that the change mentions no group. Otherwise call one of the next two functions.
bool group_finder_applies(const struct change *change);

// Both functions set extension.groups of a change that has its value. The list is kept in `storage`, which must be empty and
// which the caller frees. They return 0 or -1.
//
// For a MESSAGE or an EDIT. A name that the message had before an edit keeps its group.
int group_finder_for_user(struct store *store, struct change *change, bool sees_directory,
                          struct buf *storage, struct err *err);
// For a WEBHOOK_POST, which can mention any group, but only by the names in `addressed` (render/slack_text.h).
int group_finder_for_webhook(struct store *store, struct change *change, struct str addressed,
                             struct buf *storage, struct err *err);
