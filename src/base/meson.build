base_lib = static_library('herald-base',
  files(
    'address.c',
    'base64.c',
    'buf.c',
    'carried.c',
    'clock.c',
    'dice.c',
    'err.c',
    'foreign.c',
    'glyph.c',
    'log.c',
    'nearest.c',
    'news.c',
    'password.c',
    'pbkdf2.c',
    'pulse.c',
    'secret.c',
    'text.c',
    'timing.c',
    'uuid.c',
    'whole.c',
  ),
  include_directories: src,
  dependencies: [dependency('libsodium'), dependency('libutf8proc')])
base = declare_dependency(link_with: base_lib, include_directories: src, dependencies: [dependency('libsodium'), dependency('libutf8proc')])

# A separate library, so that libherald does not depend on libxcrypt.
base_foreign_lib = static_library('herald-base-foreign',
  files('foreign_verify.c'),
  include_directories: src,
  dependencies: [base, dependency('libxcrypt'), dependency('libcrypto')])
base_foreign = declare_dependency(link_with: base_foreign_lib, include_directories: src,
  dependencies: [base, dependency('libxcrypt'), dependency('libcrypto')])
