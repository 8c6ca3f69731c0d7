# Helpers that several tests share, compiled once.
tree_helpers = static_library('tree_helpers', 'locks_desk.c', 'stage.c', include_directories: '..', dependencies: [tree, cmocka])
desk = tree_helpers.extract_objects('locks_desk.c')
stage = tree_helpers.extract_objects('stage.c')
foreach name, helper : {'acquaint': [], 'balance': [], 'lock_saving': desk, 'locks': desk, 'locks_limits': desk, 'node': stage,
    'node_announce': stage, 'node_circle': stage, 'node_hangs': stage, 'node_kin': stage, 'node_kind': stage,
    'node_lock': stage, 'node_message': stage, 'node_resume': stage, 'peers': [], 'tree': []}
  test('tree ' + name,
    executable('tree_' + name, name + '.c', fault_files, objects: helper, link_args: fault_link_args,
      include_directories: '..', dependencies: [tree, cmocka]),
    suite: name in ['balance', 'locks_limits'] ? 'long' : 'unit', timeout: 120)
endforeach
