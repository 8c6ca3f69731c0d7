// Reads the variables, the default data directory and the saved login. See probes.h.
#include "cli/connect/probes.h"

#include "base/nearest.h"
#include "cli/connect/saved_login.h"
#include "wire/control_socket.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char *variable(const char *name) {
    const char *value = getenv(name);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

static const char *find_misspelled_variable(void) {
    for (char **each = environ; *each != NULL; each++) {
        if (strncmp(*each, "HERALD", strlen("HERALD")) != 0) continue;
        struct nearest one_edit = {.typed = {*each, strcspn(*each, "=")}, .best = 2};
        if ((nearest_offer(&one_edit, "HERALD_SERVERS") || nearest_offer(&one_edit, "HERALD_DATA")) &&
            one_edit.best == 1)
            return *each;
    }
    return NULL;
}

static bool has_file(const char *directory, const char *name) {
    char path[PLACE_MAX];
    return snprintf(path, sizeof path, "%s/%s", directory, name) < PLACE_MAX && access(path, F_OK) == 0;
}

static bool is_same_directory(const char *one, const char *other) {
    struct stat a, b;
    return one != NULL && other != NULL && stat(one, &a) == 0 && stat(other, &b) == 0 &&
           a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

// An ordinary user's default directory also holds the client's own files, so its existence proves nothing.
static void find_default_directory(struct probe_results *results) {
    struct probes *probes = &results->probes;
    char *directory = results->default_directory;
    if (place_data(0, directory, &results->directory_failure) == 0) {
        probes->default_directory = directory;
        probes->has_default_data = has_file(directory, "state.db") || has_file(directory, CONTROL_FILE);
    } else {
        probes->directory_failure = results->directory_failure.text;
        probes->has_default_data = results->directory_failure.code != ERR_ABSENT; // herald.conf is faulty.
    }
}

int probes_take(struct probe_results *results, const struct args *args, struct err *err) {
    struct probes *probes = &results->probes;
    *results = (struct probe_results){0};
    probes->servers = variable("HERALD_SERVERS");
    probes->data = variable("HERALD_DATA");
    probes->misspelled = find_misspelled_variable();
    probes->token = access_token_find_default();
    const char *named = args->data != NULL ? args->data : probes->data;
    find_default_directory(results);
    if (saved_login_read(&probes->login, &results->login_text, err) != 0) return -1;
    probes->is_login_directory =
        is_same_directory(probes->login.directory, named != NULL ? named : probes->default_directory);
    return 0;
}
