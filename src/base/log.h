// Log lines to stderr: levelled, `key=value` or one JSON object a line. Never give it a secret.
//
// The logger is the process's one piece of shared state besides argv: its level and format are set
// by log_configure() and read by every thread. A write(2) has whole lines, so they never interleave. Nobody waits for
// who reads them: a line that stderr does not take at once is dropped and counted, and the next one that it takes says
// how many were.
//
//     log_info(L_MSG("link up"), L_STR("peer", address), L_UINT("load", load));
#pragma once

#include "base/text.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum log_level { LOG_ERROR, LOG_WARN, LOG_INFO, LOG_DEBUG };
enum log_format { LOG_TEXT, LOG_JSON };

struct log_field {
    const char *key; // NULL ends the list
    enum { LOG_FIELD_STR, LOG_FIELD_INT, LOG_FIELD_UINT } kind;
    struct str str; // shown quoted and escaped where needed; anything unprintable is escaped
    int64_t integer;
    uint64_t natural;
};

#define L_STRN(name, slice) ((struct log_field){.key = (name), .kind = LOG_FIELD_STR, .str = (slice)})
#define L_STR(name, text)   L_STRN(name, str_of(text))
#define L_MSG(text)         L_STR("msg", text)
#define L_INT(name, value)  ((struct log_field){.key = (name), .kind = LOG_FIELD_INT, .integer = (value)})
#define L_UINT(name, value) ((struct log_field){.key = (name), .kind = LOG_FIELD_UINT, .natural = (value)})

#define log_error(...) log_write(LOG_ERROR, (const struct log_field[]){__VA_ARGS__, {0}})
#define log_warn(...)  log_write(LOG_WARN, (const struct log_field[]){__VA_ARGS__, {0}})
#define log_info(...)  log_write(LOG_INFO, (const struct log_field[]){__VA_ARGS__, {0}})
#define log_debug(...) log_write(LOG_DEBUG, (const struct log_field[]){__VA_ARGS__, {0}})

void log_configure(enum log_level most, enum log_format format); // any thread, any time
void log_write(enum log_level level, const struct log_field *fields);

// Like log_write, but the line may wait in a buffer, so that a burst of lines needs few system calls. The caller
// must call log_flush soon. A log_write also writes the buffered lines, before its own. Any thread may call these.
void log_buffer(enum log_level level, const struct log_field *fields);
void log_flush(void);
bool log_is_flushed(void);

uint64_t log_lost(void); // lines dropped since the start; any thread
void log_catch_up(void); // tells of dropped lines now, if that was not done and stderr takes it; any thread

// Writes one line (without the newline) into `line`, cut to `capacity`; returns its length. Pure: for tests.
size_t log_render(enum log_format format, enum log_level level, int64_t wall_ms,
                  const struct log_field *fields, char *line, size_t capacity);

// --- standard error, for who must not wait for its reader --------------------------------------------------

struct err;

// Where standard error is a file: lines go to its end from now on, also when somebody has emptied it, and its name is known.
void sink_begin(void);
// Such a file was moved away or deleted since: it is begun anew under its name. False: there was no need, or `err` has a text:
// lines go on into the old one.
bool sink_renew(struct err *err);

// All of `bytes` (at most PIPE_BUF) in one piece, or nothing. False: nobody takes it now: a pipe, a socket or a
// terminal is full, or whatever it was is gone. Files may still make us wait for their disk. One thread at a time.
bool sink_write(const char *bytes, size_t len);
