/* Places the backed-up site on this machine: as one node, with the ports of the original. */
#ifndef CLIENTS_CLI_RESTORE_PLACE_H
#define CLIENTS_CLI_RESTORE_PLACE_H

#include "clients/cli/setup/machine.h"
#include "clients/cli/setup/site_address.h"

/* The node's own lines, which merge.h completes. `was` is the backup's configuration. `url` is the
 * site's new address; its url is "" if none was given. The caller frees the text. */
int place_node(const struct machine *machine, const struct config *was,
               const struct site_address *url, char **ret_text, struct error *err);

#endif
