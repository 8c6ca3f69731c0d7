foreach name : ['merge', 'propose', 'watch']
  test('cluster ' + name,
    executable('cluster_' + name, name + '.c', fault_files, link_args: fault_link_args, dependencies: [cluster, cmocka]),
    suite: 'unit', timeout: 120)
endforeach
foreach name : ['batch', 'beacon', 'clocks', 'conflicts', 'coordinator', 'etcd_fitness', 'family', 'fitness', 'merge_signin', 'history', 'ids', 'lag', 'lost_tail', 'marker_queue', 'merge_files', 'merge_group_rooms', 'merge_habits', 'merge_keys', 'merge_messages', 'merge_preferences', 'merge_secrets', 'merge_sessions', 'merge_subjects', 'merge_user_rooms', 'outage', 'ports', 'queue', 'redundancy', 'remains', 'removal_pace', 'rolls', 'settle', 'standing', 'upload_space', 'webhooks', 'write_level']
  test('cluster ' + name, executable('cluster_' + name, name + '.c', dependencies: [cluster, cmocka]), suite: 'unit', timeout: 120)
endforeach
saved = executable('cluster_saved', 'saved.c', dependencies: [cluster, cmocka])
test('cluster saved', saved, suite: 'unit', timeout: 120)
test('cluster saved changes', saved, args: ['slow'], suite: 'long', timeout: 240)
test('cluster access_version',
  executable('cluster_access_version', 'access_version.c', link_args: ['-Wl,--wrap=store_commit', '-Wl,--wrap=store_image_take'],
    dependencies: [cluster, cmocka]),
  suite: 'unit', timeout: 120)
test('cluster kill', executable('cluster_kill', 'kill.c', dependencies: [cluster, cmocka]), suite: 'unit', timeout: 240)
test('cluster cache', executable('cluster_cache', 'cache.c', dependencies: [cluster, cmocka]), suite: 'unit', timeout: 240)
test('cluster token', executable('cluster_token', 'token.c', dependencies: [cluster, cmocka]), suite: 'unit', timeout: 120)
test('cluster state', # it stops the machine between two writes
  executable('cluster_state', 'state.c', link_args: ['-Wl,--wrap=atomic_file_write'], dependencies: [cluster, cmocka]),
  suite: 'unit', timeout: 120)
# Between two members there is no network, and time goes as fast as the test says.
wrapped = []
foreach name : ['member_client_open', 'member_client_ask', 'member_client_close', 'clock_monotonic_ms', 'proposer_revision', 'proposer_clock',
                'proposer_take_image', 'member_stay_online']
  wrapped += '-Wl,--wrap=' + name
endforeach
test('cluster image', executable('cluster_image', 'image.c', link_args: wrapped, dependencies: [cluster, cmocka]),
  suite: 'unit', timeout: 120)
wrapped = []
foreach name : ['member_client_open', 'member_client_ask', 'member_client_close', 'member_client_patience', 'clock_monotonic_ms']
  wrapped += '-Wl,--wrap=' + name
endforeach
test('cluster snapshot_files',
  executable('cluster_snapshot_files', 'snapshot_files.c', link_args: wrapped, dependencies: [cluster, cmocka]),
  suite: 'unit', timeout: 120)
test('cluster member', executable('cluster_member', 'member.c', link_args: ['-Wl,--wrap=kill', '-Wl,--wrap=etcd_lease', '-Wl,--wrap=etcd_commit'], dependencies: [cluster, cmocka]),
  suite: 'unit', timeout: 120)
test('cluster change_kinds',
  executable('cluster_change_kinds', 'change_kinds.c', 'kind_samples.c', dependencies: [cluster, cmocka]),
  suite: 'unit', timeout: 120)
wrapped = []
foreach name : ['etcd_lease', 'etcd_lease_keep', 'clock_monotonic_ms', 'kill']
  wrapped += '-Wl,--wrap=' + name
endforeach
test('cluster lease', executable('cluster_lease', 'lease.c', link_args: wrapped, dependencies: [cluster, cmocka]),
  suite: 'unit', timeout: 120)
