// Writes a QR code. See qr_code.h.
#include "http/qr_code.h"

#include "base/secret.h"

#include <qrencode.h>

#define QR_WIDTH_MAX 177 // modules

void qr_code_put(struct json_writer *json, struct str text) {
    QRcode *code = QRcode_encodeData((int)text.len, (const unsigned char *)text.ptr, 0, QR_ECLEVEL_L);
    char row[QR_WIDTH_MAX];
    json->failed |= code == NULL;
    if (code == NULL) return;
    size_t width = (size_t)code->width;
    json_begin_array(json, "qr_code");
    for (size_t y = 0; y < width; y++) {
        for (size_t x = 0; x < width; x++) row[x] = code->data[y * width + x] & 1 ? '1' : '0';
        json_put_str(json, NULL, (struct str){row, width});
    }
    json_end_array(json);
    secret_wipe(code->data, width * width);
    QRcode_free(code);
}
