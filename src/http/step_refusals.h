// The refusals of steps.c that ordinary users meet, and that the web UI therefore translates.
#pragma once

#include "base/translatable.h"

#define REFUSAL_STOPPING_WRITE TRANSLATABLE("nothing was changed; use another server, or try again later")
#define REFUSAL_STOPPING       TRANSLATABLE("use another server, or try again later")
#define REFUSAL_NO_RESPONSE    TRANSLATABLE("the other nodes do not respond; try again later")
#define REFUSAL_STARTING                                                                                     \
    TRANSLATABLE(                                                                                            \
        "this node is starting and has not caught up with the cluster; try again, or use another node")
#define REFUSAL_LOGIN_RATE                                                                                   \
    TRANSLATABLE("too many failed logins from your address; wait for the time in Retry-After")
#define REFUSAL_EMAIL_RATE                                                                                   \
    TRANSLATABLE("too many e-mails requested from your address (registers_per_minute); wait for the time "   \
                 "in Retry-After")
#define REFUSAL_ACCOUNT_RATE                                                                                 \
    TRANSLATABLE(                                                                                            \
        "too many new accounts from your address (registers_per_minute); wait for the time in Retry-After")
#define REFUSAL_HASH_QUEUE TRANSLATABLE("too many passwords are waiting to be hashed (hash_queue); try again")
