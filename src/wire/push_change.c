// Encodes the changes of Web Push. See push_change.h.
#include "wire/push_change.h"

#include "wire/change.h"

#include <assert.h>

static_assert(sizeof(struct push_key) == 97, "the struct is its own encoding, so it must have no padding");

bool push_endpoint_is_well_formed(struct str endpoint) {
    for (size_t i = 0; i < endpoint.len; i++)
        if (endpoint.ptr[i] < '!' || endpoint.ptr[i] > '~') return false;
    return endpoint.len > 0 && endpoint.len <= PUSH_ENDPOINT_MAX;
}

static void code_device(struct coder *coder, struct push_device *device) {
    code_uuid(coder, &device->session);
    code_bytes(coder, device->public_key, sizeof device->public_key);
    code_bytes(coder, device->auth, sizeof device->auth);
    CODE_TEXT(coder, device->endpoint, 1);
    coder_require(coder, coder->status != 0 || push_endpoint_is_well_formed(str_of(device->endpoint)));
}

int push_device_encode(const struct push_device *device, struct buf *out) {
    struct coder coder = {.out = out};
    struct push_device copy = *device;
    code_device(&coder, &copy);
    secret_wipe(&copy, sizeof copy);
    return coder.status;
}

bool push_device_decode(struct str value, struct push_device *device) {
    struct coder coder = {.left = value};
    memset(device, 0, sizeof *device);
    code_device(&coder, device);
    return coder.status == 0 && coder.left.len == 0;
}

void push_change_code(struct coder *coder, struct change *change) {
    struct push_device device;
    if (change->kind != CHANGE_PUSH_KEY) code_uuid(coder, &change->uuid);
    if (change->kind != CHANGE_PUSH_KEY && change->kind != CHANGE_PUSH_SUBSCRIBE) return;
    code_value(coder, &change->value, CHANGE_VALUE_MAX);
    if (coder->status != 0) return;
    coder_require(coder, change->kind == CHANGE_PUSH_KEY ? change->value.len == sizeof(struct push_key)
                                                         : push_device_decode(change->value, &device));
    secret_wipe(&device, sizeof device);
}
