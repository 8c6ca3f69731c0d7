# Each floor's unit tests live in tests/unit/FLOOR; a test is one executable, named FLOOR_thing.
subdir('unit/base')
subdir('unit/wire')
subdir('unit/net')
subdir('unit/lists')
subdir('unit/render')
subdir('unit/store')
subdir('unit/etcd')
subdir('unit/serve')
subdir('unit/cluster')
subdir('unit/auth')
subdir('unit/tree')
subdir('unit/oauth')
subdir('unit/upstream')
subdir('unit/ldap')
subdir('unit/stream')
subdir('unit/notify')
subdir('unit/http')
subdir('unit/daemon')
subdir('unit/client')
subdir('unit/ask')
subdir('unit/cli')
subdir('sim')

# The black-box tests preload this library. It has no sanitizer, because shells and other tools load it too.
shared_module('cheap_hash', 'herald_harness/cheap_hash.c', name_prefix: '', override_options: ['b_sanitize=none'],
  dependencies: [dependency('libsodium')])

# Lists the routes and commands for tests that must cover all of them.
executable('list_requests', 'herald_harness/list_requests.c', dependencies: daemon)

# heraldd with allocations that fail on request (herald_harness/failing_allocations.py).
if get_option('b_sanitize').contains('address')
  wrapped = fault_link_args
  foreach name : ['strdup', 'strndup', 'buf_reserve', 'steps_request']
    wrapped += '-Wl,--wrap=' + name
  endforeach
  executable('heraldd_failing', '../src/daemon/main.c', 'herald_harness/failing_allocations.c', dependencies: daemon,
    link_args: wrapped)
endif
