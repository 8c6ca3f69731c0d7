foreach name : ['candidates']
  test('ldap ' + name, executable('ldap_' + name, name + '.c', dependencies: [ldap, cmocka]), suite: 'unit', timeout: 120)
endforeach
search_cache = executable('ldap_search_cache', 'search_cache.c', dependencies: [ldap, cmocka])
test('ldap search_cache', search_cache, suite: 'unit', timeout: 120)
test('ldap search_cache large', search_cache, args: ['large'], suite: 'long', timeout: 600)
