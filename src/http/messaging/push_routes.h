// The routes with which a browser subscribes to push notifications (notify/push.h).
#pragma once

#include "http/api_section.h"

extern const struct api_section push_api;
