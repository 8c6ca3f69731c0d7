// Generates the option reference in docs/reference/configuration.md, herald.conf(5) and heraldd(8). The program
// tests/unit/daemon/manual.c writes it into those files.
#pragma once

#include "base/buf.h"

// Appends a Markdown table for each section of configuration options, followed by the longer descriptions.
void manual_tables(struct buf *out);
// Appends a man page (mdoc) entry for each key of herald.conf.
void manual_keys(struct buf *out);
// Appends a man page (mdoc) entry for each command-line flag, with the text of --help.
void manual_flags(struct buf *out);
