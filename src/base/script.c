// Classifies characters. See script.h.
#include "base/script.h"

#include <stddef.h>
#include <utf8proc.h>

enum character_class character_class(uint32_t character) {
    if ((character >= '\t' && character <= '\r') || character == 0xfeff) return CHARACTER_SPACE;
    utf8proc_category_t category = utf8proc_category((utf8proc_int32_t)character);
    if (category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_LO) return CHARACTER_LETTER;
    if (category >= UTF8PROC_CATEGORY_MN && category <= UTF8PROC_CATEGORY_ME) return CHARACTER_MARK;
    if (category >= UTF8PROC_CATEGORY_ND && category <= UTF8PROC_CATEGORY_NO) return CHARACTER_NUMBER;
    if (category == UTF8PROC_CATEGORY_PD) return CHARACTER_DASH;
    if (category >= UTF8PROC_CATEGORY_PC && category <= UTF8PROC_CATEGORY_PO) return CHARACTER_PUNCTUATION;
    if (category >= UTF8PROC_CATEGORY_ZS && category <= UTF8PROC_CATEGORY_ZP) return CHARACTER_SPACE;
    return CHARACTER_OTHER;
}

// The ranges are sorted.
static const struct {
    uint32_t first, last;
    enum script script;
} ranges[] = {
    {'A', 'Z', SCRIPT_LATIN},          {'a', 'z', SCRIPT_LATIN},          {0xaa, 0xaa, SCRIPT_LATIN},
    {0xba, 0xba, SCRIPT_LATIN},        {0xc0, 0xd6, SCRIPT_LATIN},        {0xd8, 0xf6, SCRIPT_LATIN},
    {0xf8, 0x2b8, SCRIPT_LATIN},       {0xe01, 0xe3a, SCRIPT_THAI},       {0xe40, 0xe5b, SCRIPT_THAI},
    {0xe81, 0xedf, SCRIPT_LAO},        {0x1000, 0x109f, SCRIPT_MYANMAR},  {0x1100, 0x11ff, SCRIPT_HANGUL},
    {0x1780, 0x17f9, SCRIPT_KHMER},    {0x1e00, 0x1eff, SCRIPT_LATIN},    {0x2c60, 0x2c7f, SCRIPT_LATIN},
    {0x2e80, 0x2fd5, SCRIPT_HAN},      {0x3005, 0x3005, SCRIPT_HAN},      {0x3007, 0x3007, SCRIPT_HAN},
    {0x3041, 0x3096, SCRIPT_HIRAGANA}, {0x309d, 0x309f, SCRIPT_HIRAGANA}, {0x30a1, 0x30fa, SCRIPT_KATAKANA},
    {0x30fd, 0x30ff, SCRIPT_KATAKANA}, {0x3131, 0x318e, SCRIPT_HANGUL},   {0x31f0, 0x31ff, SCRIPT_KATAKANA},
    {0x3400, 0x4dbf, SCRIPT_HAN},      {0x4e00, 0x9fff, SCRIPT_HAN},      {0xa722, 0xa7ff, SCRIPT_LATIN},
    {0xac00, 0xd7fb, SCRIPT_HANGUL},   {0xf900, 0xfad9, SCRIPT_HAN},      {0xfb00, 0xfb06, SCRIPT_LATIN},
    {0xff21, 0xff3a, SCRIPT_LATIN},    {0xff41, 0xff5a, SCRIPT_LATIN},    {0xff66, 0xff6f, SCRIPT_KATAKANA},
    {0xff71, 0xff9d, SCRIPT_KATAKANA}, {0x20000, 0x323af, SCRIPT_HAN},
};

enum script character_script(uint32_t character) {
    for (size_t i = 0; i < sizeof ranges / sizeof *ranges && character >= ranges[i].first; i++)
        if (character <= ranges[i].last) return ranges[i].script;
    return SCRIPT_OTHER;
}
