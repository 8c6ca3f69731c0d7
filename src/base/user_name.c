// The names of this machine's users. See user_name.h.
#include "base/user_name.h"

#include "base/text.h"

#include <pwd.h>
#include <stdio.h>

bool user_name(uid_t user, char name[USER_NAME_SIZE]) {
    struct passwd entry, *known = NULL;
    char strings[1024];
    if (getpwuid_r(user, &entry, strings, sizeof strings, &known) == 0 && known != NULL &&
        str_copy(str_of(known->pw_name), name, USER_NAME_SIZE))
        return true;
    (void)snprintf(name, USER_NAME_SIZE, "%u", (unsigned)user);
    return false;
}
