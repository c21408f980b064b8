/* Offsets in transactions, on the coordinator of their group. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/broker/groups/coordinator_priv.h"
#include "proto/groups.pb-c.h"

/* A marker needs several batches for more. */
#define END_RECORDS_MAX 8192U
#define END_BYTES_MAX   (1U << 20U)

bool txn_has_pending_offset(const struct groups_part *part, const char *group, const char *topic,
                            uint32_t partition)
{
    char key[GROUP_KEY_MAX];
    if (!txn_has_pending_offsets(part, group) || strlen(topic) >= TOPIC_NAME_MAX) {
        return false;
    }
    (void)group_offset_key(key, group, topic, partition);
    return pending_find(&part->view, key, -1) != NULL;
}

bool txn_has_pending_offsets(const struct groups_part *part, const char *group)
{
    return part->view.pending.groups.n > 0 && pending_of_group(&part->view, group) != NULL;
}

/* --- Adding --- */

struct adding {
    struct txn_waiter waiter;
    struct groups_write write;
    struct groups_part *part;
    struct txn_offsets caller;
    struct bytes commits;
};

static void on_added(struct groups_write *write, int status)
{
    struct adding *a = container_of(write, struct adding, write);
    a->caller.done(a->caller.data, status == WEIR_ETIMEOUT ? WEIR_EUNAVAILABLE : status);
    bytes_close(&a->commits);
    free(a);
}

static void write_pending(struct adding *a, uint64_t serial)
{
    const struct group_view *v = &a->part->view;
    struct groups_batch batch;
    groups_batch_begin(&batch, a->part);
    int rv = pending_put_all(&batch.builder, batch.now_ms, &a->commits, a->caller.claim.producer.id,
                             serial);
    rv = rv != 0 ? rv : bytes_error(&batch.bytes);
    if (rv == 0 && !group_share_allows(v->users[a->caller.user].bytes, v->bytes, batch.bytes.len,
                                       GROUP_VIEW_BYTES_MAX)) {
        rv = TXN_NO_ROOM;
    }
    if (rv != 0 || batch.builder.count == 0) {
        bytes_close(&batch.bytes);
        on_added(&a->write, rv);
        return;
    }
    rv = part_write(a->part, &a->write, &batch, on_added);
    if (rv != 0) {
        on_added(&a->write, rv);
    }
}

static int on_verified(struct txn_waiter *waiter, int status, uint64_t serial)
{
    struct adding *a = container_of(waiter, struct adding, waiter);
    int rv = status != 0 ? status : part_ready(a->part);
    if (rv == 0 && !a->caller.may_write(a->caller.data)) {
        rv = WEIR_EFENCED;
    }
    if (rv == 0) {
        write_pending(a, serial);
    } else {
        on_added(&a->write, rv);
    }
    return status;
}

int txn_commit_offsets(struct groups_part *part, struct groups_batch *batch,
                       const struct txn_offsets *offsets)
{
    struct adding *a = malloc(sizeof(*a));
    int rv = a != NULL ? batch_finish(&batch->builder) : WEIR_ENOMEM;
    if (rv >= 0) {
        *a = (struct adding){.part = part, .caller = *offsets, .commits = batch->bytes};
        rv = txn_verify(part_replica(part), &offsets->claim, &a->waiter, on_verified);
    }
    if (rv != 0) {
        bytes_close(&batch->bytes);
        free(a);
    }
    return rv;
}

/* --- Ending --- */

struct ending {
    struct groups_read read;
    struct groups_write write;
    struct groups_part *part;
    struct marker marker;
    bool has_more;
    void (*done)(void *data, int status);
    void *data;
};

static void on_read(struct groups_read *read, int status);

static void finish(struct ending *e, int status)
{
    e->done(e->data, status);
    free(e);
}

static void read_again(struct ending *e)
{
    int rv = part_read(e->part, &e->read, on_read);
    if (rv != 0) {
        finish(e, rv);
    }
}

static bool takes_effect(const struct ending *e, const struct pending_offset *p)
{
    const Weir__GroupOffset *o = p->body->offset;
    return e->marker.commits && p->body->serial == e->marker.serial &&
           !pending_is_superseded(&e->part->view, p) &&
           topic_standing(e->part, o->topic, o->topic_number) != OFFSET_STALE;
}

static bool would_overwrite(const struct ending *e, const struct bytes *batch)
{
    char key[GROUP_KEY_MAX];
    struct batch_iter it;
    struct batch_record r;
    int rv = batch_iter_init(&it, batch->data, batch->len, NULL);
    while (rv == 0 && batch_iter_next(&it, &r, NULL) == 1) {
        assert((size_t)r.key_len < sizeof(key)); /* this coordinator has built the batch */
        memcpy(key, r.key, (size_t)r.key_len);
        key[r.key_len] = '\0';
        const struct pending_offset *p = pending_find(&e->part->view, key, e->marker.producer_id);
        if (p != NULL && takes_effect(e, p)) {
            return true;
        }
    }
    return false;
}

/* The view lacks a later commit or deletion of one of the offsets. */
static bool must_wait(const struct ending *e)
{
    LIST_FOREACH(it, &e->part->writes)
    {
        if (would_overwrite(e, &list_entry(it, struct groups_write, link)->batch)) {
            return true;
        }
    }
    return false;
}

static int put_outcome(struct ending *e, struct pending_set *set, struct groups_batch *batch)
{
    LIST_FOREACH(it, &set->offsets)
    {
        const struct pending_offset *p = list_entry(it, struct pending_offset, of_producer);
        e->has_more = batch->builder.count >= END_RECORDS_MAX || batch->bytes.len >= END_BYTES_MAX;
        if (e->has_more) {
            break;
        }
        if (takes_effect(e, p) && pending_put_commit(&batch->builder, batch->now_ms, p) != 0) {
            return WEIR_ENOMEM;
        }
        if (p->body->serial <= e->marker.serial) {
            pending_put_tombstone(&batch->builder, batch->now_ms, p);
        }
    }
    return bytes_error(&batch->bytes);
}

static void on_ended(struct groups_write *write, int status)
{
    struct ending *e = container_of(write, struct ending, write);
    if (status == 0 && e->has_more) {
        read_again(e);
    } else {
        finish(e, status);
    }
}

static void on_read(struct groups_read *read, int status)
{
    struct ending *e = container_of(read, struct ending, read);
    struct groups_batch batch;
    int rv = status != 0 ? status : part_ready(e->part);
    struct pending_set *set = pending_of_producer(&e->part->view, e->marker.producer_id);
    if (rv != 0 || set == NULL) {
        finish(e, rv);
        return;
    }
    if (must_wait(e)) {
        read_again(e);
        return;
    }
    groups_batch_begin(&batch, e->part);
    batch.uses_reserve = true;
    rv = put_outcome(e, set, &batch);
    if (rv != 0 || batch.builder.count == 0) {
        bytes_close(&batch.bytes);
        finish(e, rv);
        return;
    }
    rv = part_write(e->part, &e->write, &batch, on_ended);
    if (rv != 0) {
        finish(e, rv);
    }
}

int txn_end_offsets(struct groups_part *part, const struct marker *marker,
                    void (*done)(void *data, int status), void *data)
{
    struct ending *e = malloc(sizeof(*e));
    if (e == NULL) {
        return WEIR_ENOMEM;
    }
    *e = (struct ending){.part = part, .marker = *marker, .done = done, .data = data};
    int rv = part_read(part, &e->read, on_read);
    if (rv != 0) {
        free(e);
    }
    return rv;
}
