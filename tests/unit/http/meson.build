foreach name : ['download_headers', 'http', 'local_token', 'mail_deadline', 'texts', 'routes', 'site_cache', 'slack', 'worker']
  test('http ' + name, executable('http_' + name, name + '.c', dependencies: [http, cmocka]), suite: 'unit', timeout: 120)
endforeach
test('http download_reader',
  executable('http_download_reader', 'download_reader.c', dependencies: [http, cmocka],
    link_args: ['-Wl,--wrap=pread64', '-Wl,--wrap=__pread64_chk', '-Wl,--wrap=sendfile64']),
  suite: 'unit', timeout: 120)
# Prints docs/openapi.yaml; tests/system/api/test_http_api.py compares.
executable('openapi', 'openapi.c', dependencies: http)
