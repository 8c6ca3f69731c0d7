// Formats a number of bytes, and the extent of a deletion, for people.
#pragma once

#include <stdint.h>

#define SIZE_TEXT_SIZE 32

// Writes a rounded size such as "4.5 GiB" or "820 MiB", and returns `text`.
const char *size_text(uint64_t bytes, char text[SIZE_TEXT_SIZE]);
// Writes a limit in the largest unit that divides it, such as "20 MB" or "4608 MiB", and returns `text`.
const char *size_text_exact(uint64_t bytes, char text[SIZE_TEXT_SIZE]);

#define LOSS_TEXT_SIZE 64
// Writes words such as "1 message and 12 files", and returns `text`.
const char *loss_text(uint64_t messages, uint64_t files, char text[LOSS_TEXT_SIZE]);
