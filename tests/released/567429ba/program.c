// A program written for this release. It uses the fields of herald.h that the earlier recordings lack.
//
//     program SERVER USER PASSWORD ROOM      prints the files of the room's first message
#include <herald.h>

#include <stdio.h>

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
                                     .since = "1h",
                                     .to = argv[4],
                                     .files = 1};
    herald *session = herald_open(&options, error, sizeof error);
    if (!session) {
        puts(error);
        return 2;
    }
    struct herald_event event = {.kind = HERALD_CONNECTED};
    while (event.kind != HERALD_ACTIVITY && event.kind != HERALD_ENDED)
        if (herald_next(session, &event) != 1) herald_wait(session, -1);
    if (event.kind == HERALD_ACTIVITY) puts(event.files);
    herald_close(session);
    return event.kind != HERALD_ACTIVITY;
}
