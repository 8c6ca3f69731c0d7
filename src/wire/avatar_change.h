// The replicated change that sets or removes an avatar. The site's logo is the avatar of the nil account. The change
// is quiet: it advances the database revision, which becomes the avatar's version, but the change feed omits it.
//
//   AVATAR_PUT  member (the account), value (the whole image; empty removes the avatar), uuid (a random ID for the
//               image's file). It is authorized like a MODIFY of the full name. The logo needs an admin.
//                 ABSENT    The account does not exist.
//                 FORBIDDEN An admin token tries to change an admin's avatar.
//                 FULL      With answer.over_quota: the image exceeds herald.files.size. That setting applies
//                           neither to the logo nor to a change with `machine`.
//                 REPEATED  There is no avatar to remove, or the file's ID is in use.
#pragma once

#define AVATAR_MAX ((size_t)64 * 1024) // bytes

struct change;
struct coder;
// For change.c: encodes or decodes the fields.
void avatar_change_code(struct coder *coder, struct change *change);
