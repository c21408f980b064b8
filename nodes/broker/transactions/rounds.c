/* Each id has one round at a time. A round applies the waiting commands to a copy of the state. It
 * stores that copy, or has a majority confirm this leader if nothing changed. Then it answers.
 * Only start_verification answers outside a round. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/fault.h"
#include "nodes/broker/groups/coordinator_priv.h"

#define MS_NS          UINT64_C(1000000)
#define RETRY_NS       (100 * MS_NS)
#define LINGER_NS      (1000 * MS_NS) /* the next record may make "finished" needless */
#define ROUND_COMMANDS 1024

struct active {
    struct map_link link;
    struct list order, age_link; /* txn_part.in_order, .unfinished */
    struct groups_part *part;
    struct env *env;
    struct txn txn; /* committed, except for txn_finish */
    struct list waiting;
    struct env_defer run;
    struct env_timer timer;
    uint64_t deadline_ns; /* of the open transaction */
    struct txn_markers *markers;
    bool has_all_markers;
    bool is_named; /* it also has a record producer/ */
    bool is_dropped;
    /* The round */
    bool is_in_round;
    struct txn next;
    struct list applied;
    struct groups_write write;
    struct group_read confirm;
    /* The record that says "finished". No round waits for it. */
    uint64_t finish_at_ns; /* 0: not needed */
    bool is_finishing;
    struct groups_write finish;
};

static void on_run(struct env_defer *defer);

static void run_soon(struct active *a)
{
    env_defer(a->env, &a->run, on_run);
}

/* --- Active ids --- */

static struct active *find(const struct groups_part *part, const char *id)
{
    return MAP_GET(&part->txns.active, id, struct active, txn.id);
}

static void update_age(struct active *a)
{
    struct txn_part *all = &a->part->txns;
    bool counts = txn_is_unfinished(&a->txn) && !a->is_dropped;
    if (counts && list_empty(&a->age_link)) {
        struct list *older = all->unfinished.prev;
        while (older != &all->unfinished &&
               list_entry(older, struct active, age_link)->txn.started_ms > a->txn.started_ms) {
            older = older->prev;
        }
        list_push_front(older, &a->age_link);
        all->n_unfinished++;
    } else if (!counts && !list_empty(&a->age_link)) {
        list_remove(&a->age_link);
        all->n_unfinished--;
    }
    assert((all->n_unfinished == 0) == list_empty(&all->unfinished));
}

static int load(struct active *a, const char *id)
{
    const struct view_txn *known = view_txn_find(&a->part->view, id);
    const struct view_producer *named = group_view_producer(&a->part->view, id);
    a->is_named = named != NULL;
    if (known != NULL) {
        return txn_copy(&a->txn, &known->txn);
    }
    txn_blank(&a->txn, id);
    if (named != NULL) {
        a->txn.producer = (struct txn_producer){named->id, (int16_t)MIN(named->epoch, INT16_MAX)};
        a->txn.owner = named->owner;
        a->txn.serial = named->serial;
    }
    return 0;
}

/* A wrong clock can't prolong a transaction by more than its timeout. */
static void set_deadline(struct active *a)
{
    int64_t age_ms = MAX(clocks_now_ms(a->part->coordinator->broker) - a->txn.started_ms, 0);
    a->deadline_ns = env_now_ns(a->env) + (uint64_t)MAX(a->txn.timeout_ms - age_ms, 0) * MS_NS;
}

/* NULL: no memory. */
static struct active *activate(struct groups_part *part, const char *id)
{
    struct active *a = find(part, id);
    if (a != NULL) {
        return a;
    }
    a = calloc(1, sizeof(*a));
    if (a == NULL) {
        return NULL;
    }
    a->part = part;
    a->env = part->coordinator->broker->env;
    a->run.data = a->timer.data = a->confirm.data = a;
    if (load(a, id) != 0 || env_timer_init(a->env, &a->timer) != 0) {
        txn_close(&a->txn);
        free(a);
        return NULL;
    }
    end_guard_resume(&a->txn.notes.guard, a->txn.phase == TXN_OPEN ? a->txn.serial : 0,
                     part->txns.loaded_ns);
    a->has_all_markers = txn_is_decided(&a->txn) && fault_on("txn_markers_once");
    list_init(&a->age_link);
    list_init(&a->waiting);
    list_init(&a->applied);
    map_add(&part->txns.active, &a->link, map_hash_text(id));
    list_push_back(&part->txns.in_order, &a->order);
    set_deadline(a);
    update_age(a);
    run_soon(a);
    return a;
}

/* on_run frees it. */
static void drop(struct active *a)
{
    struct view_txn *known = view_txn_find(&a->part->view, a->txn.id);
    if (known != NULL) {
        known->txn.notes = a->txn.notes;
    }
    assert(!a->is_dropped);
    a->is_dropped = true;
    map_remove(&a->part->txns.active, &a->link);
    list_remove(&a->order);
    update_age(a);
    env_timer_close(&a->timer);
    txn_markers_free(a->markers);
    a->markers = NULL;
    run_soon(a);
}

/* With status 0, each request gets its own. */
static void answer_all(struct list *requests, int status)
{
    for (struct list *el = list_pop(requests); el != NULL; el = list_pop(requests)) {
        struct txn_request *request = list_entry(el, struct txn_request, link);
        request->cb(request, status != 0 ? status : request->status);
    }
}

/* --- Records and markers --- */

static int store(struct active *a, const struct txn *t, bool uses_reserve,
                 struct groups_write *write, groups_write_cb cb)
{
    struct groups_batch batch;
    groups_batch_begin(&batch, a->part);
    batch.uses_reserve = uses_reserve;
    if (a->is_named) {
        struct view_producer named = {.id = t->producer.id,
                                      .epoch = (uint32_t)t->producer.epoch,
                                      .owner = t->owner,
                                      .serial = t->serial};
        memcpy(named.name, t->id, GROUP_PLAIN_NAME_MAX);
        group_put_producer(&batch.builder, batch.now_ms, &named);
    }
    if (t->timeout_ms > 0 && txn_put(&batch.builder, batch.now_ms, t) != 0) {
        bytes_close(&batch.bytes);
        return WEIR_ENOMEM;
    }
    return part_write(a->part, write, &batch, cb);
}

static void on_finish_stored(struct groups_write *write, int status)
{
    struct active *a = container_of(write, struct active, finish);
    (void)status; /* without the record, the next leader repeats the markers */
    assert(a->is_finishing);
    a->is_finishing = false;
    run_soon(a);
}

static void on_marked(void *data)
{
    struct active *a = data;
    txn_markers_free(a->markers);
    a->markers = NULL;
    a->has_all_markers = true;
    run_soon(a);
}

static void send_markers(struct active *a, const struct txn *t)
{
    if (txn_is_decided(t) && a->markers == NULL && !a->has_all_markers) {
        a->markers = txn_markers_send(a->part, t, on_marked, a);
    }
}

/* --- Rounds --- */

static void count_decision(const struct active *a)
{
    const struct txn_shard *shard = &a->part->coordinator->txns;
    const struct txn *t = &a->next;
    metric_add(t->phase == TXN_COMMITTING ? shard->committed : shard->aborted, 1);
    if (t->cause == TXN_BY_TIMEOUT) {
        metric_add(shard->timed_out, 1);
        log_warn("transaction_timed_out", "id=" LOG_Q " timeout_ms=%d partitions=%u", t->id,
                 t->timeout_ms, t->n_partitions);
    }
}

static void adopt_next(struct active *a)
{
    bool has_begun = a->next.serial != a->txn.serial;
    assert(!has_begun || !txn_is_unfinished(&a->txn));
    if (txn_is_decided(&a->next) && !txn_is_decided(&a->txn)) {
        count_decision(a);
    }
    txn_close(&a->txn);
    a->txn = a->next;
    if (has_begun) {
        set_deadline(a);
    }
    update_age(a);
}

static void end_round(struct active *a, int status)
{
    assert(a->is_in_round);
    a->is_in_round = false;
    if (status == 0) {
        adopt_next(a);
    } else {
        txn_close(&a->next);
    }
    if (status != 0 && !a->is_dropped) {
        part_txns_drop(a->part); /* only the log knows the state now */
    }
    run_soon(a);
    answer_all(&a->applied, status);
}

static void on_stored(struct groups_write *write, int status)
{
    struct active *a = container_of(write, struct active, write);
    a->finish_at_ns = 0;
    end_round(a, status);
}

static void on_confirmed(struct group_read *read, int status)
{
    end_round(read->data, status);
}

/* The next command is a commit, and a backup is taking its cut. */
static bool is_paused(const struct active *a)
{
    return !list_empty(&a->waiting) && env_now_ns(a->env) < a->part->txns.paused_until_ns &&
           list_entry(a->waiting.next, struct txn_request, link)->command.verb == TXN_COMMIT;
}

/* A command that must wait stays in front of the later ones. */
static void apply_waiting(struct active *a, struct txn_context *context)
{
    uint64_t now_ns = env_now_ns(a->env);
    for (unsigned n = 0; n < ROUND_COMMANDS && !list_empty(&a->waiting) && !is_paused(a); n++) {
        struct txn_request *request = list_entry(a->waiting.next, struct txn_request, link);
        request->status = txn_apply(&a->next, &request->command, context);
        if (request->status == TXN_CONCURRENT && now_ns < request->deadline_ns) {
            return;
        }
        a->is_named = a->is_named || (request->command.verb == TXN_NAME && request->status == 0);
        request->producer = a->next.producer;
        request->serial = a->next.serial;
        list_remove(&request->link);
        list_push_back(&a->applied, &request->link);
    }
}

static bool is_overdue(const struct active *a)
{
    return a->txn.phase == TXN_OPEN && env_now_ns(a->env) >= a->deadline_ns;
}

/* A full disk takes the end of a stored transaction. It also takes the abort that follows a refused
 * first batch, but only once: a client could repeat that without limit. */
static int store_next(struct active *a)
{
    struct txn *next = &a->next;
    bool decides = a->txn.phase == TXN_OPEN && txn_is_decided(next);
    bool aborts_nothing = next->phase == TXN_ABORTED && next->serial != a->txn.serial;
    next->notes.has_used_reserve = false;
    int rv = store(a, next, decides, &a->write, on_stored);
    if (rv == WEIR_ENOSPC && aborts_nothing && !a->txn.notes.has_used_reserve) {
        next->notes.has_used_reserve = true;
        rv = store(a, next, true, &a->write, on_stored);
    }
    return rv;
}

static int begin_round(struct active *a)
{
    struct broker *b = a->part->coordinator->broker;
    struct txn_context context = {
        .now_ms = clocks_now_ms(b),
        .now_ns = env_now_ns(a->env),
        .fresh_id = broker_issue_producer_id(b),
        .is_out_of_room = !part_txns_have_room(a->part, a->txn.user, sizeof(struct txn_topic)),
    };
    assert(!a->is_in_round && list_empty(&a->applied));
    int rv = txn_copy(&a->next, &a->txn);
    if (rv != 0) {
        list_move_all(&a->applied, &a->waiting);
        return rv;
    }
    if (is_overdue(a)) {
        txn_time_out(&a->next, &context);
    }
    apply_waiting(a, &context);
    if (context.has_changed) {
        a->part->txns.n_commits += a->next.phase == TXN_COMMITTING;
        rv = store_next(a);
        a->is_in_round = rv == 0;
    } else if (!list_empty(&a->applied)) {
        rv = group_read_index(part_replica(a->part)->group, &a->confirm, on_confirmed);
        a->is_in_round = rv == 0;
    }
    if (!a->is_in_round) {
        txn_close(&a->next);
    } else if (fault_on("txn_marker_early")) {
        send_markers(a, &a->next);
    }
    return rv;
}

/* --- What is due --- */

static void on_timer(struct env_timer *timer)
{
    run_soon(timer->data);
}

/* Whatever is due but has not started has failed, and is tried again. */
static void set_timer(struct active *a, bool has_failed)
{
    uint64_t now_ns = env_now_ns(a->env), at_ns = UINT64_MAX;
    if (has_failed || (txn_is_decided(&a->txn) && a->markers == NULL)) {
        at_ns = now_ns;
    } else if (!list_empty(&a->waiting) && !txn_is_decided(&a->txn)) {
        at_ns = a->part->txns.paused_until_ns;
    } else if (!list_empty(&a->waiting)) {
        at_ns = list_entry(a->waiting.next, struct txn_request, link)->deadline_ns;
    } else if (a->txn.phase == TXN_OPEN) {
        at_ns = a->deadline_ns;
    } else if (a->finish_at_ns != 0) {
        at_ns = a->finish_at_ns;
    }
    if (at_ns != UINT64_MAX) {
        uint64_t delay_ns = at_ns > now_ns ? at_ns - now_ns : RETRY_NS;
        env_timer_start(&a->timer, delay_ns / 1000 + 1, on_timer);
    }
}

static void advance(struct active *a)
{
    uint64_t now_ns = env_now_ns(a->env);
    if (a->has_all_markers) {
        a->has_all_markers = false;
        a->finish_at_ns = now_ns + LINGER_NS;
        txn_finish(&a->txn);
        update_age(a);
    }
    send_markers(a, &a->txn);
    if (a->finish_at_ns != 0 && now_ns >= a->finish_at_ns && !a->is_finishing &&
        store(a, &a->txn, true, &a->finish, on_finish_stored) == 0) {
        a->is_finishing = true;
        a->finish_at_ns = 0;
    }
    if (list_empty(&a->waiting) && !txn_is_unfinished(&a->txn) && a->finish_at_ns == 0 &&
        !a->is_finishing) {
        drop(a);
        return;
    }
    int rv = !list_empty(&a->waiting) || is_overdue(a) ? begin_round(a) : 0;
    if (!a->is_in_round && !a->is_dropped) {
        set_timer(a, rv != 0);
    }
    if (rv != 0) {
        answer_all(&a->applied, rv);
    }
}

static void on_run(struct env_defer *defer)
{
    struct active *a = defer->data;
    if (!a->is_dropped) {
        part_check_leadership(a->part);
    }
    if (a->is_dropped) {
        answer_all(&a->waiting, WEIR_ENOTLEADER);
    }
    if (a->is_in_round) {
        return;
    }
    if (!a->is_dropped) {
        advance(a);
    } else if (!a->is_finishing) {
        assert(list_empty(&a->waiting) && list_empty(&a->applied) && list_empty(&a->age_link));
        env_defer_cancel(&a->run);
        txn_close(&a->txn);
        free(a);
    }
}

/* --- Requests --- */

static void on_verification_confirmed(struct group_read *read, int status)
{
    struct txn_request *request = container_of(read, struct txn_request, confirm);
    request->cb(request, status);
}

/* A verification that the committed state grants needs no round. So it neither waits for further
 * partitions to be stored, nor delays them. A later marker voids it (verify.c). */
static bool start_verification(struct active *a, struct txn_request *request)
{
    struct txn_context unused = {0};
    bool is_ending = is_overdue(a) || (a->is_in_round && a->next.phase != TXN_OPEN);
    if (request->command.verb != TXN_VERIFY || is_ending ||
        txn_apply(&a->txn, &request->command, &unused) != 0) {
        return false;
    }
    request->producer = a->txn.producer;
    request->serial = a->txn.serial;
    return group_read_index(part_replica(a->part)->group, &request->confirm,
                            on_verification_confirmed) == 0;
}

int txn_submit(struct broker *b, const char *id, struct txn_request *request, txn_request_cb cb)
{
    struct groups_part *part = part_of(b->coordinator, id);
    bool is_name = request->command.verb == TXN_NAME;
    if (is_name ? !group_name_is_plain(id) : !group_name_valid(id)) {
        return WEIR_EINVAL;
    }
    int rv = b->stopping ? WEIR_ENOTLEADER : part_ready(part);
    if (rv != 0) {
        return rv;
    }
    bool is_new = request->command.verb == TXN_INIT && view_txn_find(&part->view, id) == NULL;
    if (is_new && !txn_is_supported(b)) {
        return WEIR_EVERSION;
    }
    if (request->command.verb == TXN_INIT) {
        request->command.refusal = part_txns_admit(part, &request->command, is_new);
    }
    struct active *a = activate(part, id);
    if (a == NULL) {
        return WEIR_ENOMEM;
    }
    request->cb = cb;
    if (start_verification(a, request)) {
        return 0;
    }
    request->deadline_ns = env_now_ns(b->env) + TXN_WAIT_MS * MS_NS;
    list_push_back(&a->waiting, &request->link);
    run_soon(a);
    return 0;
}

const struct txn *txn_find(struct groups_part *part, const char *id)
{
    const struct view_txn *known = view_txn_find(&part->view, id);
    const struct active *a = find(part, id);
    if (known == NULL) {
        return NULL;
    }
    return a != NULL && a->txn.timeout_ms > 0 ? &a->txn : &known->txn;
}

size_t txn_count(const struct groups_part *part)
{
    return part->view.txns.by_id.n;
}

void txn_each(struct groups_part *part, void (*visit)(void *data, const struct txn *t), void *data)
{
    LIST_FOREACH(it, &part->view.txns.unfinished)
    {
        visit(data, txn_find(part, list_entry(it, struct view_txn, order)->txn.id));
    }
    LIST_FOREACH(it, &part->view.txns.finished)
    {
        visit(data, &list_entry(it, struct view_txn, order)->txn);
    }
}

/* --- The partition --- */

void part_txns_init(struct txn_part *all)
{
    list_init(&all->in_order);
    list_init(&all->unfinished);
}

int part_txns_load(struct groups_part *part)
{
    if (part->txns.is_loaded || part->coordinator->broker->stopping) {
        return 0;
    }
    if (!list_empty(&part->writes)) {
        return WEIR_EUNAVAILABLE; /* the view may lack the decision of a dropped round */
    }
    part->txns.loaded_ns = env_now_ns(part->coordinator->broker->env);
    LIST_FOREACH(it, &part->view.txns.unfinished)
    {
        if (activate(part, list_entry(it, struct view_txn, order)->txn.id) == NULL) {
            return WEIR_ENOMEM;
        }
    }
    part->txns.is_loaded = true;
    return 0;
}

void part_txns_drop(struct groups_part *part)
{
    const struct replica *r = part_replica(part);
    bool is_planned = r != NULL && r->transferred_term == part->term;
    LIST_FOREACH_SAFE(it, nx, &part->txns.in_order)
    {
        struct active *a = list_entry(it, struct active, order);
        if (!is_planned || a->txn.phase == TXN_OPEN) {
            end_guard_leave(&a->txn.notes.guard, a->txn.serial, is_planned, env_now_ns(a->env));
        }
        drop(a);
    }
    assert(part->txns.active.n == 0 && part->txns.n_unfinished == 0);
    part->txns.is_loaded = false;
}

void part_txns_resume(struct groups_part *part)
{
    LIST_FOREACH(it, &part->txns.in_order)
    {
        struct active *a = list_entry(it, struct active, order);
        if (is_paused(a)) {
            run_soon(a);
        }
    }
    part->txns.paused_until_ns = 0;
}

bool part_txn_is_active(const struct groups_part *part, const char *id)
{
    return find(part, id) != NULL;
}

const struct txn *part_oldest_txn(const struct groups_part *part)
{
    const struct list *all = &part->txns.unfinished;
    return list_empty(all) ? NULL : &list_entry(all->next, struct active, age_link)->txn;
}
