// The options that select stored messages, as rows of CLI_OPTIONS (cli/options.h).
#pragma once

#define CLI_HISTORY_OPTIONS(X)                                                                               \
    X(thread, "--thread", NULL, "ID", ONE, CLI_IN(post) | CLI_IN(history), "use the thread of this message") \
    X(search, "--search", NULL, "WORDS", ONE, CLI_IN(history),                                               \
      "only messages that contain all of these words")                                                       \
    X(before, "--before", NULL, "ID", ONE, CLI_IN(history), "only messages older than this one")             \
    X(after, "--after", NULL, "ID", ONE, CLI_IN(history),                                                    \
      "read forwards from this message; 0 is the beginning")                                                 \
    X(limit, "--limit", NULL, "N", ONE, CLI_IN(history), "print at most N messages")                         \
    X(unread, "--unread", NULL, NULL, NONE, CLI_IN(history), "read forwards from your read marker")          \
    X(mark_read, "--mark-read", NULL, NULL, NONE, CLI_IN(history),                                           \
      "move your read marker to the last printed message")                                                   \
    X(by, "--by", NULL, "LOGIN", ONE, CLI_IN(message) | CLI_IN(history), "the author's login or UUID")
