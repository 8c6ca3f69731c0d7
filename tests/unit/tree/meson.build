# Those that stand on others of the floor.
foreach name, more : {'acquaint': [], 'balance': [], 'locks': ['locks_desk.c'], 'locks_limits': ['locks_desk.c'], 'node': ['stage.c'],
    'node_announce': ['stage.c'], 'node_circle': ['stage.c'], 'node_hangs': ['stage.c'], 'node_kin': ['stage.c'], 'node_kind': ['stage.c'],
    'node_lock': ['stage.c'], 'node_message': ['stage.c'], 'node_resume': ['stage.c'], 'peers': [], 'tree': []}
  test('tree ' + name,
    executable('tree_' + name, name + '.c', more, fault_files, link_args: fault_link_args,
      include_directories: '..', dependencies: [tree, cmocka]),
    suite: name in ['balance', 'locks_limits'] ? 'long' : 'unit', timeout: 120)
endforeach
