# Installs the shell completions, the example configuration and the systemd units.
tables = executable('tables', 'tables.c', dependencies: [cli, daemon])
share = get_option('datadir')
completions = {
  'bash': [share / 'bash-completion/completions', '@0@'],
  'fish': [share / 'fish/vendor_completions.d', '@0@.fish'],
  'zsh': [share / 'zsh' / (get_option('prefix') == '/usr' ? 'vendor-completions' : 'site-functions'), '_@0@'],
}
foreach shell, place : completions
  foreach program : ['herald', 'heraldd']
    custom_target(shell + '-' + program, command: [tables, shell, program], capture: true, output: place[1].format(program),
      install: true, install_dir: place[0])
  endforeach
endforeach

conf = get_option('prefix') / get_option('sysconfdir') / 'herald/herald.conf'
# The package's postinst copies this file, so it cannot be in share/doc, which slim systems omit.
custom_target('herald.conf', command: [tables, 'conf'], capture: true, output: 'herald.conf',
  install: true, install_dir: share / 'herald')
meson.add_install_script('installed', conf, get_option('prefix') / share / 'herald/herald.conf')

# These files go in prefix/lib even if libraries go elsewhere: see systemd(1) and sysusers.d(5).
units = {
  'herald.service': 'lib/systemd/system/herald.service',
  'herald.socket': 'lib/systemd/system/herald.socket',
  'herald.sysusers': 'lib/sysusers.d/herald-users.conf',
  'herald.tmpfiles': 'lib/tmpfiles.d/herald-backups.conf',
}
foreach name, path : units
  configure_file(input: name + '.in', output: import('fs').name(path),
    configuration: {'bindir': get_option('prefix') / get_option('bindir'), 'conf': conf},
    install: true, install_dir: get_option('prefix') / import('fs').parent(path))
endforeach
