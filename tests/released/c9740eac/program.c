// A program written for this release. It uses every function of herald.h.
//
//     program public SERVER USER PASSWORD         registers over TLS, publishes two messages and receives them
//     program room SERVER USER PASSWORD ROOM      publishes to a room and to everybody, and deletes the public message
//     program direct SERVER USER PASSWORD PEER    sends a direct message, edits it, and marks it as read
//     program files SERVER USER PASSWORD ROOM     prints the files of the room's first message
#include <herald.h>

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#define FIRST  "{\"type\":\"Note\",\"content\":\"first\"}"
#define SECOND "{\"type\":\"Note\",\"content\":\"second\"}"

// Each step starts when the event of the step before it arrives, so that the output has a fixed order.
typedef void reaction(herald *session, const struct herald_event *event, const char *target);

static void show(const struct herald_event *event) {
    static const char *const names[] = {
        [HERALD_CONNECTED] = "CONNECTED",   [HERALD_REGISTERED] = "REGISTERED",
        [HERALD_LOGGED_IN] = "LOGGED_IN",   [HERALD_ACTIVITY] = "ACTIVITY",
        [HERALD_REDIRECTED] = "REDIRECTED", [HERALD_LOST] = "LOST",
        [HERALD_ENDED] = "ENDED",           [HERALD_MET] = "MET",
    };
    printf("%s server=%s user=%s text=%s json=%.*s status=%d\n", names[event->kind], event->server,
           event->user, event->text, (int)event->json_len, event->json, (int)event->status);
}

// Polls like a program that has its own event loop.
static void turn(herald *session) {
    int wanted = herald_events(session);
    short events = (short)((wanted & HERALD_READ ? POLLIN : 0) | (wanted & HERALD_WRITE ? POLLOUT : 0));
    struct pollfd one = {.fd = herald_fd(session), .events = events};
    (void)poll(&one, 1, herald_timeout(session));
    herald_step(session);
}

static int receive_public(herald *session) {
    struct herald_event event;
    char key[128] = "";
    int received = 0;
    for (;;) {
        while (herald_next(session, &event) == 1) {
            show(&event);
            if (event.kind == HERALD_MET) (void)snprintf(key, sizeof key, "%s", event.text);
            if (event.kind == HERALD_MET && herald_know(session, event.server, key) != 0) return -1;
            if (event.kind == HERALD_ACTIVITY && ++received == 1)
                (void)herald_publish(session, SECOND, strlen(SECOND));
            if (event.kind == HERALD_ACTIVITY && received == 2) herald_logout(session);
            if (event.kind == HERALD_ENDED) return (int)event.status;
        }
        if (received == 0)
            turn(session);
        else
            herald_wait(session, -1);
    }
}

static void use_room(herald *session, const struct herald_event *event, const char *room) {
    if (event->kind == HERALD_PLACE && herald_left_out(session) == 0 && herald_unsent(session) == 0) {
        printf("PLACE cursor=%s\n", event->cursor[0] ? "yes" : "no");
        printf("to no room: %d\n", herald_publish_to(session, "", FIRST, strlen(FIRST)));
        (void)herald_publish_to(session, "unknown", FIRST, strlen(FIRST));
    } else if (event->kind == HERALD_LEFT_OUT) {
        printf("LEFT_OUT room=%s code=%s number=%" PRIu64 " last=%" PRIu64 "\n", event->room, event->code,
               event->number, herald_left_out(session));
        (void)herald_publish_to(session, room, FIRST, strlen(FIRST));
    } else if (event->kind == HERALD_ACTIVITY) {
        printf("ACTIVITY room=%s user=%s json=%.*s time=%s\n", event->room, event->user, (int)event->json_len,
               event->json, event->at_ms > 0 ? "yes" : "no");
        if (event->room[0])
            (void)herald_publish(session, FIRST, strlen(FIRST));
        else
            printf("delete: %d\n", herald_take_back(session, event->origin, event->number));
    } else if (event->kind == HERALD_GONE) {
        printf("GONE origin=%s\n", event->origin[0] ? "yes" : "no");
        herald_logout(session);
    }
}

static void use_direct(herald *session, const struct herald_event *event, const char *peer) {
    static int published;
    if (event->kind == HERALD_PLACE && !published++) {
        printf("no room: %d\n", herald_publish_keyed(session, NULL, NULL, "k", FIRST, strlen(FIRST)));
        printf("publish: %d\n", herald_publish_keyed(session, NULL, peer, "k", FIRST, strlen(FIRST)));
    } else if (event->kind == HERALD_STORED) {
        printf("STORED key=%s id=%s\n", event->key, event->id > 0 ? "yes" : "no");
        printf("edit: %d\n", herald_edit(session, "log.rooms", event->id, SECOND, strlen(SECOND)));
    } else if (event->kind == HERALD_EDITED) {
        printf("EDITED with=%s room_uuid=%s author=%s json=%.*s\n", event->with, event->room_uuid,
               event->author, (int)event->json_len, event->json);
        printf("mark: %d\n", herald_mark_read(session, NULL, peer, event->id));
    } else if (event->kind == HERALD_MARKED_READ) {
        printf("MARKED_READ with=%s id=%s\n", event->with, event->id > 0 ? "yes" : "no");
        herald_logout(session);
    }
}

static void print_files(herald *session, const struct herald_event *event, const char *room) {
    if (event->kind != HERALD_ACTIVITY || strcmp(event->room, room) != 0) return;
    puts(event->files);
    herald_logout(session);
}

static herald *open_session(const struct herald_options *options) {
    char error[256] = "";
    herald *session = herald_open(options, error, sizeof error);
    if (!session) puts(error);
    return session;
}

static int run(const struct herald_options *options, reaction *react, const char *target) {
    herald *session = open_session(options);
    if (!session) return 2;
    struct herald_event event = {.kind = HERALD_CONNECTED};
    while (event.kind != HERALD_ENDED) {
        if (herald_next(session, &event) == 1)
            react(session, &event, target);
        else
            herald_wait(session, -1);
    }
    herald_close(session);
    return (int)event.status;
}

static int run_public(struct herald_options options) {
    options.do_register = 1;
    options.connect_timeout_ms = 10000;
    options.give_up_ms = 20000;
    options.max_redirects = 4;
    options.max_message = 65536;
    options.max_unsent = 65536;
    options.tls = HERALD_TLS_FIRST_USE;
    herald *session = open_session(&options);
    if (!session) return 2;
    printf("has a version: %d\n", herald_version()[0] != 0);
    printf("not an object: %d\n", herald_publish(session, "[]", 2));
    printf("has an error: %d\n", herald_error(session)[0] != 0);
    printf("invalid key: %d\n", herald_know(session, options.servers[0], "none"));
    printf("published: %d\n", herald_publish(session, FIRST, strlen(FIRST)));
    printf("queued: %d\n", herald_unsent(session) >= strlen(FIRST));
    int status = receive_public(session);
    printf("unsent: %zu\n", herald_unsent(session));
    herald_close(session);
    return status;
}

int main(int argc, char **argv) {
    if (argc < 5) return 2;
    const char *const servers[] = {argv[2]};
    struct herald_options options = {.size = sizeof options,
                                     .servers = servers,
                                     .server_count = 1,
                                     .user = argv[3],
                                     .secret = argv[4],
                                     .once = 1};
    if (strcmp(argv[1], "public") == 0) return run_public(options);
    if (strcmp(argv[1], "room") == 0) {
        options.leave_out = options.rooms = 1;
        options.since = "";
        return run(&options, use_room, argv[5]);
    }
    if (strcmp(argv[1], "direct") == 0) {
        options.all_rooms = options.updates = 1;
        return run(&options, use_direct, argv[5]);
    }
    options.since = "1h";
    options.to = argv[5];
    options.files = 1;
    return run(&options, print_files, argv[5]);
}
