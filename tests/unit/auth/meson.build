# The pure cores, compiled directly.
foreach name : ['throttle', 'verified']
  test('auth ' + name,
    executable('auth_' + name, name + '.c', '../../../src/auth' / name + '.c', fault_files,
      link_args: fault_link_args, include_directories: '..', dependencies: [base, cmocka]),
    suite: name == 'throttle' ? 'long' : 'unit', timeout: 120)
endforeach
test('auth signed_in', executable('auth_signed_in', 'signed_in.c', dependencies: [auth, cmocka]), suite: 'unit', timeout: 120)
test('auth second_factors', executable('auth_second_factors', 'second_factors.c', dependencies: [auth, cmocka]), suite: 'unit')
