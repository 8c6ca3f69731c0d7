// Lists of people as spreadsheets, Windows and other products save them, and what is read from them. Invented
// names.
#include "lists/list.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static struct parser *parser;
static const char path[] = "people";
static struct str written; // what the file holds

struct given {
    enum list_format format;
    const char *encoding, *columns;
    bool moves;
};

static void put(const char *bytes, size_t len) {
    written = (struct str){bytes, len};
}

static void tell(struct buf *story, struct list *reader, const struct list_record *record,
                 enum list_result result, const struct err *err) {
    if (reader->words.len > 0) buf_printf(story, "(%.*s)\n", (int)reader->words.len, reader->words.data);
    buf_truncate(&reader->words, 0);
    if (result == LIST_RECORD)
        buf_printf(story, "%.*s\n", (int)record->body.len, record->body.data);
    else if (result == LIST_FAILED)
        buf_printf(story, "failed: %s\n", err->text);
    else if (result != LIST_END)
        buf_printf(story, "%llu: %s\n", (unsigned long long)reader->line, err->text);
}

// What the file `written` holds: a line for each record, and for what was said of it.
static void assert_file(const struct given *given, const char *expected) {
    struct list_source source = {.name = path,
                                 .fd = -1,
                                 .text = written,
                                 .format = given->format,
                                 .encoding = given->encoding,
                                 .columns = given->columns};
    struct list reader;
    struct list_record record = {0};
    struct buf story = {0};
    struct err err = {0};
    enum list_result result;
    if (given->columns) assert_int_equal(columns_choose(given->columns, &source.chosen, &err), 0);
    source.chosen.moves = given->moves;
    if (list_open(&reader, &source, parser, &err)) fail_msg("%s", err.text);
    do {
        result = list_next(&reader, &record, &err);
        tell(&story, &reader, &record, result, &err);
    } while (result != LIST_END && result != LIST_FAILED);
    assert_int_equal(buf_append(&story, "", 1), 0);
    assert_string_equal(story.data, expected);
    list_record_fini(&record);
    list_close(&reader);
    buf_free(&story);
}

static void assert_bytes(const char *bytes, size_t len, const struct given *given, const char *expected) {
    put(bytes, len);
    assert_file(given, expected);
}

static const struct given csv = {.format = LIST_CSV}, jsonl = {.format = LIST_JSON};

#define CSV(text, expected)   assert_bytes(text, sizeof(text) - 1, &csv, expected)
#define JSONL(text, expected) assert_bytes(text, sizeof(text) - 1, &jsonl, expected)

#define MAYA "{\"login\":\"mokafor\",\"name\":\"Maya Okafor\",\"password\":\"Tulip-4471\"}\n"
#define JOSE "{\"login\":\"jnunez\",\"name\":\"José Núñez\",\"password\":\"Lily-20\"}\n"

// --- how files are written ------------------------------------------------------------------------------

static void any_separator_is_read(void **state) {
    (void)state;
    CSV("login,name,password\nmokafor,Maya Okafor,Tulip-4471\n", MAYA);
    CSV("login;name;password\r\nmokafor;Maya Okafor;Tulip-4471\r\njnunez;José Núñez;Lily-20\r\n", MAYA JOSE);
    CSV("login\tname\tpassword\nmokafor\tMaya Okafor\tTulip-4471\n", MAYA);
    CSV("login|name|password\nmokafor|Maya Okafor|Tulip-4471\n", MAYA);
    CSV("sep=;\r\nlogin;name;password\r\nmokafor;Maya Okafor;Tulip-4471\r\n", MAYA);
    CSV("\"sep=\t\"\nlogin\tname\tpassword\nmokafor\tMaya Okafor\tTulip-4471\n", MAYA);
    CSV("login;name\nx;\"a;b, \"\"c\"\"\"\n", "{\"login\":\"x\",\"name\":\"a;b, \\\"c\\\"\"}\n");
}

static void any_line_end_is_read(void **state) {
    (void)state;
    CSV("login,name,password\rmokafor,Maya Okafor,Tulip-4471\rjnunez,José Núñez,Lily-20", MAYA JOSE);
    CSV("login,name\r\rx,\"a\rb\"\ry\rz", "{\"login\":\"x\",\"name\":\"a b\"}\n"
                                          "5: the line has fewer fields than the header\n"
                                          "6: the line has fewer fields than the header\n");
    JSONL("{\"login\":\"x\"}\r{\"login\":7}\r\r{\"login\":\"y\"}",
          "{\"login\":\"x\"}\n2: the login must be a string\n{\"login\":\"y\"}\n");
}

static void blank_rows_are_passed_over(void **state) {
    (void)state;
    CSV("\r\n,,\r\nlogin,name,password\r\n\r\n,,\r\nmokafor,Maya Okafor,Tulip-4471\r\n , ,\r\n,,,,,\r\n",
        MAYA);
}

static void a_title_stands_above_the_heading(void **state) {
    (void)state;
    CSV("School roll 2026,,\n\"7b\", ,\nlogin,name,password\nmokafor,Maya Okafor,Tulip-4471\n",
        "(line 3 is the header; the lines above it are skipped)\n" MAYA);
}

// A person among others may be called as a column is.
static void a_list_without_names_is_refused(void **state) {
    (void)state;
    CSV("mokafor,Maya Okafor\nlogin,name\njnunez,José Núñez\n",
        "failed: the first line must be a header with a login column, such as login,name,password; if that "
        "column has another name, use --columns login=NAME; found: mokafor,Maya Okafor\n");
    CSV("mokafor\nlogin\njnunez\n",
        "failed: the first line must be a header with a login column, such as login,name,password; if that "
        "column has another name, use --columns login=NAME; found: mokafor\n");
}

static void what_a_file_says_of_its_encoding_counts(void **state) {
    (void)state;
    static const char *const encodings[] = {"UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE", "UTF-8"};
    const char text[] =
        "\ufefflogin,name,password\r\nmokafor,Maya Okafor,Tulip-4471\r\njnunez,José Núñez,Lily-20\r\n";
    for (size_t i = 0; i < sizeof encodings / sizeof *encodings; i++) {
        char bytes[1024], *to = bytes, *from = (char *)(uintptr_t)text;
        size_t left = sizeof text - 1, room = sizeof bytes;
        iconv_t converter = iconv_open(encodings[i], "UTF-8");
        assert_int_equal(iconv(converter, &from, &left, &to, &room), 0);
        assert_int_equal(iconv_close(converter), 0);
        assert_bytes(bytes, sizeof bytes - room, &csv, MAYA JOSE);
        size_t mark = i < 2 ? 2 : i < 4 ? 4 : 3;
        const struct given named = {.format = LIST_CSV, .encoding = encodings[i]};
        assert_bytes(bytes + mark, sizeof bytes - room - mark, &named, MAYA JOSE);
        if (i < 4)
            assert_bytes(bytes + mark, sizeof bytes - room - mark, &csv,
                         "failed: the file is not UTF-8, because it has NUL bytes; for UTF-16 without a byte "
                         "order mark, try --encoding utf-16le or utf-16be\n");
    }
}

static void what_is_not_utf8_is_refused_with_a_way_out(void **state) {
    (void)state;
    const char windows[] = "login;name;password\r\nmokafor;Maya Okafor;Tulip-4471\r\njnunez;Jos\xe9 N\xfa\xf1"
                           "ez;Lily-20\r\n";
    const struct given said = {.format = LIST_CSV, .encoding = "windows-1252"};
    assert_bytes(windows, sizeof windows - 1, &csv,
                 MAYA "3: the name is not UTF-8; for a Windows file, try --encoding windows-1252\n");
    assert_bytes(windows, sizeof windows - 1, &said, MAYA JOSE);
    const char undefined[] = "login,name\na,\x81\nb,\x80\n"; // 0x81 is nothing there
    assert_bytes(undefined, sizeof undefined - 1, &said,
                 "2: the name is not valid windows-1252\n{\"login\":\"b\",\"name\":\"€\"}\n");
    JSONL("{\"login\":\"a\",\"name\":\"\xe9\"}\n",
          "1: the line is not UTF-8; for a Windows file, try --encoding windows-1252\n");
}

static void an_encoding_that_nobody_knows_is_said(void **state) {
    (void)state;
    struct decode decode;
    struct err err = {0};
    assert_int_equal(decode_open(&decode, -1, "windows-12520", &err), -1);
    assert_string_equal(
        err.text, "--encoding windows-12520: unknown encoding; use windows-1252 or a name from iconv --list");
    decode_close(&decode);
}

static void what_is_no_text_is_named(void **state) {
    (void)state;
    CSV("PK\x03\x04rest", "failed: the file is damaged or is not an xlsx or ods spreadsheet; save the sheet "
                          "as CSV and import that file, or unzip an archive that contains the list\n");
    JSONL("\x1f\x8b\x08rest", "failed: the file is compressed; run gunzip on it first\n");
}

// --- columns --------------------------------------------------------------------------------------------

static void names_count_without_case_blanks_and_quotes(void **state) {
    (void)state;
    CSV("LOGIN,Name,Password\nmokafor,Maya Okafor,Tulip-4471\n", MAYA);
    CSV("login, name, password\nmokafor,Maya Okafor,Tulip-4471\n", MAYA);
    CSV("login, name, password\nmokafor, Maya Okafor, Tulip-4471\n", MAYA);
    CSV("\"login\", \"name\", \"password\"\n\"mokafor\", \"Maya Okafor\", \"Tulip-4471\"\n", MAYA);
    CSV("'login','name','password'\n'mokafor','Maya Okafor','Tulip-4471'\n", MAYA);
    CSV("\u201clogin\u201d,name\u00a0,password\nmokafor,Maya Okafor,Tulip-4471\n", MAYA);
}

static void the_names_of_other_products_are_known(void **state) {
    (void)state;
    CSV("username,password,firstname,lastname,email,course1\nmokafor,Tulip-4471,Maya,Okafor,m@x.example,M\n",
        "(login is \"username\"; not used: \"course1\")\n"
        "{\"login\":\"mokafor\",\"name\":\"Maya "
        "Okafor\",\"password\":\"Tulip-4471\",\"email\":\"m@x.example\",\"first_name\":\"Maya\",\"last_"
        "name\":\"Okafor\"}\n");
    CSV("First Name [Required],Last Name [Required],Email Address [Required],Password [Required]\n"
        "Maya,Okafor,mokafor,Tulip-4471\n",
        "(login is \"Email Address [Required]\", email is \"Email Address [Required]\")\n"
        "{\"login\":\"mokafor\",\"name\":\"Maya Okafor\",\"password\":\"Tulip-4471\","
        "\"first_name\":\"Maya\",\"last_name\":\"Okafor\"}\n");
    CSV("version:v1.0,,\nName [displayName] Required,User name [userPrincipalName] Required,Initial password "
        "[passwordProfile] Required\nMaya Okafor,mokafor,Tulip-4471\n",
        "(line 2 is the header; the lines above it are skipped; login is \"User name [userPrincipalName] "
        "Required\", password is \"Initial password [passwordProfile] Required\")\n" MAYA);
    CSV("ID,user_login,user_pass,display_name\n7,mokafor,Tulip-4471,Maya Okafor\n",
        "(login is \"user_login\", name is \"display_name\", password is \"user_pass\"; not used: "
        "\"ID\")\n" MAYA);
    JSONL("{\"id\":\"mokafor\",\"displayName\":\"Maya Okafor\",\"groups\":[]}\n",
          "(login is \"id\", name is \"displayName\")\n"
          "{\"login\":\"mokafor\",\"name\":\"Maya Okafor\"}\n");
}

static void what_could_be_two_things_is_asked(void **state) {
    (void)state;
    CSV("login,name,password,class,name\nmokafor,Maya Okafor,Tulip-4471,7b,Class 7b\n",
        "failed: duplicate column \"name\" at positions 2 and 5; rename one of them\n");
    CSV("id,email,name\n7,m@x.example,Maya\n", "failed: either \"id\" or \"email\" could be the login "
                                               "column; choose one with --columns login=NAME\n");
    CSV("name,uid,gid\nmaya,1001,1001\n", // a number, and no login
        "failed: the first line must be a header with a login column, such as login,name,password; if that "
        "column has another name, use --columns login=NAME; found: name,uid,gid\n");
    JSONL("{\"login\":\"a\",\"login\":\"b\"}\n",
          "1: duplicate column \"login\" at positions 1 and 2; rename one of them\n");
}

static void a_person_says_which_column_is_what(void **state) {
    (void)state;
    struct given said = {.format = LIST_CSV, .columns = "login=e-mail,name=Full name, with title,password="};
    const char text[] = "Email,\"Full Name, with Title\",Password\nmokafor,Maya Okafor,Tulip-4471\n";
    assert_bytes(text, sizeof text - 1, &said,
                 "(login is \"Email\", name is \"Full Name, with Title\"; not used: \"Password\")\n"
                 "{\"login\":\"mokafor\",\"name\":\"Maya Okafor\"}\n");
    said.columns = "login=Mail";
    assert_bytes(text, sizeof text - 1, &said,
                 "failed: there is no column \"Mail\" to use as the login; check --columns\n");
}

// --- records --------------------------------------------------------------------------------------------

static void lines_with_more_fields_than_the_first_are_refused(void **state) {
    (void)state;
    CSV("login,name,password\nmokafor,Okafor, Maya,Tulip-4471\njnunez,José Núñez,Lily-20,,\n",
        "2: the line has 4 fields, but the header has 3; put quotes around a field that contains a "
        "comma\n" JOSE);
}

static void a_login_is_in_a_file_once(void **state) {
    (void)state;
    CSV("login,name\nasmith,A. Smith\nASmith,B. Smith\nasmith,A. Smith\n",
        "{\"login\":\"asmith\",\"name\":\"A. Smith\"}\n"
        "3: same login as line 2, which takes precedence\n"
        "4: duplicate of line 2\n");
}

static void blanks_around_names_are_no_part_of_them(void **state) {
    (void)state;
    CSV("login,name,password\n mokafor ,Maya Okafor  ,Tulip-4471\n", MAYA);
    CSV("login,name\nx,\" x \"\n", "{\"login\":\"x\",\"name\":\" x \"}\n");
}

static void a_number_that_lost_its_digits_is_no_login(void **state) {
    (void)state;
    CSV("login\n1,23457E+11\n",
        "2: the line has 2 fields, but the header has 1; put quotes around a field that contains a comma\n");
    CSV("login;name\n1,23457E+11;x\n1.2E+3x;x\n12e5;x\n",
        "2: the login is a number that a spreadsheet has shortened; format that column as text\n"
        "3: the login is a number that a spreadsheet has shortened; format that column as text\n"
        "{\"login\":\"12e5\",\"name\":\"x\"}\n");
}

static void a_list_in_one_json_array_is_read(void **state) {
    (void)state;
    JSONL(" [\n  {\"login\": \"a\",\n   \"name\": \"x ] } \\\" [\"},\n  {\"login\": 7}, 8,\n  {\"login\": "
          "\"c\"}\n]\n",
          "{\"login\":\"a\",\"name\":\"x ] } \\\" [\"}\n"
          "4: the login must be a string\n"
          "4: a line must be a JSON object\n"
          "{\"login\":\"c\"}\n");
    JSONL("[]", "");
}

// --- passwords ------------------------------------------------------------------------------------------

#define WORDPRESS  "$P$BzAxmple1lEcVoK.bB10KoHmYHdSHD0"
#define WITH(hash) "{\"login\":\"a\",\"password_hash\":\"" hash "\"}\n"
#define IS_A_HASH                                                                                            \
    "the password is a hash; rename the column to password_hash, or use --columns password_hash=NAME\n"

static void hashes_of_passwords_have_a_column_of_their_own(void **state) {
    (void)state;
    CSV("login,password_hash\na, " WORDPRESS " \nb,\n", WITH(WORDPRESS) "{\"login\":\"b\"}\n");
    CSV("login,password\na," WORDPRESS "\nb,{SSHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=\nc,Fir-1\n",
        "2: " IS_A_HASH "3: " IS_A_HASH "{\"login\":\"c\",\"password\":\"Fir-1\"}\n");
    JSONL("{\"login\":\"a\",\"password\":\"" WORDPRESS "\"}\n", "1: " IS_A_HASH);
    JSONL("{\"login\":\"a\",\"passwordHash\":\"" WORDPRESS "\"}\n", WITH(WORDPRESS));
    const struct given said = {.format = LIST_CSV, .columns = "password_hash=password"};
    put("login,password\na," WORDPRESS "\n", sizeof "login,password\na," WORDPRESS "\n" - 1);
    assert_file(&said, "(password_hash is \"password\")\n" WITH(WORDPRESS));
}

// WordPress and LDAP give hashes where lists for them have passwords.
static void some_products_have_both_in_one_column(void **state) {
    (void)state;
    CSV("login,user_pass\na," WORDPRESS "\nb,Fir-1\n",
        "(password is \"user_pass\")\n" WITH(WORDPRESS) "{\"login\":\"b\",\"password\":\"Fir-1\"}\n");
    JSONL("{\"login\":\"a\",\"userPassword\":\"{SSHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=\"}\n",
          "(password is \"userPassword\")\n" WITH("{SSHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g="));
    const struct given said = {.format = LIST_CSV, .columns = "password=user_pass"};
    put("login,user_pass\na," WORDPRESS "\n", sizeof "login,user_pass\na," WORDPRESS "\n" - 1);
    assert_file(&said, "(password is \"user_pass\")\n2: " IS_A_HASH);
}

// Of passwd and shadow joined: "x", and what Unix has locked.
static void a_locked_account_has_no_password(void **state) {
    (void)state;
    CSV("login,password,password_hash\na,x," WORDPRESS "\nb,x,!\nc,x,!" WORDPRESS "\nd,x,*\ne,,!!\n",
        WITH(WORDPRESS) "{\"login\":\"b\"}\n{\"login\":\"c\",\"disabled\":true}\n{\"login\":\"d\"}\n{"
                        "\"login\":\"e\"}\n");
    CSV("login,password,password_hash\na,Fir-1," WORDPRESS "\n",
        "2: the record has both a password and a password hash; keep only one\n");
}

// --- what Herald exports --------------------------------------------------------------------------------

#define PAST                                                                                                 \
    "\"uuid\":\"u\",\"created_at\":\"2026-01-31T23:59:59.123Z\",\"modified_at\":\"2026-01-31T23:59:00."      \
    "000Z\","                                                                                                \
    "\"created_from\":\"\"}\n"

static void who_was_exported_is_the_same_for_an_admin(void **state) {
    (void)state;
    const char all[] = "login,uuid,created_at,modified_at,created_from\na,u,2026-01-31T23:59:59.123Z,2026-01-"
                       "31T23:59:00.000Z,\n";
    const char some[] = "login,uuid,created_at,created_at\na,u,c,c\n";
    const char saved[] = "login;uuid;created_at;modified_at;created_from\n"
                         "a;u;2026-01-31 23:59:59.123;2026-01-31 23:59;\nb;v;31/01/2026 23:59;46053.99;\n";
    const struct given admin = {.format = LIST_CSV, .moves = true};
    assert_bytes(all, sizeof all - 1, &admin, "{\"login\":\"a\"," PAST);
    assert_bytes(
        saved, sizeof saved - 1, &admin,
        "{\"login\":\"a\"," PAST
        "3: the created_at is not a time such as 2026-01-31 23:59; a spreadsheet may have reformatted it. "
        "Use that format, or ignore the times with --columns created_at=,modified_at=\n");
    assert_bytes(
        all, sizeof all - 1, &csv,
        "(not used: \"uuid\", \"created_at\", \"modified_at\", \"created_from\")\n{\"login\":\"a\"}\n");
    assert_bytes(some, sizeof some - 1, &admin,
                 "(not used: \"created_at\", \"created_at\")\n{\"login\":\"a\"}\n");
}

static void settings_come_with_people(void **state) {
    (void)state;
    JSONL(
        "{\"login\":\"a\"}\n{\"setting\":\"a\",\"value\":\"x\"}\n{\"setting\":\"b\",\"base64\":\"eQ==\"}\n"
        "{\"setting\":\"b\",\"base64\":\"eQ==\"}\n{\"setting\":\"b\",\"value\":\"z\"}\n{\"setting\":\"c\"}\n"
        "{\"login\":\"c\",\"setting\":\"c\"}\n",
        "{\"login\":\"a\"}\n"
        "x\n"
        "y\n"
        "4: duplicate of line 3\n"
        "5: same key as line 3, which takes precedence\n"
        "6: a setting needs a key of 1 to 255 characters and a value or base64 field\n"
        "{\"login\":\"c\"}\n");
}

static void what_stands_for_no_password_is_none(void **state) {
    (void)state;
    static const char *const none[] = {"x",    "*",   "!",    "NULL", "********",
                                       "null", "\\N", "#N/A", " x ",  "••••••"};
    static const char *const some[] = {"xx", "Null-7", "*a*", "!!!", "n", "•x"};
    for (size_t i = 0; i < sizeof none / sizeof *none; i++) {
        struct buf text = {0};
        assert_int_equal(buf_printf(&text, "login,password\na,%s\n", none[i]), 0);
        assert_bytes(text.data, text.len, &csv, "{\"login\":\"a\"}\n");
        buf_free(&text);
    }
    for (size_t i = 0; i < sizeof some / sizeof *some; i++) {
        struct buf text = {0}, body = {0};
        assert_int_equal(buf_printf(&text, "login,password\na,%s\n", some[i]), 0);
        assert_int_equal(buf_printf(&body, "{\"login\":\"a\",\"password\":\"%s\"}\n%c", some[i], 0), 0);
        assert_bytes(text.data, text.len, &csv, body.data);
        buf_free(&text);
        buf_free(&body);
    }
}

// Checks one value in a column of the given name, in CSV and in JSON. `expected` is the field that the request gets.
static void assert_password(const char *column, const char *value, const char *expected) {
    for (enum list_format format = LIST_CSV; format <= LIST_JSON; format++) {
        struct buf text = {0}, story = {0};
        bool renamed = strcmp(column, "userPassword") == 0;
        assert_int_equal(
            buf_printf(&text, format == LIST_CSV ? "login,%s\na,%s\n" : "\n{\"login\":\"a\",\"%s\":\"%s\"}\n",
                       column, value),
            0);
        assert_int_equal(buf_append_text(&story, renamed ? "(password is \"userPassword\")\n" : ""), 0);
        if (expected)
            assert_int_equal(buf_printf(&story, "{\"login\":\"a\"%s}\n%c", expected, 0), 0);
        else
            assert_int_equal(buf_printf(&story, "2: " IS_A_HASH "%c", 0), 0);
        assert_bytes(text.data, text.len, &(struct given){.format = format}, story.data);
        buf_free(&text);
        buf_free(&story);
    }
}

static void placeholders_and_locked_hashes_give_no_password_in_any_column(void **state) {
    (void)state;
    static const char *const values[] = {"{crypt}x",
                                         "{CRYPT}*",
                                         "{crypt}!!",
                                         "{CRYPT}",
                                         " {SASL}ida@EXAMPLE.ORG",
                                         "{K5KEY}",
                                         "{CLEARTEXT}x",
                                         "{PLAIN}{crypt}x",
                                         "not cached",
                                         "[REDACTED]",
                                         "!0123456789abcdefghijABCDEFGHIJ0123456789"};
    for (size_t i = 0; i < sizeof values / sizeof *values; i++) {
        assert_password("password", values[i], "");
        assert_password("userPassword", values[i], "");
        assert_password("password_hash", values[i], "");
    }
    static const char *const locked[] = {
        "{CRYPT}*LK*",     ("{CRYPT}!" WORDPRESS), ("!" WORDPRESS), ("*LK*" WORDPRESS),
        "!{SSHA}c2hvcnQ=", "{SSHA}!c2hvcnQ=",      "*LOCKED*",      "!{SASL}ida@EXAMPLE.ORG"};
    for (size_t i = 0; i < sizeof locked / sizeof *locked; i++) {
        assert_password("password", locked[i], ",\"disabled\":true");
        assert_password("userPassword", locked[i], ",\"disabled\":true");
        assert_password("password_hash", locked[i], ",\"disabled\":true");
    }
}

static void a_hash_of_an_unknown_type_is_never_the_password(void **state) {
    (void)state;
    assert_password("password", "{CRYPT}ab01FAX.bQRSU", NULL);
    assert_password("password", "sha1$pepper$0123456789abcdef0123456789abcdef01234567", NULL);
    assert_password("userPassword", "{NEW}a b", ",\"password_hash\":\"{NEW}a b\"");
    assert_password("userPassword", "0123456789abcdef0123456789abcdef",
                    ",\"password_hash\":\"0123456789abcdef0123456789abcdef\"");
    assert_password("userPassword", "{CLEARTEXT}Fir-1", ",\"password\":\"Fir-1\"");
    assert_password("userPassword", "!Fir$1$", ",\"password\":\"!Fir$1$\"");
    assert_password("password", "{a b}c", ",\"password\":\"{a b}c\"");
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
        cmocka_unit_test(any_separator_is_read),
        cmocka_unit_test(any_line_end_is_read),
        cmocka_unit_test(blank_rows_are_passed_over),
        cmocka_unit_test(a_title_stands_above_the_heading),
        cmocka_unit_test(a_list_without_names_is_refused),
        cmocka_unit_test(what_a_file_says_of_its_encoding_counts),
        cmocka_unit_test(what_is_not_utf8_is_refused_with_a_way_out),
        cmocka_unit_test(an_encoding_that_nobody_knows_is_said),
        cmocka_unit_test(what_is_no_text_is_named),
        cmocka_unit_test(names_count_without_case_blanks_and_quotes),
        cmocka_unit_test(the_names_of_other_products_are_known),
        cmocka_unit_test(what_could_be_two_things_is_asked),
        cmocka_unit_test(a_person_says_which_column_is_what),
        cmocka_unit_test(lines_with_more_fields_than_the_first_are_refused),
        cmocka_unit_test(a_login_is_in_a_file_once),
        cmocka_unit_test(blanks_around_names_are_no_part_of_them),
        cmocka_unit_test(a_number_that_lost_its_digits_is_no_login),
        cmocka_unit_test(a_list_in_one_json_array_is_read),
        cmocka_unit_test(hashes_of_passwords_have_a_column_of_their_own),
        cmocka_unit_test(some_products_have_both_in_one_column),
        cmocka_unit_test(a_locked_account_has_no_password),
        cmocka_unit_test(who_was_exported_is_the_same_for_an_admin),
        cmocka_unit_test(settings_come_with_people),
        cmocka_unit_test(what_stands_for_no_password_is_none),
        cmocka_unit_test(placeholders_and_locked_hashes_give_no_password_in_any_column),
        cmocka_unit_test(a_hash_of_an_unknown_type_is_never_the_password),
    };
    return cmocka_run_group_tests(tests, prepare, finish);
}
