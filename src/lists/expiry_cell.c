// Reads an expiry date from a cell. See expiry_cell.h.
#include "lists/expiry_cell.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

// Spreadsheets and databases write a date as midnight without a time zone.
static bool is_whole_day(const char *time) {
    return time[0] == '\0' ||
           ((time[0] == ' ' || time[0] == 'T') && time[1 + strspn(time + 1, "0:.")] == '\0');
}

// Rewrites a date that starts with the year, such as "2027/7/31" or "2027-07-31 00:00:00", as "2027-07-31".
static bool normalize(const char *cell, char date[EXPIRY_TEXT_SIZE]) {
    char year[5], month[3], day[3];
    int end = 0;
    if (sscanf(cell, "%4[0-9]%*1[-/.]%2[0-9]%*1[-/.]%2[0-9]%n", year, month, day, &end) != 3 ||
        strlen(year) != 4 || !is_whole_day(cell + end))
        return false;
    (void)snprintf(date, EXPIRY_TEXT_SIZE, "%s-%s%s-%s%s", year, month[1] ? "" : "0", month,
                   day[1] ? "" : "0", day);
    return true;
}

int expiry_cell_parse(struct str text, int64_t *expires_ms, struct err *err) {
    char cell[40], date[EXPIRY_TEXT_SIZE];
    struct err why;
    bool is_short = str_copy(text, cell, sizeof cell) && strlen(cell) == text.len;
    *expires_ms = 0;
    if (is_short && strcasecmp(cell, "never") == 0) return 0;
    if (expiry_parse_date(is_short && normalize(cell, date) ? str_of(date) : text, expires_ms, &why) == 0)
        return 0;
    return err_set(err, ERR_INVALID, "account_expires_at: %s; date cells in an xlsx or ods file also work",
                   why.text);
}
