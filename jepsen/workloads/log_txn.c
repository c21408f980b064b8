/* The workload `log-txn`: transactions through Kafka's protocol, in the format of
 * jepsen.tests.kafka. Each operation runs on a thread, because librdkafka's transactions block.
 *
 *   :txn [[:poll] [:send k v] ..]   :send and :poll have only steps of that kind
 *   :subscribe [k ..]   :assign [k ..]   :crash nil
 *
 * A transaction's result names the :group that gets its offsets, and its planned :ending.
 *
 * A last transaction sends to every key. All groups and new readers then poll up to its records,
 * which they can only do once every earlier transaction has ended. */
#include <assert.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/text/strbuf.h"
#include "jepsen/history/memory.h"
#include "jepsen/workloads/txn_client.h"

#define TICK_US    2000u
#define STOP_S     60
#define STEPS_MAX  5   /* of a random transaction */
#define REREAD_MIN 500 /* sends */
#define KEYS       "[0 1 2 3 4 5]"

static const struct {
    const char *name;
    unsigned one_in;
} endings[] = {
    [TXN_COMMIT] = {"commit", 1},    [TXN_ABORT] = {"abort", 8},   [TXN_CRASH] = {"crash", 200},
    [TXN_VANISH] = {"vanish", 3000}, [TXN_HASTY] = {"hasty", 200}, [TXN_ZOMBIE] = {"zombie", 200},
};

enum stage { STAGE_CONNECT, STAGE_WORK, STAGE_LAST_SEND, STAGE_LAST_POLLS };

struct worker {
    struct workers *all;
    struct process *p;
    struct txn_client client;          /* the thread's, while there is a job */
    void (*job)(struct txn_client *c); /* NULL: none */
    void (*done)(struct worker *w);    /* may be NULL */
    pthread_t thread;
    int64_t next[LOG_KEYS]; /* what it has consumed; the first member counts for all */
    int64_t crash_at;       /* it crashes after so many sends of all workers */
};

struct workers {
    struct run *run;
    struct kafka_clients kafka;
    struct env_timer tick;
    enum stage stage;
    int64_t n_sent;
    int64_t ends[LOG_KEYS]; /* after the last transaction's records */
    char text[TXN_STEPS_MAX * (TXN_POLL_MAX + LOG_KEYS) * 48];
    unsigned n;
    struct worker at[];
};

/* --- Threads --- */

static void *run_job(void *data)
{
    struct worker *w = data;
    w->job(&w->client);
    return NULL;
}

static void start_job(struct worker *w, void (*job)(struct txn_client *c),
                      void (*done)(struct worker *w))
{
    w->job = job;
    w->done = done;
    if (pthread_create(&w->thread, NULL, run_job, w) != 0) {
        abort();
    }
}

static void collect_job(struct worker *w)
{
    struct txn_client *c = &w->client;
    if (w->job == NULL || pthread_tryjoin_np(w->thread, NULL) != 0) {
        return;
    }
    w->job = NULL;
    if (c->finding != NULL) {
        run_found(w->all->run, c->finding, c->failure.text);
    } else if (c->failure.text[0] != '\0') {
        run_failed(w->all->run, c->failure.text);
    }
    c->finding = NULL;
    c->failure = (struct error){0};
    if (w->done != NULL) {
        w->done(w);
    }
}

/* --- The history --- */

static void put_polled(struct strbuf *b, const struct txn_step *step)
{
    const char *separator = "";
    for (uint32_t k = 0; k < LOG_KEYS; k++) {
        unsigned n = 0;
        for (unsigned i = 0; i < step->n_polled; i++) {
            const struct log_record *r = &step->polled[i];
            if (r->key != k) {
                continue;
            }
            if (n == 0) {
                strbuf_printf(b, "%s%u [", separator, k);
            }
            strbuf_printf(b, "%s[%" PRId64 " %" PRId64 "]", n > 0 ? " " : "", r->offset, r->value);
            n++;
        }
        if (n > 0) {
            strbuf_put(b, "]");
            separator = ", ";
        }
    }
}

static void put_step(struct strbuf *b, const struct txn_step *step)
{
    const struct log_record *r = &step->sent;
    if (step->is_poll && step->has_run) {
        strbuf_put(b, "[:poll {");
        put_polled(b, step);
        strbuf_put(b, "}]");
    } else if (step->is_poll) {
        strbuf_put(b, "[:poll]");
    } else if (r->offset >= 0) {
        strbuf_printf(b, "[:send %u [%" PRId64 " %" PRId64 "]]", r->key, r->offset, r->value);
    } else {
        strbuf_printf(b, "[:send %u %" PRId64 "]", r->key, r->value);
    }
}

static void put_rebalanced(struct strbuf *b, unsigned mask)
{
    const char *before = ", :rebalance-log [{:keys [";
    for (unsigned k = 0; k < LOG_KEYS; k++) {
        if ((mask >> k & 1) != 0) {
            strbuf_printf(b, "%s%u", before, k);
            before = " ";
        }
    }
    strbuf_put(b, mask != 0 ? "]}]" : "");
}

static const char *format_operation(const struct worker *w)
{
    const struct txn_client *c = &w->client;
    struct strbuf b = strbuf_over(w->all->text, sizeof(w->all->text));
    for (unsigned i = 0; i < c->op.n_steps; i++) {
        strbuf_put(&b, i == 0 ? "[" : " ");
        put_step(&b, &c->op.steps[i]);
    }
    strbuf_put(&b, "]");
    if (c->op.outcome != HISTORY_INVOKE && c->role != TXN_READER) {
        strbuf_printf(&b, ", :group \"%s\", :ending :%s", c->group, endings[c->op.ending].name);
    }
    put_rebalanced(&b, c->op.rebalanced);
    assert(strbuf_fits(&b));
    return b.text;
}

static const char *name_of(const struct txn_operation *op)
{
    for (unsigned i = 1; i < op->n_steps; i++) {
        if (op->steps[i].is_poll != op->steps[0].is_poll) {
            return "txn";
        }
    }
    return op->steps[0].is_poll ? "poll" : "send";
}

/* --- Operations --- */

static int64_t *progress_of(struct worker *w)
{
    return w->client.role == TXN_MEMBER ? w->all->at[0].next : w->next;
}

static void on_performed(struct worker *w)
{
    const struct txn_operation *op = &w->client.op;
    int64_t *next = progress_of(w);
    process_end(w->p, op->outcome, op->error[0] != '\0' ? op->error : NULL, "%s",
                format_operation(w));
    for (unsigned k = 0; k < LOG_KEYS && op->outcome != HISTORY_FAIL; k++) {
        next[k] = op->next[k] > next[k] ? op->next[k] : next[k];
    }
}

static struct txn_operation *new_operation(struct worker *w)
{
    memset(&w->client.op, 0, sizeof(w->client.op));
    return &w->client.op;
}

static void add_poll(struct txn_operation *op)
{
    op->steps[op->n_steps++].is_poll = true;
}

static void add_send(struct workers *all, struct txn_operation *op, uint32_t key)
{
    op->steps[op->n_steps++].sent =
        (struct log_record){.key = key, .offset = -1, .value = all->n_sent++};
}

static void perform(struct worker *w, void (*done)(struct worker *w))
{
    process_invoke(w->p, name_of(&w->client.op), "%s", format_operation(w));
    start_job(w, txn_client_perform, done);
}

static void plan_transaction(struct workers *all, struct txn_operation *op)
{
    for (uint64_t n = 1 + run_random(all->run, STEPS_MAX); n > 0; n--) {
        if (run_random(all->run, 3) == 0) {
            add_poll(op);
        } else {
            add_send(all, op, (uint32_t)run_random(all->run, LOG_KEYS));
        }
    }
    for (unsigned i = 0; i < sizeof(endings) / sizeof(endings[0]); i++) {
        if (run_random(all->run, endings[i].one_in) == 0) {
            op->ending = (enum txn_ending)i;
        }
    }
}

static const char *assignment_of(const struct worker *w)
{
    return w->client.role == TXN_READER ? KEYS ", :seek-to-beginning? true" : KEYS;
}

static void on_joined(struct worker *w)
{
    process_end(w->p, HISTORY_OK, NULL, "%s", assignment_of(w));
}

/* A reader starts again when the log has doubled, so the history grows linearly. */
static void join(struct worker *w)
{
    w->crash_at = w->client.role == TXN_READER ? 2 * w->all->n_sent + REREAD_MIN : INT64_MAX;
    process_invoke(w->p, w->client.role == TXN_MEMBER ? "subscribe" : "assign", "%s",
                   assignment_of(w));
    start_job(w, txn_client_join, on_joined);
}

static void on_crashed(struct worker *w)
{
    process_end(w->p, HISTORY_INFO, "crashed", "nil");
}

static void next_operation(void *state, struct process *p)
{
    struct workers *all = state;
    struct worker *w = &all->at[p->slot];
    if (w->client.consumer == NULL) {
        join(w);
    } else if (all->n_sent >= w->crash_at) {
        process_invoke(p, "crash", "nil");
        start_job(w, txn_client_close, on_crashed);
    } else if (w->client.role == TXN_READER || all->stage == STAGE_LAST_POLLS) {
        add_poll(new_operation(w));
        perform(w, on_performed);
    } else {
        plan_transaction(all, new_operation(w));
        perform(w, on_performed);
    }
}

/* --- Stages --- */

static void connect_all(struct workers *all)
{
    bool is_done = true;
    for (unsigned i = 0; i < all->n; i++) {
        struct worker *w = &all->at[i];
        if (w->job == NULL && w->client.role != TXN_READER && w->client.producer == NULL) {
            start_job(w, txn_client_connect, NULL);
        }
        is_done = is_done && w->job == NULL;
    }
    if (is_done) {
        all->stage = STAGE_WORK;
        run_started(all->run);
    }
}

static void on_last_sent(struct worker *w)
{
    on_performed(w);
    if (w->client.op.outcome != HISTORY_OK) {
        return;
    }
    for (unsigned k = 0; k < LOG_KEYS; k++) {
        w->all->ends[k] = w->client.op.steps[k].sent.offset + 1;
    }
    w->all->stage = STAGE_LAST_POLLS;
}

static void send_last(struct worker *w)
{
    struct txn_operation *op = new_operation(w);
    for (uint32_t k = 0; k < LOG_KEYS; k++) {
        add_send(w->all, op, k);
    }
    perform(w, on_last_sent);
}

static bool is_at_end(struct worker *w)
{
    for (unsigned k = 0; k < LOG_KEYS; k++) {
        if (progress_of(w)[k] < w->all->ends[k]) {
            return false;
        }
    }
    return true;
}

static void poll_last(struct workers *all)
{
    bool is_done = true;
    for (unsigned i = 0; i < all->n; i++) {
        struct worker *w = &all->at[i];
        if (w->job == NULL && !is_at_end(w)) {
            next_operation(all, w->p);
        }
        is_done = is_done && w->job == NULL;
    }
    if (is_done) {
        run_final_done(all->run);
    }
}

static void on_tick(struct env_timer *timer)
{
    struct workers *all = timer->data;
    env_timer_start(timer, TICK_US, on_tick);
    for (unsigned i = 0; i < all->n; i++) {
        collect_job(&all->at[i]);
    }
    if (all->stage == STAGE_CONNECT) {
        connect_all(all);
    } else if (all->stage == STAGE_LAST_SEND && all->at[0].job == NULL) {
        send_last(&all->at[0]);
    } else if (all->stage == STAGE_LAST_POLLS) {
        poll_last(all);
    }
}

/* The last polls use new clients, which know only what the cluster has stored. */
static void begin_final(void *state)
{
    struct workers *all = state;
    all->stage = STAGE_LAST_SEND;
    for (unsigned i = 0; i < all->n; i++) {
        all->at[i].crash_at = 0;
    }
}

/* --- Start and end --- */

static void init_worker(struct workers *all, unsigned slot)
{
    static const enum txn_role roles[] = {TXN_MEMBER, TXN_OWNER, TXN_READER, TXN_MEMBER};
    struct worker *w = &all->at[slot];
    struct txn_client *c = &w->client;
    w->all = all;
    w->p = run_process(all->run, slot);
    c->all = &all->kafka;
    c->slot = slot;
    c->role = roles[slot % 4];
    (void)snprintf(c->group, sizeof(c->group), LOG_GROUP "%u", c->role == TXN_MEMBER ? 0 : slot);
}

static int start(struct run *run, void **ret_state, struct error *err)
{
    unsigned n = run_n_processes(run);
    struct workers *all = memory_need(calloc(1, sizeof(*all) + n * sizeof(all->at[0])));
    int rv = env_timer_init(run_env(run), &all->tick);
    rv = rv == 0 ? kafka_clients_open(&all->kafka, run, err) : rv;
    if (rv != 0) {
        env_timer_close(&all->tick);
        free(all);
        return rv;
    }
    all->run = run;
    all->n = n;
    for (unsigned i = 0; i < n; i++) {
        init_worker(all, i);
    }
    all->tick.data = all;
    env_timer_start(&all->tick, 0, on_tick);
    *ret_state = all;
    return 0;
}

static bool await_jobs(const struct workers *all)
{
    const struct timespec limit = {.tv_sec = time(NULL) + STOP_S};
    for (unsigned i = 0; i < all->n; i++) {
        if (all->at[i].job != NULL && pthread_timedjoin_np(all->at[i].thread, NULL, &limit) != 0) {
            return false;
        }
    }
    return true;
}

static bool close_clients(struct workers *all)
{
    for (unsigned i = 0; i < all->n; i++) {
        start_job(&all->at[i], txn_client_close, NULL);
    }
    return await_jobs(all);
}

static void stop(void *state)
{
    struct workers *all = state;
    struct run *run = all->run;
    env_timer_close(&all->tick);
    if (await_jobs(all) && close_clients(all)) {
        kafka_clients_close(&all->kafka);
        free(all);
    } else { /* its thread keeps the memory */
        run_failed(run, "a call of librdkafka does not return");
    }
    run_stopped(run);
}

const struct workload workload_log_txn = {
    .name = "log-txn",
    .about = "transactions of sends, polls and offsets through Kafka's protocol",
    .checker = "txn",
    .config = KAFKA_CONFIG,
    .roles = "log, api",
    .views = true,
    .kafka = true,
    .processes = 10,
    .pause_us = 40000,
    .start = start,
    .next = next_operation,
    .final = begin_final,
    .stop = stop,
};
