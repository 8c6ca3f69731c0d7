// Generates the option reference in docs/configuration.md, herald.conf(5) and heraldd(8). The program
// tests/unit/daemon/manual.c writes it into those files.
#pragma once

#include "base/buf.h"

// Appends a Markdown table for each section, followed by the longer descriptions.
void manual_tables(struct buf *out);
// Appends an mdoc item for each key of herald.conf.
void manual_keys(struct buf *out);
// Appends an mdoc item for each flag, with the text of --help.
void manual_flags(struct buf *out);
