// The machine at the other end of a TCP connection: there, slow, or gone without a word.
//
// TCP_USER_TIMEOUT cannot tell slow from gone: it also cuts one whose program reads later, and takes the place of
// keep-alive's own count. So keep-alive asks while there is nothing to be said, and liveness_gone looks at what was
// said and not acknowledged.
#pragma once

#include <stdbool.h>

#define LIVENESS_GONE_MS 50000 // of saying something without an acknowledgement
#define LIVENESS_LOOK_MS 15000 // so often it is worth a look

// No delay for small messages; an idle one that does not answer is closed `idle_s` and a minute later.
void liveness_tune(int fd, int idle_s);
// It has acknowledged nothing for `gone_ms`, although it was asked again and again. A machine that acknowledges is
// there, however long its program does not read.
bool liveness_gone(int fd, unsigned gone_ms);
bool liveness_owes(int fd); // there is something that it has not acknowledged
