lists_lib = static_library('herald-lists',
  files(
    'columns.c',
    'csv.c',
    'decode.c',
    'document.c',
    'heading.c',
    'ldif.c',
    'list.c',
    'object.c',
    'password_field.c',
    'record.c',
    'row.c',
    'seen.c',
    'standing.c',
  ),
  include_directories: src,
  dependencies: [wire])
lists = declare_dependency(link_with: lists_lib, include_directories: src, dependencies: [wire])
