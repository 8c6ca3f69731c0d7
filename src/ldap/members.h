// Lists the members of a group that a client may see. An application's lists are kept (search_cache.h).
#pragma once

#include "ldap/search_cache.h"

// A list that is being read, which takes several steps for a large group. A zeroed list is valid.
struct member_list {
    struct list_key key; // when the reading began; its `group` is 0 for none
    uint64_t version;    // search_cache_lists_version at that time, or 0 if the list must not be kept
    uint64_t after;      // the key of the last member that was read
    bool complete;
    struct buf names; // as in entry.members
};

// Reads some more members into `list`, which restarts if it holds another group. Once all are known, it sets
// group->members and returns true. That text is valid until the next use of the list or of the view's cache.
bool members_read(struct view *view, struct entry *group, struct member_list *list);
