// Messages that the person who starts the program must see, regardless of log_level.
#pragma once

#include "base/log.h"

// Writes `text`, one or more complete lines, to stderr unchanged. With log_format = json, writes a log line
// with `fields` instead. Blocks until stderr accepts the output.
void notice(enum log_level level, const char *text, const struct log_field *fields);

// Logs an error without locking or allocating. The fields must be printable ASCII strings, and notice_in_journal
// must have been called before.
void log_from_signal_handler(const struct log_field *fields);

// Returns whether stderr goes to journald (JOURNAL_STREAM in systemd.exec(5)). Many users may be able to read
// the journal, and each line written to it carries a priority.
bool notice_in_journal(void);
