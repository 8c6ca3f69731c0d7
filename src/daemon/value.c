// The value of one option: text to field, field to text, what is permitted.
//
//   "1MiB" ──option_set──► config.stream.max_message ──option_print──► "1MiB"

#include "daemon/option.h"

#include "base/boolean.h"
#include "base/glyph.h"
#include "base/quantity.h"

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

static void *field_of(struct config *config, enum option_id id) {
    return (char *)config + option_of(id)->offset;
}

static const void *field_in(const struct config *config, enum option_id id) {
    return (const char *)config + option_of(id)->offset;
}

// --- numbers: held as unsigned, an enum, size_t or uint64_t ------------------------------------------------

static bool number_parse(enum option_type type, struct str text, uint64_t *value) {
    switch (type) {
    case TYPE_SIZE: return quantity_parse_size(text, value);
    case TYPE_DURATION: return quantity_parse_duration(text, value);
    case TYPE_COUNT: return text_parse_u64(text, value);
    default: return false;
    }
}

static int number_print(enum option_type type, uint64_t value, struct buf *out) {
    static const struct {
        enum option_type type;
        uint64_t unit;
        const char *name;
    } units[] = {
        {TYPE_SIZE, 1u << 30, "GiB"},  {TYPE_SIZE, 1u << 20, "MiB"}, {TYPE_SIZE, 1u << 10, "KiB"},
        {TYPE_DURATION, 3600000, "h"}, {TYPE_DURATION, 60000, "m"},  {TYPE_DURATION, 1000, "s"},
        {TYPE_DURATION, 1, "ms"},
    };
    for (size_t i = 0; value > 0 && i < sizeof units / sizeof *units; i++)
        if (units[i].type == type && value % units[i].unit == 0)
            return buf_printf(out, "%" PRIu64 "%s", value / units[i].unit, units[i].name);
    return buf_printf(out, "%" PRIu64, value);
}

static void number_store(struct config *config, enum option_id id, uint64_t value) {
    if (option_of(id)->size == sizeof value) {
        memcpy(field_of(config, id), &value, sizeof value);
    } else {
        unsigned small = (unsigned)value;
        assert(option_of(id)->size == sizeof small && small == value);
        memcpy(field_of(config, id), &small, sizeof small);
    }
}

static uint64_t number_load(const struct config *config, enum option_id id) {
    uint64_t value;
    unsigned small;
    if (option_of(id)->size == sizeof value) {
        memcpy(&value, field_in(config, id), sizeof value);
        return value;
    }
    assert(option_of(id)->size == sizeof small);
    memcpy(&small, field_in(config, id), sizeof small);
    return small;
}

static int number_set(struct config *config, enum option_id id, struct str text) {
    const struct option *option = option_of(id);
    uint64_t value, least = 0, most = 0, also = 0;
    if (!number_parse(option->type, text, &value)) return -1;
    bool table = number_parse(option->type, str_of(option->least), &least) &&
                 number_parse(option->type, str_of(option->most), &most) &&
                 (!option->also || number_parse(option->type, str_of(option->also), &also));
    assert(table);
    if ((value < least || value > most) && !(option->also && value == also)) return -1;
    number_store(config, id, value);
    return 0;
}

// --- choices: "auto|yes|no", an enum of the same order -----------------------------------------------------

// The word number `index`; len 0 past the last.
static struct str choice_at(const char *words, unsigned index) {
    for (; index > 0; index--) {
        words = strchr(words, '|');
        if (!words) return (struct str){0};
        words++;
    }
    return (struct str){.ptr = words, .len = strcspn(words, "|")};
}

static int choice_set(struct config *config, enum option_id id, struct str text) {
    enum boolean meaning = strstr(option_of(id)->least, "yes") ? boolean_parse(text) : BOOLEAN_INVALID;
    if (meaning != BOOLEAN_INVALID) text = str_of(meaning == BOOLEAN_YES ? "yes" : "no");
    for (unsigned i = 0; choice_at(option_of(id)->least, i).len > 0; i++) {
        if (!str_equal(choice_at(option_of(id)->least, i), text)) continue;
        number_store(config, id, i);
        return 0;
    }
    return -1;
}

// --- texts -------------------------------------------------------------------------------------------------

// One line that survives a herald.conf: no control characters, no blanks at its ends.
static bool text_is_line(struct str text) {
    if (!text_is_utf8(text)) return false;
    for (size_t i = 0; i < text.len; i++)
        if ((unsigned char)text.ptr[i] < 0x20 || text.ptr[i] == 0x7f) return false;
    return text.len == 0 || (text.ptr[0] != ' ' && text.ptr[text.len - 1] != ' ');
}

static int text_set(struct config *config, enum option_id id, struct str text) {
    const struct option *option = option_of(id);
    uint64_t least = 0, most = 0;
    bool table = text_parse_u64(str_of(option->least), &least) && text_parse_u64(str_of(option->most), &most);
    assert(table && most < option->size);
    if (text.len < least || text.len > most || !text_is_line(text)) return -1;
    return str_copy(text, field_of(config, id), option->size) ? 0 : -1;
}

static bool is_unseen(uint32_t character) {
    enum glyph_kind kind = glyph_of(character).kind;
    return kind == GLYPH_SPACE || kind == GLYPH_HIDDEN;
}

static const char *path_mistake(struct str value) {
    const char *dollar = memchr(value.ptr, '$', value.len - 1), *last = value.ptr + value.len;
    if (value.ptr[0] == '~') return "~ is not expanded here: write the full path";
    if (dollar && (isalpha((unsigned char)dollar[1]) || strchr("_{(", dollar[1])))
        return "$ variables are not expanded here: write the full path";
    do last--;
    while (last > value.ptr && ((unsigned char)*last & 0xc0) == 0x80);
    struct str end = {last, (size_t)(value.ptr + value.len - last)};
    if (!is_unseen(glyph_next(value).character) && !is_unseen(glyph_next(end).character)) return NULL;
    return "it begins or ends with an invisible character, such as a no-break space: retype it";
}

const char *option_mistake(enum option_id id, struct str value) {
    char path[CONFIG_PATH_MAX];
    if (option_of(id)->type != TYPE_PATH || value.len == 0 || !text_is_utf8(value)) return NULL;
    const char *mistake = path_mistake(value);
    // Look up only a suspicious path, because a dead network mount would block the main thread.
    return mistake && str_copy(value, path, sizeof path) && access(path, F_OK) == 0 ? NULL : mistake;
}

// HOST, or HOST:PORT, where an IPv6 address has brackets.
static int place_set(struct config *config, struct str text) {
    struct stream_settings *stream = &config->stream;
    char host[ADDRESS_HOST_MAX + 1];
    uint16_t port = 0;
    if (text.len > 0 && !settings_host_is_usable(text)) {
        if (!address_split(text, host, &port) || port == 0 || text.ptr[0] == ':') return -1;
        text = str_of(host);
        if (!settings_host_is_usable(text)) return -1;
    }
    if (!str_copy(text, stream->advertise, sizeof stream->advertise)) return -1;
    stream->advertise_port = port;
    return 0;
}

static int place_print(const struct stream_settings *stream, struct buf *out) {
    if (stream->advertise_port == 0) return buf_append_text(out, stream->advertise);
    return buf_printf(out, strchr(stream->advertise, ':') ? "[%s]:%u" : "%s:%u", stream->advertise,
                      stream->advertise_port);
}

// --- addresses ---------------------------------------------------------------------------------------------

// Where there may be no address, these say why not: by the family, for it has no length.
static const struct {
    const char *word;
    sa_family_t family;
} no_addresses[] = {{"auto", AF_UNSPEC}, {"off", AF_UNIX}};

bool address_is_off(const struct address *address) {
    return address->len == 0 && address->storage.any.sa_family == AF_UNIX;
}

static bool address_read(struct str text, struct address *address) {
    char host[ADDRESS_HOST_MAX + 1];
    uint16_t port;
    return address_split(text, host, &port) &&
           address_parse(strcmp(host, "localhost") == 0 ? "127.0.0.1" : host, port, address);
}

static int address_set(struct config *config, enum option_id id, struct str text) {
    struct address address = {0};
    for (size_t i = 0; option_of(id)->also && i < sizeof no_addresses / sizeof *no_addresses; i++) {
        if (!str_equal_text(text, no_addresses[i].word) || !strstr(option_of(id)->also, no_addresses[i].word))
            continue;
        address.storage.any.sa_family = no_addresses[i].family;
        memcpy(field_of(config, id), &address, sizeof address);
        return 0;
    }
    if (!address_read(text, &address)) return -1;
    memcpy(field_of(config, id), &address, sizeof address);
    return 0;
}

static int address_print(const struct address *address, struct buf *out) {
    char text[ADDRESS_TEXT_SIZE];
    if (address->len == 0) return buf_append_text(out, no_addresses[address_is_off(address)].word);
    address_format(address, text);
    return buf_append_text(out, text);
}

static bool address_same(const struct address *a, const struct address *b) {
    char x[ADDRESS_TEXT_SIZE], y[ADDRESS_TEXT_SIZE];
    if (a->len == 0 || b->len == 0) return a->len == b->len && address_is_off(a) == address_is_off(b);
    address_format(a, x);
    address_format(b, y);
    return strcmp(x, y) == 0;
}

// Takes the first of a list with commas off *text, without blanks around it.
static struct str take_one(struct str *text) {
    const char *comma = memchr(text->ptr, ',', text->len);
    struct str one = {.ptr = text->ptr, .len = comma ? (size_t)(comma - text->ptr) : text->len};
    text->ptr += one.len + (comma != NULL);
    text->len -= one.len + (comma != NULL);
    while (one.len > 0 && one.ptr[0] == ' ') one.ptr++, one.len--;
    while (one.len > 0 && one.ptr[one.len - 1] == ' ') one.len--;
    return one;
}

const struct address *config_listen(const struct config *config, size_t index) {
    return index == 0 ? &config->stream.listen : &config->stream.listen_more[index - 1];
}

static int listen_set(struct config *config, struct str text) {
    struct stream_settings *stream = &config->stream;
    struct address read[SETTINGS_MAX_LISTEN];
    size_t count = 0;
    do {
        if (stream->listen_count + count == SETTINGS_MAX_LISTEN) return -1;
        if (!address_read(take_one(&text), &read[count++])) return -1;
    } while (text.len > 0);
    for (size_t i = 0; i < count; i++, stream->listen_count++)
        *(stream->listen_count == 0 ? &stream->listen : &stream->listen_more[stream->listen_count - 1]) =
            read[i];
    return 0;
}

static int listen_print(const struct config *config, struct buf *out) {
    int rc = address_print(&config->stream.listen, out);
    for (size_t i = 1; i < config->stream.listen_count && rc == 0; i++)
        rc = buf_append_text(out, ", ") | address_print(config_listen(config, i), out);
    return rc;
}

static bool listen_same(const struct config *a, const struct config *b) {
    if (a->stream.listen_count != b->stream.listen_count) return false;
    for (size_t i = 0; i < a->stream.listen_count; i++)
        if (!address_same(config_listen(a, i), config_listen(b, i))) return false;
    return true;
}

static int networks_set(struct networks *networks, struct str text) {
    struct networks grown = *networks;
    while (text.len > 0)
        if (!networks_add(&grown, take_one(&text))) return -1;
    *networks = grown;
    return 0;
}

static int networks_print_all(const struct networks *networks, struct buf *out) {
    int rc = 0;
    for (unsigned i = 0; i < networks->count && rc == 0; i++)
        rc = buf_append_text(out, i > 0 ? ", " : "") | networks_print(networks, i, out);
    return rc;
}

static bool networks_same(const struct networks *a, const struct networks *b) {
    return a->count == b->count && memcmp(a->at, b->at, a->count * sizeof *a->at) == 0;
}

static int targets_set(struct config *config, struct str text) {
    struct tree_settings *tree = &config->stream.tree;
    size_t count = tree->connect_count;
    while (text.len > 0) {
        struct str one = take_one(&text);
        struct settings_target target = {0};
        target.plaintext = str_take_prefix(&one, SETTINGS_PLAINTEXT);
        if (count == SETTINGS_MAX_CONNECT || !address_split(one, target.host, &target.port)) return -1;
        if (target.port == 0 || !settings_host_is_usable(str_of(target.host))) return -1;
        tree->connect[count++] = target;
    }
    tree->connect_count = count;
    return 0;
}

int option_print_target(const struct settings_target *target, struct buf *out) {
    return buf_printf(out, strchr(target->host, ':') ? "%s[%s]:%u" : "%s%s:%u",
                      target->plaintext ? SETTINGS_PLAINTEXT : "", target->host, target->port);
}

static int targets_print(const struct config *config, struct buf *out) {
    int rc = 0;
    for (size_t i = 0; i < config->stream.tree.connect_count && rc == 0; i++) {
        rc = buf_append_text(out, i > 0 ? ", " : "");
        rc |= option_print_target(&config->stream.tree.connect[i], out);
    }
    return rc;
}

static bool targets_same(const struct tree_settings *a, const struct tree_settings *b) {
    if (a->connect_count != b->connect_count) return false;
    for (size_t i = 0; i < a->connect_count; i++)
        if (!settings_target_equal(&a->connect[i], &b->connect[i])) return false;
    return true;
}

// --- by type -----------------------------------------------------------------------------------------------

int option_set(struct config *config, enum option_id id, struct str value) {
    switch (option_of(id)->type) {
    case TYPE_TEXT:
    case TYPE_PATH:
    case TYPE_SECRET: return text_set(config, id, value);
    case TYPE_PLACE: return place_set(config, value);
    case TYPE_ADDRESS: return address_set(config, id, value);
    case TYPE_LISTEN: return listen_set(config, value);
    case TYPE_NETWORKS: return networks_set(field_of(config, id), value);
    case TYPE_TARGETS: return targets_set(config, value);
    case TYPE_SIZE:
    case TYPE_DURATION:
    case TYPE_COUNT: return number_set(config, id, value);
    case TYPE_CHOICE: return choice_set(config, id, value);
    }
    return -1;
}

int option_print(const struct config *config, enum option_id id, struct buf *out) {
    switch (option_of(id)->type) {
    case TYPE_TEXT:
    case TYPE_PATH: return buf_append_text(out, field_in(config, id));
    case TYPE_PLACE: return place_print(&config->stream, out);
    case TYPE_SECRET: return buf_append_text(out, *(const char *)field_in(config, id) ? "(set)" : "");
    case TYPE_ADDRESS: return address_print(field_in(config, id), out);
    case TYPE_LISTEN: return listen_print(config, out);
    case TYPE_NETWORKS: return networks_print_all(field_in(config, id), out);
    case TYPE_TARGETS: return targets_print(config, out);
    case TYPE_SIZE:
    case TYPE_DURATION:
    case TYPE_COUNT: return number_print(option_of(id)->type, number_load(config, id), out);
    case TYPE_CHOICE:
        return buf_append_str(out, choice_at(option_of(id)->least, (unsigned)number_load(config, id)));
    }
    return -1;
}

// "auto|yes|no" as "auto, yes or no".
static int permitted_words(const char *words, struct buf *out) {
    int rc = 0;
    for (unsigned i = 0; rc == 0 && choice_at(words, i).len > 0; i++) {
        bool last = choice_at(words, i + 1).len == 0;
        rc |= buf_append_text(out, i == 0 ? "" : last ? " or " : ", ");
        rc |= buf_append_str(out, choice_at(words, i));
    }
    return rc;
}

int option_permitted(enum option_id id, struct buf *out) {
    const struct option *option = option_of(id);
    const char *also = option->also ? option->also : "", *comma = option->also ? ", or " : "";
    switch (option->type) {
    case TYPE_TEXT:
    case TYPE_SECRET:
        return buf_printf(out, "%s to %s bytes of UTF-8 on one line, no surrounding whitespace",
                          option->least, option->most);
    case TYPE_PATH: return buf_printf(out, "a path of at most %s bytes", option->most);
    case TYPE_PLACE:
        return buf_append_text(out, "a host name or numeric address, with an optional port, not a wildcard");
    case TYPE_ADDRESS:
        return buf_printf(out, "a numeric address and a port, such as 127.0.0.1:3780 or [::]:3780, or %s",
                          strstr(option->also, "auto") ? "auto or off" : "off");
    case TYPE_LISTEN:
        return buf_printf(
            out, "a numeric address and a port, such as 127.0.0.1:3780 or [::]:3780, at most %d of them",
            SETTINGS_MAX_LISTEN);
    case TYPE_NETWORKS:
        return buf_printf(
            out, "numeric addresses and networks, such as 10.1.2.3 or 10.1.0.0/16, at most %d of them",
            NETWORKS_MAX);
    case TYPE_TARGETS:
        return buf_printf(out, "HOST:PORT or " SETTINGS_PLAINTEXT "HOST:PORT, at most %d of them",
                          SETTINGS_MAX_CONNECT);
    case TYPE_SIZE:
        return buf_printf(out, "%s to %s%s%s, such as 4096, 64KiB or 1MiB", option->least, option->most,
                          comma, also);
    case TYPE_DURATION: return buf_printf(out, "%s to %s%s%s", option->least, option->most, comma, also);
    case TYPE_COUNT:
        return buf_printf(out, "a whole number, %s to %s%s%s", option->least, option->most, comma, also);
    case TYPE_CHOICE: return permitted_words(option->least, out);
    }
    return -1;
}

bool option_same(const struct config *a, const struct config *b, enum option_id id) {
    switch (option_of(id)->type) {
    case TYPE_TEXT:
    case TYPE_PATH:
    case TYPE_SECRET: return strcmp(field_in(a, id), field_in(b, id)) == 0;
    case TYPE_PLACE:
        return strcmp(a->stream.advertise, b->stream.advertise) == 0 &&
               a->stream.advertise_port == b->stream.advertise_port;
    case TYPE_ADDRESS: return address_same(field_in(a, id), field_in(b, id));
    case TYPE_LISTEN: return listen_same(a, b);
    case TYPE_NETWORKS: return networks_same(field_in(a, id), field_in(b, id));
    case TYPE_TARGETS: return targets_same(&a->stream.tree, &b->stream.tree);
    case TYPE_SIZE:
    case TYPE_DURATION:
    case TYPE_COUNT:
    case TYPE_CHOICE: return number_load(a, id) == number_load(b, id);
    }
    return false;
}

void option_copy(struct config *to, const struct config *from, enum option_id id) {
    memcpy(field_of(to, id), field_in(from, id), option_of(id)->size);
    if (option_of(id)->type == TYPE_TARGETS) to->stream.tree.connect_count = from->stream.tree.connect_count;
    if (option_of(id)->type == TYPE_PLACE) to->stream.advertise_port = from->stream.advertise_port;
    if (option_of(id)->type != TYPE_LISTEN) return;
    memcpy(to->stream.listen_more, from->stream.listen_more, sizeof to->stream.listen_more);
    to->stream.listen_count = from->stream.listen_count;
}
