// Fuzzes the readers of xlsx and ods workbooks. A workbook is either refused with a cause, or becomes well-formed CSV.
//
// An input that starts like a ZIP archive is read as it is. Mutations of an archive rarely leave its XML readable, so
// any other input is split at form feeds, which XML forbids, and packed into a valid archive. A single part is the
// content of an ods file, and several parts are the files of `xlsx_paths`.
#include "lists/workbook.h"
#include "lists/list.h"
#include "zip_writer.h"

#include <assert.h>
#include <string.h>

#define CHECKED_MAX (32u * 1024) // Longer CSV consists of repetitions, which would only slow the fuzzer.

static const char *const xlsx_paths[] = {"xl/workbook.xml", "xl/_rels/workbook.xml.rels", "xl/sheet.xml",
                                         "xl/sharedStrings.xml", "xl/styles.xml"};

static void pack(struct str input, struct buf *archive) {
    struct buf directory = {0};
    size_t count = 0;
    for (size_t at = 0; at < input.len && count < sizeof xlsx_paths / sizeof *xlsx_paths; count++) {
        const char *start = input.ptr + at, *end = memchr(start, '\f', input.len - at);
        struct str part = {start, end ? (size_t)(end - start) : input.len - at};
        add_file(archive, &directory, part.len == input.len ? "content.xml" : xlsx_paths[count], part);
        at += part.len + 1;
    }
    end_archive(archive, &directory, count);
}

// Returns the number of rows.
static uint64_t check_csv(struct str csv) {
    struct csv_row row = {0};
    uint64_t rows = 0;
    assert(text_is_utf8(csv));
    for (; csv.len > 0; rows++) {
        size_t len = csv_measure(&CSV_PLAIN, csv, false);
        assert(len > 0 && csv_parse(&CSV_PLAIN, (struct str){csv.ptr, len}, &row, NULL) == 0);
        csv = (struct str){csv.ptr + len, csv.len - len};
    }
    csv_fini(&row);
    return rows;
}

static void check_records(struct str archive, uint64_t rows) {
    static struct parser *parser;
    const struct list_source source = {.name = "users", .fd = -1, .text = archive, .skips_chain = true};
    struct list reader;
    struct list_record record = {0};
    struct err err = {0};
    if (!parser) parser = parser_open(0, 8);
    assert(parser && list_open(&reader, &source, parser, &err) == 0 && reader.converted);
    for (enum list_result result = LIST_RECORD; result != LIST_END && result != LIST_FAILED;) {
        result = list_next(&reader, &record, &err);
        assert(reader.line <= rows);
        if (result == LIST_RECORD)
            assert(value_kind(value_read(parser, buf_str(&record.body), &err)) == VALUE_OBJECT);
    }
    list_record_fini(&record);
    list_close(&reader);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct str archive = {(const char *)data, size};
    struct buf packed = {0}, csv = {0};
    struct err err = {0};
    unsigned sheets;
    if (!decode_is_zip(archive)) {
        pack(archive, &packed);
        archive = buf_str(&packed);
    }
    if (workbook_read(archive, &csv, &sheets, &err) == 0) {
        assert(sheets > 0 && csv.len > 0 && csv.len <= WORKBOOK_TEXT_MAX);
        if (csv.len <= CHECKED_MAX) check_records(archive, check_csv(buf_str(&csv)));
    } else {
        assert(err.text[0]);
    }
    buf_free(&packed);
    buf_free(&csv);
    return 0;
}
