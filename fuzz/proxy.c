// The header of a proxy: whatever comes first on a connection, it is read within its bytes; cut anywhere it says the same in the
// end; and the address that it names is one.
#include "net/proxy_protocol.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static enum proxy_result look(const uint8_t *data, size_t len, size_t *used, struct address *from) {
    char *copy = malloc(len > 0 ? len : 1); // so that reading beyond it is noticed
    assert(copy);
    if (len > 0) memcpy(copy, data, len);
    *from = (struct address){0};
    enum proxy_result result = proxy_read(copy, len, used, from);
    free(copy);
    return result;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct address whole, piece;
    size_t used = 0, again = 0, len = 0;
    char text[ADDRESS_TEXT_SIZE];
    if (size > 2 * PROXY_MAX) return 0;
    enum proxy_result result = look(data, size, &used, &whole), cut;
    while ((cut = look(data, len, &again, &piece)) == PROXY_MORE && len < size) len++;
    assert(cut == result);
    if (result == PROXY_MORE) assert(size < PROXY_MAX);
    if (result != PROXY_DONE) return 0;
    assert(used == again && len <= used && len <= PROXY_MAX);
    address_format(&whole, text);
    assert(whole.len == piece.len && memcmp(&whole.storage, &piece.storage, whole.len) == 0);
    return 0;
}
