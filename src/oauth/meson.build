oauth_lib = static_library('herald-oauth',
  files(
    'authorization.c',
    'claim_rules.c',
    'claims.c',
    'form.c',
    'forward.c',
    'forward_cookie.c',
    'redirect.c',
    'response.c',
    'rotation.c',
    'scope.c',
    'sealed.c',
  ),
  include_directories: src,
  c_args: quick_compile,
  dependencies: [wire])
oauth = declare_dependency(link_with: oauth_lib, include_directories: src, dependencies: [wire])
