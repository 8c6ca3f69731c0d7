foreach name : ['cursors', 'logout_queue', 'push_origins', 'push_queue', 'push_request', 'push_select', 'refusals', 'webhook_retry']
  test('notify ' + name, executable('notify_' + name, name + '.c', dependencies: [notify, cmocka]), suite: 'unit', timeout: 120)
endforeach

wrapped = []
foreach name : ['member_coordinator_term', 'propose', 'proposer_access_version', 'proposer_epoch', 'proposer_unwatch',
                'proposer_watch']
  wrapped += '-Wl,--wrap=' + name
endforeach
test('notify sender', executable('notify_sender', 'sender.c', link_args: wrapped, dependencies: [notify, cmocka]),
  suite: 'unit', timeout: 120)
