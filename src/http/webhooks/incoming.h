// POST /hooks/SECRET, with which other programs post to a room through an incoming webhook. The secret is the request's
// only credential, so its path must never be logged.
#pragma once

#include "http/api_section.h"
#include "http/steps.h"

#define INCOMING_BODY_MAX  (256u * 1024)
#define INCOMING_POSTS_MAX 600u // for each webhook and node within INCOMING_WINDOW_MS
#define INCOMING_WINDOW_MS 60000u

// Refuses an unknown secret. It needs no body, so routes.c also runs it before it admits a large one.
step_function incoming_step_authenticate;

extern const struct api_section incoming_api;
