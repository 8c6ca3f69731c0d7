// What heraldd says of its options: --help, --print-config.

#include "daemon/parts.h"

#include "base/config_syntax.h"

#include <string.h>

#define COLUMN            34 // where the second column of --help begins
#define WIDTH             108
#define DEFAULT_SHOWN_MAX 64 // A longer default would not fit on its line.

static void two_columns(struct buf *out, const char *left, const char *right) {
    size_t start = out->len;
    buf_printf(out, "  %s", left);
    if (out->len - start > COLUMN - 2) {
        buf_append_text(out, "\n");
        start = out->len;
    }
    buf_printf(out, "%*s%s\n", (int)(COLUMN - (out->len - start)), "", right);
}

// "1KiB to 64MiB" for numbers; nothing for what its word says already.
static void append_range(struct buf *out, const struct option *option) {
    if (option->type == TYPE_SIZE || option->type == TYPE_DURATION || option->type == TYPE_COUNT)
        buf_printf(out, "; %s to %s", option->least, option->most);
}

void option_tell(const struct config *defaults, enum option_id id, struct buf *out) {
    struct buf value = {0};
    buf_append_text(out, option_of(id)->help);
    option_print(defaults, id, &value);
    if (value.len > DEFAULT_SHOWN_MAX) {
        buf_append_text(out, " (see --print-config)");
    } else if (value.len > 0) {
        buf_printf(out, " (%.*s", (int)value.len, value.data);
        append_range(out, option_of(id));
        buf_append_text(out, ")");
    }
    buf_free(&value);
}

static void help_option(const struct config *defaults, enum option_id id, struct buf *out) {
    char flag[OPTION_KEY_SIZE];
    struct buf left = {0}, right = {0};
    option_flag(id, flag);
    buf_printf(&left, "%s %s", flag, option_word(id));
    option_tell(defaults, id, &right);
    buf_append(&left, "", 1);
    buf_append(&right, "", 1);
    if (left.data && right.data) two_columns(out, left.data, right.data);
    buf_free(&left);
    buf_free(&right);
}

static const struct flag {
    const char *name, *word, *meaning, *help; // help: NULL of a form that stands beside another
} flags[] = {
#define FLAG_ROW(name, word, meaning, help) {(name), (word), #meaning, (help)},
    FLAGS(FLAG_ROW)
#undef FLAG_ROW
};
#define FLAG_COUNT (sizeof flags / sizeof *flags)

// All forms of a flag in one line.
static void help_flag(const struct flag *flag, struct buf *out) {
    char left[64] = "";
    struct buf text = {0};
    for (size_t i = 0; i < FLAG_COUNT; i++)
        if (strcmp(flags[i].meaning, flag->meaning) == 0)
            buf_printf(&text, "%s%s", text.len > 0 ? ", " : "", flags[i].name);
    if (flag->word) buf_printf(&text, " %s", flag->word);
    str_copy(buf_str(&text), left, sizeof left);
    two_columns(out, left, flag->help);
    buf_free(&text);
}

void config_help(struct buf *out) {
    struct config defaults;
    config_defaults(&defaults);
    buf_append_text(out,
                    "heraldd is a server for user accounts, single sign-on and messaging.\n\n"
                    "Usage: heraldd [OPTION...]      defaults and permitted ranges are in parentheses\n\n");
    for (size_t i = 0; i < FLAG_COUNT; i++)
        if (flags[i].help) help_flag(&flags[i], out);
    for (unsigned section = 0; section < SECTION_COUNT; section++) {
        buf_printf(out, "\n%s\n", section_title((enum option_section)section));
        for (unsigned i = 0; i < OPTION_COUNT; i++)
            if (option_of((enum option_id)i)->section == section)
                help_option(&defaults, (enum option_id)i, out);
    }
    buf_append_text(out, "\nIn herald.conf, write an option as `key = value` with _ instead of -, such as "
                         "`max_message = 2MiB`.\n"
                         "The equivalent environment variable is HERALD_MAX_MESSAGE=2MiB.\n"
                         "Flags override the environment, which overrides herald.conf.\n"
                         "SIGHUP reloads the file. SIGTERM and SIGINT stop the server.\n"
                         "Exit status: 0 clean shutdown, 1 could not start, 2 invalid configuration.\n");
    config_wipe(&defaults);
}

// A list is one line a target: a line then never grows too long to be read back.
static void print_targets(const struct config *config, struct buf *out) {
    for (size_t i = 0; i < config->stream.tree.connect_count; i++) {
        buf_append_text(out, "connect = ");
        option_print_target(&config->stream.tree.connect[i], out);
        buf_append_text(out, "\n");
    }
    if (config->stream.tree.connect_count == 0) buf_append_text(out, "connect =\n");
}

static void print_listen(const struct config *config, struct buf *out) {
    for (size_t i = 0; i < config->stream.listen_count; i++) {
        char text[ADDRESS_TEXT_SIZE];
        address_format(config_listen(config, i), text);
        buf_printf(out, "listen = %s\n", text);
    }
}

static void print_networks(const struct config *config, const struct option *option, struct buf *out) {
    const struct networks *networks = (const void *)((const char *)config + option->offset);
    for (unsigned i = 0; i < networks->count; i++) {
        buf_printf(out, "%s = ", option->key);
        networks_print(networks, i, out);
        buf_append_text(out, "\n");
    }
    if (networks->count == 0) buf_printf(out, "%s =\n", option->key);
}

static void print_list(const struct config *config, const struct option *option, struct buf *out) {
    if (option->type == TYPE_TARGETS) print_targets(config, out);
    if (option->type == TYPE_LISTEN) print_listen(config, out);
    if (option->type == TYPE_NETWORKS) print_networks(config, option, out);
}

static void print_value(const struct config *config, enum option_id id, struct buf *out) {
    struct buf value = {0};
    buf_printf(out, "%s =", option_of(id)->key);
    option_print(config, id, &value);
    if (value.len > 0) buf_append_text(out, " ");
    config_quote(out, buf_str(&value));
    buf_append_text(out, "\n");
    buf_free(&value);
}

// A default is commented out, so that the file keeps no choice that nobody has made. No list has several defaults.
void config_print(const struct config *config, struct buf *out) {
    struct config defaults;
    config_defaults(&defaults);
    defaults.origin[OPTION_backup_dir] = config->origin[OPTION_backup_dir];
    config_default_backups(&defaults, config->data);
    for (unsigned section = 0; section < SECTION_COUNT; section++) {
        buf_printf(out, "%s[%s]\n", section > 0 ? "\n" : "", section_name((enum option_section)section));
        for (unsigned i = 0; i < OPTION_COUNT; i++) {
            enum option_id id = (enum option_id)i;
            const struct option *option = option_of(id);
            if (option->section != section) continue;
            bool is_default = config->origin[id].kind == ORIGIN_DEFAULT && option_same(config, &defaults, id);
            buf_printf(out, "# %s\n%s", option->help,
                       option->type == TYPE_SECRET ? "# "
                       : is_default                ? "#"
                                                   : "");
            if (option_is_list(id))
                print_list(config, option, out);
            else
                print_value(config, id, out);
        }
    }
}
