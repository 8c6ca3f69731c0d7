foreach name : ['input_budget', 'visitors', 'workers']
  test('serve ' + name, executable('serve_' + name, name + '.c', fault_files, link_args: fault_link_args,
      include_directories: '..', dependencies: [serve, cmocka]), suite: 'unit', timeout: 120)
endforeach
