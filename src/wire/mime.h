// Formats a plain-text e-mail (RFC 5322 and MIME). No text that is passed in can add a header or a recipient.
#pragma once

#include "base/buf.h"
#include "base/uuid.h"

#include <stdbool.h>
#include <stdint.h>

struct mime_message {
    const char *from, *to; // Both must satisfy mime_address_is_safe.
    // The sender's display name and the subject. Line breaks and control characters become spaces.
    struct str from_name, subject;
    struct str body;      // UTF-8, with "\n" at the end of each line
    const char *language; // a built-in tag for Content-Language, or NULL
    int64_t date_ms;      // Unix time
    struct uuid id;       // for Message-ID
};

// Returns whether an address can stand in a header and in an SMTP command as it is. This is stricter than
// email_parse, and accounts from earlier releases may have addresses that fail both.
bool mime_address_is_safe(const char *address);

// Appends `text` as part of one line: white space, control characters and invalid bytes become spaces.
// Returns -1 when out of memory.
int mime_append_line(struct buf *out, struct str text);

// Appends the message, with CRLF line endings. Returns -1 if an address is unsafe or memory runs out.
int mime_write(const struct mime_message *message, struct buf *out);
