/* A walk over the objects of a share, a page at a time, a few jobs at a time. */
#include <inttypes.h>
#include <string.h>

#include "base/logging.h"
#include "base/system/damage_count.h"
#include "nodes/maintenance/copies/copies_priv.h"
#include "nodes/runtime/await.h"
#include "nodes/services/forwarding/media.h"
#include "views/lifecycle/walk.h"

#define PAGE_KEYS 32
#define SCAN_JOBS 4 /* live parts need env's io threads, too */
/* A scan takes at most a quarter of the time while it runs, and a twentieth including its rests.
 * Fetches have a limit of their own. */
#define PAGE_REST 3
#define RETRY_US  1000000u

static uint64_t since_us(const struct round *r, uint64_t from_ns)
{
    return (env_now_ns(r->copies->node->env) - from_ns) / 1000;
}

/* The first scrub starts at a random place: frequent restarts would else leave the end
 * unchecked. */
static struct lifecycle_place first_place(const struct round *r)
{
    if (r->kind == ROUND_SCRUB && r->started_ns == 0) {
        uint64_t random = env_random_u64(r->copies->node->env);
        return lifecycle_place_from(r->share->view, (char)('a' + random % 26));
    }
    return (struct lifecycle_place){.partition = r->share->view};
}

static void round_begin(struct round *r)
{
    struct copies *c = r->copies;
    r->place = first_place(r);
    r->offset = views_offset(c->node->views, VIEW_LIFECYCLE, r->share->view);
    r->more = true;
    r->no_space = false;
    r->started_ns = env_now_ns(c->node->env);
    r->n_objects = r->n_lacking = r->n_missing = r->n_pending = r->n_made = r->n_bad = 0;
    r->bytes = 0;
    if (r->kind == ROUND_HANDOVER && late_note_live(r) != 0) {
        r->n_missing++;
    }
}

/* A scrub takes too long to start again. */
bool round_is_stale(const struct round *r)
{
    const struct copies *c = r->copies;
    if (r->kind == ROUND_SCRUB) {
        return r->share->duty != SHARE_OWN;
    }
    bool is_rebuilding = views_offset(c->node->views, VIEW_LIFECYCLE, r->share->view) < r->offset;
    return r->share->hash != r->share_hash || is_rebuilding ||
           homes_epoch(c->node->homes, r->share->partition) != r->share->epoch;
}

#define ROUND_FIELDS "objects=%" PRIu64 " made=%" PRIu64 " bad=%" PRIu64 " missing=%" PRIu64

/* Permanent losses are logged once. */
static void log_round(const struct round *r)
{
    if (r->n_made + r->n_bad > 0 || r->n_missing != r->share->n_missing || r->kind == ROUND_SCRUB) {
        log_event(r->n_missing + r->n_bad > 0 ? LOG_WARN : LOG_INFO,
                  r->kind == ROUND_SCAN ? "copies_looked" : "copies_scrubbed",
                  r->no_space ? ROUND_FIELDS " reason=\"no space left\"" : ROUND_FIELDS,
                  r->n_objects, r->n_made, r->n_bad, r->n_missing);
    }
}

static void round_end(struct round *r)
{
    if (round_is_stale(r)) {
        return; /* it stays due */
    }
    if (r->kind != ROUND_HANDOVER) {
        log_round(r);
    }
    share_round_ended(r);
}

/* --- Pages --- */

static int add(struct round *r, struct job *j)
{
    if (j == NULL) {
        return WEIR_ENOMEM;
    }
    list_push_back(&r->queue, &j->link);
    return 0;
}

/* A job for each object. A segment has several if a worker took over in its middle. */
static int add_segment(struct round *r, const struct lifecycle_segment *s)
{
    int rc = 0;
    for (unsigned i = 0; i < s->n_extents && rc == 0; i++) {
        bool seen = false;
        for (unsigned k = 0; k < i; k++) {
            seen = seen || strcmp(s->extents[k].object, s->extents[i].object) == 0;
        }
        rc = seen ? 0 : add(r, job_of_segment(r, s, s->extents[i].object));
    }
    return rc;
}

static int add_stored(void *data, const struct lifecycle_stored *stored)
{
    struct round *r = data;
    if (stored->segment != NULL && lifecycle_segment_is_pending(stored->segment)) {
        r->n_missing += r->kind == ROUND_HANDOVER; /* its file may still arrive here */
        return 0;
    }
    return stored->segment != NULL ? add_segment(r, stored->segment)
                                   : add(r, job_of_object(r, stored->object));
}

static void drop_queue(struct round *r)
{
    for (struct list *it; (it = list_pop(&r->queue)) != NULL;) {
        job_free(list_entry(it, struct job, link));
    }
}

static bool is_in_share(void *data, const char *channel)
{
    struct round *r = data;
    memcpy(r->channel, channel, strlen(channel) + 1);
    return homes_partition(r->copies->node->homes, channel) == r->share->partition;
}

static int walk_share(struct round *r)
{
    const struct node *node = r->copies->node;
    const struct lifecycle_selection selection = {.wants = is_in_share,
                                                  .with_optional = r->kind == ROUND_HANDOVER};
    struct home_list targets;
    homes_targets(node->homes, r->share->partition, &targets);
    home_media_group(node, &targets, &r->group);
    r->able = r->share->able;
    r->self = r->up = 0;
    for (unsigned i = 0; i < targets.n; i++) {
        r->self |= (store_nodes)(targets.at[i]->id == node->self->id) << i;
        r->up |= (store_nodes)homes_front(node->homes, targets.at[i]->id)->is_live << i;
    }
    return lifecycle_walk_selected(node->views, &selection, &r->place, PAGE_KEYS, add_stored, r);
}

static void page_begin(struct round *r)
{
    struct copies *c = r->copies;
    r->page_ns = env_now_ns(c->node->env);
    r->page_made = r->n_made;
    r->page_start = r->place;
    int rc = walk_share(r);
    r->more = rc == 1;
    if (rc < 0) {
        /* The next round covers the rest. */
        log_warn("copies_walk_failed", "error=\"%s\"", error_name(rc));
        r->n_missing++;
        r->n_pending++;
    }
}

/* Those of the page, a few at a time. */
static int run_jobs(struct round *r)
{
    for (;;) {
        while (r->n_running < r->n_running_max && !list_empty(&r->queue)) {
            struct job *j = list_entry(list_pop(&r->queue), struct job, link);
            r->n_running++;
            list_push_back(&r->jobs, &j->link);
            job_start(j);
        }
        if (r->n_running == 0) {
            return 0;
        }
        const int rc = fiber_signal_await(&r->job_ended, "jobs");
        if (rc != 0) {
            return rc;
        }
    }
}

/* `more` is still set if it has ended early. */
static void walk_pages(struct round *r)
{
    uint64_t rest_us = 0;
    while (fiber_sleep(rest_us) == 0 && !round_is_stale(r)) {
        page_begin(r);
        if (run_jobs(r) != 0 || !r->more || r->no_space || round_is_stale(r)) {
            return;
        }
        const bool rests = r->kind == ROUND_SCAN && r->n_made == r->page_made;
        rest_us = rests ? PAGE_REST * since_us(r, r->page_ns) : 0;
    }
}

/* --- A round --- */

static void run_round(struct round *r)
{
    round_begin(r);
    walk_pages(r);
    if (r->more) {
        r->n_missing++;
        r->n_pending++;
    } else if (r->kind == ROUND_HANDOVER && r->n_missing == 0) {
        r->n_missing = late_files_are_needed(r) || sweep_share(r) != 0;
    }
    if (!fiber_is_cancelled()) {
        round_end(r);
    }
}

/* Only a view with all acknowledged parts can tell that a share is complete. A settled one was
 * reported as complete already, so an idle node needs no read barriers. */
static bool confirm_view(const struct round *r)
{
    if (r->kind != ROUND_HANDOVER && share_is_settled(r->share)) {
        return true;
    }
    return await_catch_up(r->copies->node->views, VIEW_LIFECYCLE, r->share->view) == 0 &&
           !fiber_is_cancelled() && r->share->hash == r->share_hash;
}

static void run_next_share(void *round)
{
    struct round *r = round;
    struct env *env = r->copies->node->env;
    const uint64_t now_ns = env_now_ns(env);
    r->share = shares_next(r->copies, r->kind);
    if (r->share == NULL) {
        return; /* until round_hurry */
    }
    if (r->share->due_ns[r->kind] > now_ns) {
        routine_start(&r->routine, (r->share->due_ns[r->kind] - now_ns) / 1000 + 1);
        return;
    }
    r->share_hash = r->share->hash;
    if (confirm_view(r)) {
        run_round(r);
    } else {
        r->share->due_ns[r->kind] = env_now_ns(env) + RETRY_US * 1000ull;
    }
    routine_start(&r->routine, 0);
}

/* --- The end of a job --- */

struct search {
    struct round *round;
    const char *object;
    bool is_found;
};

static bool search_wants(void *data, const char *channel)
{
    const struct search *s = data;
    return is_in_share(s->round, channel);
}

static int search_stored(void *data, const struct lifecycle_stored *stored)
{
    struct search *s = data;
    if (stored->segment == NULL) {
        s->is_found |= strcmp(stored->object->name, s->object) == 0;
        return 0;
    }
    for (unsigned i = 0; i < stored->segment->n_extents; i++) {
        s->is_found |= strcmp(stored->segment->extents[i].object, s->object) == 0;
    }
    return 0;
}

/* Since the page was read, a record may have made this node erase the object. */
static bool is_still_listed(const struct job *j)
{
    struct search search = {j->round, j->object, false};
    const struct lifecycle_selection selection = {.wants = search_wants};
    struct lifecycle_place place = j->round->page_start;
    (void)lifecycle_walk_selected(j->round->copies->node->views, &selection, &place, PAGE_KEYS,
                                  search_stored, &search);
    return search.is_found;
}

static void count_if_vanished(const struct job *j)
{
    const struct round *r = j->round;
    if (j->has_vanished && !j->damaged && r->share->had_its_files && !r->copies->stopping &&
        is_still_listed(j)) {
        damage_count(DAMAGED_MEDIA);
        log_warn("copies_vanished", "object=%s", j->object);
    }
}

void round_job_done(struct job *j)
{
    struct round *r = j->round;
    struct copies *c = r->copies;
    unsigned n_missing = 0, n_lost = 0;
    for (unsigned i = 0; i < j->n_pieces; i++) {
        n_missing += j->pieces[i].wanted && j->pieces[i].missing;
        n_lost += j->pieces[i].lost;
        r->bytes += j->pieces[i].wanted ? j->pieces[i].size : 0;
    }
    if (j->filled || n_missing > 0) {
        r->share->is_in_repair = true;
        metric_set(c->whole, 0); /* there may be more, until a scan is complete */
    }
    count_if_vanished(j);
    r->n_objects++;
    r->n_lacking += j->is_lacking;
    r->n_missing += n_missing > 0 || j->failed;
    r->n_pending += n_missing > n_lost || j->failed;
    r->n_made += j->filled;
    r->n_bad += j->damaged;
    r->n_running--;
    list_remove(&j->link);
    job_free(j);
    if (c->stopping) {
        copies_stop_when_done(c);
    } else {
        fiber_signal_raise(&r->job_ended);
    }
}

int round_open(struct copies *c, struct round *r, enum round_kind kind)
{
    static const char *const names[] = {[ROUND_SCAN] = "scan of media",
                                        [ROUND_SCRUB] = "scrub of media",
                                        [ROUND_HANDOVER] = "handover of media"};
    r->copies = c;
    r->kind = kind;
    r->n_running_max = kind == ROUND_SCRUB ? 1 : SCAN_JOBS;
    r->read_pace.bytes_per_s = (uint64_t)c->config->media_scrub_mib_s << 20;
    list_init(&r->queue);
    list_init(&r->jobs);
    return routine_init(c->node->env, &r->routine, names[kind], run_next_share, r);
}

/* A running round ends after its page, as it started with other homes. */
void round_hurry(struct round *r)
{
    if (r->routine.fiber == NULL) {
        routine_start(&r->routine, 0);
    }
}

static void on_closed(void *copies)
{
    copies_stop_when_done(copies);
}

void round_close(struct round *r)
{
    if (r->copies == NULL) {
        return;
    }
    routine_close(&r->routine, on_closed, r->copies);
    drop_queue(r);
    LIST_FOREACH_SAFE(it, next, &r->jobs)
    {
        (void)job_cancel(list_entry(it, struct job, link));
    }
}
