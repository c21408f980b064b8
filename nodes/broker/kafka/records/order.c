#include "nodes/broker/kafka/records/order.h"

#include <stdlib.h>
#include <sys/param.h>

#include "log/producers.h"

struct order_block {
    uint64_t partition;
    uint32_t checksum;                  /* of the first failed batch */
    uint64_t first_serial, last_serial; /* of the requests with failed batches */
    uint64_t answered_ns;               /* when the last of these errors was sent; 0: not yet */
    uint64_t refused_ns;                /* when it last kept a batch out */
};

void batch_order_init(struct batch_order *o)
{
    *o = (struct batch_order){0};
    list_init(&o->unanswered);
}

void batch_order_close(struct batch_order *o)
{
    free(o->blocks);
}

void batch_order_begin(struct batch_order *o, struct order_request *request)
{
    request->serial = o->n_requests++;
    list_push_back(&o->unanswered, &request->link);
}

void batch_order_end(struct batch_order *o, struct order_request *request, uint64_t now_ns)
{
    list_remove(&request->link);
    uint64_t oldest = o->n_requests; /* replies are sent in order */
    if (!list_empty(&o->unanswered)) {
        oldest = list_entry(o->unanswered.next, struct order_request, link)->serial;
    }
    for (unsigned i = 0; i < o->n_blocks; i++) {
        struct order_block *block = &o->blocks[i];
        if (block->answered_ns == 0 && block->last_serial < oldest) {
            block->answered_ns = now_ns;
        }
    }
}

static bool is_in_force(const struct order_block *block, uint64_t received_ns, uint64_t now_ns)
{
    if (block->answered_ns == 0 || received_ns < block->answered_ns + ORDER_CROSSING_NS) {
        return true;
    }
    return now_ns < block->refused_ns + ORDER_BURST_NS &&
           now_ns < block->answered_ns + ORDER_BLOCK_MAX_NS;
}

/* Also removes the blocks that have ended. */
static struct order_block *find(struct batch_order *o, const struct order_batch *batch,
                                uint64_t now_ns)
{
    unsigned i = 0;
    while (i < o->n_blocks) {
        if (!is_in_force(&o->blocks[i], batch->request->received_ns, now_ns)) {
            o->blocks[i] = o->blocks[--o->n_blocks];
        } else if (o->blocks[i].partition == batch->partition) {
            return &o->blocks[i];
        } else {
            i++;
        }
    }
    return NULL;
}

bool batch_order_block(struct batch_order *o, const struct order_batch *failed, uint64_t now_ns)
{
    uint64_t serial = failed->request->serial;
    struct order_block *block = find(o, failed, now_ns);
    o->unaware_serial = MAX(o->unaware_serial, serial + PRODUCER_BATCHES);
    if (block == NULL) {
        struct order_block *more = NULL;
        if (o->n_blocks < ORDER_BLOCKS_MAX) {
            more = realloc(o->blocks, (o->n_blocks + 1) * sizeof(*more));
        }
        if (more == NULL) {
            return false;
        }
        o->blocks = more;
        block = &o->blocks[o->n_blocks++];
        *block = (struct order_block){.partition = failed->partition, .first_serial = UINT64_MAX};
    }
    if (serial < block->first_serial) { /* a proposal may fail later than the batches behind it */
        block->first_serial = serial;
        block->checksum = failed->checksum;
    }
    block->last_serial = MAX(block->last_serial, serial);
    block->answered_ns = 0;
    return true;
}

bool batch_order_admits(struct batch_order *o, const struct order_batch *batch, uint64_t now_ns)
{
    struct order_block *block = find(o, batch, now_ns);
    if (block == NULL) {
        return true;
    }
    if (block->checksum == batch->checksum) {
        *block = o->blocks[--o->n_blocks];
        return true;
    }
    block->refused_ns = now_ns;
    return false;
}

bool batch_order_may_have_crossed(const struct batch_order *o, const struct order_request *request)
{
    return request->serial < o->unaware_serial;
}
