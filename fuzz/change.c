// Changes: whatever is accepted is exactly what the encoder would have written.
#include "wire/change.h"
#include "wire/file_change.h"

#include <stdint.h>
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

// A list of user attributes can be rebuilt from its values, and gives valid names.
static void check_attributes(struct str list) {
    char again[USER_LIST_SIZE] = "", name[CHANGE_NAME_MAX + 1];
    for (enum user_attribute each = 0; each < USER_ATTRIBUTE_COUNT; each++)
        if (user_list_bits(list) & 1u << each) user_list_add(again, each, user_list_get(list, each));
    user_list_join_name(list, name, sizeof name);
    const struct user_names user = {"login", name, again};
    struct str first = user_attribute_for_apps(&user, USER_first_name),
               last = user_attribute_for_apps(&user, USER_last_name);
    if (!str_equal_text(list, again) || !user_value_is_valid(str_of(name)) || !user_value_is_valid(first) ||
        !user_value_is_valid(last) || last.len == 0)
        abort();
}

// Applying a change of a file, or a message that has files, relies on these bounds.
static void check_files(const struct change *change) {
    struct file_header header;
    char bytes[FILE_HEADER_SIZE];
    if (change->message.files.count > MESSAGE_FILES_MAX) abort();
    if (change->kind == CHANGE_FILE_ADD && (!file_header_decode(change->value, &header) ||
                                            !str_equal(file_header_encode(&header, bytes), change->value)))
        abort();
    if (change->kind == CHANGE_FILE_WRITE &&
        (change->value.len == 0 || change->value.len > FILE_CHUNK_MAX || change->file_offset > FILE_SIZE_MAX))
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct str bytes = {(const char *)data, size};
    struct change change;
    struct buf again = {0};
    if (user_list_is_valid(bytes)) check_attributes(bytes);
    if (change_decode(bytes, &change) == 0) {
        if (change_encode(&change, &again) != 0 || !str_equal(buf_str(&again), bytes)) abort();
        if (change.value.len > (change_is_of_messages(change.kind) ? STORED_MESSAGE_MAX : CHANGE_VALUE_MAX))
            abort();
        // What applying relies on.
        bool setting = change.kind == CHANGE_SETTING_PUT || change.kind == CHANGE_SETTING_DELETE;
        if (setting != setting_key_valid(str_of(change.setting))) abort();
        if (change.kind == CHANGE_CREATE && !(change.login.name[0] && change.login.fold[0])) abort();
        if (change.kind == CHANGE_MODIFY &&
            ((change.sets == 0 && !change.extension.sets_expiry && !change.extension.sets_guest) ||
             (change.sets & ~(unsigned)(CHANGE_SETS_ACCOUNT | CHANGE_SETS_ATTRIBUTES)) != 0))
            abort();
        check_attributes(change.attributes);
        check_files(&change);
    }
    buf_free(&again);
    return 0;
}
