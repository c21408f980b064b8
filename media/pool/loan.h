/* The pictures that one worker reads in a pool (pool.h), on the node's side.
 *
 * The worker gets a picture's place, and names that place in its part. It may read a picture until
 * the picture is in a part and the next key frame has come. The worker is not trusted: a part can
 * name only whole pictures of its loan, each once and in their order. One thread. */
#ifndef MEDIA_POOL_LOAN_H
#define MEDIA_POOL_LOAN_H

#include "media/pool/pool.h"
#include "media/worker_wire.h"

#define LOAN_PICTURES_MAX 16384

struct loan;

/* With one reference. NULL: `pool` is NULL, or out of memory. */
struct loan *loan_new(struct pool *pool);
struct loan *loan_ref(struct loan *l);
void loan_unref(struct loan *l); /* may be NULL */
struct pool *loan_pool(const struct loan *l);

/* Call it for each picture of track 0. True: a LENT frame was appended to `out`. False: the worker
 * needs the picture itself. `l` may be NULL. */
bool loan_lend(struct loan *l, const struct wire_video *picture, struct bytes *out);
/* Writes the wire_part_size bytes of a part to `to`, and releases the pictures that the worker no
 * longer needs. WEIR_EPROTO. `l` may be NULL. */
int loan_gather(struct loan *l, const struct wire_part *part, uint8_t *to);

#endif
