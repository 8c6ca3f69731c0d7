# For the tests of every floor that fail allocations on purpose (fault.h).
fault_files = files('../fault.c')
fault_link_args = ['-Wl,--wrap=malloc', '-Wl,--wrap=calloc', '-Wl,--wrap=realloc']

foreach name : ['address', 'carried', 'expiry_date', 'glyph', 'log', 'login', 'password', 'problem_list', 'pulse', 'quantity', 'secret', 'small', 'text', 'time_text', 'timing', 'whole']
  test('base ' + name, executable('base_' + name, name + '.c', dependencies: [base, cmocka]), suite: 'unit', timeout: 120)
endforeach
test('base emoji', executable('base_emoji', 'emoji.c', dependencies: [base, cmocka],
    c_args: '-DEMOJI_DATA="' + meson.project_source_root() / 'src/web/chat/chat_emoji_data.js' + '"'),
  suite: 'unit', timeout: 120)
test('base buf', executable('base_buf', 'buf.c', fault_files, link_args: fault_link_args, dependencies: [base, cmocka]),
  suite: 'unit', timeout: 120)
# This test needs AddressSanitizer's quarantine off, also when scripts/test sets its size.
test('base foreign', executable('base_foreign', 'foreign.c', dependencies: [base_foreign, dependency('libxcrypt'), cmocka]),
  env: environment({'ASAN_OPTIONS': 'quarantine_size_mb=0'}, method: 'append', separator: ':'), suite: 'unit', timeout: 120)
