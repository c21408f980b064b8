/* What this node has to do for the media of each share. */
#include <assert.h>
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/backoff.h"
#include "base/crc32c.h"
#include "base/logging.h"
#include "nodes/homes/usage.h"
#include "nodes/maintenance/copies/copies_priv.h"

#define SECOND_US UINT64_C(1000000)
/* Puts that began just before this node left end meanwhile. */
#define HANDOVER_FIRST_US (5 * SECOND_US)
#define SCRUB_FIRST_US    (60 * SECOND_US)
#define REST_MIN_US       (2 * SECOND_US)
#define REST_MAX_US       (3600 * SECOND_US)
#define RESTS             20 /* times as long as the rounds of all shares */
#define DOUBLINGS_MAX     3

bool share_is_settled(const struct share *s)
{
    return s->scanned_hash == s->hash && s->rest_doublings > 0;
}

bool copies_has_handed_over(const struct copies *c, uint32_t partition)
{
    return c != NULL && c->shares[partition].is_handed_over;
}

bool copies_may_have(const struct copies *c, uint32_t partition)
{
    return c != NULL && c->shares[partition].is_marked && !c->shares[partition].is_handed_over;
}

/* A former home keeps the partition's view until it has handed over. If that view is lost, it folds
 * it again (nodes/maintenance/holding.c). */
static enum share_duty duty_of(const struct copies *c, const struct share *s, enum home_state state)
{
    if (state == HOME_JOINING || state == HOME_SERVING) {
        return SHARE_OWN;
    }
    bool is_kept = state == HOME_NONE && !s->is_handed_over &&
                   views_hold(c->node->views, VIEW_LIFECYCLE, s->view);
    return is_kept ? SHARE_KEPT : SHARE_NONE;
}

/* A new home counts as up. */
static uint64_t last_live_ns(const struct copies *c, const struct share *s, uint32_t id,
                             uint64_t now_ns)
{
    bool is_down = id != c->node->self->id && !homes_front(c->node->homes, id)->is_live;
    for (unsigned i = 0; is_down && i < HOMES_LIST_MAX; i++) {
        if (s->homes[i].id == id) {
            return s->homes[i].live_ns;
        }
    }
    return now_ns;
}

/* A home that has been down for media.lost_ms is not counted. Returns a hash of the others, and of
 * their zones. */
static uint32_t count_homes(const struct copies *c, struct share *s, uint64_t now_ns)
{
    struct home_list targets;
    struct share_home homes[HOMES_LIST_MAX] = {0};
    uint32_t hash = 0;
    homes_targets(c->node->homes, s->partition, &targets);
    s->able = 0;
    for (unsigned i = 0; i < targets.n; i++) {
        uint32_t id = targets.at[i]->id;
        homes[i] = (struct share_home){id, last_live_ns(c, s, id, now_ns)};
        if (now_ns <= homes[i].live_ns + c->config->media_lost_ms * 1000000ull) {
            s->able |= (store_nodes)1 << i;
            const char *zone = homes_front(c->node->homes, id)->zone;
            hash = crc32c(crc32c(hash, &id, sizeof(id)), zone, strlen(zone));
        }
    }
    memcpy(s->homes, homes, sizeof(homes));
    return hash;
}

/* True: it has changed. */
static bool follow(struct copies *c, struct share *s, uint64_t now_ns)
{
    enum home_state state = homes_state(c->node->homes, s->partition);
    s->is_handed_over = s->is_handed_over && state == HOME_NONE;
    enum share_duty duty = duty_of(c, s, state);
    uint32_t hash = 0;
    if (duty != SHARE_NONE) {
        s->epoch = homes_epoch(c->node->homes, s->partition);
        hash = crc32c(count_homes(c, s, now_ns) + duty, &s->epoch, sizeof(s->epoch));
    }
    if (duty == s->duty && hash == s->hash) {
        return false;
    }
    if (duty != s->duty) {
        /* In a random order: frequent restarts would else leave the last ones unchecked. */
        uint64_t scrub_us = SCRUB_FIRST_US + env_random_u64(c->node->env) % SECOND_US;
        s->due_ns[ROUND_SCRUB] = now_ns + scrub_us * 1000;
        s->due_ns[ROUND_HANDOVER] = now_ns + HANDOVER_FIRST_US * 1000;
    }
    s->had_its_files &= duty != SHARE_KEPT;
    s->duty = duty;
    s->hash = hash;
    s->since_ns = now_ns;
    s->due_ns[ROUND_SCAN] = 0;
    return true;
}

static void sum_up(struct copies *c)
{
    bool has_views = views_partitions(c->node->views, VIEW_LIFECYCLE) > 0;
    bool is_in_repair = false;
    uint32_t n_kept = !has_views; /* not known yet */
    c->n_own = 0;
    c->n_missing = c->n_lacking = 0;
    c->scanned = has_views;
    c->scanned_offset = 0;
    for (uint32_t p = 0; p < c->n_shares; p++) {
        const struct share *s = &c->shares[p];
        bool awaits_view =
            homes_state(c->node->homes, s->partition) == HOME_NONE && copies_may_have(c, p);
        n_kept += s->duty == SHARE_KEPT || awaits_view;
        if (s->duty == SHARE_OWN) {
            is_in_repair = is_in_repair || s->is_in_repair;
            c->n_own++;
            c->n_missing += s->n_missing;
            c->n_lacking += s->n_lacking;
            c->scanned = c->scanned && s->scanned_hash == s->hash;
            c->scanned_offset += s->scanned_offset;
        }
    }
    homes_report_kept(c->node->homes, n_kept);
    metric_set(c->kept, n_kept);
    metric_set(c->missing, (int64_t)c->n_missing);
    metric_set(c->lacking, (int64_t)c->n_lacking);
    metric_set(c->whole, c->scanned && c->n_missing == 0 && !is_in_repair);
}

void shares_follow(struct copies *c)
{
    uint64_t now_ns = env_now_ns(c->node->env);
    uint32_t n_partitions = homes_partitions(c->node->homes);
    uint32_t n_views = MAX(views_partitions(c->node->views, VIEW_LIFECYCLE), 1);
    bool has_changed = false;
    if (!homes_are_known(c->node->homes)) {
        return; /* else it would hand over all its media */
    }
    c->n_shares = MAX(n_partitions, n_views);
    assert(c->n_shares <= CONFIG_PARTITIONS_MAX);
    for (uint32_t p = 0; p < c->n_shares; p++) {
        c->shares[p].partition = p % n_partitions;
        c->shares[p].view = p % n_views;
        has_changed = follow(c, &c->shares[p], now_ns) || has_changed;
    }
    sum_up(c);
    marks_follow(c);
    if (has_changed) {
        round_hurry(&c->scan);
        round_hurry(&c->handover);
    }
    if (has_changed && c->config->media_scrub_mib_s > 0) {
        round_hurry(&c->scrub);
    }
}

void shares_hurry(struct copies *c)
{
    uint64_t now_ns = env_now_ns(c->node->env);
    for (uint32_t p = 0; p < c->n_shares; p++) {
        c->shares[p].due_ns[ROUND_SCAN] = MIN(c->shares[p].due_ns[ROUND_SCAN], now_ns);
    }
    round_hurry(&c->scan);
}

struct share *shares_next(struct copies *c, enum round_kind kind)
{
    enum share_duty duty = kind == ROUND_HANDOVER ? SHARE_KEPT : SHARE_OWN;
    struct share *next = NULL;
    for (uint32_t p = 0; p < c->n_shares; p++) {
        struct share *s = &c->shares[p];
        if (s->duty == duty && (next == NULL || s->due_ns[kind] < next->due_ns[kind])) {
            next = s;
        }
    }
    return next;
}

/* --- Results --- */

static void report_media(const struct copies *c, uint32_t partition)
{
    uint64_t bytes = 0;
    for (uint32_t p = partition; p < c->n_shares; p += homes_partitions(c->node->homes)) {
        bytes += c->shares[p].bytes;
    }
    homes_report_media(c->node->homes, partition, bytes);
}

/* This and the next function return the rest before the share's next round. */
static uint64_t scan_ended(const struct round *r, uint64_t took_us)
{
    struct copies *c = r->copies;
    struct share *s = r->share;
    bool calm = s->scanned_hash == s->hash && r->n_missing + r->n_made == 0;
    bool awaits_peers = r->n_pending > 0 && !r->no_space;
    bool is_eager = r->n_made > 0 || awaits_peers || r->n_missing != s->n_missing;
    s->rest_doublings = calm ? MIN(s->rest_doublings + 1, DOUBLINGS_MAX) : 0;
    s->is_in_repair = false;
    s->had_its_files |= r->n_missing == 0;
    s->scanned_hash = s->hash;
    s->scanned_offset = r->offset;
    s->n_missing = r->n_missing;
    s->n_lacking = r->n_lacking;
    /* A scan that a full disk has ended early has not seen all objects. */
    s->bytes = r->more ? MAX(s->bytes, r->bytes) : r->bytes;
    report_media(c, s->partition);
    metric_add(c->scans, 1);
    if (r->n_pending == 0) {
        homes_report_ready(c->node->homes, s->partition, HOME_MEDIA, s->epoch);
    }
    uint64_t us = is_eager ? 0 : RESTS * took_us * c->n_own;
    return backoff(MAX(us, REST_MIN_US), s->rest_doublings, REST_MAX_US);
}

static uint64_t handover_ended(const struct round *r)
{
    if (r->n_missing == 0) {
        r->share->is_handed_over = true;
        log_info("copies_handed_over", "partition=%u objects=%" PRIu64, r->share->partition,
                 r->n_objects);
    }
    return REST_MIN_US;
}

void share_round_ended(struct round *r)
{
    struct copies *c = r->copies;
    uint64_t now_ns = env_now_ns(c->node->env), rest_us = REST_MAX_US;
    if (r->kind == ROUND_SCAN) {
        rest_us = scan_ended(r, (now_ns - r->started_ns) / 1000);
    } else if (r->kind == ROUND_HANDOVER) {
        rest_us = handover_ended(r);
    } else {
        metric_add(c->scrubs, 1);
    }
    r->share->due_ns[r->kind] = now_ns + rest_us * 1000;
    shares_follow(c);
}
