auth_lib = static_library('herald-auth',
  files(
    'audit.c',
    'desk.c',
    'policy.c',
    'principal.c',
    'request.c',
    'reserve.c',
    'settle.c',
    'signed_in.c',
    'throttle.c',
    'verified.c',
    'verify.c',
  ),
  include_directories: src,
  dependencies: [base_foreign, cluster, serve, tree])
auth = declare_dependency(link_with: auth_lib, include_directories: src, dependencies: [base_foreign, cluster, serve, tree])
