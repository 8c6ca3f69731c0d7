foreach name : ['cursors', 'push_origins', 'webhook_retry']
  test('notify ' + name, executable('notify_' + name, name + '.c', dependencies: [notify, cmocka]), suite: 'unit', timeout: 120)
endforeach
