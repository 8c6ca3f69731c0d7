wire_lib = static_library('herald-wire',
  files(
    'activity.c',
    'arena.c',
    'beacon.c',
    'change.c',
    'client_view.c',
    'email.c',
    'frame.c',
    'json.c',
    'json_writer.c',
    'message.c',
    'message_write.c',
    'room.c',
    'value.c',
  ),
  include_directories: src,
  dependencies: [base, dependency('yyjson')])
wire = declare_dependency(link_with: wire_lib, include_directories: src, dependencies: [base, dependency('yyjson')])
