// Hashes of passwords that others have made. Checked: what is taken fits, is known for what it is, and is taken again.
#include "base/imported_hash.h"
#include "world.h"

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerInitialize(int *argc, char ***argv) {
    (void)argc, (void)argv;
    check(secret_init(NULL) == 0);
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    char hash[SECRET_HASH_SIZE], again[SECRET_HASH_SIZE];
    struct err err = {0};
    char *copy = copy_of((struct str){(const char *)data, size});
    struct str text = {copy, size};
    (void)imported_hash_looks_hashed(text);
    if (imported_hash_read(text, hash, &err) == 0) {
        check(memchr(hash, 0, sizeof hash) != NULL && imported_hash_is(hash));
        check(imported_hash_read(str_of(hash + 1), again, NULL) == 0 && strcmp(hash, again) == 0);
    } else {
        check(err.text[0] != '\0');
    }
    free(copy);
    return 0;
}
