# Only the tests of the plan call this helper, and so only they link it.
client_world = static_library('client_world', 'world.c', dependencies: [client, cmocka])
foreach name : ['conn', 'events', 'outbox', 'plan', 'plan_end', 'plan_redirect', 'plan_random', 'rooms', 'session', 'tally', 'where']
  test('client ' + name, executable('client_' + name, name + '.c', link_with: client_world, dependencies: [client, cmocka]),
    suite: 'unit', timeout: 120)
endforeach
# What tests/system/clients/test_library.py drives the library with.
executable('drive', 'drive.c', dependencies: client)
test('client faults', executable('client_faults', 'faults.c', fault_files, include_directories: '..', link_args: fault_link_args, dependencies: [client, cmocka]),
  suite: 'unit', timeout: 120)
