foreach name : ['options', 'config', 'edits', 'encoding', 'membership', 'places', 'quoting', 'reload']
  test('daemon ' + name, executable('daemon_' + name, name + '.c', dependencies: [daemon, cmocka]), suite: 'unit', timeout: 120)
endforeach
# Writes the options into the pages of docs/; tests/system/docs/test_docs.py compares.
executable('manual', 'manual.c', dependencies: [cli, daemon])
