// Keeps keyed room messages until they are acknowledged. See receipts.h.
#include "client/receipts.h"

#include "base/secret.h"

#include <stdlib.h>
#include <string.h>
#include <utlist.h>

void receipts_fini(struct receipts *receipts) {
    (void)receipts_drop(receipts, UINT64_MAX);
}

struct receipt *receipts_add(struct receipts *receipts, uint64_t number, const char *key, struct str line) {
    size_t key_size = strlen(key) + 1;
    struct receipt *receipt = malloc(sizeof *receipt + line.len + key_size);
    if (receipt == NULL) return NULL;
    *receipt = (struct receipt){.number = number};
    receipt->line = (struct str){memcpy(receipt->text, line.ptr, line.len), line.len};
    receipt->key = memcpy(receipt->text + line.len, key, key_size);
    DL_APPEND(receipts->first, receipt);
    receipts->bytes += line.len;
    return receipt;
}

void receipts_remove(struct receipts *receipts, struct receipt *receipt) {
    DL_DELETE(receipts->first, receipt);
    receipts->bytes -= receipt->line.len;
    secret_wipe(receipt->text, receipt->line.len);
    free(receipt);
}

struct receipt *receipts_find_key(const struct receipts *receipts, struct str key) {
    struct receipt *receipt = receipts->first;
    while (receipt != NULL && !str_equal_text(key, receipt->key)) receipt = receipt->next;
    return receipt;
}

struct receipt *receipts_find_number(const struct receipts *receipts, uint64_t number) {
    struct receipt *receipt = receipts->first;
    while (receipt != NULL && receipt->number < number) receipt = receipt->next;
    return receipt != NULL && receipt->number == number ? receipt : NULL;
}

uint64_t receipts_count(const struct receipts *receipts, uint64_t after, uint64_t last) {
    uint64_t count = 0;
    for (const struct receipt *each = receipts->first; each != NULL && each->number <= last;
         each = each->next)
        if (each->number > after) count++;
    return count;
}

uint64_t receipts_drop(struct receipts *receipts, uint64_t last) {
    uint64_t count = 0;
    struct receipt *each, *next;
    DL_FOREACH_SAFE(receipts->first, each, next) {
        if (each->number > last) break;
        receipts_remove(receipts, each);
        count++;
    }
    return count;
}

int receipts_resend(struct receipts *receipts, uint64_t last, struct buf *out) {
    receipts->resent = 0;
    for (struct receipt *each = receipts->first; each != NULL && each->number <= last; each = each->next) {
        if (buf_append_str(out, each->line) != 0) return -1;
        each->resent = true;
        receipts->resent++;
    }
    return 0;
}
