#include "nodes/ingest/grace/write_probe.h"

#include <stdlib.h>

#include "proto/lifecycle.pb-c.h"
#include "proto/messages.h"
#include "views/lifecycle/lifecycle.h"

#define PASSED_ROUNDS 3
/* A node whose workers run elsewhere has no other records for views_commits_are_slow. */
#define MEASURE_ROUNDS 4

struct probe {
    struct map_link link; /* by partition, which is its hash */
    uint64_t round;       /* of its last run */
    int64_t offset;       /* of the view at that time */
    unsigned quiet_rounds;
    uint64_t passed_round; /* of the last sign that the log commits; 0: none */
    const struct write_probes *all;
    struct view_submit submit;
    bool is_submitting, is_closed;
};

static struct probe *probe_of(const struct write_probes *all, uint32_t partition)
{
    struct map_link *link = map_find(&all->partitions, NULL, partition);
    return link != NULL ? container_of(link, struct probe, link) : NULL;
}

/* At a home, the view's offset shows the result too. */
static void on_submitted(struct view_submit *submit, int status, enum verdict verdict)
{
    struct probe *p = submit->data;
    (void)verdict;
    p->is_submitting = false;
    if (p->is_closed) {
        free(p);
    } else if (status == 0) {
        p->passed_round = p->all->round;
    }
}

static void submit(const struct node *node, struct probe *p, const char *channel)
{
    Weir__TranscodeAssign m = WEIR__TRANSCODE_ASSIGN__INIT;
    m.session_epoch = LIFECYCLE_NO_EPOCH;
    m.node = message_text(node->self->name);
    p->submit.data = p;
    p->is_submitting = views_submit_message(node->views, VIEW_LIFECYCLE, channel, &m.base,
                                            &p->submit, on_submitted) == 0;
}

void write_probes_run(struct write_probes *all, const char *channel)
{
    const struct views *views = all->node->views;
    uint32_t partition = views_partition(views, VIEW_LIFECYCLE, channel);
    struct probe *p = probe_of(all, partition);
    if (p == NULL) {
        p = calloc(1, sizeof(*p));
        if (p == NULL) {
            return;
        }
        p->all = all;
        map_add(&all->partitions, &p->link, partition);
    }
    if (p->round == all->round) {
        return;
    }
    int64_t offset = views_offset(views, VIEW_LIFECYCLE, partition);
    if (offset != p->offset && p->round + 1 == all->round) {
        p->passed_round = all->round;
    }
    p->quiet_rounds = offset == p->offset ? p->quiet_rounds + 1 : 0;
    p->offset = offset;
    p->round = all->round;
    const bool is_due = p->quiet_rounds > 0 || all->round % MEASURE_ROUNDS == 0;
    if (is_due && !p->is_submitting) {
        submit(all->node, p, channel);
    }
}

bool write_probes_are_failing(const struct write_probes *all, const char *channel)
{
    const struct views *views = all->node->views;
    uint32_t partition = views_partition(views, VIEW_LIFECYCLE, channel);
    const struct probe *p = probe_of(all, partition);
    return p != NULL && p->quiet_rounds > 1 &&
           p->offset == views_offset(views, VIEW_LIFECYCLE, partition);
}

bool write_probes_are_passing(const struct write_probes *all, const char *channel)
{
    const struct probe *p =
        probe_of(all, views_partition(all->node->views, VIEW_LIFECYCLE, channel));
    return p != NULL && p->passed_round != 0 && all->round <= p->passed_round + PASSED_ROUNDS;
}

void write_probes_close(struct write_probes *all)
{
    MAP_FOREACH(it, &all->partitions)
    {
        struct probe *p = container_of(it, struct probe, link);
        map_remove(&all->partitions, it);
        p->is_closed = true;
        if (!p->is_submitting) {
            free(p);
        }
    }
}
