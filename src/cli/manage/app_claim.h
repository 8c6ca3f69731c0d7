// The parts of `herald app claim` that differ from the other actions of app.c.
#pragma once

#include "cli/args.h"
#include "wire/json_writer.h"
#include "wire/value.h"

// Returns the claim that `claim add` or `claim remove` names.
const char *claim_name(const struct args *args);
// Prints the cause and returns false if the arguments of `claim add` or `claim remove` are wrong.
bool claim_check_usage(const struct args *args);
// Writes the fields of the rule that these arguments describe.
void claim_put_rule(struct json_writer *json, const struct args *args);
// Appends a rule from a response as text, such as `roles  ["admin"]  for ops`. Returns nonzero if out of memory.
int claim_describe(struct buf *out, struct parser *parser, const struct value *rule);
// Prints an array of rules as a list.
enum exits claim_list(const struct args *args, struct parser *parser, const struct value *rules);
