test('upstream responses',
  executable('upstream_responses', 'responses.c', include_directories: '..', dependencies: [upstream, cmocka]),
  suite: 'unit')
