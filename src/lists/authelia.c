// Converts the users in Authelia's YAML file to records. See authelia.h.
#include "lists/authelia.h"

#include "lists/record.h"
#include "lists/yaml_tree.h"

#include <stdlib.h>
#include <string.h>

struct subject {
    struct str login, identifier;
};

struct authelia {
    struct yaml_tree tree;
    const struct tree_node *next;          // the key of the next user, or NULL
    struct str names[AUTHELIA_FIELDS_MAX]; // The first is "login".
    size_t name_count;
    struct buf subjects; // an array of struct subject, sorted by login
    size_t subject_at;   // the position of "sub" in `names`, or 0
    size_t pairwise;     // the number of identifiers with a sector, until they have been reported
    uint64_t step;       // Each user counts as this many bytes of the file.
};

// The values of one user, in the order of file->names. A missing field is NULL.
struct fields {
    const struct tree_node *of[AUTHELIA_FIELDS_MAX];
    unsigned depth; // the merge keys that are being followed
};

static const struct tree_node *next_key(const struct authelia *file, const struct tree_node *key) {
    return yaml_tree_next(&file->tree, yaml_tree_next(&file->tree, key));
}

static const struct tree_node *first_key(const struct authelia *file, const struct tree_node *node) {
    return node->kind == TREE_MAPPING ? yaml_tree_first(&file->tree, node) : NULL;
}

// Returns the text of a value, which is empty if the value is missing or null.
static struct str text_of(const struct authelia *file, const struct tree_node *node) {
    return !node || yaml_tree_is_null(&file->tree, node) ? STR("") : yaml_tree_text(&file->tree, node);
}

// --- the fields of a user -----------------------------------------------------------------------------------

// Returns the position of a field name, and adds the name if it is new. Returns 0 and sets `err` if it cannot.
static size_t place_of(struct authelia *file, struct str name, struct err *err) {
    for (size_t i = 1; i < file->name_count; i++)
        if (str_equal(file->names[i], name)) return i;
    // Field names appear in reports, and this one is probably part of a password or hash.
    if (memchr(name.ptr, '$', name.len)) {
        err_set(err, ERR_INVALID,
                "a field name contains $; put a space after each colon, and quotes around the hash");
        return 0;
    }
    if (file->name_count < AUTHELIA_FIELDS_MAX && name.len <= AUTHELIA_NAME_MAX) {
        file->names[file->name_count] = name;
        return file->name_count++;
    }
    err_set(err, ERR_LIMIT,
            "the users may have %u different fields, with names of up to %u bytes; check the indentation",
            AUTHELIA_FIELDS_MAX - 1, AUTHELIA_NAME_MAX);
    return 0;
}

static int merge(struct authelia *file, const struct tree_node *source, struct fields *fields,
                 struct err *err);

// Adds the values of a mapping to `fields`, which keeps those that it has. The mapping's own values take
// precedence over merged ones, wherever its merge key is.
static int collect(struct authelia *file, const struct tree_node *mapping, struct fields *fields,
                   struct err *err) {
    const struct tree_node *merged = NULL;
    bool given[AUTHELIA_FIELDS_MAX] = {0}; // The first stands for the merge key.
    if (mapping->kind != TREE_MAPPING)
        return err_set(err, ERR_INVALID,
                       "expected fields such as displayname and password; indent them below the login");
    for (const struct tree_node *key = first_key(file, mapping); key; key = next_key(file, key)) {
        const struct tree_node *value = yaml_tree_next(&file->tree, key);
        bool merges = yaml_tree_is_merge(&file->tree, key);
        size_t at = merges ? 0 : place_of(file, yaml_tree_text(&file->tree, key), err);
        if (!merges && at == 0) return -1;
        if (given[at])
            return err_set(err, ERR_INVALID, "the field on line %u is given twice; keep only one", key->line);
        given[at] = true;
        if (merges)
            merged = value;
        else if (!fields->of[at])
            fields->of[at] = value;
    }
    if (!merged) return 0;
    // Aliases can nest merge keys far deeper than the text does, and each level takes stack space.
    if (++fields->depth > YAML_ANCHORS_MAX)
        return err_set(err, ERR_LIMIT,
                       "the merge keys are nested more than %u levels deep; write the fields out",
                       YAML_ANCHORS_MAX);
    int status = merge(file, merged, fields, err);
    fields->depth--;
    return status;
}

// The value of a merge key is a mapping, or a sequence of mappings in which the earlier ones take precedence.
static int merge(struct authelia *file, const struct tree_node *source, struct fields *fields,
                 struct err *err) {
    bool several = source->kind == TREE_SEQUENCE;
    for (const struct tree_node *one = several ? yaml_tree_first(&file->tree, source) : source; one;
         one = several ? yaml_tree_next(&file->tree, one) : NULL) {
        if (one->kind != TREE_MAPPING)
            return err_set(err, ERR_INVALID, "the merge key on line %u needs a mapping, as in <<: *defaults",
                           source->line);
        if (collect(file, one, fields, err)) return -1;
    }
    return 0;
}

static int collect_user(struct authelia *file, const struct tree_node *key, struct fields *fields,
                        struct err *err) {
    const struct tree_node *user = yaml_tree_next(&file->tree, key);
    if (key->size + user->size <= LIST_RECORD_MAX) return collect(file, user, fields, err);
    return err_set(err, ERR_LIMIT,
                   "the user's fields are longer than %u bytes; remove those that Herald does not use",
                   LIST_RECORD_MAX);
}

// --- identifiers --------------------------------------------------------------------------------------------

static int compare_subjects(const void *one, const void *other) {
    // The tree terminates its texts, and they contain no NUL.
    return strcmp(((const struct subject *)one)->login.ptr, ((const struct subject *)other)->login.ptr);
}

static struct str field_text(const struct authelia *file, const struct tree_node *mapping, const char *name) {
    for (const struct tree_node *key = first_key(file, mapping); key; key = next_key(file, key))
        if (str_equal_text(yaml_tree_text(&file->tree, key), name))
            return text_of(file, yaml_tree_next(&file->tree, key));
    return STR("");
}

static int read_subjects(struct authelia *file, const struct tree_node *list, struct err *err) {
    for (const struct tree_node *item = yaml_tree_first(&file->tree, list); item;
         item = yaml_tree_next(&file->tree, item)) {
        struct subject subject = {field_text(file, item, "username"), field_text(file, item, "identifier")};
        if (subject.login.len == 0 || subject.identifier.len == 0)
            return err_set(
                err, ERR_INVALID,
                "line %u: the entry needs a username and an identifier; export the identifiers again",
                item->line);
        if (field_text(file, item, "sector_id").len > 0)
            file->pairwise++;
        else if (buf_append(&file->subjects, &subject, sizeof subject))
            return err_set(err, ERR_MEMORY, "out of memory");
    }
    struct subject *all = (void *)file->subjects.data;
    size_t count = file->subjects.len / sizeof *all;
    if (count > 0) qsort(all, count, sizeof *all, compare_subjects);
    for (size_t i = 1; i < count; i++)
        if (compare_subjects(&all[i - 1], &all[i]) == 0)
            return err_set(
                err, ERR_INVALID,
                "line %u: the list has two identifiers without a sector_id for one user; keep only one",
                list->line);
    file->subject_at = place_of(file, STR("sub"), err);
    return file->subject_at ? 0 : -1;
}

static struct str subject_of(const struct authelia *file, struct str login) {
    const struct subject wanted = {.login = login}, *found = NULL;
    if (file->subjects.len > 0)
        found = bsearch(&wanted, file->subjects.data, file->subjects.len / sizeof wanted, sizeof wanted,
                        compare_subjects);
    return found ? found->identifier : STR("");
}

// --- the file -----------------------------------------------------------------------------------------------

// Finds the value of a top-level key in any document. It leaves *found as it is if there is none.
static int find_section(const struct authelia *file, const struct tree_node *root, const char *name,
                        const struct tree_node **found, struct err *err) {
    for (const struct tree_node *document = yaml_tree_first(&file->tree, root); document;
         document = yaml_tree_next(&file->tree, document)) {
        for (const struct tree_node *key = first_key(file, document); key; key = next_key(file, key)) {
            if (!str_equal_text(yaml_tree_text(&file->tree, key), name)) continue;
            if (*found)
                return err_set(err, ERR_INVALID,
                               "line %u: the key \"%s\" is given twice; join the two sections", key->line,
                               name);
            *found = yaml_tree_next(&file->tree, key);
        }
    }
    return 0;
}

// A user who is not indented would be taken for a section that is only there for its anchor.
static int check_strays(const struct authelia *file, const struct tree_node *root,
                        const struct tree_node *users, struct err *err) {
    for (const struct tree_node *document = yaml_tree_first(&file->tree, root); document;
         document = yaml_tree_next(&file->tree, document))
        for (const struct tree_node *key = first_key(file, document); key; key = next_key(file, key)) {
            const struct tree_node *value = yaml_tree_next(&file->tree, key);
            if (value > users && field_text(file, value, "password").len > 0)
                return err_set(err, ERR_INVALID, "line %u: this user is outside \"users\"; indent the user",
                               key->line);
        }
    return 0;
}

static int refuse_other_yaml(struct err *err) {
    return err_set(
        err, ERR_INVALID,
        "this YAML file is not Authelia's user file, which maps logins to a displayname and a password "
        "under the key \"users\"; convert other lists to CSV or JSON");
}

// Collects the field names of all users. The error of an invalid user is reported when that user is read.
static int survey(struct list *reader, const struct tree_node *users, struct err *err) {
    struct authelia *file = reader->authelia;
    size_t count = 0;
    bool recognized = false;
    file->next = first_key(file, users);
    for (const struct tree_node *key = file->next; key; key = next_key(file, key), count++) {
        struct err ignored;
        if (yaml_tree_is_merge(&file->tree, key))
            return err_set(
                err, ERR_INVALID,
                "line %u: a merge key can add fields to a user, but cannot add users; list the users here",
                key->line);
        (void)collect_user(file, key, &(struct fields){0}, &ignored);
    }
    for (size_t i = 1; i < file->name_count; i++)
        recognized |=
            str_equal_text(file->names[i], "displayname") || str_equal_text(file->names[i], "password");
    if (count == 0 || !recognized) return refuse_other_yaml(err);
    file->step = reader->held.len / count;
    return 0;
}

static int read_file(struct list *reader, struct err *err) {
    struct authelia *file = reader->authelia;
    const struct tree_node *users = NULL, *identifiers = NULL;
    const struct tree_node *root = yaml_tree_read(&file->tree, decode_unmarked(buf_str(&reader->held)), err);
    file->names[file->name_count++] = STR("login");
    if (!root || find_section(file, root, "users", &users, err) ||
        find_section(file, root, "identifiers", &identifiers, err))
        return -1;
    if (!users && identifiers)
        return err_set(err, ERR_INVALID,
                       "the file has only Authelia's identifiers; append it to the user file, as "
                       "docs/admin/moving.md shows");
    if (!users) return refuse_other_yaml(err);
    if (yaml_tree_is_null(&file->tree, users) || (users->kind == TREE_MAPPING && !first_key(file, users)))
        return err_set(err, ERR_ABSENT, "line %u: no users found; indent them below \"users\"", users->line);
    if (survey(reader, users, err) || check_strays(file, root, users, err)) return -1;
    return identifiers ? read_subjects(file, identifiers, err) : 0;
}

void authelia_open(struct list *reader) {
    struct secret_digest options = reader->chain;
    reader->authelia = calloc(1, sizeof *reader->authelia);
    if (!reader->authelia)
        err_set(&reader->failure, ERR_MEMORY, "out of memory");
    else
        (void)read_file(reader, &reader->failure);
    // Any part of the file can affect a user, so an import resumes only if the whole file is unchanged.
    secret_digest2(&(struct secret_key){.bytes = "herald import chain"},
                   (struct str){(const char *)options.bytes, sizeof options.bytes}, buf_str(&reader->held),
                   &reader->chain);
    buf_wipe(&reader->held);
}

void authelia_close(struct authelia *file) {
    if (!file) return;
    yaml_tree_fini(&file->tree);
    buf_free(&file->subjects);
    free(file);
}

// --- records ------------------------------------------------------------------------------------------------

static int take_groups(const struct authelia *file, const struct tree_node *list, struct list_record *record,
                       struct err *err) {
    if (list->kind == TREE_TEXT)
        return record_add_groups(record, text_of(file, list)) ? err_set(err, ERR_MEMORY, "out of memory") : 0;
    for (const struct tree_node *item = yaml_tree_first(&file->tree, list); item;
         item = yaml_tree_next(&file->tree, item)) {
        if (list->kind != TREE_SEQUENCE || item->kind != TREE_TEXT)
            return err_set(err, ERR_INVALID,
                           "the groups on line %u must be a list of names, such as [admins, dev]",
                           item->line);
        if (record_add_own_group(record, record_trim(text_of(file, item))))
            return err_set(err, ERR_MEMORY, "out of memory");
    }
    return 0;
}

// Reads the groups, and refuses a list or a mapping in any other field that is imported. Also refuses an
// unused field that is really another user, indented too far.
static int take_nested(const struct list *reader, const struct fields *fields, struct list_record *record,
                       struct err *err) {
    const struct authelia *file = reader->authelia;
    for (size_t i = 1; i < file->name_count; i++) {
        const struct tree_node *value = fields->of[i];
        const char *column = value ? columns_is(&reader->columns, i) : NULL;
        if (column && strcmp(column, columns_key(COLUMN_GROUPS)) == 0) {
            if (take_groups(file, value, record, err)) return -1;
        } else if (column && value->kind != TREE_TEXT) {
            return err_set(
                err, ERR_INVALID,
                "the %s on line %u must be one value; put quotes around a value that starts with { or [",
                column, value->line);
        } else if (value && field_text(file, value, "password").len > 0 &&
                   field_text(file, value, "displayname").len > 0) {
            return err_set(err, ERR_INVALID, "line %u belongs to another user; indent all logins equally",
                           value->line);
        }
    }
    return 0;
}

enum list_result authelia_next(struct list *reader, struct list_record *record, struct err *err) {
    struct authelia *file = reader->authelia;
    const struct tree_node *key = file->next;
    struct fields fields = {0};
    struct members members = {.count = 0};
    if (!key) return LIST_END;
    file->next = next_key(file, key);
    reader->line = reader->lines = key->line;
    reader->offset += file->step;
    record_clear(record);
    if (collect_user(file, key, &fields, err)) return LIST_WRONG;
    struct str login = yaml_tree_text(&file->tree, key);
    for (size_t i = 0; i < file->name_count; i++) {
        struct str text = i == 0 ? login : text_of(file, fields.of[i]);
        if (i > 0 && i == file->subject_at && text.len == 0) text = subject_of(file, login);
        if (members_add(&members, file->names[i], NULL, text, err)) return LIST_WRONG;
    }
    if (record_find_members(reader, &members, err) || take_nested(reader, &fields, record, err))
        return LIST_WRONG;
    if (file->pairwise > 0 &&
        buf_printf(&reader->words, "%sidentifiers with a sector_id are not imported (the file has %zu)",
                   reader->words.len > 0 ? "; " : "", file->pairwise))
        return record_no_memory(err);
    file->pairwise = 0;
    return record_take_members(reader, &members, record, err);
}
