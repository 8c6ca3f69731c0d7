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
    'thread.c',
    'tls_tunnel.c',
  ),
  include_directories: src,
  c_args: quick_compile,
  dependencies: [base, libuv, threads])

# TLS is a separate library, because libherald uses it without an event loop.
openssl = dependency('openssl', version: '>=3.0')
net_tls_lib = static_library('herald-net-tls',
  files(
    'rsa.c',
    'signature.c',
    'tls.c',
    'tls_authority.c',
    'tls_certificate.c',
    'tls_context.c',
    'tls_link.c',
    'tls_mutual.c',
    'tls_sign.c',
    'web_push.c',
  ),
  include_directories: src,
  c_args: quick_compile,
  dependencies: [base, openssl, threads])
net_tls = declare_dependency(link_with: net_tls_lib, include_directories: src, dependencies: [base, openssl, threads])

# The HTTP client, used by the CLI and by cluster nodes, and the SMTP client. libherald links neither.
libcurl = dependency('libcurl', version: '>=8.14') # 7.88 fails at the second exchange of a connection over HTTP/2
libidn2 = dependency('libidn2')
net_http_lib = static_library('herald-net-http',
  files('http2.c', 'http_client.c', 'smtp.c'),
  include_directories: src,
  c_args: quick_compile,
  dependencies: [base, net_tls, libcurl, libidn2])
net_http = declare_dependency(link_with: net_http_lib, include_directories: src, dependencies: [base, net_tls])

# Multicast is a separate library, because the CLI uses it for discovery.
shout_lib = static_library('herald-net-shout', files('multicast.c'), include_directories: src, dependencies: [base])
shout = declare_dependency(link_with: shout_lib, include_directories: src, dependencies: [base])

net = declare_dependency(link_with: net_lib, include_directories: src, dependencies: [base, net_tls, shout, libuv, threads])

# POST requests to other services need both libcurl and an event loop.
net_post_lib = static_library('herald-net-post', files('http_post.c'), include_directories: src, dependencies: [net, libcurl])
net_post = declare_dependency(link_with: net_post_lib, include_directories: src, dependencies: [net])
