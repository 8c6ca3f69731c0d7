// Reads an expiry date from a cell. See expiry_cell.h.
#include "lists/expiry_cell.h"

#include <string.h>
#include <strings.h>

// Spreadsheets and databases write a date as midnight without a time zone.
static bool is_whole_day(const char *time) {
    return time[0] == '\0' ||
           ((time[0] == ' ' || time[0] == 'T') && time[1 + strspn(time + 1, "0:.")] == '\0');
}

int expiry_cell_parse(struct str text, int64_t *expires_ms, struct err *err) {
    char cell[40], date[EXPIRY_TEXT_SIZE];
    struct err why;
    bool is_short = str_copy(text, cell, sizeof cell) && strlen(cell) == text.len;
    *expires_ms = 0;
    if (is_short && strcasecmp(cell, "never") == 0) return 0;
    size_t len = expiry_normalize_date(text, date);
    if (expiry_parse_date(is_short && len > 0 && is_whole_day(cell + len) ? str_of(date) : text, expires_ms,
                          &why) == 0)
        return 0;
    return err_set(err, ERR_INVALID, "account_expires_at: %s; date cells in an xlsx or ods file also work",
                   why.text);
}
