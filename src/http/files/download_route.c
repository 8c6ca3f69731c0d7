// GET /v1/files/ID, which decides who may download a file.
#include "http/files/download.h"

#include "base/translatable.h"
#include "http/call_answer.h"

#include <inttypes.h>
#include <stdio.h>

static void refuse_absent(struct call *call) {
    call_problem(call, PROBLEM_NO_FILE,
                 TRANSLATABLE("you cannot read a file with this ID; it may have been deleted"), NULL);
}

static void refuse_incomplete(struct call *call, const struct stored_file *file) {
    char detail[128];
    (void)snprintf(detail, sizeof detail,
                   "the server has received %" PRIu64 " of %" PRIu64 " bytes; finish the upload first",
                   file->received, file->size);
    call_problem(call, PROBLEM_FILE_INCOMPLETE, detail, NULL);
}

static enum step_result step_download(struct call *call) {
    bool restricted = (call->principal.limits & PRINCIPAL_NO_DIRECT) != 0;
    struct stored_file file;
    struct uuid id;
    struct err err;
    if (!uuid_parse(call->conn->params[0], &id)) {
        refuse_absent(call);
        return STEP_OVER;
    }
    int found =
        store_readable_file(worker_store(call->worker), &call->account.uuid, restricted, &id, &file, &err);
    if (found < 0) return step_fail(call, &err);
    if (found == 1 && file.received == file.size) {
        download_respond(call, &file, DOWNLOAD_REVALIDATE);
        return STEP_OVER;
    }
    // Another node may have just created, completed or attached the file, or added the user to its room. Every refusal
    // takes this path, so that its timing does not reveal which files exist.
    enum step_result result = steps_confirm_absence(call);
    if (result != STEP_DONE) return result;
    if (found == 1)
        refuse_incomplete(call, &file);
    else
        refuse_absent(call);
    return STEP_OVER;
}

static const struct step steps[] = {
    STEPS_AUTHORIZE,
    STEP(step_download),
};

static const struct route routes[] = {
    {METHOD_GET, "/v1/files/{id}", WHO_ACCOUNT, TAKES_NOTHING, JSON_MAX, .steps = steps, .limited = true,
     .headers = "If-None-Match Range If-Range", .guests = true, .operation = "downloadFile", .tag = "files",
     .summary = "Download a file",
     .about = "Returns a file of a message that the user can read, or the user's own unattached file. A PNG, "
              "JPEG, GIF, WebP, MP4, QuickTime, WebM, MP3 or Ogg file has its own media type. A download "
              "that fails after it has begun ends before its `Content-Length`.",
     .gives = "200 FileContents,206 FileContents,304,404,409,416"},
};

static const struct openapi_parameter parameters[] = {
    {"Range", "header", "{type: string}",
     "One range of bytes, such as `bytes=1000-`. A request for several ranges gets the whole file."},
    {"If-Range", "header", "{type: string}",
     "An ETag. If the file has another ETag, `Range` does not apply."},
    {0},
};

const struct api_section download_api = {routes, sizeof routes / sizeof routes[0], parameters, NULL, NULL};
