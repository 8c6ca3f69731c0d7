// The routes of uploaded files, and what their handlers share. file_routes.c has the table.
#pragma once

#include "http/api_section.h"
#include "http/call.h"
#include "store/files/files.h"

#define FILE_PUT_MAX ((size_t)1024 * 1024) // bytes in one request; nginx admits as many by default

extern const struct api_section files_api;

// --- file_routes.c -------------------------------------------------------------------------------------------

// Responds with 404. The response does not reveal whether the file exists.
void file_refuse_absent(struct call *call);
// Parses the ID in the path into call->target. Returns false after it has responded.
bool file_read_id(struct call *call);
// Returns whether the credentials cover neither direct messages nor private user rooms.
bool file_call_is_restricted(const struct call *call);

// --- upload.c ------------------------------------------------------------------------------------------------

extern const struct step file_add_steps[], file_write_steps[], file_delete_steps[], uploads_delete_steps[];
bool file_prepare_add(struct call *call);
bool file_prepare_write(struct call *call);
bool file_prepare_delete(struct call *call);
bool uploads_prepare_delete(struct call *call);
// Responds to a change of a file that has not succeeded, and returns STEP_OVER.
enum step_result file_refuse_change(struct call *call);

// --- file_lists.c --------------------------------------------------------------------------------------------

void files_list(struct call *call);
void file_usage_list(struct call *call);
