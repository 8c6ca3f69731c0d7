// Avatars and the logo. See picture.h.
#include "cli/manage/picture.h"

#include "cli/connect/exchange.h"
#include "cli/local/place.h"
#include "wire/file_change.h"

#include <stdio.h>

// The server checks the image's type, so only its size is checked here. A failure leaves nothing to free.
static bool read_image(const char *path, struct buf *image) {
    struct err err;
    if (path[0] == '\0' || place_read(path, FILE_CHUNK_MAX, 0, image, &err) == 0) return true;
    say("%s; use a PNG, JPEG, GIF or WebP image of at most %zu KiB", err.text, FILE_CHUNK_MAX / 1024);
    buf_free(image);
    return false;
}

// Repeating either request is harmless, so it needs no key.
static enum exits set_picture(struct api *api, const char *route, const char *path) {
    struct buf image = {0};
    struct ask ask;
    if (!read_image(path, &image)) return EXIT_USAGE;
    api_fill(api, &ask, path[0] != '\0' ? "PUT" : "DELETE", route, STR(""));
    ask.body = buf_str(&image);
    ask.type = path[0] != '\0' ? "Content-Type: application/octet-stream" : NULL;
    ask.changes = true;
    enum exits outcome = exchange_send(api, &ask, NULL);
    buf_free(&image);
    return outcome;
}

enum exits picture_set_avatar(struct api *api, const char *login, const char *path) {
    char uuid[UUID_TEXT_SIZE], route[sizeof "/v1/identities//avatar" + UUID_TEXT_SIZE];
    enum exits outcome = api_find_uuid(api, login, uuid);
    if (outcome != EXIT_DONE) return outcome;
    (void)snprintf(route, sizeof route, "/v1/identities/%s/avatar", uuid);
    return set_picture(api, route, path);
}

enum exits picture_set_logo(struct api *api, const char *path) {
    return set_picture(api, "/v1/logo", path);
}
