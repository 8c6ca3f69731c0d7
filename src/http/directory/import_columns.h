// Describes the columns of an uploaded file in the response of POST /v1/import.
#pragma once

#include "lists/list.h"

// Appends the JSON field "columns", with only the first field of a line that may be data. Returns nonzero if out of memory.
int import_put_columns(struct buf *out, const struct list *reader);

// Appends the record to the sample rows in `out`, as JSON. Returns nonzero if out of memory.
int import_put_record(struct buf *out, const struct list_record *record);
// Appends an item of the list "lines" or "notes". `code` may be NULL.
int import_put_line(struct buf *out, uint64_t line, const struct list_record *record, struct str why,
                    const char *code);
// Appends the field "trouble", and "trouble_code" if the error has a code.
int import_put_trouble(struct buf *out, const struct list *reader, const struct err *trouble);
