/* A transactional producer, with a log client of its own. It writes to all topics that take
 * transactions, and reads all topics as a member of SIM_READERS. It commits, aborts, exceeds its
 * timeout, closes its client at any time, and sometimes competes for a name. */
#include "transactions.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clients/log/client_priv.h"
#include "workload.h"

struct writer {
    struct process *process;
    struct weir_client_options options;
    char seeds[SIM_NODES_MAX][32];
    const char *seed_list[SIM_NODES_MAX];
    struct weir_client *client; /* NULL: closed */
    struct env_timer timer;
    uint32_t timeout_ms;
    uint64_t pause_us;
    bool is_waiting, is_closing, is_fenced;
    bool is_probe; /* the transaction writes to all partitions, after the last fault */
    struct sim_transaction *open;
    int64_t next[SIM_GROUPS_MAX]; /* of the member */
};

struct request {
    struct weir_produce produce;
    unsigned group;
    uint64_t id;
};

static bool is_ending, has_probed;

static void expect_success(int rv, const char *what)
{
    if (rv != 0) {
        sim_violate(SIM_FAILED, "%s: %s", what, error_name(rv));
    }
}

/* --- Writing --- */

static void on_produced(struct weir_produce *produce, int status)
{
    struct request *r = produce->data;
    if (status == 0) {
        check_acked(r->group, produce->offset, r->id);
    } else if (status != WEIR_EUNKNOWN) {
        check_refused(r->group, r->id);
    }
    free(r);
}

static void produce(struct writer *w, unsigned group)
{
    uint8_t value[200] = {0};
    char key[SIM_KEY_MAX];
    uint32_t partition = 0;
    const struct config_topic *topic = topic_of(group, &partition);
    struct sim_share *share = &w->open->shares[group];
    if (config_is_trimmed(topic->name) || group_is_left_alone(group)) {
        return;
    }
    uint64_t id = (uint64_t)group << 48U | (uint64_t)w->open->number << 24U | share->n_sent;
    struct batch_record record = {.value = value,
                                  .value_len = (int32_t)sim_between(SIM_VALUE_MIN, sizeof(value))};
    memcpy(value, &id, sizeof(id));
    if (topic->compact != 0) {
        (void)snprintf(key, sizeof(key), "key %u", (unsigned)sim_below(sim.keys));
        record.key = (const uint8_t *)key;
        record.key_len = (int32_t)strlen(key);
        record.value = sim_one_in(5) ? NULL : value;
    }
    struct request *r = sim_alloc(sizeof(*r));
    *r = (struct request){.produce.data = r, .group = group, .id = record_id(group, &record)};
    share->n_sent++; /* after a refusal, the commit must fail */
    if (weir_produce(w->client, topic->name, partition, record.key, (size_t)record.key_len,
                     record.value, (size_t)record.value_len, &r->produce, on_produced) != 0) {
        free(r);
    }
}

static void on_begun(void *data, int status, const char *text)
{
    struct writer *w = data;
    w->is_waiting = false;
    w->is_fenced = status == WEIR_EFENCED;
    if (status != 0) {
        sim_say("client %u: no transaction: %s", w->process->machine->id, text);
        return;
    }
    const struct named *named = &w->client->named;
    w->open = check_transaction_begun(named->id, named->epoch);
    sim_say("client %u: transaction %u is %s, epoch %u", w->process->machine->id, w->open->number,
            named->name, named->epoch);
    w->is_probe = is_ending && !has_probed;
    for (unsigned g = 0; w->is_probe && g < sim.n_written; g++) {
        produce(w, g);
    }
}

static void on_ended(void *data, int status, const char *text)
{
    struct writer *w = data;
    struct sim_transaction *t = w->open;
    sim_say("client %u: %s of transaction %u: %d %s", w->process->machine->id,
            t->wants_commit ? "commit" : "abort", t->number, status, text);
    sim_trace(31, t->number, (uint64_t)(int64_t)status);
    w->is_waiting = false;
    w->open = NULL;
    if (t->wants_commit && status == 0) {
        has_probed |= w->is_probe;
        check_transaction_reported(t, SIM_COMMITTED);
    } else if (status != WEIR_EUNKNOWN) {
        check_transaction_reported(t, SIM_ABORTED);
    }
    if (!w->is_closing && sim_one_in(2)) { /* it overtakes the markers */
        w->is_waiting = true;
        expect_success(weir_transaction_begin(w->client, w->timeout_ms, on_begun, w), "begin");
    }
}

static void end(struct writer *w)
{
    w->is_waiting = true;
    w->open->wants_commit = is_ending || !sim_one_in(4);
    if (w->open->wants_commit) {
        expect_success(weir_transaction_commit(w->client, on_ended, w), "commit");
    } else {
        expect_success(weir_transaction_abort(w->client, on_ended, w), "abort");
    }
}

/* --- Reading --- */

static void on_assigned(void *data, struct weir_group *g, const char *topic, uint32_t partition,
                        int64_t offset)
{
    struct writer *w = data;
    (void)g;
    w->next[group_index(topic) + partition] = offset;
}

static void on_records(void *data, struct weir_group *g, const char *topic, uint32_t partition,
                       const struct batch_record *records, unsigned n, int64_t high_watermark)
{
    struct writer *w = data;
    unsigned group = group_index(topic) + partition;
    (void)g;
    (void)high_watermark;
    if (w->open == NULL || w->is_waiting) {
        sim_violate(SIM_CONSUMED, "%s: records outside of a transaction", group_text(group));
        return;
    }
    struct sim_share *share = &w->open->shares[group];
    if (records[0].offset.v < share->read_end) {
        share->read_from = -1; /* read twice: the commit must fail */
    } else if (share->read_end == 0) {
        share->read_from = records[0].offset.v;
    }
    for (unsigned i = 0; i < n; i++) {
        check_consumed(group, records[i].offset.v, record_id(group, &records[i]), &w->next[group]);
    }
    share->read_end = w->next[group];
    if (!w->is_closing && sim_one_in(30)) {
        end(w);
    }
}

static void on_failed(void *data, struct weir_group *g, int status, const char *text)
{
    (void)data;
    (void)g;
    expect_success(status, text);
}

static void join(struct writer *w)
{
    const char *topics[CONFIG_TOPICS_MAX];
    struct weir_group *group = NULL;
    const struct weir_group_events events = {
        .data = w, .assigned = on_assigned, .records = on_records, .failed = on_failed};
    const struct weir_group_options options = {.group = SIM_READERS,
                                               .topics = topics,
                                               .n_topics = sim.n_topics,
                                               .session_ms = (uint32_t)sim_between(500, 4000)};
    for (unsigned i = 0; i < sim.n_topics; i++) {
        topics[i] = sim.config[1].topics[i].name;
    }
    expect_success(weir_group_join_transactional(w->client, &options, &events, &group, NULL),
                   "join");
}

/* --- A producer's run --- */

static void open_client(struct writer *w)
{
    char name[32];
    struct weir_client_options options = w->options;
    bool competes = !sim.healing && sim_one_in(3);
    (void)snprintf(name, sizeof(name), "writer-%u", competes ? 0 : w->process->machine->id);
    options.producer_name = name;
    w->timeout_ms = (uint32_t)sim_between(500, 5000);
    w->pause_us = sim_between(3, 50) * 1000;
    expect_success(weir_client_new(&w->process->env, &options, &w->client, NULL), "client");
    join(w);
}

static void on_closed(void *data)
{
    struct writer *w = data;
    if (w->is_waiting) {
        sim_violate(SIM_STUCK, "a client was closed without its transaction's callback");
    }
    w->client = NULL;
    w->open = NULL;
    w->is_closing = w->is_fenced = false;
}

static void work(struct writer *w)
{
    if (w->open == NULL) {
        w->is_waiting = true;
        expect_success(weir_transaction_begin(w->client, w->timeout_ms, on_begun, w), "begin");
        return;
    }
    for (uint64_t n = is_ending ? 0 : sim_below(6); n > 0; n--) {
        produce(w, (unsigned)sim_below(sim.n_written));
    }
    if (is_ending || sim_one_in(3)) {
        end(w);
    }
}

static void on_timer(struct env_timer *timer)
{
    struct writer *w = timer->data;
    uint64_t pause_us = is_ending ? 100000 : 1 + sim_below(2 * w->pause_us + 1);
    if (!sim.healing && sim_one_in(400)) {
        pause_us = sim_below(w->timeout_ms * UINT64_C(1500));
    }
    env_timer_start(timer, pause_us, on_timer);
    if (w->is_closing) {
        return;
    }
    if (w->client == NULL) {
        open_client(w);
    } else if (w->is_fenced || (!sim.healing && sim_one_in(400))) {
        w->is_closing = true;
        weir_client_free(w->client, on_closed, w);
    } else if (!w->is_waiting) {
        work(w);
    }
}

void transactions_boot(struct process *p, const struct weir_client_options *options)
{
    struct writer *w = sim_alloc(sizeof(*w));
    w->process = p;
    w->options = *options;
    w->options.seeds = w->seed_list;
    for (unsigned i = 0; i < options->n_seeds; i++) {
        (void)snprintf(w->seeds[i], sizeof(w->seeds[i]), "%s", options->seeds[i]);
        w->seed_list[i] = w->seeds[i];
    }
    open_client(w);
    expect_success(env_timer_init(&p->env, &w->timer), "timer");
    w->timer.data = w;
    env_timer_start(&w->timer, 1000, on_timer);
}

void transactions_end(void)
{
    is_ending = true;
}

const char *transactions_missing(void)
{
    return has_probed ? check_transactions_missing() : "no transaction is committed";
}
