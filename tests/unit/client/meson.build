foreach name, sources : {
  'conn': ['conn.c'],
  'events': ['events.c'],
  'outbox': ['outbox.c'],
  'plan': ['plan.c', 'world.c'],
  'plan_end': ['plan_end.c', 'world.c'],
  'plan_redirect': ['plan_redirect.c', 'world.c'],
  'plan_random': ['plan_random.c', 'world.c'],
  'rooms': ['rooms.c'],
  'session': ['session.c'],
  'tally': ['tally.c'],
  'where': ['where.c'],
}
  test('client ' + name, executable('client_' + name, sources, dependencies: [client, cmocka]), suite: 'unit', timeout: 120)
endforeach
# What tests/system/clients/test_library.py drives the library with.
executable('drive', 'drive.c', dependencies: client)
test('client faults', executable('client_faults', 'faults.c', fault_files, include_directories: '..', link_args: fault_link_args, dependencies: [client, cmocka]),
  suite: 'unit', timeout: 120)
