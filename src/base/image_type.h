// Recognizes an image by its first bytes.
#pragma once

#include "base/text.h"

#define IMAGE_SIGNATURE_SIZE 12 // the number of bytes that image_type_of needs

// Returns the media type of a PNG, JPEG, GIF or WebP image with these first bytes, or NULL. Browsers run no scripts in
// these formats, so only they are shown inline.
const char *image_type_of(struct str start);
