// Handles SIGHUP: reopens the log file, reads the configuration again and passes it to the running modules.
#pragma once

#include "auth/serving.h"
#include "daemon/backup_schedule.h"
#include "daemon/certificate.h"
#include "daemon/config.h"
#include "http/server.h"
#include "ldap/server.h"
#include "stream/stream.h"

struct reload_parts {
    struct config *config; // gets the reloadable options if the new configuration is valid
    const struct machine *machine;
    const struct serving *on;
    struct certificate *certificate; // NULL if TLS is off
    struct stream *stream;
    struct http_server *http;
    struct backup_schedule *backups;
    struct ldap_server *ldap; // NULL if LDAP is off
};

// Runs on the core thread. An invalid configuration changes nothing, and is listed as the problem `reload`.
// Changed options that need a restart are listed as the problem `restart`.
void reload_run(const struct reload_parts *parts);
