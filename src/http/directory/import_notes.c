// Collects the notes of an import. See import_notes.h.
#include "http/directory/import_notes.h"

#include "http/directory/import_columns.h"
#include "wire/change.h"

#include <stdio.h>
#include <string.h>

static void drop_last_plain(struct import_notes *notes) {
    struct buf *json = &notes->json;
    notes->count--;
    notes->plain_count--;
    size_t start = notes->plain[notes->plain_count].start, end = notes->plain[notes->plain_count].end;
    if (start == 0) end++; // The next entry becomes the first, and loses its comma.
    memmove(json->data + start, json->data + end, json->len - end);
    buf_truncate(json, json->len - (end - start));
}

int import_notes_add(struct import_notes *notes, uint64_t line, const struct list_record *record,
                     struct str text, const char *code) {
    if (notes->count == IMPORT_NOTES_MAX && code != NULL && notes->plain_count > 0) drop_last_plain(notes);
    if (notes->count == IMPORT_NOTES_MAX) return 0;
    size_t start = notes->json.len;
    if (import_put_line(&notes->json, line, record, text, code) != 0) return -1;
    notes->count++;
    if (code != NULL) return 0;
    notes->plain[notes->plain_count].start = start;
    notes->plain[notes->plain_count++].end = notes->json.len;
    return 0;
}

int import_notes_add_plan(struct import_notes *notes, uint64_t line, const struct list_record *record,
                          const struct line_plan *plan, const char *holder) {
    char shares[LOGIN_MAX_BYTES + 200];
    (void)snprintf(shares, sizeof shares,
                   "shares its e-mail address with %s, so the address is not verified%s", holder,
                   plan->action == LINE_CREATE ? "; " LINE_NEW_LOGIN_REMEDY : "");
    const char *remark = line_plan_remark(plan, record), *of_guest = line_plan_guest_remark(plan, record);
    bool is_new_guest = plan->guest_joins && plan->action == LINE_CREATE;
    const struct {
        bool applies;
        const char *text, *code;
    } all[] = {
        {record->locked && !plan->stays_enabled, LIST_LOCKED},
        {remark != NULL, remark, "status"},
        {of_guest != NULL, of_guest, "status"},
        {plan->guest_joins && !is_new_guest, LINE_GUEST_JOINS},
        {is_new_guest && !notes->has_new_guest, LINE_GUEST_JOINS "; so does any other new guest with groups"},
        {plan->shares_address, shares},
        {plan->kept_attributes, LIST_ATTRIBUTES_KEPT},
        {plan->kept_expiry, "has another expiry date in the file; only an update sets it"},
        {plan->stays_disabled, "stays disabled; if the user has returned, use herald user enable LOGIN",
         "status"},
        {plan->stays_enabled,
         "is disabled in the file but stays enabled; herald user import --update disables it"},
    };
    notes->has_new_guest |= is_new_guest;
    for (size_t i = 0; i < sizeof all / sizeof *all; i++)
        if (all[i].applies && import_notes_add(notes, line, record, str_of(all[i].text), all[i].code) != 0)
            return -1;
    return 0;
}
