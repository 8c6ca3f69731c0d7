// Accounts and groups as directory entries. See entries.h. Each attribute has one function that produces its
// values, for filters and for results alike.
#include "ldap/entries.h"

#include "auth/blocked.h"
#include "ldap/protocol.h"
#include "ldap/unix_subtree.h"

#define TAG_SEARCH_ENTRY 0x64

#define OID_ALL_OPERATIONAL  "1.3.6.1.4.1.4203.1.5.1" // "+" in an attribute list (RFC 3673)
#define OID_ABSOLUTE_FILTERS "1.3.6.1.4.1.4203.1.5.3" // "(&)" and "(|)" (RFC 4526)

// --- visibility and lookups -------------------------------------------------------------------------------

void view_free(struct view *view) {
    buf_free(&view->value);
    buf_free(&view->normal);
}

bool view_is_anonymous(const struct view *view) {
    return view->app == NULL && view->user == NULL;
}

bool view_found(struct view *view, int result) {
    view->failed |= result < 0;
    return result > 0;
}

bool view_allocated(struct view *view, int rc) {
    if (rc != 0) (void)view_found(view, err_set(&view->err, ERR_MEMORY, "out of memory"));
    return rc == 0;
}

bool view_sees_person(struct view *view, const struct account *account) {
    if (!account->lapsed || view->app == NULL) return view_sees_account(view, account);
    struct account enabled = *account;
    enabled.disabled = false;
    return view_sees_account(view, &enabled);
}

bool view_sees_account(struct view *view, const struct account *account) {
    if (account_is_blocked(account)) return false;
    if (view->app != NULL)
        return view_found(view, store_app_admits(view->store, view->app, account, &view->err));
    return view->user != NULL && memcmp(&view->user->uuid, &account->uuid, sizeof account->uuid) == 0;
}

static bool sees_group(struct view *view, const struct group *group) {
    if (view->user == NULL) return view->app != NULL;
    return view_found(view, store_is_member(view->store, &group->uuid, view->user, &view->err));
}

bool entry_is_visible(struct view *view, const struct entry *entry) {
    switch (entry->kind) {
    case DN_ROOT: return true;
    case DN_PEOPLE:
    case DN_GROUPS: return view->sees_people;
    case DN_USER: return view->sees_people && view_sees_person(view, &entry->account);
    case DN_GROUP: return view->sees_people && sees_group(view, &entry->group);
    case DN_UNIX:
    case DN_UNIX_USERS:
    case DN_UNIX_GROUPS: return view->sees_unix;
    case DN_UNIX_USER:
    case DN_UNIX_GROUP: return view->sees_unix && unix_entry_is_visible(view, entry);
    default: return !view_is_anonymous(view);
    }
}

bool entry_find(struct view *view, const struct dn_target *target, struct entry *entry) {
    char fold[sizeof((struct login *)NULL)->fold];
    entry->kind = target->kind;
    if (target->kind >= DN_UNIX_USER)
        return view_found(view, store_unix_named(view->store, target->name, &entry->posix, &view->err));
    if (target->kind != DN_USER && target->kind != DN_GROUP)
        return target->kind != DN_NOTHING && target->kind != DN_APP;
    if (!str_copy(target->name, fold, sizeof fold)) return false;
    return view_found(view, target->kind == DN_USER
                                ? store_find(view->store, fold, &entry->account, NULL, &view->err)
                                : store_group_named(view->store, fold, &entry->group, &view->err));
}

bool entry_at(struct view *view, enum dn_kind kind, uint64_t key, struct entry *entry) {
    entry->kind = kind;
    return view_found(view, kind == DN_USER ? store_account_at(view->store, key, &entry->account, &view->err)
                            : kind == DN_GROUP
                                ? store_group_at(view->store, key, &entry->group, &view->err)
                                : store_unix_numbered(view->store, key, &entry->posix, &view->err));
}

bool entry_with_uuid(struct view *view, enum dn_kind kind, const struct uuid *uuid, struct entry *entry) {
    entry->kind = kind;
    return view_found(view, kind == DN_USER
                                ? store_find_uuid(view->store, uuid, &entry->account, NULL, &view->err)
                                : store_group(view->store, uuid, &entry->group, &view->err));
}

uint64_t entry_key(const struct entry *entry) {
    if (entry->kind >= DN_UNIX_USER) return entry->posix.fields.number;
    return entry->kind == DN_USER ? entry->account.created : entry->group.created;
}

bool entry_of_client(struct view *view, struct entry *entry) {
    *entry = (struct entry){.kind = view->sees_unix ? DN_UNIX_USER : DN_USER, .account = *view->user};
    return !view->sees_unix ||
           view_found(view, store_unix_of(view->store, &view->user->uuid, &entry->posix, &view->err));
}

static int append_folded(const char *login, struct buf *out) {
    return string_normalize(str_of(login), 0, out) == NORMALIZED ? 0 : -1;
}

// --- values -----------------------------------------------------------------------------------------------

#define OF_EVERY_ENTRY                                                                                       \
    (ATTRIBUTE_BIT(objectClass) | ATTRIBUTE_BIT(entryDN) | ATTRIBUTE_BIT(subschemaSubentry))
#define OF_STORED_ENTRY                                                                                      \
    (OF_EVERY_ENTRY | ATTRIBUTE_BIT(cn) | ATTRIBUTE_BIT(entryUUID) | ATTRIBUTE_BIT(createTimestamp) |        \
     ATTRIBUTE_BIT(modifyTimestamp))

uint64_t entry_attributes(enum dn_kind kind) {
    switch (kind) {
    case DN_ROOT:
        return OF_EVERY_ENTRY | ATTRIBUTE_BIT(namingContexts) | ATTRIBUTE_BIT(supportedLDAPVersion) |
               ATTRIBUTE_BIT(supportedControl) | ATTRIBUTE_BIT(supportedExtension) |
               ATTRIBUTE_BIT(supportedFeatures);
    case DN_SUBSCHEMA:
        return OF_EVERY_ENTRY | ATTRIBUTE_BIT(cn) | ATTRIBUTE_BIT(attributeTypes) |
               ATTRIBUTE_BIT(objectClasses);
    case DN_BASE: return OF_EVERY_ENTRY | ATTRIBUTE_BIT(dc) | ATTRIBUTE_BIT(o) | ATTRIBUTE_BIT(ou);
    case DN_USER: return OF_STORED_ENTRY | NAME_ATTRIBUTES | ATTRIBUTE_BIT(mail) | ATTRIBUTE_BIT(memberOf);
    case DN_GROUP: return OF_STORED_ENTRY | ATTRIBUTE_BIT(member) | ATTRIBUTE_BIT(uniqueMember);
    case DN_UNIX_USER: return OF_EVERY_ENTRY | UNIX_OF_USER;
    case DN_UNIX_GROUP: return OF_EVERY_ENTRY | UNIX_OF_GROUP;
    default: return OF_EVERY_ENTRY | ATTRIBUTE_BIT(ou);
    }
}

// Receives the values of one attribute, until `take` returns false.
struct value_sink {
    struct view *view;
    enum attribute attribute;
    bool (*take)(struct value_sink *sink, struct str value);
    bool done;
};

// LDAP has no empty values.
static void emit(struct value_sink *sink, struct str value) {
    if (!sink->done && value.len > 0) sink->done = !sink->take(sink, value);
}

// Emits the value that was built in view->value with the result `rc`, and empties that buffer.
static void emit_built(struct value_sink *sink, int rc) {
    if (view_allocated(sink->view, rc)) emit(sink, buf_str(&sink->view->value));
    buf_truncate(&sink->view->value, 0);
}

static void emit_lines(struct value_sink *sink, struct str lines) {
    for (struct str line; text_line(&lines, &line);) emit(sink, line);
}

static void emit_dn(struct value_sink *sink, enum dn_kind kind, struct str name) {
    emit_built(sink, dn_write(sink->view->base, kind, name, &sink->view->value));
}

static void emit_classes(struct value_sink *sink, enum dn_kind kind) {
    enum attribute naming = kind == DN_BASE ? sink->view->base->attribute : ATTRIBUTE_ou;
    emit(sink, STR("top"));
    if (kind == DN_USER)
        emit_lines(sink, STR("person\norganizationalPerson\ninetOrgPerson"));
    else if (kind == DN_GROUP)
        emit_lines(sink, STR("groupOfNames\ngroupOfUniqueNames"));
    else if (kind == DN_UNIX_USER)
        emit_lines(sink, STR("account\nposixAccount\nldapPublicKey"));
    else if (kind == DN_UNIX_GROUP)
        emit(sink, STR("posixGroup"));
    else if (kind == DN_SUBSCHEMA)
        emit_lines(sink, STR("subentry\nsubschema"));
    else if (naming != ATTRIBUTE_ou)
        emit(sink, naming == ATTRIBUTE_dc ? STR("domain") : STR("organization"));
    else if (kind != DN_ROOT)
        emit(sink, STR("organizationalUnit"));
}

static void emit_operational(struct value_sink *sink, const struct uuid *uuid, int64_t created_ms,
                             int64_t modified_ms) {
    char text[UUID_TEXT_SIZE];
    if (sink->attribute == ATTRIBUTE_entryUUID)
        uuid_format(uuid, text);
    else if (!timestamp_format(
                 (sink->attribute == ATTRIBUTE_createTimestamp ? created_ms : modified_ms) / 1000, text))
        return;
    emit(sink, str_of(text));
}

static bool on_group_of_user(struct str name, void *context) {
    struct value_sink *sink = context;
    emit_dn(sink, DN_GROUP, name);
    return !sink->done;
}

#define EMIT_USER_ATTRIBUTE(field, label, ldap, ...)                                                         \
    case ATTRIBUTE_##ldap: emit(sink, user_attribute_for_apps(&names, USER_##field)); break;

static void emit_of_user(struct value_sink *sink, const struct account *account) {
    const struct user_names names = {account->login, account->name, account->attributes};
    struct view *view = sink->view;
    switch (sink->attribute) {
        USER_ATTRIBUTES(EMIT_USER_ATTRIBUTE)
    case ATTRIBUTE_uid:
    case ATTRIBUTE_cn: emit_built(sink, append_folded(account->login, &view->value)); break;
    case ATTRIBUTE_displayName: emit(sink, user_display_name(&names)); break;
    case ATTRIBUTE_mail: // Applications link accounts by address, so an unverified one must stay hidden.
        if (account->verified) emit(sink, str_of(account->email));
        break;
    case ATTRIBUTE_memberOf:
        (void)view_found(view,
                         store_group_names_of(view->store, account, on_group_of_user, sink, &view->err));
        break;
    default: emit_operational(sink, &account->uuid, account->created_ms, account->modified_ms); break;
    }
}

// The DN of a user with an empty login has the parts that all members share.
static void emit_members(struct value_sink *sink, struct str logins) {
    struct buf *dn = &sink->view->value;
    char end[sizeof ",ou=people," + DN_BASE_MAX];
    if (!view_allocated(sink->view, dn_write(sink->view->base, DN_USER, STR(""), dn))) return;
    size_t start_len = sizeof "uid=" - 1, end_len = dn->len - start_len;
    memcpy(end, dn->data + start_len, end_len);
    for (struct str login; !sink->done && text_line(&logins, &login);) {
        dn->len = start_len;
        if (view_allocated(sink->view, buf_append_str(dn, login) | buf_append(dn, end, end_len)))
            emit(sink, buf_str(dn));
    }
    buf_truncate(dn, 0);
}

static void emit_of_group(struct value_sink *sink, const struct entry *entry) {
    const struct group *group = &entry->group;
    if (sink->attribute == ATTRIBUTE_cn) {
        emit(sink, str_of(group->name));
    } else if (attribute_syntax(sink->attribute) == SYNTAX_DN) {
        emit_members(sink, entry->members);
    } else {
        emit_operational(sink, &group->uuid, group->created_ms, group->modified_ms);
    }
}

static void emit_of_unix(struct value_sink *sink, const struct entry *entry) {
    unix_write_values(sink->view, entry, sink->attribute, &sink->view->value);
    emit_lines(sink, buf_str(&sink->view->value));
    buf_truncate(&sink->view->value, 0);
}

static void emit_of_server(struct value_sink *sink, enum dn_kind kind) {
    static const char *const units[] = {[DN_PEOPLE] = "people",
                                        [DN_GROUPS] = "groups",
                                        [DN_UNIX] = "unix",
                                        [DN_UNIX_USERS] = "users",
                                        [DN_UNIX_GROUPS] = "groups"};
    struct view *view = sink->view;
    switch (sink->attribute) {
    case ATTRIBUTE_namingContexts: emit(sink, str_of(view->base->text)); break;
    case ATTRIBUTE_supportedLDAPVersion: emit(sink, STR("3")); break;
    case ATTRIBUTE_supportedControl: emit(sink, STR(OID_PAGED_RESULTS)); break;
    case ATTRIBUTE_supportedExtension: emit(sink, STR(OID_WHO_AM_I)); break;
    case ATTRIBUTE_supportedFeatures:
        emit_lines(sink, STR(OID_ALL_OPERATIONAL "\n" OID_ABSOLUTE_FILTERS));
        break;
    case ATTRIBUTE_cn: emit(sink, STR("subschema")); break;
    case ATTRIBUTE_attributeTypes:
        for (enum attribute each = 0; each < ATTRIBUTE_UNKNOWN && !sink->done; each++)
            if (attribute_find(attribute_name(each), view->sees_unix) == each)
                emit_built(sink, attribute_describe(each, &view->value));
        break;
    case ATTRIBUTE_objectClasses:
        for (unsigned i = 0; i < object_class_count(view->sees_unix) && !sink->done; i++)
            emit_built(sink, object_class_describe(i, &view->value));
        break;
    default:
        if (kind != DN_BASE)
            emit(sink, str_of(units[kind]));
        else if (sink->attribute == view->base->attribute)
            emit(sink, view->base->value);
        break;
    }
}

static void emit_own_dn(struct value_sink *sink, const struct entry *entry) {
    entry_write_dn(sink->view, entry, &sink->view->value);
    emit_built(sink, 0);
}

static void emit_values(struct value_sink *sink, const struct entry *entry) {
    if ((entry_attributes(entry->kind) & attribute_bit(sink->attribute)) == 0) return;
    if (sink->attribute == ATTRIBUTE_objectClass)
        emit_classes(sink, entry->kind);
    else if (sink->attribute == ATTRIBUTE_entryDN)
        emit_own_dn(sink, entry);
    else if (sink->attribute == ATTRIBUTE_subschemaSubentry)
        emit(sink, STR(DN_SCHEMA));
    else if (entry->kind == DN_USER)
        emit_of_user(sink, &entry->account);
    else if (entry->kind == DN_GROUP)
        emit_of_group(sink, entry);
    else if (sink->attribute == ATTRIBUTE_unix_memberUid)
        emit_lines(sink, entry->members);
    else if (entry->kind >= DN_UNIX_USER)
        emit_of_unix(sink, entry);
    else
        emit_of_server(sink, entry->kind);
}

// --- matching ---------------------------------------------------------------------------------------------

struct matcher {
    struct value_sink sink; // It is done when a value has matched.
    const struct filter *filter;
    const struct filter_node *term;
};

// Writes the value's normal form to view->normal. Returns false if it has none.
static bool normalize(struct value_sink *sink, struct str value) {
    buf_truncate(&sink->view->normal, 0);
    enum normalized result = attribute_normalize(sink->attribute, value, &sink->view->normal);
    (void)view_allocated(sink->view, result == NORMALIZED_NO_MEMORY);
    return result == NORMALIZED;
}

static bool is_mismatch(struct value_sink *sink, struct str value) {
    struct matcher *matcher = (struct matcher *)sink;
    if (matcher->term->type == FILTER_PRESENT) return false;
    return !normalize(sink, value) ||
           !filter_term_accepts(matcher->filter, matcher->term, buf_str(&sink->view->normal));
}

// Tests `memberOf` of a user or `member` of a group with a lookup, however many values the attribute has.
static bool is_linked(struct view *view, const struct entry *entry, struct str dn) {
    struct dn_target target = dn_locate_with_aliases(view->base, dn);
    struct entry user;
    if (entry->kind == DN_USER)
        return target.kind == DN_GROUP &&
               view_found(view, store_is_member_of_named(view->store, entry->account.created, target.name,
                                                         &view->err));
    return target.kind == DN_USER && entry_find(view, &target, &user) && entry_is_visible(view, &user) &&
           view_found(view, store_is_member(view->store, &entry->group.uuid, &user.account, &view->err));
}

bool entry_satisfies(struct view *view, const struct entry *entry, const struct filter *filter,
                     const struct filter_node *term) {
    uint64_t links = entry_attributes(entry->kind) & (MEMBER_ATTRIBUTES | ATTRIBUTE_BIT(memberOf));
    if (term->type == FILTER_EQUAL && (links & attribute_bit(term->attribute)) != 0)
        return entry->kind == DN_UNIX_GROUP ? unix_has_member(view, &entry->posix, filter_value(filter, term))
                                            : is_linked(view, entry, filter_value(filter, term));
    struct matcher matcher = {
        {.view = view, .attribute = term->attribute, .take = is_mismatch}, filter, term};
    emit_values(&matcher.sink, entry);
    return matcher.sink.done;
}

bool entry_has(struct view *view, const struct entry *entry, enum attribute attribute) {
    const struct filter_node presence = {.type = FILTER_PRESENT, .attribute = attribute, .size = 1};
    return entry_satisfies(view, entry, &(struct filter){0}, &presence);
}

struct normalizer {
    struct value_sink sink;
    value_callback *each;
    void *context;
};

static bool pass_normal(struct value_sink *sink, struct str value) {
    struct normalizer *normalizer = (struct normalizer *)sink;
    if (normalize(sink, value))
        normalizer->each(sink->attribute, buf_str(&sink->view->normal), normalizer->context);
    return true;
}

void entry_normal_values(struct view *view, const struct entry *entry, uint64_t selected,
                         value_callback *each, void *context) {
    struct normalizer normalizer = {{.view = view, .take = pass_normal}, each, context};
    for (struct value_sink *sink = &normalizer.sink; selected != 0; sink->attribute++, selected >>= 1)
        if ((selected & 1) != 0) emit_values(sink, entry);
}

// --- writing ----------------------------------------------------------------------------------------------

void entry_write_dn(struct view *view, const struct entry *entry, struct buf *out) {
    buf_truncate(&view->normal, 0);
    if (entry->kind == DN_USER)
        (void)view_allocated(view, append_folded(entry->account.login, &view->normal));
    struct str name = entry->kind == DN_GROUP ? str_of(entry->group.name) : buf_str(&view->normal);
    if (entry->kind >= DN_UNIX_USER) name = str_of(entry->posix.fields.name);
    (void)view_allocated(view, dn_write(view->base, entry->kind, name, out));
}

struct attribute_writer {
    struct value_sink sink;
    struct codec *codec;
    bool types_only, begun;
};

static bool write_value(struct value_sink *sink, struct str value) {
    struct attribute_writer *writer = (struct attribute_writer *)sink;
    if (!writer->begun) {
        codec_begin(writer->codec, TAG_SEQUENCE);
        codec_put(writer->codec, TAG_STRING, attribute_name(sink->attribute));
        codec_begin(writer->codec, TAG_SET);
        writer->begun = true;
    }
    if (!writer->types_only) codec_put(writer->codec, TAG_STRING, value);
    return !writer->types_only;
}

// Returns a little more than the size of one attribute with a group's members.
static size_t members_size(const struct view *view, const struct entry *group) {
    size_t most = group->members.len / 2, count = group->group.members < most ? group->group.members : most;
    return group->members.len + count * (sizeof "uid=,ou=people," + strlen(view->base->text)) + 1024;
}

void entry_write(struct view *view, const struct entry *entry, struct codec *codec, int id, uint64_t selected,
                 bool types_only, struct buf *out) {
    uint64_t lists = entry->kind == DN_GROUP && !types_only
                         ? selected & MEMBER_ATTRIBUTES & entry_attributes(DN_GROUP)
                         : 0;
    if (lists != 0) codec_reserve(codec, (size_t)__builtin_popcountll(lists) * members_size(view, entry));
    codec_begin(codec, TAG_SEQUENCE);
    codec_put_int(codec, TAG_INTEGER, id);
    codec_begin(codec, TAG_SEARCH_ENTRY);
    entry_write_dn(view, entry, &view->value);
    codec_put(codec, TAG_STRING, buf_str(&view->value));
    buf_truncate(&view->value, 0);
    codec_begin(codec, TAG_SEQUENCE);
    for (enum attribute each = 0; attribute_bit(each) != 0; each++) {
        if ((selected & attribute_bit(each)) == 0) continue;
        struct attribute_writer writer = {.sink = {.view = view, .attribute = each, .take = write_value},
                                          .codec = codec,
                                          .types_only = types_only};
        emit_values(&writer.sink, entry);
        for (int open = writer.begun ? 2 : 0; open > 0; open--) codec_end(codec);
    }
    for (int open = 3; open > 0; open--) codec_end(codec);
    if (view->failed)
        codec_discard(codec);
    else
        (void)view_allocated(view, codec_flush(codec, out));
}
