// Fuzzes the reader of Mattermost's bulk export. An export is either refused with a cause, or yields messages that the
// database can store, each in a place that its author may have written in.
//
// An input that starts like a ZIP archive is read as it is. Any other input is the lines after the version line.
#include "base/secret.h"
#include "cli/mattermost/posts.h"
#include "lists/decode.h"
#include "wire/message_change.h"
#include "wire/preference_change.h"
#include "zip_writer.h"

#include <sys/mman.h>
#include <unistd.h>

#define NOW_MS    INT64_C(1800000000000)
#define OLDEST_MS 10
#define FILE_MAX  4096

struct reading {
    struct export_file export;
    struct catalog catalog;
    struct post_converter converter;
    struct parser *parser;
};

static void pack(struct str input, struct buf *archive) {
    struct buf directory = {0}, lines = {0};
    put(&lines, STR("{\"type\":\"version\",\"version\":1}\n"));
    put(&lines, input);
    add_file(archive, &directory, "import.jsonl", buf_str(&lines));
    add_file(archive, &directory, "data/a/b.png", STR("picture"));
    end_archive(archive, &directory, 2);
    buf_free(&lines);
}

static void check_file(struct reading *reading, const struct post_file *file) {
    char bytes[100];
    uint64_t size = 0;
    ssize_t got = -1;
    assert(file_name_is_valid(str_of(file->name)) && file->entry.size <= FILE_MAX);
    struct zip_stream *stream = zip_stream_open(reading->export.zip, &file->entry, NULL);
    while (stream != NULL && (got = zip_stream_read(stream, bytes, sizeof bytes, NULL)) > 0)
        size += (uint64_t)got;
    assert(got == 0 ? size == file->entry.size : size <= file->entry.size);
    zip_stream_close(stream);
}

static void check_place(const struct chat_place *place, const struct author *author) {
    const struct place_member *member;
    bool is_member = false;
    for (size_t i = 0; (member = place_member_at(place, i)) != NULL; i++)
        is_member |= member->author == author;
    assert(place->kind == PLACE_CHANNEL || is_member ||
           (place->kind == PLACE_GROUP && author->kind == AUTHOR_WEBHOOK));
    assert(place->kind != PLACE_UNLISTED && topic_is_valid(buf_str(&place->topic)));
}

static int check_post(void *context, const struct post *post, struct err *err) {
    struct reading *reading = context;
    const struct author *author = catalog_author_at(&reading->catalog, post->author);
    char emoji[EMOJI_MAX + 1];
    check_place(catalog_place_at(&reading->catalog, post->place), author);
    assert(post->at_ms >= OLDEST_MS && post->at_ms < NOW_MS && post->thread <= reading->converter.threads);
    assert(post_size(post) == reading->converter.block.len && post->body_len <= STORED_MESSAGE_MAX);
    const struct value *activity = value_read(reading->parser, post_body(post), err),
                       *note = value_member(activity, "object");
    struct str text = value_member_text(note, "content"),
               login = value_member_text(activity, "authenticated_user");
    assert(text.ptr != NULL && strlen(text.ptr) == text.len && (text.len > 0 || post->file_count > 0));
    assert(str_equal(login, buf_str(&author->login)) && text_is_one_line(login));
    assert(login_parse(login, &(struct login){0}, NULL) != 0); // It cannot pass for an account.
    assert(value_count(value_member(note, "attachment")) == post->file_count);
    for (size_t i = 0; i < post->file_count; i++) check_file(reading, &post_files(post)[i]);
    for (size_t i = 0; i < post->reaction_count; i++)
        assert(emoji_parse(str_of(post_reactions(post)[i].emoji), emoji));
    return 0;
}

static int read_lines(struct reading *reading, bool converts, struct err *err) {
    const struct value *content;
    struct str type;
    int more;
    if (export_rewind(&reading->export, err) != 0) return -1;
    while ((more = export_next(&reading->export, &type, &content, err)) == 1) {
        if (converts ? posts_convert(&reading->converter, type, content, err)
                     : catalog_add_line(&reading->catalog, &reading->export, type, content, err))
            return -1;
    }
    return more;
}

static int read_export(struct reading *reading, int fd, struct err *err) {
    struct author *author;
    if (export_open(&reading->export, fd, err) != 0 || read_lines(reading, false, err) != 0) return -1;
    for (size_t i = 0; (author = catalog_author_at(&reading->catalog, i)) != NULL; i++)
        author->has_account = author->is_enabled = author->kind == AUTHOR_ACTIVE;
    return read_lines(reading, true, err);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static struct parser *parser;
    struct str archive = {(const char *)data, size};
    struct buf packed = {0};
    struct err err = {0};
    if (parser == NULL && secret_init(&err) == 0) parser = parser_open(STORED_MESSAGE_MAX, 8);
    assert(parser != NULL);
    if (!decode_is_zip(archive)) {
        pack(archive, &packed);
        archive = buf_str(&packed);
    }
    int fd = memfd_create("export", MFD_CLOEXEC);
    assert(fd >= 0 && write(fd, archive.ptr, archive.len) == (ssize_t)archive.len);
    struct reading reading = {.parser = parser};
    reading.converter = (struct post_converter){&reading.catalog, &reading.export, NOW_MS,  OLDEST_MS,
                                                FILE_MAX,         check_post,      &reading};
    if (read_export(&reading, fd, &err) != 0) assert(err.text[0] != '\0');
    posts_fini(&reading.converter);
    catalog_fini(&reading.catalog);
    export_close(&reading.export);
    buf_free(&packed);
    close(fd);
    return 0;
}
