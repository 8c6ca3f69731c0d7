// Recognizes images, video and audio by their first bytes. See media_type.h.
#include "base/media_type.h"

static bool has_at(struct str bytes, size_t offset, const char *text) {
    return bytes.len > offset && str_starts_with((struct str){bytes.ptr + offset, bytes.len - offset}, text);
}

const char *image_type_of(struct str start) {
    if (has_at(start, 0, "\x89PNG\r\n\x1a\n")) return "image/png";
    if (has_at(start, 0, "\xff\xd8\xff")) return "image/jpeg";
    if (has_at(start, 0, "GIF87a") || has_at(start, 0, "GIF89a")) return "image/gif";
    if (has_at(start, 0, "RIFF") && has_at(start, 8, "WEBP")) return "image/webp";
    return NULL;
}

// HEIC, AVIF and QuickTime files start with the same box as MP4 files, so the major brand decides.
static const char *mp4_type_of(struct str start) {
    static const char *const brands[] = {"iso", "mp4", "avc1", "dash", "mmp4", "M4V", "MSNV", "XAVC"};
    if (has_at(start, 8, "M4A ") || has_at(start, 8, "M4B ")) return "audio/mp4";
    if (has_at(start, 8, "qt  ")) return "video/quicktime";
    for (size_t i = 0; i < sizeof brands / sizeof *brands; i++)
        if (has_at(start, 8, brands[i])) return "video/mp4";
    return NULL;
}

// Only the header's element DocType, which consists of an ID, a size and a text, tells WebM from Matroska.
static bool is_webm(struct str start) {
    if (!has_at(start, 0, "\x1a\x45\xdf\xa3")) return false;
    for (size_t i = 4; i + 7 <= MEDIA_SIGNATURE_SIZE; i++)
        if (has_at(start, i, "\x42\x82") && has_at(start, i + 3, "webm")) return true;
    return false;
}

// An MP3 file starts with an ID3v2 tag, or with the header of a frame of layer III.
static bool is_mp3(struct str start) {
    const unsigned char *bytes = (const unsigned char *)start.ptr;
    if (start.len < 4) return false;
    if (has_at(start, 0, "ID3")) return bytes[3] >= 2 && bytes[3] <= 4;
    int version = bytes[1] >> 3 & 3, bit_rate = bytes[2] >> 4, sample_rate = bytes[2] >> 2 & 3;
    bool has_reserved_value = version == 1 || bit_rate == 15 || sample_rate == 3;
    return bytes[0] == 0xff && (bytes[1] & 0xe6) == 0xe2 && !has_reserved_value;
}

// The first packet names a codec, or the index that precedes the streams of a video.
static const char *ogg_type_of(struct str start) {
    enum { VERSION = 4, PACKET = 28 };
    if (start.len <= VERSION || start.ptr[VERSION] != 0) return NULL;
    return has_at(start, PACKET, "\x80theora") || has_at(start, PACKET, "fishead") ? "video/ogg"
                                                                                   : "audio/ogg";
}

const char *media_type_of(struct str start) {
    const char *image = image_type_of(start);
    if (image != NULL) return image;
    if (has_at(start, 4, "ftyp") && start.ptr[0] == 0) return mp4_type_of(start);
    if (has_at(start, 0, "OggS")) return ogg_type_of(start);
    if (is_webm(start)) return "video/webm";
    return is_mp3(start) ? "audio/mpeg" : NULL;
}
