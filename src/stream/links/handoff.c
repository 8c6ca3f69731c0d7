// Allocates and frees the record that passes a server's connection to the main thread. See handoff.h.
#include "stream/links/handoff.h"

#include <stdlib.h>

struct handoff *handoff_new(const struct address *from, struct str line) {
    struct handoff *adoption = calloc(1, sizeof *adoption);
    if (adoption == NULL) return NULL;
    adoption->connection.fd = -1;
    adoption->from = *from;
    if (buf_append_str(&adoption->line, line) == 0) return adoption;
    free(adoption);
    return NULL;
}

void handoff_free(struct handoff *adoption) {
    tls_tunnel_end_close(&adoption->connection);
    buf_wipe(&adoption->line);
    framer_fini(&adoption->framer);
    free(adoption);
}
