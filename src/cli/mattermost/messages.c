// Writes the messages of an import through the ordinary changes, so the ordinary rules apply to reactions and pins.
#include "cli/mattermost/job.h"

#include <assert.h>
#include <stdlib.h>

// The writing of one message.
struct writing {
    struct history_job *job;
    const struct post *post;
    struct chat_place *place;
    struct author *author;
    struct answer answer;
};

static enum outcome apply(struct writing *writing, struct change *change) {
    return history_import_apply(&writing->job->database, change, &writing->answer, &writing->job->err);
}

// For a change that the import cannot do without.
static int require(struct writing *writing, enum outcome outcome) {
    if (outcome == OUTCOME_DONE) return 0;
    if (outcome == OUTCOME_FAILED) return -1;
    return err_set(&writing->job->err, ERR_INVALID, "the database has refused a change with the result %s",
                   outcome_name(outcome));
}

// --- files ---------------------------------------------------------------------------------------------------

static struct change file_change(const struct writing *writing, enum change_kind kind,
                                 const struct post_file *file) {
    return (struct change){.kind = kind,
                           .machine = true,
                           .uuid = file->id,
                           .member = writing->author->uuid,
                           .at_ms = writing->post->at_ms};
}

static int copy_file(struct writing *writing, const struct post_file *file) {
    static char chunk[FILE_CHUNK_MAX];
    struct history_job *job = writing->job;
    struct change change = file_change(writing, CHANGE_FILE_WRITE, file);
    struct zip_stream *stream = zip_stream_open(job->export.zip, &file->entry, &job->err);
    ssize_t got = -1;
    while (stream != NULL && (got = zip_stream_read(stream, chunk, sizeof chunk, &job->err)) > 0) {
        change.value = (struct str){chunk, (size_t)got};
        if (require(writing, apply(writing, &change)) != 0 ||
            job_continue(job, job->progress.done + (uint64_t)got, job->messages) != 0)
            break;
        change.file_offset += (uint64_t)got;
    }
    zip_stream_close(stream);
    return got == 0 ? 0 : -1;
}

static int add_file(struct writing *writing, const struct post_file *file) {
    char header[FILE_HEADER_SIZE];
    struct change change = file_change(writing, CHANGE_FILE_ADD, file);
    change.value = file_header_encode(&(struct file_header){file->entry.size, str_of(file->name)}, header);
    if (require(writing, apply(writing, &change)) != 0) return -1;
    return writing->job->is_preview ? 0 : copy_file(writing, file);
}

static int delete_files(struct writing *writing) {
    for (size_t i = 0; i < writing->post->file_count; i++) {
        struct change change = file_change(writing, CHANGE_FILE_DELETE, &post_files(writing->post)[i]);
        if (require(writing, apply(writing, &change)) != 0) return -1;
    }
    return 0;
}

// --- reactions and pins --------------------------------------------------------------------------------------

// Counts the result of a reaction or a pin.
static int count(struct writing *writing, enum outcome outcome, uint64_t *done, enum omission if_full,
                 enum omission if_refused) {
    if (outcome == OUTCOME_FAILED) return -1;
    if (outcome == OUTCOME_DONE)
        ++*done;
    else
        writing->job->catalog.omitted[outcome == OUTCOME_FULL ? if_full : if_refused]++;
    return 0;
}

static int add_reactions(struct writing *writing, uint64_t id) {
    struct history_job *job = writing->job;
    for (size_t i = 0; i < writing->post->reaction_count; i++) {
        const struct post_reaction *reaction = &post_reactions(writing->post)[i];
        struct change change = {
            .kind = CHANGE_REACT,
            .message = {.id = id, .author = catalog_author_at(&job->catalog, reaction->author)->uuid},
            .value = str_of(reaction->emoji)};
        if (count(writing, apply(writing, &change), &job->reactions, OMITTED_REACTION_LIMIT,
                  OMITTED_REACTION_ACCESS) != 0)
            return -1;
    }
    return 0;
}

// The export does not say who has pinned a message, so a moderator does it, or else any member. The newest messages come
// first, because a room has a limit.
static int add_pins(struct history_job *job, const struct chat_place *place) {
    struct writing writing = {job};
    const uint64_t *ids = (const void *)place->pins.data;
    const struct place_member *member;
    struct uuid pinner = {0};
    for (size_t i = 0; (member = place_member_at(place, i)) != NULL; i++) {
        if (!member->author->is_enabled) continue;
        pinner = member->author->uuid;
        if (member->is_moderator) break;
    }
    for (size_t i = place->pins.len / sizeof *ids; i-- > 0;) {
        struct change change = {.kind = CHANGE_PIN, .message = {.id = ids[i], .author = pinner}};
        if (count(&writing, apply(&writing, &change), &job->pins, OMITTED_PIN_LIMIT, OMITTED_PIN_ACCESS) != 0)
            return -1;
    }
    return 0;
}

// --- messages ------------------------------------------------------------------------------------------------

static enum outcome add_message(struct writing *writing, uint64_t root) {
    const struct post *post = writing->post;
    const struct chat_place *place = writing->place;
    bool is_direct = place->kind == PLACE_DIRECT;
    struct change change = {
        .kind = CHANGE_IMPORT,
        .message = {.room = {is_direct ? place_peer_of(place, writing->author)->uuid : place->room,
                             is_direct},
                    .author = writing->author->uuid,
                    .files.count = (uint8_t)post->file_count,
                    .sent_us = (uint64_t)post->at_ms * 1000,
                    .edited_ms = post->edited_ms},
        .value = post_body(post)};
    for (size_t i = 0; i < post->file_count; i++) change.message.files.ids[i] = post_files(post)[i].id;
    message_change_set_thread(&change, root);
    return history_import_message(&writing->job->database, &change, &writing->answer, &writing->job->err);
}

// `root` is the ID of the thread's root. The first message of a thread that the database accepts becomes that root.
static int write_post(struct history_job *job, const struct post *post, uint64_t *root) {
    struct writing writing = {job, post, catalog_place_at(&job->catalog, post->place),
                              catalog_author_at(&job->catalog, post->author)};
    struct chat_place *place = writing.place;
    job->line = post->line;
    if (place->kind == PLACE_GROUP && uuid_is_nil(&place->room) && rooms_create(job, place) != 0) return -1;
    for (size_t i = 0; i < post->file_count; i++)
        if (add_file(&writing, &post_files(post)[i]) != 0) return -1;
    enum outcome outcome = add_message(&writing, *root);
    if (outcome == OUTCOME_REPEATED) {
        job->catalog.omitted[OMITTED_PURGED]++;
        return delete_files(&writing);
    }
    if (outcome == OUTCOME_FULL)
        return err_set(&job->err, ERR_LIMIT,
                       "%.*s would start more than 10,000 direct conversations: remove some from the export",
                       (int)writing.author->login.len, writing.author->login.data);
    if (require(&writing, outcome) != 0) return -1;
    uint64_t id = writing.answer.message;
    if (post->thread != 0 && *root == 0) *root = id;
    place->newest_id = id;
    place->messages++;
    writing.author->messages++;
    job->messages++;
    job->files += post->file_count;
    for (size_t i = 0; i < post->file_count; i++) job->file_bytes += post_files(post)[i].entry.size;
    if (post->is_pinned && buf_append(&place->pins, &id, sizeof id) != 0)
        return err_set(&job->err, ERR_MEMORY, "out of memory");
    return add_reactions(&writing, id);
}

int messages_write(struct history_job *job, uint32_t threads) {
    uint64_t *roots = calloc((size_t)threads + 1, sizeof *roots);
    int rc = roots != NULL ? 0 : err_set(&job->err, ERR_MEMORY, "out of memory");
    for (size_t i = 0; roots != NULL && rc == 0 && i < spool_count(&job->spool); i++) {
        const struct post *post = spool_read(&job->spool, i, &job->err);
        assert(post == NULL || post->thread <= threads);
        if (post == NULL || write_post(job, post, &roots[post->thread]) != 0 ||
            job_continue(job, job->progress.done + post_size(post), job->messages) != 0)
            rc = -1;
    }
    free(roots);
    const struct chat_place *place;
    for (size_t i = 0; rc == 0 && (place = catalog_place_at(&job->catalog, i)) != NULL; i++)
        rc = add_pins(job, place);
    return rc;
}
