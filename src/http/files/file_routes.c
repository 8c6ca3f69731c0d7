// The table of the routes of uploaded files, with their part of the OpenAPI document.
#include "http/files/file_routes.h"

#include "base/translatable.h"
#include "http/call_answer.h"

void file_refuse_absent(struct call *call) {
    call_problem(
        call, PROBLEM_NO_FILE,
        TRANSLATABLE("you have no access to a file with this ID; it may have been deleted or have expired"),
        NULL);
}

// The nil ID names no file. In a FILE_DELETE, it would stand for all files of the user.
bool file_read_id(struct call *call) {
    if (uuid_parse(call->conn->params[0], &call->target) && !uuid_is_nil(&call->target)) return true;
    file_refuse_absent(call);
    return false;
}

bool file_call_is_restricted(const struct call *call) {
    return (call->principal.limits & PRINCIPAL_NO_DIRECT) != 0;
}

static const struct route routes[] = {
    {METHOD_POST, "/v1/files", WHO_ACCOUNT, TAKES_JSON, JSON_MAX, .prepare = file_prepare_add,
     .steps = file_add_steps, .limited = true, .headers = "Idempotency-Key", .guests = true,
     .operation = "createFile", .tag = "files", .summary = "Start an upload",
     .about =
         "Reserves space for a file, and returns its ID. Send the contents with `writeFile`, and then "
         "attach the file with the parameter `files` of `postActivity`. Until then, the file is private, "
         "and it expires after a day.",
     .body = "NewFile", .gives = "201 Upload,409,507"},
    {METHOD_GET, "/v1/files", WHO_ACCOUNT, TAKES_NOTHING, JSON_MAX, .handle = files_list, .limited = true,
     .query = "limit after", .guests = true, .operation = "listFiles", .tag = "files",
     .summary = "List the user's files",
     .about = "Lists the files that the user has uploaded, largest first, with the user's quota.",
     .gives = "200 FilePage"},

    {METHOD_PUT, "/v1/files/{id}", WHO_ACCOUNT, TAKES_BYTES, FILE_PUT_MAX, .prepare = file_prepare_write,
     .steps = file_write_steps, .limited = true, .bulk_body = true, .query = "offset", .guests = true,
     .operation = "writeFile", .tag = "files", .summary = "Upload a part of a file",
     .about = "Stores up to 1 MiB at `offset`. Bytes that the file already has are ignored, so it is safe to "
              "repeat the request, on any node. A gap gets status 409 with the field `received`. A request "
              "with an empty body only returns `received`.",
     .body = "FileContents", .gives = "200 UploadProgress,404,409,507"},
    {METHOD_DELETE, "/v1/files/{id}", WHO_ACCOUNT, TAKES_NOTHING, JSON_MAX, .prepare = file_prepare_delete,
     .steps = file_delete_steps, .limited = true, .guests = true, .operation = "deleteFile", .tag = "files",
     .summary = "Delete a file",
     .about = "Deletes a file that the user has uploaded, and its preview if it has one. The message stays, "
              "and gets the event `updated`.",
     .gives = "204,404"},

    {METHOD_GET, "/v1/file-usage", WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .handle = file_usage_list,
     .query = "limit after", .operation = "listFileUsage", .tag = "files", .summary = "List the space in use",
     .about = "Returns the space that files use, in total and for each uploader, largest first.",
     .gives = "200 FileUsage"},
    {METHOD_DELETE, "/v1/file-usage/{uuid}", WHO_ADMIN, TAKES_NOTHING, JSON_MAX,
     .prepare = uploads_prepare_delete, .steps = uploads_delete_steps, .operation = "deleteUploads",
     .tag = "files", .summary = "Delete all files of a user",
     .about = "Deletes every file that the user has uploaded, also if the account no longer exists. The "
              "messages stay. The request also succeeds if the user has no files.",
     .gives = "204,404"},
};

static const struct openapi_parameter parameters[] = {
    {"id", "path", "{$ref: '#/components/schemas/Uuid'}", "The ID of a file."},
    {"offset", "query", "{type: integer, format: int64, minimum: 0, default: 0}",
     "The position of the body's first byte in the file. It must not be above the file's `received`."},
    {0},
};

#define FILE_PROPERTIES                                                                                      \
    "        id: {$ref: '#/components/schemas/Uuid'}", "        name: {type: string}",                       \
        "        size: {type: integer, format: int64, description: In bytes.}"
#define RECEIVED_PROPERTY                                                                                    \
    "        received: {type: integer, format: int64, description: The number of bytes that are stored.}"
#define NEXT_PROPERTY                                                                                        \
    "        next: {type: [string, 'null'], description: The value of `after` for the next page.}"

static const char *const schemas[] = {
    "    NewFile:",
    "      type: object",
    "      additionalProperties: false",
    "      required: [name, size]",
    "      properties:",
    "        name: {type: string, description: One line of 1 to 255 bytes.}",
    "        size: {type: integer, format: int64, minimum: 0, description: In bytes.}",
    "    Upload:",
    "      type: object",
    "      required: [id, name, size, received]",
    "      properties:",
    FILE_PROPERTIES,
    RECEIVED_PROPERTY,
    "    UploadProgress:",
    "      type: object",
    "      required: [received]",
    "      properties:",
    RECEIVED_PROPERTY,
    "    AttachedFile:",
    "      type: object",
    "      required: [id, name, size]",
    "      properties:",
    FILE_PROPERTIES,
    "    OwnFile:",
    "      type: object",
    "      required: [id, name, size, received, created_at]",
    "      properties:",
    FILE_PROPERTIES,
    RECEIVED_PROPERTY,
    "        created_at: {type: integer, format: int64, description: Milliseconds since 1970.}",
    "        message: {type: integer, format: int64, description: The ID of the message that has the file.}",
    "    FilePage:",
    "      type: object",
    "      required: [files, used, quota, max, next]",
    "      properties:",
    "        files: {type: array, items: {$ref: '#/components/schemas/OwnFile'}}",
    "        used: {type: integer, format: int64, description: The total size of the user's files.}",
    "        quota: {type: integer, format: int64, description: The limit for `used`.}",
    "        max: {type: integer, format: int64, description: The limit for one file. 0 if uploads are off.}",
    NEXT_PROPERTY,
    "    Uploader:",
    "      type: object",
    "      required: [uuid, count, used]",
    "      properties:",
    "        uuid: {$ref: '#/components/schemas/Uuid'}",
    "        login: {type: string, description: Absent if the account was deleted.}",
    "        name: {type: string, description: Empty if the account was deleted.}",
    "        count: {type: integer, format: int64}",
    "        used: {type: integer, format: int64, description: In bytes.}",
    "    FileUsage:",
    "      type: object",
    "      required: [used, limit, count, uploaders, next]",
    "      properties:",
    "        used: {type: integer, format: int64, description: The total size of all files and avatars.}",
    "        limit: {type: integer, format: int64, description: The limit for `used`. 0 if uploads are off.}",
    "        count: {type: integer, format: int64}",
    "        uploaders: {type: array, items: {$ref: '#/components/schemas/Uploader'}}",
    NEXT_PROPERTY,
    NULL,
};

static const struct openapi_example examples[] = {
    {"NewFile", NULL, "{name: plan.pdf, size: 482113}"},
    {"Upload", NULL, "{id: 0d5f3c1e-7a42-4b8e-9c60-51e2a7d4f9b3, name: plan.pdf, size: 482113, received: 0}"},
    {"UploadProgress", NULL, "{received: 65536}"},
    {"FilePage", NULL,
     "{files: [{id: 0d5f3c1e-7a42-4b8e-9c60-51e2a7d4f9b3, name: plan.pdf, size: 482113, received: 65536, "
     "created_at: 1767225600000}], used: 482113, quota: 1073741824, max: 104857600, next: null}"},
    {"FileUsage", NULL,
     "{used: 482113, limit: 10737418240, count: 1, uploaders: [{uuid: 6f1c2a94-0b7e-4d35-9a61-3c8e5d20f7b4, "
     "login: bob, name: '', count: 1, used: 482113}], next: null}"},
    {0},
};

const struct api_section files_api = {routes, sizeof routes / sizeof routes[0], parameters, schemas,
                                      examples};
