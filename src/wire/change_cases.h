// Shortens a `switch` on enum change_kind to the kinds that have an event, or to those that have none.
//
// Each macro is a statement that stands first in the switch. It has a case for every kind of the other half of
// CHANGE_KINDS, which does nothing. The compiler therefore still names a kind that the switch should handle but lacks.
#pragma once

#include "wire/change_kinds.h"

#define SKIP_KINDS_WITH_EVENT    CHANGE_KINDS(CASE_IF_EVENT) break
#define SKIP_KINDS_WITHOUT_EVENT CHANGE_KINDS(CASE_UNLESS_EVENT) break

// clang-format off
#define CASE_IF_EVENT(kind, byte, name, family, level, queue, audience, traits) \
    CHOOSE_FOR_##audience(case CHANGE_##kind:, )
#define CASE_UNLESS_EVENT(kind, byte, name, family, level, queue, audience, traits) \
    CHOOSE_FOR_##audience(, case CHANGE_##kind:)
// clang-format on

// There is one macro for each enum change_audience.
#define CHOOSE_FOR_NO_EVENT(with_event, without_event) without_event
#define CHOOSE_FOR_NOBODY(with_event, without_event)   with_event
#define CHOOSE_FOR_ADMINS(with_event, without_event)   with_event
#define CHOOSE_FOR_OWNER(with_event, without_event)    with_event
#define CHOOSE_FOR_MEMBERS(with_event, without_event)  with_event
#define CHOOSE_FOR_EVERYONE(with_event, without_event) with_event
