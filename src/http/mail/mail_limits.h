// Rate limits for the e-mails that visitors can cause. Each node counts in its own memory, and any thread may call.
#pragma once

#include "base/address.h"
#include "base/uuid.h"

#define MAIL_LIMITS_ENTRIES    4096u // of each kind; the entry with the most allowance left makes room
#define VERIFICATIONS_PER_HOUR 5u
#define NOTICES_PER_HOUR       10u   // for one recipient
#define FIRST_NOTICES_PER_HOUR 1000u // for all recipients together, from clients that are over their limit
#define SIGNUP_EMAILS_PER_DAY  100u  // This leaves most of a small provider's quota for password resets.
#define CORRECTIONS_PER_DAY    5u    // One account cannot use up SIGNUP_EMAILS_PER_DAY.

struct mail_limits;
struct mail_limits *mail_limits_open(void);         // Returns NULL when out of memory.
void mail_limits_close(struct mail_limits *limits); // Accepts NULL.

// These functions count one request and return 0, or return the milliseconds until a request is allowed again.
// `count` requests are allowed at once, and again every ten minutes. A count of 0 means no limit.
uint64_t mail_limits_reset(struct mail_limits *limits, const struct address *client, unsigned count,
                           uint64_t now_ms);
// Spellings that usually reach the same mailbox share one limit.
uint64_t mail_limits_verification(struct mail_limits *limits, const char *recipient, uint64_t now_ms);
// Counts the e-mail of a sign-up without approval, separately from the client's resets. `account` is NULL unless its
// user corrects the address of a sign-up.
uint64_t mail_limits_signup(struct mail_limits *limits, const struct address *client, unsigned count,
                            const struct uuid *account, uint64_t now_ms);

// These functions count one security notice, and return whether it may be sent. Each exact address has its own
// limit, so that the owner of a similar address cannot use it up.
//
// `client` is NULL for an admin, and otherwise may cause `count` notices in ten minutes. Beyond that, a recipient
// still gets the first notice of an hour, so that an intruder gains nothing by exceeding the limit on purpose.
bool mail_limits_notice(struct mail_limits *limits, const char *recipient, const struct address *client,
                        unsigned count, uint64_t now_ms);
// A change of address needs no limit per client, because each one follows a verification, which has such a limit.
bool mail_limits_address_notice(struct mail_limits *limits, const char *recipient, uint64_t now_ms);
