// The flags of heraldd that have no key in herald.conf. daemon/options.h has all others.
#pragma once

// The columns are the flag, the name of its value (NULL: none), its meaning, and its help (NULL: it is an alias).
// The flags from -lp on are those of the 2016 and 2018 course servers that share the TCP protocol.
#define FLAGS(X)                                                                                             \
    X("-c", "FILE", CONFIG_FILE, "read options from FILE (herald.conf)")                                     \
    X("--config", "FILE", CONFIG_FILE, NULL)                                                                 \
    X("--check", NULL, CHECK, "check the configuration, and the disk space for an upgrade")                  \
    X("--print-config", NULL, PRINT, "print the effective configuration as a herald.conf")                   \
    X("-h", NULL, HELP, NULL)                                                                                \
    X("--help", NULL, HELP, "print this help")                                                               \
    X("--version", NULL, VERSION, "print the version")                                                       \
    X("-lp", "PORT", COURSE_LISTEN_PORT, "the port of --listen")                                             \
    X("-lh", "HOST", COURSE_LISTEN_HOST, "--advertise, and the host of --listen if numeric")                 \
    X("-rp", "PORT", COURSE_CONNECT_PORT, "the port of --connect")                                           \
    X("-rh", "HOST", COURSE_CONNECT_HOST, "the host of --connect (localhost)")                               \
    X("-s", "SECRET", COURSE_SECRET, "--secret")                                                             \
    X("-a", "MILLISECONDS", COURSE_ANNOUNCE, "--announce-interval")
