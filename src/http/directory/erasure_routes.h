// The routes that preview and perform the erasure of a user.
//
//   count ──► disable ──► delete the public messages ──► USER_ERASE ──► delete those that arrived meanwhile
//
// Every step can be repeated, so a client finishes an interrupted erasure by sending its request again.
#pragma once

#include "http/api_section.h"

extern const struct api_section erasure_api;
