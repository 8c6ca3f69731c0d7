// OpenSSH public keys, as users paste them and as the database stores them.
//
// The stored form is `TYPE BASE64`. Hosts read it as a line of authorized_keys, so it never has options, a comment
// or a line break. Each key has exactly one stored form. The parser checks the encoding and the sizes, and leaves
// the arithmetic, such as whether a point lies on its curve, to sshd.
#pragma once

#include "base/buf.h"

#define SSH_KEY_MAX          1500 // bytes of the stored form, which hold an RSA key of 8,192 bits
#define SSH_FINGERPRINT_SIZE 51   // "SHA256:", 43 characters and a NUL

// Appends the stored form of the only key in `text`, the contents of a .pub file. Returns -1 with ERR_INVALID or
// ERR_MEMORY, and then leaves `stored` unchanged. An error never quotes the text, which may be a private key.
int ssh_key_parse(struct str text, struct buf *stored, struct err *err);

// Writes the fingerprint that `ssh-keygen -l` prints. Returns -1 if memory runs out or `stored` is damaged.
int ssh_key_fingerprint(struct str stored, char fingerprint[SSH_FINGERPRINT_SIZE]);
