// The routes for stored room messages (history.c) and read markers (read_markers.c).
#pragma once

#include "http/api_section.h"

extern const struct api_section history_api;
extern const struct api_section read_markers_api;
extern const struct api_section preferences_api;
