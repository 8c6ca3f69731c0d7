// Recognizes images, video and audio by their first bytes. Browsers run no scripts in these formats, whatever follows
// those bytes, so only these formats are served with their own media type.
#pragma once

#include "base/text.h"

#define MEDIA_SIGNATURE_SIZE 64 // the number of bytes that these functions examine

// Returns the media type of a PNG, JPEG, GIF or WebP image with these first bytes, or NULL.
const char *image_type_of(struct str start);
// Returns the media type of such an image or of an MP4, QuickTime, WebM, MP3 or Ogg file, or NULL.
const char *media_type_of(struct str start);
