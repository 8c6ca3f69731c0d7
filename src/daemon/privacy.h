// Defines a private server, which every server is unless it has the option `open`. This is the only module that knows
// which values a private server gives to the other options.
#pragma once

#include "daemon/config.h"

// Refuses `private` beside `open`, and warns of options that have no effect. The lines of a file get those warnings
// only with --check, because older releases printed every default into the file.
void privacy_check(const struct config *config, struct complaints *complaints);
// Raises each option in `settings` to its value on a private server, unless the server is open. A stricter value stays.
void privacy_decide(const struct config *config, struct settings *settings);
