/* Numbers batches, so that the log detects repeated ones: producer id, epoch and sequence
 * (log/producers.h). Each partition has its own random id and numbers its records from 0.
 *
 * The log accepts nothing behind a missing number. So if a sent batch is abandoned (timed out, or
 * refused permanently), the sequence ends. The partition continues with the next epoch, from 0.
 * That also fences copies of old batches that are still in flight.
 *
 * The new epoch must wait while a batch may be stored already. With another number it would be
 * stored twice (KIP-360 analyses this for Kafka). A batch whose every attempt was refused may be
 * renumbered. */
#include <assert.h>

#include "clients/log/client_priv.h"
#include "log/records/batch_priv.h"

#define SEQUENCE_MASK 0x7fffffffu

static void restart(struct client_partition *p)
{
    struct env *env = p->topic->client->env;
    struct numbering *n = &p->numbering;
    const struct named *named = &p->topic->client->named;
    if (named->name != NULL) {
        n->id = named->id;
        n->epoch = (int16_t)named->epoch;
    } else if (n->id < 0 || n->epoch == INT16_MAX) {
        n->id = (int64_t)(env_random_u64(env) >> 1);
        n->epoch = 0;
    } else {
        n->epoch++;
    }
    n->next = 0;
    n->over = false;
}

static void set_number(struct batch *b, struct batch_producer producer)
{
    b->builder.producer = producer;
    if (b->finished) {
        batch_set_producer(b->data.data, &producer);
    } else {
        if (b->partition->topic->client->transaction.is_required) {
            store_be16(b->data.data + AT_ATTRIBUTES, BATCH_ATTRIBUTE_TRANSACTIONAL);
        }
        int size = batch_finish(&b->builder);
        assert(size > 0); /* it has records, and their space was reserved */
        (void)size;
        b->finished = true;
    }
    b->numbered = true;
}

void numbering_give(struct client_partition *p, struct batch *b)
{
    struct numbering *n = &p->numbering;
    if (b->numbered) {
        return;
    }
    if (n->id < 0) {
        restart(p);
    }
    struct batch_producer producer = {
        .id = n->id, .epoch = n->epoch, .sequence = (int32_t)n->next, .records = b->n_records};
    set_number(b, producer);
    n->next = (n->next + b->n_records) & SEQUENCE_MASK;
}

void numbering_inherit(struct batch *piece, const struct batch *whole)
{
    struct batch_producer producer = whole->builder.producer;
    uint32_t first = (uint32_t)(piece->order - whole->order);
    assert(whole->numbered);
    producer.sequence = (int32_t)(((uint32_t)producer.sequence + first) & SEQUENCE_MASK);
    producer.records = piece->n_records;
    set_number(piece, producer);
}

bool numbering_allows(const struct client_partition *p, const struct batch *b)
{
    return !p->numbering.over || b->maybe_stored;
}

void numbering_give_up(struct client_partition *p, const struct batch *b)
{
    p->numbering.over = p->numbering.over || b->numbered;
}

/* A transaction has one epoch, and no batch of an earlier one is left. */
static void settle_in_transaction(struct client_partition *p)
{
    struct weir_client *c = p->topic->client;
    if (p->numbering.id != c->named.id || p->numbering.epoch != (int32_t)c->named.epoch) {
        restart(p);
    } else if (p->numbering.over) {
        transaction_note_result(c, p->topic->name, WEIR_ESEQUENCE);
    }
}

void numbering_settle(struct client_partition *p)
{
    if (p->topic->client->transaction.is_required) {
        settle_in_transaction(p);
        return;
    }
    if (!p->numbering.over || p->n_inflight > 0) {
        return;
    }
    LIST_FOREACH(it, &p->waiting)
    {
        if (list_entry(it, struct batch, link)->maybe_stored) {
            return;
        }
    }
    if (!numbering_ready(p)) {
        return;
    }
    LIST_FOREACH(it, &p->waiting)
    {
        list_entry(it, struct batch, link)->numbered = false;
    }
    restart(p);
}

bool numbering_ready(struct client_partition *p)
{
    struct named *named = &p->topic->client->named;
    const struct numbering *n = &p->numbering;
    if (named->name == NULL) {
        return true;
    }
    /* The coordinator assigns its epochs; `over` means that the next one is needed. */
    bool used = n->over && n->id == named->id && n->epoch >= (int32_t)named->epoch;
    if (named->id >= 0 && !used) {
        return true;
    }
    named->wanted = true;
    named_ask(p->topic->client);
    return false;
}
