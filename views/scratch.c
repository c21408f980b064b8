#include "views/scratch.h"

#include <stdlib.h>

#include "views/priv.h"

#define CHUNK_BYTES 4096 /* each live channel may have one */

struct scratch {
    struct fold_txn txn;
    struct overlay changes;
};

int scratch_new(struct views *views, enum view_topic topic, uint32_t partition,
                struct fold_txn **ret_txn)
{
    struct scratch *s = malloc(sizeof(*s));
    if (s == NULL) {
        return WEIR_ENOMEM;
    }
    s->txn = (struct fold_txn){.overlay = &s->changes, .arena = &s->txn.own, .is_scratch = true};
    txn_init(&s->txn, views, topic, partition);
    arena_init(&s->txn.own);
    overlay_init(&s->changes);
    s->changes.arena.chunk_size = CHUNK_BYTES;
    *ret_txn = &s->txn;
    return 0;
}

void scratch_free(struct fold_txn *txn)
{
    if (txn != NULL) {
        overlay_close(txn->overlay);
        free(container_of(txn, struct scratch, txn));
    }
}

int scratch_begin(struct fold_txn *txn)
{
    const struct view_partition *p =
        view_partition_get(txn->views, fold_topic(txn), fold_partition(txn));
    if (p == NULL || p->loading || txn->views->store == NULL) {
        return WEIR_EUNAVAILABLE;
    }
    txn->rules = p->rules;
    txn->offset = p->next;
    return 0;
}

void scratch_end(struct fold_txn *txn)
{
    arena_close(&txn->own);
}

uint64_t scratch_serial(struct fold_txn *txn)
{
    return ++txn->views->scratch_serial;
}
