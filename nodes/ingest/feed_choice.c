/* Chooses the node of a feed's next worker. */
#include <string.h>

#include "base/logging.h"
#include "nodes/ingest/feed_priv.h"
#include "proto/calls/media.pb-c.h"

#define AVOID_NS     3000000000ULL /* a node that failed is not chosen for this long */
#define LOAD_UNKNOWN UINT32_MAX
/* A stream that is only packaged stays here unless this node has so much more load: that saves a
 * hop. */
#define OWN_NODE_BONUS 300
/* A node that is no home is chosen when it has so much less load: each part makes more hops. */
#define AWAY_PENALTY 300

void feed_avoid_chosen(struct feed *f)
{
    f->avoided[f->n_failures++ % CANDIDATES_MAX] =
        (struct avoided){f->chosen.id, env_now_ns(f->node->env) + AVOID_NS};
}

static int64_t weighted_load(const struct feed *f, unsigned candidate)
{
    int64_t load = f->queries[candidate].load;
    if (f->candidates.at[candidate]->id == f->preferred_id) {
        return INT64_MIN;
    }
    if (candidate >= f->candidates.n_homes) {
        return load + AWAY_PENALTY;
    }
    if (f->candidates.at[candidate]->id != f->node->self->id) {
        return load;
    }
    return load - (feed_encodes(f) ? 1 : OWN_NODE_BONUS);
}

static void choose_best(struct feed *f)
{
    const struct config_node *best = NULL;
    int64_t least = INT64_MAX;
    for (unsigned i = 0; i < f->candidates.n; i++) {
        int64_t load = weighted_load(f, i);
        if (f->queries[i].load != LOAD_UNKNOWN && load < least) {
            least = load;
            best = f->candidates.at[i];
        }
    }
    if (best == NULL) {
        log_warn("no_transcode_node", "channel=%s", f->options.channel);
        memset(f->avoided, 0, sizeof(f->avoided));
        f->n_failures++;
        feed_retry(f);
        return;
    }
    f->chosen = *best;
    f->preferred_id = 0;
    feed_assign(f);
}

static void choose_if_answered(struct feed *f)
{
    for (unsigned i = 0; i < f->candidates.n; i++) {
        if (f->queries[i].call != NULL) {
            return;
        }
    }
    choose_best(f);
}

static void on_load(void *data, int rc, const void *reply)
{
    struct load_query *q = data;
    const Weir__WorkerLoadReply *m = reply;
    q->load = rc == 0 ? m->load : LOAD_UNKNOWN;
    choose_if_answered(q->feed);
}

void feed_choose(struct feed *f)
{
    Weir__WorkerLoadRequest request = WEIR__WORKER_LOAD_REQUEST__INIT;
    request.channel = f->options.channel;
    env_timer_stop(&f->timer);
    feed_enter(f, FEED_CHOOSING);
    candidates_find(f->node, f->options.channel, f->n_failures, &f->candidates);
    for (unsigned i = 0; i < f->candidates.n; i++) {
        struct load_query *q = &f->queries[i];
        *q = (struct load_query){.feed = f, .load = LOAD_UNKNOWN};
        if (!candidate_is_avoided(f->avoided, f->candidates.at[i], env_now_ns(f->node->env))) {
            (void)call_node(f->node, f->candidates.at[i], &request.base, on_load, q, &q->call);
        }
    }
    choose_if_answered(f);
}
