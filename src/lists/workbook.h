// Converts the first visible sheet of an xlsx or ods workbook to CSV, with one record for each row of the sheet.
//
//   ZIP archive ──► minizip ──► XML, in pieces ──► Expat ──► sheet_xlsx.c or sheet_ods.c ──► CSV
#pragma once

#include "base/buf.h"
#include "base/err.h"

#include <stdbool.h>

#define WORKBOOK_XML_MAX  (32u << 20) // The limit on the XML that is unpacked from one workbook, in bytes.
#define WORKBOOK_TEXT_MAX (16u << 20) // The limit on the CSV, in bytes.
#define WORKBOOK_PARSER_MAX                                                                                  \
    (8u << 20) // The limit on the memory that Expat allocates for one XML file, in bytes.

// A few bytes of an archive can stand for any amount of work, so these limits bound that work.
#define WORKBOOK_ELEMENTS_MAX 3000000u // WORKBOOK_XML_MAX bytes from a spreadsheet program have fewer.
#define WORKBOOK_ROWS_MAX     1048576u // The last row that may have a value. It is Excel's last row.
#define WORKBOOK_REPEATS_MAX  65536u   // The copies of rows with text that an ods file may ask for.
// The limit on all text that is copied, including text that is then discarded. A text is copied up to five times on its
// way through the shared strings, a cell and a row to the CSV.
#define WORKBOOK_COPIED_MAX (6 * WORKBOOK_TEXT_MAX)

// The CSV field for a cell whose formula failed or has no stored result.
// It is U+FFFF, which XML forbids, so no other cell can equal it.
#define WORKBOOK_ERROR_CELL "\xef\xbf\xbf"

// Appends the CSV to `csv`, which the caller wipes, and sets *sheets to the number of visible sheets.
// Returns -1 with `err` if the archive is damaged, is no workbook, or exceeds a limit.
int workbook_read(struct str archive, struct buf *csv, unsigned *sheets, struct err *err);
