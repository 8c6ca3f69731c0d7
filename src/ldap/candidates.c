// Chooses and reads the index for each term of a filter. See candidates.h.
#include "ldap/candidates.h"

#include "ldap/search_cache.h"
#include "ldap/unix_subtree.h"

// A window is planned without a pause, which blocks other clients. A term beyond these limits therefore counts as having no
// index. Only the size of a request limits the lookups of single entries, which cost much less.
#define LISTS_MAX       128  // terms that read a list
#define NAMES_MAX       16   // different names, each of which also reads the unindexed accounts
#define PREFIX_KEYS_MAX 2048 // matches of a prefix whose index is not in the order of keys

#define LINKS (MEMBER_ATTRIBUTES | ATTRIBUTE_BIT(memberOf))
#define UNIQUE                                                                                               \
    (LOGIN_ATTRIBUTES | ATTRIBUTE_BIT(mail) | ATTRIBUTE_BIT(entryUUID) | ATTRIBUTE_BIT(entryDN) |            \
     UNIX_NUMBERS)

struct planner {
    struct view *view;
    const struct filter *filter;
    enum dn_kind kind;
    struct known_entry *known;
    unsigned lists, names;
    // Applications search several names for the same text, and one index has them all.
    struct str name;
    struct window name_window;
    // The first term that needs search_cache_index calls it.
    const struct text_index *texts;
    uint64_t texts_until;
};

bool candidate_load(struct view *view, enum dn_kind kind, uint64_t key, struct known_entry *known) {
    if (known->key != key) known->key = entry_at(view, kind, key, &known->entry) ? key : 0;
    return known->key != 0;
}

// --- indexes ----------------------------------------------------------------------------------------------

// Finds the only entry that can have this value of a unique attribute.
static bool look_up(struct view *view, enum dn_kind kind, enum attribute attribute, struct str value,
                    struct entry *entry) {
    char fold[CHANGE_EMAIL_MAX + 1];
    struct uuid uuid;
    uint64_t number;
    if (memchr(value.ptr, '\0', value.len) != NULL) return false;
    if (attribute == ATTRIBUTE_entryDN) {
        struct dn_target target = dn_locate(view->base, value);
        return target.kind == kind && entry_find(view, &target, entry);
    }
    if (attribute_bit(attribute) & LOGIN_ATTRIBUTES)
        return entry_find(view, &(struct dn_target){.kind = kind, .name = value}, entry);
    *entry = (struct entry){.kind = kind};
    if (attribute_bit(attribute) & UNIX_NUMBERS)
        return text_parse_u64(value, &number) && entry_at(view, kind, number, entry);
    if (attribute == ATTRIBUTE_mail)
        return str_copy(value, fold, sizeof fold) &&
               view_found(view, store_find_verified(view->store, fold, &entry->account, &view->err));
    return uuid_parse(value, &uuid) && entry_with_uuid(view, kind, &uuid, entry);
}

static void add_unique(struct planner *planner, enum attribute attribute, struct str value,
                       struct window *window) {
    struct entry entry;
    if (!look_up(planner->view, planner->kind, attribute, value, &entry)) return;
    *planner->known = (struct known_entry){entry_key(&entry), entry};
    (void)window_add(window, planner->known->key);
}

static bool add_ascending(uint64_t key, void *window) {
    return window_add(window, key);
}

static void add_list(struct view *view, enum key_list list, uint64_t owner, struct window *window) {
    (void)view_found(
        view, store_key_list(view->store, list, owner, window->after, add_ascending, window, &view->err));
}

// Adds the members of the group that `value` names, or the groups of the user.
static void add_linked(struct view *view, enum dn_kind kind, struct str value, struct window *window) {
    struct entry other;
    if (kind == DN_UNIX_GROUP) {
        if (unix_find_user(view, value, &other.posix))
            add_list(view, KEYS_UNIX_GROUPS_OF, other.posix.holder, window);
        return;
    }
    struct dn_target target = dn_locate_with_aliases(view->base, value);
    if (target.kind == (kind == DN_USER ? DN_GROUP : DN_USER) && entry_find(view, &target, &other) &&
        entry_is_visible(view, &other))
        add_list(view, kind == DN_USER ? KEYS_MEMBERS : KEYS_GROUPS_OF, entry_key(&other), window);
}

static void add_named(struct planner *planner, struct str prefix, struct window *window) {
    struct view *view = planner->view;
    struct window *named = &planner->name_window;
    if (!str_equal(prefix, planner->name)) {
        window_init(named, window->after);
        if (++planner->names > NAMES_MAX ||
            !view_found(view, store_keys_by_name(view->store, prefix, window->after, add_ascending, named,
                                                 &view->err)))
            window_close(named);
        planner->name = prefix;
    }
    window_unite(window, named);
}

struct prefix_reader {
    struct window *window;
    unsigned count;
};

static bool add_unordered(uint64_t key, void *context) {
    struct prefix_reader *reader = context;
    (void)window_add(reader->window, key);
    if (++reader->count <= PREFIX_KEYS_MAX) return true;
    window_close(reader->window);
    return false;
}

static void add_prefixed(struct view *view, enum dn_kind kind, struct str prefix, struct window *window) {
    enum prefix_list list = kind == DN_USER    ? PREFIX_EMAIL
                            : kind == DN_GROUP ? PREFIX_GROUP_NAME
                                               : PREFIX_UNIX_NAME;
    (void)view_found(view, store_keys_by_prefix(view->store, list, prefix, add_unordered,
                                                &(struct prefix_reader){window, 0}, &view->err));
}

// Serves a substring term without a prefix. Returns false if it has no index.
static bool add_containing(struct planner *planner, const struct filter_node *term, struct window *window) {
    struct text_query query = {0};
    if ((attribute_bit(term->attribute) & TEXT_ATTRIBUTES) == 0 || planner->kind >= DN_UNIX_USER)
        return false;
    for (const struct filter_node *piece = term + 1; piece < term + term->size; piece++)
        text_query_add(&query, text_field_of(term->attribute), filter_value(planner->filter, piece));
    if (query.count == 0 || ++planner->lists > LISTS_MAX) return false;
    if (planner->texts == NULL)
        planner->texts = search_cache_index(planner->view, planner->kind, &planner->texts_until);
    if (planner->texts_until <= window->after) return false;
    window_shorten(window, planner->texts_until);
    text_index_find(planner->texts, &query, window);
    return true;
}

// --- planning ---------------------------------------------------------------------------------------------

// Returns true if no entry of the planner's kind can satisfy the term. This needs no query.
static bool is_impossible(const struct filter_node *term, struct window *window, void *context) {
    const struct planner *planner = context;
    (void)window;
    if (term->type == FILTER_EQUAL &&
        term->attribute == ATTRIBUTE_objectClass) // They all have the same classes.
        return !entry_satisfies(planner->view, &(struct entry){.kind = planner->kind}, planner->filter, term);
    return (entry_attributes(planner->kind) & attribute_bit(term->attribute)) == 0;
}

// Returns false if the term has no index.
static bool add_term(const struct filter_node *term, struct window *window, void *context) {
    struct planner *planner = context;
    struct view *view = planner->view;
    enum dn_kind kind = planner->kind;
    uint64_t bit = attribute_bit(term->attribute);
    bool is_equality = term->type == FILTER_EQUAL;
    struct str prefix = filter_prefix(planner->filter, term);
    if (is_impossible(term, window, planner)) return true;
    if (is_equality && (bit & UNIQUE) != 0) {
        add_unique(planner, term->attribute, prefix, window);
        return true;
    }
    if (term->type == FILTER_SUBSTRINGS && prefix.len == 0) return add_containing(planner, term, window);
    if (prefix.len == 0 || (bit & (is_equality ? NAME_ATTRIBUTES | LINKS : TEXT_ATTRIBUTES)) == 0 ||
        ++planner->lists > LISTS_MAX)
        return false;
    if (bit & LINKS)
        add_linked(view, kind, prefix, window);
    else if (kind == DN_USER && (bit & NAME_ATTRIBUTES) != 0)
        add_named(planner, prefix, window);
    else
        add_prefixed(view, kind, prefix, window);
    return true;
}

void candidates_reset(struct candidates *candidates, uint64_t after) {
    window_init(&candidates->window, after);
    window_close(&candidates->window);
    candidates->scans = false;
}

void candidates_advance(struct candidates *candidates, struct view *view, const struct filter *filter,
                        enum dn_kind kind, struct known_entry *known) {
    struct window *window = &candidates->window;
    uint64_t after = window->until;
    window_init(window, after);
    if (view->user != NULL) { // A user's own groups are the only candidates.
        add_list(view, KEYS_GROUPS_OF, view->user->created, window);
        return;
    }
    if (!candidates->scans) {
        struct planner planner = {view, filter, kind, known};
        filter_narrow(filter, is_impossible, &planner,
                      window); // Most filters are only for users, or only for groups.
        if (window->until == WINDOW_END) return;
        window_init(window, after);
        filter_narrow(filter, add_term, &planner, window);
        candidates->scans = window->until == after;
    }
    if (!candidates->scans) return;
    window_init(window, after);
    add_list(view, kind == DN_USER ? KEYS_ACCOUNTS : kind == DN_GROUP ? KEYS_GROUPS : KEYS_UNIX, 0, window);
}
