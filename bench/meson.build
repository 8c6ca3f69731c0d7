# Measurements, not tests: scripts/bench runs them. Here and not in their folders, so that they are build-bench/bench/NAME.
executable('bench_hash', 'parts/hash.c', dependencies: base)
executable('bench_markdown', 'parts/markdown.c', dependencies: render)
executable('limit', 'stream/limit.c', 'shared/door.c')
executable('limit_lookup', 'identity/limit_lookup.c', 'identity/record.c', 'shared/door.c', dependencies: base)
measuring = static_library('measuring', 'shared/argument.c', 'shared/connections.c', 'shared/gauge.c', 'shared/histogram.c',
  'shared/place.c', 'shared/print.c', 'shared/chunked.c', 'shared/tls_client.c', 'shared/websocket.c',
  dependencies: [unoptimized, base, wire, openssl])
executable('load',
  'stream/load.c', 'stream/calm.c', 'stream/crowd.c', 'stream/dialect.c', 'stream/dialect_nats.c',
  'stream/dialect_redis.c', 'stream/dialect_seed004.c', 'stream/ledger.c', 'stream/note.c', 'stream/options.c', 'stream/report.c',
  'stream/dialect_browser.c', 'stream/traffic.c', link_with: measuring,
  dependencies: [unoptimized, base, wire, openssl])
# What etcd speaks needs a library which Herald itself does not have.
nghttp2 = dependency('libnghttp2')
executable('inquire',
  'identity/inquire.c', 'identity/inquirer.c', 'identity/manner_etcd.c', 'identity/manner_herald.c', 'identity/manner_ldap.c',
  'identity/manner_mongodb.c', 'identity/manner_redis.c', 'identity/manner_stream.c', 'identity/record.c', link_with: measuring,
  dependencies: [unoptimized, base, wire, openssl, nghttp2.as_system()])
