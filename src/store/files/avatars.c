// Reads and changes avatars and the logo. See avatars.h.
#include "store/files/avatars.h"

#include "base/atomic_file.h"
#include "store/files/files_private.h"

// --- reading -------------------------------------------------------------------------------------------------

int store_avatar(struct store *store, const struct uuid *account, struct avatar *avatar, struct err *err) {
    struct uuid id = {0};
    *avatar = (struct avatar){0};
    struct row row = ROW_BEGIN(store, STATEMENT_AVATAR, AS_ID(account));
    int found = row_next(&row, err);
    if (found == 1) avatar->version = row_natural(&row, 1);
    if (found == 1 && !row_uuid(&row, 0, &id)) found = row_damaged(&row, err);
    row_end(&row);
    if (found < 0) return -1;
    return uuid_is_nil(&id) ? 0 : store_file(store, &id, &avatar->file, err);
}

int store_avatar_image(const struct store *store, const struct avatar *avatar, struct buf *image,
                       struct err *err) {
    char path[FILE_PATH_SIZE];
    struct err failure;
    file_path(store->directory, &avatar->file.id, path);
    if (atomic_file_read(path, false, image, &failure) != 0)
        return failure.code == ERR_MEMORY ? err_set(err, ERR_MEMORY, "out of memory") : 0;
    return image->len == avatar->file.size && file_crc_add(0, buf_str(image)) == avatar->file.crc;
}

// --- changing ------------------------------------------------------------------------------------------------

// Checks that the change may be made, and sets answer->account. The account leaves the cache, which has its version.
static enum outcome find_owner(struct store *store, const struct change *change, struct answer *answer,
                               struct err *err) {
    struct holding holding = {0};
    if (uuid_is_nil(&change->member)) return admin_allows(change) ? OUTCOME_DONE : OUTCOME_FORBIDDEN;
    int found = holding_find(store, &change->member, &holding, err);
    enum outcome outcome = found < 0    ? OUTCOME_FAILED
                           : found == 0 ? OUTCOME_ABSENT
                                        : account_permit_edit(store, change, &holding.account, err);
    if (outcome == OUTCOME_DONE) answer->account = holding.account;
    if (outcome == OUTCOME_DONE && store->cache != NULL)
        cache_forget(store->cache, holding.fold, store->meta.clock + 1);
    secret_wipe(&holding, sizeof holding);
    return outcome;
}

// Only the growth counts, so that users can replace their avatars on a server that is nearly full.
static enum outcome permit_image(struct store *store, const struct change *change, const struct avatar *old,
                                 struct answer *answer, struct err *err) {
    struct stored_file same;
    int taken = store_file(store, &change->uuid, &same, err);
    if (taken != 0) return taken < 0 ? OUTCOME_FAILED : OUTCOME_REPEATED;
    if (change->machine || uuid_is_nil(&change->member)) return OUTCOME_DONE;
    uint64_t growth = change->value.len > old->file.size ? change->value.len - old->file.size : 0;
    return files_permit_total(store, growth, answer, err);
}

static int store_image(struct store *store, const struct change *change, struct err *err) {
    struct stored_file file = {.id = change->uuid,
                               .uploader = change->member,
                               .size = change->value.len,
                               .role = FILE_AVATAR,
                               .created_ms = change->at_ms};
    (void)str_copy(uuid_is_nil(&change->member) ? STR("logo") : STR("avatar"), file.name, sizeof file.name);
    return file_insert(store, &file, err) != 0 ? -1 : file_append(store, &file, change->value, err);
}

// The same image gets a new file too. Uploading it again therefore replaces a file that is missing or damaged.
enum outcome apply_avatar_put(struct store *store, const struct change *change, struct answer *answer,
                              struct err *err) {
    struct avatar old;
    bool removes = change->value.len == 0;
    enum outcome outcome = find_owner(store, change, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    int had = store_avatar(store, &change->member, &old, err);
    if (had < 0) return OUTCOME_FAILED;
    if (removes && had == 0) return OUTCOME_REPEATED;
    if (!removes) outcome = permit_image(store, change, &old, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    if ((had == 1 && file_remove(store, &old.file, err) != 0) ||
        (!removes && store_image(store, change, err) != 0))
        return OUTCOME_FAILED;
    int rc = STORE_RUN(store, STATEMENT_AVATAR_PUT, err, AS_ID(&change->member),
                       removes ? AS_NULL : AS_ID_OR_NULL(&change->uuid), AS_NATURAL(store->meta.clock + 1));
    return rc == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

int avatar_drop_account(struct store *store, const struct account *account, struct err *err) {
    struct avatar avatar;
    if (!account->has_had_avatar) return 0;
    int found = store_avatar(store, &account->uuid, &avatar, err);
    if (found < 0 || (found == 1 && file_remove(store, &avatar.file, err) != 0)) return -1;
    return STORE_RUN(store, STATEMENT_AVATAR_DELETE, err, AS_ID(&account->uuid));
}
