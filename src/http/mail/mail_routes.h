// The routes that send e-mail: password resets, invitations, address verification, and the test e-mail.
#pragma once

#include "base/translatable.h"
#include "http/api_section.h"
#include "http/call.h"

extern const struct api_section mail_api;

// Queues the e-mail and responds, after the write that created a mailed link. Returns false without responding
// if the write was rejected.
bool mailed_link_changed(struct call *call, const struct answer *answer);

// Makes a SESSION_ADD a link that is mailed to the account's address.
void mail_address_link(struct change *change, const struct account *account);
// Verifies an address with its link and the receipt of a sign-up (http/signup/signup_mail.h).
extern const struct step receipt_confirmation_steps[];

// --- private to this folder -------------------------------------------------------------------------------
#define MAIL_ADDRESS_UNSAFE                                                                                  \
    TRANSLATABLE("e-mail cannot be sent to this address; use one like name@example.org")

// Checks that mail is configured and that the queue has room. Returns false after it has sent an error response.
bool mail_permit_sending(struct call *call);

extern const struct step reset_steps[], mailed_link_steps[], confirmation_steps[];
void resets_create(struct call *call);
bool invitations_create(struct call *call);
bool verifications_create(struct call *call);
bool verifications_confirm(struct call *call);
