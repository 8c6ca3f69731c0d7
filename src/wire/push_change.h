// The replicated changes behind Web Push. They have no events.
//
// Each kind lists the fields of struct change that it reads, and its outcomes other than DONE.
//
//   PUSH_KEY        value (a struct push_key). TAKEN: the server already has a key, which stays.
//   PUSH_SUBSCRIBE  uuid (a random ID), value (push_device_encode). It replaces the subscriptions that have the same
//                   session or the same endpoint. ABSENT: the browser session has ended. TAKEN: the ID is in use.
//   PUSH_REMOVE     uuid. ABSENT: there is no such subscription.
//   PUSH_REMIND     uuid. Records that the device was asked to sign in at `at_ms`. ABSENT.
#pragma once

#include "wire/coder.h"

#define PUSH_ENDPOINT_MAX 2048 // visible ASCII characters

// The server's VAPID key pair, in the formats of net/web_push.h.
struct push_key {
    uint8_t private_key[32], public_key[65];
};

// What a browser sends in order to subscribe, and the session in which it did so.
struct push_device {
    struct uuid session;
    uint8_t public_key[65], auth[16];
    char endpoint[PUSH_ENDPOINT_MAX + 1];
};

bool push_endpoint_is_well_formed(struct str endpoint);
// Appends the value of a PUSH_SUBSCRIBE. Returns -1 if out of memory.
int push_device_encode(const struct push_device *device, struct buf *out);
bool push_device_decode(struct str value, struct push_device *device);

// For change.c: encodes or decodes the fields of the four kinds.
struct change;
void push_change_code(struct coder *coder, struct change *change);
