// The last check of every plan of an import. A table names what each effect on an account needs, and an effect that the
// table lacks is refused. A new column therefore cannot give access or hand an account over unnoticed.
#pragma once

#include "lists/line_plan.h"

// Returns `plan`, or the refusal of the whole line. The other arguments are those of line_plan.
struct line_plan line_gate(const struct line_plan *plan, const struct list_record *record,
                           const struct line_account *account, const struct line_options *options);
