#include "nodes/broker/kafka/records/resume.h"

#include <stdlib.h>

#include "log/producers.h"

void resumptions_close(struct resumptions *r)
{
    free(r->expected);
}

static struct resume_batch *find(const struct resumptions *r, const struct resume_batch *batch)
{
    for (unsigned i = 0; i < r->n; i++) {
        struct resume_batch *e = &r->expected[i];
        if (e->partition == batch->partition && e->producer.id == batch->producer.id &&
            e->producer.epoch == batch->producer.epoch) {
            return e;
        }
    }
    return NULL;
}

/* NULL: there is none. */
static struct resume_batch *make_room(struct resumptions *r, uint64_t now_ns)
{
    for (unsigned i = 0; i < r->n; i++) {
        if (now_ns >= r->expected[i].now_ns + RESUME_EXPIRY_NS) {
            return &r->expected[i];
        }
    }
    struct resume_batch *more = NULL;
    if (r->n < RESUME_BATCHES_MAX) {
        more = realloc(r->expected, (r->n + 1) * sizeof(*more));
    }
    if (more == NULL) {
        return NULL;
    }
    r->expected = more;
    return &more[r->n++];
}

bool resumptions_admit(struct resumptions *r, const struct resume_batch *batch)
{
    struct resume_batch *expected = find(r, batch);
    if (expected != NULL) {
        return expected->producer.sequence == batch->producer.sequence;
    }
    expected = make_room(r, batch->now_ns);
    if (expected != NULL) {
        *expected = *batch;
    }
    return false;
}

/* Sequences have 31 bits, and wrap. */
static bool is_behind(int32_t sequence, int32_t other)
{
    uint32_t distance = ((uint32_t)sequence - (uint32_t)other) & INT32_MAX;
    return distance > 0 && distance <= INT32_MAX / 2;
}

void resumptions_failed(struct resumptions *r, const struct resume_batch *batch)
{
    struct resume_batch *expected = find(r, batch);
    if (expected == NULL) {
        return;
    }
    /* A producer has few requests in flight. By now it has seen the error, and not repeated that
     * batch. */
    bool is_given_up = batch->serial >= expected->serial + PRODUCER_BATCHES;
    if (is_given_up || !is_behind(batch->producer.sequence, expected->producer.sequence)) {
        *expected = *batch;
    }
}

void resumptions_proposed(struct resumptions *r, const struct resume_batch *batch)
{
    struct resume_batch *expected = find(r, batch);
    if (expected != NULL) {
        *expected = r->expected[--r->n];
    }
}
