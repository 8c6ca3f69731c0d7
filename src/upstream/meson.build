upstream_lib = static_library('herald-upstream',
  files(
    'options.c',
    'responses.c',
  ),
  include_directories: src,
  c_args: quick_compile,
  dependencies: [wire])
upstream = declare_dependency(link_with: upstream_lib, include_directories: src, dependencies: [wire])
