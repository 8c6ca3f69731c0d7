foreach name : ['candidates', 'stale_hosts']
  test('ldap ' + name, executable('ldap_' + name, name + '.c', dependencies: [ldap, cmocka]), suite: 'unit', timeout: 120)
endforeach
