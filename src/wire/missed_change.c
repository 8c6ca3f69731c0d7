// Encodes the changes behind e-mails about missed messages. See missed_change.h.
#include "wire/missed_change.h"

void missed_claim_code(struct coder *coder, struct missed_claim *claim) {
    claim->cause = code_natural(coder, claim->cause, 8);
    claim->covered = code_natural(coder, claim->covered, 8);
    code_uuid(coder, &claim->token);
    claim->direct = code_flag(coder, claim->direct);
}

void missed_change_code(struct coder *coder, struct change *change) {
    if (change->kind == CHANGE_MISSED_DROP) {
        code_value(coder, &change->value, sizeof(uint64_t) + MISSED_DROPS_MAX * sizeof(struct uuid));
        coder_require(coder, change->value.len % sizeof(struct uuid) == sizeof(uint64_t));
        return;
    }
    code_uuid(coder, &change->uuid);
    code_value(coder, &change->value, MISSED_CLAIM_BYTES);
    if (coder->status != 0) return;
    struct coder claim = {.left = change->value};
    missed_claim_code(&claim, &(struct missed_claim){0});
    coder_require(coder, claim.status == 0);
}
