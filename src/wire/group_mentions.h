// The groups that a room message mentions, as a change carries them and the message's row stores them:
//
//   UUID | length of the name | name as it was typed | UUID | ...
//
// The UUID keeps the meaning of a message when its group is renamed or deleted. cluster/log/group_finder.h builds the list.
#pragma once

#include "base/buf.h"
#include "base/uuid.h"
#include "wire/json_writer.h"

#define GROUP_MENTIONS_MAX 20 // names in one message

struct group_mention {
    struct uuid group;
    char name[LOGIN_MAX_BYTES + 1];
};

// Returns -1 if out of memory.
int group_mention_append(struct buf *list, const struct group_mention *mention);
// Takes the next entry off a list. Returns false at its end.
bool group_mention_next(struct str *list, struct group_mention *mention);
// Writes the field `mentioned_groups`, unless the list is empty.
void group_mentions_write(struct json_writer *json, struct str list);

struct coder;
// For change_extension.c: encodes or decodes a list that is not empty.
void group_mentions_code(struct coder *coder, struct str *list);
