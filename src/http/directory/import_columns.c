// Describes the columns of an uploaded file. See import_columns.h.
#include "http/directory/import_columns.h"

#include "base/clock.h"

#include <string.h>

int import_put_columns(struct buf *out, const struct list *reader) {
    struct str names = buf_str(&reader->names);
    if (list_heading_may_be_data(reader)) names.len = strlen(names.ptr) + 1;
    int rc = buf_append_text(out, "\"columns\":[");
    for (size_t i = 0; names.len > 0; i++) {
        struct str name = str_of(names.ptr);
        names = (struct str){name.ptr + name.len + 1, names.len - name.len - 1};
        const char *is = columns_is(&reader->columns, i);
        rc |= buf_append_text(out, i > 0 ? ",{\"name\":" : "{\"name\":") |
              value_write_text(out, text_is_utf8(name) ? name : STR("?"));
        if (is != NULL) rc |= buf_printf(out, ",\"is\":\"%s\"", is);
        rc |= buf_append_text(out, "}");
    }
    return rc | buf_append_text(out, "]");
}

// Takes the first of several NUL-terminated texts.
static struct str next_text(struct str *texts) {
    struct str one = str_of(texts->ptr);
    *texts = (struct str){texts->ptr + one.len + 1, texts->len - one.len - 1};
    return one;
}

int import_put_record(struct buf *out, const struct list_record *record) {
    struct str groups = buf_str(&record->groups);
    int rc = buf_append_text(out, out->len > 0 ? ",{\"login\":" : "{\"login\":") |
             value_write_text(out, buf_str(&record->login)) | buf_append_text(out, ",\"name\":") |
             value_write_text(out, buf_str(&record->name)) |
             user_list_write_json(out, str_of(record->attributes)) | buf_append_text(out, ",\"email\":") |
             value_write_text(out, buf_str(&record->email)) | buf_append_text(out, ",\"groups\":[");
    for (const char *before = ""; groups.len > 0; before = ",")
        rc |= buf_append_text(out, before) | value_write_text(out, next_text(&groups));
    rc |= buf_append_text(out, "]");
    if (record->guest) rc |= buf_append_text(out, ",\"guest\":true");
    if (record->subject.len > 0)
        rc |=
            buf_append_text(out, ",\"provider_subject\":") | value_write_text(out, buf_str(&record->subject));
    if (record->expires_ms != 0) {
        char time[CLOCK_RFC3339_SIZE];
        clock_rfc3339(record->expires_ms, time);
        rc |= buf_printf(out, ",\"expires_at\":\"%s\"", time);
    }
    return rc | buf_printf(out, ",\"password\":%s%s}", record->has_password ? "true" : "false",
                           record->disabled ? ",\"disabled\":true" : "");
}

int import_put_line(struct buf *out, uint64_t line, const struct list_record *record, struct str why,
                    const char *code) {
    // A thousand invalid logins of 16 KiB each would make a huge response.
    struct str login = buf_str(&record->login);
    if (login.len > LOGIN_MAX_BYTES) login.len = LOGIN_MAX_BYTES;
    while (!text_is_utf8(login)) login.len--;
    int rc =
        buf_printf(out, "%s{\"line\":%llu,\"login\":", out->len > 0 ? "," : "", (unsigned long long)line) |
        value_write_text(out, login) | buf_append_text(out, ",\"why\":") | value_write_text(out, why);
    if (code != NULL) rc |= buf_printf(out, ",\"code\":\"%s\"", code);
    return rc | buf_append_text(out, "}");
}

int import_put_trouble(struct buf *out, const struct list *reader, const struct err *trouble) {
    const char *code = reader->asks_about_digests  ? "password_digests"
                       : reader->columns.ambiguous ? "ambiguous_login"
                                                   : NULL;
    int rc = buf_append_text(out, ",\"trouble\":") | value_write_text(out, str_of(trouble->text));
    return code != NULL ? rc | buf_printf(out, ",\"trouble_code\":\"%s\"", code) : rc;
}
