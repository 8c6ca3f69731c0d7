// Asks a connected user to sign in before the account lapses, with one e-mail and one push for each device. The caller has
// already recorded the reminder (store/directory/lapses.h), so a reminder that is still queued at shutdown is lost.
#pragma once

#include "store/store.h"

struct http_server;

// Call these on the main thread. While the mail queue has no room, reminders should wait.
bool lapse_reminder_has_room(const struct http_server *server);
void lapse_reminder_send(const struct http_server *server, struct store *store, const struct account *account,
                         int64_t lapses_ms);
