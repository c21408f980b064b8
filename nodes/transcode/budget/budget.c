#include "nodes/transcode/budget/budget.h"

#include <assert.h>
#include <stdlib.h>

#include "base/logging.h"
#include "base/metrics.h"
#include "media/budget/offer.h"

#define DECIDE_US 1000000
/* With this much of the budget granted, any late worker counts as a lack of CPU time. */
#define FULL_PERCENT 80
/* A stream that resumes a quality in the past takes a core for some seconds. */
#define RESUMING_MILLICORES 1000
#define RESUMING_PERCENT    67 /* of the budget, which the others may use meanwhile */

enum refusal { REFUSAL_CPU, REFUSAL_LIMIT, REFUSALS };
static const char *const refusal_names[REFUSALS] = {"cpu", "limit"};

METRIC_STATIC_ARRAY(gauge, refused_qualities, "weir_transcode_refused_qualities",
                    "Needed qualities that have only keyframes, for lack of CPU time or because "
                    "of the limit in media.encode_budget.",
                    [REFUSAL_CPU] = "reason=\"cpu\"", [REFUSAL_LIMIT] = "reason=\"limit\"");
METRIC_STATIC(counter, refusals_total, "weir_transcode_refusals_total",
              "Times that the budget for encoding has refused or ended a quality.");
METRIC_STATIC(gauge, budget_millicores, "weir_transcode_budget_millicores",
              "CPU time that live encoding may take on this node, in thousandths of a core.");
METRIC_STATIC(gauge, granted_millicores, "weir_transcode_granted_millicores",
              "CPU time of the qualities that the budget lets run, in thousandths of a core.");

static uint64_t now_ms_of(const struct budget *b)
{
    return env_now_ns(b->env) / 1000000;
}

/* --- Decisions --- */

static uint32_t claimed_bits(const struct allocation_stream *s)
{
    uint32_t bits = 0;
    for (unsigned id = 0; id < WIRE_RENDITIONS; id++) {
        bits |= (uint32_t)(s->qualities[id].use != USE_NONE) << id;
    }
    return bits;
}

static void log_changes(const struct budget_member *m, const struct allocation_stream *s,
                        uint32_t refused, enum refusal why)
{
    const struct budget *b = m->budget;
    for (unsigned id = 0; id < WIRE_RENDITIONS; id++) {
        if (((refused & ~m->refused) >> id & 1) != 0) {
            metric_add(refusals_total, 1);
            log_warn("quality_refused",
                     "channel=%s quality=%s reason=%s viewers=%u millicores=%u "
                     "granted_millicores=%u budget_millicores=%u",
                     m->channel, m->plan->names[id], refusal_names[why], s->viewers,
                     allocation_cost(s, id), b->granted_millicores, b->capacity.millicores);
        } else if (((s->granted & m->refused) >> id & 1) != 0) {
            log_info("quality_granted", "channel=%s quality=%s viewers=%u", m->channel,
                     m->plan->names[id], s->viewers);
        }
    }
}

static void send_grant(struct budget_member *m, const struct wire_grant *grant)
{
    if (grant->refused != m->grant.refused || grant->frugal != m->grant.frugal ||
        grant->linger_ms != m->grant.linger_ms || grant->held != m->grant.held ||
        grant->is_busy != m->grant.is_busy) {
        m->grant = *grant;
        m->send(m->data, grant);
    }
}

/* True if the viewers of others would suffer while that stream encodes past segments. */
static bool is_busy_for(const struct budget_member *m, uint64_t now_ms)
{
    const struct budget *b = m->budget;
    const uint64_t others = b->n_resuming - claim_is_resuming(&m->claim, now_ms);
    const uint64_t used = b->granted_millicores + (others * RESUMING_MILLICORES);
    return used * 100 > (uint64_t)b->capacity.millicores * RESUMING_PERCENT;
}

/* A refused quality does not pause while it is claimed, because master playlists would list it
 * again. Afterwards it stays refused until it has paused. */
static void apply(struct budget_member *m, const struct allocation_stream *s, enum refusal why,
                  uint64_t now_ms)
{
    const uint32_t refused = claimed_bits(s) & ~s->granted;
    log_changes(m, s, refused, why);
    m->running = s->granted;
    m->refused = refused;
    claim_see_refused(&m->claim, refused, now_ms);
    const struct wire_grant grant = {
        .refused = (m->grant.refused | refused) & ~s->granted,
        .frugal = s->viewers < OFFER_SMALL_AUDIENCE ? m->claim.on_demand : 0,
        .linger_ms = claim_linger_ms(&m->claim),
        .held = refused,
        .is_busy = is_busy_for(m, now_ms),
    };
    send_grant(m, &grant);
}

static unsigned collect_claims(struct budget *b, uint64_t now_ms)
{
    unsigned n = 0;
    b->n_resuming = 0;
    LIST_FOREACH(it, &b->members)
    {
        struct budget_member *m = list_entry(it, struct budget_member, link);
        b->n_resuming += claim_is_resuming(&m->claim, now_ms);
        if (claim_is_known(&m->claim, now_ms)) {
            struct allocation_stream *s = &b->streams[n++];
            claim_describe(&m->claim, &b->scale, now_ms, s);
            s->account = m->account;
            s->running = m->running;
        }
    }
    return n;
}

/* A worker whose audience is unknown keeps its qualities meanwhile. They may have many viewers. */
static void decide(struct budget *b)
{
    const uint64_t now_ms = now_ms_of(b);
    const struct allocation_amount limit = {b->capacity.millicores, b->qualities_max};
    const struct allocation_amount used =
        allocation_decide(b->streams, collect_claims(b, now_ms), limit);
    const enum refusal why = used.qualities == limit.qualities ? REFUSAL_LIMIT : REFUSAL_CPU;
    const struct allocation_stream *s = b->streams;
    int64_t n_refused[REFUSALS] = {0};
    b->granted_millicores = used.millicores;
    LIST_FOREACH(it, &b->members)
    {
        struct budget_member *m = list_entry(it, struct budget_member, link);
        if (claim_is_known(&m->claim, now_ms)) {
            apply(m, s++, why, now_ms);
            n_refused[why] += __builtin_popcount(m->refused);
        }
    }
    for (unsigned i = 0; i < REFUSALS; i++) {
        metric_set(refused_qualities[i], n_refused[i]);
    }
    metric_set(budget_millicores, limit.millicores);
    metric_set(granted_millicores, used.millicores);
}

/* An idle node has no timer. */
static void on_timer(struct env_timer *timer)
{
    struct budget *b = timer->data;
    capacity_advance(&b->capacity, now_ms_of(b));
    decide(b);
    if (b->n_members > 0 || b->capacity.millicores < b->capacity.max_millicores) {
        env_timer_start_aligned(timer, DECIDE_US, on_timer);
    }
}

int budget_init(struct budget *b, struct env *env, uint32_t node_millicores, uint32_t qualities_max,
                unsigned members_max)
{
    *b = (struct budget){.env = env, .members_max = members_max, .qualities_max = qualities_max};
    list_init(&b->members);
    capacity_init(&b->capacity, node_millicores);
    b->streams = calloc(members_max, sizeof(*b->streams));
    if (b->streams == NULL || env_timer_init(env, &b->timer) != 0) {
        free(b->streams);
        return WEIR_ENOMEM;
    }
    b->timer.data = b;
    metric_set(budget_millicores, b->capacity.millicores);
    return 0;
}

void budget_close(struct budget *b)
{
    assert(b->n_members == 0);
    env_timer_close(&b->timer);
    free(b->streams);
}

/* --- Members --- */

void budget_join(struct budget *b, struct budget_member *m, const struct claim_start *start)
{
    assert(m->budget == NULL && b->n_members < b->members_max);
    m->budget = b;
    claim_init(&m->claim, m->plan, start, now_ms_of(b));
    m->running = start->on_demand & ~start->paused; /* at the previous worker */
    list_push_back(&b->members, &m->link);
    if (b->n_members++ == 0) {
        env_timer_start_aligned(&b->timer, DECIDE_US, on_timer);
    }
    send_grant(m, &(struct wire_grant){.linger_ms = claim_linger_ms(&m->claim)});
}

void budget_leave(struct budget_member *m)
{
    if (m->budget != NULL) {
        list_remove(&m->link);
        m->budget->n_members--;
        m->budget = NULL;
    }
}

void budget_see_source(struct budget_member *m, const struct wire_rendition *source)
{
    if (m->budget != NULL) {
        claim_see_source(&m->claim, source);
    }
}

void budget_see_viewers(struct budget_member *m, uint32_t viewers)
{
    if (m->budget != NULL) {
        claim_see_viewers(&m->claim, viewers, now_ms_of(m->budget));
    }
}

void budget_see_watch(struct budget_member *m, const struct wire_watch *watch)
{
    if (m->budget != NULL && claim_see_watch(&m->claim, watch, now_ms_of(m->budget))) {
        decide(m->budget);
    }
}

/* True if less work for the others would help that worker. */
static bool lacks_cpu(const struct budget_member *m, const struct wire_load *load)
{
    const struct budget *b = m->budget;
    const bool is_full =
        (uint64_t)b->granted_millicores * 100 > (uint64_t)b->capacity.millicores * FULL_PERCENT;
    return load->is_behind && (is_full || claim_was_starved(&m->claim, load));
}

void budget_see_load(struct budget_member *m, const struct wire_load *load)
{
    struct budget *b = m->budget;
    if (b == NULL) {
        return;
    }
    claim_see_load(&m->claim, load, now_ms_of(b), &b->scale);
    if (b->granted_millicores > 0 && lacks_cpu(m, load)) {
        capacity_lower(&b->capacity, b->granted_millicores, now_ms_of(b));
        decide(b);
    }
}
