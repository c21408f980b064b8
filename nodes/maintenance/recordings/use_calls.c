/* The calls `storage_use` and `disk_room`. Each catches up with its partitions, and then reads them
 * from the tally. */
#include <stdlib.h>

#include "nodes/maintenance/recordings/recordings_priv.h"
#include "nodes/maintenance/recordings/tally.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/runtime/disk_space.h"
#include "views/ladder/cache.h"

#define BARRIER_MS 1500 /* then the view counts as it is */

/* A call that is being served, on its own fiber. */
struct query {
    struct list link;
    struct fiber *fiber;
    struct recordings *recordings; /* may be gone after a cancellation */
    struct incoming *in;           /* NULL: the call has ended */
    bool is_of_disk;               /* it reads all served partitions */
    struct tally_reading reading;
    int64_t wanted; /* of the disk */
};

/* `reply` NULL: it has failed. */
static void end_call(struct query *q, const ProtobufCMessage *reply)
{
    list_remove(&q->link);
    if (reply != NULL) {
        call_reply(q->in, reply);
    } else {
        call_fail(q->in, WEIR_EUNAVAILABLE);
    }
    q->in = NULL;
}

static void on_caught_up(struct view_catch_up *barrier, int status)
{
    (void)status;
    fiber_end_operation(barrier->data);
}

/* With all its partitions at once. Returns in a turn of the loop's budget. */
static int catch_up(const struct query *q)
{
    const struct node *node = q->recordings->node;
    const uint32_t n = views_partitions(node->views, VIEW_LIFECYCLE);
    struct view_catch_up *barriers = calloc((size_t)n + 1, sizeof(*barriers));
    if (barriers == NULL) {
        return WEIR_ENOMEM;
    }
    for (uint32_t i = 0; i < n; i++) {
        const bool is_read = q->is_of_disk ? node_serves(node, VIEW_LIFECYCLE, i)
                                           : homes_covers(node->homes, q->reading.partition, n, i);
        if (!is_read || fiber_begin_operation(q->fiber) != 0) {
            continue;
        }
        barriers[i] = (struct view_catch_up){.data = q->fiber, .patience_ms = BARRIER_MS};
        if (views_catch_up_partition(node->views, VIEW_LIFECYCLE, i, &barriers[i], on_caught_up) !=
            0) {
            fiber_end_operation(q->fiber);
        }
    }
    fiber_await("catch-up");
    free(barriers);
    return fiber_sleep(0);
}

/* Returns the error of a wait. That of the tally is in *ret_status. */
static int read_partition(const struct query *q, struct tally_reading *reading, int *ret_status)
{
    while ((*ret_status = tally_read(q->recordings->tally, reading)) == 1) {
        const int rc = fiber_pace();
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

/* --- storage_use --- */

static Weir__StorageBytes message_of(const struct storage_use *use)
{
    Weir__StorageBytes m = WEIR__STORAGE_BYTES__INIT;
    m.stored = use->stored;
    m.announced = use->announced;
    m.converted = use->converted;
    m.pending = use->pending;
    m.granted = use->granted;
    m.cached = use->cached;
    m.originals = use->originals;
    return m;
}

static int reply_use(struct query *q)
{
    int status = 0;
    const int rc = read_partition(q, &q->reading, &status);
    if (rc != 0 || status != 0) {
        return rc != 0 ? rc : status;
    }
    Weir__StorageUseReply reply = WEIR__STORAGE_USE_REPLY__INIT;
    Weir__StorageBytes own = message_of(&q->reading.own), all = message_of(&q->reading.all);
    struct disk_space disk;
    reply.own = &own;
    reply.all = q->reading.wants_all ? &all : NULL;
    reply.disk_bytes = disk_space_get(&disk) ? disk.total_bytes : 0;
    end_call(q, &reply.base);
    return 0;
}

/* --- disk_room --- */

static bool can_evict(const struct node *node, uint32_t partition)
{
    const uint32_t n = views_partitions(node->views, VIEW_LIFECYCLE);
    return n > 0 && views_rules(node->views, VIEW_LIFECYCLE, partition % n) >= LADDER_CACHE_RULES;
}

/* A partition that can't be read adds nothing: the free space still counts. */
static int read_disk(const struct query *q, bool counts_cache, Weir__DiskRoomReply *ret_disk)
{
    const struct node *node = q->recordings->node;
    struct disk_room room;
    weir__disk_room_reply__init(ret_disk);
    for (uint32_t p = 0; p < homes_partitions(node->homes); p++) {
        struct tally_reading r = {p, q->reading.owner, .wants_all = counts_cache};
        int status = 0;
        int rc = fiber_pace();
        if (rc != 0) {
            return rc;
        }
        rc = read_partition(q, &r, &status);
        if (rc != 0) {
            return rc;
        }
        ret_disk->pending += r.all.pending;
        ret_disk->own_pending += r.own.pending;
        if (counts_cache && can_evict(node, p)) {
            ret_disk->evictable += r.all.cached_on_disks;
        }
    }
    if (!space_room(node->config, &room)) {
        return WEIR_EUNAVAILABLE;
    }
    ret_disk->free = room.free;
    ret_disk->headroom = room.headroom;
    return 0;
}

/* Counting the cache reads all recordings of this node once, so only a tight disk does that. The
 * pending bytes count twice, because an upload gets only a part of what they leave. */
static int reply_disk(struct query *q)
{
    Weir__DiskRoomReply disk;
    int rc = read_disk(q, false, &disk);
    if (rc != 0) {
        return rc;
    }
    if (disk.free - (2 * disk.pending) - disk.headroom < q->wanted) {
        rc = read_disk(q, true, &disk);
        if (rc != 0) {
            return rc;
        }
    }
    end_call(q, &disk.base);
    return 0;
}

/* --- Serving --- */

static int answer(struct query *q)
{
    const int rc = catch_up(q);
    if (rc != 0) {
        return rc;
    }
    return q->is_of_disk ? reply_disk(q) : reply_use(q);
}

static void serve(void *data)
{
    struct query q = *(const struct query *)data;
    q.fiber = fiber_current();
    list_push_back(&q.recordings->use_queries, &q.link);
    if (answer(&q) != 0 && q.in != NULL) {
        end_call(&q, NULL);
    }
}

static void start_query(struct query q)
{
    if (!name_valid(q.reading.owner)) {
        call_fail(q.in, WEIR_EINVAL);
        return;
    }
    const int rc = fiber_start(q.recordings->node->env, serve, &q);
    if (rc != 0) {
        call_fail(q.in, rc);
    }
}

static void on_use_request(void *data, struct incoming *in, const void *request)
{
    const Weir__StorageUseRequest *m = request;
    const struct tally_reading reading = {
        .partition = m->partition, .owner = m->owner, .wants_all = m->wants_all};
    start_query((struct query){.recordings = data, .in = in, .reading = reading});
}

static void on_disk_request(void *data, struct incoming *in, const void *request)
{
    const Weir__DiskRoomRequest *m = request;
    start_query((struct query){.recordings = data,
                               .in = in,
                               .is_of_disk = true,
                               .reading.owner = m->owner,
                               .wanted = m->wanted});
}

int use_calls_open(struct recordings *r, struct error *err)
{
    r->tally = tally_new(r->node);
    if (r->tally == NULL) {
        return error_set(err, WEIR_ENOMEM, "recordings: out of memory");
    }
    list_init(&r->use_queries);
    call_serve(r->node, &weir__storage_use_request__descriptor, on_use_request, r);
    call_serve(r->node, &weir__disk_room_request__descriptor, on_disk_request, r);
    return 0;
}

void use_calls_close(struct recordings *r)
{
    if (r->tally == NULL) {
        return;
    }
    LIST_FOREACH_SAFE(it, next, &r->use_queries)
    {
        struct query *q = list_entry(it, struct query, link);
        end_call(q, NULL);
        fiber_cancel(q->fiber); /* it may still wait for its barriers */
    }
    tally_free(r->tally);
}
