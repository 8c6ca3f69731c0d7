// A library for LD_PRELOAD that makes password hashes cheap for servers under test. A real hash takes 50 ms
// of CPU time and 19 MiB of memory, and the tests compute thousands.
//
// A new hash gets a salt that starts with zeros. For such a salt, libsodium runs argon2id with its lowest
// costs, and the thread then pauses, so that requests still overlap with a hash in progress. Any other hash,
// such as one from a recorded release, is verified at its full cost.
#include <dlfcn.h>
#include <poll.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define PAUSE_MS 20
#define TAG_SIZE 32
#define BASE64   sodium_base64_VARIANT_ORIGINAL_NO_PADDING
#define EXPORTED __attribute__((visibility("default")))

typedef int pwhash(unsigned char *, unsigned long long, const char *, unsigned long long,
                   const unsigned char *, unsigned long long, size_t, int);

static const unsigned char cheap_salt[8];

EXPORTED int crypto_pwhash(unsigned char *const out, unsigned long long outlen, const char *const passwd,
                           unsigned long long passwdlen, const unsigned char *const salt,
                           unsigned long long opslimit, size_t memlimit, int alg) {
    pwhash *real;
    *(void **)&real = dlsym(RTLD_NEXT, "crypto_pwhash");
    if (memcmp(salt, cheap_salt, sizeof cheap_salt) == 0) {
        opslimit = crypto_pwhash_OPSLIMIT_MIN;
        memlimit = crypto_pwhash_MEMLIMIT_MIN;
        (void)poll(NULL, 0, PAUSE_MS);
    }
    return real(out, outlen, passwd, passwdlen, salt, opslimit, memlimit, alg);
}

EXPORTED int crypto_pwhash_str_alg(char out[crypto_pwhash_STRBYTES], const char *const passwd,
                                   unsigned long long passwdlen, unsigned long long opslimit, size_t memlimit,
                                   int alg) {
    unsigned char salt[crypto_pwhash_SALTBYTES], tag[TAG_SIZE];
    char salt_text[sodium_base64_ENCODED_LEN(sizeof salt, BASE64)];
    char tag_text[sodium_base64_ENCODED_LEN(sizeof tag, BASE64)];
    randombytes_buf(salt, sizeof salt);
    memcpy(salt, cheap_salt, sizeof cheap_salt);
    if (crypto_pwhash(tag, sizeof tag, passwd, passwdlen, salt, opslimit, memlimit, alg) != 0) return -1;
    memset(out, 0, crypto_pwhash_STRBYTES);
    (void)snprintf(out, crypto_pwhash_STRBYTES, "$argon2id$v=19$m=%zu,t=%llu,p=1$%s$%s", memlimit / 1024,
                   opslimit, sodium_bin2base64(salt_text, sizeof salt_text, salt, sizeof salt, BASE64),
                   sodium_bin2base64(tag_text, sizeof tag_text, tag, sizeof tag, BASE64));
    return 0;
}
