# These tests link only the object under test, which must not depend on the rest of the layer.
foreach name : ['throttle', 'verified']
  test('auth ' + name,
    executable('auth_' + name, name + '.c', fault_files, objects: auth_lib.extract_objects(name + '.c'),
      link_args: fault_link_args, include_directories: '..', dependencies: [base, cmocka]),
    suite: 'unit', timeout: 120)
endforeach
test('auth guessing',
  executable('auth_guessing', 'guessing.c', objects: auth_lib.extract_objects('throttle.c'), dependencies: [base, cmocka]),
  suite: 'long', timeout: 120)
test('auth shared_address',
  executable('auth_shared_address', 'shared_address.c', objects: auth_lib.extract_objects('throttle.c'),
    dependencies: [base, cmocka]),
  suite: 'unit', timeout: 120)
test('auth signed_in', executable('auth_signed_in', 'signed_in.c', dependencies: [auth, cmocka]), suite: 'unit', timeout: 120)
test('auth second_factors', executable('auth_second_factors', 'second_factors.c', dependencies: [auth, cmocka]), suite: 'unit')
test('auth principal', executable('auth_principal', 'principal.c', dependencies: [auth, cmocka, step_fault]), suite: 'unit', timeout: 120)
test('auth active_users', executable('auth_active_users', 'active_users.c', dependencies: [auth, cmocka]), suite: 'unit', timeout: 120)
