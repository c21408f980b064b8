/* The rank of a session. A higher one takes the channel at once, any other only when the present
 * session is gone (standby.h). A claim carries it in front of the encoder's name: "[backup] OBS".
 * Nodes of older versions fold that like any name. Pure. */
#ifndef NODES_INGEST_RANK_H
#define NODES_INGEST_RANK_H

#include <stdbool.h>
#include <stddef.h>

enum rank { RANK_PLACEHOLDER, RANK_PULL, RANK_RERUN, RANK_BACKUP, RANK_PRIMARY };

const char *rank_name(enum rank rank);
/* True for a pulled source and a rerun: the server starts them, and nobody stops their attempts. */
bool rank_is_unattended(enum rank rank);
/* RANK_BACKUP for NULL and unknown names. */
enum rank rank_named(const char *name);
/* RANK_BACKUP if one of the texts around a stream key has the word "backup". */
enum rank rank_asked(const char *app, const char *name);
void rank_label(enum rank rank, const char *encoder, char *ret_label, size_t size);
enum rank rank_of_label(const char *label);

#endif
