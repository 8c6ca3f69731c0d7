# These tests link only the objects under test, so they fail to link if that code comes to depend on the rest of the layer.
reel = [stream_lib.extract_objects('ring/reel.c', 'ring/reel_file.c', 'ring/reel_save.c'), net_lib.extract_objects('thread.c')]
listen = reel + stream_lib.extract_objects('ring/cursor.c', 'ring/known.c', 'clients/subscriber.c',
  'clients/subscriber_start.c', 'links/link_output.c')
reader = listen + [stream_lib.extract_objects('ring/reader.c'), net_lib.extract_objects('send.c')]
foreach name, objects : {'cursor': stream_lib.extract_objects('ring/cursor.c'), 'listen': listen, 'reel': reel, 'reel_keep': reel,
    'reader': reader, 'reel_threads': reader}
  # These tests have busy loops of their own, so they stay optimized: the variable cmocka would add -O0.
  test('stream ' + name,
    executable('stream_' + name, name + '.c', objects: objects, dependencies: [tree, threads, dependency('cmocka')]),
    suite: 'unit', timeout: 120)
endforeach
foreach name : ['session', 'shut']
  test('stream ' + name,
    executable('stream_' + name, name + '.c', fault_files, objects: stream_lib.extract_objects('clients/session.c'),
      link_args: fault_link_args, include_directories: '..', dependencies: [wire, cmocka]),
    suite: 'unit', timeout: 120)
endforeach
foreach name, source : {'former': 'clients/former.c', 'ident': 'links/server_id.c', 'recent_keys': 'ring/recent_keys.c'}
  test('stream ' + name,
    executable('stream_' + name, name + '.c', fault_files, objects: stream_lib.extract_objects(source),
      link_args: fault_link_args, include_directories: '..', dependencies: [base, threads, cmocka]),
    suite: 'unit', timeout: 120)
endforeach
test('stream veil',
  executable('stream_veil', 'veil.c', objects: reader + stream_lib.extract_objects('clients/veil.c'),
    dependencies: [net_tls, tree, cmocka]),
  suite: 'unit', timeout: 120)
test('stream trunk_flush', executable('stream_trunk_flush', 'trunk_flush.c', dependencies: [stream, cmocka]), suite: 'unit',
  timeout: 120)
test('stream typing', executable('stream_typing', 'typing.c', dependencies: [stream, cmocka]), suite: 'unit', timeout: 120)
test('stream update_throttle', executable('stream_update_throttle', 'update_throttle.c', dependencies: [stream, cmocka]),
  suite: 'unit', timeout: 120)
# A whole stream, with its threads.
test('stream company', executable('stream_company', 'company.c', dependencies: [stream, cmocka]), suite: 'unit', timeout: 120)
test('stream say', executable('stream_say', 'say.c', dependencies: [stream, cmocka]), suite: 'unit', timeout: 120)
