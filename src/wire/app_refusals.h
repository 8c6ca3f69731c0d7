// The refusals of an application's settings that the CLI recognizes. Released servers send them, so they must not change.
#pragma once

#define APP_UNKNOWN_FIELD "this field is unknown or read-only; leave it out"
