/* The files that `weir https` gives a node, as a JSON object with the texts `cert`, `key` and
 * `plan`. Calls block. */
#ifndef NODES_PROGRAM_CERTIFICATES_FILES_H
#define NODES_PROGRAM_CERTIFICATES_FILES_H

#include <jansson.h>
#include <stdbool.h>

#include "base/error.h"

/* Sets the members whose files can be read. Takes `texts`, and returns it or NULL. */
json_t *certificate_files_read(const char *data_dir, json_t *texts);

struct certificate_offer {
    const json_t *texts;        /* each may be missing */
    const char *protected_host; /* https_protected_host */
    bool is_from_peer;          /* then the certificate is taken only if it succeeds the own one */
};
/* An older plan is ignored. WEIR_EEXISTS: only the own certificate has the protected host, and
 * the offer has no member `may_lack_site`. */
int certificate_files_take(const char *data_dir, const struct certificate_offer *offer,
                           bool *ret_is_replaced, struct error *err);

#endif
