// Every option of heraldd, once. From this table grow the flags, the keys of herald.conf, --help,
// --print-config, the checks, what SIGHUP may change, and the unit tests.
#pragma once

// Sections group the options in --help and in the manual. herald.conf accepts any option in any section.
#define OPTION_SECTIONS(X)                                                                                   \
    X(SERVER, "server", "Server")                                                                            \
    X(CLUSTER, "cluster", "Cluster")                                                                         \
    X(STREAM, "stream", "Messaging and federation")                                                          \
    X(LIMITS, "limits", "Limits")                                                                            \
    X(REEL, "reel", "Memory")                                                                                \
    X(HASH, "hash", "Password hashing")                                                                      \
    X(LOG, "log", "Log")

// type, what --help calls a value of it
#define OPTION_TYPES(X)                                                                                      \
    X(TEXT, "TEXT")         /* char[]: one line of UTF-8 */                                                  \
    X(PATH, "PATH")         /* char[] */                                                                     \
    X(PLACE, "HOST[:PORT]") /* stream.advertise and its port */                                              \
    X(SECRET, "SECRET")     /* char[]: never shown */                                                        \
    X(ADDRESS, "HOST:PORT") /* struct address: numeric, port 0 allowed; where `also` says so, none */        \
    X(LISTEN, "HOST:PORT")  /* as ADDRESS, more than one: repeatable, comma-separated */                     \
    X(NETWORKS, "ADDRESS")  /* struct networks: likewise */                                                  \
    X(TARGETS, "HOST:PORT") /* struct settings_target[]: repeatable, comma-separated */                      \
    X(SIZE, "SIZE")         /* bytes */                                                                      \
    X(DURATION, "TIME")     /* milliseconds */                                                               \
    X(COUNT, "N")                                                                                            \
    X(CHOICE, "WORD") /* an enum; the words stand in its order. Of "no|yes" the flag alone means yes */

// key (the flag has `-` for `_`), type, field of struct config, default, least, most, also, what SIGHUP does,
// section, help. Values are texts in the user's own notation. Of a CHOICE, `least` lists the words; of TEXT,
// PLACE and SECRET, `least` and `most` are bytes. A default of NULL is computed (config_defaults). `also` is a
// value outside least..most that means something of its own, told in the help. An option of the section RETIRED has
// no effect and appears in no help. It is still read, because configuration files contain it.
#define OPTIONS(X)                                                                                           \
    X(data, PATH, data, NULL, "1", "4000", NULL, RESTART, SERVER,                                            \
      "directory for the database and message buffers")                                                      \
    X(name, TEXT, name, NULL, "1", "64", NULL, RESTART, SERVER,                                              \
      "server name, shown in the log and the web UI")                                                        \
    X(listen, LISTEN, stream.listen, "127.0.0.1:3780", NULL, NULL, NULL, RESTART, SERVER,                    \
      "TCP address for clients and servers; port 0: any free port")                                          \
    X(http, ADDRESS, http.listen, "auto", NULL, NULL, "auto|off", RESTART, SERVER,                           \
      "HTTP address; auto: 127.0.0.1 and the listen port plus 1")                                            \
    X(web, CHOICE, http.web, "yes", "no|yes", NULL, NULL, RELOAD, SERVER,                                    \
      "serve the web UI at / on the HTTP address")                                                           \
    X(ldap, ADDRESS, ldap.listen, "off", NULL, NULL, "off", RESTART, SERVER,                                 \
      "address of the read-only LDAP server, such as 0.0.0.0:636")                                           \
    X(ldap_base, TEXT, ldap.base, "dc=herald", "1", "255", NULL, RESTART, SERVER,                            \
      "base DN of the LDAP directory, such as dc=example,dc=org")                                            \
    X(open, CHOICE, open, "no", "no|yes", NULL, NULL, RESTART, SERVER,                                       \
      "run a public server, on which anybody may register and read")                                         \
    X(registration, CHOICE, http.registration, "open", "open|admin", NULL, NULL, RELOAD, SERVER,             \
      "on an open server: registration over HTTP")                                                           \
    X(stream_registration, CHOICE, stream.registration, "open", "open|closed", NULL, NULL, RELOAD, SERVER,   \
      "on an open server: registration over TCP")                                                            \
    X(anonymous, CHOICE, stream.anonymous, "accept", "accept|refuse", NULL, NULL, RELOAD, SERVER,            \
      "on an open server: allow clients without an account")                                                 \
    X(speakers, TEXT, stream.speakers, "", "0", "256", NULL, RELOAD, SERVER,                                 \
      "only members of this group may post to the public stream")                                            \
    X(directory, CHOICE, http.directory, "public", "public|authenticated|admin", NULL, NULL, RELOAD, SERVER, \
      "readers of accounts and settings; visitors only if open")                                             \
    X(metrics, CHOICE, http.metrics, "public", "public|authenticated|admin", NULL, NULL, RELOAD, SERVER,     \
      "on an open server: clients that may read /metrics")                                                   \
    X(self_service, CHOICE, http.given_self_service, "all", "all|password", NULL, NULL, RELOAD, SERVER,      \
      "what users may change; their names and address only if open")                                         \
    X(password_min, COUNT, desk.password_min, "1", "1", "64", NULL, RELOAD, SERVER,                          \
      "minimum password length; below 8 only for REGISTER")                                                  \
    X(address, TEXT, http.address, "", "0", "255", NULL, RELOAD, SERVER,                                     \
      "public URL of the web UI, such as https://herald.example.org")                                        \
    X(smtp, TEXT, smtp.url, "", "0", "511", NULL, RELOAD, SERVER,                                            \
      "mail server, such as smtps://herald@mail.example.org")                                                \
    X(smtp_password_file, PATH, smtp_password_file, "", "0", "4000", NULL, RELOAD, SERVER,                   \
      "file that contains the SMTP password; mode 0600")                                                     \
    X(smtp_ca, PATH, smtp.ca, "", "0", "4000", NULL, RELOAD, SERVER,                                         \
      "CA certificates (PEM) for the mail server")                                                           \
    X(mail_from, TEXT, smtp.from, "", "0", "254", NULL, RELOAD, SERVER,                                      \
      "sender's address for e-mail, such as herald@example.org")                                             \
    X(provider, TEXT, provider.issuer, "", "0", "255", NULL, RESTART, SERVER,                                \
      "issuer URL of an OpenID provider that signs users in")                                                \
    X(provider_client_id, TEXT, provider.client_id, "", "0", "255", NULL, RESTART, SERVER,                   \
      "this server's client ID at the provider")                                                             \
    X(provider_secret_file, PATH, provider_secret_file, "", "0", "4000", NULL, RELOAD, SERVER,               \
      "file that contains the client secret; mode 0600")                                                     \
    X(provider_require, TEXT, provider.require, "", "0", "255", NULL, RESTART, SERVER,                       \
      "CLAIM=VALUE that every sign-in needs, or everybody")                                                  \
    X(provider_name, TEXT, provider.name, "", "0", "64", NULL, RESTART, SERVER,                              \
      "name on the sign-in button; empty: its host")                                                         \
    X(provider_subject, TEXT, provider.subject, "sub", "1", "255", NULL, RESTART, SERVER,                    \
      "claim that identifies a user; Entra needs oid")                                                       \
    X(provider_second_factor, CHOICE, provider.second_factor, "no", "no|yes", NULL, NULL, RESTART, SERVER,   \
      "the provider enforces a second factor")                                                               \
    X(provider_lapse, DURATION, provider.lapse_ms, "7d", "10s", "365d", NULL, RESTART, SERVER,               \
      "how long an account lasts without a sign-in")                                                         \
    X(push_origins, TEXT, http.push_origins, PUSH_ORIGINS_DEFAULT, "0", "1000", NULL, RELOAD, SERVER,        \
      "permitted push services; empty: no push")                                                             \
    X(allow_origin, TEXT, http.allow_origin, "", "0", "1000", NULL, RELOAD, SERVER,                          \
      "origins that may call the HTTP API (CORS); *: any")                                                   \
    X(advertise, PLACE, stream.advertise, "", "0", "255", NULL, RESTART, SERVER,                             \
      "address advertised to clients and servers; default: listen")                                          \
    X(proxy_from, NETWORKS, stream.proxy_from, "", NULL, NULL, NULL, RESTART, SERVER,                        \
      "trusted proxies that send a PROXY protocol header")                                                   \
    X(forwarded_from, NETWORKS, http.forwarded_from, "", NULL, NULL, NULL, RELOAD, SERVER,                   \
      "reverse proxies whose X-Forwarded-For header is trusted")                                             \
    X(secret, SECRET, stream.tree.secret, "", "1", "256", NULL, RELOAD, SERVER,                              \
      "server secret, shared by all federated servers")                                                      \
    X(secret_file, PATH, secret_file, "", "0", "4000", NULL, RELOAD, SERVER,                                 \
      "file that contains the server secret; mode 0600")                                                     \
    X(connect, TARGETS, stream.tree.connect, "", NULL, NULL, NULL, RELOAD, SERVER,                           \
      "parent server for federation; further entries are fallbacks")                                         \
    X(tls, CHOICE, tls, "off", "off|auto|file", NULL, NULL, RESTART, SERVER,                                 \
      "TLS for clients; auto: use a self-signed certificate")                                                \
    X(tls_certificate, PATH, tls_certificate, "", "0", "4000", NULL, RELOAD, SERVER,                         \
      "TLS certificate chain file (PEM)")                                                                    \
    X(tls_key, PATH, tls_key, "", "0", "4000", NULL, RELOAD, SERVER,                                         \
      "TLS private key file (PEM); mode 0600")                                                               \
    X(plaintext, CHOICE, plaintext, "no", "no|yes", NULL, NULL, RESTART, SERVER,                             \
      "allow remote clients and servers without TLS")                                                        \
    X(confine, CHOICE, confine, "yes", "no|yes", NULL, NULL, RESTART, SERVER,                                \
      "give up unneeded privileges and system calls")                                                        \
    X(backup_dir, PATH, backup.directory, NULL, "0", "4000", NULL, RELOAD, SERVER,                           \
      "directory for scheduled backups; empty: no backups")                                                  \
    X(backup_every, DURATION, backup.every_ms, "24h", "1s", "720h", NULL, RELOAD, SERVER,                    \
      "interval between scheduled backups, such as 1d")                                                      \
    X(backup_files, CHOICE, backup.files, NULL, "no|yes|shared", NULL, NULL, RELOAD, SERVER,                 \
      "back up uploaded files; shared: store each once")                                                     \
    X(backup_keep, COUNT, backup.keep, "7", "1", "10000", NULL, RELOAD, SERVER,                              \
      "number of scheduled backups to keep")                                                                 \
    X(cluster, TEXT, cluster.address, "", "0", "127", NULL, RESTART, CLUSTER,                                \
      "run as a cluster node that other nodes reach at HOST[:PORT]")                                         \
    X(join_file, PATH, cluster.join_file, "", "0", "4000", NULL, RESTART, CLUSTER,                           \
      "file that contains a cluster join token; -: standard input")                                          \
    X(join, SECRET, cluster.join, "", "0", "1000", NULL, RESTART, CLUSTER,                                   \
      "join token; other local users may see it, so prefer join_file")                                       \
    X(etcd, PATH, cluster.etcd, "etcd", "1", "4000", NULL, RESTART, CLUSTER,                                 \
      "etcd executable that the node runs")                                                                  \
    X(discover, CHOICE, cluster.discover, "no", "no|yes", NULL, NULL, RESTART, CLUSTER,                      \
      "find nodes on the local network by multicast")                                                        \
    X(voters, CHOICE, cluster.voters, "3", "1|2|3|5", NULL, NULL, RESTART, CLUSTER,                          \
      "target number of voting nodes")                                                                       \
    X(replace_after, DURATION, cluster.replace_after_ms, "5m", "5s", "720h", "0", RESTART, CLUSTER,          \
      "replace a voter that is offline this long; 0: never")                                                 \
    X(survive, DURATION, cluster.survive_ms, "0", "5s", "720h", "0", RESTART, CLUSTER,                       \
      "accept writes after this long without quorum; 0: never")                                              \
    X(announce_interval, DURATION, stream.tree.announce_interval_ms, "5s", "100ms", "1h", NULL, RELOAD,      \
      STREAM, "interval between announcements to other servers")                                             \
    X(register_timeout, DURATION, stream.tree.register_timeout_ms, "10s", "100ms", "10m", NULL, RELOAD,      \
      STREAM, "how long a registration waits for other servers")                                             \
    X(lock_window, DURATION, stream.tree.lock_window_ms, "60s", "1s", "1h", NULL, RELOAD, STREAM,            \
      "how long another server may cancel a registration")                                                   \
    X(lock_allowed_server, CHOICE, stream.tree.lock_allowed_server, "auto", "auto|yes|no", NULL, NULL,       \
      RELOAD, STREAM, "send the \"server\" field in LOCK_ALLOWED; auto: match the peer")                     \
    X(drain_timeout, DURATION, stream.drain_ms, "5s", "0", "10m", NULL, RELOAD, STREAM,                      \
      "time for clients to receive pending messages at shutdown")                                            \
    X(heartbeat, DURATION, stream.heartbeat_ms, "25s", "0", "10m", NULL, RELOAD, STREAM,                     \
      "interval between heartbeats to Herald's own clients")                                                 \
    X(shards, COUNT, workers, "0", "1", "256", "0", RESTART, STREAM,                                         \
      "worker threads for clients; 0: number of cores minus 1")                                              \
    X(max_message, SIZE, stream.max_message, "1MiB", "1KiB", "64MiB", NULL, RESTART, LIMITS,                 \
      "maximum message size")                                                                                \
    X(max_depth, COUNT, stream.max_depth, "64", "4", "1000", NULL, RESTART, LIMITS,                          \
      "maximum JSON nesting depth")                                                                          \
    X(max_connections, COUNT, visitors.most, "0", "1", "10000000", "0", RELOAD, LIMITS,                      \
      "connection limit; 0: derived from the open file limit")                                               \
    X(connections_per_address, COUNT, visitors.per_address, "4096", "0", "10000000", NULL, RELOAD, LIMITS,   \
      "connection limit per IP address; 0: no limit")                                                        \
    X(first_message_timeout, DURATION, stream.first_message_timeout_ms, "10s", "100ms", "1h", NULL, RELOAD,  \
      LIMITS, "time limit for a first message or an LDAP request")                                           \
    X(http_request_timeout, DURATION, http.request_timeout_ms, "30s", "100ms", "1h", NULL, RELOAD, LIMITS,   \
      "time limit for receiving an HTTP request")                                                            \
    X(http_idle_timeout, DURATION, http.idle_timeout_ms, "60s", "100ms", "1h", NULL, RELOAD, LIMITS,         \
      "time after which an idle HTTP connection is closed")                                                  \
    X(publish_limit, SIZE, stream.publish_limit, "0", "64KiB", "1GiB", "0", RELOAD, LIMITS,                  \
      "per-client rate limit: bytes/s times subscribers; 0: none")                                           \
    X(registers_per_minute, COUNT, desk.registers_per_minute, "60", "0", "1000000", NULL, RELOAD, LIMITS,    \
      "registrations and password resets per IP; 0: no limit")                                               \
    X(login_failures, COUNT, desk.login_failures, "5", "1", "1000000", NULL, RELOAD, LIMITS,                 \
      "failed logins per user and IP address before delays")                                                 \
    X(login_delay, DURATION, desk.login_delay_ms, "1s", "0", "1h", NULL, RELOAD, LIMITS,                     \
      "initial delay; doubles with each further failed login")                                               \
    X(login_delay_max, DURATION, desk.login_delay_max_ms, "30s", "0", "1h", NULL, RELOAD, LIMITS,            \
      "maximum login delay; at least login_delay")                                                           \
    X(reel_segments, COUNT, stream.reel_segments, "64", "4", "65536", NULL, RESTART, REEL,                   \
      "number of segments in the message ring buffer")                                                       \
    X(reel_segment_size, SIZE, stream.reel_segment_size, "0", "4KiB", "1GiB", "0", RESTART, REEL,            \
      "segment size; 0: derived from max_message, at least 1MiB")                                            \
    X(account_cache, SIZE, account_cache, "256MiB", "64KiB", "1024GiB", "0", RESTART, REEL,                  \
      "size of the account lookup cache; 0: disabled")                                                       \
    X(hash_threads, COUNT, desk.hash_threads, "0", "1", "256", "0", RESTART, HASH,                           \
      "password hashing threads; 0: half the number of cores")                                               \
    X(hash_queue, COUNT, desk.hash_queue, "4096", "1", "1000000", NULL, RESTART, HASH,                       \
      "maximum queued logins and registrations")                                                             \
    X(verified_ttl, DURATION, desk.verified_ms, "60s", "0", "1h", NULL, RELOAD, HASH,                        \
      "how long a successful password check is cached")                                                      \
    X(verified_entries, COUNT, desk.verified_entries, "4096", "0", "1000000", NULL, RESTART, HASH,           \
      "maximum number of cached password checks")                                                            \
    X(log_level, CHOICE, log_level, "info", "error|warn|info|debug", NULL, NULL, RELOAD, LOG,                \
      "minimum level of log messages")                                                                       \
    X(log_format, CHOICE, log_format, "text", "text|json", NULL, NULL, RELOAD, LOG,                          \
      "log format: key=value text, or one JSON object per line")                                             \
    X(private, CHOICE, retired.is_private, "no", "no|yes", NULL, NULL, RELOAD, RETIRED, "")                  \
    X(addresses, CHOICE, retired.addresses, "admin", "public|admin", NULL, NULL, RELOAD, RETIRED, "")
