// The reasons for which an import leaves something out. The report prints each count before its text.
#pragma once

#define OMISSIONS(X)                                                                                         \
    X(EVENT, "messages that only record an event, such as a join")                                           \
    X(UNLISTED, "messages in channels that the export does not list")                                        \
    X(OUTSIDER, "direct messages whose author is not in the conversation")                                   \
    X(UNREADABLE, "direct messages between users who have no account")                                       \
    X(FUTURE, "messages with a time in the future")                                                          \
    X(OLD, "messages that are older than herald.history.age")                                                \
    X(LONG, "messages above 1 MiB")                                                                          \
    X(EMPTY, "messages without text or files")                                                               \
    X(INVALID, "messages without a valid author, time or list of members")                                   \
    X(PURGED, "messages that an earlier purge, erasure or age limit in Herald covers")                       \
    X(FILE_MISSING, "files that the archive lacks; their messages show [file NAME]")                         \
    X(FILE_LARGE, "files above herald.files.max; their messages show [file NAME]")                           \
    X(FILE_SURPLUS, "files beyond 20 in one message; their messages show [file NAME]")                       \
    X(EMOJI_UNKNOWN, "reactions with a custom or unknown emoji")                                             \
    X(REACTION_ACCOUNT, "reactions of users without an enabled account")                                     \
    X(REACTION_ACCESS, "reactions of users who have left the room, or cannot write in the conversation")     \
    X(REACTION_LIMIT, "reactions beyond 20 emoji on one message, or 100,000 of one user")                    \
    X(PIN_ACCESS, "pins in rooms and conversations in which no member can write")                            \
    X(PIN_LIMIT, "pins beyond 100 in one room")                                                              \
    X(MEMBER_ACCOUNT, "memberships of users without an account")                                             \
    X(MEMBER_UNLISTED, "memberships of channels that the export does not list")                              \
    X(MODERATOR, "moderator roles of guests")                                                                \
    X(CUT, "ends of names and topics that are too long")                                                     \
    X(HEADER, "headers of direct and group conversations")                                                   \
    X(SAVED, "marks of saved messages")                                                                      \
    X(AVATAR, "avatars")                                                                                     \
    X(CUSTOM_EMOJI, "custom emoji")                                                                          \
    X(LINE, "lines of other types, such as roles and permission schemes")

enum omission {
#define OMISSION_ENUM(name, text) OMITTED_##name,
    OMISSIONS(OMISSION_ENUM)
#undef OMISSION_ENUM
        OMISSION_COUNT
};
