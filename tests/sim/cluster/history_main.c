// history FILE...: is each of these histories (history.h) as it was promised? Exit status 0: yes; 1: no; 2: one cannot be
// read, or judged.
#include "base/atomic_file.h"
#include "history.h"

#include <stdio.h>

int main(int argc, char **argv) {
    int status = argc > 1 ? 0 : 2;
    if (argc < 2) fprintf(stderr, "use: history FILE...\n");
    for (int i = 1; i < argc; i++) {
        struct buf text = {0}, why = {0};
        struct err err = {0};
        int rc = atomic_file_read(argv[i], false, &text, &err);
        if (rc == 0) rc = history_check(buf_str(&text), &why);
        printf("%s: %s%s%.*s", argv[i], rc == 0 ? "all as promised\n" : "", err.text, (int)why.len,
               why.len > 0 ? why.data : "");
        if (rc < 0) status = 2;
        if (rc > 0 && status == 0) status = 1;
        buf_free(&text);
        buf_free(&why);
    }
    return status;
}
