# The HTTP API client of the CLI. It is not part of libherald, which therefore does not depend on libcurl.
ask_lib = static_library('herald-ask', files(
    'basic.c',
    'ranking.c',
    'servers.c',
  ),
  include_directories: src,
  dependencies: [base, net_http])
ask = declare_dependency(link_with: ask_lib, include_directories: src, dependencies: [base, net_http])
