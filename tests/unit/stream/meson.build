# The reel and its readers, compiled directly.
reel = ['stream/ring/reel.c', 'stream/ring/reel_file.c', 'stream/ring/reel_save.c']
listen = reel + ['stream/ring/cursor.c', 'stream/ring/known.c', 'stream/clients/subscriber.c',
  'stream/clients/subscriber_start.c', 'stream/links/link_output.c']
reader = listen + ['stream/ring/reader.c', 'net/send.c']
foreach name, sources : {'cursor': ['stream/ring/cursor.c'], 'listen': listen, 'reel': reel, 'reel_keep': reel,
    'reader': reader, 'reel_threads': reader}
  under_test = []
  foreach source : sources
    under_test += '../../../src' / source
  endforeach
  test('stream ' + name, executable('stream_' + name, name + '.c', under_test, dependencies: [tree, threads, cmocka]),
    suite: 'unit', timeout: 120)
endforeach
listen_files = []
foreach source : listen
  listen_files += '../../../src' / source
endforeach
# The pure cores, compiled directly.
foreach name : ['session', 'shut']
  test('stream ' + name,
    executable('stream_' + name, name + '.c', '../../../src/stream/clients/session.c', fault_files,
      link_args: fault_link_args, include_directories: '..', dependencies: [wire, cmocka]),
    suite: 'unit', timeout: 120)
endforeach
foreach name, source : {'former': 'stream/clients/former.c', 'ident': 'stream/links/server_id.c',
    'recent_keys': 'stream/ring/recent_keys.c'}
  test('stream ' + name,
    executable('stream_' + name, name + '.c', '../../../src' / source, fault_files,
      link_args: fault_link_args, include_directories: '..', dependencies: [base, threads, cmocka]),
    suite: 'unit', timeout: 120)
endforeach
test('stream veil',
  executable('stream_veil', 'veil.c', '../../../src/stream/clients/veil.c', '../../../src/stream/ring/reader.c',
    '../../../src/net/send.c', listen_files, dependencies: [net_tls, tree, cmocka]),
  suite: 'unit', timeout: 120)
test('stream trunk_flush', executable('stream_trunk_flush', 'trunk_flush.c', dependencies: [stream, cmocka]), suite: 'unit',
  timeout: 120)
# A whole stream, with its threads.
test('stream company', executable('stream_company', 'company.c', dependencies: [stream, cmocka]), suite: 'unit', timeout: 120)
test('stream say', executable('stream_say', 'say.c', dependencies: [stream, cmocka]), suite: 'unit', timeout: 120)
