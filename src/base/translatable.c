// Builds an error from a marked sentence, so that it cannot differ from its key. See translatable.h.
#include "base/translatable.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

int translatable_error(struct err *err, enum err_code code, const char *sentence, uint64_t number) {
    const char *start = strchr(sentence, '{'), *end = strchr(sentence, '}');
    assert(start != NULL && end != NULL);
    return err_set(err, code, "%.*s%" PRIu64 "%s", (int)(start - sentence), sentence, number, end + 1);
}
