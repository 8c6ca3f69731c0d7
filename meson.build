project('herald', 'c',
  version: '0.9.0-dev',
  license: 'Apache-2.0',
  meson_version: '>=1.0',
  default_options: ['c_std=c17', 'warning_level=3', 'buildtype=debugoptimized', 'b_pie=true', 'b_ndebug=false'])

cc = meson.get_compiler('c')
add_project_arguments(
  cc.get_supported_arguments('-Wshadow', '-Wconversion', '-Wstrict-prototypes', '-Wmissing-prototypes',
    '-Werror=switch', '-Wvla', '-Wformat=2', '-Wno-missing-field-initializers', '-fstack-protector-strong',
    '-fstack-clash-protection', '-fcf-protection', '-mbranch-protection=standard', '-fstrict-flex-arrays=3',
    '-fno-omit-frame-pointer', '-ffile-prefix-map=' + meson.project_source_root() + '/='),
  '-D_GNU_SOURCE', '-DHERALD_VERSION="' + meson.project_version() + '"', language: 'c')
sanitized = get_option('b_sanitize') != 'none' or get_option('fuzz')
if get_option('fuzz')
  fuzz_sanitizers = ['-fsanitize=fuzzer-no-link,address,undefined', '-fno-sanitize-recover=all']
  add_project_arguments(fuzz_sanitizers, language: 'c')
  add_project_link_arguments(fuzz_sanitizers, language: 'c')
endif
# Package builders may set their own _FORTIFY_SOURCE.
if not sanitized and get_option('optimization') != '0' and cc.get_define('_FORTIFY_SOURCE') == ''
  add_project_arguments('-U_FORTIFY_SOURCE', '-D_FORTIFY_SOURCE=3', language: 'c')
endif
# Less optimized builds leave local variables uninitialized, so that valgrind can report their use.
if not sanitized and get_option('optimization') in ['2', '3']
  add_project_arguments(cc.get_supported_arguments('-ftrivial-auto-var-init=zero'), language: 'c')
endif
if get_option('b_lto') and cc.get_id() == 'gcc'
  add_project_link_arguments('-flto-partition=one', language: 'c') # several, one after the other, it warns of
endif
add_project_link_arguments(
  cc.get_supported_link_arguments('-Wl,-z,relro', '-Wl,-z,now', '-Wl,-z,noexecstack', '-Wl,--as-needed'), language: 'c')

src = include_directories('src', 'include')
# Debian looks for libraries in lib/TRIPLET; meson knows that only where dpkg-dev is installed.
libdir = get_option('libdir')
multiarch = run_command(cc, '-print-multiarch', check: false).stdout().strip()
if libdir == 'lib64' and multiarch != ''
  libdir = 'lib' / multiarch
endif
threads = dependency('threads')

# Code with AddressSanitizer compiles five times as fast without optimization. The layers that spend their run time in
# libraries and system calls use these arguments. The protocol parsers and the paths of messages stay optimized.
quick_compile = get_option('b_sanitize').contains('address') ? ['-O0'] : []

# A layer may use itself and the layers below it; scripts/lint checks the includes. Each folder lists its files.
subdir('src/base')
subdir('src/wire')
subdir('src/net')
subdir('src/store')
subdir('src/lists')
subdir('src/render')
subdir('src/etcd')
subdir('src/tree')
subdir('src/oauth')
subdir('src/upstream')
subdir('src/serve')
subdir('src/languages')
subdir('src/cluster')
subdir('src/auth')
subdir('src/stream')
subdir('src/notify')
subdir('src/web')
subdir('src/http')
subdir('src/ldap')
subdir('src/daemon')
subdir('src/client')
subdir('src/ask')
subdir('src/cli')

# Programs that are built with a Debian 13 root use copies of its loader and libraries, so they also run without it.
# DT_RPATH is required because DT_RUNPATH does not apply to the libraries that other libraries need.
# -Wl would split a path at a comma. --for-linker is -Xlinker in one word: Meson may insert an option before a word that ends in .so.
runtime = get_option('runtime_dir')
runtime_args = runtime == '' ? [] : [
  '--for-linker=--dynamic-linker=' + runtime / 'ld.so', '-Wl,--disable-new-dtags', '-Xlinker', '-rpath=' + runtime]

# The programs are defined here, so that their paths are build/heraldd and build/herald.
executable('heraldd', 'src/daemon/main.c', dependencies: daemon, link_args: runtime_args, install: true)
executable('herald', 'src/cli/main.c', dependencies: cli, link_args: runtime_args, install: true)
install_man('docs/man/herald.1', 'docs/man/herald.3', 'docs/man/herald.conf.5', 'docs/man/heraldd.8')

if not sanitized
  subdir('packaging')
endif

if get_option('tests')
  # Optimization doubles the compile time. Unit tests and benchmarks gain nothing from it in the builds of scripts/test,
  # because they spend their time in the code under test.
  is_test_build = sanitized or get_option('optimization') == '1'
  unoptimized = declare_dependency(compile_args: is_test_build ? ['-O0', '-U_FORTIFY_SOURCE'] : [])
  cmocka = declare_dependency(dependencies: [dependency('cmocka'), unoptimized])
  subdir('examples')
  subdir('tests')
  subdir('bench')
endif
if get_option('fuzz') or (get_option('tests') and cc.get_id() == 'clang')
  subdir('fuzz')
endif
