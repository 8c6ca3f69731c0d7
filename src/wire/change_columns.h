// The values of the columns `family`, `queue` and `audience` of the table in change_kinds.h.
#pragma once

// The kinds of one family change the same sort of object, and their events have the same fields.
enum change_family {
    FAMILY_ACCOUNT = 1,
    FAMILY_SETTING,
    FAMILY_TOKEN, // an admin token
    FAMILY_EPOCH,
    FAMILY_GROUP,
    FAMILY_MEMBERSHIP,
    FAMILY_APP,
    FAMILY_WEBHOOK,
    FAMILY_KEYS,
    FAMILY_CREDENTIAL,
    FAMILY_LOGIN,       // the former login of a renamed or deleted account
    FAMILY_USER_ROOM,   // a user room, or a name that was reserved for one
    FAMILY_ROOM_MEMBER, // the membership of a user room
    FAMILY_PREFERENCE,  // a room's topic or default level, or a user's notification level or block
    FAMILY_AVATAR,      // an account's avatar, or the site's logo
    FAMILY_ERASURE,     // the data of a deleted account
    FAMILY_SIGNUP,      // a sign-up link, or a request that awaits approval
    FAMILY_UNIX,        // a Unix account or group
    // The families from here on have no events.
    FAMILY_RESERVATION,
    FAMILY_CURSOR, // the progress of the sender or a last activity, on which no permission depends
    FAMILY_SESSION,
    FAMILY_PUSH,
    FAMILY_MESSAGE,
    FAMILY_FILE,
    FAMILY_GRANT,
};

// cluster/log/propose_queue.h describes the queues.
enum change_queue {
    CHANGE_QUEUE_ACCOUNTS, // It is written first.
    CHANGE_QUEUE_MESSAGES, // It is limited in memory and rate, and its changes wake the readers of rooms.
    CHANGE_QUEUE_FILES,    // It is written last.
};

// A change with an event advances the database revision and gets a row in the change log. contents_of
// (store/changes.c) decides whether the event has the `member` and the `group` that two of the audiences need.
enum change_audience {
    AUDIENCE_NO_EVENT, // Such a change cannot use change.request, and merge_advise never sees it.
    AUDIENCE_NOBODY,   // The feed omits its event. Conflicts list only user rooms and Unix entries.
    AUDIENCE_ADMINS,
    AUDIENCE_OWNER,   // Admins, and the account in the event's `member`.
    AUDIENCE_MEMBERS, // The same, and the current members of the event's `group`.
    AUDIENCE_EVERYONE, // Every client that may read the feed. On an open server, that includes anonymous clients.
};
