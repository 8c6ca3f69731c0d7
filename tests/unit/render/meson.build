foreach name : ['excerpt', 'markdown', 'mention', 'slack_message']
  test('render ' + name,
    executable('render_' + name, name + '.c', dependencies: [render, cmocka],
      c_args: '-DTEST_DATA="' + meson.project_source_root() / 'tests/data' + '"'),
    suite: 'unit', timeout: 120)
endforeach
