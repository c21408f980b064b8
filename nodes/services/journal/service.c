#include "nodes/services/journal/service.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/fault.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/log_allowance.h"
#include "nodes/services/journal/priv.h"
#include "proto/calls/media.pb-c.h"
#include "views/fold.h"

#define SWEEP_US 1000000

static_assert(JOURNAL_RENDITIONS_MAX == LIFECYCLE_RENDITIONS_MAX, "each rendition has a step");
static_assert(JOURNAL_MEMBERS_MAX == LIFECYCLE_NODES_MAX, "the log names each member");

struct service {
    struct journals journals;
    struct env_timer tick, sweep;
    bool is_ticking;
    struct view_listener view_listener;
    struct homes_listener homes_listener;
};

void *journal_find(const struct map *map, const struct journal_id *id)
{
    MAP_FIND(it, map, map_hash_text(id->channel))
    {
        struct journal_key *key = container_of(it, struct journal_key, link);
        if (key->id.worker_epoch == id->worker_epoch && strcmp(key->id.channel, id->channel) == 0) {
            return key;
        }
    }
    return NULL;
}

void journal_insert(struct map *map, struct journal_key *key, const struct journal_id *id)
{
    key->id = *id;
    map_add(map, &key->link, map_hash_text(id->channel));
}

struct journal_id journal_id_of(const char *channel, int64_t worker_epoch)
{
    struct journal_id id = {.worker_epoch = worker_epoch};
    if (strlen(channel) < sizeof(id.channel)) {
        memcpy(id.channel, channel, strlen(channel) + 1);
    }
    return id;
}

uint64_t journal_now_ms(const struct journals *j)
{
    return env_now_ns(j->node->env) / 1000000;
}

const struct lifecycle_channel *journal_in_view(const struct journals *j,
                                                const struct journal_id *id)
{
    const struct lifecycle_channel *c = lifecycle_live(j->node->views, id->channel);
    return c != NULL && c->worker_epoch == id->worker_epoch && c->journal.is_open ? c : NULL;
}

bool journal_is_over(const struct journals *j, const struct journal_id *id)
{
    struct views *views = j->node->views;
    const struct lifecycle_channel *c = lifecycle_live(views, id->channel);
    if (c != NULL && c->worker_epoch == id->worker_epoch) {
        return c->journal.version != 0 && !c->journal.is_open;
    }
    /* A view that is being opened or loaded has no channels. */
    uint32_t partition = views_partition(views, VIEW_LIFECYCLE, id->channel);
    return views_state(views, VIEW_LIFECYCLE) != NULL &&
           views_partition_caught_up(views, VIEW_LIFECYCLE, partition) &&
           views_offset(views, VIEW_LIFECYCLE, partition) > id->worker_epoch;
}

void journal_view_steps(const struct lifecycle_channel *channel, struct journal_steps *ret_steps)
{
    ret_steps->n = channel != NULL ? channel->n_renditions : 0;
    for (unsigned i = 0; i < ret_steps->n; i++) {
        const struct lifecycle_rendition *r = channel->renditions[i];
        ret_steps->at[i] = (struct journal_step){r->id, r->step};
    }
}

static void on_tick(struct env_timer *timer)
{
    struct service *s = timer->data;
    struct journals *j = &s->journals;
    s->is_ticking = false;
    journal_links_tick(j);
    journal_writers_tick(j);
    if (j->writers.n > 0 || j->links.n > 0) {
        journals_start_ticks(j);
    }
}

void journals_start_ticks(struct journals *j)
{
    struct service *s = container_of(j, struct service, journals);
    if (!s->is_ticking) {
        s->is_ticking = true;
        env_timer_start_aligned(&s->tick, JOURNAL_TICK_US, on_tick);
    }
}

static void on_sweep(struct env_timer *timer)
{
    struct journals *j = timer->data;
    env_timer_start_aligned(timer, SWEEP_US, on_sweep);
    j->n_sweeps++;
    journal_memory_sweep(j);
    journal_kept_sweep(j);
    journal_backlogs_sweep(j);
    journal_writers_sweep(j);
    journal_copies_sweep(j);
    journal_orphans_sweep(j);
}

static void on_record(void *data, const struct view_event *event)
{
    struct journals *j = data;
    const struct lifecycle_outcome *o = event->outcome;
    const Weir__LifecycleRecord *m = event->record;
    if (m != NULL && event->verdict == VERDICT_JOURNAL_OPEN) {
        const struct journal_id id = journal_id_of(m->channel, event->detail);
        journal_writers_on_successor(j, &id);
    }
    if (event->verdict != VERDICT_OK || o == NULL || o->channel == NULL || o->changes_no_video) {
        return;
    }
    if (m != NULL && m->body_case == WEIR__LIFECYCLE_RECORD__BODY_PART_COMMITTED &&
        m->part_committed->unrecorded == GAP_NO_SPACE) {
        log_allowance_count_part();
    }
    if (o->is_pending) {
        journal_orphans_on_pending(j, o->channel);
    }
    bool is_cut = o->removed || o->deleted || o->copies != NULL;
    journal_copies_on_record(j, o->channel, is_cut);
    journal_settlements_on_record(j, o->channel);
    if (is_cut) {
        journal_writers_on_cut(j, o->channel);
        journal_memory_on_cut(j, o->channel);
    }
}

static void on_homes(void *data)
{
    journal_writers_on_homes(data);
}

static void service_free(struct service *s)
{
    env_timer_close(&s->tick);
    env_timer_close(&s->sweep);
    free(s);
}

int journals_start(struct node *node, void **ret_state, struct error *err)
{
    struct service *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the journals");
    }
    if (env_timer_init(node->env, &s->tick) != 0 || env_timer_init(node->env, &s->sweep) != 0) {
        service_free(s);
        return error_set(err, WEIR_ENOMEM, "no memory for the journals");
    }
    struct journals *j = &s->journals;
    j->node = node;
    int rc = journal_links_start(j, err);
    if (rc != 0) {
        service_free(s);
        return rc;
    }
    list_init(&j->lingering);
    list_init(&j->submissions);
    list_init(&j->listeners);
    journal_kept_load(j);
    s->tick.data = s;
    s->sweep.data = j;
    env_timer_start_aligned(&s->sweep, SWEEP_US, on_sweep);
    s->view_listener = (struct view_listener){.data = j, .event = on_record};
    views_listen(node->views, VIEW_LIFECYCLE, &s->view_listener);
    s->homes_listener = (struct homes_listener){.data = j, .changed = on_homes};
    homes_listen(node->homes, &s->homes_listener);
    call_serve(node, &weir__journal_length_request__descriptor, journal_serve_length, j);
    call_serve(node, &weir__journal_seal_request__descriptor, journal_serve_seal, j);
    call_serve(node, &weir__journal_settle_request__descriptor, journal_serve_settle, j);
    call_serve(node, &weir__journal_status_request__descriptor, journal_serve_status, j);
    node->journals = j;
    *ret_state = s;
    return 0;
}

void journals_stop(void *state)
{
    struct service *s = state;
    struct journals *j = &s->journals;
    j->node->journals = NULL;
    views_unlisten(&s->view_listener);
    homes_unlisten(&s->homes_listener);
    journal_submissions_stop(j);
    journal_orphans_stop(j);
    journal_settlements_stop(j);
    if (!fault_on("stop_discards_backlog")) {
        journal_kept_save(j);
    }
    journal_backlogs_stop(j);
    journal_writers_stop(j);
    journal_links_stop(j);
    journal_copies_stop(j);
    journal_memory_stop(j);
    assert(list_empty(&j->listeners));
    service_free(s);
}
