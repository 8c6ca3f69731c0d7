// Any text is rejected as a position among room messages, or gives a position that survives a round trip.
#include "stream/rooms/room_cursor.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    char text[ROOM_CURSOR_SIZE];
    struct room_position cursor, again;
    if (!room_cursor_parse((struct str){(const char *)data, size}, &cursor)) return 0;
    assert(room_cursor_parse(room_cursor_format(&cursor, text), &again));
    assert(again.generation == cursor.generation && again.id == cursor.id && again.last == cursor.last);
    assert(again.lag == cursor.lag && cursor.lag <= cursor.id);
    return 0;
}
