// Decides whom a message concerns, and writes payloads. See push_message.h.
#include "notify/push_message.h"

#include "net/web_push.h"
#include "render/activity_text.h"
#include "render/mention.h"
#include "render/plain.h"
#include "store/directory/directory.h"
#include "store/files/files.h"
#include "wire/json_writer.h"

#include <stdio.h>

#define TITLE_MAX 1024 // bytes before escaping
#define ELLIPSIS  "…"

struct push_message push_message_of(const struct stored_message *stored) {
    return (struct push_message){.id = stored->id,
                                 .clock = stored->clock,
                                 .room = stored->room,
                                 .at_ms = stored->at_ms,
                                 .group = stored->group,
                                 .pair = {stored->pair[0], stored->pair[1]},
                                 .author = stored->author};
}

bool push_message_is_direct(const struct push_message *message) {
    return message->room < ROOM_GENERAL;
}

static bool is_mentioned(const struct push_message *message, const struct uuid *account) {
    for (size_t at = 0; at < message->mentioned.len; at += sizeof *account)
        if (memcmp(message->mentioned.data + at, account, sizeof *account) == 0) return true;
    return false;
}

// Returns the longest start of the text that has at most `max` bytes and ends with a whole character.
static struct str cut(struct str text, size_t max) {
    if (text.len <= max) return text;
    while (max > 0 && (text.ptr[max] & 0xc0) == 0x80) max--;
    return (struct str){text.ptr, max};
}

// --- reading a message --------------------------------------------------------------------------------------

struct reading {
    struct push_reader *reader;
    struct store *store;
    struct err *err;
    enum { DELETED, UNCHANGED, COPIED, NO_MEMORY } result;
};

static bool copy_message(const struct stored_message *stored, void *context) {
    struct reading *reading = context;
    struct push_reader *reader = reading->reader;
    if (stored->kind != MESSAGE_POSTED) return false;
    reading->result = UNCHANGED;
    if (stored->id == reader->message.id && str_equal(stored->body, buf_str(&reader->body))) return false;
    buf_free(&reader->message.mentioned);
    reader->message = push_message_of(stored);
    buf_truncate(&reader->body, 0);
    reading->result = buf_append_str(&reader->body, stored->body) == 0 ? COPIED : NO_MEMORY;
    return false;
}

static int note_mention(const struct login *login, void *context) {
    const struct reading *reading = context;
    struct push_message *message = &reading->reader->message;
    struct account account;
    reading->reader->lookups++;
    int found = store_find(reading->store, login->fold, &account, NULL, reading->err);
    if (found != 1 || is_mentioned(message, &account.uuid)) return found;
    return buf_append(&message->mentioned, &account.uuid, sizeof account.uuid) == 0 ? 1 : -1;
}

static bool append_file_name(const struct stored_file *file, void *context) {
    struct reading *reading = context;
    struct buf *text = &reading->reader->text;
    if (plain_append_after(text, text->len > 0 ? ", " : "", str_of(file->name)) != 0)
        reading->result = NO_MEMORY;
    return reading->result != NO_MEMORY;
}

// Clients usually describe their files in the activity. If a message has nothing but files, their names are its text.
static int write_text(struct reading *reading, const struct value *activity) {
    struct push_reader *reader = reading->reader;
    int files = activity_is_blank(activity) ? store_message_files(reading->store, reader->message.id,
                                                                  append_file_name, reading, reading->err)
                                            : 0;
    if (files < 0 || reading->result == NO_MEMORY) return -1;
    return files > 0 ? 0 : plain_append(&reader->text, buf_str(&reader->verbatim));
}

// Sets reading->err only if the database fails.
static int parse_message(struct reading *reading) {
    struct push_reader *reader = reading->reader;
    struct mention_search search = {.visit = note_mention, .context = reading};
    struct err why = {0};
    if (reader->parser == NULL) reader->parser = parser_open(0, PARSER_DEPTH_MAX);
    if (reader->parser == NULL) return -1;
    reader->activity.verbatim = true;
    buf_truncate(&reader->text, 0);
    const struct value *activity = value_read(reader->parser, buf_str(&reader->body), &why);
    bool parsed = why.code != ERR_MEMORY &&
                  activity_render(&reader->activity, reader->parser, activity, &reader->verbatim) == 0 &&
                  mentions_find(&search, activity, buf_str(&reader->verbatim)) == 0 &&
                  write_text(reading, activity) == 0;
    reader->message.mentions_everyone = search.everyone;
    parser_forget(reader->parser);
    return parsed ? 0 : -1;
}

int push_reader_read(struct push_reader *reader, struct store *store, uint64_t id, struct err *err) {
    struct err why = {.code = ERR_MEMORY, .text = "out of memory"};
    struct reading reading = {reader, store, &why, DELETED};
    if (store_message(store, STR(MESSAGE_ORIGIN), id, copy_message, &reading, &why) >= 0 &&
        reading.result != NO_MEMORY && (reading.result != COPIED || parse_message(&reading) == 0))
        return reading.result != DELETED;
    reader->message.id = 0;
    return err_set(err, why.code, "%s", why.text);
}

void push_reader_fini(struct push_reader *reader) {
    parser_close(reader->parser);
    buf_free(&reader->message.mentioned);
    buf_free(&reader->text);
    buf_free(&reader->body);
    buf_free(&reader->verbatim);
    buf_free(&reader->activity.scratch);
    *reader = (struct push_reader){0};
}

// --- recipients ---------------------------------------------------------------------------------------------

int push_recipient_find(struct push_recipient *recipient, struct store *store, const struct uuid *account,
                        const struct push_message *message, struct err *err) {
    const struct stored_message row = {
        .room = message->room, .group = message->group, .pair = {message->pair[0], message->pair[1]}};
    struct room_ref room = stored_message_room(&row, account);
    recipient->account = *account;
    int found = store_room_view(store, account, &room, &recipient->view, err);
    if (found != 1 || recipient->view.number != message->room) return found < 0 ? -1 : 0;
    if (store_notify_level(store, account, &room, &recipient->level, err) != 0 ||
        store_read_marker(store, account, &recipient->view, &recipient->read, err) != 0)
        return -1;
    if (recipient->level == NOTIFY_DEFAULT) recipient->level = room.direct ? NOTIFY_ALL : NOTIFY_MENTIONS;
    return recipient->level != NOTIFY_NONE;
}

int push_recipient_wants(const struct push_recipient *recipient, struct store *store,
                         const struct push_message *message, struct err *err) {
    if (uuid_equal(&message->author, &recipient->account) || message->id <= recipient->read ||
        message->id <= recipient->view.floor || message->clock < recipient->view.since)
        return 0;
    if (recipient->level != NOTIFY_ALL && !message->mentions_everyone &&
        !is_mentioned(message, &recipient->account))
        return 0;
    int blocks = store_blocks(store, &recipient->account, &message->author, err);
    return blocks < 0 ? -1 : !blocks;
}

// --- payloads -----------------------------------------------------------------------------------------------

struct notification {
    struct str title, body;
    const char *url, *tag;
    uint64_t id;
};

static int write_fields(struct buf *out, const struct notification *notification, struct str body) {
    buf_truncate(out, 0);
    struct json_writer json = json_begin(out);
    json_put_str(&json, "title", notification->title);
    json_put_str(&json, "body", body);
    json_put_text(&json, "url", notification->url);
    json_put_text(&json, "tag", notification->tag);
    json_put_int(&json, "id", (int64_t)notification->id);
    return json_end(&json);
}

// The text has no control characters, so only quotes and backslashes grow in JSON.
static size_t fitting_length(struct str text, size_t space) {
    size_t len = 0;
    for (size_t used = 0; len < text.len; len++) {
        used += text.ptr[len] == '"' || text.ptr[len] == '\\' ? 2 : 1;
        if (used > space) break;
    }
    return len;
}

// The other fields always leave room for a body, even if each of their bytes needs a backslash.
static int write_payload(struct buf *out, const struct notification *notification) {
    struct str body = notification->body;
    struct buf shortened = {0};
    if (write_fields(out, notification, STR("")) != 0) return -1;
    size_t space = WEB_PUSH_PAYLOAD_MAX - out->len;
    if (fitting_length(body, space) == body.len) return write_fields(out, notification, body);
    bool written =
        buf_append_str(&shortened, cut(body, fitting_length(body, space - strlen(ELLIPSIS)))) == 0 &&
        buf_append_text(&shortened, ELLIPSIS) == 0 &&
        write_fields(out, notification, buf_str(&shortened)) == 0;
    buf_free(&shortened);
    return written ? 0 : -1;
}

// As in the history, a private directory hides the full names of all but correspondents and members of groups.
static int find_author(struct store *store, const struct push_message *message,
                       const struct push_settings *settings, struct account *author, struct err *err) {
    struct membership membership;
    int found = store_find_uuid(store, &message->author, author, NULL, err);
    if (found == 0) *author = (struct account){.name = "Deleted user"};
    if (found == 1 && settings->private_directory && !push_message_is_direct(message)) {
        found = store_membership(store, &message->group, &message->author, &membership, err);
        if (found == 0) author->name[0] = '\0';
    }
    return found < 0 ? -1 : 0;
}

// Names the author and the room as the web UI does.
static int write_title(struct buf *title, const struct account *author, const struct room_view *view) {
    const char *name = author->name[0] != '\0' ? author->name : author->login;
    const char *room = room_is_general(&view->ref.uuid) ? GENERAL_NAME : view->name;
    if (plain_append(title, str_of(name)) != 0) return -1;
    return view->ref.direct ? 0 : plain_append_after(title, " in ", str_of(room));
}

#define URL_SIZE 384 // for an issuer URL of 255 bytes and the fragment

int push_payload_of_message(struct buf *out, struct store *store, const struct push_reader *reader,
                            const struct push_recipient *recipient, const struct push_settings *settings,
                            struct err *err) {
    const struct room_ref *room = &recipient->view.ref;
    char uuid[UUID_TEXT_SIZE], tag[sizeof "room=" + UUID_TEXT_SIZE], url[URL_SIZE];
    struct account author;
    struct buf title = {0};
    if (find_author(store, &reader->message, settings, &author, err) != 0) return -1;
    uuid_format(&room->uuid, uuid);
    (void)snprintf(tag, sizeof tag, "%s=%s", room->direct ? "with" : "room", uuid);
    (void)snprintf(url, sizeof url, "%s/#stream?%s", settings->address, tag);
    bool written =
        write_title(&title, &author, &recipient->view) == 0 &&
        write_payload(out, &(struct notification){cut(buf_str(&title), TITLE_MAX), buf_str(&reader->text),
                                                  url, tag, reader->message.id}) == 0;
    buf_free(&title);
    return written ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

int push_payload_of_notice(struct buf *out, const char *tag, const char *text, const char *address) {
    char url[URL_SIZE];
    (void)snprintf(url, sizeof url, "%s/#stream", address);
    return write_payload(out, &(struct notification){STR("Herald"), str_of(text), url, tag, 0});
}
