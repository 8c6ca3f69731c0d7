// The routes for a user's status (store/messages/habits.h), and the rule for who sees it.
#pragma once

#include "http/api_section.h"
#include "http/call.h"
#include "wire/json_writer.h"

extern const struct api_section user_status_api;

// Writes the field `status` if the user has one and the caller may see it. Returns 0, or -1 if the database fails.
int user_status_write_visible(struct call *call, const struct uuid *user, struct json_writer *json,
                              struct err *err);
