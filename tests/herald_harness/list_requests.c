// Prints every request that heraldd knows, from the tables that it dispatches on. One line is one of:
//
//   http METHOD PATH public|guarded
//   tcp COMMAND
//   ldap NAME REQUEST_TAG RESPONSE_TAG
#include "http/routes.h"
#include "ldap/protocol.h"
#include "wire/message.h"

#include <stdio.h>

int main(void) {
    const struct route *route;
    for (unsigned i = 0; (route = route_at(i)) != NULL; i++) {
        bool is_public = route->who == WHO_ANYONE || route->who == WHO_VISITOR || route->who == WHO_SIGNS_IN;
        printf("http %s %s %s\n", http_method_name(route->method), route->path,
               is_public ? "public" : "guarded");
    }
    for (enum command command = 0; command < COMMAND_COUNT; command++)
        printf("tcp %s\n", command_name(command));
#define PRINT_OPERATION(id, name, request, response) printf("ldap %s %d %d\n", name, request, response);
    LDAP_OPERATIONS(PRINT_OPERATION)
#undef PRINT_OPERATION
    return 0;
}
