// Puts the server's responses to `herald apply` into the terms of the site file.
#pragma once

#include "cli/site_file/site_file.h"

// Appends one line for a step of the plan, with its newline. Returns nonzero if out of memory.
//
//   user ida: changed name (was "Ida R."), admin (was no)
//   {"kind":"user","name":"ida","action":"changed","was":{"name":"Ida R.","admin":false}}
int site_report_step(struct buf *out, const struct site_object *object, struct parser *parser,
                     const struct value *step, bool as_json);

// Prints the refusal of an entry as a mistake, with the line of the value that has caused it.
void site_report_refusal(struct site_file *file, const struct site_object *object,
                         const struct value *response);
