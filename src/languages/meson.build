# Every PO file in this folder is a language. The depfile makes the build notice a new file.
languages_table = custom_target('languages_table.c',
  output: 'languages_table.c',
  command: [import('python').find_installation('python3'), '-B', files('table.py'), '@OUTPUT@'],
  depfile: 'languages_table.c.d',
  depend_files: files('table.py', 'translations.py'))
languages_lib = static_library('herald-languages',
  files('languages.c') + [languages_table],
  include_directories: src,
  c_args: quick_compile,
  dependencies: [store])
languages = declare_dependency(link_with: languages_lib, include_directories: src, dependencies: [store])
