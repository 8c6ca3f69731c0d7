// The schemas of messages and of the events in a subscription. The routes of several sections use them.
#pragma once

#include "http/api_section.h"

extern const struct api_section messages_api; // It has no routes.
