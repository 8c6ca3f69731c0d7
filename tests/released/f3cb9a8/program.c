// A program written for this release. It uses the functions and fields of herald.h that release 0.1.0 did not have.
//
//     program SERVER USER PASSWORD ROOM      publishes to a room and to everybody, then deletes the public message
#include <herald.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define MESSAGE "{\"type\":\"Note\",\"content\":\"hello\"}"

// Each step starts when the event of the step before it arrives, so that the output has a fixed order.
static void react(herald *session, const struct herald_event *event, const char *room) {
    if (event->kind == HERALD_PLACE && herald_left_out(session) == 0 && herald_unsent(session) == 0) {
        printf("PLACE cursor=%s\n", event->cursor[0] ? "yes" : "no");
        printf("to no room: %d\n", herald_publish_to(session, "", MESSAGE, strlen(MESSAGE)));
        (void)herald_publish_to(session, "unknown", MESSAGE, strlen(MESSAGE));
    } else if (event->kind == HERALD_LEFT_OUT) {
        printf("LEFT_OUT room=%s code=%s number=%" PRIu64 " last=%" PRIu64 "\n", event->room, event->code,
               event->number, herald_left_out(session));
        (void)herald_publish_to(session, room, MESSAGE, strlen(MESSAGE));
    } else if (event->kind == HERALD_ACTIVITY) {
        printf("ACTIVITY room=%s user=%s json=%.*s time=%s\n", event->room, event->user, (int)event->json_len,
               event->json, event->at_ms > 0 ? "yes" : "no");
        if (event->room[0])
            (void)herald_publish(session, MESSAGE, strlen(MESSAGE));
        else
            printf("delete: %d\n", herald_take_back(session, event->origin, event->number));
    } else if (event->kind == HERALD_GONE) {
        printf("GONE origin=%s\n", event->origin[0] ? "yes" : "no");
        herald_logout(session);
    }
}

int main(int argc, char **argv) {
    char error[256] = "";
    if (argc != 5) return 2;
    const char *const servers[] = {argv[1]};
    struct herald_options options = {.size = sizeof options,
                                     .servers = servers,
                                     .server_count = 1,
                                     .user = argv[2],
                                     .secret = argv[3],
                                     .once = 1,
                                     .leave_out = 1,
                                     .since = "",
                                     .rooms = 1};
    herald *session = herald_open(&options, error, sizeof error);
    if (!session) {
        puts(error);
        return 2;
    }
    struct herald_event event = {.kind = HERALD_CONNECTED};
    while (event.kind != HERALD_ENDED) {
        if (herald_next(session, &event) == 1)
            react(session, &event, argv[4]);
        else
            herald_wait(session, -1);
    }
    herald_close(session);
    return (int)event.status;
}
