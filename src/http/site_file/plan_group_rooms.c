// Plans the user rooms of a site file's groups. See site_entry.h.
//
// Nobody leaves a room together with a group, so the order of the writes matters. The list loses its rooms before the
// group gains members, and gains its rooms after the group has lost members.
#include "http/site_file/site_entry.h"

#include "http/directory/group_room_list.h"

// Moderators rename and close rooms, so a refusal would let them hold up the revocations in the file.
static void warn(const char *warning, void *entry) {
    site_warn(entry, warning);
}

bool site_read_rooms(struct site_entry *entry, const struct group *group) {
    const struct value *list = value_member(entry->body, "rooms");
    struct site_plan *plan = entry->plan;
    struct site_rooms *rooms = &plan->rooms;
    *rooms = (struct site_rooms){.group = *group, .earlier_writes = plan->write_count};
    if (list == NULL) return true;
    if (store_group_rooms(plan->store, &group->uuid, &rooms->current, &entry->err) != 0)
        return site_refuse_storage(entry);
    const struct site_room_list site = {&rooms->current, warn, entry};
    int valid = group_room_list_read(plan->store, list, &rooms->wanted, &site, &entry->err);
    if (valid == 0) return SITE_REFUSE(entry, "rooms", "%s", entry->err.text);
    return valid == 1 || site_refuse_storage(entry);
}

static bool note_rooms(struct site_entry *entry, const struct group_rooms *rooms) {
    struct buf names = {0};
    struct user_room room;
    int found = 1;
    bool failed = buf_append_text(&names, "[") != 0;
    for (unsigned i = 0; found == 1 && i < rooms->count; i++) {
        found = store_user_room(entry->plan->store, &rooms->uuids[i], &room, &entry->err);
        if (found == 1)
            failed |=
                buf_append_text(&names, i > 0 ? "," : "") || value_write_text(&names, str_of(room.name));
    }
    failed |= buf_append_text(&names, "]") != 0;
    if (!failed) site_note_json(entry, "rooms", buf_str(&names));
    buf_free(&names);
    return found < 0 ? site_refuse_storage(entry) : !failed || site_refuse_memory(entry);
}

// Plans a step that drops the unwanted rooms and adds up to `additions` wanted rooms, unless that changes nothing.
static bool plan_step(struct site_entry *entry, unsigned additions) {
    struct site_rooms *rooms = &entry->plan->rooms;
    struct group_rooms next = {0};
    for (unsigned i = 0; i < rooms->wanted.count; i++) {
        bool is_new = !group_rooms_have(&rooms->current, &rooms->wanted.uuids[i]);
        if (is_new && additions == 0) continue;
        if (is_new) additions--;
        next.uuids[next.count++] = rooms->wanted.uuids[i];
    }
    if (group_rooms_equal(&next, &rooms->current)) return true;
    if (!note_rooms(entry, &rooms->current)) return false;
    rooms->current = next;
    // An earlier write for the group may have changed its version.
    bool expects = entry->plan->write_count == rooms->earlier_writes;
    struct change change = {.kind = CHANGE_GROUP_MODIFY,
                            .uuid = rooms->group.uuid,
                            .expects = expects,
                            .expected = expects ? rooms->group.version : 0,
                            .extension = {.sets_rooms = true, .rooms = group_rooms_bytes(&next)}};
    return site_add_step(entry, &change, "changed", NULL);
}

bool site_prepare_rooms(struct site_entry *entry, bool joins) {
    struct site_rooms *rooms = &entry->plan->rooms;
    rooms->group.members = joins ? rooms->group.members + 1 : rooms->group.members - 1;
    return !joins || plan_step(entry, 0);
}

bool site_plan_group_rooms(struct site_entry *entry) {
    const struct site_rooms *rooms = &entry->plan->rooms;
    while (!group_rooms_equal(&rooms->current, &rooms->wanted))
        if (!plan_step(entry, group_room_list_max_additions(rooms->group.members))) return false;
    return true;
}
