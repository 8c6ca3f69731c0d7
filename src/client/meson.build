# libherald: the client of the activity stream (include/herald.h). Links to base, wire and TLS only.
cares = dependency('libcares')
client_lib = static_library('herald-client',
  files(
    'cloak.c',
    'conn.c',
    'events.c',
    'finder.c',
    'herald.c',
    'outbox.c',
    'plan.c',
    'plan_answer.c',
    'plan_connect.c',
    'plan_words.c',
    'receipts.c',
    'resume_point.c',
    'session.c',
    'session_rooms.c',
    'where.c',
  ),
  include_directories: src,
  c_args: quick_compile,
  gnu_symbol_visibility: 'hidden',
  dependencies: [wire, net_tls, cares])
# The internal library for the CLI, tests and fuzzers.
client = declare_dependency(link_with: client_lib, include_directories: src, dependencies: [wire, net_tls, cares])

# The suffix -dev is invalid in the version of a shared library, and pkg-config would sort it after the release.
library_version = meson.project_version().split('-')[0]
# The public shared library. The version script exports only the herald_* symbols.
libherald = shared_library('herald',
  link_whole: client_lib,
  link_args: ['-Xlinker', '--version-script=' + meson.current_source_dir() / 'herald.map'],
  link_depends: files('herald.map'),
  dependencies: [wire, net_tls, cares],
  version: library_version,
  soversion: '0',
  install: true,
  install_dir: libdir)
# The public static library: one object file whose other symbols are local. It holds machine code, so any compiler can link it.
joins = cc.cmd_array() + ['-r', '-nostdlib']
if get_option('b_lto') and cc.get_id() == 'gcc'
  joins += ['-O2', '-flto', '-flinker-output=nolto-rel', '-fuse-ld=bfd'] # others drop the code
endif
custom_target('libherald.a',
  input: [client_lib, wire_lib, net_tls_lib, base_lib],
  output: 'libherald.a',
  command: ['sh', '-euc', '''a=$1 joins=$2; shift 2
    $joins -Wl,--whole-archive "$@" -Wl,--no-whole-archive -o "$a.o"
    objcopy --wildcard --keep-global-symbol="herald_*" "$a.o"
    rm -f "$a"; ar rcs "$a" "$a.o"; rm "$a.o"''', 'sh', '@OUTPUT@', ' '.join(joins), '@INPUT@'],
  build_by_default: true,
  install: true,
  install_dir: libdir)
install_headers('../../include/herald.h')
import('pkgconfig').generate(
  name: 'libherald',
  description: 'a client of Herald\'s activity stream, for any event loop',
  version: library_version,
  libraries: libherald,
  install_dir: libdir / 'pkgconfig',
  libraries_private: ['-lcares', '-lssl', '-lcrypto', '-lyyjson', '-lsodium', '-lutf8proc'])
