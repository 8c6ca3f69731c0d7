// Lists the participants of a conversation of several users. See participants.h.
#include "store/messages/participants.h"

#include "store/messages/user_rooms.h"

#include <string.h>

#define NUMBER_DIGITS 6

struct listing {
    const struct uuid *reader;
    const char *room_name;
    struct participants *others;
    unsigned named; // the members whose logins are in the name
    bool starts_with_member, overflows;
};

// --- rooms of unknown kind -----------------------------------------------------------------------------------

static bool ends_with_number(const char *name) {
    const char *hyphen = strrchr(name, '-');
    return hyphen != NULL && strlen(hyphen + 1) == NUMBER_DIGITS &&
           strspn(hyphen + 1, "0123456789") == NUMBER_DIGITS;
}

// Returns the "@" or "-" before the first occurrence of the part, or NULL.
static const char *find_part(const char *name, const char *part) {
    size_t length = strlen(part);
    for (const char *before = name; before != NULL; before = strchr(before + 1, '-'))
        if (strncmp(before + 1, part, length) == 0 && before[1 + length] == '-') return before;
    return NULL;
}

// This excludes "@onboarding-cy-202612". Not all logins must match, because users can leave or get new logins.
static bool looks_suggested(const struct listing *listing) {
    const char *name = listing->room_name;
    bool is_fallback = strlen(name) == strlen("@room-") + NUMBER_DIGITS && find_part(name, "room") != NULL;
    return is_fallback || listing->starts_with_member || listing->named >= 2;
}

// --- listing -------------------------------------------------------------------------------------------------

static bool add_member(const struct account *account, const struct membership *membership, void *context) {
    struct listing *listing = context;
    (void)membership;
    const char *part = find_part(listing->room_name, account->login);
    listing->named += part != NULL;
    listing->starts_with_member |= part == listing->room_name;
    if (uuid_equal(&account->uuid, listing->reader)) return true;
    listing->overflows = listing->others->count == PARTICIPANTS_MAX;
    if (!listing->overflows) listing->others->accounts[listing->others->count++] = *account;
    return !listing->overflows;
}

int store_participants(struct store *store, const struct uuid *reader, const struct room_view *view,
                       struct participants *others, struct err *err) {
    bool may_be_conversation = view->kind == ROOM_KIND_UNKNOWN
                                   ? view->is_private && !view->temporary && ends_with_number(view->name)
                                   : view->kind == ROOM_KIND_CONVERSATION;
    others->is_conversation = false;
    others->count = 0;
    if (!may_be_conversation) return 0;
    struct listing listing = {.reader = reader, .room_name = view->name, .others = others};
    if (store_room_members(store, &view->ref.uuid, 0, PARTICIPANTS_MAX + 2, add_member, &listing, err) < 0)
        return -1;
    others->is_conversation = view->kind == ROOM_KIND_CONVERSATION || looks_suggested(&listing);
    if (!others->is_conversation || listing.overflows || others->count < 2) others->count = 0;
    return 0;
}
