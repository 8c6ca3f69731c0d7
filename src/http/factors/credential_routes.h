// The routes that manage an account's second factors, app passwords and SSH keys.
#pragma once

#include "http/api_section.h"
#include "http/call.h"
#include "wire/json_writer.h"

extern const struct api_section credentials_api;

// Responds to the outcome of one of these routes' writes. Returns false if the standard response applies.
bool credentials_changed(struct call *call, const struct answer *answer);
// Writes the fields `key` and `fingerprint` of an SSH key in its stored form.
void credentials_put_ssh_key(struct json_writer *json, struct str key);

// --- enrolment.c ------------------------------------------------------------------------------------------
// Verifies the body of POST .../credentials and prepares its write. The keys must be loaded.
bool enrolment_prepare(struct call *call);
// Responds with the new credential and its secrets, which are shown only this once.
void enrolment_respond(struct call *call, const struct answer *answer);
