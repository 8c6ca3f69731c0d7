serve_lib = static_library('herald-serve',
  files(
    'conn_limits.c',
    'connection.c',
    'input_budget.c',
    'workers.c',
  ),
  include_directories: src,
  c_args: quick_compile,
  dependencies: [net, threads])
serve = declare_dependency(link_with: serve_lib, include_directories: src, dependencies: [net, threads])
