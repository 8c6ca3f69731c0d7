// The other members of a cluster: learnt from what one of them answers, and asked when the servers that were named are gone.
// They are kept in ~/.local/state/herald/members, a line each:
//
//   http://10.0.0.1:3781 1763650000 http://10.0.0.2:3781
//   server that was named  when     who is in its cluster, too; `-`: nobody
//
// What a server says makes nobody trusted. A member is asked in the way of the server that told of it: with TLS it has to have
// the same key, or to be vouched for; and in the clear only on this machine, if that one is here, or only elsewhere.
#pragma once

#include "wire/value.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define KNOWN_NODES_MOST     31 // of a cluster; others are not asked
#define KNOWN_NODES_URL_SIZE 160

struct api;

struct known_nodes {
    struct member_learnt {
        char url[KNOWN_NODES_URL_SIZE];
        size_t by; // the server that told of it: its number among those that are asked
    } all[KNOWN_NODES_MOST];
    size_t count;
    int64_t asked_s; // when, since 1970; 0: never
};

void known_nodes_recall(
    struct api *api); // those that are remembered are asked, too, of the servers that were named
// Asks who is in the cluster now, without a word: once in a while, when a server was reached.
void known_nodes_learn(struct api *api);
// The same from an answer (GET /v1/cluster) of the server that is asked as number `by`; NULL: it is in none.
void known_nodes_take(struct api *api, const struct value *cluster, size_t by);

// "10.0.0.2:3781" or "0.0.0.0:3781", of a member at `address`, as a URL like that of the server which told of it. False: there is
// no way to it that we may take.
bool known_nodes_url(const char *teller, struct str http, struct str address, char url[KNOWN_NODES_URL_SIZE]);
bool known_nodes_is_here(const char *url); // on this machine
