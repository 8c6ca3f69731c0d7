// Creates and verifies the tokens of the control socket. See local_token.h.
#include "http/signin/local_token.h"

#include "http/call_answer.h"
#include "store/messages/user_rooms.h"
#include "wire/user_room_change.h"

#include <string.h>

#define PREFIX_LEN (sizeof LOCAL_TOKEN_PREFIX - 1)

struct contents {
    uint64_t expires_ms;
    struct secret_digest mac;
};

static struct contents sign(const struct secret_key *key, uint64_t expires_ms) {
    struct contents contents = {.expires_ms = expires_ms};
    secret_digest(key, (struct str){(const char *)&expires_ms, sizeof expires_ms}, &contents.mac);
    return contents;
}

void local_token_make(const struct secret_key *key, uint64_t now_ms, char text[LOCAL_TOKEN_SIZE]) {
    struct contents contents = sign(key, now_ms + LOCAL_TOKEN_MS);
    (void)str_copy(STR(LOCAL_TOKEN_PREFIX), text, LOCAL_TOKEN_SIZE);
    hex_write(&contents, sizeof contents, text + PREFIX_LEN);
    secret_wipe(&contents, sizeof contents);
}

bool local_token_is_valid(const struct secret_key *key, uint64_t now_ms, struct str text) {
    struct contents sent;
    if (text.len != LOCAL_TOKEN_SIZE - 1 || memcmp(text.ptr, LOCAL_TOKEN_PREFIX, PREFIX_LEN) != 0 ||
        !hex_read((struct str){text.ptr + PREFIX_LEN, text.len - PREFIX_LEN}, &sent, sizeof sent))
        return false;
    struct contents expected = sign(key, sent.expires_ms);
    bool valid = secret_equal(&sent.mac, &expected.mac, sizeof sent.mac) && now_ms < sent.expires_ms;
    secret_wipe(&sent, sizeof sent);
    secret_wipe(&expected, sizeof expected);
    return valid;
}

static bool only_adds_room_member(const struct change *change) {
    struct user_room_change fields;
    return change->kind == CHANGE_ROOM_MEMBER_SET && user_room_change_decode(change->value, &fields) == 0 &&
           fields.sets == USER_ROOM_JOINS;
}

static bool record_addition(struct call *call, struct change *change) {
    struct room_member member = {0};
    struct err err;
    if (store_room_member(worker_store(call->worker), &change->uuid, &change->member, &member, &err) < 0)
        return call_fail(call, &err);
    change->moderation.join = member.joined == 0 ? JOIN_BY_ADMIN : JOIN_NONE;
    return true;
}

// A merge may ban any user from a private room. An admin can remove only its members.
static bool prepare_removal(struct call *call, struct change *change) {
    struct store *store = worker_store(call->worker);
    struct user_room room;
    struct room_member member = {0};
    struct err err;
    int found = store_user_room(store, &change->uuid, &room, &err);
    if (found < 0 || store_room_member(store, &change->uuid, &change->member, &member, &err) < 0)
        return call_fail(call, &err);
    change->moderation.locks = LOCK_REMOVED;
    if (found == 0 || member.joined != 0 || (room.private_since == 0 && !member.removed)) return true;
    return call_refuse(call, PROBLEM_NO_IDENTITY, "the user is not a member of this room", NULL);
}

bool local_token_prepare_write(struct call *call) {
    struct change *change = &call->edit->proposal.change;
    if (only_adds_room_member(change)) return record_addition(call, change);
    if (change->kind == CHANGE_ROOM_MEMBER_REMOVE) return prepare_removal(call, change);
    // This kind skips only the check for an archived room, where no message can notify anybody.
    if (change->kind == CHANGE_ROOM_NOTIFY_PUT) return true;
    if (change->kind == CHANGE_USER_ROOM_DELETE) return true; // It skips no check that applies to an admin.
    if (change_is_of_user_room(change->kind) || change_family(change->kind) == FAMILY_PREFERENCE ||
        change->kind == CHANGE_CREDENTIAL_ADD || change->kind == CHANGE_FILE_ADD)
        return call_refuse(
            call, PROBLEM_FORBIDDEN,
            "the control socket's token cannot make this change; sign in as a user or an admin",
            "Authorization");
    if (change->kind == CHANGE_MEMBER_ADD && !change->keeps_muted) change->moderation.locks = LOCK_MUTED;
    return true;
}
