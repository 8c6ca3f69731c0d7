foreach name : ['download_headers', 'http', 'mail_deadline', 'texts', 'routes', 'site_cache', 'slack', 'worker']
  test('http ' + name, executable('http_' + name, name + '.c', dependencies: [http, cmocka]), suite: 'unit', timeout: 120)
endforeach
# Prints docs/openapi.yaml; tests/system/api/test_http_api.py compares.
executable('openapi', 'openapi.c', dependencies: http)
