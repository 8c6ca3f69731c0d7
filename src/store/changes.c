// The change log: what was done, for those who follow. One row for each tick of the clock, without secrets.
#include "store/directory/account_expiry.h"
#include "store/directory/subjects.h"
#include "store/journal.h"
#include "store/messages/messages_private.h"

// What the row of an event holds besides its kind and time. Without any of these, it holds change.uuid and
// change.label.
enum {
    HOLDS_NAMES = 1,  // the login and the name in answer.account, instead of the label
    HOLDS_KEY = 2,    // change.setting, instead of the UUID and the label
    HOLDS_GROUP = 4,  // Its UUID is that of a group, and is read into logged.group.
    HOLDS_MEMBER = 8, // change.member, which may be nil
};

static unsigned contents_of(enum change_kind kind) {
    switch (change_family(kind)) {
    case FAMILY_ACCOUNT:
    case FAMILY_APP:
    case FAMILY_WEBHOOK:
    case FAMILY_KEYS:
    case FAMILY_LOGIN: return HOLDS_NAMES;
    case FAMILY_GROUP: return HOLDS_NAMES | HOLDS_GROUP;
    case FAMILY_USER_ROOM:
    case FAMILY_ROOM_MEMBER:
    case FAMILY_MEMBERSHIP: return HOLDS_NAMES | HOLDS_GROUP | HOLDS_MEMBER;
    case FAMILY_PREFERENCE: return HOLDS_GROUP | HOLDS_MEMBER;
    case FAMILY_AVATAR: return HOLDS_MEMBER;
    case FAMILY_UNIX:
    case FAMILY_CREDENTIAL: return HOLDS_NAMES | HOLDS_MEMBER;
    case FAMILY_SETTING: return HOLDS_KEY;
    case FAMILY_TOKEN:
    case FAMILY_ERASURE:
    case FAMILY_SIGNUP:
    case FAMILY_EPOCH: return 0;
    case FAMILY_RESERVATION:
    case FAMILY_CURSOR:
    case FAMILY_FILE:
    case FAMILY_SESSION:
    case FAMILY_PUSH:
    case FAMILY_MESSAGE:
    case FAMILY_GRANT: break; // These have no events.
    }
    return 0;
}

// An SSH key can be added again under the same ID, so a merge must know which key a removal was for. The API removes
// one credential at a time.
static const void *logged_id(const struct change *change, const struct answer *answer) {
    if (change->kind == CHANGE_CREDENTIAL_REMOVE && answer->before.removed_kind == CREDENTIAL_SSH_KEY)
        return change->value.ptr;
    return change->uuid.bytes;
}

static unsigned logged_sets(const struct change *change, const struct answer *answer) {
    if (change->kind == CHANGE_USER_ERASE) return change->extension.erases_conversations;
    if (change->extension.expired) return change->sets | LOGGED_EXPIRED;
    bool modifies = change->kind == CHANGE_MODIFY || change->kind == CHANGE_GROUP_MODIFY;
    bool keeps_keys = change_connects(change) && uuid_is_nil(&change->link);
    return modifies ? change->sets | answer->also_sets | (keeps_keys ? LOGGED_KEEPS_KEYS : 0u) : 0;
}

int changes_note(struct store *store, const struct change *change, const struct answer *answer,
                 struct err *err) {
    unsigned contents = contents_of(change->kind);
    const char *name = contents & HOLDS_NAMES ? answer->account.name
                       : contents & HOLDS_KEY ? change->setting
                                              : change->label;
    return STORE_RUN(
        store, STATEMENT_LOG, err, AS_NATURAL(answer->clock), AS_NUMBER(change->kind),
        AS_NUMBER(logged_sets(change, answer)),
        contents & HOLDS_KEY ? AS_NULL : AS_BYTES(logged_id(change, answer), sizeof change->uuid.bytes),
        contents & HOLDS_NAMES ? AS_TEXT_OR_NULL(answer->account.login) : AS_NULL, AS_TEXT(name),
        AS_NUMBER(change->at_ms), contents & HOLDS_MEMBER ? AS_ID_OR_NULL(&change->member) : AS_NULL);
}

int changes_forget(struct store *store, struct err *err) {
    struct store_meta *meta = &store->meta;
    if (meta->clock - meta->changes_after <= store->changes_kept) return 0;
    meta->changes_after = meta->clock - store->changes_kept;
    return STORE_RUN(store, STATEMENT_LOG_FORGET, err, AS_NATURAL(meta->changes_after));
}

static bool copy_logged(struct row *row, struct logged *logged) {
    *logged = (struct logged){
        .clock = row_natural(row, 0),
        .kind = (enum change_kind)row_number(row, 1),
        .sets = (unsigned)row_number(row, 2),
        .at_ms = row_number(row, 6),
    };
    if (!row_str(row, 4, &logged->login) || !row_str(row, 5, &logged->name)) return false;
    unsigned contents = contents_of(logged->kind);
    if (contents & HOLDS_KEY) return true;
    struct uuid *uuid = contents & HOLDS_GROUP ? &logged->group : &logged->uuid;
    return row_bytes(row, 3, uuid->bytes, sizeof uuid->bytes) && row_uuid(row, 7, &logged->member);
}

// `whole`: none may be missing; else STORE_CHANGES_GONE.
static int read_log(struct store *store, uint64_t since, unsigned limit, bool whole,
                    bool (*each)(const struct logged *logged, void *context), void *context,
                    struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_CHANGES, AS_NATURAL(since), AS_NATURAL(limit));
    int count = 0, more;
    while ((more = row_next(&row, err)) == 1) {
        struct logged logged;
        if (!copy_logged(&row, &logged)) {
            more = row_damaged(&row, err);
            break;
        }
        if (whole && logged.clock != since + 1 + (uint64_t)count) { // forgotten since we looked
            row_end(&row);
            return STORE_CHANGES_GONE;
        }
        count++;
        if (!each(&logged, context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

int store_changes(struct store *store, uint64_t since, unsigned limit,
                  bool (*each)(const struct logged *logged, void *context), void *context, struct err *err) {
    struct store_meta meta;
    if (store_meta(store, &meta, err) != 0) return -1;
    if (since < meta.changes_after || since > meta.clock) return STORE_CHANGES_GONE;
    int count = read_log(store, since, limit, true, each, context, err);
    return count == 0 && since < meta.clock && limit > 0 ? STORE_CHANGES_GONE : count;
}

int store_history(struct store *store, uint64_t since, unsigned limit,
                  bool (*each)(const struct logged *logged, void *context), void *context, struct err *err) {
    return read_log(store, since, limit, false, each, context, err);
}

int store_history_back(struct store *store, uint64_t until, unsigned count, uint64_t *clock,
                       struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_LOG_BACK, AS_NATURAL(until), AS_NATURAL(count));
    int found = row_next(&row, err);
    *clock = found > 0 ? row_natural(&row, 0) : 0;
    row_end(&row);
    return found < 0 ? -1 : 0;
}
