// The port between members of a cluster: HTTP that only they, and who has a join token, get through to.
//
//   POST /cluster/1/join   {"address":"HOST:PORT"}   ──► 202: ask again; 200: what a member must know
//   GET  /cluster/1/standing?at=HOST:PORT,...        ──► 200: has it a majority; is who asks one of its members? `at`:
//                                                        where who asks is, and whom it has found
//   GET  /cluster/1/image?from=N&of=IMAGE            ──► 202: ask again, from the beginning; 206: a piece of the roll;
//                                                        200: the last one. `of`: the image of the pieces before, as
//                                                        Herald-Image has named it
//
// 1 is the version: what changes its meaning is another number, and older ones are served as long as they are about.
#pragma once

#include "http/proto/conn.h"

// What connections of that port are served with; `others`: those of the worker's own, whose ends are the same.
struct conn_ops node_port_ops(const struct conn_ops *others);
