notify_lib = static_library('herald-notify',
  files(
    'cursor_saver.c',
    'mailer.c',
    'push.c',
    'push_message.c',
    'push_origins.c',
    'push_queue.c',
    'push_request.c',
    'push_select.c',
    'sender.c',
    'webhook_events.c',
    'webhook_health.c',
    'webhook_retry.c',
    'webhook_transport.c',
  ),
  include_directories: src,
  dependencies: [stream, render, net_http, net_post])
notify = declare_dependency(link_with: notify_lib, include_directories: src, dependencies: [stream, render, net_http, net_post])
