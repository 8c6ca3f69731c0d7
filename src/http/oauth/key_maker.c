// Generates keys. See key_maker.h.
#include "http/oauth/key_maker.h"

#include "base/clock.h"
#include "net/rsa.h"
#include "oauth/rotation.h"

int key_maker_fill(struct change *change, struct buf *private_key, enum key_order order) {
    if (order != KEYS_FIRST_ENCRYPTION && rsa_generate(private_key) != 0) return -1;
    change->kind = CHANGE_KEYS_ADD;
    change->at_ms = clock_wall_ms();
    uuid_random(&change->uuid);
    change->value = buf_str(private_key);
    secret_random(&change->secret_key, sizeof change->secret_key);
    struct oauth_key_times times = oauth_rotation_plan(change->at_ms, order != KEYS_ROTATION);
    change->signin.encryption = true;
    change->signin.unless_present = order == KEYS_FIRST || order == KEYS_FIRST_ENCRYPTION;
    change->signin.signs_from_ms = times.signs_from_ms;
    change->signin.withdraw_ms = change->signin.unless_present ? 0 : times.withdrawn_ms;
    return 0;
}
