test('render mention',
  executable('render_mention', 'mention.c', dependencies: [render, cmocka],
    c_args: '-DTEST_DATA="' + meson.project_source_root() / 'tests/data' + '"'),
  suite: 'unit', timeout: 120)
