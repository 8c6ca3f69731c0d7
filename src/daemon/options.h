// Every option of heraldd, once. From this table grow the flags, the keys of herald.conf, --help,
// --print-config, the checks, what SIGHUP may change, and the unit tests.
#pragma once

// Sections group --help and, as decoration, herald.conf: a key stands in its section or before the first.
#define OPTION_SECTIONS(X)                                                                                   \
    X(SERVER, "server", "Server")                                                                            \
    X(CLUSTER, "cluster", "Cluster")                                                                         \
    X(STREAM, "stream", "Stream and tree")                                                                   \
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
// value outside least..most that means something of its own, told in the help.
#define OPTIONS(X)                                                                                           \
    X(data, PATH, data, NULL, "1", "4000", NULL, RESTART, SERVER, "directory of the roll")                   \
    X(name, TEXT, name, NULL, "1", "64", NULL, RESTART, SERVER, "this server's name in the log")             \
    X(listen, LISTEN, stream.listen, "127.0.0.1:3780", NULL, NULL, NULL, RESTART, SERVER,                    \
      "where clients and servers connect; port 0: any free one")                                             \
    X(http, ADDRESS, http.listen, "auto", NULL, NULL, "auto|off", RESTART, SERVER,                           \
      "where the HTTP API is; auto: 127.0.0.1 and the port after listen's")                                  \
    X(web, CHOICE, http.web, "yes", "no|yes", NULL, NULL, RELOAD, SERVER,                                    \
      "whether there is a page for people, at / of the HTTP API")                                            \
    X(registration, CHOICE, http.registration, "open", "open|admin", NULL, NULL, RELOAD, SERVER,             \
      "who may create accounts over HTTP")                                                                   \
    X(stream_registration, CHOICE, stream.registration, "open", "open|closed", NULL, NULL, RELOAD, SERVER,   \
      "whether accounts may be made over the stream")                                                        \
    X(anonymous, CHOICE, stream.anonymous, "accept", "accept|refuse", NULL, NULL, RELOAD, SERVER,            \
      "whether who has no account may post and hear")                                                        \
    X(speakers, TEXT, stream.speakers, "", "0", "256", NULL, RELOAD, SERVER,                                 \
      "the group that alone may post to everybody")                                                          \
    X(directory, CHOICE, http.directory, "public", "public|authenticated|admin", NULL, NULL, RELOAD, SERVER, \
      "who may look up accounts, settings and changes")                                                      \
    X(addresses, CHOICE, http.addresses, "public", "public|admin", NULL, NULL, RELOAD, SERVER,               \
      "who is told the address that an account was made from")                                               \
    X(metrics, CHOICE, http.metrics, "public", "public|authenticated|admin", NULL, NULL, RELOAD, SERVER,     \
      "clients that may read /metrics")                                                                      \
    X(self_service, CHOICE, http.self_service, "all", "all|password", NULL, NULL, RELOAD, SERVER,            \
      "what users may change in their own account")                                                          \
    X(password_min, COUNT, desk.password_min, "1", "1", "64", NULL, RELOAD, SERVER,                          \
      "minimum number of characters in a new password")                                                      \
    X(address, TEXT, http.address, "", "0", "255", NULL, RELOAD, SERVER,                                     \
      "where people find the server's page, such as https://herald.example.org")                             \
    X(allow_origin, TEXT, http.allow_origin, "", "0", "1000", NULL, RELOAD, SERVER,                          \
      "origins whose web pages may use the HTTP API; *: any")                                                \
    X(advertise, PLACE, stream.advertise, "", "0", "255", NULL, RESTART, SERVER,                             \
      "where others are told to connect; empty: as listen")                                                  \
    X(proxy_from, NETWORKS, stream.proxy_from, "", NULL, NULL, NULL, RESTART, SERVER,                        \
      "proxies that tell who connects, by the PROXY protocol")                                               \
    X(forwarded_from, NETWORKS, http.forwarded_from, "", NULL, NULL, NULL, RELOAD, SERVER,                   \
      "reverse proxies whose X-Forwarded-For header is trusted")                                             \
    X(secret, SECRET, stream.tree.secret, "", "1", "256", NULL, RELOAD, SERVER,                              \
      "the server secret, shared by all servers of a tree")                                                  \
    X(secret_file, PATH, secret_file, "", "0", "4000", NULL, RELOAD, SERVER,                                 \
      "file that holds the server secret; mode 0600")                                                        \
    X(connect, TARGETS, stream.tree.connect, "", NULL, NULL, NULL, RELOAD, SERVER,                           \
      "parent in the tree; more of them are fallbacks")                                                      \
    X(tls, CHOICE, tls, "off", "off|auto|file", NULL, NULL, RESTART, SERVER,                                 \
      "TLS for clients; auto: with a certificate of its own making")                                         \
    X(tls_certificate, PATH, tls_certificate, "", "0", "4000", NULL, RELOAD, SERVER,                         \
      "file of the certificate, and those that vouch for it (PEM)")                                          \
    X(tls_key, PATH, tls_key, "", "0", "4000", NULL, RELOAD, SERVER, "file of its key (PEM); mode 0600")     \
    X(plaintext, CHOICE, plaintext, "no", "no|yes", NULL, NULL, RESTART, SERVER,                             \
      "whether clients of other machines may do without TLS")                                                \
    X(cluster, TEXT, cluster.address, "", "0", "127", NULL, RESTART, CLUSTER,                                \
      "be a member of a cluster, reached by the others at HOST[:PORT]")                                      \
    X(join_file, PATH, cluster.join_file, "", "0", "4000", NULL, RESTART, CLUSTER,                           \
      "file with a token that lets this machine into a cluster; -: standard input")                          \
    X(join, SECRET, cluster.join, "", "0", "1000", NULL, RESTART, CLUSTER,                                   \
      "the token itself, which others may see here")                                                         \
    X(etcd, PATH, cluster.etcd, "etcd", "1", "4000", NULL, RESTART, CLUSTER, "the etcd that a member runs")  \
    X(discover, CHOICE, cluster.discover, "no", "no|yes", NULL, NULL, RESTART, CLUSTER,                      \
      "whether members find each other on this network by multicast")                                        \
    X(voters, CHOICE, cluster.voters, "3", "1|3|5", NULL, NULL, RESTART, CLUSTER,                            \
      "how many members decide, when there are so many")                                                     \
    X(replace_after, DURATION, cluster.replace_after_ms, "5m", "5s", "720h", "0", RESTART, CLUSTER,          \
      "a standby decides for who was away so long; 0: never")                                                \
    X(survive, DURATION, cluster.survive_ms, "0", "5s", "720h", "0", RESTART, CLUSTER,                       \
      "without a majority so long, who is left goes on; 0: never")                                           \
    X(announce_interval, DURATION, stream.tree.announce_interval_ms, "5s", "100ms", "1h", NULL, RELOAD,      \
      STREAM, "how often servers tell each other of themselves")                                             \
    X(register_timeout, DURATION, stream.tree.register_timeout_ms, "10s", "100ms", "10m", NULL, RELOAD,      \
      STREAM, "how long a registration waits for other servers")                                             \
    X(lock_window, DURATION, stream.tree.lock_window_ms, "60s", "1s", "1h", NULL, RELOAD, STREAM,            \
      "how long another server may take back a registration")                                                \
    X(lock_allowed_server, CHOICE, stream.tree.lock_allowed_server, "auto", "auto|yes|no", NULL, NULL,       \
      RELOAD, STREAM, "whether LOCK_ALLOWED carries \"server\"; auto: where the peer does so")               \
    X(drain_timeout, DURATION, stream.drain_ms, "5s", "0", "10m", NULL, RELOAD, STREAM,                      \
      "how long clients may take what is pending at the stop")                                               \
    X(heartbeat, DURATION, stream.heartbeat_ms, "25s", "0", "10m", NULL, RELOAD, STREAM,                     \
      "how often Herald's own clients hear that the server is there")                                        \
    X(shards, COUNT, workers, "0", "1", "256", "0", RESTART, STREAM,                                         \
      "threads that serve clients; 0: one for each core but one")                                            \
    X(max_message, SIZE, stream.max_message, "1MiB", "1KiB", "64MiB", NULL, RESTART, LIMITS,                 \
      "longest line that is accepted")                                                                       \
    X(max_depth, COUNT, stream.max_depth, "64", "4", "1000", NULL, RESTART, LIMITS,                          \
      "deepest nesting of JSON that is accepted")                                                            \
    X(max_connections, COUNT, visitors.most, "0", "1", "10000000", "0", RELOAD, LIMITS,                      \
      "connections at a time; 0: as many as open files allow")                                               \
    X(connections_per_address, COUNT, visitors.per_address, "4096", "0", "10000000", NULL, RELOAD, LIMITS,   \
      "connections at a time from one address; 0: no limit")                                                 \
    X(first_message_timeout, DURATION, stream.first_message_timeout_ms, "10s", "100ms", "1h", NULL, RELOAD,  \
      LIMITS, "how long a connection may take to send its first line")                                       \
    X(http_request_timeout, DURATION, http.request_timeout_ms, "30s", "100ms", "1h", NULL, RELOAD, LIMITS,   \
      "how long an HTTP request may take to arrive")                                                         \
    X(http_idle_timeout, DURATION, http.idle_timeout_ms, "60s", "100ms", "1h", NULL, RELOAD, LIMITS,         \
      "how long an HTTP connection may do nothing")                                                          \
    X(publish_limit, SIZE, stream.publish_limit, "0", "64KiB", "1GiB", "0", RELOAD, LIMITS,                  \
      "a client's bytes/s times listeners; 0: no limit")                                                     \
    X(registers_per_minute, COUNT, desk.registers_per_minute, "60", "0", "1000000", NULL, RELOAD, LIMITS,    \
      "registrations from one address; 0: no limit")                                                         \
    X(login_failures, COUNT, desk.login_failures, "5", "1", "1000000", NULL, RELOAD, LIMITS,                 \
      "failed logins of a name from one address before delays")                                              \
    X(login_delay, DURATION, desk.login_delay_ms, "1s", "0", "1h", NULL, RELOAD, LIMITS,                     \
      "the first delay; doubles with each further failure")                                                  \
    X(login_delay_max, DURATION, desk.login_delay_max_ms, "30s", "0", "1h", NULL, RELOAD, LIMITS,            \
      "the longest delay; at least login_delay")                                                             \
    X(reel_segments, COUNT, stream.reel_segments, "64", "4", "65536", NULL, RESTART, REEL,                   \
      "segments of the ring that holds the latest activities")                                               \
    X(reel_segment_size, SIZE, stream.reel_segment_size, "0", "4KiB", "1GiB", "0", RESTART, REEL,            \
      "bytes of each; 0: what max_message needs, 1MiB or more")                                              \
    X(account_cache, SIZE, account_cache, "256MiB", "64KiB", "1024GiB", "0", RESTART, REEL,                  \
      "memory for accounts found by login; 0: none")                                                         \
    X(hash_threads, COUNT, desk.hash_threads, "0", "1", "256", "0", RESTART, HASH,                           \
      "threads that hash passwords; 0: one for every two cores")                                             \
    X(hash_queue, COUNT, desk.hash_queue, "4096", "1", "1000000", NULL, RESTART, HASH,                       \
      "logins and registrations that may wait for them")                                                     \
    X(verified_ttl, DURATION, desk.verified_ms, "60s", "0", "1h", NULL, RELOAD, HASH,                        \
      "how long a verified secret need not be hashed again")                                                 \
    X(verified_entries, COUNT, desk.verified_entries, "4096", "0", "1000000", NULL, RESTART, HASH,           \
      "how many verified secrets are remembered")                                                            \
    X(log_level, CHOICE, log_level, "info", "error|warn|info|debug", NULL, NULL, RELOAD, LOG,                \
      "the least important lines that are written")                                                          \
    X(log_format, CHOICE, log_format, "text", "text|json", NULL, NULL, RELOAD, LOG,                          \
      "how a line is written: key=value, or a JSON object")

// Flags with no key of their own: flag, the word for its value (NULL: none), what it means, help (NULL:
// another form of the one that has it). The one-letter pairs are those of the 2016 and 2018 skeletons of seed
// 004's course.
#define FLAGS(X)                                                                                             \
    X("-c", "FILE", CONFIG_FILE, "read options from FILE (herald.conf)")                                     \
    X("--config", "FILE", CONFIG_FILE, NULL)                                                                 \
    X("--check", NULL, CHECK, "check the options, say what is wrong, start nothing")                         \
    X("--print-config", NULL, PRINT, "print a herald.conf of the options in force")                          \
    X("-h", NULL, HELP, NULL)                                                                                \
    X("--help", NULL, HELP, "print this")                                                                    \
    X("--version", NULL, VERSION, "print the version")                                                       \
    X("-lp", "PORT", COURSE_LISTEN_PORT, "the port of --listen")                                             \
    X("-lh", "HOST", COURSE_LISTEN_HOST, "--advertise, and the host of --listen if numeric")                 \
    X("-rp", "PORT", COURSE_CONNECT_PORT, "the port of --connect")                                           \
    X("-rh", "HOST", COURSE_CONNECT_HOST, "the host of --connect (localhost)")                               \
    X("-s", "SECRET", COURSE_SECRET, "--secret")                                                             \
    X("-a", "MILLISECONDS", COURSE_ANNOUNCE, "--announce-interval")
