/* Requests wait here, on the loop, until their queue has a free slot on the io threads. So an
 * abandoned request can still be dropped, and the puts that gather for a file share one sync: the
 * longer the backlog, the less each part costs. A file has one call at a time.
 *
 *   IDLE     a request comes                      -> READY
 *   READY    its queue has a free slot            -> RUNNING
 *            its last request is cancelled        -> IDLE
 *   RUNNING  the call ends                        -> READY, or IDLE */
#include "store/queue.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/fault.h"
#include "base/metrics.h"
#include "base/system/call_keys.h"

METRIC_STATIC(counter, dropped_total, "weir_store_dropped_total",
              "Requests that were abandoned before they reached the disk.");
METRIC_STATIC(counter, refused_total, "weir_store_refused_total",
              "Requests that found their queue for the disk full.");
METRIC_STATIC(counter, shared_total, "weir_store_shared_syncs_total",
              "Writes of media that shared the fsync of another write.");

/* A file system commits parallel syncs together, so a slow disk needs many of them. */
#define LIVE_PUT_SLOTS  16
#define LIVE_READ_SLOTS 4
static_assert(LIVE_PUT_SLOTS + LIVE_READ_SLOTS == CALL_KEYS_LIVE, "a key for each slot");
/* A live write that takes this long throttles the other queues for SLOW_FOR_NS. */
#define SLOW_WRITE_NS UINT64_C(250000000)
#define SLOW_FOR_NS   UINT64_C(2000000000)

static const struct {
    unsigned slots, slots_when_slow;
    bool is_live;
    unsigned first_live_key;
} rules[STORE_QUEUES] = {
    [STORE_LIVE_PUTS] = {LIVE_PUT_SLOTS, LIVE_PUT_SLOTS, true, 0},
    [STORE_LIVE_READS] = {LIVE_READ_SLOTS, LIVE_READ_SLOTS, true, LIVE_PUT_SLOTS},
    [STORE_READS] = {16, 2, false, 0},
    [STORE_CHANGES] = {3, 1, false, 0}, /* stuck syncs leave one of four threads to the reads */
};

enum file_state { FILE_IDLE, FILE_READY, FILE_RUNNING };

/* An object with requests or a descriptor. Idle ones are closed, oldest first. */
struct queued_file {
    struct store *store;
    struct map_link link; /* in the store, until it is being closed */
    enum file_state state;
    struct list turn; /* in the store's idle files, or in its queue */
    enum store_queue_kind kind;
    unsigned slot;
    uint64_t started_ns;
    struct list waiting, running; /* requests */
    struct store_request *first;  /* of the running ones, for the io thread */
    struct env_call call;
    struct store_file disk; /* while it runs, only the call uses its state */
};

static struct store_request *request_of(struct list *link)
{
    return list_entry(link, struct store_request, link);
}

/* --- Files --- */

static struct queued_file *file_find(struct store *s, const char *name)
{
    return MAP_GET(&s->files, name, struct queued_file, disk.name);
}

/* NULL: out of memory. */
static struct queued_file *file_new(struct store *s, const char *object)
{
    struct queued_file *f = calloc(1, sizeof(*f));
    if (f == NULL) {
        return NULL;
    }
    f->store = s;
    f->call.data = f;
    f->disk.env = s->env;
    f->disk.dir = s->dir;
    memcpy(f->disk.name, object, strlen(object) + 1);
    list_init(&f->waiting);
    list_init(&f->running);
    map_add(&s->files, &f->link, map_hash_text(object));
    list_push_back(&s->idle, &f->turn);
    s->n_idle++;
    return f;
}

/* Uses the last digits: an id is random, except for its lowest bit. */
static char *prepared_slot(struct store *s, const char *object)
{
    uint64_t id = strtoull(object, NULL, 16); /* ends at the slash */
    return s->prepared[(id >> 1) % STORE_PREPARED];
}

/* Closing can wait for the disk too, for example when it frees a deleted file. */
static int run_close(struct env_call *call)
{
    store_file_close(&((struct queued_file *)call->data)->disk);
    return 0;
}

static void on_closed(struct env_call *call, int status)
{
    struct queued_file *f = call->data;
    struct store *s = f->store;
    (void)status;
    free(f);
    store_release(s);
}

static void close_idle(struct queued_file *f)
{
    struct store *s = f->store;
    assert(f->state == FILE_IDLE);
    list_remove(&f->turn);
    s->n_idle--;
    map_remove(&s->files, &f->link);
    env_call_start(store_retain(s), map_hash_text(f->disk.name), &f->call, run_close, on_closed);
}

void store_close_idle_files(struct store *s)
{
    while (!list_empty(&s->idle)) {
        close_idle(list_entry(s->idle.next, struct queued_file, turn));
    }
}

int store_close_files_of(struct store *s, const char *broadcast)
{
    MAP_FOREACH(it, &s->files)
    {
        struct queued_file *f = container_of(it, struct queued_file, link);
        if (strncmp(f->disk.name, broadcast, STORE_BROADCAST_HEX) != 0) {
            continue;
        }
        if (f->state != FILE_IDLE) {
            return WEIR_EBUSY;
        }
        close_idle(f);
    }
    prepared_slot(s, broadcast)[0] = 0;
    return 0;
}

/* The file may be gone afterwards. */
static void become_idle(struct queued_file *f)
{
    struct store *s = f->store;
    f->state = FILE_IDLE;
    list_remove(&f->turn);
    if (f->disk.handle == NULL) {
        map_remove(&s->files, &f->link);
        free(f);
        return;
    }
    list_push_back(&s->idle, &f->turn);
    if (++s->n_idle > STORE_FILES_IDLE_MAX) {
        close_idle(list_entry(s->idle.next, struct queued_file, turn));
    }
}

/* Requests that are ahead of a live one inherit its priority. */
static enum store_queue_kind queue_for(struct queued_file *f)
{
    LIST_FOREACH(it, &f->waiting)
    {
        if (rules[request_of(it)->kind].is_live) {
            return request_of(it)->kind;
        }
    }
    return request_of(f->waiting.next)->kind;
}

static void become_ready(struct queued_file *f)
{
    enum store_queue_kind kind = queue_for(f);
    if (f->state == FILE_READY && f->kind == kind) {
        return;
    }
    f->store->n_idle -= f->state == FILE_IDLE;
    f->state = FILE_READY;
    f->kind = kind;
    list_remove(&f->turn);
    list_push_back(&f->store->queues[kind].files, &f->turn);
}

/* --- Puts --- */

static bool is_put(const struct store_request *r)
{
    return r->write.bytes.n > 0;
}

/* Size 0: to the end. */
static bool overlaps(const struct store_write *w, uint64_t position, uint64_t size)
{
    return (size == 0 || w->position < position + size) && position < w->position + w->bytes.len;
}

static bool has_put_at(struct list *requests, uint64_t position, uint64_t size)
{
    LIST_FOREACH(it, requests)
    {
        if (is_put(request_of(it)) && overlaps(&request_of(it)->write, position, size)) {
            return true;
        }
    }
    return false;
}

bool store_is_being_written(struct store *s, const char *object, uint64_t position, uint64_t size)
{
    struct queued_file *f = file_find(s, object);
    return f != NULL &&
           (has_put_at(&f->running, position, size) || has_put_at(&f->waiting, position, size));
}

/* True if the running call leaves exactly these bytes there. */
static bool is_repeat(const struct queued_file *f, const struct store_write *put)
{
    const struct store_write *last = NULL;
    if (f->state != FILE_RUNNING || !is_put(f->first) || fault_on("put_repeats")) {
        return false;
    }
    for (const struct store_write *w = &f->first->write; w != NULL; w = w->next) {
        if (overlaps(w, put->position, put->bytes.len)) {
            last = w;
        }
    }
    return last != NULL && last->position == put->position &&
           store_pieces_equal(&last->bytes, &put->bytes);
}

/* Parts come on several connections. Written out of order, they would make the object suspect. */
static bool may_overtake(const struct store_request *r, const struct store_request *earlier)
{
    return is_put(r) && is_put(earlier) &&
           r->write.position + r->write.bytes.len <= earlier->write.position;
}

static void add_to_call(struct queued_file *f, struct store_request *r)
{
    r->waits_in = NULL;
    list_remove(&r->link);
    list_push_back(&f->running, &r->link);
    metric_add(shared_total, r != f->first);
}

static void add_waiting_puts(struct queued_file *f)
{
    struct store_write *last = &f->first->write;
    while (!list_empty(&f->waiting) && is_put(request_of(f->waiting.next))) {
        struct store_request *r = request_of(f->waiting.next);
        add_to_call(f, r);
        if (!is_repeat(f, &r->write)) {
            last->next = &r->write;
            last = &r->write;
        }
    }
}

/* --- Calls --- */

static void dispatch(struct store *s);

/* Its callback may use the store again. */
static void answer(struct store_request *r)
{
    if (r->get_cb != NULL) {
        r->get_cb(r->data, r->status, r->body);
    } else if (r->cb != NULL) {
        r->cb(r->data, r->status);
    }
    store_request_free(r);
}

static void note_results(struct queued_file *f, int status)
{
    struct store *s = f->store;
    const struct store_change *change = &f->first->change;
    uint64_t now_ns = env_now_ns(s->env);
    if (f->kind == STORE_LIVE_PUTS && now_ns - f->started_ns >= SLOW_WRITE_NS) {
        s->slow_until_ns = now_ns + SLOW_FOR_NS;
    }
    if (change->created && change->folder_ready) {
        memcpy(prepared_slot(s, f->disk.name), f->disk.name, STORE_BROADCAST_HEX);
    }
    if (change->created && s->watch != NULL) {
        s->watch(s->watch_data, f->disk.name);
    }
    LIST_FOREACH(it, &f->running)
    {
        struct store_request *r = request_of(it);
        r->waits_in = NULL;
        r->status = r->end != NULL ? r->end(r, f->disk.name, status) : status;
    }
}

static int run_call(struct env_call *call)
{
    struct queued_file *f = call->data;
    return f->first->run(f->first, &f->disk);
}

static void on_call_done(struct env_call *call, int status)
{
    struct queued_file *f = call->data;
    struct store *s = f->store;
    struct list done;
    assert(f->state == FILE_RUNNING);
    if (status == STORE_FILE_USES_PACK) {
        env_call_start(s->env, store_pack_key(f->disk.name), call, run_call, on_call_done);
        return;
    }
    note_results(f, status);
    s->queues[f->kind].busy_slots &= ~(1u << f->slot);
    f->disk.uses_pack = false;
    list_init(&done);
    list_move_all(&done, &f->running);
    if (list_empty(&f->waiting)) {
        become_idle(f);
    } else {
        become_ready(f);
    }
    dispatch(s);
    for (struct list *it; (it = list_pop(&done)) != NULL;) {
        answer(request_of(it));
    }
}

static void start_call(struct queued_file *f)
{
    struct store *s = f->store;
    struct store_queue *q = &s->queues[f->kind];
    const char *object = f->disk.name;
    assert(f->state == FILE_READY && !list_empty(&f->waiting));
    f->state = FILE_RUNNING;
    f->started_ns = env_now_ns(s->env);
    f->slot = (unsigned)__builtin_ctz(~q->busy_slots);
    q->busy_slots |= 1u << f->slot;
    f->first = request_of(f->waiting.next);
    f->first->change = (struct store_change){
        .free_bytes_min = f->first->free_bytes_min,
        .folder_ready = strncmp(prepared_slot(s, object), object, STORE_BROADCAST_HEX) == 0};
    add_to_call(f, f->first);
    if (is_put(f->first) && !fault_on("put_repeats")) {
        add_waiting_puts(f);
    }
    uint64_t key = rules[f->kind].is_live && !fault_on("put_repeats")
                       ? call_key_live(rules[f->kind].first_live_key + f->slot)
                       : map_hash_text(object);
    env_call_start(s->env, key, &f->call, run_call, on_call_done);
}

static bool has_free_slot(const struct store *s, enum store_queue_kind kind)
{
    bool is_slow =
        !list_empty(&s->queues[STORE_LIVE_PUTS].files) || env_now_ns(s->env) < s->slow_until_ns;
    unsigned n_busy = (unsigned)__builtin_popcount(s->queues[kind].busy_slots);
    return n_busy < (is_slow ? rules[kind].slots_when_slow : rules[kind].slots);
}

static void dispatch(struct store *s)
{
    for (enum store_queue_kind kind = 0; kind < STORE_QUEUES; kind++) {
        struct list *files = &s->queues[kind].files;
        while (!list_empty(files) && has_free_slot(s, kind)) {
            start_call(list_entry(list_pop(files), struct queued_file, turn));
        }
    }
}

/* --- Requests --- */

int store_request_new(struct store *s, enum store_queue_kind kind, const char *object, void *data,
                      struct store_request **ret_request, struct error *err)
{
    if (s->closing) {
        return error_set(err, WEIR_ECLOSED, "store: closing");
    }
    if (!store_object_valid(object)) {
        return error_set(err, WEIR_EINVAL, "store: bad object name");
    }
    if (s->queues[kind].n_requests >= STORE_INFLIGHT_MAX) {
        metric_add(refused_total, 1);
        return error_set(err, WEIR_EBUSY, "store: too many requests");
    }
    struct store_request *r = calloc(1, sizeof(*r));
    if (r == NULL) {
        return error_set(err, WEIR_ENOMEM, "object %s: out of memory", object);
    }
    r->store = s;
    r->kind = kind;
    r->free_bytes_min = s->options.free_bytes_min;
    r->data = data;
    list_init(&r->link);
    s->queues[kind].n_requests++;
    (void)store_retain(s);
    *ret_request = r;
    return 0;
}

void store_request_free(struct store_request *r)
{
    struct store *s = r->store;
    s->queues[r->kind].n_requests--;
    store_pieces_unref(&r->write.bytes);
    http_body_unref(r->body);
    free(r->buf);
    free(r);
    store_release(s);
}

int store_request_start(struct store_request *r, const char *object, struct error *err)
{
    struct store *s = r->store;
    struct queued_file *f = file_find(s, object);
    if (f == NULL && (f = file_new(s, object)) == NULL) {
        store_request_free(r);
        return error_set(err, WEIR_ENOMEM, "object %s: out of memory", object);
    }
    struct list *before = f->waiting.prev;
    while (before != &f->waiting && may_overtake(r, request_of(before))) {
        before = before->prev;
    }
    r->waits_in = f;
    if (before == &f->waiting && is_put(r) && is_repeat(f, &r->write)) {
        list_push_back(&f->running, &r->link); /* the io thread doesn't know it */
        metric_add(shared_total, 1);
        return 0;
    }
    list_push_front(before, &r->link);
    if (f->state != FILE_RUNNING) {
        become_ready(f);
        dispatch(s);
    }
    return 0;
}

static void on_deferred(struct env_defer *defer)
{
    answer(defer->data);
}

void store_request_answer_later(struct store_request *r, int status)
{
    r->status = status;
    r->defer.data = r;
    env_defer(r->store->env, &r->defer, on_deferred);
}

void store_request_cancel(struct store_request *r)
{
    struct queued_file *f = r->waits_in;
    if (f == NULL || fault_on("put_repeats")) {
        r->cb = NULL;
        r->get_cb = NULL;
        return;
    }
    metric_add(dropped_total, 1);
    list_remove(&r->link);
    if (f->state == FILE_READY && list_empty(&f->waiting)) {
        become_idle(f);
    }
    store_request_free(r);
}
