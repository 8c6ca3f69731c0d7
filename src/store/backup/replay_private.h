// What the parts of the replay share. replay.c finds and opens the earlier databases, replay_log.c reads their change
// logs, and the other files compare one sort of object each.
#pragma once

#include "store/backup/replay.h"
#include "store/internal.h"

#define RESTORED_PREFIX "restored-" // for a group or a user that must not get its name back

// The aspects of an object that can give access, in the order in which the replay ends them. The order matters: an
// admin cannot expire or be a guest, and the commands for members and applications need the group's earlier name. The report has the
// reverse order, so the many lines about accounts come first, and do not push the others off the screen.
// clang-format off
#define ASPECTS(X)                                                                                           \
    /* aspect          function               subject, other */                                              \
    X(ERASURE,         replay_erasure)        /* account */                                                  \
    X(CONVERSATIONS,   replay_erasure)        /* account */                                                  \
    X(LOGIN,           replay_login)          /* account */                                                  \
    X(SETTING,         replay_setting)        /* The first byte is the row in known_settings.c. */           \
    X(TOKEN,           replay_token)          /* token */                                                    \
    X(WEBHOOK,         replay_webhook)        /* webhook */                                                  \
    X(APP,             replay_app)            /* application */                                              \
    X(APP_SECRET,      replay_app_secret)     /* application */                                              \
    X(APP_PASSWORDS,   replay_app_passwords)  /* deleted application */                                      \
    X(UNIX,            replay_unix)           /* account or group */                                         \
    X(BLOCK,           replay_block)          /* account, blocked account */                                 \
    X(USER_ROOM,       replay_user_room)      /* room */                                                     \
    X(ROOM_MEMBER,     replay_room_member)    /* room, account */                                            \
    X(GROUP_ROOM,      replay_group_room)     /* group */                                                    \
    X(MEMBER,          replay_member)         /* group, account */                                           \
    X(DELETED_GROUP,   replay_deleted_group)  /* group */                                                    \
    X(GROUP_NAME,      replay_group_name)     /* group */                                                    \
    X(ADMIN,           replay_admin)          /* account */                                                  \
    X(GUEST,           replay_guest)          /* account */                                                  \
    X(EXPIRY,          replay_expiry)         /* account */                                                  \
    X(SUBJECT,         replay_subject)        /* account */                                                  \
    X(CREDENTIALS,     replay_credentials)    /* account */                                                  \
    X(PASSWORD,        replay_password)       /* account */                                                  \
    X(ADDRESS,         replay_address)        /* account */                                                  \
    X(ENABLED,         replay_enabled)        /* account */                                                  \
    X(LAPSE,           replay_lapse)          /* account */                                                  \
    X(NEW_ACCOUNT,     replay_login)          /* account */
// clang-format on

enum aspect {
#define ASPECT_ENUM(aspect, function) ASPECT_##aspect,
    ASPECTS(ASPECT_ENUM)
#undef ASPECT_ENUM
};

// An aspect of an object that a change log names.
struct named {
    struct named_key {
        enum aspect aspect;
        struct uuid subject, other;
    } key;
    enum change_kind kind; // of the last change that names it
    int64_t at_ms;
    // These tell what may have happened to an object that has been deleted since.
    enum change_kind first_kind;
    bool repeats;  // Two consecutive changes have the same kind.
    unsigned sets; // logged.sets of all changes
};

struct named_entry;
struct replay {
    struct store *earlier, *restored;
    struct store_meta backup; // the restored database before the replay
    int64_t backup_ms;
    bool outlived_epoch;      // `earlier` was still in use after the backup's epoch had begun.
    unsigned database;        // the number of `earlier`, which is 1 for the newest database
    struct named_entry *seen; // what the databases so far have named
    struct replay_report *report;
    struct buf starts; // the offset of each item in report->ended, as a size_t
    bool is_broken;    // The restored database could not be written, so the restore must fail.
    struct err *err;
};

// Each of these ends in `restored` the access that `earlier` no longer gives. It returns 0, or -1 with replay->err.
typedef int replay_function(struct replay *replay, const struct named *named);
#define ASPECT_FUNCTION(aspect, function) replay_function function;
ASPECTS(ASPECT_FUNCTION)
#undef ASPECT_FUNCTION

// --- replay_log.c --------------------------------------------------------------------------------------------

// Replays replay->earlier. After a failure, it has still ended whatever it could read.
int replay_database(struct replay *replay);
// Returns true if a newer database than replay->earlier has decided this aspect.
bool replay_is_overruled(const struct replay *replay, enum aspect aspect, const struct uuid *subject);
// Records that replay->earlier has decided an aspect that no change log names, unless a newer database has. Returns 0 or -1.
int replay_decide(struct replay *replay, enum aspect aspect, const struct uuid *subject);
void replay_forget_seen(struct replay *replay);

// --- replay_change.c -----------------------------------------------------------------------------------------

// Applies a change with the rights of the control socket. The change gets the time of the original, so that a later
// restore of a newer backup does not take it for a new end of access.
int replay_apply(struct replay *replay, const struct named *named, struct change *change);

struct undo {
    const char *words;       // such as "user enable"; NULL if no command undoes it
    const char *operands[3]; // They may be NULL.
    struct str options;      // already quoted, each after a space
};
// Adds an item to the report.
int replay_list(struct replay *replay, struct undo undo, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
// Appends an option with its quoted value. Returns nonzero if out of memory.
int replay_option(struct buf *options, const char *name, const char *value);
int replay_out_of_memory(struct replay *replay); // Returns -1.
// Reverses the report, because the changes must be undone from the last to the first.
int replay_finish_report(struct replay *replay);

// --- replay_accounts.c ---------------------------------------------------------------------------------------

// Copies the later confirmations, which are not in the change log.
int replay_confirmations(struct replay *replay);
// Lists "LOGIN WHAT", with a `herald user modify` that has the option, its value and the quoted options in `more`.
int replay_list_modification(struct replay *replay, const char *login, const char *option, const char *value,
                             const char *more, const char *what);

// --- groups and rooms ----------------------------------------------------------------------------------------

// These take the deleted group from every application, and revoke the admin tokens that act for it.
replay_function replay_withdraw_from_apps, replay_withdraw_from_tokens;
// Ends the account's moderator roles that the earlier database lacks, because a conversion to a guest logs none of them.
replay_function replay_moderator_roles;
// Gets the name that commands take for a group, a user room or General. Returns 1, 0 if it does not exist, or -1.
int replay_room_name(struct replay *replay, const struct uuid *room, char name[LOGIN_MAX_BYTES + 1]);
