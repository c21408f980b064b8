/* Compares this node's views with those of the homes, at every mark.
 *
 *     mark --> pinned --> hashed --> agrees
 *                           |------> outvoted: the view is deleted, and built again
 *                           '------> disputed: no hash has a majority, so it is only reported
 *
 * Homes publish their hashes in the catalog. Each node judges only itself. Partitions of `private`
 * have no snapshots, so they get marks from here. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/system/damage_count.h"
#include "views/snapshot/ballots.h"
#include "views/snapshot/priv.h"
#include "views/snapshot/step.h"

#define REPAIR_BACKOFF 4

struct comparison {
    struct view_partition *view;
    struct ballots ballots;
    int64_t mark_offset;           /* behind the newest mark that this process has folded */
    uint64_t marked_ns;            /* when it folded or wrote one; 0: never */
    struct snapshot_packer *state; /* pinned at that mark; NULL: none waits */
    struct ballot own;             /* offset 0: none waits for a result */
    uint64_t differed_ns;          /* since when hashes have differed; 0: they agree */
    bool is_disputed;
    uint64_t n_outvoted; /* marks since it last agreed */
    uint64_t repair_at;  /* the count at which it is built again */
};

struct comparison_hashing {
    struct snapshots *s;
    struct comparison *of;
    struct snapshot_step_runner runner;
    /* The step's thread uses these */
    struct snapshot_packer *state;
    int result;
    struct error error;
};

/* NULL: unknown, or out of memory. */
static struct comparison *comparison_of(struct snapshots *s, enum view_topic topic,
                                        uint32_t partition)
{
    struct view *v = &s->views->view[topic];
    if (partition >= v->n_partitions) {
        return NULL;
    }
    if (s->comparisons[topic] == NULL) {
        struct comparison *all = calloc(v->n_partitions, sizeof(*all));
        if (all == NULL) {
            return NULL;
        }
        for (uint32_t i = 0; i < v->n_partitions; i++) {
            all[i].view = &v->partitions[i];
        }
        s->comparisons[topic] = all;
    }
    return &s->comparisons[topic][partition];
}

static struct snapshots_voters voters_of(const struct snapshots *s, const struct view_partition *p)
{
    struct snapshots_voters voters = {0};
    s->options.voters(s->options.data, p->topic, p->partition, &voters);
    return voters;
}

/* Only programs of one release fold the newest level, so an upgrade causes no verdict. */
static bool is_compared(const struct snapshots *s, const struct view_partition *p)
{
    return p->rules == VIEW_RULES_NEWEST && voters_of(s, p).n >= 2;
}

static void unpin(struct comparison *c)
{
    snapshot_packer_free(c->state);
    c->state = NULL;
}

/* --- Marks and notes --- */

void compare_on_mark(struct snapshots *s, struct view_partition *p)
{
    struct comparison *c = comparison_of(s, p->topic, p->partition);
    if (c == NULL || p->next <= c->mark_offset) {
        return; /* a view that is built again must not be outvoted twice at one mark */
    }
    c->mark_offset = p->next;
    c->marked_ns = env_now_ns(s->env);
    unpin(c);
    if (p->next > p->target && is_compared(s, p) && consume_has_exact_state(p)) {
        c->state = snapshot_packer_new(s->views, p->topic, p->partition);
        snapshots_wake(s);
    }
}

static struct ballot ballot_from(uint32_t node, const struct snapshot *state)
{
    struct ballot ballot = {.node = node, .layout = state->layout, .offset = state->offset};
    memcpy(ballot.hash, state->hash, sizeof(ballot.hash));
    return ballot;
}

void compare_on_note(struct snapshots *s, const struct snapshot_note *note)
{
    struct comparison *c = comparison_of(s, note->snapshot.topic, note->snapshot.partition);
    if (c != NULL) {
        const struct ballot ballot = ballot_from(note->node, &note->snapshot);
        ballots_add(&c->ballots, &ballot);
        snapshots_wake(s);
    }
}

static void mark_if_due(struct snapshots *s, struct comparison *c, uint64_t now_ns)
{
    const struct view_partition *p = c->view;
    const uint64_t every_ms = s->options.every_ms;
    const uint64_t pause_ms = c->marked_ns != 0 ? every_ms : MIN(every_ms, SNAPSHOT_FIRST_MS_MAX);
    const uint64_t due_ns = MAX(c->marked_ns, s->started_ns) + pause_ms * SNAPSHOT_NS_PER_MS;
    if (now_ns < due_ns || !s->current || !views_current(s->views) || !is_compared(s, p)) {
        return;
    }
    const uint32_t rank = s->options.rank(s->options.data, p->topic, p->partition, p->partition);
    if (rank != SNAPSHOTS_NO_RANK && now_ns >= due_ns + rank * s->rank_ns) {
        c->marked_ns = now_ns;
        snapshots_put_mark(s, p);
    }
}

/* --- Hashing, one partition at a time --- */

static void hashing_stop(struct snapshots *s)
{
    struct comparison_hashing *h = s->hashing;
    s->hashing = NULL;
    step_runner_close(&h->runner);
    snapshot_packer_free(h->state);
    free(h);
}

static void publish(struct snapshots *s, struct comparison *c, const struct snapshot *state)
{
    const struct snapshots_voters voters = voters_of(s, c->view);
    c->own = ballot_from(s->options.node_id, state);
    for (unsigned i = 0; i < voters.n; i++) {
        if (voters.ids[i] == s->options.node_id) {
            snapshots_put_note(s, SNAPSHOT_HASHED, state);
        }
    }
}

/* Off the loop. */
static void hash_some(void *data)
{
    struct comparison_hashing *h = data;
    h->result = snapshot_packer_hash(h->state, &h->error);
}

static void on_hashed(void *data)
{
    struct comparison_hashing *h = data;
    struct snapshots *s = h->s;
    if (h->result > 0 && step_runner_start(&h->runner, hash_some, on_hashed) == 0) {
        return;
    }
    if (h->result == 0) {
        publish(s, h->of, snapshot_packer_result(h->state));
    } else {
        log_warn("view_not_compared", "topic=%s partition=%" PRIu32 " reason=" LOG_Q,
                 view_topic_names[h->of->view->topic], h->of->view->partition,
                 h->result < 0 ? h->error.text : "no thread");
    }
    if (h->result == WEIR_ECORRUPT || h->result == WEIR_EIO) {
        s->views->damaged = true; /* the next opening checks all blocks */
    }
    hashing_stop(s);
    snapshots_wake(s);
}

static void hashing_begin(struct snapshots *s, struct comparison *c)
{
    struct comparison_hashing *h = calloc(1, sizeof(*h));
    if (h == NULL || step_runner_init(s->env, &h->runner, h) != 0) {
        free(h);
        return;
    }
    h->s = s;
    h->of = c;
    h->state = c->state;
    h->result = 1;
    c->state = NULL;
    s->hashing = h;
    on_hashed(h);
}

/* --- Results --- */

static void dispute(struct comparison *c)
{
    if (!c->is_disputed) {
        log_error("view_disputed", "topic=%s partition=%" PRIu32 " offset=%" PRId64,
                  view_topic_names[c->view->topic], c->view->partition, c->own.offset);
    }
    c->is_disputed = true;
}

static void end_dispute(struct comparison *c)
{
    c->is_disputed = false;
    c->differed_ns = 0;
}

/* A view that was built from a wrong replica is wrong again. Each try makes the partition
 * unavailable here, so the tries get rarer, and the status asks the operator meanwhile. */
static void repair(struct comparison *c)
{
    if (++c->n_outvoted < c->repair_at) {
        dispute(c);
        c->own.offset = 0;
        return;
    }
    c->repair_at = REPAIR_BACKOFF * c->n_outvoted;
    log_error("view_outvoted", "topic=%s partition=%" PRIu32 " offset=%" PRId64,
              view_topic_names[c->view->topic], c->view->partition, c->own.offset);
    damage_count(DAMAGED_VIEWS);
    end_dispute(c);
    consume_build_again(c->view);
}

/* The own ballot stays until the next one, because a late home can still decide. */
static void judge(struct snapshots *s, struct comparison *c, uint64_t now_ns)
{
    const struct snapshots_voters voters = voters_of(s, c->view);
    const enum ballots_result result = ballots_count(&c->ballots, &c->own, &voters);
    if (result == BALLOTS_OPEN && c->differed_ns == 0) {
        c->differed_ns = now_ns;
    }
    const bool has_waited = now_ns - c->differed_ns >= s->abandon_ns;
    if (result == BALLOTS_OUTVOTED) {
        repair(c);
    } else if (result == BALLOTS_DISPUTED || (result == BALLOTS_OPEN && has_waited)) {
        dispute(c);
    } else if (result == BALLOTS_AGREE || voters.n < 2) {
        c->n_outvoted = c->repair_at = 0;
        end_dispute(c);
    }
}

static void tend(struct snapshots *s, struct comparison *c, uint64_t now_ns)
{
    if (c->state != NULL && s->hashing == NULL) {
        hashing_begin(s, c);
    }
    if (c->own.offset != 0) {
        judge(s, c, now_ns);
    }
    if (!snapshot_is_for(c->view->topic)) {
        mark_if_due(s, c, now_ns);
    }
}

void compare_tick(struct snapshots *s)
{
    const uint64_t now_ns = env_now_ns(s->env);
    int64_t n_disputed = 0;
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        struct comparison *c = NULL;
        for (uint32_t i = 0; (c = comparison_of(s, topic, i)) != NULL; i++) {
            if (!view_is_held(c->view)) {
                end_dispute(c);
            } else if (!s->views->damaged) {
                tend(s, c, now_ns);
            }
            n_disputed += c->is_disputed;
        }
    }
    metric_set(s->metrics.disputed, n_disputed);
}

/* --- Ending --- */

void compare_release(struct snapshots *s, const struct view_partition *p)
{
    if (s->comparisons[p->topic] == NULL) {
        return;
    }
    struct comparison *c = &s->comparisons[p->topic][p->partition];
    if (s->hashing != NULL && s->hashing->of == c) {
        hashing_stop(s);
    }
    unpin(c);
    c->own.offset = 0;
}

void compare_release_all(struct snapshots *s)
{
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        for (uint32_t i = 0; i < views_partitions(s->views, topic); i++) {
            compare_release(s, view_partition_get(s->views, topic, i));
        }
    }
}
