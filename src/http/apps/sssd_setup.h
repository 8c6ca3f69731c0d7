// The script that connects a Linux host to an application with APP_UNIX. Its text is sssd_setup.sh.
//
// The script has options for everything that the server cannot know: the secret, the group with sudo, a private CA,
// and the host names in the certificates of other nodes. tests/system/signin/test_linux_logins.py runs it.
#pragma once

#include "http/apps/app_admin.h"

// Appends the script, which is ASCII and ends with a newline. Returns false and fills `refusal` if the application
// or the server is not set up for Linux hosts; `out` is then unchanged.
bool sssd_setup_write(struct buf *out, const struct app_server *server, const struct app *app,
                      struct app_refusal *refusal);
