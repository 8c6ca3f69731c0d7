// The lines of `herald export --settings` that hold the group data that is not part of any account's line.
//
//   {"group_settings":"next year"}                 The group exists, although it has no members.
//   {"group_settings":"news","speakers":"leads"}   Only members of "leads" may post. "" stands for a deleted group.
//   {"group_settings":"7b","muted":"ann"}          This member may not post.
//   {"group_settings":"7b","moderator":"bob"}      This member is a moderator.
//   {"group_settings":"7b","past":"all"}           The room options that differ from their defaults.
#pragma once

#include "cli/connect/api.h"

// Returns false only if the server is known to have no groups.
bool group_settings_may_exist(struct api *api);

// Writes the lines of all groups to `fd`. If the result is not EXIT_DONE, the cause was printed.
enum exits group_settings_export(struct api *api, int fd);

// Imports one group_settings line, and creates the groups that it names if they do not exist. It never adds a
// member. If the result is not EXIT_DONE, the cause was printed; EXIT_REFUSED concerns only this line.
enum exits group_settings_import(struct api *api, uint64_t line, struct str text);
