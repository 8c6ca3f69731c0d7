// A program written for this release. It uses the functions and fields of herald.h that the earlier recordings lack.
//
//     program SERVER USER PASSWORD PEER      sends a direct message, edits it, and marks it as read
#include <herald.h>

#include <stdio.h>
#include <string.h>

#define FIRST  "{\"content\":\"hello\"}"
#define SECOND "{\"content\":\"hello again\"}"

// Each step starts when the event of the step before it arrives, so that the output has a fixed order.
static void react(herald *session, const struct herald_event *event, const char *peer) {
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
                                     .all_rooms = 1,
                                     .updates = 1};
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
