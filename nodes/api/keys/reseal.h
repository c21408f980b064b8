/* Encrypts records of the topic `private` again, with the key in use.
 *
 * That topic keeps the newest record of a name, so a rewritten one can overtake a user's change.
 * The resealer sees such a change when it is folded, and writes it once more. Front loop. */
#ifndef NODES_API_KEYS_RESEAL_H
#define NODES_API_KEYS_RESEAL_H

#include "nodes/api/api.h"

struct resealer;

/* NULL: out of memory. */
struct resealer *resealer_new(struct api *api);
/* It is freed when its writes have ended. May be NULL. */
void resealer_free(struct resealer *r);

enum reseal_result {
    RESEAL_MORE,     /* call again */
    RESEAL_WRITING,  /* call again, later */
    RESEAL_FAILED,   /* the same; the view could not be read */
    RESEAL_COMPLETE, /* a whole pass has found no record with an earlier key */
};
/* Examines a few records. */
enum reseal_result resealer_step(struct resealer *r);
/* The next step starts a new pass. */
void resealer_rewind(struct resealer *r);

#endif
