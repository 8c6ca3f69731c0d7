// The world as one session sees it: what the session does there is noted, and the tests read it.
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "stream/clients/session.h"

#include <stdio.h>
#include <string.h>

struct world {
    struct session session;
    struct stream_settings settings; // all 0: anonymous and REGISTER are served
    char log[2048];                  // "reply LOGIN_SUCCESS 'logged in as user alice'; entered; ..."
    bool redirect;                   // `entered` sends a REDIRECT
    bool busy;                       // `publish` says not now
    unsigned finished;
    int activity; // what the messages carry: only its address matters
};

static const struct secret_key KEY = {{1, 2, 3}};

__attribute__((format(printf, 2, 3))) static inline void note(struct world *world, const char *format, ...) {
    size_t len = strlen(world->log);
    va_list arguments;
    va_start(arguments, format);
    if (len > 0) len += (size_t)snprintf(world->log + len, sizeof world->log - len, "; ");
    (void)vsnprintf(world->log + len, sizeof world->log - len, format, arguments);
    va_end(arguments);
}

static inline void on_reply(void *context, enum command command, const char *info) {
    struct world *world = context;
    assert_int_equal(world->finished, 0);
    note(world, "reply %s '%s'", command_name(command), info);
}

static inline void on_finish(void *context) {
    struct world *world = context;
    note(world, "finish");
    world->finished++;
}

static inline void on_ask_login(void *context, struct str username, struct str secret) {
    note(context, "ask login %.*s %.*s", (int)username.len, username.ptr, (int)secret.len, secret.ptr);
}

static inline void on_ask_register(void *context, struct str username, struct str secret) {
    note(context, "ask register %.*s %.*s", (int)username.len, username.ptr, (int)secret.len, secret.ptr);
}

static inline bool on_entered(void *context, bool again) {
    struct world *world = context;
    note(world, again ? "entered again" : "entered");
    return world->redirect;
}

static inline bool on_publish(void *context, const struct message *message, struct str user) {
    struct world *world = context;
    assert_ptr_equal(message->activity, &world->activity);
    note(world, world->busy ? "busy" : "publish as %.*s", (int)user.len, user.ptr);
    return !world->busy;
}

static inline bool on_take_back(void *context, const struct message *message, struct str user) {
    struct world *world = context;
    (void)message;
    note(world, world->busy ? "busy" : "take back as %.*s", (int)user.len, user.ptr);
    return !world->busy;
}

static inline void on_adopt(void *context) {
    note(context, "adopt");
}

static const struct session_ops OPS = {
    .reply = on_reply,
    .finish = on_finish,
    .ask_login = on_ask_login,
    .ask_register = on_ask_register,
    .entered = on_entered,
    .publish = on_publish,
    .take_back = on_take_back,
    .adopt = on_adopt,
};

static inline void begin(struct world *world) {
    *world = (struct world){0};
    session_init(&world->session, &OPS, world, &KEY, &world->settings);
}

static inline void end(struct world *world) {
    session_fini(&world->session);
}

#define WORLD(name)                                                                                          \
    __attribute__((cleanup(end))) struct world name;                                                         \
    begin(&(name))

static inline enum session_result say(struct world *world, enum command command, const char *username,
                                      const char *secret) {
    struct message message = {.command = command,
                              .username = str_of(username),
                              .secret = str_of(secret),
                              .activity = &world->activity};
    return session_message(&world->session, &message);
}

// What was noted since the last call.
static inline const char *noted(struct world *world) {
    static char log[sizeof world->log];
    memcpy(log, world->log, sizeof log);
    world->log[0] = '\0';
    return log;
}

static inline void alice_logs_in(struct world *world) {
    say(world, COMMAND_LOGIN, "alice", "rabbit");
    assert_string_equal(noted(world), "ask login alice rabbit");
    session_login_done(&world->session, true, "alice", NULL);
    assert_string_equal(noted(world), "reply LOGIN_SUCCESS 'logged in as user alice'; entered");
}
