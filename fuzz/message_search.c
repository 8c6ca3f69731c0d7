// Message search, from the query to the JSON pages of GET /v1/messages. The input is a struct options and the query,
// optionally followed by a line break and an activity.
//
// No query may cause an error. The pages must be valid JSON, and must list exactly the matching messages that the user
// may read, in order. A message that quotes the query must match it, and the index must never hide a match.
#include "database.h"
#include "http/messaging/history_page.h"
#include "store/messages/message_index.h"
#include "wire/value.h"

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { ANN = 1, BOB, CEM, DAN, GENERAL, STAFF, OPEN, PRIVATE };
static const char *const names[] = {"",      "ann",   "bob",     "cem", "dan", GENERAL_ALIAS,
                                    "staff", "@open", "@private"};
#define BIT(user) (1u << (user))

// Each field is a digit in the corpus. A room of 0 means all rooms, and an author of 0 means all authors.
struct options {
    uint8_t reader, room, author, restricted, forward, limit;
};

static const char *const bodies[] = {
    "{\"content\":\"The quick fox says \\\"don’t\\\" at 10.0.0.1\"}",
    "{\"content\":\"Straße Übung ｑｕｉｚ 北京 한국어 привет مَدْرَسَة ٣ 😀\",\"tag\":[{\"name\":\"fox\"}]}",
    "{\"type\":\"Deploy\",\"build\":42,\"note\":\"100% a_b; NEAR(x*) OR 'y' --\"}",
};

// The fuzzer's own record of each message and its permitted readers.
static struct sample {
    uint64_t id;
    unsigned author, room, readers, body;
} samples[64];
static size_t sample_count;

static struct store *store;
static struct parser *parser;

// --- the database ------------------------------------------------------------------------------------------

static struct change changing_message(enum change_kind kind, const struct sample *sample) {
    struct change change;
    message_change_init(&change, (int)kind, NOW_MS * 1000);
    change.message.id = sample->id;
    change.message.author = id_of(sample->author);
    change.message.room =
        (struct room_ref){sample->room == GENERAL ? room_general : id_of(sample->room), sample->room <= DAN};
    change.value = str_of(kind == CHANGE_ERASE ? names[sample->author] : bodies[sample->body]);
    return change;
}

// Posts every body. `room` is a user for a direct message.
static void post(unsigned author, unsigned room, unsigned other_readers) {
    for (unsigned body = 0; body < COUNT(bodies); body++) {
        struct sample *sample = &samples[sample_count++];
        *sample = (struct sample){0, author, room, BIT(author) | other_readers, body};
        sample->id = apply(store, changing_message(CHANGE_MESSAGE, sample));
    }
}

static void post_everywhere(void) {
    post(DAN, GENERAL, BIT(ANN) | BIT(BOB) | BIT(CEM));
    post(BOB, STAFF, BIT(ANN));
    post(CEM, OPEN, BIT(BOB));
    post(ANN, PRIVATE, 0);
    post(ANN, BOB, BIT(BOB));
    post(CEM, DAN, BIT(DAN));
}

// Bob joins the group after its first messages, and Cem leaves it. About half of the messages are in the index.
int LLVMFuzzerInitialize(int *argc, char ***argv) {
    struct database database;
    (void)argc, (void)argv;
    database_begin(&database);
    store = database.store;
    for (unsigned user = ANN; user <= DAN; user++)
        apply(store, adding_user(user, names[user], "A \"name\"", NULL));
    apply(store, adding_group(STAFF, names[STAFF]));
    apply(store, changing_member(CHANGE_MEMBER_ADD, STAFF, ANN));
    apply(store, changing_member(CHANGE_MEMBER_ADD, STAFF, CEM));
    apply(store, creating_room(CEM, OPEN, names[OPEN], false));
    apply(store, joining_room(OPEN, BOB));
    apply(store, creating_room(ANN, PRIVATE, names[PRIVATE], true));
    post(ANN, STAFF, 0);
    apply(store, changing_member(CHANGE_MEMBER_ADD, STAFF, BOB));
    post_everywhere();
    check(store_commit(store, NULL) == 0 && store_index_step(store, NULL) == 0 &&
          store_begin(store, NULL) == 0);
    post_everywhere();
    apply(store, changing_member(CHANGE_MEMBER_REMOVE, STAFF, CEM));
    samples[0].body = 1;
    apply(store, changing_message(CHANGE_EDIT, &samples[0]));
    samples[1].readers = 0;
    apply(store, changing_message(CHANGE_ERASE, &samples[1]));
    database_finish(&database);
    parser = parser_open(STORED_MESSAGE_MAX, PARSER_DEPTH_MAX);
    check(parser != NULL);
    return 0;
}

// --- searching ---------------------------------------------------------------------------------------------

static bool matches(struct message_search *search, struct str activity) {
    uint8_t signature[SIGNATURE_MAX];
    int result = message_search_matches(search, activity);
    check(result >= 0);
    if (result == 1 && search->probe.count > 0) {
        signature_write(buf_str(&search->text), signature);
        check(probe_passes(&search->probe, signature, signature_size_of(buf_str(&search->text))));
    }
    return result == 1;
}

static void check_quotation_matches(struct message_search *search, struct str query) {
    struct buf activity = {0};
    struct json_writer json = json_begin(&activity);
    json_put_str(&json, "content", query);
    check(json_end(&json) == 0 && matches(search, buf_str(&activity)));
    buf_free(&activity);
}

static bool is_selected(const struct sample *sample, const struct options *options) {
    unsigned room = sample->room == options->reader ? sample->author : sample->room;
    if (options->restricted && (room <= DAN || room == PRIVATE)) return false;
    return (sample->readers & BIT(options->reader)) != 0 && (options->room == 0 || options->room == room) &&
           (options->author == 0 || options->author == sample->author);
}

static void list_expected(const struct options *options, struct message_search *search, struct buf *ids) {
    bool matching[COUNT(bodies)];
    for (size_t i = 0; i < COUNT(bodies); i++) matching[i] = matches(search, str_of(bodies[i]));
    for (size_t i = 0; i < sample_count; i++) {
        const struct sample *sample = &samples[options->forward ? i : sample_count - 1 - i];
        if (matching[sample->body] && is_selected(sample, options))
            check(buf_append_u64(ids, sample->id) == 0);
    }
}

// Appends the IDs of one page, and moves the request to the next page. Returns false if there is none.
static bool read_page(struct page_request *request, struct buf *ids) {
    buf_truncate(&request->job.body, 0);
    int found;
    // The job has no start time, so it pauses and ends its page as early as it can.
    while ((found = history_page_query(&request->job, store)) == HISTORY_PAUSED) continue;
    check(found >= 0);
    if (found == 0) return false;
    const struct value *page = value_read(parser, buf_str(&request->job.body), &request->job.err);
    check(page != NULL && text_is_utf8(buf_str(&request->job.body)));
    const struct value *messages = value_member(page, "messages"), *message;
    check(value_count(messages) <= request->limit);
    for (struct value_walk walk = value_walk(messages); (message = value_next(&walk)) != NULL;)
        check(buf_append_str(ids, value_member_text(message, "id")) == 0);
    return text_parse_u64(value_member_text(page, "next"),
                          request->forward ? &request->after : &request->before);
}

static void list_found(const struct options *options, struct str query, struct buf *ids) {
    struct page_request request = {.job.lane = HISTORY_SEARCHES,
                                   .name = {.reader = id_of(options->reader),
                                            .scope = options->restricted ? ROOMS_NOT_DIRECT : ROOMS_ALL,
                                            .given = options->room != 0,
                                            .direct = options->room != 0 && options->room <= DAN},
                                   .before = MESSAGE_ID_MAX,
                                   .forward = options->forward,
                                   .searches = true,
                                   .has_author = options->author != 0,
                                   .author.uuid = id_of(options->author),
                                   .limit = options->limit};
    check(str_copy(str_of(names[options->room]), request.name.text, sizeof request.name.text));
    check(str_copy(query, request.query, sizeof request.query));
    while (read_page(&request, ids)) continue;
    buf_free(&request.job.body);
}

static uint8_t digit(uint8_t byte, unsigned least, unsigned most) {
    return (uint8_t)(least + (uint8_t)(byte - '0' - (int)least) % (most - least + 1));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct message_search search;
    struct buf expected = {0}, found = {0};
    if (size < sizeof(struct options)) return 0;
    const struct options options = {digit(data[0], ANN, DAN), digit(data[1], 0, PRIVATE),
                                    digit(data[2], 0, DAN),   digit(data[3], 0, 1),
                                    digit(data[4], 0, 1),     digit(data[5], 1, 50)};
    struct str rest = {(const char *)data + sizeof options, size - sizeof options}, query = STR("");
    (void)text_line(&rest, &query);
    // The route refuses these queries with status 400.
    if (query.len > MESSAGE_SEARCH_MAX || !text_is_utf8(query) || contains(query, STR("\0"))) return 0;
    check(message_search_init(&search, query) == 0);
    check_quotation_matches(&search, query);
    if (rest.len > 0) (void)matches(&search, rest);
    list_expected(&options, &search, &expected);
    list_found(&options, query, &found);
    check(str_equal(buf_str(&found), buf_str(&expected)));
    message_search_fini(&search);
    buf_free(&expected);
    buf_free(&found);
    return 0;
}
