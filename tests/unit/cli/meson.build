cli_data = '-DTEST_DATA="' + meson.project_source_root() / 'tests/data' + '"'

foreach name : ['discover', 'display', 'cluster_events', 'members', 'memory', 'mirror', 'note', 'plain', 'post_text', 'gauges', 'progress', 'saved', 'target', 'transfer', 'args', 'args_roll']
  test('cli ' + name, executable('cli_' + name, name + '.c', dependencies: [cli, cmocka], c_args: cli_data), suite: 'unit', timeout: 120)
endforeach
test('cli faults', executable('cli_faults', 'faults.c', fault_files, link_args: fault_link_args, dependencies: [cli, cmocka]),
  suite: 'unit', timeout: 120)
