// The directory's schema. See attributes.h.
#include "ldap/attributes.h"

#include "base/glyph.h"
#include "base/uuid.h"
#include "ldap/dn.h"

#include <assert.h>
#include <inttypes.h>
#include <time.h>

#define ATTRIBUTE_INDEX(name, ...) INDEX_##name,
enum {
    ATTRIBUTES(ATTRIBUTE_INDEX) UNIX_ATTRIBUTES(ATTRIBUTE_INDEX) FIRST_VALUELESS,
    FIRST_UNIX = INDEX_uidNumber
};
#undef ATTRIBUTE_INDEX
static_assert(FIRST_VALUELESS <= 64, "a set of attributes fits into 64 bits");

static const struct {
    const char *name, *alias, *oid;
    enum syntax syntax;
    enum attribute_usage usage;
} attributes[ATTRIBUTE_UNKNOWN] = {
#define ATTRIBUTE_ROW(name, alias, oid, syntax, usage) {#name, alias, oid, SYNTAX_##syntax, USAGE_##usage},
    ATTRIBUTES(ATTRIBUTE_ROW) UNIX_ATTRIBUTES(ATTRIBUTE_ROW) VALUELESS_ATTRIBUTES(ATTRIBUTE_ROW)
#undef ATTRIBUTE_ROW
};

#define STANDARD_SYNTAX "SYNTAX 1.3.6.1.4.1.1466.115.121.1."
#define STRING_DEFINITION                                                                                    \
    "EQUALITY caseIgnoreMatch ORDERING caseIgnoreOrderingMatch SUBSTR "                                      \
    "caseIgnoreSubstringsMatch " STANDARD_SYNTAX "15"

static const struct {
    unsigned matches; // a set of enum match_kind
    const char *definition;
} syntaxes[] = {
    [SYNTAX_STRING] = {MATCH_EQUALITY | MATCH_ORDERING | MATCH_SUBSTRINGS, STRING_DEFINITION},
    [SYNTAX_PROSE] = {MATCH_EQUALITY | MATCH_ORDERING | MATCH_SUBSTRINGS, STRING_DEFINITION},
    [SYNTAX_DN] = {MATCH_EQUALITY, "EQUALITY distinguishedNameMatch " STANDARD_SYNTAX "12"},
    [SYNTAX_OID] = {MATCH_EQUALITY, "EQUALITY objectIdentifierMatch " STANDARD_SYNTAX "38"},
    [SYNTAX_TIME] = {MATCH_EQUALITY | MATCH_ORDERING,
                     "EQUALITY generalizedTimeMatch ORDERING generalizedTimeOrderingMatch " STANDARD_SYNTAX
                     "24"},
    [SYNTAX_UUID] = {MATCH_EQUALITY | MATCH_ORDERING,
                     "EQUALITY uuidMatch ORDERING uuidOrderingMatch SYNTAX 1.3.6.1.1.16.1"},
    [SYNTAX_INTEGER] = {MATCH_EQUALITY, "EQUALITY integerMatch " STANDARD_SYNTAX "27"},
    [SYNTAX_ID] = {MATCH_EQUALITY | MATCH_ORDERING,
                   "EQUALITY integerMatch ORDERING integerOrderingMatch " STANDARD_SYNTAX "27"},
    [SYNTAX_OCTETS] = {MATCH_EQUALITY, "EQUALITY octetStringMatch " STANDARD_SYNTAX "40"},
    [SYNTAX_ATTRIBUTE_TYPE] = {0, STANDARD_SYNTAX "3"},
    [SYNTAX_OBJECT_CLASS] = {0, STANDARD_SYNTAX "37"},
};

#define POSTAL                                                                                               \
    "x121Address $ registeredAddress $ destinationIndicator $ preferredDeliveryMethod $ telexNumber $ "      \
    "teletexTerminalIdentifier $ telephoneNumber $ internationalISDNNumber $ facsimileTelephoneNumber $ "    \
    "street $ postOfficeBox $ postalCode $ postalAddress $ physicalDeliveryOfficeName $ st $ l"
#define OF_GROUP        "businessCategory $ seeAlso $ owner $ ou $ o $ description"
#define OF_ORGANIZATION "userPassword $ searchGuide $ seeAlso $ businessCategory $ description $ " POSTAL

// The definitions describe the entries that this server returns, so they differ from the standard ones. A group
// may be empty, and an entry can have only one structural class.
static const struct {
    const char *oid, *name, *definition;
} classes[] = {
    {"2.5.6.0", "top", "ABSTRACT MUST objectClass"},
    {"2.5.6.6", "person",
     "SUP top STRUCTURAL MUST ( cn $ sn ) MAY ( userPassword $ telephoneNumber $ seeAlso $ description )"},
    {"2.5.6.7", "organizationalPerson", "SUP person STRUCTURAL MAY ( title $ ou $ " POSTAL " )"},
    {"2.16.840.1.113730.3.2.2", "inetOrgPerson",
     "SUP organizationalPerson STRUCTURAL MAY ( uid $ displayName $ givenName $ mail $ memberOf $ audio $ "
     "businessCategory $ carLicense $ departmentNumber $ employeeNumber $ employeeType $ homePhone $ "
     "homePostalAddress $ initials $ jpegPhoto $ labeledURI $ manager $ mobile $ o $ pager $ photo $ "
     "roomNumber $ secretary $ userCertificate $ x500UniqueIdentifier $ preferredLanguage $ "
     "userSMIMECertificate $ userPKCS12 )"},
    {"2.5.6.9", "groupOfNames", "SUP top STRUCTURAL MUST cn MAY ( member $ " OF_GROUP " )"},
    {"2.5.6.17", "groupOfUniqueNames", "SUP top AUXILIARY MUST cn MAY ( uniqueMember $ " OF_GROUP " )"},
    {"2.5.6.5", "organizationalUnit", "SUP top STRUCTURAL MUST ou MAY ( " OF_ORGANIZATION " )"},
    {"2.5.6.4", "organization", "SUP top STRUCTURAL MUST o MAY ( " OF_ORGANIZATION " )"},
    {"0.9.2342.19200300.100.4.13", "domain", "SUP top STRUCTURAL MUST dc"},
    {"2.5.17.0", "subentry", "SUP top STRUCTURAL MUST cn"},
    {"2.5.20.1", "subschema", "AUXILIARY MAY ( attributeTypes $ objectClasses )"},
    // Outside ou=unix, no entry has the remaining classes of RFC 4519 and RFC 2307.
    {"2.5.6.2", "country", "SUP top STRUCTURAL MUST c MAY ( searchGuide $ description )"},
    {"2.5.6.3", "locality",
     "SUP top STRUCTURAL MAY ( street $ seeAlso $ searchGuide $ st $ l $ description )"},
    {"2.5.6.8", "organizationalRole",
     "SUP top STRUCTURAL MUST cn MAY ( roleOccupant $ seeAlso $ ou $ description $ " POSTAL " )"},
    {"2.5.6.10", "residentialPerson", "SUP person STRUCTURAL MUST l MAY ( businessCategory $ " POSTAL " )"},
    {"2.5.6.11", "applicationProcess", "SUP top STRUCTURAL MUST cn MAY ( seeAlso $ ou $ l $ description )"},
    {"2.5.6.14", "device",
     "SUP top STRUCTURAL MUST cn MAY ( serialNumber $ seeAlso $ owner $ ou $ o $ l $ description )"},
    {"1.3.6.1.4.1.1466.344", "dcObject", "SUP top AUXILIARY MUST dc"},
    {"1.3.6.1.1.3.1", "uidObject", "SUP top AUXILIARY MUST uid"},
    {"1.3.6.1.1.1.2.0", "posixAccount",
     "SUP top AUXILIARY MUST ( cn $ uid $ uidNumber $ gidNumber $ homeDirectory ) MAY ( userPassword $ "
     "loginShell $ gecos $ description )"},
    {"1.3.6.1.1.1.2.1", "shadowAccount",
     "SUP top AUXILIARY MUST uid MAY ( userPassword $ shadowLastChange $ shadowMin $ shadowMax $ "
     "shadowWarning $ shadowInactive $ shadowExpire $ shadowFlag $ description )"},
    {"1.3.6.1.1.1.2.2", "posixGroup",
     "SUP top STRUCTURAL MUST ( cn $ gidNumber ) MAY ( userPassword $ memberUid $ description )"},
    {"1.3.6.1.1.1.2.3", "ipService",
     "SUP top STRUCTURAL MUST ( cn $ ipServicePort $ ipServiceProtocol ) MAY description"},
    {"1.3.6.1.1.1.2.4", "ipProtocol", "SUP top STRUCTURAL MUST ( cn $ ipProtocolNumber ) MAY description"},
    {"1.3.6.1.1.1.2.5", "oncRpc", "SUP top STRUCTURAL MUST ( cn $ oncRpcNumber ) MAY description"},
    {"1.3.6.1.1.1.2.6", "ipHost",
     "SUP top AUXILIARY MUST ( cn $ ipHostNumber ) MAY ( l $ description $ manager )"},
    {"1.3.6.1.1.1.2.7", "ipNetwork",
     "SUP top STRUCTURAL MUST ( cn $ ipNetworkNumber ) MAY ( ipNetmaskNumber $ l $ description $ manager )"},
    {"1.3.6.1.1.1.2.8", "nisNetgroup",
     "SUP top STRUCTURAL MUST cn MAY ( nisNetgroupTriple $ memberNisNetgroup $ description )"},
    {"1.3.6.1.1.1.2.9", "nisMap", "SUP top STRUCTURAL MUST nisMapName MAY description"},
    {"1.3.6.1.1.1.2.10", "nisObject",
     "SUP top STRUCTURAL MUST ( cn $ nisMapEntry $ nisMapName ) MAY description"},
    {"1.3.6.1.1.1.2.11", "ieee802Device", "SUP top AUXILIARY MAY macAddress"},
    {"1.3.6.1.1.1.2.12", "bootableDevice", "SUP top AUXILIARY MAY ( bootFile $ bootParameter )"},
    {"0.9.2342.19200300.100.4.5", "account", "SUP top STRUCTURAL MUST uid"},
    {"1.3.6.1.4.1.24552.500.1.1.2.0", "ldapPublicKey", "SUP top AUXILIARY MAY ( sshPublicKey $ uid )"},
};
#define UNIX_CLASSES 2u // Only the clients of ou=unix see the last rows.

// --- lookups and definitions ------------------------------------------------------------------------------

static bool is_named(struct str text, const char *name) {
    // The first character rules out most names cheaply. Setting 0x20 makes a letter lowercase.
    if (name == NULL || text.len == 0 || (text.ptr[0] | 0x20) != (name[0] | 0x20)) return false;
    return str_equal_caseless(text, str_of(name));
}

static enum attribute find_from(enum attribute each, struct str description) {
    while (each < ATTRIBUTE_UNKNOWN && !is_named(description, attributes[each].name) &&
           !is_named(description, attributes[each].alias) && !is_named(description, attributes[each].oid))
        each++;
    return each;
}

enum attribute attribute_find(struct str description, bool in_unix) {
    unsigned found = find_from(0, description);
    return !in_unix && found >= FIRST_UNIX && found < FIRST_VALUELESS ? find_from(found + 1, description)
                                                                      : found;
}

uint64_t attribute_bit(enum attribute attribute) {
    return (unsigned)attribute < FIRST_VALUELESS ? UINT64_C(1) << attribute : 0;
}

bool attribute_is_valueless(enum attribute attribute) {
    return attribute != ATTRIBUTE_UNKNOWN && attribute_bit(attribute) == 0;
}

bool attribute_is_undefined(enum attribute attribute) {
    switch (attribute) {
    case ATTRIBUTE_name: // the supertype of cn and sn, or the entry's own name in Active Directory
    case ATTRIBUTE_distinguishedName: // the supertype of member, or the entry's own DN in Active Directory
    case ATTRIBUTE_gecos:             // the full name
    case ATTRIBUTE_memberUid:
    case ATTRIBUTE_userPassword:
    case ATTRIBUTE_userAccountControl:
    case ATTRIBUTE_UNKNOWN: return true;
    default: return false;
    }
}

struct str attribute_name(enum attribute attribute) {
    return str_of(attributes[attribute].name);
}

enum syntax attribute_syntax(enum attribute attribute) {
    return attributes[attribute].syntax;
}

uint64_t attribute_selection(struct str item, bool in_unix) {
    bool user = str_equal_text(item, "*");
    uint64_t selected = 0;
    if (!user && !str_equal_text(item, "+")) return attribute_bit(attribute_find(item, in_unix));
    // The attributes of the root DSE also count as "*", because many clients do not ask for them by name.
    for (enum attribute each = 0; attribute_bit(each) != 0; each++)
        if (attributes[each].usage != (user ? USAGE_ENTRY : USAGE_USER)) selected |= attribute_bit(each);
    return selected;
}

bool attribute_supports(enum attribute attribute, enum match_kind kind) {
    if (attribute_is_undefined(attribute)) return false;
    if (attribute_is_valueless(attribute)) return true; // Every kind of term is FALSE.
    return (syntaxes[attributes[attribute].syntax].matches & kind) != 0;
}

int attribute_describe(enum attribute attribute, struct buf *out) {
    static const char *const usages[] = {[USAGE_USER] = "",
                                         [USAGE_ENTRY] = " NO-USER-MODIFICATION USAGE directoryOperation",
                                         [USAGE_SERVER] = " NO-USER-MODIFICATION USAGE dSAOperation"};
    const char *name = attributes[attribute].name, *alias = attributes[attribute].alias;
    enum syntax syntax = attributes[attribute].syntax;
    bool single = syntax == SYNTAX_TIME || syntax == SYNTAX_UUID || attribute == ATTRIBUTE_displayName ||
                  attribute == ATTRIBUTE_dc || attribute == ATTRIBUTE_entryDN ||
                  attribute == ATTRIBUTE_subschemaSubentry;
    int rc = buf_printf(out, "( %s NAME ", attributes[attribute].oid);
    rc |= alias != NULL ? buf_printf(out, "( '%s' '%s' )", name, alias) : buf_printf(out, "'%s'", name);
    return rc | buf_printf(out, " %s%s%s )", syntaxes[syntax].definition, single ? " SINGLE-VALUE" : "",
                           usages[attributes[attribute].usage]);
}

unsigned object_class_count(bool with_unix) {
    return (unsigned)(sizeof classes / sizeof *classes) - (with_unix ? 0 : UNIX_CLASSES);
}

int object_class_describe(unsigned index, struct buf *out) {
    return buf_printf(out, "( %s NAME '%s' %s )", classes[index].oid, classes[index].name,
                      classes[index].definition);
}

// --- timestamps -------------------------------------------------------------------------------------------

bool timestamp_format(int64_t unix_s, char text[TIMESTAMP_SIZE]) {
    time_t time = unix_s;
    struct tm date;
    return gmtime_r(&time, &date) != NULL && date.tm_year >= -1900 &&
           strftime(text, TIMESTAMP_SIZE, "%Y%m%d%H%M%SZ", &date) == TIMESTAMP_SIZE - 1;
}

static bool take_char(struct str *text, char wanted) {
    if (text->len == 0 || text->ptr[0] != wanted) return false;
    *text = (struct str){text->ptr + 1, text->len - 1};
    return true;
}

static bool take_number(struct str *text, size_t digits, unsigned most, int *number) {
    uint64_t value;
    if (text->len < digits || !text_parse_u64((struct str){text->ptr, digits}, &value) || value > most)
        return false;
    *number = (int)value;
    *text = (struct str){text->ptr + digits, text->len - digits};
    return true;
}

// Takes an optional decimal fraction of `unit_s` seconds, and returns it in microseconds, or -1.
static int64_t take_fraction(struct str *text, int64_t unit_s) {
    int64_t micros = 0, weight = unit_s * 1000000;
    size_t digits = 0;
    if (!take_char(text, '.') && !take_char(text, ',')) return 0;
    for (int digit; take_number(text, 1, 9, &digit); digits++) {
        weight /= 10;
        micros += digit * weight;
    }
    return digits > 0 ? micros : -1;
}

// Takes "Z" or an offset such as "+0130", and gets the seconds east of UTC.
static bool take_zone(struct str *text, int *offset_s) {
    int hours = 0, minutes = 0;
    bool west = take_char(text, '-');
    if (west || take_char(text, '+')) {
        if (!take_number(text, 2, 23, &hours)) return false;
        (void)take_number(text, 2, 59, &minutes);
    } else if (!take_char(text, 'Z')) {
        return false;
    }
    *offset_s = (hours * 3600 + minutes * 60) * (west ? -1 : 1);
    return true;
}

// The normal form is the time in UTC. A trailing dot stands for a fraction of a second, and sorts the value
// between two whole seconds.
static enum normalized timestamp_normalize(struct str text, struct buf *out) {
    struct tm date = {0};
    char utc[TIMESTAMP_SIZE];
    int unit_s = 3600, offset_s;
    if (!take_number(&text, 4, 9999, &date.tm_year) || !take_number(&text, 2, 12, &date.tm_mon) ||
        !take_number(&text, 2, 31, &date.tm_mday) || !take_number(&text, 2, 23, &date.tm_hour) ||
        date.tm_mon == 0 || date.tm_mday == 0)
        return NORMALIZED_INVALID;
    if (take_number(&text, 2, 59, &date.tm_min)) unit_s = take_number(&text, 2, 60, &date.tm_sec) ? 1 : 60;
    int64_t micros = take_fraction(&text, unit_s);
    if (micros < 0 || !take_zone(&text, &offset_s) || text.len > 0) return NORMALIZED_INVALID;
    date.tm_year -= 1900;
    date.tm_mon -= 1;
    int64_t unix_s = timegm(&date) - offset_s + micros / 1000000;
    // Clients use extreme years to mean "always" or "never". These two forms sort before and after all others.
    if (!timestamp_format(unix_s, utc)) (void)str_copy(unix_s < 0 ? STR("0") : STR("A"), utc, sizeof utc);
    int rc = buf_printf(out, "%s%s", utc, micros % 1000000 != 0 ? "." : "");
    return rc == 0 ? NORMALIZED : NORMALIZED_NO_MEMORY;
}

// --- normal forms -----------------------------------------------------------------------------------------

// Returns whether the text is ASCII without capitals and spaces, as most logins are.
static bool is_plainly_normal(struct str text) {
    for (size_t i = 0; i < text.len; i++) {
        unsigned char c = (unsigned char)text.ptr[i];
        if (c <= ' ' || c > '~' || (c >= 'A' && c <= 'Z')) return false;
    }
    return true;
}

// Returns the length of the space with which the text starts, or 0. RFC 4518 maps all of Unicode's spaces to the plain one.
static size_t space_length(struct str text) {
    if ((unsigned char)text.ptr[0] < 0xc0) return text.ptr[0] == ' ';
    struct glyph glyph = glyph_next(text);
    return glyph.kind == GLYPH_SPACE ? glyph.len : 0;
}

static enum normalized normalize(struct str text, enum normal_form form, unsigned trim, struct buf *out) {
    size_t start = out->len, end = start;
    if (is_plainly_normal(text)) return buf_append_str(out, text) == 0 ? NORMALIZED : NORMALIZED_NO_MEMORY;
    if (!text_is_utf8(text)) return NORMALIZED_INVALID;
    if (normal_write(text, form, out) != 0) return NORMALIZED_NO_MEMORY;
    char *data = out->data; // The compiler would read the fields of `out` again after each byte.
    for (size_t i = start, len = out->len; i < len;) {
        size_t space = space_length((struct str){data + i, len - i});
        if (space == 0)
            data[end++] = data[i++];
        else if (end > start ? data[end - 1] != ' ' : (trim & TRIM_START) == 0)
            data[end++] = ' ';
        i += space;
    }
    if ((trim & TRIM_END) != 0 && end > start && data[end - 1] == ' ') end--;
    buf_truncate(out, end);
    return NORMALIZED;
}

enum normalized string_normalize(struct str text, unsigned trim, struct buf *out) {
    return normalize(text, NORMAL_FOLDED, trim, out);
}

enum normalized substring_normalize(enum attribute attribute, struct str text, unsigned trim,
                                    struct buf *out) {
    bool is_prose = attribute < ATTRIBUTE_UNKNOWN && attributes[attribute].syntax == SYNTAX_PROSE;
    return normalize(text, is_prose ? NORMAL_LOOSE : NORMAL_FOLDED, trim, out);
}

enum normalized attribute_normalize(enum attribute attribute, struct str value, struct buf *out) {
    struct uuid uuid;
    uint64_t number;
    if (attribute_is_valueless(attribute)) return NORMALIZED; // There is nothing to compare the value with.
    switch (attributes[attribute].syntax) {
    case SYNTAX_DN: return dn_normalize(value, out);
    case SYNTAX_TIME: return timestamp_normalize(value, out);
    case SYNTAX_OCTETS: return buf_append_str(out, value) == 0 ? NORMALIZED : NORMALIZED_NO_MEMORY;
    case SYNTAX_ID:
        if (!text_parse_u64(value, &number)) return NORMALIZED_INVALID;
        return buf_printf(out, "%020" PRIu64, number) == 0 ? NORMALIZED : NORMALIZED_NO_MEMORY;
    case SYNTAX_UUID:
        if (!uuid_parse(value, &uuid)) return NORMALIZED_INVALID;
        break;
    case SYNTAX_OID:
        for (unsigned i = 0; i < object_class_count(true) && value.len > 0 && value.ptr[0] <= '9'; i++)
            if (str_equal_text(value, classes[i].oid)) value = str_of(classes[i].name);
        break;
    default: break;
    }
    return substring_normalize(attribute, value, TRIM_START | TRIM_END, out);
}
