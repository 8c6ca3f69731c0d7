// Lists of people as other products export them, in small. Invented names.
#include "lists/list.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static struct parser *parser;

static void tell_person(struct buf *story, const struct list_record *record) {
    buf_printf(story, "%.*s%s", (int)record->body.len, record->body.data, record->disabled ? " off" : "");
    for (size_t at = 0; at < record->groups.len; at += strlen(record->groups.data + at) + 1)
        buf_printf(story, " %s", record->groups.data + at);
    buf_printf(story, "\n");
}

// A line for each person, with their groups behind it, and for what was said of one. What columns are is left out.
static void assert_list(const char *name, const char *columns, const char *text, const char *expected) {
    struct list_source source = {.name = name, .fd = -1, .text = str_of(text), .columns = columns};
    struct list reader;
    struct list_record record = {0};
    struct buf story = {0};
    struct err err = {0};
    enum list_result result;
    if (columns) assert_int_equal(columns_choose(columns, &source.chosen, &err), 0);
    if (list_open(&reader, &source, parser, &err)) fail_msg("%s", err.text);
    while ((result = list_next(&reader, &record, &err)) != LIST_END && result != LIST_FAILED) {
        if (result == LIST_RECORD)
            tell_person(&story, &record);
        else
            buf_printf(&story, "%llu: %s\n", (unsigned long long)reader.line,
                       result == LIST_DELETED ? "deleted" : err.text);
    }
    if (result == LIST_FAILED) buf_printf(&story, "failed: %s\n", err.text);
    if (reader.others > 0) buf_printf(&story, "others: %llu\n", (unsigned long long)reader.others);
    assert_int_equal(buf_append(&story, "", 1), 0);
    assert_string_equal(story.data, expected);
    list_record_fini(&record);
    list_close(&reader);
    buf_free(&story);
}

// --- schools ------------------------------------------------------------------------------------------------

static void moodle(void **state) {
    (void)state;
    assert_list(
        "moodle.csv", NULL,
        "username,password,firstname,lastname,email,course1,group1,cohort1,cohort2,deleted,suspended\n"
        "ann,Fir-1,Ann,Lee,ann@x.example,M1,A,year1,choir,0,0\n"
        "bob,Fir-2,Bob,Ray,bob@x.example,M1,A,year1,,0,1\n"
        "cid,Fir-3,Cid,Fox,cid@x.example,M1,A,,,1,0\n",
        "{\"login\":\"ann\",\"name\":\"Ann "
        "Lee\",\"password\":\"Fir-1\",\"email\":\"ann@x.example\",\"first_name\":\"Ann\",\"last_name\":"
        "\"Lee\"} A year1 choir\n"
        "{\"login\":\"bob\",\"name\":\"Bob "
        "Ray\",\"password\":\"Fir-2\",\"email\":\"bob@x.example\",\"disabled\":true,\"first_name\":\"Bob\","
        "\"last_name\":\"Ray\"} off A year1\n"
        "4: deleted\n");
}

static void canvas(void **state) {
    (void)state;
    assert_list("canvas.csv", NULL,
                "user_id,login_id,password,first_name,last_name,full_name,email,status\n"
                "0117,ann,,Ann,Lee,Ann Lee,ann@x.example,active\n"
                "0118,bob,,Bob,Ray,Bob Ray,bob@x.example,suspended\n"
                "0119,cid,,Cid,Fox,Cid Fox,cid@x.example,deleted\n"
                "0120,dot,,Dot,Elm,Dot Elm,dot@x.example,on leave\n",
                "{\"login\":\"ann\",\"name\":\"Ann "
                "Lee\",\"email\":\"ann@x.example\",\"first_name\":\"Ann\",\"last_name\":\"Lee\"}\n"
                "{\"login\":\"bob\",\"name\":\"Bob "
                "Ray\",\"email\":\"bob@x.example\",\"disabled\":true,\"first_name\":\"Bob\",\"last_name\":"
                "\"Ray\"} off\n"
                "4: deleted\n"
                "5: the status value is not a known account status; correct it, or ignore the column with "
                "--columns status=\n");
}

static void google(void **state) {
    (void)state;
    assert_list(
        "google.csv", NULL,
        "First Name [Required],Last Name [Required],Email Address [Required],Password [Required],"
        "Org Unit Path [Required],Status [READ ONLY],Last Sign In [READ ONLY],New Status [UPLOAD ONLY]\n"
        "Ann,Lee,ann@x.example,****,/Staff,Active,2026/11/30 08:12:44,\n"
        "Bob,Ray,bob@x.example,****,/Staff,Suspended,Never logged in,\n",
        "{\"login\":\"ann@x.example\",\"name\":\"Ann "
        "Lee\",\"email\":\"ann@x.example\",\"first_name\":\"Ann\",\"last_name\":\"Lee\"}\n"
        "{\"login\":\"bob@x.example\",\"name\":\"Bob "
        "Ray\",\"email\":\"bob@x.example\",\"disabled\":true,\"first_name\":\"Bob\",\"last_name\":\"Ray\"} "
        "off\n");
    assert_list(
        "google.json", NULL,
        "{\"kind\": \"admin#directory#users\",\n \"users\": [\n"
        "  {\"id\": \"10770\", \"primaryEmail\": \"ann@x.example\", \"isAdmin\": true, \"suspended\": "
        "false,\n"
        "   \"archived\": true, \"name\": {\"givenName\": \"Ann\", \"familyName\": \"Lee\", \"fullName\": "
        "\"Ann "
        "Lee\"},\n"
        "   \"emails\": [{\"address\": \"ann@x.example\", \"primary\": true}]}]}\n",
        "{\"login\":\"ann@x.example\",\"name\":\"Ann "
        "Lee\",\"email\":\"ann@x.example\",\"disabled\":true,\"first_name\":\"Ann\",\"last_name\":\"Lee\"} "
        "off\n");
}

// --- companies ----------------------------------------------------------------------------------------------

static void entra(void **state) {
    (void)state;
    assert_list(
        "bulk-create.csv", NULL,
        "version:v1.0,,,,,\n"
        "Name [displayName] Required,User name [userPrincipalName] Required,Initial password "
        "[passwordProfile] Required,Block sign in (Yes/No) [accountEnabled] Required,State or province "
        "[state],Mobile phone [mobile]\n"
        "Ann Lee,ann@x.example,Fir-1,No,Ohio,\nBob Ray,bob@x.example,Fir-2,Yes,,\n",
        "{\"login\":\"ann@x.example\",\"name\":\"Ann Lee\",\"password\":\"Fir-1\"}\n"
        "{\"login\":\"bob@x.example\",\"name\":\"Bob Ray\",\"password\":\"Fir-2\",\"disabled\":true} off\n");
    assert_list(
        "vorlage.csv", NULL,
        "Benutzername [userPrincipalName] Erforderlich;Anmeldung blockieren (Ja/Nein) [accountEnabled] "
        "Erforderlich\nann@x.example;Nein\nbob@x.example;Ja\ncid@x.example;vielleicht\n",
        "{\"login\":\"ann@x.example\"}\n"
        "{\"login\":\"bob@x.example\",\"disabled\":true} off\n"
        "4: the disabled value is neither yes nor no; correct it, or ignore the column with --columns "
        "disabled=\n");
    assert_list("exportUsers.csv", NULL,
                "userPrincipalName,displayName,surname,mail,givenName,id,userType,accountEnabled,state\n"
                "ann@x.example,Ann Lee,Lee,ann.lee@x.example,Ann,0f0f1f0e,Member,True,Ohio\n"
                "bob@x.example,Bob Ray,Ray,,Bob,0f0f1f0f,Member,False,\n"
                "cy@y.example,Cy,,,,0f0f1f10,Guest,True,\n",
                "{\"login\":\"ann@x.example\",\"name\":\"Ann "
                "Lee\",\"email\":\"ann.lee@x.example\",\"first_name\":\"Ann\",\"last_name\":\"Lee\"}\n"
                "{\"login\":\"bob@x.example\",\"name\":\"Bob "
                "Ray\",\"disabled\":true,\"first_name\":\"Bob\",\"last_name\":\"Ray\"} off\n"
                "{\"login\":\"cy@y.example\",\"name\":\"Cy\",\"guest\":true}\n");
    assert_list(
        "graph.json", NULL,
        "{\"@odata.context\":\"https://graph.example/$metadata#users\",\"value\":[{\"id\":\"0f0f1f0e\","
        "\"userPrincipalName\":\"ann@x.example\",\"displayName\":\"Ann Lee\",\"mail\":null,"
        "\"accountEnabled\":false}]}",
        "{\"login\":\"ann@x.example\",\"name\":\"Ann Lee\",\"disabled\":true} off\n");
}

static void gitlab(void **state) {
    (void)state;
    assert_list(
        "gitlab.json", NULL,
        "[{\"id\":1,\"username\":\"ann\",\"name\":\"Ann Lee\",\"state\":\"active\",\"locked\":false,"
        "\"email\":\"ann@x.example\",\"is_admin\":true},{\"id\":2,\"username\":\"bob\",\"name\":\"Bob Ray\","
        "\"state\":\"blocked\",\"locked\":false,\"email\":\"bob@x.example\"}]",
        "{\"login\":\"ann\",\"name\":\"Ann Lee\",\"email\":\"ann@x.example\"}\n"
        "{\"login\":\"bob\",\"name\":\"Bob Ray\",\"email\":\"bob@x.example\",\"disabled\":true} off\n");
}

static void discourse(void **state) {
    (void)state;
    assert_list(
        "user-list.csv", NULL,
        "id,name,username,email,title,created_at,trust_level,suspended_at,suspended_till,active,admin,"
        "moderator,ip_address,group_names\n"
        "7,Ann Lee,ann,ann@x.example,,2024-01-05 10:00:00 UTC,2,,,true,true,false,192.0.2.1,staff;choir\n"
        "8,Bob Ray,bob,bob@x.example,,2024-01-05 10:00:00 UTC,1,2026-01-05 10:00:00 UTC,"
        "2036-01-05 10:00:00 UTC,true,false,false,,\n",
        "{\"login\":\"ann\",\"name\":\"Ann Lee\",\"email\":\"ann@x.example\"} staff choir\n"
        "{\"login\":\"bob\",\"name\":\"Bob Ray\",\"email\":\"bob@x.example\",\"disabled\":true} off\n");
}

// --- identity servers ---------------------------------------------------------------------------------------

static void keycloak(void **state) {
    (void)state;
    assert_list(
        "realm.json", NULL,
        "{\n  \"id\" : \"x\",\n  \"realm\" : \"x\",\n  \"enabled\" : true,\n"
        "  \"roles\" : { \"realm\" : [ { \"id\" : \"7\", \"name\" : \"uma \\\"x\\\" {\" } ] },\n"
        "  \"groups\" : [ { \"name\" : \"staff\", \"path\" : \"/staff\" } ],\n"
        "  \"users\" : [ {\n    \"id\" : \"0f0f1f0e-0000-4000-8000-000000000011\",\n"
        "    \"username\" : \"ann\",\n    \"firstName\" : \"Ann\",\n    \"lastName\" : \"Lee\",\n"
        "    \"email\" : \"ann@x.example\",\n    \"emailVerified\" : true,\n    \"enabled\" : true,\n"
        "    \"groups\" : [ \"/staff\" ]\n  }, {\n    \"username\" : \"bob\",\n    \"enabled\" : false\n"
        "  }, {\n    \"username\" : 7\n  } ],\n  \"clients\" : [ { \"clientId\" : \"x\" } ]\n}\n",
        "{\"login\":\"ann\",\"name\":\"Ann "
        "Lee\",\"email\":\"ann@x.example\",\"email_verified\":true,\"first_name\":\"Ann\",\"last_name\":"
        "\"Lee\"} staff\n"
        "{\"login\":\"bob\",\"disabled\":true} off\n"
        "19: the login must be a string\n");
}

#define CREDENTIAL(secret, about)                                                                            \
    "{\"users\":[{\"username\":\"ann\",\"credentials\":[{\"type\":\"password-history\",\"secretData\":\"{}"  \
    "\"},{\"type\":"                                                                                         \
    "\"password\","                                                                                          \
    "\"secretData\":\"" secret "\",\"credentialData\":\"" about "\"}]}]}"

static void keycloak_s_hashes(void **state) {
    (void)state;
    assert_list(
        "realm.json", NULL,
        CREDENTIAL(
            "{\\\"value\\\":\\\"SEFTSA==\\\",\\\"salt\\\":\\\"U0FMVA==\\\",\\\"additionalParameters\\\":{}}",
            "{\\\"hashIterations\\\":27500,\\\"algorithm\\\":\\\"pbkdf2-sha256\\\"}"),
        "{\"login\":\"ann\",\"password_hash\":\"$pbkdf2-sha256$27500$U0FMVA==$SEFTSA==\"}\n");
    assert_list(
        "realm.json", NULL,
        CREDENTIAL("{\\\"value\\\":\\\"SEFTSA==\\\",\\\"salt\\\":\\\"U0FMVA==\\\"}",
                   "{\\\"hashIterations\\\":5,\\\"algorithm\\\":\\\"argon2\\\",\\\"additionalParameters\\\":{"
                   "\\\"hashLength\\\":[\\\"32\\\"],\\\"memory\\\":[\\\"7168\\\"],\\\"type\\\":[\\\"id\\\"],"
                   "\\\"version\\\":[\\\"1.3\\\"],\\\"parallelism\\\":[\\\"1\\\"]}}"),
        "{\"login\":\"ann\",\"password_hash\":\"$argon2id$v=19$m=7168,t=5,p=1$U0FMVA$SEFTSA\"}\n");
}

static void nextcloud(void **state) {
    (void)state;
    assert_list(
        "users.json", NULL,
        "{\n    \"ann\": {\n        \"user_id\": \"ann\",\n        \"display_name\": \"Ann Lee\",\n"
        "        \"email\": \"\",\n        \"enabled\": true,\n        \"groups\": [\"staff\"]\n    },\n"
        "    \"bob\": {\n        \"user_id\": \"bob\",\n        \"display_name\": \"Bob Ray\",\n"
        "        \"email\": \"bob@x.example\",\n        \"enabled\": false,\n        \"groups\": []\n    "
        "}\n}\n",
        "{\"login\":\"ann\",\"name\":\"Ann Lee\"} staff\n"
        "{\"login\":\"bob\",\"name\":\"Bob Ray\",\"email\":\"bob@x.example\",\"disabled\":true} off\n");
    assert_list("ocs.json", NULL,
                "{\"ocs\":{\"meta\":{\"status\":\"ok\"},\"data\":{\"users\":{\"ann\":{\"enabled\":true,"
                "\"id\":\"ann\","
                "\"email\":\"ann@x.example\",\"displayname\":\"Ann Lee\",\"groups\":[\"staff\"]}}}}}",
                "{\"login\":\"ann\",\"name\":\"Ann Lee\",\"email\":\"ann@x.example\"} staff\n");
    assert_list("names.json", NULL, "{\"ann\":\"Ann Lee\",\"bob\":\"Bob Ray\"}",
                "{\"login\":\"ann\",\"name\":\"Ann Lee\"}\n{\"login\":\"bob\",\"name\":\"Bob Ray\"}\n");
}

static void a_document_without_people_is_refused(void **state) {
    (void)state;
    struct buf text = {0};
    assert_int_equal(buf_append_text(&text, "{\n\"clients\": [\n"), 0);
    while (text.len < 2 * LIST_RECORD_MAX) assert_int_equal(buf_append_text(&text, "{\"id\": \"7\"},\n"), 0);
    assert_int_equal(buf_append(&text, "{}]}", 5), 0);
    assert_list(
        "clients.json", NULL, text.data,
        "failed: no users found; expected them in a JSON field named users, value, results or data\n");
    buf_free(&text);
}

static void lldap(void **state) {
    (void)state;
    assert_list(
        "lldap.json", NULL,
        "{\"data\":{\"users\":[{\"id\":\"ann\",\"email\":\"ann@x.example\",\"displayName\":\"Ann Lee\","
        "\"groups\":[{\"id\":3,\"displayName\":\"staff\"}]}]}}",
        "{\"login\":\"ann\",\"name\":\"Ann Lee\",\"email\":\"ann@x.example\"} staff\n");
}

static void authentik(void **state) {
    (void)state;
    assert_list(
        "authentik.json", NULL,
        "{\"pagination\":{\"next\":0,\"count\":1},\"results\":[{\"pk\":5,\"username\":\"ann\",\"name\":\"Ann "
        "Lee\",\"is_active\":false,\"last_login\":null,\"is_superuser\":true,\"groups\":[\"0f0f1f0e-0000-"
        "4000-8000-000000000011\"],"
        "\"groups_obj\":[{\"pk\":\"6b1c\",\"name\":\"staff\"}],\"email\":\"ann@x.example\",\"attributes\":{},"
        "\"uid\":\"f00\",\"uuid\":\"9d4e\"}]}",
        "{\"login\":\"ann\",\"name\":\"Ann Lee\",\"email\":\"ann@x.example\",\"disabled\":true} off staff\n");
}

// --- LDAP ---------------------------------------------------------------------------------------------------

static void openldap(void **state) {
    (void)state;
    assert_list(
        "slapcat.ldif", NULL,
        "dn: dc=x,dc=example\nobjectClass: top\nobjectClass: dcObject\ndc: x\n\n"
        "# a comment\n#  that is folded\n  like this\n"
        "dn: uid=ann,ou=people,dc=x,dc=example\nobjectClass: inetOrgPerson\nuid: ann\ncn:: QW5uIEzDqWU=\n"
        "cn: Annie\nsn: Lee\nmail: ann@x.exa\n mple\n"
        "userPassword:: e1NTSEF9VzZwaDVNbTVQejhHZ2lVTGJQZ3pHMzdtajlnPQ==\n"
        "jpegPhoto:: AAAA\nmemberOf: cn=staff,ou=groups,dc=x,dc=example\n\n"
        "dn: uid=bob,ou=people,dc=x,dc=example\r\nobjectClass: inetOrgPerson\r\nuid: bob\r\nuid: rob\r\n\r\n"
        "dn: cn=staff,ou=groups,dc=x,dc=example\nobjectClass: groupOfNames\ncn: staff\nmail: s@x.example\n\n"
        "uid: cid\ncn: Cid\n\n"
        "dn: uid=dot,dc=x\nchangetype: delete\n\n# search result\nsearch: 2\nresult: 0 Success\n",
        "{\"login\":\"ann\",\"name\":\"Ann "
        "Lée\",\"password_hash\":\"{SSHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=\",\"email\":\"ann@x.example\",\"first_"
        "name\":\"\",\"last_name\":\"Lee\"} staff\n"
        "21: the record has more than one login; keep only one\n"
        "31: the entry has no dn; check for a blank line inside an entry\n"
        "34: LDIF change records are not supported; import the output of ldapsearch or slapcat\n"
        "others: 2\n");
}

static void directories(void **state) {
    (void)state;
    assert_list(
        "389ds.ldif", NULL,
        "version: 1\n\n# entry-id: 9\ndn: uid=ann,cn=users,dc=x\nobjectClass: person\nobjectClass: inetUser\n"
        "uid: ann\ndisplayName: Ann Lee\nnsAccountLock: TRUE\n\n",
        "{\"login\":\"ann\",\"name\":\"Ann Lee\",\"disabled\":true} off\n");
    assert_list("ad.ldif", NULL,
                "dn: CN=Ann Lee,DC=x\nobjectClass: user\nsAMAccountName: ann\ndisplayName: Ann Lee\n"
                "userAccountControl: 512\n\n"
                "dn: CN=Bob Ray,DC=x\nobjectClass: user\nsAMAccountName: bob\ndisplayName: Bob Ray\n"
                "userAccountControl: 514\n\n"
                "dn: CN=PC7,DC=x\nobjectClass: user\nobjectClass: computer\nsAMAccountName: PC7$\n\n",
                "{\"login\":\"ann\",\"name\":\"Ann Lee\"}\n"
                "{\"login\":\"bob\",\"name\":\"Bob Ray\",\"disabled\":true} off\nothers: 1\n");
}

static void groups_of_ldap_that_name_their_members(void **state) {
    (void)state;
    assert_list(
        "slapcat.ldif", NULL,
        "dn: cn=early,dc=x\nobjectClass: groupOfUniqueNames\nuniqueMember: UID=Bob, dc=x\ncn: early\n\n"
        "dn: uid=ann,dc=x\nobjectClass: person\nuid: ann\nmemberOf: cn=staff,dc=x\n\n"
        "dn: uid=bob,dc=x\nobjectClass: person\nuid: bob\n\n"
        "dn: uid=cid,dc=x\nobjectClass: person\nuid: cid\n\n"
        "dn: ou=nameless,dc=x\nobjectClass: groupOfNames\nmember: uid=cid,dc=x\n\n"
        "dn: cn=staff,dc=x\nobjectClass: groupOfNames\ncn: staff\nmember: uid=ann,dc=x\nmember: "
        "uid=bob,dc=x\n"
        "member: uid=cid,dc=y\n\n"
        "dn: cn=choir,dc=x\nobjectClass: posixGroup\ncn: choir\nmemberUid: ann\n",
        "{\"login\":\"ann\"} staff choir\n{\"login\":\"bob\"} early staff\n{\"login\":\"cid\"}\nothers: 4\n");
}

static void the_name_of_a_group_is_not_cut(void **state) {
    (void)state;
    assert_list("people.jsonl", NULL, "{\"login\":\"ann\",\"groups\":[\"a,b\",\"c;d\"]}\n",
                "{\"login\":\"ann\"} a,b c;d\n");
    assert_list("people.ldif", NULL,
                "dn: uid=ann\nuid: ann\nmemberOf: cn=a\\,b,dc=x\nmemberOf: CN=K\\C3\\BCche,dc=x\n",
                "{\"login\":\"ann\"} a,b Küche\n");
    assert_list(
        "csvde.csv", NULL,
        "login,memberOf\nann,\"CN=a,DC=x;CN=b,DC=x\"\nbob,\"CN=a,DC=x\"\ncid,\"a,b; "
        "c\"\ndot,\"a,b\"\neve,\"a,b|c\"\n",
        "{\"login\":\"ann\"} a b\n{\"login\":\"bob\"} a\n{\"login\":\"cid\"} a,b c\n{\"login\":\"dot\"} a b\n"
        "{\"login\":\"eve\"} a,b c\n");
}

static void a_line_for_each_group_is_not_taken_for_the_same_line(void **state) {
    (void)state;
    assert_list(
        "people.csv", NULL, "login,group\nann,7b\nann,7b\nann,choir\n",
        "{\"login\":\"ann\"} 7b\n"
        "3: duplicate of line 2\n"
        "4: same login as line 2, which takes precedence; put several groups in one field: \"7b; choir\"\n");
}

// --- general rules ------------------------------------------------------------------------------------------

static void status_columns_are_recognized_by_their_words(void **state) {
    (void)state;
    assert_list("a.csv", NULL,
                "login,enabledUser,active\n"
                "ann,true,1\n"
                "bob,true,0\n"
                "cid,false,1\n",
                "{\"login\":\"ann\"}\n"
                "{\"login\":\"bob\",\"disabled\":true} off\n"
                "{\"login\":\"cid\",\"disabled\":true} off\n");
    assert_list("a.jsonl", NULL,
                "{\"login\":\"ann\",\"prohibit_login\":true}\n"
                "{\"login\":\"bob\",\"delete_at\":1767000000000}\n"
                "{\"login\":\"cid\",\"delete_at\":0,\"isBanned\":false}\n"
                "{\"login\":\"dot\",\"banned_at\":\"2026-03-01\"}\n",
                "{\"login\":\"ann\",\"disabled\":true} off\n"
                "{\"login\":\"bob\",\"disabled\":true} off\n"
                "{\"login\":\"cid\"}\n"
                "{\"login\":\"dot\",\"disabled\":true} off\n");
    assert_list("a.csv", NULL,
                "login,user_status,mfa_enabled,status\n"
                "ann,0,no,Member\n"
                "bob,0,no,Deactivated\n"
                "cid,0,no,2\n",
                "{\"login\":\"ann\"}\n"
                "{\"login\":\"bob\",\"disabled\":true} off\n"
                "4: the status value is not a known account status; correct it, or ignore the column with "
                "--columns status=\n");
}

static void an_unknown_column_that_suggests_a_block_refuses_the_row(void **state) {
    (void)state;
    assert_list("a.csv", NULL,
                "login,HR status\n"
                "ann,full time\n"
                "bob,terminated\n",
                "{\"login\":\"ann\"}\n"
                "3: the column \"HR status\" suggests that this user is blocked; use it with --columns "
                "'status=HR status', or ignore it with --columns 'status='\n");
    assert_list("a.csv", NULL,
                "login,locked,mail_blocked\n"
                "ann,1,1\n"
                "bob,0,1\n",
                "{\"login\":\"ann\",\"disabled\":true} off\n"
                "3: the column \"mail_blocked\" suggests that this user is blocked; use it with --columns "
                "'disabled=mail_blocked', or ignore it with --columns 'disabled=locked'\n");
    assert_list("a.csv", "disabled=locked",
                "login,locked,mail_blocked\n"
                "ann,1,1\n"
                "bob,0,1\n",
                "{\"login\":\"ann\",\"disabled\":true} off\n"
                "{\"login\":\"bob\"}\n");
}

static void an_internal_id_is_the_login_only_if_nothing_better_exists(void **state) {
    (void)state;
    assert_list("a.csv", NULL,
                "user_id,email\n"
                "idp|77,ann@x.example\n"
                "bob,bob@x.example\n"
                "1027,\n",
                "{\"login\":\"ann@x.example\",\"email\":\"ann@x.example\"}\n"
                "{\"login\":\"bob\",\"email\":\"bob@x.example\"}\n"
                "{\"login\":\"1027\"}\n");
    assert_list("a.json", NULL,
                "[{\"id\":\"U7XY42\",\"name\":\"ann\",\"real_name\":\"Ann "
                "Lee\",\"profile\":{\"real_name\":\"Ann Lee\"}}]",
                "{\"login\":\"ann\",\"name\":\"Ann Lee\"}\n");
    assert_list("a.csv", NULL,
                "uid,Benutzername\n"
                "s17,ann\n"
                "s18,\n",
                "{\"login\":\"ann\"}\n"
                "3: the login is missing\n");
    assert_list("a.ldif", NULL,
                "dn: uid=1027\n"
                "uid: 1027\n"
                "mail: ann@x.example\n",
                "{\"login\":\"1027\",\"email\":\"ann@x.example\"}\n");
}

static void an_empty_cell_falls_back_to_the_next_column(void **state) {
    (void)state;
    assert_list(
        "a.csv", NULL,
        "userPrincipalName,sAMAccountName,displayName,givenName,sn,email,mail\n"
        "ann@x.example,ann,Annie,Ann,Lee,,\n"
        ",bob,,Bob,Ray,,bob@x.example\n",
        "{\"login\":\"ann@x.example\",\"name\":\"Annie\",\"first_name\":\"Ann\",\"last_name\":\"Lee\"}\n"
        "{\"login\":\"bob\",\"name\":\"Bob "
        "Ray\",\"email\":\"bob@x.example\",\"first_name\":\"Bob\",\"last_name\":\"Ray\"}\n");
}

static void german_french_and_spanish_headings_are_known(void **state) {
    (void)state;
    assert_list("a.csv", NULL,
                "Name;Vorname;Benutzername;Klasse;Passwort;Gesperrt\n"
                "Lee;Ann;ann;7b;Fir-1;nein\n"
                "Bob Ray;Bob;bob;;;ja\n",
                "{\"login\":\"ann\",\"name\":\"Ann "
                "Lee\",\"password\":\"Fir-1\",\"first_name\":\"Ann\",\"last_name\":\"Lee\"} 7b\n"
                "{\"login\":\"bob\",\"name\":\"Bob "
                "Ray\",\"disabled\":true,\"first_name\":\"Bob\",\"last_name\":\"\"} off\n");
    assert_list("a.csv", NULL,
                "NOM;PRÉNOM;Nom d’utilisateur;Classe;Actif\n"
                "Lee;Ann;ann;5e;non\n",
                "{\"login\":\"ann\",\"name\":\"Ann "
                "Lee\",\"disabled\":true,\"first_name\":\"Ann\",\"last_name\":\"Lee\"} off 5e\n");
    assert_list("a.csv", NULL,
                "Nombre,Apellidos,Correo electrónico,Grupo 2,Estado\n"
                "Ana,Gil Paz,ana@x.example,B,Jalisco\n",
                "{\"login\":\"ana@x.example\",\"name\":\"Ana Gil "
                "Paz\",\"email\":\"ana@x.example\",\"first_name\":\"Ana\",\"last_name\":\"Gil Paz\"} B\n");
}

static void a_bulk_export_wraps_its_users(void **state) {
    (void)state;
    assert_list("a.jsonl", NULL,
                "{\"type\":\"version\",\"version\":1}\n"
                "{\"type\":\"team\",\"team\":{\"name\":\"x\"}}\n"
                "{\"type\":\"user\",\"user\":{\"username\":\"ann\"}}\n",
                "{\"login\":\"ann\"}\n"
                "others: 2\n");
}

#define BULK_VERSION "{\"type\":\"version\",\"version\":1,\"info\":{\"generator\":\"mattermost-server\"}}"
#define BULK_USER    "{\"type\":\"user\",\"user\":{\"username\":\"ann\"}}"

static void a_bulk_export_may_be_indented_or_an_array(void **state) {
    (void)state;
    static const char expected[] = "{\"login\":\"ann\"}\nothers: 1\n";
    assert_list("a.json", NULL, "{\n \"type\": \"version\",\n \"version\": 1,\n \"info\": {}\n}\n" BULK_USER,
                expected);
    assert_list("a.json", NULL, "[" BULK_VERSION ",\n" BULK_USER "]", expected);
}

static void a_user_behind_a_post_on_the_same_line_is_not_skipped_silently(void **state) {
    (void)state;
    assert_list(
        "a.jsonl", NULL, BULK_VERSION "\n{\"type\":\"post\",\"post\":{}}" BULK_USER "\n",
        "2: the line is not one complete JSON object, so users may be missing; export the file again\n"
        "others: 1\n");
}

static void only_nested_values_may_make_a_bulk_user_long(void **state) {
    (void)state;
    struct buf text = {0};
    assert_int_equal(
        buf_printf(&text,
                   "{\"type\":\"user\",\"user\":{\"username\":\"ann\",\"first_name\":\"%0*d\"}}\n"
                   "{\"type\":\"user\",\"user\":{\"username\":\"bob\",\"teams\":[\"%0*d\"]}}\n",
                   (int)LIST_RECORD_MAX, 0, (int)LIST_RECORD_MAX, 0),
        0);
    assert_int_equal(buf_append(&text, "", 1), 0);
    assert_list("a.jsonl", NULL, text.data,
                "1: the user's fields are longer than 16384 bytes in total; shorten the longest field\n"
                "{\"login\":\"bob\"}\n");
    buf_free(&text);
}

static void only_an_object_of_names_becomes_a_list(void **state) {
    (void)state;
    assert_list("a.json", NULL, "{\"error\":\"Bad token\",\"hint\":\"Sign in again\"}",
                "1: no login column found; choose one with --columns login=NAME\n");
    assert_list("a.json", NULL, "{\"ann\":\"Fir-1\",\"bob\":\"Fir-2\"}",
                "1: no login column found; choose one with --columns login=NAME\n");
    assert_list("a.json", "login=key", "{\"ann\":\"Ann\",\"bob\":\"Bob\"}",
                "{\"login\":\"ann\",\"name\":\"Ann\"}\n"
                "{\"login\":\"bob\",\"name\":\"Bob\"}\n");
}

static void htpasswd_values_are_hashes_or_placeholders(void **state) {
    (void)state;
    assert_list("users", NULL,
                "# staff\n"
                "ann:{SHA}c2hvcnQ=:a comment\r\n"
                "bob:*\n"
                "cid:Fir-1\n"
                "dot\n",
                "{\"login\":\"ann\",\"password_hash\":\"{SHA}c2hvcnQ=\"}\n"
                "{\"login\":\"bob\"}\n"
                "{\"login\":\"cid\",\"password_hash\":\"Fir-1\"}\n"
                "5: the line has no colon; htpasswd lines have the form login:hash\n");
}

static int prepare(void **state) {
    (void)state;
    struct err err;
    parser = parser_open(0, 8);
    return !parser || secret_init(&err);
}

static int finish(void **state) {
    (void)state;
    parser_close(parser);
    return 0;
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(moodle),
        cmocka_unit_test(canvas),
        cmocka_unit_test(google),
        cmocka_unit_test(entra),
        cmocka_unit_test(gitlab),
        cmocka_unit_test(discourse),
        cmocka_unit_test(keycloak),
        cmocka_unit_test(keycloak_s_hashes),
        cmocka_unit_test(nextcloud),
        cmocka_unit_test(lldap),
        cmocka_unit_test(groups_of_ldap_that_name_their_members),
        cmocka_unit_test(the_name_of_a_group_is_not_cut),
        cmocka_unit_test(a_line_for_each_group_is_not_taken_for_the_same_line),
        cmocka_unit_test(a_document_without_people_is_refused),
        cmocka_unit_test(authentik),
        cmocka_unit_test(openldap),
        cmocka_unit_test(directories),
        cmocka_unit_test(status_columns_are_recognized_by_their_words),
        cmocka_unit_test(an_unknown_column_that_suggests_a_block_refuses_the_row),
        cmocka_unit_test(an_internal_id_is_the_login_only_if_nothing_better_exists),
        cmocka_unit_test(an_empty_cell_falls_back_to_the_next_column),
        cmocka_unit_test(german_french_and_spanish_headings_are_known),
        cmocka_unit_test(a_bulk_export_wraps_its_users),
        cmocka_unit_test(a_bulk_export_may_be_indented_or_an_array),
        cmocka_unit_test(a_user_behind_a_post_on_the_same_line_is_not_skipped_silently),
        cmocka_unit_test(only_nested_values_may_make_a_bulk_user_long),
        cmocka_unit_test(only_an_object_of_names_becomes_a_list),
        cmocka_unit_test(htpasswd_values_are_hashes_or_placeholders),
    };
    return cmocka_run_group_tests(tests, prepare, finish);
}
