// Protects long numeric subjects from spreadsheets. See subject_cell.h.
#include "lists/subject_cell.h"

#include "base/scan.h"

#include <string.h>

#define SHOWN_DIGITS 11u // A spreadsheet writes a longer number with an exponent.
#define KEPT_DIGITS  15u
#define ZEROS_MIN    3u // So many zeros after the kept digits are rarely a coincidence.

static struct str skip_any(struct str text, const char *bytes) {
    while (text.len > 0 && text.ptr[0] != '\0' && strchr(bytes, text.ptr[0]) != NULL)
        text = str_skip(text, 1);
    return text;
}

static bool is_number(struct str text) {
    return text.len > 0 && skip_any(text, "0123456789").len == 0;
}

bool subject_cell_needs_mark(struct str subject) {
    struct str number = skip_any(subject, "'");
    return is_number(number) && (number.len > SHOWN_DIGITS || (number.len > 1 && number.ptr[0] == '0'));
}

// The cell's format decides between "1.08E+20" and "108234567890123000000".
static bool is_rounded(struct str text) {
    struct str rest = skip_any(text, "0123456789.,");
    if (rest.len < text.len && (str_take_prefix(&rest, "E+") || str_take_prefix(&rest, "e+")))
        return is_number(rest);
    return is_number(text) && text.len >= KEPT_DIGITS + ZEROS_MIN &&
           skip_any(str_skip(text, KEPT_DIGITS), "0").len == 0;
}

int subject_cell_read(struct str *cell, struct err *err) {
    if (is_rounded(*cell))
        return err_set(
            err, ERR_INVALID,
            "the provider_subject is a number that a spreadsheet has rounded; format that column as text and "
            "enter it again, or put an apostrophe before the exact number");
    if (subject_cell_needs_mark(*cell)) (void)str_take_prefix(cell, "'");
    return 0;
}
