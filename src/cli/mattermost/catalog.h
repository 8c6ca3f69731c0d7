// Everything of a bulk export except its messages: the authors, the teams, and the places in which messages are.
//
// The lines may come in any order. Names are compared by their bytes, so two spellings are two users.
#pragma once

#include "base/buf.h"
#include "base/uuid.h"
#include "cli/mattermost/export_file.h"
#include "cli/mattermost/omissions.h"

#define CATALOG_NAME_MAX    256     // bytes of a username, or of the name of a team or channel
#define CATALOG_ENTRIES_MAX 5000000 // authors, teams, places and memberships together

enum author_kind { AUTHOR_UNLISTED, AUTHOR_ACTIVE, AUTHOR_DEACTIVATED, AUTHOR_BOT, AUTHOR_WEBHOOK };

struct author {
    uint32_t number; // its position in catalog.authors
    enum author_kind kind;
    struct str username;
    struct buf email, name;
    uint64_t line, messages;
    // An author has a random UUID and the login "USERNAME (imported)", until accounts_match finds the account.
    struct uuid uuid;
    struct buf login;
    bool has_account, is_enabled;
    bool was_guest, is_guest; // in the export; in Herald
};

struct team {
    struct str name;
    bool is_open;       // --open names it.
    struct buf members; // an array of the authors' numbers, each a uint32_t
};

struct place_member {
    struct author *author;
    bool is_moderator;
};

enum place_kind {
    PLACE_UNLISTED, // Only a membership names this channel.
    PLACE_CHANNEL,
    PLACE_DIRECT, // a conversation of one or two members
    PLACE_GROUP,
};

struct chat_place {
    uint32_t number; // its position in catalog.places
    enum place_kind kind;
    struct buf members; // an array of struct place_member; for a conversation, it is sorted by their numbers
    uint64_t line;
    struct team *team; // The next fields describe a channel.
    struct str name;
    struct buf title, topic;
    bool is_public, is_archived;
    uint64_t counted; // the highest msg_count of its members
    struct uuid room; // The remaining fields describe the result. `room` is nil until it is created.
    struct buf room_name;
    struct buf pins; // the IDs of the messages to pin, in ascending order
    uint64_t accounts, messages, newest_id;
};

// The signs of an export whose job has failed. Mattermost then still closes the archive properly. It writes the channels,
// users, posts, conversations, direct posts and attachments in this order, and a member's msg_count says how many messages
// the channel or conversation had at the last visit.
struct tally {
    struct {
        uint64_t counted, found; // messages
    } channels, conversations;
    bool has_conversations, lacks_last_file;
};

struct catalog {
    struct buf authors, teams, places; // arrays of pointers, which stay valid until catalog_fini
    uint64_t omitted[OMISSION_COUNT];
    struct tally tally;
    struct catalog_entry *index;
    struct buf key;
    uint64_t entries;
};
// These return the element with that number, or NULL after the last.
struct author *catalog_author_at(const struct catalog *catalog, size_t number);
struct team *catalog_team_at(const struct catalog *catalog, size_t number);
struct chat_place *catalog_place_at(const struct catalog *catalog, size_t number);
struct place_member *place_member_at(const struct chat_place *place, size_t number);
// Returns the other member of a direct conversation, or `member` itself if there is no other.
const struct author *place_peer_of(const struct chat_place *place, const struct author *member);
bool place_is_open(const struct chat_place *place); // It is a public channel of an open team.
void catalog_fini(struct catalog *catalog);         // A zeroed catalog is empty.

// Adds the current line of the export, and only counts the lines of messages. It refuses a line that leaves doubt about access, such
// as a second user with the same name. Returns 0 or -1.
int catalog_add_line(struct catalog *catalog, struct export_file *export, struct str type,
                     const struct value *content, struct err *err);

// The remaining functions return 1, 0 if the value is invalid or names nothing, or -1.

// Finds the author with this username, and adds an unlisted one if necessary.
int catalog_author(struct catalog *catalog, struct str username, struct author **author, struct err *err);
// The same for the name under which a webhook has posted, which never stands for a user.
int catalog_webhook(struct catalog *catalog, struct str name, struct author **author, struct err *err);
// Finds a listed channel.
int catalog_channel(struct catalog *catalog, struct str team, struct str name, struct chat_place **place,
                    struct err *err);
// Finds or adds the conversation of an array of usernames, whatever their order.
int catalog_conversation(struct catalog *catalog, const struct value *usernames, struct chat_place **place,
                         struct err *err);
