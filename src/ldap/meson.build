lber = dependency('lber')
ldap_lib = static_library('herald-ldap',
  files(
    'attributes.c',
    'bind.c',
    'candidates.c',
    'codec.c',
    'dn.c',
    'entries.c',
    'filter.c',
    'ldap_conn.c',
    'protocol.c',
    'search_log.c',
    'searches.c',
    'server.c',
    'stale_hosts.c',
    'unix_subtree.c',
    'window.c',
  ),
  include_directories: src,
  c_args: quick_compile,
  dependencies: [auth, lber])
ldap = declare_dependency(link_with: ldap_lib, include_directories: src, dependencies: [auth, lber])
