/* Writes a new node's files, with their owner and mode. Calls block. */
#ifndef NODES_COMMANDS_SETUP_FILES_H
#define NODES_COMMANDS_SETUP_FILES_H

#include "base/bytes.h"
#include "nodes/commands/setup/machine.h"

#define FILES_TLS "tls" /* the folder beside the configuration */

/* Other users can read none of them. Only for a packaged node do the three differ. */
enum file_access {
    FILE_PRIVATE, /* of the caller; the node can't read it */
    FILE_SHARED,  /* of the caller; the node can read it */
    FILE_OF_NODE,
};

/* Also creates the folders above it. An existing folder keeps its owner and mode, except a
 * packaged node's MACHINE_DATA. */
int files_make_folder(const struct machine *m, const char *path, enum file_access access,
                      struct error *err);
/* Replaces the file as a whole, and durably. `path` is absolute. The folder of a packaged node's
 * FILE_OF_NODE must not be a link. */
int files_write(const struct machine *m, const char *path, const void *data, size_t len,
                enum file_access access, struct error *err);
int files_sync_parent(const char *path, struct error *err);
/* Starts `out` with the file, and a zero byte that is not counted; both fit into `max`. The caller
 * closes it, also after a failure. */
int files_read(const char *path, size_t max, struct bytes *out, struct error *err);
/* Creates the node's certificate with the authority in FILES_TLS, and that too if there is none.
 * Files of an interrupted command are used again. */
int files_make_certificate(const struct machine *m, const struct config_node *node,
                           struct error *err);
/* Lets the services read NAME.pem, and NAME.key, if root has given `dir` to their group. */
int files_share_certificate(const char *dir, const char *name, bool with_key, struct error *err);

#endif
