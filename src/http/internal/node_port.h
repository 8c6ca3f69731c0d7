// The HTTP port for traffic between cluster nodes. Only nodes and holders of a join token can connect.
//
//   POST /cluster/1/join   {"address":"HOST:PORT"}
//       Joins the cluster. 202 means retry. 200 returns the configuration that the new node needs.
//   GET  /cluster/1/standing?at=HOST:PORT,...
//       200 reports whether this node has quorum and whether the caller is in its cluster. `at` lists the
//       caller's own address and the nodes that the caller has found.
//   GET  /cluster/1/fork
//       200 returns the log position from which this node last recovered the cluster automatically.
//   GET  /cluster/1/image?from=N&of=IMAGE
//       Downloads a snapshot of the account database. 202 means retry from the start, 206 returns a chunk,
//       and 200 returns the last chunk. `of` is the Herald-Image header of the earlier chunks.
//   GET  /cluster/1/file?id=ID&size=N&from=N
//       200 returns up to 1 MiB of the first `size` bytes of an uploaded file. 404 means that this node lacks them.
//   GET  /cluster/1/file-witness?id=ID&journal=LOG&revision=N
//       200 allows the caller to skip a chunk for which it has no space (store/files/full_disk.h), and 404 does not.
//
// The 1 in the path is the protocol version. An incompatible change gets a new number, and older versions
// are served as long as nodes may still use them.
#pragma once

#include "http/proto/conn.h"

// Returns the connection callbacks for the port that cluster nodes use. They are a copy of `others`, the
// worker's normal callbacks, with the request handling replaced.
struct conn_ops node_port_ops(const struct conn_ops *others);
