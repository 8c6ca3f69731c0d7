// cluster: who is in it, and who comes and goes.
#pragma once

struct buf;
struct value;
// What /v1/cluster tells, in lines for a person. -1: memory is out.
int cluster_write(const struct value *cluster, struct buf *out);
