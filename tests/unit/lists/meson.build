foreach name : ['authelia', 'csv', 'line_plan', 'same_name', 'list', 'products']
  test('lists ' + name, executable('lists_' + name, name + '.c', dependencies: [lists, cmocka]), suite: 'unit', timeout: 120)
endforeach
