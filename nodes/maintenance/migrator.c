#include "nodes/maintenance/migrator.h"

#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "proto/rules.pb-c.h"
#include "views/migrate.h"

#define POLL_US      500000u
#define PAUSE_US     20000u /* between steps: the loops of all nodes have other work */
#define POLLS_A_RANK 4
#define DONE_US      30000000u /* a home may gain a partition that is not migrated */

struct migrator {
    struct node *node;
    struct env_timer timer;
    uint64_t steps;       /* folded, at the last poll */
    uint32_t quiet_polls; /* since the last step */
    bool is_writer;
    struct weir_produce *produce; /* NULL: none in flight */
    /* The last record */
    enum view_topic topic;
    uint32_t partition;
    int64_t offset; /* -1: it was not stored */
};

static void on_timer(struct env_timer *timer);

static void on_produced(struct weir_produce *produce, int status)
{
    struct migrator *m = produce->data;
    if (m != NULL) {
        m->produce = NULL;
        m->offset = status == 0 ? produce->offset : -1;
        env_timer_start(&m->timer, status == 0 ? PAUSE_US : POLL_US, on_timer);
    }
    free(produce);
}

static void write_step(struct migrator *m)
{
    Weir__ViewRules record = WEIR__VIEW_RULES__INIT;
    uint8_t value[16];
    struct weir_produce *produce = calloc(1, sizeof(*produce));
    if (produce == NULL) {
        return;
    }
    record.level = views_rules(m->node->views, m->topic, m->partition);
    record.migrate = true;
    produce->data = m;
    size_t len = weir__view_rules__pack(&record, value);
    if (weir_produce(m->node->client, view_topic_names[m->topic], m->partition, VIEW_RULES_KEY,
                     strlen(VIEW_RULES_KEY), value, len, produce, on_produced) != 0) {
        free(produce);
        return;
    }
    m->produce = produce;
    env_timer_stop(&m->timer);
}

/* Sets the topic and the partition. False: none is pending. */
static bool find_pending(struct migrator *m)
{
    m->offset = -1;
    for (m->topic = 0; m->topic < VIEW_TOPICS; m->topic++) {
        uint32_t n = views_partitions(m->node->views, m->topic);
        for (m->partition = 0; m->partition < n; m->partition++) {
            if (node_rank_in(m->node, m->topic, m->partition, 0) != NODE_RANK_NEVER &&
                views_migrating(m->node->views, m->topic, m->partition)) {
                return true;
            }
        }
    }
    return false;
}

static bool all_done(struct views *views)
{
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        if (topic != VIEW_PRIVATE && !views_migrated(views, topic, VIEW_RULES_NEWEST)) {
            return false;
        }
    }
    return true;
}

static bool takes_over(struct migrator *m)
{
    uint64_t steps = views_migration_steps(m->node->views);
    m->quiet_polls = steps == m->steps ? m->quiet_polls + 1 : 0;
    m->steps = steps;
    return m->quiet_polls >= node_rank_in(m->node, m->topic, m->partition, 0) * POLLS_A_RANK;
}

static void on_timer(struct env_timer *timer)
{
    struct migrator *m = timer->data;
    struct views *views = m->node->views;
    if (m->offset >= 0 && views_offset(views, m->topic, m->partition) <= m->offset) {
        env_timer_start(timer, PAUSE_US, on_timer);
        return;
    }
    env_timer_start_aligned(timer, POLL_US, on_timer);
    if (!views_ready(views)) {
        return;
    }
    if (!find_pending(m)) {
        if (m->is_writer) {
            log_info("views_migrated", "level=%u", views_rules(views, VIEW_ACCOUNTS, 0));
        }
        m->is_writer = false;
        if (all_done(views)) {
            env_timer_start(timer, DONE_US, on_timer);
        }
        return;
    }
    if (!m->is_writer && takes_over(m)) {
        log_info("views_migrating", "topic=%s", view_topic_names[m->topic]);
        m->is_writer = true;
    }
    if (m->is_writer) {
        write_step(m);
    }
}

int migrator_start(struct node *node, void **ret_state, struct error *err)
{
    struct migrator *m = calloc(1, sizeof(*m));
    if (m == NULL || env_timer_init(node->env, &m->timer) != 0) {
        free(m);
        return error_set(err, WEIR_ENOMEM, "migrations: out of memory");
    }
    m->node = node;
    m->offset = -1;
    m->timer.data = m;
    env_timer_start(&m->timer, POLL_US, on_timer);
    *ret_state = m;
    return 0;
}

void migrator_stop(void *state)
{
    struct migrator *m = state;
    if (m->produce != NULL) {
        m->produce->data = NULL;
    }
    env_timer_close(&m->timer);
    free(m);
}
