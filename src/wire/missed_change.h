// The replicated changes behind e-mails about missed messages (store/messages/missed_mail.h).
//
//   MISSED_OFF, MISSED_ON  The user's switch, encoded like a block (preference_change.h). `uuid` and `member` are both
//                          the account. With `credential` 0, the account may be disabled. ABSENT: it does not exist.
//   MISSED_MAIL            Permits one e-mail to the account `uuid`. `value` is a struct missed_claim. FORBIDDEN: the
//                          user may not get an e-mail now. FULL: the site has reached its limit.
//   MISSED_DROP            Counts dropped e-mails. `value` is a message ID of 8 bytes, followed by the UUIDs of accounts.
//                          The messages up to that ID no longer cause an e-mail to these accounts.
#pragma once

#include "wire/change.h"
#include "wire/coder.h"

#define MISSED_SETTING     "herald.mail.missed"
#define MISSED_CLAIM_BYTES 33u
#define MISSED_DROPS_MAX   500u // accounts in one change

struct missed_claim {
    uint64_t cause;    // the ID of an unread message that no earlier e-mail has covered
    uint64_t covered;  // The e-mail covers the messages up to this ID.
    struct uuid token; // the account's unsubscribe token, which its first e-mail chooses
    bool direct;       // The cause is a direct message.
};

void missed_claim_code(struct coder *coder, struct missed_claim *claim);
// For change.c: encodes or decodes the fields of MISSED_MAIL and MISSED_DROP.
void missed_change_code(struct coder *coder, struct change *change);
