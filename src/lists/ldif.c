// Parses LDIF entries (RFC 2849), as exported by OpenLDAP, 389ds and others.
//
//   dn: uid=ann,ou=people,dc=example,dc=org
//   cn:: QW5uw6k=                              base64
//   description: a line that is
//     folded                                   a continuation line starts with one space
#include "lists/record.h"

#include "base/base64.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

size_t ldif_measure(struct str text) {
    bool blank = true, begun = false; // this line is blank so far; an earlier line was not blank
    for (size_t i = 0; i < text.len; i++) {
        if (text.ptr[i] == '\r') continue;
        if (text.ptr[i] == '\n' && blank && begun) return i + 1;
        blank = text.ptr[i] == '\n';
        begun |= !blank;
    }
    return 0;
}

static bool is_any(struct str name, const char *const *wanted, size_t count) {
    for (size_t i = 0; i < count; i++)
        if (str_equal_caseless(name, str_of(wanted[i]))) return true;
    return false;
}

// Classifies an objectClass. Returns 1 for a person, -1 for a class that rules out a person regardless of
// other classes, and 0 otherwise.
static int person_of(struct str class) {
    static const char *const people[] = {"person",       "inetOrgPerson", "organizationalPerson",
                                         "posixAccount", "account",       "user",
                                         "inetUser",     "mailAccount",   "simpleSecurityObject"};
    static const char *const others[] = {"computer", "group", "groupOfNames", "groupOfUniqueNames",
                                         "posixGroup"};
    if (is_any(class, others, sizeof others / sizeof *others)) return -1;
    return is_any(class, people, sizeof people / sizeof *people);
}

static struct str without_return(struct str line) {
    return (struct str){line.ptr, line.len - (line.len > 0 && line.ptr[line.len - 1] == '\r')};
}

// Unfolds the next line into the buffer `room`. Returns false at the end of the text.
static bool next_line(struct str *text, struct buf *room, struct str *line) {
    size_t start = room->len;
    struct str piece;
    if (!text_line(text, &piece)) return false;
    (void)buf_append_str(room, without_return(piece)); // the space is already reserved
    while (text->len > 0 && text->ptr[0] == ' ' && text_line(text, &piece))
        (void)buf_append_str(room, without_return((struct str){piece.ptr + 1, piece.len - 1}));
    *line = (struct str){room->data + start, room->len - start};
    return true;
}

// Splits a line into name and value. Returns 1 for an attribute, 0 for a line that the import ignores, or -1
// with `err` set.
static int cut(struct str line, struct buf *room, struct str *name, struct str *value, struct err *err) {
    const char *colon = line.len > 0 ? memchr(line.ptr, ':', line.len) : NULL;
    size_t start = room->len;
    if (line.len == 0 || line.ptr[0] == '#') return 0;
    if (!colon) return err_set(err, ERR_INVALID, "the entry has a line without a colon");
    *name = (struct str){line.ptr, (size_t)(colon - line.ptr)};
    *value = (struct str){colon + 1, line.len - name->len - 1};
    bool coded = value->len > 0 && value->ptr[0] == ':';
    if (value->len > 0 && value->ptr[0] == '<') return 0; // a reference to a file, such as a photo
    if (coded) *value = (struct str){value->ptr + 1, value->len - 1};
    *value = record_trim(*value);
    if (value->len > LIST_RECORD_MAX) return 0; // photos and certificates
    if (!coded) return 1;
    if (base64_decode(*value, room))
        return err_set(err, ERR_INVALID, "the value of %.*s is not valid base64",
                       (int)(name->len < 64 ? name->len : 64), name->ptr);
    *value = (struct str){room->data + start, room->len - start};
    return 1;
}

// Adds an attribute. For a repeated attribute, the first value is kept and the repetition is recorded.
static int add(struct members *members, struct str name, struct str value, struct err *err) {
    for (size_t i = 0; i < members->count; i++) {
        if (members->names[i].len != name.len || strncasecmp(members->names[i].ptr, name.ptr, name.len) != 0)
            continue;
        members->several[i] = true;
        return 0;
    }
    return members_add(members, name, NULL, value, err);
}

// --- groups that list their members -----------------------------------------------------------------------

struct in_group {
    uint64_t who; // a hash of the member's dn or uid
    size_t name;  // the offset of the group's name in `names`
};

// Hashes a dn or uid, ignoring case and whitespace as directories do.
static uint64_t digest_of(struct str who) {
    uint64_t digest = UINT64_C(0xcbf29ce484222325); // FNV-1a
    for (size_t i = 0; i < who.len; i++)
        if (who.ptr[i] != ' ')
            digest = (digest ^ (uint64_t)tolower((unsigned char)who.ptr[i])) * UINT64_C(0x100000001b3);
    return digest;
}

static int compare(const void *one, const void *other) {
    const struct in_group *a = one, *b = other;
    if (a->who != b->who) return a->who < b->who ? -1 : 1;
    return (a->name > b->name) - (a->name < b->name);
}

void ldif_take_groups(struct list *reader, struct list *first) {
    struct buf *members = &reader->groups.members;
    reader->groups.names = first->groups.names;
    *members = first->groups.members;
    first->groups.names = first->groups.members = (struct buf){0};
    reader->groups.gathered = true;
    if (members->len > 0)
        qsort(members->data, members->len / sizeof(struct in_group), sizeof(struct in_group), compare);
}

static int add_groups_of(struct list *reader, struct str who, struct list_record *record) {
    const struct in_group *all = (const void *)reader->groups.members.data;
    size_t count = reader->groups.gathered && who.len > 0 ? reader->groups.members.len / sizeof *all : 0,
           at = 0;
    uint64_t digest = digest_of(who);
    for (size_t end = count; at < end;) {
        size_t middle = at + (end - at) / 2;
        if (all[middle].who < digest)
            at = middle + 1;
        else
            end = middle;
    }
    for (; at < count && all[at].who == digest; at++) {
        struct str name = str_of(reader->groups.names.data + all[at].name);
        if (record_charge(reader, name.len + 1, RECORD_MANY_GROUPS)) break;
        if (record_add_group(record, name)) return -1;
    }
    return 0;
}

// --- entries ------------------------------------------------------------------------------------------------

struct about {
    struct str dn, cn, uid;
    bool listing;                // the entry lists members
    bool named, classed, result; // it has a dn; it has an objectClass; it is ldapsearch's final result
    bool person, other;
    bool referral;      // The record has a "ref" line, which points to another server.
    struct str outcome; // The value of the "result" line, such as "0 Success".
};

static int take(struct list *reader, struct str name, struct str value, struct members *members,
                struct list_record *record, struct about *about, struct err *err) {
    static const char *const listing[] = {"member", "uniqueMember", "memberUid"};
    const struct columns_choice *chosen = reader->chosen;
    bool is_group = chosen->given[COLUMN_GROUPS] ? columns_is_named(name, chosen->names[COLUMN_GROUPS])
                                                 : str_equal_caseless(name, STR("memberOf"));
    if (str_equal_caseless(name, STR("version"))) return 0;
    if (is_group && record_add_group(record, value)) return err_set(err, ERR_MEMORY, "out of memory");
    if (str_equal_caseless(name, STR("search")) || str_equal_caseless(name, STR("result")))
        about->result = true;
    if (str_equal_caseless(name, STR("result"))) about->outcome = value;
    if (str_equal_caseless(name, STR("ref"))) about->referral = true;
    if (str_equal_caseless(name, STR("cn")) && about->cn.len == 0) about->cn = value;
    if (str_equal_caseless(name, STR("uid"))) about->uid = value;
    if (str_equal_caseless(name, STR("dn"))) {
        about->named = true;
        about->dn = value;
    } else if (str_equal_caseless(name, STR("changetype")) && !str_equal_caseless(value, STR("add"))) {
        return err_set(err, ERR_INVALID,
                       "LDIF change records are not supported; import the output of ldapsearch or slapcat");
    } else if (str_equal_caseless(name, STR("objectClass"))) {
        int person = person_of(value);
        about->classed = true;
        about->person |= person > 0;
        about->other |= person < 0;
    } else if (is_any(name, listing, sizeof listing / sizeof *listing)) {
        struct in_group one = {digest_of(value), reader->groups.names.len};
        about->listing = true;
        if (reader->groups.gathers && buf_append(&reader->groups.members, &one, sizeof one))
            return err_set(err, ERR_MEMORY, "out of memory");
    } else if (!is_group || chosen->given[COLUMN_GROUPS]) {
        return add(members, name, value, err);
    }
    return 0;
}

static int take_all(struct list *reader, struct str entry, struct members *members,
                    struct list_record *record, struct about *about, struct err *err) {
    struct str line, name = {0}, value = {0};
    struct buf *room = &reader->room;
    members->count = 0;
    buf_truncate(room, 0);
    if (buf_reserve(room, 3 * entry.len + 64)) return err_set(err, ERR_MEMORY, "out of memory");
    while (next_line(&entry, room, &line)) {
        int is = cut(line, room, &name, &value, err);
        if (is < 0 || (is > 0 && take(reader, name, value, members, record, about, err))) return -1;
    }
    if (!about->named && members->count > 0 && !about->result && !about->referral)
        return err_set(err, ERR_INVALID, "the entry has no dn; check for a blank line inside an entry");
    return 0;
}

// The output of ldapsearch ends with a result code. Any code but 0 means that entries are missing, usually
// because of a size limit.
static void check_outcome(struct list *reader, const struct about *about) {
    struct str outcome = about->outcome;
    size_t len = 0;
    if (about->named || outcome.len == 0 || outcome.ptr[0] == '0' || reader->failure.code) return;
    while (len < outcome.len && len < 40 && outcome.ptr[len] >= ' ' && outcome.ptr[len] <= '~') len++;
    err_set(&reader->failure, ERR_INVALID,
            "line %llu: the LDAP search ended with \"%.*s\", so users are missing; repeat it with "
            "ldapsearch -E pr=500/noprompt, or export with slapcat",
            (unsigned long long)reader->line, (int)len, outcome.ptr);
}

int ldif_read(struct list *reader, struct str entry, struct members *members, struct list_record *record,
              struct err *err) {
    struct about about = {0};
    struct buf *names = &reader->groups.names;
    size_t before = reader->groups.members.len;
    int status = take_all(reader, entry, members, record, &about, err);
    check_outcome(reader, &about);
    bool group = !status && about.listing && about.cn.len > 0;
    if (group && reader->groups.gathers && (buf_append_str(names, about.cn) || buf_append(names, "", 1)))
        status = err_set(err, ERR_MEMORY, "out of memory");
    if (!group || status) buf_truncate(&reader->groups.members, before);
    if (group && !reader->groups.gathered && !reader->chosen->given[COLUMN_GROUPS])
        record_note(&reader->groups.unread, reader->line);
    if (status) return -1;
    if (!about.named) return 0; // comments, a version line, a referral or ldapsearch's result
    if (about.other || (about.classed ? !about.person : group)) {
        reader->others++;
        return 0;
    }
    if (reader->chosen->given[COLUMN_GROUPS]) return 1;
    if (add_groups_of(reader, about.dn, record) || add_groups_of(reader, about.uid, record))
        return err_set(err, ERR_MEMORY, "out of memory");
    return 1;
}
