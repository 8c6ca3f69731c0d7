// The routes with which admins manage incoming and outgoing webhooks. store/messages/webhooks.h describes what is stored.
#pragma once

#include "http/api_section.h"

extern const struct api_section webhooks_api;
