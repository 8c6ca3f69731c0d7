// The routes that react to a stored message and pin it, and the route that announces typing.
#pragma once

#include "http/api_section.h"

extern const struct api_section reactions_api, typing_api;
