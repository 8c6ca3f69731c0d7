foreach name : ['dial', 'listener', 'loop', 'mailbox', 'pipe', 'pool', 'proxy', 'send', 'sock']
  # The mailbox test counts how often net wakes a loop.
  wrapped = name == 'mailbox' ? ['-Wl,--wrap=uv_async_send'] : []
  test('net ' + name,
    executable('net_' + name, name + '.c', dependencies: [net, cmocka, threads], link_args: wrapped),
    suite: 'unit', timeout: 120)
endforeach
# Two sides in memory, certificates made by the tests: they use OpenSSL, too.
foreach name : ['tls', 'tls_authority', 'tls_mutual', 'tls_trust', 'web_push']
  test('net ' + name, executable('net_' + name, name + '.c', dependencies: [net_tls, cmocka, threads]),
    suite: name == 'tls' ? 'long' : 'unit', timeout: 120)
endforeach
# It stands in for a function of OpenSSL, to see what libcurl asks of it.
test('net http_client', executable('net_http_client', 'http_client.c', dependencies: [net_http, cmocka]), suite: 'unit', timeout: 120)
test('net http_post', executable('net_http_post', 'http_post.c', dependencies: [net_post, cmocka]), suite: 'unit', timeout: 120)
