#include "nodes/broker/kafka/slices.h"

#include <assert.h>
#include <string.h>

#include "nodes/broker/kafka/priv.h"

static struct turn_share *share_of(const struct kafka_request *r)
{
    return r->conn->turn_share;
}

static void on_turn(struct turn *turn)
{
    struct kafka_request *r = container_of(turn, struct kafka_request, slices.turn);
    r->slices.is_waiting = false;
    r->slices.compute = NULL;
    r->arena.failed |= r->conn->state == KAFKA_CONN_CLOSED;
    r->slices.resume(r);
    kafka_request_count(r);
    kafka_conn_wake(r->conn);
}

static void suspend(struct kafka_request *r, kafka_handler then)
{
    assert(!r->slices.is_waiting);
    r->slices.is_waiting = true;
    r->slices.resume = then;
    r->n_breaks++;
    kafka_hold(r);
    kafka_request_count(r);
}

void kafka_yield(struct kafka_request *request, kafka_handler then)
{
    suspend(request, then);
    turn_wait(share_of(request), &request->slices.turn, on_turn);
}

void kafka_continue(struct kafka_request *request, kafka_handler then)
{
    struct turn_share *share = share_of(request);
    if (!turn_begin(share)) {
        kafka_yield(request, then);
        return;
    }
    request->arena.failed |= request->conn->state == KAFKA_CONN_CLOSED;
    then(request);
    turn_end(share);
}

bool kafka_has_time(struct kafka_request *request)
{
    return turn_has_time(share_of(request));
}

void kafka_count_raft(struct kafka_request *request)
{
    turn_count(share_of(request), TURN_RAFT_STEPS);
}

/* --- Lists --- */

static void walk(struct kafka_request *r)
{
    struct kafka_slices *s = &r->slices;
    while (s->entry < s->n_entries && !r->arena.failed) {
        if (s->step(r, s->entry, s->part++)) {
            s->entry++;
            s->part = 0;
        }
        if (!kafka_has_time(r)) {
            kafka_yield(r, walk);
            return;
        }
    }
    s->after_steps(r);
}

void kafka_each_in_parts(struct kafka_request *request, size_t n, kafka_step step,
                         kafka_handler then)
{
    struct kafka_slices *s = &request->slices;
    s->entry = 0;
    s->part = 0;
    s->n_entries = n;
    s->step = step;
    s->after_steps = then;
    kafka_continue(request, walk);
}

static bool visit_whole(struct kafka_request *r, size_t entry, size_t part)
{
    (void)part;
    r->slices.visit(r, entry);
    return true;
}

void kafka_each(struct kafka_request *request, size_t n, kafka_visit visit, kafka_handler then)
{
    request->slices.visit = visit;
    kafka_each_in_parts(request, n, visit_whole, then);
}

/* --- Off the loop --- */

static void run_compute(struct turn *turn)
{
    struct kafka_request *r = container_of(turn, struct kafka_request, slices.turn);
    r->slices.compute(r);
}

void kafka_offload(struct kafka_request *request, kafka_handler compute, kafka_handler then)
{
    suspend(request, then);
    request->slices.compute = compute;
    turn_offload(share_of(request), &request->slices.turn, run_compute, on_turn);
}

void kafka_prepare(struct kafka_request *request, kafka_handler compute, kafka_handler then)
{
    if (request->slices.is_long) {
        kafka_offload(request, compute, then);
        return;
    }
    compute(request);
    then(request);
}

/* --- Copies --- */

struct kafka_bytes kafka_keep_bytes(struct kafka_request *request, const void *data, size_t len)
{
    const uint8_t *copy = kafka_arena_copy(&request->arena, data, len);
    return (struct kafka_bytes){copy, copy != NULL ? len : 0};
}

const char *kafka_keep_text(struct kafka_request *request, const char *text)
{
    const char *copy = kafka_arena_strdup(&request->arena, text);
    return copy != NULL ? copy : "";
}

const char **kafka_keep_topic_names(struct kafka_request *request, size_t *ret_n)
{
    const struct broker *b = request->broker;
    size_t most = CONFIG_TOPICS_MAX + b->cluster_view.cluster.created.n_topics;
    const char **names = (const char **)kafka_arena_alloc(&request->arena, most, sizeof(char *));
    const struct topic *topic = NULL;
    uint32_t cursor = 0;
    size_t n = 0;
    while (names != NULL && n < most && (topic = broker_next_topic(b, &cursor)) != NULL) {
        names[n++] = kafka_keep_text(request, topic->name);
    }
    *ret_n = n;
    return names;
}

bool kafka_reserve(struct kafka_request *request, void *list, size_t size, size_t more,
                   size_t *room)
{
    struct kafka_array array;
    memcpy(&array, list, sizeof(array));
    if (array.count + more <= *room) {
        return true;
    }
    void *larger = kafka_arena_alloc(&request->arena, 2 * array.count + more, size);
    if (larger == NULL) {
        return false;
    }
    if (array.count > 0) {
        memcpy(larger, array.items, array.count * size);
    }
    array.items = larger;
    memcpy(list, &array, sizeof(array));
    *room = 2 * array.count + more;
    return true;
}
