// The text of the e-mail about missed messages (notify/missed.h), and the routes that turn it off.
#pragma once

#include "http/api_section.h"
#include "notify/missed.h"

#define UNSUBSCRIBE_PATH "/unsubscribe/" // The token follows in hexadecimal.

extern const struct api_section missed_api;
missed_writer missed_email_write;
