// herald mirror --both-ways: uploads local edits in settings/ to the server.
//
//   a file was edited ──► PUT, conditional on the version that the file came from ──► uploaded
//                          │ version conflict
//                          ▼
//        the server has the previous value, or an unacknowledged upload from here ──► PUT again
//                          │ the server has another value
//                          ▼
//        aside_replace: NAME is saved as NAME%mine, and NAME gets the server's value
//
// Deleting a file does not delete the setting. The file stays absent until the setting changes on the server.
#pragma once

#include "cli/mirror/mirror_settings.h"

// Uploads each edited file once its writer has closed it, and appends the uploaded names to `changed`.
// Settings edited on both sides are marked to be fetched from the server. Also returns EXIT_DONE if the
// server rejects a file: the error is reported, and the file is not retried until the next edit or restart.
enum exits edits_send(struct setting_files *settings, struct buf *changed);

// Returns true if the mirror has already seen or uploaded the server's value of the setting, which means that
// the local file is not out of date. `sum` is the value's digest, or "" if the setting is absent.
bool edits_know(const struct setting_files *settings, const struct mirror_setting *setting,
                const char sum[MIRROR_SUM_SIZE]);

// --- conflict copies -------------------------------------------------------------------------------------
// Replaces a file with the server's value without losing local edits.
//
//   NAME ◄──atomic exchange──► the server's value
//     └──► differs from both the old and the new value, or is still being written ──► NAME%mine

// Writes `value` to the file `name`, or removes the file if value.ptr is NULL. A locally edited file is saved
// as a conflict copy, which is reported. Sets *changed if the file changed. Returns -1 and sets `err` on
// failure.
int aside_replace(const struct setting_files *settings, const struct mirror_setting *setting,
                  const char *name, struct str value, bool *changed, struct err *err);
