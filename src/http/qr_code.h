// QR codes in responses.
#pragma once

#include "wire/json_writer.h"

// Writes the field `qr_code`: the modules as rows of digits, so that a page and a terminal can both draw them.
void qr_code_put(struct json_writer *json, struct str text);
