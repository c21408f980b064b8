/* Brings back the configuration and the files that it names. Calls block. */
#ifndef CLIENTS_CLI_RESTORE_SETUP_H
#define CLIENTS_CLI_RESTORE_SETUP_H

#include <limits.h>

#include "clients/backup/reader.h"
#include "clients/cli/restore/merge.h"

struct setup {
    struct config config; /* of the new node, complete */
    struct config was;    /* of the node that the backup ran with */

    char public_key[BACKUP_KEY_TEXT_MAX]; /* of the backup; set by the caller */
    uint32_t partitions;                  /* as in struct merge; set by the caller */

    /* Internals */
    struct config earlier;
    struct backup *backup;
    const char *path;
    char folder[PATH_MAX + 16];
    char *own, *old;
    struct names files;
    struct merge merge;
    bool exists;
};

/* Fills in a zeroed setup, and writes nothing. The file at `path` may be incomplete, or absent.
 * Erased data comes back as it was at `undeleted_ms`; 0: none does. */
int setup_plan(struct setup *s, struct backup *backup, const char *path, int64_t undeleted_ms,
               struct error *err);
/* Writes what is missing, and says so on stderr. Existing key files are kept. */
int setup_write(struct setup *s, struct error *err);
/* Also after a failure. */
void setup_close(struct setup *s);

#endif
