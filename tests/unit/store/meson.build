foreach name : ['account_search', 'annotations', 'query_plans', 'apply', 'attributes', 'avatars', 'backup', 'backup_uploads', 'cache', 'erasure', 'expiry', 'file_folder', 'files', 'group_rooms', 'image', 'message_import', 'message_search', 'messages', 'migrate', 'people', 'privacy', 'remembered', 'restore_subjects', 'retention', 'scrub', 'unix_entries', 'store', 'tables', 'things', 'user_rooms', 'wal_writes']
  test('store ' + name, executable('store_' + name, name + '.c', dependencies: [store, cmocka]), suite: 'unit', timeout: 120)
endforeach
step_fault = declare_dependency(compile_args: '-DSTEP_FAULT', link_args: '-Wl,--wrap=sqlite3_step')
foreach name : ['account_expiry', 'account_history', 'follows', 'former_logins', 'guests_migration', 'habits', 'last_active', 'lifetimes', 'logouts', 'missed_mail', 'push_subscriptions', 'revoked_secrets', 'signin', 'signin_refusals', 'signups', 'subjects', 'threads']
  test('store ' + name, executable('store_' + name, name + '.c', dependencies: [store, cmocka, step_fault]), suite: 'unit', timeout: 120)
endforeach
message_index = executable('store_message_index', 'message_index.c', dependencies: [store, cmocka])
test('store message_index', message_index, suite: 'unit', timeout: 120)
test('store message_index seeds', message_index, args: ['20'], suite: 'long', timeout: 600)
test('store random', executable('store_random', 'random.c', 'model.c', dependencies: [store, cmocka]), suite: 'unit', timeout: 240)
test('store faults',
  executable('store_faults', 'faults.c', fault_files, link_args: fault_link_args, dependencies: [store, cmocka]),
  suite: 'long', timeout: 600)
