// The choice of server, channel and identity (cli/connect/target.h), for every combination of its inputs.
#include "parsing.h"

#include <stdio.h>

#define COUNT(array) (sizeof(array) / sizeof *(array))

#define OPTION_URL   "https://option.example"
#define VARIABLE_URL "https://variable.example"
#define LOGIN_URL    "https://login.example"

// A situation is a set of these facts. A row of the tables below applies if all facts in `when` hold, and none in `unless`.
enum {
    // the command
    STREAM = 1 << 0,
    CHAT = 1 << 1,
    USES_LOGIN = 1 << 2,
    USES_ACCESS_TOKEN = 1 << 3,
    USES_ANY_TOKEN = 1 << 4,
    OWN = 1 << 5,
    ADMINISTERS = 1 << 6,
    OVER_SOCKET = 1 << 7,
    ONLY_LOCAL = 1 << 8,
    LOGS_OUT = 1 << 25,
    // the arguments
    SERVER = 1 << 9,
    DATA = 1 << 10,
    USER = 1 << 11,
    ANONYMOUS = 1 << 12,
    PASSWORD = 1 << 13,
    TOKEN_FILE = 1 << 14,
    // the probes
    SERVERS_VARIABLE = 1 << 15,
    DATA_VARIABLE = 1 << 16,
    DEFAULT_DATA = 1 << 17,
    GIVEN = 1 << 18,
    SAVED = 1 << 19,
    ACCESS = 1 << 20,
    LOGGED_IN = 1 << 21,
    // what follows from the server
    IN_DIRECTORY = 1 << 22,
    AT_LOGIN_SERVER = 1 << 23,
    BY_LOGIN = 1 << 24,
};
#define ANY_TOKEN (USES_ACCESS_TOKEN | USES_ANY_TOKEN)

struct choice {
    const char *text;
    unsigned facts;
};

static const struct choice commands[FOR_COUNT] = {
    [FOR_STREAM] = {"follow", STREAM | CHAT | USES_LOGIN | USES_ACCESS_TOKEN},
    [FOR_PASSWORD] = {"login", STREAM | CHAT | USES_LOGIN},
    [FOR_NEWCOMER] = {"register", STREAM | CHAT},
    [FOR_ADDRESS] = {"logout", STREAM | CHAT | USES_LOGIN | LOGS_OUT},
    [FOR_MEMBER] = {"rooms", CHAT | USES_LOGIN | ANY_TOKEN},
    [FOR_MEMBER_OR_ADMIN] = {"room list", CHAT | USES_LOGIN | ANY_TOKEN | ADMINISTERS},
    [FOR_OWNER] = {"credential totp bob", OWN},
    [FOR_OWNER_OR_TOKEN] = {"mail verify bob", OWN | USES_LOGIN | ANY_TOKEN},
    [FOR_OWNER_OR_ADMIN] = {"user delete bob", OWN | USES_LOGIN | ANY_TOKEN | ADMINISTERS},
    [FOR_TOKEN] = {"user token bob", ANY_TOKEN},
    [FOR_READER] = {"lookup bob", USES_LOGIN | ANY_TOKEN | ADMINISTERS},
    [FOR_MONITOR] = {"top", USES_LOGIN | ANY_TOKEN | ADMINISTERS},
    [FOR_ADMIN] = {"user disable bob", USES_LOGIN | ANY_TOKEN | ADMINISTERS},
    [FOR_SOCKET_OR_ADMIN] = {"status", USES_LOGIN | ANY_TOKEN | ADMINISTERS | OVER_SOCKET},
    [FOR_SOCKET] = {"admin list", ADMINISTERS | OVER_SOCKET | ONLY_LOCAL},
    [FOR_FILES] = {"shrink", ADMINISTERS | OVER_SOCKET | ONLY_LOCAL},
};
static const struct choice places[] = {{"", 0}, {"--server " OPTION_URL, SERVER}, {"--data /option", DATA}};
static const struct choice credentials[] = {
    {"", 0},
    {"-u ann", USER},
    {"-u anonymous", ANONYMOUS},
    {"--password x", PASSWORD},
    {"-u ann --password x", USER | PASSWORD},
    {"--token-file t", TOKEN_FILE},
};
static const unsigned tokens[] = {[NO_DEFAULT_TOKEN] = 0,
                                  [GIVEN_TOKEN] = GIVEN,
                                  [SAVED_ACCESS_TOKEN] = SAVED | ACCESS,
                                  [SAVED_OTHER_TOKEN] = SAVED};
static const struct saved_login logins[] = {
    {0},
    {.user = "kim", .servers = LOGIN_URL},
    {.user = "kim", .servers = OPTION_URL},
    {.user = "kim", .servers = VARIABLE_URL},
    {.user = "kim", .servers = LOGIN_URL, .directory = "/login"},
    {.user = "kim", .servers = LOGIN_URL, .directory = "/option"},
    {.user = "kim", .servers = LOGIN_URL, .directory = "/variable"},
    {.user = "kim", .servers = LOGIN_URL, .directory = "/default"},
};

struct row {
    unsigned when, unless;
    int result;
    const char *place;
};

static const struct row sources[] = {
    {SERVER, 0, SOURCE_OPTION, OPTION_URL},
    {DATA, 0, SOURCE_DATA_OPTION, "/option"},
    {LOGS_OUT | LOGGED_IN, USER | ANONYMOUS, SOURCE_SAVED_LOGIN, NULL},
    {SERVERS_VARIABLE, ONLY_LOCAL, SOURCE_VARIABLE, VARIABLE_URL},
    {DATA_VARIABLE, 0, SOURCE_DATA_VARIABLE, "/variable"},
    {ONLY_LOCAL, 0, SOURCE_DEFAULT_DIRECTORY, "/default"},
    {ADMINISTERS | DEFAULT_DATA, CHAT, SOURCE_DEFAULT_DIRECTORY, "/default"},
    {ADMINISTERS | DEFAULT_DATA, USER | ANONYMOUS | PASSWORD | TOKEN_FILE | GIVEN | SAVED | LOGGED_IN,
     SOURCE_DEFAULT_DIRECTORY, "/default"},
    {LOGGED_IN, 0, SOURCE_SAVED_LOGIN, NULL},
    {0, 0, SOURCE_DEFAULT_ADDRESS, "http://127.0.0.1:3781"},
};

static const struct row identities[] = {
    {ANONYMOUS, 0, AS_NOBODY},
    {USER, 0, AS_USER},
    {PASSWORD | OWN, 0, AS_OWNER},
    {PASSWORD, 0, AS_USER},
    {TOKEN_FILE, 0, AS_TOKEN},
    {DATA | ADMINISTERS, 0, AS_LOCAL_ADMIN},
    {IN_DIRECTORY | OVER_SOCKET, 0, AS_LOCAL_ADMIN},
    {GIVEN | USES_ANY_TOKEN, 0, AS_TOKEN},
    {GIVEN | USES_ACCESS_TOKEN, 0, AS_TOKEN},
    {AT_LOGIN_SERVER | USES_LOGIN, ADMINISTERS, AS_USER},
    {AT_LOGIN_SERVER | USES_LOGIN, IN_DIRECTORY, AS_USER},
    {SAVED | USES_ANY_TOKEN, BY_LOGIN, AS_TOKEN},
    {SAVED | ACCESS | USES_ACCESS_TOKEN, BY_LOGIN, AS_TOKEN},
    {IN_DIRECTORY | ADMINISTERS, 0, AS_LOCAL_ADMIN},
    {OWN, 0, AS_OWNER},
    {0, 0, AS_NOBODY},
};

static const struct row *first_row(const struct row *row, unsigned facts) {
    while ((facts & row->when) != row->when || (facts & row->unless) != 0) row++;
    return row;
}

static enum target_channel expected_channel(enum cli_needs needs, unsigned facts, int identity) {
    if (needs == FOR_FILES) return CHANNEL_FILES;
    if (identity == AS_LOCAL_ADMIN && (facts & OVER_SOCKET)) return CHANNEL_SOCKET;
    return (facts & STREAM) && identity != AS_TOKEN ? CHANNEL_STREAM : CHANNEL_HTTP;
}

static bool is_text(const char *text, const char *expected) {
    return text == NULL || expected == NULL ? text == expected : strcmp(text, expected) == 0;
}

static void check(const char *line, enum cli_needs needs, unsigned facts, const struct probes *probes) {
    const struct saved_login *login = &probes->login;
    const struct row *source = first_row(sources, facts);
    const char *login_place = login->directory ? login->directory : login->servers;
    const char *place = source->place ? source->place : needs == FOR_ADDRESS ? login->servers : login_place;
    struct err err = {0};
    if (place[0] == '/') facts |= IN_DIRECTORY;
    if (source->place == NULL) facts |= BY_LOGIN;
    if ((facts & BY_LOGIN) || is_text(place, login_place)) facts |= AT_LOGIN_SERVER;
    int identity = first_row(identities, facts)->result;
    bool is_default_user = identity == AS_USER && (facts & AT_LOGIN_SERVER) && (facts & USES_LOGIN);
    const char *user = facts & USER        ? "ann"
                       : facts & ANONYMOUS ? "anonymous"
                       : is_default_user   ? "kim"
                                           : NULL;
    bool leaks_token = identity == AS_TOKEN && (facts & (SERVER | SAVED | TOKEN_FILE)) == (SERVER | SAVED);
    if ((parse_with(line, probes, &err) != 0) != leaks_token)
        fail_msg("%s (facts %#x): %s", line, facts, leaks_token ? "accepted" : err.text);
    if (leaks_token) return;
    if (args_needs(&args) != needs || (int)target.source != source->result ||
        (int)target.identity != identity || target.channel != expected_channel(needs, facts, identity) ||
        !is_text(target.user, user) ||
        !is_text(target.directory ? target.directory : target.servers.urls.items[0], place) ||
        target.servers.urls.count != (target.directory ? 0u : 1u))
        fail_msg("%s (facts %#x): source %d, identity %d, channel %d", line, facts, target.source,
                 target.identity, target.channel);
}

static size_t check_with_all_probes(const char *line, enum cli_needs needs, unsigned facts) {
    size_t count = 8 * COUNT(tokens) * COUNT(logins);
    for (size_t i = 0; i < count; i++) {
        struct probes probes = {.servers = i & 1 ? VARIABLE_URL : NULL,
                                .data = i & 2 ? "/variable" : NULL,
                                .has_default_data = i & 4,
                                .default_directory = "/default",
                                .token = (enum default_token)(i / 8 % COUNT(tokens)),
                                .login = logins[i / 8 / COUNT(tokens)]};
        const char *directory = facts & DATA ? "/option" : probes.data ? probes.data : "/default";
        probes.is_login_directory = is_text(probes.login.directory, directory);
        check(line, needs,
              facts | (i & 1 ? SERVERS_VARIABLE : 0u) | (i & 2 ? DATA_VARIABLE : 0u) |
                  (i & 4 ? DEFAULT_DATA : 0u) | tokens[probes.token] | (probes.login.user ? LOGGED_IN : 0u),
              &probes);
    }
    return count;
}

// The command must refuse an option that it would otherwise ignore.
static bool is_refused(enum cli_needs needs, unsigned facts) {
    if (facts & ONLY_LOCAL) return (facts & (SERVER | USER | ANONYMOUS | PASSWORD | TOKEN_FILE)) != 0;
    return ((facts & TOKEN_FILE) && !(facts & ANY_TOKEN)) || ((facts & PASSWORD) && needs == FOR_ADDRESS);
}

static void every_combination_of_inputs_gives_the_target_of_the_tables(void **state) {
    (void)state;
    char line[200];
    struct err err;
    size_t checked = 0;
    for (enum cli_needs needs = FOR_STREAM; needs < FOR_COUNT; needs++)
        for (size_t i = 0; i < COUNT(places) * COUNT(credentials); i++) {
            const struct choice *place = &places[i % COUNT(places)], *who = &credentials[i / COUNT(places)];
            unsigned facts = commands[needs].facts | place->facts | who->facts;
            (void)snprintf(line, sizeof line, "herald %s %s %s", commands[needs].text, place->text,
                           who->text);
            if (!is_refused(needs, facts))
                checked += check_with_all_probes(line, needs, facts);
            else if (parse_in(line, NULL, &err) == 0)
                fail_msg("%s is accepted", line);
        }
    assert_true(checked > 56000);
}

static void every_command_states_its_needs(void **state) {
    (void)state;
    for (unsigned i = 0; i < CLI_COMMAND_COUNT; i++) {
        const struct cli_row *row = cli_command(i);
        const struct args none = {0};
        if (row->needs == FOR_UNSTATED && (!row->needs_with || row->needs_with(&none) == FOR_UNSTATED))
            fail_msg("%s", row->name);
    }
}

static void assert_refused(const char *line, const struct probes *probes, const char *why) {
    struct err err = {0};
    if (parse_with(line, probes, &err) == 0) fail_msg("%s is accepted", line);
    if (strstr(err.text, why) == NULL) fail_msg("%s: %s", line, err.text);
}

static void assert_accepted(const char *line, const struct probes *probes) {
    struct err err = {0};
    if (parse_with(line, probes, &err) != 0) fail_msg("%s: %s", line, err.text);
}

static void a_remote_http_url_needs_plaintext(void **state) {
    (void)state;
    const struct probes none = {0}, variable = {.servers = "https://a,http://b:3781"};
    for (enum cli_needs needs = FOR_STREAM; needs < FOR_SOCKET; needs++) {
        char line[200];
        (void)snprintf(line, sizeof line, "herald %s", commands[needs].text);
        assert_refused(line, &variable, "http://b:3781: passwords and messages would cross the network");
        (void)snprintf(line, sizeof line, "herald %s --server http://127.example.org", commands[needs].text);
        assert_refused(line, &none, "add --plaintext");
        (void)snprintf(line, sizeof line, "herald %s --plaintext", commands[needs].text);
        assert_accepted(line, &variable);
    }
}

static void the_saved_login_permits_plaintext_only_for_its_own_servers(void **state) {
    (void)state;
    struct probes probes = {
        .login = {.user = "kim", .servers = "http://a:1", .security = {.plaintext = true}}};
    assert_accepted("herald rooms", &probes);
    assert_accepted("herald rooms --server HTTP://A:1/", &probes);
    assert_string_equal(target.user, "kim");
    assert_refused("herald rooms --server http://b:1", &probes, "add --plaintext");
    assert_refused("herald rooms --server http://a:1,http://b:1", &probes, "add --plaintext");
    assert_accepted("herald follow --server b", &probes);
    assert_true(!target.security.plaintext && target.user == NULL);
}

static void the_option_tls_keeps_a_saved_ca_or_fingerprint(void **state) {
    (void)state;
    struct probes probes = {.login = {.user = "kim", .servers = "https://a", .security = {.ca = "/ca"}}};
    assert_accepted("herald rooms --tls", &probes);
    assert_true(target.security.tls && is_text(target.security.ca, "/ca"));
    probes.login.security = (struct security){.tls = true, .fingerprint = "key"};
    assert_accepted("herald rooms --tls", &probes);
    assert_true(is_text(target.security.fingerprint, "key"));
    assert_accepted("herald rooms --ca /other", &probes);
    assert_null(target.security.fingerprint);
}

static void a_saved_tcp_port_leads_to_http_only_if_it_is_the_default_port(void **state) {
    (void)state;
    struct probes probes = {.login = {.user = "kim", .servers = "a:3780"}};
    assert_accepted("herald rooms", &probes);
    assert_string_equal(target.servers.urls.items[0], "https://a:3781");
    probes.login.servers = "a:4000";
    assert_accepted("herald follow", &probes);
    assert_refused("herald rooms", &probes, "herald login USER --server URL --save");
}

static void an_access_token_never_becomes_an_anonymous_post(void **state) {
    (void)state;
    for (enum default_token token = GIVEN_TOKEN; token <= SAVED_ACCESS_TOKEN; token++) {
        const struct probes probes = {.token = token};
        assert_refused("herald post x --server a:1", &probes, "works only with the HTTP API");
        assert_accepted("herald post x --server a:1 -u anonymous", &probes);
    }
}

static void an_option_sends_the_saved_token_only_to_this_machine(void **state) {
    (void)state;
    const struct probes probes = {.token = SAVED_OTHER_TOKEN};
    assert_refused("herald lookup bob --server a:1", &probes, "--token-file ~/.config/herald/token");
    assert_refused("herald lookup bob --server localhost:1,a:1", &probes, "https://a:1: the saved token");
    assert_accepted("herald lookup bob --server a:1 -u anonymous", &probes);
    assert_accepted("herald lookup bob --server localhost:1", &probes);
    assert_int_equal(target.identity, AS_TOKEN);
}

static void contradicting_credentials_are_refused(void **state) {
    (void)state;
    const struct probes none = {0};
    assert_refused("herald group list -u ann --token-file t", &none, "cannot be combined");
    assert_refused("herald delete ann --password x --token-file t", &none, "cannot be combined");
    assert_accepted("herald user add ann --password x --token-file t", &none);
    assert_refused("herald status --data /d --tls", &none, "uses the control socket");
    assert_refused("herald admin list", &(struct probes){.directory_failure = "no home"}, "no home");
}

static void a_url_after_the_short_option_s_is_the_server(void **state) {
    (void)state;
    parse("herald post -s https://a -u ann --password x hello");
    assert_string_equal(target.servers.urls.items[0], "https://a");
    assert_string_equal(args.secret.data, "x");
    parse("herald post --secret https://a -u ann hello");
    assert_string_equal(args.secret.data, "https://a");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_combination_of_inputs_gives_the_target_of_the_tables),
        cmocka_unit_test(every_command_states_its_needs),
        cmocka_unit_test(a_remote_http_url_needs_plaintext),
        cmocka_unit_test(the_saved_login_permits_plaintext_only_for_its_own_servers),
        cmocka_unit_test(the_option_tls_keeps_a_saved_ca_or_fingerprint),
        cmocka_unit_test(a_saved_tcp_port_leads_to_http_only_if_it_is_the_default_port),
        cmocka_unit_test(an_access_token_never_becomes_an_anonymous_post),
        cmocka_unit_test(an_option_sends_the_saved_token_only_to_this_machine),
        cmocka_unit_test(contradicting_credentials_are_refused),
        cmocka_unit_test(a_url_after_the_short_option_s_is_the_server),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
