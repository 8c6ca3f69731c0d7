foreach name : ['etcd', 'find', 'journal', 'proto', 'rpc', 'trouble', 'wal', 'watch', 'words']
  test('etcd ' + name, executable('etcd_' + name, name + '.c', dependencies: [etcd, cmocka]), suite: 'unit', timeout: 120)
endforeach
# With certificates, which are made by the server's own means.
foreach name : ['child', 'members']
  test('etcd ' + name, executable('etcd_' + name, name + '.c', dependencies: [etcd, net_tls, libcurl, cmocka]), suite: 'unit', timeout: 120)
endforeach
# It stands in for a function of OpenSSL, to see what libcurl asks of it.
test('etcd member_client', executable('etcd_member_client', 'member_client.c', dependencies: [etcd, net_tls, openssl, cmocka, threads]),
  suite: 'unit', timeout: 120)
