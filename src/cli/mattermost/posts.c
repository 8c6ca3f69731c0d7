// Converts posts into messages. See posts.h.
#include "cli/mattermost/posts.h"

#include "base/scan.h"
#include "cli/mattermost/post_text.h"
#include "render/emoji_codes.h"
#include "wire/json_writer.h"
#include "wire/message_change.h"

#include <stdio.h>
#include <stdlib.h>

// The conversion of one post or reply.
struct draft {
    struct post_converter *converter;
    struct err *err;
    const struct value *value;
    struct chat_place *place;
    struct author *author;
    struct str actor; // the name under which the message was posted
    struct post post;
    struct post_file files[MESSAGE_FILES_MAX];
};

// The functions that can skip a message return 1 to continue, 0 after they have counted the reason, or -1.
static int skip(struct draft *draft, enum omission reason) {
    draft->converter->catalog->omitted[reason]++;
    return 0;
}

static int out_of_memory(struct draft *draft) {
    return err_set(draft->err, ERR_MEMORY, "out of memory");
}

// --- the block -----------------------------------------------------------------------------------------------

const struct post_file *post_files(const struct post *post) {
    return (const void *)(post + 1);
}

const struct post_reaction *post_reactions(const struct post *post) {
    return (const void *)(post_files(post) + post->file_count);
}

struct str post_body(const struct post *post) {
    return (struct str){(const char *)(post_reactions(post) + post->reaction_count), post->body_len};
}

size_t post_size(const struct post *post) {
    return sizeof *post + post->file_count * sizeof(struct post_file) +
           post->reaction_count * sizeof(struct post_reaction) + post->body_len;
}

// --- the author and the time ---------------------------------------------------------------------------------

static int compare_member(const void *author, const void *member) {
    uint32_t a = ((const struct author *)author)->number,
             b = ((const struct place_member *)member)->author->number;
    return (a > b) - (a < b);
}

static bool is_member(const struct chat_place *conversation, const struct author *author) {
    const size_t size = sizeof(struct place_member);
    return bsearch(author, conversation->members.data, conversation->members.len / size, size,
                   compare_member) != NULL;
}

static bool is_from_webhook(const struct value *props) {
    const struct value *flag = value_member(props, "from_webhook");
    return value_is_true(flag) || str_equal_text(value_text(flag), "true");
}

static int find_author(struct draft *draft) {
    struct catalog *catalog = draft->converter->catalog;
    const struct value *props = value_member(draft->value, "props");
    int found = catalog_author(catalog, value_member_text(draft->value, "user"), &draft->author, draft->err);
    if (found != 1) return found < 0 ? -1 : skip(draft, OMITTED_INVALID);
    if (draft->place->kind != PLACE_CHANNEL && !is_member(draft->place, draft->author))
        return skip(draft, OMITTED_OUTSIDER);
    draft->actor = buf_str(&draft->author->login);
    if (!is_from_webhook(props)) return 1;
    struct author *webhook;
    found = catalog_webhook(catalog, value_member_text(props, "override_username"), &webhook, draft->err);
    if (found == 0)
        found =
            catalog_webhook(catalog, value_member_text(props, "webhook_display_name"), &webhook, draft->err);
    if (found != 1) return found < 0 ? -1 : 1; // The response to a user's slash command has neither name.
    draft->actor = buf_str(&webhook->login);
    // A direct room is defined by its two users, so the webhook's owner remains the author there.
    if (draft->place->kind != PLACE_DIRECT) draft->author = webhook;
    return 1;
}

static int find_time(struct draft *draft, int64_t root_ms) {
    const struct post_converter *converter = draft->converter;
    struct post *post = &draft->post;
    if (!export_time(draft->value, "create_at", &post->at_ms) || post->at_ms == 0 ||
        !export_time(draft->value, "edit_at", &post->edited_ms))
        return skip(draft, OMITTED_INVALID);
    if (post->at_ms >= converter->now_ms) return skip(draft, OMITTED_FUTURE);
    if (post->at_ms < root_ms) post->at_ms = root_ms;
    // Clients ignore an edit that is older than the one that they have.
    if (post->edited_ms > converter->now_ms) post->edited_ms = converter->now_ms;
    return post->at_ms < converter->oldest_ms ? skip(draft, OMITTED_OLD) : 1;
}

// --- the text and the files ----------------------------------------------------------------------------------

// mmetl puts Slack's ID of a file before its name, as in F09CL92N3B2_plan.png.
static struct str without_file_id(struct str name) {
    const size_t id_min = 9;
    size_t len = 0;
    while (len < name.len && character_is_in((uint8_t)name.ptr[len], SLACK_ID_CHARACTERS)) len++;
    bool has_id = len >= id_min && len + 1 < name.len && name.ptr[0] == 'F' && name.ptr[len] == '_';
    return has_id ? str_skip(name, len + 1) : name;
}

static int name_file(const struct export_file *export, struct str path, char name[FILE_NAME_MAX + 1]) {
    struct buf line = {0};
    size_t start = path.len;
    while (start > 0 && path.ptr[start - 1] != '/' && path.ptr[start - 1] != '\\') start--;
    if (start > 0) path = str_skip(path, start);
    int is_cut =
        text_append_line(&line, export->is_from_server ? path : without_file_id(path), FILE_NAME_MAX);
    (void)str_copy(line.len > 0 ? buf_str(&line) : STR("file"), name, FILE_NAME_MAX + 1);
    buf_free(&line);
    return is_cut;
}

static int add_file(struct draft *draft, struct str path) {
    struct post_converter *converter = draft->converter;
    struct post_file file = {0};
    int is_cut = name_file(converter->export, path, file.name);
    if (is_cut < 0) return out_of_memory(draft);
    converter->catalog->omitted[OMITTED_CUT] += (uint64_t)is_cut;
    int found = export_find_attachment(converter->export, path, &file.entry, draft->err);
    if (found < 0) return -1;
    converter->catalog->tally.lacks_last_file = found == 0;
    if (found == 1 && file.entry.size <= converter->file_max && draft->post.file_count < MESSAGE_FILES_MAX) {
        uuid_random(&file.id);
        draft->files[draft->post.file_count++] = file;
        return 0;
    }
    (void)skip(draft, found == 0                              ? OMITTED_FILE_MISSING
                      : file.entry.size > converter->file_max ? OMITTED_FILE_LARGE
                                                              : OMITTED_FILE_SURPLUS);
    struct buf *text = &converter->message.text;
    return buf_printf(text, "%s[file %s]", text->len > 0 ? "\n" : "", file.name) == 0 ? 0
                                                                                      : out_of_memory(draft);
}

static int find_contents(struct draft *draft) {
    struct value_walk attachments = value_walk(value_member(draft->value, "attachments"));
    struct slack_message *message = &draft->converter->message;
    if (export_convert(draft->converter->export, value_member_text(draft->value, "message"),
                       value_member(draft->value, "props"), message) != 0)
        return out_of_memory(draft);
    for (const struct value *attachment; (attachment = value_next(&attachments)) != NULL;)
        if (add_file(draft, value_member_text(attachment, "path")) != 0) return -1;
    return message->text.len == 0 && draft->post.file_count == 0 ? skip(draft, OMITTED_EMPTY) : 1;
}

// A preview reads no file, so the name must decide.
static const char *image_type_of_name(const char *name) {
    static const char *const types[][2] = {{".png", "image/png"},
                                           {".jpg", "image/jpeg"},
                                           {".jpeg", "image/jpeg"},
                                           {".gif", "image/gif"},
                                           {".webp", "image/webp"}};
    for (size_t i = 0; i < sizeof types / sizeof *types; i++)
        if (str_equal_caseless(str_of(strrchr(name, '.')), str_of(types[i][0]))) return types[i][1];
    return NULL;
}

static void describe_file(struct json_writer *json, const struct post_file *file) {
    const char *image_type = image_type_of_name(file->name);
    char id[UUID_TEXT_SIZE], url[UUID_TEXT_SIZE + 16];
    uuid_format(&file->id, id);
    (void)snprintf(url, sizeof url, "/v1/files/%s", id);
    json_begin_object(json, NULL);
    json_put_text(json, "type", image_type != NULL ? "Image" : "Document");
    json_put_text(json, "name", file->name);
    if (image_type != NULL) json_put_text(json, "mediaType", image_type);
    json_put_text(json, "url", url);
    json_end_object(json);
}

static int write_activity(struct buf *out, const struct draft *draft) {
    const struct slack_message *message = &draft->converter->message;
    struct json_writer json = json_begin(out);
    json_put_text(&json, "@context", "https://www.w3.org/ns/activitystreams");
    json_put_text(&json, "type", "Create");
    json_begin_object(&json, "actor");
    json_put_text(&json, "type", "Person");
    json_put_str(&json, "name", draft->actor);
    json_end_object(&json);
    json_put_time(&json, "published", draft->post.at_ms);
    json_begin_object(&json, "object");
    json_put_text(&json, "type", "Note");
    json_put_text(&json, "mediaType", "text/plain");
    json_put_str(&json, "content", buf_str(&message->text));
    if (message->cards.len > 0) json_put_raw(&json, "cards", buf_str(&message->cards));
    if (draft->post.file_count > 0) {
        json_begin_array(&json, "attachment");
        for (size_t i = 0; i < draft->post.file_count; i++) describe_file(&json, &draft->files[i]);
        json_end_array(&json);
    }
    json_end_object(&json);
    json_put_str(&json, "authenticated_user", buf_str(&draft->author->login));
    return json_end(&json);
}

// --- reactions -----------------------------------------------------------------------------------------------

static int add_reaction(struct draft *draft, const struct value *value) {
    struct post_converter *converter = draft->converter;
    struct post_reaction reaction = {0};
    struct author *author;
    const char *emoji = emoji_of_code(value_member_text(value, "emoji_name"));
    int found = catalog_author(converter->catalog, value_member_text(value, "user"), &author, draft->err);
    if (found < 0) return -1;
    if (found == 0 || !author->is_enabled) return skip(draft, OMITTED_REACTION_ACCOUNT);
    if (!emoji_parse(str_of(emoji), reaction.emoji)) return skip(draft, OMITTED_EMOJI_UNKNOWN);
    reaction.author = author->number;
    draft->post.reaction_count++;
    return buf_append(&converter->block, &reaction, sizeof reaction) == 0 ? 0 : out_of_memory(draft);
}

// --- posts ---------------------------------------------------------------------------------------------------

static int emit(struct draft *draft) {
    struct post_converter *converter = draft->converter;
    struct value_walk reactions = value_walk(value_member(draft->value, "reactions"));
    struct buf *block = &converter->block;
    struct post *post = &draft->post;
    buf_truncate(block, 0);
    if (buf_append(block, post, sizeof *post) ||
        buf_append(block, draft->files, post->file_count * sizeof *draft->files))
        return out_of_memory(draft);
    for (const struct value *reaction; (reaction = value_next(&reactions)) != NULL;)
        if (add_reaction(draft, reaction) != 0) return -1;
    size_t start = block->len;
    if (write_activity(block, draft) != 0) return out_of_memory(draft);
    if (block->len - start > STORED_MESSAGE_MAX) return skip(draft, OMITTED_LONG);
    post->body_len = (uint32_t)(block->len - start);
    post->text_len = (uint32_t)converter->message.text.len;
    for (size_t i = 0; i < post->file_count; i++)
        post->text_len += (uint32_t)strlen(draft->files[i].name) + 1;
    post->line = converter->export->line;
    post->place = draft->place->number;
    post->author = draft->author->number;
    post->is_pinned = value_is_true(value_member(draft->value, "is_pinned"));
    memcpy(block->data, post, sizeof *post);
    converter->catalog->omitted[OMITTED_SAVED] += value_count(value_member(draft->value, "flagged_by"));
    return converter->emit(converter->context, (const void *)block->data, draft->err) == 0 ? 1 : -1;
}

// Takes a mention of the user. If the export does not list that user, mmetl keeps <@ID> and uses the ID as the username.
static bool take_mention(struct str *text, struct str user) {
    bool is_id = str_take_prefix(text, "<");
    if (!str_take_prefix(text, "@") || text->len < user.len ||
        !str_equal_caseless((struct str){text->ptr, user.len}, user))
        return false;
    *text = str_skip(*text, user.len);
    return !is_id || str_take_prefix(text, ">");
}

// mmetl gives Slack's notices no type, so only their text shows what they are.
static bool is_event(const struct draft *draft) {
    struct str text = value_member_text(draft->value, "message");
    if (str_starts_with(value_member_text(draft->value, "type"), "system_")) return true;
    if (draft->converter->export->is_from_server ||
        value_count(value_member(draft->value, "attachments")) > 0)
        return false;
    return take_mention(&text, value_member_text(draft->value, "user")) &&
           (str_take_prefix(&text, " has joined the ") || str_take_prefix(&text, " has left the ")) &&
           text_has("channel group", text);
}

static int convert(struct draft *draft, const struct value *value, uint32_t thread, int64_t root_ms) {
    draft->value = value;
    draft->post = (struct post){.thread = thread};
    if (is_event(draft)) return skip(draft, OMITTED_EVENT);
    int rc = find_author(draft);
    if (rc == 1) rc = find_time(draft, root_ms);
    if (rc == 1) rc = find_contents(draft);
    return rc == 1 ? emit(draft) : rc;
}

static bool has_reader(const struct chat_place *place) {
    const struct place_member *member;
    for (size_t i = 0; (member = place_member_at(place, i)) != NULL; i++)
        if (member->author->has_account) return true;
    return false;
}

int posts_convert(struct post_converter *converter, struct str type, const struct value *content,
                  struct err *err) {
    bool is_direct = str_equal_text(type, "direct_post");
    if (!is_direct && !str_equal_text(type, "post")) return 0;
    struct catalog *catalog = converter->catalog;
    struct value_walk replies = value_walk(value_member(content, "replies"));
    struct draft draft = {.converter = converter, .err = err};
    int found =
        is_direct ? catalog_conversation(catalog, value_member(content, "channel_members"), &draft.place, err)
                  : catalog_channel(catalog, value_member_text(content, "team"),
                                    value_member_text(content, "channel"), &draft.place, err);
    if (found < 0) return -1;
    if (found == 0 || (is_direct && !has_reader(draft.place))) {
        catalog->omitted[found == 1  ? OMITTED_UNREADABLE
                         : is_direct ? OMITTED_INVALID
                                     : OMITTED_UNLISTED] += 1 + replies.left;
        return 0;
    }
    uint32_t thread = replies.left > 0 ? ++converter->threads : 0;
    int rc = convert(&draft, content, thread, 0);
    int64_t root_ms = rc == 1 ? draft.post.at_ms : 0;
    for (const struct value *reply; rc >= 0 && (reply = value_next(&replies)) != NULL;)
        rc = convert(&draft, reply, thread, root_ms);
    return rc < 0 ? -1 : 0;
}

void posts_fini(struct post_converter *converter) {
    buf_free(&converter->block);
    slack_message_fini(&converter->message);
}
