// What a service manager (systemd) and heraldd tell each other. Without one, nothing here does anything.
#pragma once

#include <stdint.h>

// Reads what the manager has put into the environment, and takes it out, so that no child of ours answers for us.
// Sockets that were handed over are listened on where an option names their address (net/inherited_sockets.h).
void systemd_meet(void);

void systemd_ready(void);     // also: has read its configuration again
void systemd_reloading(void); // until systemd_ready
void systemd_stopping(void);
void systemd_alive(void);           // to be said every systemd_patience_ms()
uint64_t systemd_patience_ms(void); // 0: it does not ask
