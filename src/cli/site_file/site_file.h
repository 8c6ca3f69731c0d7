// Reads a site file into the entries that `herald apply` sends to the server.
//
//   users:                       section
//     ida:                       entry      ──►  kind "user", name "ida", body {"name":"Ida Roth","admin":true}
//       name: Ida Roth           key
//       admin: yes
//
// This side checks the keys and the form of the values, and reads the secrets. The server checks everything else
// (http/site_file/site_plan.h). A message never quotes an unknown key or a path, because a missing quote or a wrong key can
// put a secret there.
#pragma once

#include "cli/manage/app_fields.h"
#include "lists/yaml_tree.h"

#define SITE_FILE_MAX    (4u << 20) // bytes
#define SITE_ENTRIES_MAX 1000u
#define SITE_TOO_MANY    "the limit is 1000 entries in a file; split it, or add users with herald user import"

#define SITE_VAULT_MARK   "$ANSIBLE_VAULT;"
#define SITE_IS_ENCRYPTED "the file is encrypted; decrypt it with ansible-vault, or let Ansible copy it"

// The sections are written in this order, so that an entry can name those of earlier sections.
enum site_kind { SITE_SETTING, SITE_USER, SITE_GROUP, SITE_APP, SITE_WEBHOOK, SITE_TOKEN, SITE_KIND_COUNT };

struct site_section {
    const char *name, *kind;
    const char *command;               // Its options are the keys.
    const struct option_field *fields; // ends with a row that has no name
    const char *other_keys[2];         // the keys that are not options, apart from the secret
    const char *secret_key, *secret_file_key, *secret_field;
    bool ignores_case; // of the entries' names
};
extern const struct site_section site_sections[SITE_KIND_COUNT];

struct site_pair {
    const char *key;
    uint32_t line;
    const struct tree_node *value;
};

struct site_mapping { // Start with all zeros, and free `pairs` at the end.
    struct site_pair *pairs;
    size_t count;
};

struct site_object {
    enum site_kind kind;
    const char *name;
    struct login parsed; // It is empty unless the name is valid and its section ignores case.
    uint32_t line;
    size_t position; // in the order of reading
    struct site_mapping keys;
    struct buf body;
    const struct tree_node *members; // NULL if the entry has no such key
    bool absent;
    bool posts;                      // A webhook names this user. The file need not have an entry for it.
    bool disables;                   // The entry has disabled: yes.
    bool gains_rights, loses_rights; // A key makes this user an admin; a key demotes or disables the user.
};

struct site_file {    // Start with all zeros.
    const char *path; // "-" for standard input
    struct yaml_tree tree;
    struct site_object *objects; // in the order of writing
    size_t count;
    unsigned mistakes;
    bool has_inline_secret;
};

// --- site_file.c -------------------------------------------------------------------------------------------

// Prints each mistake, and returns false if there is any. Call site_file_fini either way.
bool site_file_read(struct site_file *file, const char *path);
void site_file_fini(struct site_file *file);
const char *site_file_title(const struct site_file *file); // for messages
// Prints and counts a mistake, and returns false. `object` and `key` may be NULL.
__attribute__((format(printf, 5, 6))) bool site_mistake(struct site_file *file, uint32_t line,
                                                        const struct site_object *object, const char *key,
                                                        const char *format, ...);

// --- site_yaml.c: a function that returns false or NULL has printed a mistake --------------------------------

// Reads the pairs of a mapping or of an empty value, including those that a merge key (<<) adds.
bool site_read_mapping(struct site_file *file, const struct tree_node *node, const struct site_object *object,
                       struct site_mapping *mapping);
const char *site_read_text(struct site_file *file, const struct site_object *object, const char *key,
                           const struct tree_node *node);
// Appends a claim's value as JSON. An unquoted text that is valid JSON keeps its type, and any other
// unquoted word for a boolean is a mistake.
bool site_write_json(struct site_file *file, const struct site_object *object, const struct tree_node *node,
                     struct buf *out);

// These print nothing. A single text counts as a list of one item. Pass NULL as `previous` for the first item.
const struct tree_node *site_next_item(const struct site_file *file, const struct tree_node *list,
                                       const struct tree_node *previous);
const struct site_pair *site_find_pair(const struct site_mapping *mapping, const char *key);

// --- site_keys.c -------------------------------------------------------------------------------------------

// Fills the object's body and flags from its keys, and prints each mistake.
void site_read_keys(struct site_file *file, struct site_object *object);
// Returns the key for a field of the object's body, or NULL if the field is unknown.
const char *site_key_of(const struct site_object *object, struct str field);

// --- site_secret.c -----------------------------------------------------------------------------------------

// Adds the secret of the pair to the body, or prints a mistake.
void site_put_secret(struct site_file *file, const struct site_object *object, const struct site_pair *pair,
                     struct json_writer *json);
void site_warn_of_inline_secret(const struct site_file *file);
