// The media type, the name and the range of a download.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/media_type.h"
#include "http/files/download_headers.h"

static void an_image_is_recognized_only_by_its_whole_signature(void **state) {
    (void)state;
    static const char *const images[][2] = {{"\x89PNG\r\n\x1a\n", "image/png"},
                                            {"\xff\xd8\xff", "image/jpeg"},
                                            {"GIF87a", "image/gif"},
                                            {"GIF89a", "image/gif"},
                                            {"RIFF1234WEBP", "image/webp"}};
    for (size_t i = 0; i < sizeof images / sizeof *images; i++) {
        struct str whole = str_of(images[i][0]);
        assert_true(whole.len <= MEDIA_SIGNATURE_SIZE);
        assert_string_equal(image_type_of(whole), images[i][1]);
        for (size_t len = 0; len < whole.len; len++) assert_null(image_type_of((struct str){whole.ptr, len}));
    }
    assert_null(image_type_of(STR("RIFF1234WAVE")));
    assert_null(image_type_of(STR("<svg xmlns='")));
}

#define EBML "\x1a\x45\xdf\xa3\x9f\x42\x86\x81\x01\x42\x82"
#define OGG  "OggS\0\2......................"

static void video_and_audio_are_told_from_similar_formats(void **state) {
    (void)state;
    const struct {
        struct str start;
        const char *type;
    } files[] = {
        {STR("\0\0\0 ftypisom"), "video/mp4"},
        {STR("\0\0\0 ftypmp42"), "video/mp4"},
        {STR("\0\0\0 ftypM4A "), "audio/mp4"},
        {STR(EBML "\x84webm"), "video/webm"},
        {STR("ID3\4"), "audio/mpeg"},
        {STR("\xff\xfb\x90\0"), "audio/mpeg"},
        {STR(OGG "OpusHead"), "audio/ogg"},
        {STR(OGG "\x80theora"), "video/ogg"},
        {STR("GIF89a"), "image/gif"},
        {STR("\0\0\0 ftypheic\0\0\0\0isom"), ""},
        {STR("\0\0\0 ftypavif"), ""},
        {STR("\0\0\0 ftypmif1"), ""},
        {STR("\0\0\0 ftypqt  "), "video/quicktime"},
        {STR("<!--ftypisom"), ""},
        {STR(EBML "\x88matroska"), ""},
        {STR("ID3,name"), ""},
        {STR("OggS is a signature"), ""},
        {STR("\xff\xfe<\0"), ""},      // UTF-16 text
        {STR("\xff\xf1\x50\x80"), ""}, // AAC
        {STR("\xff\xfb\xf0\0"), ""},   // a reserved bit rate
    };
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        const char *type = media_type_of(files[i].start);
        assert_string_equal(type != NULL ? type : "", files[i].type);
        for (size_t len = 0; len < 4; len++)
            assert_null(media_type_of((struct str){files[i].start.ptr, len}));
    }
}

static void a_name_can_neither_choose_a_folder_nor_hide_its_extension(void **state) {
    (void)state;
    static const char *const names[][3] = {
        {"my plan.pdf", "my plan.pdf", "my%20plan.pdf"},
        {"../a\\b", "_._a_b", "_._a_b"},
        {" .profile", "_.profile", "_.profile"},
        {"\"a\";%41'*", "_a___41'*", "%22a%22%3B%2541%27%2A"},
        {"\xc3\xa4\xe6\x97\xa5", "__", "%C3%A4%E6%97%A5"},
        // NOLINTNEXTLINE(misc-misleading-bidirectional)
        {"x\xe2\x80\xaegpj.exe", "x_gpj.exe", "x_gpj.exe"}, // U+202E reverses the text that follows it.
        {"x\r\nY: 1\x7f\xff", "x  Y: 1__", "x%20%20Y%3A%201__"},
    };
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        struct buf out = {0}, expected = {0};
        assert_int_equal(disposition_write(&out, false, str_of(names[i][0])), 0);
        assert_int_equal(
            buf_printf(&expected, "Content-Disposition: attachment; filename=\"%s\"; filename*=UTF-8''%s\r\n",
                       names[i][1], names[i][2]),
            0);
        if (!str_equal(buf_str(&out), buf_str(&expected))) fail_msg("%.*s", (int)out.len, out.data);
        buf_free(&out);
        buf_free(&expected);
    }
}

static void ranges_follow_rfc_9110(void **state) {
    (void)state;
    static const struct {
        const char *value;
        enum range_result result;
        uint64_t start, end;
    } cases[] = {
        {"bytes=0-0", RANGE_PART, 0, 1},
        {"Bytes=2-5", RANGE_PART, 2, 6},
        {"bytes=9-", RANGE_PART, 9, 10},
        {"bytes=2-10", RANGE_PART, 2, 10},
        {"bytes=2-99999999999999999999999", RANGE_PART, 2, 10},
        {"bytes=-3", RANGE_PART, 7, 10},
        {"bytes=-11", RANGE_PART, 0, 10},
        {"", RANGE_WHOLE, 0, 10},
        {"lines=1-2", RANGE_WHOLE, 0, 10},
        {"bytes=0-1,4-5", RANGE_WHOLE, 0, 10},
        {"bytes=10-", RANGE_INVALID, 0, 10},
        {"bytes=18446744073709551617-", RANGE_INVALID, 0, 10},
        {"bytes=5-4", RANGE_INVALID, 0, 10},
        {"bytes=-0", RANGE_INVALID, 0, 10},
        {"bytes=-", RANGE_INVALID, 0, 10},
        {"bytes=", RANGE_INVALID, 0, 10},
        {"bytes=+1-2", RANGE_INVALID, 0, 10},
        {"bytes=1-2-3", RANGE_INVALID, 0, 10},
    };
    struct byte_range range;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        if (range_parse(str_of(cases[i].value), 10, &range) != cases[i].result ||
            range.start != cases[i].start || range.end != cases[i].end)
            fail_msg("%s", cases[i].value);
    assert_int_equal(range_parse(STR("bytes=0-"), 0, &range), RANGE_INVALID);
    assert_int_equal(range_parse(STR("bytes=-1"), 0, &range), RANGE_WHOLE);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_image_is_recognized_only_by_its_whole_signature),
        cmocka_unit_test(video_and_audio_are_told_from_similar_formats),
        cmocka_unit_test(a_name_can_neither_choose_a_folder_nor_hide_its_extension),
        cmocka_unit_test(ranges_follow_rfc_9110),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
