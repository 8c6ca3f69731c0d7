// The command line: `--key VALUE`, `--key=VALUE`, and the few flags that are no options.
#include "base/boolean.h"
#include "base/nearest.h"
#include "base/quantity.h"
#include "base/secret.h"
#include "daemon/parts.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum flag_meaning {
    CONFIG_FILE,
    CHECK,
    PRINT,
    HELP,
    VERSION,
    COURSE_LISTEN_PORT,
    COURSE_LISTEN_HOST,
    COURSE_CONNECT_PORT,
    COURSE_CONNECT_HOST,
    COURSE_SECRET,
    COURSE_ANNOUNCE,
};

static const struct flag {
    const char *name, *word;
    enum flag_meaning meaning;
} flags[] = {
#define FLAG_ROW(name, word, meaning, help) {(name), (word), meaning},
    FLAGS(FLAG_ROW)
#undef FLAG_ROW
};

static const struct config_origin from_flag = {.kind = ORIGIN_FLAG};

// Where in argv we are. A value belongs to the flag before it, or stands behind its `=`.
struct walk {
    char **at, **end;
    struct complaints *complaints;
    bool secret_seen; // what follows a secret may be a part of it: it is not shown
};

// NULL: there is none, and that was said.
static char *take_value(struct walk *walk, const char *flag, char *equals, const char *word) {
    if (equals) return equals + 1;
    char *next = walk->at < walk->end ? *walk->at : NULL;
    if (!next || strncmp(next, "--", 2) == 0) {
        complain(walk->complaints, flag, "needs a value: %s %s", flag, word);
        return NULL;
    }
    walk->at++;
    return next;
}

// ps shows argv: a secret stands there no longer than it takes to read it.
static void wipe_argument(char *value) {
    secret_wipe(value, strlen(value));
}

// --cluster may stand alone: then others on this machine may join.
static char *take_place(struct walk *walk, char *equals) {
    static char here[] = "127.0.0.1";
    if (equals) return equals + 1;
    char *next = walk->at < walk->end ? *walk->at : NULL;
    if (!next || next[0] == '-') return here;
    walk->at++;
    return next;
}

// A switch may stand alone; its value is taken for one only when it is.
static char *take_switch(struct walk *walk, char *equals) {
    static char yes[] = "yes";
    if (equals) return equals + 1;
    char *next = walk->at < walk->end ? *walk->at : NULL;
    if (!next || boolean_parse(str_of(next)) == BOOLEAN_INVALID) return yes;
    walk->at++;
    return next;
}

static void set_option(struct config *config, enum option_id id, const char *flag, char *value,
                       struct walk *walk) {
    config_set(config, id, str_of(value), from_flag, flag, walk->complaints);
    if (option_of(id)->type != TYPE_SECRET) return;
    walk->secret_seen = true;
    wipe_argument(value);
}

// The course's flag takes milliseconds without a unit.
static void set_announce_interval(struct config *config, const char *flag, char *value, struct walk *walk) {
    char spelling[QUANTITY_TEXT_SIZE];
    uint64_t ms;
    bool is_bare = text_parse_u64(str_of(value), &ms);
    if (is_bare) (void)quantity_spell_duration(ms, spelling);
    set_option(config, OPTION_announce_interval, flag, is_bare ? spelling : value, walk);
}

static int port_of(const char *flag, const char *value, uint64_t least, struct walk *walk) {
    uint64_t port;
    if (text_parse_u64(str_of(value), &port) && port >= least && port <= 65535) return (int)port;
    struct buf given = {0};
    quote(&given, str_of(value));
    complain(walk->complaints, flag, "%.*s is not valid; expected a port, %d to 65535", (int)given.len,
             given.data ? given.data : "", (int)least);
    buf_free(&given);
    return -1;
}

// A host as `connect` and `listen` permit it.
static bool is_host(const char *value) {
    char text[ADDRESS_HOST_MAX + 8], host[ADDRESS_HOST_MAX + 1];
    uint16_t port;
    int len = snprintf(text, sizeof text, strchr(value, ':') ? "[%s]:1" : "%s:1", value);
    return value[0] && len > 0 && (size_t)len < sizeof text && address_split(str_of(text), host, &port);
}

static void take_host(const char *flag, const char *value, char host[ADDRESS_HOST_MAX + 1],
                      struct walk *walk) {
    if (is_host(value) && str_copy(str_of(value), host, ADDRESS_HOST_MAX + 1)) return;
    struct buf given = {0};
    quote(&given, str_of(value));
    complain(walk->complaints, flag, "%.*s is not valid; expected a host name or numeric address",
             (int)given.len, given.data ? given.data : "");
    buf_free(&given);
    host[0] = '\0';
}

static void take_file(struct config *config, const char *flag, const char *value, struct walk *walk) {
    if (!value[0] || !str_copy(str_of(value), config->file, sizeof config->file))
        complain(walk->complaints, flag, "expected a path of 1 to %d bytes", CONFIG_PATH_MAX);
}

static void apply_flag(struct config *config, const struct flag *flag, char *value, struct walk *walk) {
    struct config_course *course = &config->course;
    switch (flag->meaning) {
    case CONFIG_FILE: take_file(config, flag->name, value, walk); return;
    case CHECK: config->wish = CONFIG_CHECK; return;
    case PRINT: config->wish = CONFIG_PRINT; return;
    case HELP: config->wish = CONFIG_HELP; return;
    case VERSION: config->wish = CONFIG_VERSION; return;
    case COURSE_LISTEN_PORT: course->listen_port = port_of(flag->name, value, 0, walk); return;
    case COURSE_LISTEN_HOST: take_host(flag->name, value, course->listen_host, walk); return;
    case COURSE_CONNECT_PORT: course->connect_port = port_of(flag->name, value, 1, walk); return;
    case COURSE_CONNECT_HOST: take_host(flag->name, value, course->connect_host, walk); return;
    case COURSE_SECRET: set_option(config, OPTION_secret, flag->name, value, walk); return;
    case COURSE_ANNOUNCE: set_announce_interval(config, flag->name, value, walk); return;
    }
}

static const struct flag *find_flag(const char *name) {
    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++)
        if (strcmp(flags[i].name, name) == 0) return &flags[i];
    return NULL;
}

// An unknown flag. What follows it is taken for its value, and not shown: who misspells --secret would
// otherwise find the secret on the screen.
static void complain_unknown(const char *name, bool has_value, struct walk *walk) {
    enum option_id near;
    char flag[OPTION_KEY_SIZE];
    struct buf given = {0};
    quote(&given, str_of(name));
    buf_append(&given, "", 1);
    const char *shown = given.data ? given.data : "\"?\"";
    if (option_nearest(str_of(name), &near)) {
        option_flag(near, flag);
        complain(walk->complaints, shown, "unknown option; did you mean %s?", flag);
    } else {
        complain(walk->complaints, shown, "unknown option; heraldd --help lists them");
    }
    buf_free(&given);
    if (!has_value && walk->at < walk->end && (*walk->at)[0] != '-') walk->at++;
}

static void complain_word(const char *word, struct walk *walk) {
    struct buf given = {0};
    if (walk->secret_seen)
        buf_append_text(&given, "the argument after the secret");
    else
        quote(&given, str_of(word));
    buf_append(&given, "", 1);
    complain(walk->complaints, given.data ? given.data : "?",
             "is not an option; options begin with - (see heraldd --help)");
    buf_free(&given);
}

static void take_flag(struct config *config, char *argument, struct walk *walk) {
    char *equals = strncmp(argument, "--", 2) == 0 ? strchr(argument, '=') : NULL;
    char name[OPTION_KEY_SIZE + 64];
    struct str typed = {.ptr = argument, .len = equals ? (size_t)(equals - argument) : strlen(argument)};
    enum option_id id;
    str_copy(typed, name, sizeof name);
    const struct flag *flag = find_flag(name);
    bool known = option_find_flag(typed, &id);
    if (!flag && !known) {
        complain_unknown(name, equals != NULL, walk);
        return;
    }
    if (flag && !flag->word && equals) {
        complain(walk->complaints, name, "takes no value");
        return;
    }
    char *value = NULL;
    if (!flag && option_is_switch(id)) {
        value = take_switch(walk, equals);
    } else if (!flag && id == OPTION_cluster) {
        value = take_place(walk, equals);
    } else if (!flag || flag->word) {
        value = take_value(walk, name, equals, flag ? flag->word : option_word(id));
        if (!value) return;
    }
    if (flag)
        apply_flag(config, flag, value, walk);
    else
        set_option(config, id, name, value, walk);
}

void flags_parse(struct config *config, int argc, char **argv, struct complaints *complaints) {
    struct walk walk = {.at = argv + 1, .end = argv + argc, .complaints = complaints};
    while (walk.at < walk.end) {
        char *argument = *walk.at++;
        if (argument[0] == '-' && argument[1])
            take_flag(config, argument, &walk);
        else
            complain_word(argument, &walk);
    }
}

// --- options from the environment, as containers are told them: HERALD_MAX_MESSAGE is --max-message --------

// Other programs set variables with the same prefix, such as Kubernetes's HERALD_LDAP_PORT. Only a name that is one
// edit away from an option is therefore refused, and a less similar one gets a warning.
static void check_unknown_variables(struct complaints *complaints) {
    for (char **each = environ; each && *each; each++) {
        const char *equals = strchr(*each, '='), *word = *each + sizeof OPTION_VARIABLES - 1;
        enum option_id near;
        char key[OPTION_KEY_SIZE], name[OPTION_KEY_SIZE], typed[sizeof OPTION_VARIABLES + OPTION_KEY_SIZE];
        if (strncmp(*each, OPTION_VARIABLES, sizeof OPTION_VARIABLES - 1) != 0 || !equals || !equals[1])
            continue;
        if (!str_copy((struct str){word, (size_t)(equals - word)}, key, sizeof key)) continue;
        if (strcmp(key, "SERVERS") == 0 || strcmp(key, "TOKEN") == 0) continue; // These are the client's.
        (void)snprintf(typed, sizeof typed, OPTION_VARIABLES "%s", key);
        for (char *letter = key; *letter; letter++) *letter = (char)tolower((unsigned char)*letter);
        if (!option_nearest(str_of(key), &near)) continue;
        option_variable(near, name);
        if (strcmp(typed, name) == 0) continue;
        struct nearest one_edit = {.typed = str_of(key), .best = 2};
        if (nearest_offer(&one_edit, option_of(near)->key))
            complain(complaints, typed, "unknown option; did you mean %s?", name);
        else
            buf_printf(&complaints->warnings, "%s in the environment is not an option; did you mean %s?\n",
                       typed, name);
    }
}

void environment_parse(struct config *config, struct complaints *complaints) {
    static const struct config_origin from_environment = {.kind = ORIGIN_ENVIRONMENT};
    for (unsigned i = 0; i < OPTION_COUNT; i++) {
        enum option_id id = (enum option_id)i;
        char name[OPTION_KEY_SIZE];
        option_variable(id, name);
        char *value = getenv(name);
        if (!value || !value[0]) continue;
        if (config->origin[id].kind != ORIGIN_FLAG)
            config_set(config, id, str_of(value), from_environment, name, complaints);
        if (option_of(id)->type == TYPE_SECRET) secret_wipe(value, strlen(value)); // /proc shows it
    }
    check_unknown_variables(complaints);
}
