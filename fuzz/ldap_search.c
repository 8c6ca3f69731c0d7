// LDAP searches and compares, from the request to the encoded entries. The input is one byte that selects the bound
// client, and one LDAP message.
//
// Each request runs on the complete database, and on a database that has only what the client may see. The responses
// must be equal, so neither an entry nor the effect of a filter reveals anything else. Entries must be well formed,
// unique, and in the client's subtrees. Paging, short steps and indexes must not change the set of entries.
#include "database.h"
#include "ldap/search_cache.h"
#include "ldap/searches.h"

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
size_t LLVMFuzzerMutate(uint8_t *data, size_t size, size_t capacity);
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t capacity, unsigned seed);

enum { TAG_CONSTRUCTED = 0x20, TAG_SEARCH_ENTRY = 0x64 };
enum { ANN = 1, BOB, CEM, DAN, STAFF, BOARD, CROWD, CROWD_END = CROWD + 30 }; // The users fill two batches.

// Each level sees what the previous level sees. No client has the last level.
enum level { LEVEL_ANN, LEVEL_STAFF_APP, LEVEL_OPEN_APP, LEVEL_COMPLETE };

static const struct client {
    enum level level;
    bool sees_people, sees_unix; // A client without either is anonymous.
} clients[] = {
    {LEVEL_ANN, false, false},      {LEVEL_ANN, true, false},       {LEVEL_ANN, false, true},
    {LEVEL_STAFF_APP, true, false}, {LEVEL_STAFF_APP, false, true}, {LEVEL_STAFF_APP, true, true},
    {LEVEL_OPEN_APP, true, false},  {LEVEL_OPEN_APP, true, true},
};

static struct store *stores[LEVEL_COMPLETE + 1];
static struct app apps[LEVEL_COMPLETE];
static struct dn_base base;
static struct codec *codec;

// --- the databases -----------------------------------------------------------------------------------------

// The databases below `least` get another change, because paging cookies contain database revisions.
static void add(enum level least, struct change change) {
    for (enum level level = 0; level <= LEVEL_COMPLETE; level++)
        apply(stores[level], level >= least ? change : change_setting(CHANGE_SETTING_PUT, "other", ""));
}

static void add_unix(enum level least, unsigned owner, struct unix_fields fields) {
    struct buf value = {0};
    fields.number = UNIX_NUMBER_FIRST + owner;
    fields.chosen = UNIX_NUMBER;
    check(unix_fields_encode(&fields, &value) == 0);
    add(least,
        (struct change){
            .kind = CHANGE_UNIX_ADD, .member = id_of(owner), .machine = true, .value = buf_str(&value)});
    buf_free(&value);
}

// Only the complete database has the password hash, and an address that is not verified.
static void add_user(enum level least, struct change user, bool verified) {
    user.verified = verified;
    apply(stores[LEVEL_COMPLETE], user);
    (void)str_copy(STR("$other"), user.secret_hash, sizeof user.secret_hash);
    if (!verified) user.email = (struct email){0};
    for (enum level level = 0; level < LEVEL_COMPLETE; level++)
        apply(stores[level], level >= least ? user : change_setting(CHANGE_SETTING_PUT, "other", ""));
}

static void fill_databases(void) {
    struct change disabled = adding_user(DAN, "dan", "Dan", "dan@example.org");
    struct change key = change_credential(CREDENTIAL_SSH_KEY, 1, ANN);
    char login[16];
    disabled.disabled = true;
    key.value = STR("ssh-ed25519 AAAA");
    add_user(LEVEL_ANN, adding_user(ANN, "Ann", "Ann Müller: QA", "ann@example.org"), true);
    add_user(LEVEL_STAFF_APP, adding_user(BOB, "bob", "", "bob@example.org"), false);
    add_user(LEVEL_OPEN_APP, adding_user(CEM, "cem", "Cem Öz", "cem@example.org"), true);
    add_user(LEVEL_COMPLETE, disabled, true);
    for (unsigned user = CROWD; user < CROWD_END; user++) {
        (void)snprintf(login, sizeof login, "ü+%u,", user);
        add_user(LEVEL_OPEN_APP, adding_user(user, login, "", NULL), false);
    }
    add(LEVEL_ANN, adding_group(STAFF, "staff"));
    add(LEVEL_STAFF_APP, adding_group(BOARD, "Board"));
    add(LEVEL_ANN, changing_member(CHANGE_MEMBER_ADD, STAFF, ANN));
    add(LEVEL_COMPLETE, changing_member(CHANGE_MEMBER_ADD, STAFF, DAN));
    add(LEVEL_STAFF_APP, changing_member(CHANGE_MEMBER_ADD, STAFF, BOB));
    add(LEVEL_OPEN_APP, changing_member(CHANGE_MEMBER_ADD, BOARD, CEM));
    add_unix(LEVEL_ANN, ANN, (struct unix_fields){.name = "ann", .home = "/home/ann", .shell = "/bin/sh"});
    add_unix(LEVEL_STAFF_APP, BOB, (struct unix_fields){.name = "bob", .home = "/home/bob"});
    add_unix(LEVEL_OPEN_APP, CEM, (struct unix_fields){.name = "cem", .home = "/home/cem"});
    add_unix(LEVEL_COMPLETE, DAN, (struct unix_fields){.name = "dan", .home = "/home/dan"});
    add_unix(LEVEL_STAFF_APP, STAFF, (struct unix_fields){.is_group = true, .name = "herald-staff"});
    add(LEVEL_ANN, key);
    add(LEVEL_COMPLETE, change_credential(CREDENTIAL_APP_PASSWORD, 2, ANN));
}

int LLVMFuzzerInitialize(int *argc, char ***argv) {
    struct database databases[COUNT(stores)];
    (void)argc, (void)argv;
    for (size_t i = 0; i < COUNT(stores); i++) {
        database_begin(&databases[i]);
        stores[i] = databases[i].store;
    }
    fill_databases();
    for (size_t i = 0; i < COUNT(stores); i++) database_finish(&databases[i]);
    apps[LEVEL_STAFF_APP].settings = (struct app_settings){.group_count = 1, .groups = {id_of(STAFF)}};
    apps[LEVEL_OPEN_APP].settings.flags = APP_EVERYONE;
    codec = codec_open();
    check(codec != NULL && dn_base_init(&base, "dc=x"));
    return 0;
}

// --- requests ----------------------------------------------------------------------------------------------

struct result {
    enum ldap_code code;
    struct buf entries; // the encoded entries of all pages
    struct buf done;    // the last response
};

static void result_free(struct result *result) {
    buf_free(&result->entries);
    buf_free(&result->done);
}

static const struct ldap_response *read_pages(struct ldap_search *search, struct ldap_request request,
                                              struct search_step *step) {
    for (;;) {
        const struct ldap_response *response = NULL;
        step->entries = 0;
        ldap_search_start(search, step->view, codec, &request, 0);
        while (response == NULL) response = ldap_search_step(search, step);
        check(!request.search.paged || step->entries <= (unsigned)request.search.page_size);
        if (response->cookie == NULL || response->cookie->len == 0) return response;
        request.search.cookie = *response->cookie;
    }
}

// A search of the complete database takes the shortest possible steps.
static struct result run(const struct client *client, enum level level, const struct ldap_request *request) {
    struct result result = {0};
    struct account ann;
    struct search_cache cache = {0};
    struct view view = {.store = stores[level],
                        .cache = &cache,
                        .base = &base,
                        .sees_people = client->sees_people,
                        .sees_unix = client->sees_unix};
    struct search_step step = {&view, codec, &result.entries, SIZE_MAX,
                               level == LEVEL_COMPLETE ? 0 : UINT64_MAX};
    struct ldap_search *search = ldap_search_open();
    check(search != NULL && store_find(view.store, "ann", &ann, NULL, NULL) == 1);
    if (client->level != LEVEL_ANN)
        view.app = &apps[client->level];
    else if (client->sees_people || client->sees_unix)
        view.user = &ann;
    const struct ldap_response *response = request->operation == OPERATION_SEARCH
                                               ? read_pages(search, *request, &step)
                                               : ldap_search_compare(search, &view, request);
    check(!view.failed &&
          ldap_write_response(codec, request->id, request->operation, response, &result.done) == 0);
    result.code = response->code;
    ldap_search_close(search);
    view_free(&view);
    search_cache_fini(&cache);
    return result;
}

// --- properties --------------------------------------------------------------------------------------------

static struct str take(struct str *input, unsigned long tag) {
    struct str contents;
    check(codec_get(codec, input, tag, &contents));
    return contents;
}

static void check_dn(const struct client *client, struct str dn) {
    struct buf normal = {0};
    check(dn_normalize(dn, &normal) == NORMALIZED);
    buf_free(&normal);
    if (contains(dn, STR("ou=")))
        check(contains(dn, STR("ou=unix")) ? client->sees_unix : client->sees_people);
    else
        check(dn.len == 0 || client->sees_people || client->sees_unix);
}

static void check_attribute(struct str attribute, bool types_only) {
    check(attribute_bit(attribute_find(take(&attribute, TAG_STRING), true)) != 0);
    struct str values = take(&attribute, TAG_SET);
    check(attribute.len == 0 && (values.len == 0) == types_only);
    while (values.len > 0) {
        struct str value = take(&values, TAG_STRING);
        check(value.len > 0 && text_is_utf8(value));
    }
}

static void check_entries(const struct client *client, const struct ldap_request *request,
                          struct str entries) {
    for (int count = 1, id; entries.len > 0; count++) {
        struct str message = take(&entries, TAG_SEQUENCE);
        check(!contains(entries, message));
        check(request->search.size_limit == 0 || count <= request->search.size_limit);
        check(codec_get_int(codec, &message, TAG_INTEGER, &id) && id == request->id);
        struct str entry = take(&message, TAG_SEARCH_ENTRY);
        check_dn(client, take(&entry, TAG_STRING));
        struct str attributes = take(&entry, TAG_SEQUENCE);
        check(message.len == 0 && entry.len == 0);
        while (attributes.len > 0)
            check_attribute(take(&attributes, TAG_SEQUENCE), request->search.types_only);
    }
}

// Repeats a search without paging, and with a filter that is negated twice and so cannot use an index.
static void check_scan_agrees(const struct client *client, struct ldap_request request, struct str entries) {
    struct buf filter = {0};
    if (request.search.paged && (request.search.page_size == 0 || request.search.cookie.len > 0)) return;
    codec_begin(codec, TAG_NOT);
    codec_put(codec, TAG_NOT, request.search.filter);
    codec_end(codec);
    check(codec_flush(codec, &filter) == 0);
    request.search.filter = buf_str(&filter);
    request.search.paged = false;
    struct result scan = run(client, client->level, &request);
    if (scan.code != CODE_PROTOCOL_ERROR) { // The negations can exceed the limit on nesting.
        check(scan.code == CODE_SUCCESS && scan.entries.len == entries.len);
        while (entries.len > 0) check(contains(buf_str(&scan.entries), take(&entries, TAG_SEQUENCE)));
    }
    result_free(&scan);
    buf_free(&filter);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct ldap_request request;
    if (size == 0 || !ldap_request_decode(codec, (struct str){(const char *)data + 1, size - 1}, &request) ||
        (request.operation != OPERATION_SEARCH && request.operation != OPERATION_COMPARE))
        return 0;
    const struct client *client = &clients[data[0] % COUNT(clients)];
    struct result actual = run(client, LEVEL_COMPLETE, &request),
                  permitted = run(client, client->level, &request);
    check(str_equal(buf_str(&actual.entries), buf_str(&permitted.entries)));
    check(str_equal(buf_str(&actual.done), buf_str(&permitted.done)));
    check_entries(client, &request, buf_str(&actual.entries));
    if (actual.code == CODE_SUCCESS) check_scan_agrees(client, request, buf_str(&actual.entries));
    result_free(&actual);
    result_free(&permitted);
    return 0;
}

// --- mutation ----------------------------------------------------------------------------------------------

// Copies a message to the codec, and mutates the contents of its element number `chosen`. Returns false if it has none.
static bool mutate_element(struct str message, unsigned chosen) {
    struct str open[8] = {message}, contents; // The codec writes no deeper nesting.
    uint8_t bytes[512];
    unsigned long tag;
    unsigned count = 0;
    for (size_t depth = 1; depth > 0;) {
        if (!codec_next(codec, &open[depth - 1], &tag, &contents) || tag > UINT8_MAX) {
            if (--depth > 0) codec_end(codec);
        } else if (count++ == chosen && contents.len <= sizeof bytes) {
            memcpy(bytes, contents.ptr, contents.len);
            codec_put(codec, tag,
                      (struct str){(const char *)bytes, LLVMFuzzerMutate(bytes, contents.len, sizeof bytes)});
        } else if ((tag & TAG_CONSTRUCTED) != 0 && depth < COUNT(open)) {
            codec_begin(codec, tag);
            open[depth++] = contents;
        } else {
            codec_put(codec, tag, contents);
        }
    }
    return count > chosen;
}

// libFuzzer's own mutations cannot resize a value, because the lengths of all enclosing elements must change with it.
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t capacity, unsigned seed) {
    struct buf message = {0};
    if (size > 0 && mutate_element((struct str){(const char *)data + 1, size - 1}, seed % 40) &&
        codec_flush(codec, &message) == 0 && message.len < capacity) {
        memcpy(data + 1, message.data, message.len);
        size = message.len + 1;
    } else {
        codec_discard(codec);
        size = LLVMFuzzerMutate(data, size, capacity);
    }
    buf_free(&message);
    return size;
}
