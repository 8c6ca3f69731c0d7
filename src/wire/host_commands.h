// The commands that the CLI and the server tell an admin to run on a Linux host, as root. The web UI
// (admin/app_hosts.js) and docs/admin/linux-logins.md repeat them. Both commands empty the cache of SSSD.
#pragma once

#define HOST_COMMAND_NEW_SECRET "bash herald-login.sh --secret FILE"

// This is not an option of the setup script, because a host may have an older script, and a deleted application
// cannot print a newer one.
#define HOST_COMMAND_DISCONNECT                                                                              \
    "systemctl disable --now sssd && rm -f /etc/sssd/sssd.conf /etc/sudoers.d/herald /etc/herald-login/* "   \
    "/var/lib/sss/db/* /var/lib/sss/mc/*"
