// Recognizes an image by its first bytes. See image_type.h.
#include "base/image_type.h"

static bool has_at(struct str bytes, size_t offset, const char *text) {
    return bytes.len > offset && str_starts_with((struct str){bytes.ptr + offset, bytes.len - offset}, text);
}

const char *image_type_of(struct str start) {
    if (has_at(start, 0, "\x89PNG\r\n\x1a\n")) return "image/png";
    if (has_at(start, 0, "\xff\xd8\xff")) return "image/jpeg";
    if (has_at(start, 0, "GIF87a") || has_at(start, 0, "GIF89a")) return "image/gif";
    if (has_at(start, 0, "RIFF") && has_at(start, 8, "WEBP")) return "image/webp";
    return NULL;
}
