# libuv 1.45 and newer run timers after polling; loop.c counts on it.
libuv = dependency('libuv', version: '>=1.45')
net_lib = static_library('herald-net',
  files(
    'dial.c',
    'inherited_sockets.c',
    'listener.c',
    'loop.c',
    'networks.c',
    'pool.c',
    'proxy_protocol.c',
    'send.c',
    'sock.c',
    'tls_tunnel.c',
  ),
  include_directories: src,
  dependencies: [base, libuv, threads])

# TLS by itself: what transforms bytes needs no loop, and libherald has none.
openssl = dependency('openssl', version: '>=3.0')
net_tls_lib = static_library('herald-net-tls',
  files(
    'tls.c',
    'tls_authority.c',
    'tls_certificate.c',
    'tls_context.c',
    'tls_mutual.c',
    'tls_sign.c',
  ),
  include_directories: src,
  dependencies: [base, openssl, threads])
net_tls = declare_dependency(link_with: net_tls_lib, include_directories: src, dependencies: [base, openssl, threads])

# HTTP for who asks: the command, and a member that asks etcd and others. libherald is without it.
libcurl = dependency('libcurl', version: '>=8.14') # 7.88 fails at the second exchange of a connection over HTTP/2
net_http_lib = static_library('herald-net-http',
  files('http2.c', 'http_client.c'),
  include_directories: src,
  dependencies: [base, net_tls, libcurl])
net_http = declare_dependency(link_with: net_http_lib, include_directories: src, dependencies: [base, net_tls])

# So is asking a whole network: the command does it, too.
shout_lib = static_library('herald-net-shout', files('multicast.c'), include_directories: src, dependencies: [base])
shout = declare_dependency(link_with: shout_lib, include_directories: src, dependencies: [base])

net = declare_dependency(link_with: net_lib, include_directories: src, dependencies: [base, net_tls, shout, libuv, threads])
