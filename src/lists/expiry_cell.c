// Reads an expiry date from a cell. See expiry_cell.h.
#include "lists/expiry_cell.h"

int expiry_cell_parse(struct str text, int64_t *expires_ms, struct err *err) {
    struct time_text time;
    struct err why;
    *expires_ms = 0;
    if (str_equal_caseless(text, STR("never"))) return 0;
    if (time_text_parse(text, &time, &why) == 0) {
        // Spreadsheets and databases write a date as midnight without a time zone.
        if (time.has_date && !time.has_zone && time.utc_ms % TIME_DAY_MS == 0) time.has_time = false;
        if (expiry_of_time(&time, expires_ms, &why) == 0) return 0;
    }
    return err_set(err, ERR_INVALID, "account_expires_at: %s; date cells in an xlsx or ods file also work",
                   why.text);
}
