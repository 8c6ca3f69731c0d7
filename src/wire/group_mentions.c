// Encodes the groups that a message mentions. See group_mentions.h.
#include "wire/group_mentions.h"

#include "wire/coder.h"

static void code_mention(struct coder *coder, struct group_mention *mention) {
    code_uuid(coder, &mention->group);
    CODE_TEXT(coder, mention->name, 1);
}

int group_mention_append(struct buf *list, const struct group_mention *mention) {
    struct coder coder = {.out = list};
    struct group_mention copy = *mention;
    code_mention(&coder, &copy);
    return coder.status;
}

bool group_mention_next(struct str *list, struct group_mention *mention) {
    if (list->len == 0) return false;
    struct coder coder = {.left = *list};
    *mention = (struct group_mention){0};
    code_mention(&coder, mention);
    if (coder.status == 0) *list = coder.left;
    return coder.status == 0;
}

void group_mentions_write(struct json_writer *json, struct str list) {
    if (list.len == 0) return;
    json_begin_array(json, "mentioned_groups");
    for (struct group_mention mention; group_mention_next(&list, &mention);) {
        json_begin_object(json, NULL);
        json_put_uuid(json, "uuid", &mention.group);
        json_put_text(json, "name", mention.name);
        json_end_object(json);
    }
    json_end_array(json);
}

void group_mentions_code(struct coder *coder, struct str *list) {
    struct group_mention mention;
    unsigned count = 0;
    code_value(coder, list, GROUP_MENTIONS_MAX * (sizeof mention + 2));
    if (coder->status != 0) return;
    struct str rest = *list;
    while (group_mention_next(&rest, &mention)) count++;
    coder_require(coder, rest.len == 0 && count > 0 && count <= GROUP_MENTIONS_MAX);
}
