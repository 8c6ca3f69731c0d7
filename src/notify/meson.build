notify_lib = static_library('herald-notify',
  files(
    'mailer.c',
  ),
  include_directories: src,
  dependencies: [stream, net_http])
notify = declare_dependency(link_with: notify_lib, include_directories: src, dependencies: [stream, net_http])
