// The texts of Herald's e-mails, in the language of the setting herald.language.
#pragma once

#include "http/worker.h"
#include "languages/languages.h"
#include "notify/mailer.h"

// The texts state these lifetimes, and that of SIGNED_IN_LINK_MS for invitations and sign-ups.
#define RESET_LINK_MS        (3600u * 1000)
#define VERIFICATION_LINK_MS (24u * 3600 * 1000)
// How long the mailer tries to send an invitation. A daily quota can hold a group back for more than a day.
#define INVITATION_RETRY_MS (3u * 24 * 3600 * 1000)
// The number of admins who get an e-mail about problems or sign-up requests.
#define MAILED_ADMINS_MAX 100u

// Returns a new e-mail to the account's address, with a link that contains `token`. A test e-mail uses only the
// address. Returns NULL if the address is unsafe (mime_address_is_safe) or memory runs out.
struct outgoing_email *email_compose(struct http_worker *worker, enum email_kind kind,
                                     const struct account *account, const char *token);
// The same for the verification e-mail that follows a sign-up, or its approval.
struct outgoing_email *email_compose_welcome(struct http_worker *worker, bool approved,
                                             const struct account *account, const char *token);

// Writes the headers and the body into email->message. Returns -1 if email->to is unsafe or memory runs out.
int email_write(struct mailer *mailer, struct outgoing_email *email, const char *site,
                const struct language *language, struct str subject, struct str body);
