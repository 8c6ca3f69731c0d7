// Sizes for people. See size_text.h.
#include "base/size_text.h"

#include <inttypes.h>
#include <stdio.h>

const char *size_text(uint64_t bytes, char text[SIZE_TEXT_SIZE]) {
    static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB"};
    double number = (double)bytes;
    size_t unit = 0;
    while (number >= 1024 && unit < 4) number /= 1024, unit++;
    (void)snprintf(text, SIZE_TEXT_SIZE, "%.*f %s", number < 10 && unit > 0, number, units[unit]);
    return text;
}

const char *size_text_exact(uint64_t bytes, char text[SIZE_TEXT_SIZE]) {
    static const struct {
        const char *name;
        uint64_t factor;
    } units[] = {{"TiB", UINT64_C(1) << 40},
                 {"TB", UINT64_C(1000000000000)},
                 {"GiB", 1 << 30},
                 {"GB", 1000000000},
                 {"MiB", 1 << 20},
                 {"MB", 1000000},
                 {"KiB", 1 << 10},
                 {"KB", 1000},
                 {"B", 1}};
    size_t i = 0;
    while (units[i].factor > 1 && (bytes == 0 || bytes % units[i].factor != 0)) i++;
    (void)snprintf(text, SIZE_TEXT_SIZE, "%" PRIu64 " %s", bytes / units[i].factor, units[i].name);
    return text;
}

const char *loss_text(uint64_t messages, uint64_t files, char text[LOSS_TEXT_SIZE]) {
    (void)snprintf(text, LOSS_TEXT_SIZE, "%" PRIu64 " message%s and %" PRIu64 " file%s", messages,
                   messages == 1 ? "" : "s", files, files == 1 ? "" : "s");
    return text;
}
