// Parses the value of --columns. See columns.h.
#include "lists/columns.h"

#include <string.h>

static enum column column_of(struct str text) {
    for (enum column i = 0; i < COLUMN_COUNT; i++)
        if (columns_is_named(text, str_of(columns_key(i)))) return i;
    return COLUMN_COUNT;
}

static int unknown_column(struct err *err) {
    return err_set(err, ERR_INVALID,
                   "needs FIELD=COLUMN pairs, such as login=Email,name='Full name'; herald user import "
                   "--help lists the fields");
}

bool columns_chosen(const struct columns_choice *args) {
    bool any = false;
    for (size_t i = 0; i < COLUMN_COUNT; i++) any |= args->given[i];
    return any;
}

bool columns_ignores(const struct columns_choice *args, enum column column) {
    return args->given[column] && args->names[column].len == 0;
}

unsigned columns_sparse(const struct columns_choice *args) {
    unsigned set = 0;
    for (enum column i = 0; i < COLUMN_COUNT; i++) {
        bool sparse = i == COLUMN_DISABLED || i == COLUMN_DELETED || i == COLUMN_GROUPS ||
                      i == COLUMN_EXPIRES || i == COLUMN_GUEST || i == COLUMN_SUBJECT ||
                      (i == COLUMN_PASSWORD && args->clear);
        if (sparse && args->names[i].len > 0) set |= 1u << i;
    }
    return set;
}

// In the value of --columns, a comma ends a heading only if another FIELD= follows, because headings may
// contain commas.
int columns_choose(const char *text, struct columns_choice *args, struct err *err) {
    enum column column = COLUMN_COUNT;
    for (const char *at = text;; at++) {
        const char *equals = strchr(at, '=');
        enum column next = equals ? column_of((struct str){at, (size_t)(equals - at)}) : COLUMN_COUNT;
        if (equals && columns_is_named((struct str){at, (size_t)(equals - at)}, STR("clear_password"))) {
            next = COLUMN_PASSWORD;
            args->clear = true;
        }
        if (next != COLUMN_COUNT) {
            if (args->given[next])
                return err_set(err, ERR_INVALID, "the field %s is given twice", columns_key(next));
            column = next;
            at = equals + 1;
            args->given[column] = true;
            args->names[column] = (struct str){at, 0};
        }
        if (column == COLUMN_COUNT) return unknown_column(err);
        at += strcspn(at, ",");
        args->names[column].len = (size_t)(at - args->names[column].ptr);
        if (!*at) return 0;
    }
}
