// Collects the notes of an import. See import_notes.h.
#include "http/directory/import_notes.h"

#include "http/directory/import_columns.h"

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
                     struct str text, const char *code, bool with_code) {
    if (notes->count == IMPORT_NOTES_MAX && code != NULL && notes->plain_count > 0) drop_last_plain(notes);
    if (notes->count == IMPORT_NOTES_MAX) return 0;
    size_t start = notes->json.len;
    if (import_put_line(&notes->json, line, record, text, with_code ? code : NULL) != 0) return -1;
    notes->count++;
    if (code != NULL) return 0;
    notes->plain[notes->plain_count].start = start;
    notes->plain[notes->plain_count++].end = notes->json.len;
    return 0;
}
