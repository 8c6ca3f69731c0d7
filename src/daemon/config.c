// What can be told, and what is wrong with it: setting one option with its place, defaults, comparing.
#include "daemon/config.h"

#include "base/quantity.h"
#include "base/secret.h"
#include "daemon/parts.h"
#include "store/backup/backup_files.h"

#include <assert.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// --- complaints -----------------------------------------------------------------------------------------

void complain(struct complaints *complaints, const char *place, const char *format, ...) {
    char text[2048];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    buf_printf(&complaints->errors, "%s: %s\n", place, text);
    complaints->count++;
}

void complaints_free(struct complaints *complaints) {
    buf_free(&complaints->errors);
    buf_free(&complaints->warnings);
    complaints->count = 0;
}

#define QUOTE_MAX 80

void quote(struct buf *out, struct str text) {
    bool utf8 = text_is_utf8(text), cut = text.len > QUOTE_MAX;
    if (cut) text.len = QUOTE_MAX;
    while (cut && utf8 && text.len > 0 && ((unsigned char)text.ptr[text.len] & 0xc0) == 0x80) text.len--;
    buf_append_text(out, "\"");
    for (size_t i = 0; i < text.len; i++) {
        unsigned char c = (unsigned char)text.ptr[i];
        if (c < 0x20 || c == 0x7f || (c >= 0x80 && !utf8))
            buf_printf(out, "\\x%02x", c);
        else
            buf_append(out, &c, 1);
    }
    buf_append_text(out, cut ? "...\"" : "\"");
}

// --- one option -----------------------------------------------------------------------------------------

static void complain_value(enum option_id id, struct str value, struct config_origin origin,
                           const char *place, struct complaints *complaints) {
    struct buf text = {0};
    if (origin.kind == ORIGIN_FILE) buf_printf(&text, "%s: ", option_of(id)->key);
    if (option_of(id)->type == TYPE_SECRET || id == OPTION_smtp) // The URL may contain a password by mistake.
        buf_append_text(&text, "the value (not shown)");
    else
        quote(&text, value);
    const char *mistake = option_mistake(id, value);
    buf_append_text(&text, mistake ? " is not a valid path: " : " is not valid; expected ");
    if (mistake)
        buf_append_text(&text, mistake);
    else
        option_permitted(id, &text);
    if (option_of(id)->type == TYPE_DURATION) buf_append_text(&text, quantity_duration_hint(value));
    complain(complaints, place, "%.*s", (int)text.len, text.data ? text.data : "");
    buf_free(&text);
}

void config_set(struct config *config, enum option_id id, struct str value, struct config_origin origin,
                const char *place, struct complaints *complaints) {
    bool anew = config->origin[id].kind != origin.kind;
    if (option_of(id)->type == TYPE_TARGETS && anew) config->stream.tree.connect_count = 0;
    if (option_of(id)->type == TYPE_LISTEN && anew) config->stream.listen_count = 0;
    if (option_of(id)->type == TYPE_NETWORKS && anew)
        memset((char *)config + option_of(id)->offset, 0, option_of(id)->size);
    if (option_mistake(id, value) || option_set(config, id, value) != 0)
        complain_value(id, value, origin, place, complaints);
    config->origin[id] = origin;
}

// --- defaults -------------------------------------------------------------------------------------------

static void default_data(char *data, size_t capacity) {
    const char *state = getenv("XDG_STATE_HOME"), *home = getenv("HOME");
    const struct passwd *user = home && home[0] == '/' ? NULL : getpwuid(geteuid());
    if (user) home = user->pw_dir;
    int len = 0;
    if (geteuid() == 0)
        len = snprintf(data, capacity, "/var/lib/herald");
    else if (state && state[0] == '/')
        len = snprintf(data, capacity, "%s/herald", state);
    else if (home && home[0] == '/')
        len = snprintf(data, capacity, "%s/.local/state/herald", home);
    if (len <= 0 || (size_t)len >= capacity) data[0] = '\0';
}

static void default_name(struct config *config) {
    char host[256] = "";
    if (gethostname(host, sizeof host - 1) != 0 || option_set(config, OPTION_name, str_of(host)) != 0)
        option_set(config, OPTION_name, STR("herald"));
}

// A job that copies an admin's own backup_dir may take only the files *.backup, so those must hold the uploads.
void config_default_backups(struct config *config, const char *data) {
    const bool is_default = config->origin[OPTION_backup_dir].kind == ORIGIN_DEFAULT;
    if (is_default)
        (void)snprintf(config->backup.directory, sizeof config->backup.directory, "%s/" BACKUP_DEFAULT_FOLDER,
                       data);
    if (config->origin[OPTION_backup_files].kind == ORIGIN_DEFAULT)
        config->backup.files = is_default ? BACKUP_FILES_SHARED : BACKUP_FILES_YES;
}

void config_defaults(struct config *config) {
    *config = (struct config){.course = {.listen_port = -1, .connect_port = -1}};
    default_data(config->data, sizeof config->data);
    default_name(config);
    config_default_backups(config, config->data);
    for (unsigned i = 0; i < OPTION_COUNT; i++) {
        const char *value = option_of((enum option_id)i)->value;
        if (!value || !value[0]) continue; // computed, or empty as it is
        int rc = option_set(config, (enum option_id)i, str_of(value));
        assert(rc == 0);
    }
}

// --- what changed, and the end ---------------------------------------------------------------------------

void config_diff(const struct config *old, struct config *fresh, bool changed[OPTION_COUNT]) {
    for (unsigned i = 0; i < OPTION_COUNT; i++) {
        enum option_id id = (enum option_id)i;
        changed[i] = !option_same(old, fresh, id);
        if (changed[i] && !option_of(id)->reloads) option_copy(fresh, old, id);
    }
}

void config_apply(struct config *config, const struct config *fresh) {
    for (unsigned i = 0; i < OPTION_COUNT; i++) {
        if (!option_of((enum option_id)i)->reloads) continue;
        option_copy(config, fresh, (enum option_id)i);
        config->origin[i] = fresh->origin[i];
    }
    memcpy(config->smtp.password, fresh->smtp.password, sizeof config->smtp.password);
    memcpy(config->smtp.site, fresh->smtp.site, sizeof config->smtp.site);
    config->secret_made = fresh->secret_made;
}

void config_make_secret(struct config *config, struct settings *settings) {
    secret_token(config->stream.tree.secret);
    memcpy(settings->stream.tree.secret, config->stream.tree.secret, sizeof settings->stream.tree.secret);
    config->secret_made = true;
}

void config_wipe(struct config *config) {
    secret_wipe(config, sizeof *config);
}
