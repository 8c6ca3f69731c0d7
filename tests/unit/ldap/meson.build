test('ldap stale_hosts', executable('ldap_stale_hosts', 'stale_hosts.c', dependencies: [ldap, cmocka]), suite: 'unit')
