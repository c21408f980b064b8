/* A commit passes through the three lists of its lane:
 *
 *   queued   the lane has a free put                         -> storing
 *   storing  it and its predecessors are stored              -> sent
 *   sent     the log has accepted it and its predecessors    -> complete
 *            the log has failed, and all sent ones have ended -> storing
 *
 * The fold accepts parts only in order. So after a failure, the lane sends all records again from
 * the failed one on. */
#include "nodes/transcode/commit.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/backoff.h"
#include "base/fault.h"
#include "base/metrics.h"
#include "store/priority.h"
#include "views/record.h"

METRIC_STATIC(histogram, commit_time, "weir_transcode_commit_us",
              "Time from a part's last byte until this node lists it, in seconds.");

METRIC_STATIC(counter, shed_total, "weir_transcode_shed_parts_total",
              "Parts dropped because too much video waited for the disks or the log.");

#define MERGED_BYTES_MAX (8u << 20)
#define PAUSE_US         125000
#define PAUSE_MAX_US     1000000
#define NO_SPACE_NS      UINT64_C(4000000000) /* between reports; ingest remembers each for 10 s */

struct commit {
    struct list link;
    struct lane *lane;
    size_t bytes;
    uint64_t started_ns;
    Weir__LifecycleRecord *record; /* owned */
    struct http_body *body;        /* while it is queued */
    uint64_t position;
    char object[COMMIT_OBJECT_MAX];
    struct store_replication *put; /* of this commit and n_merged - 1 successors */
    unsigned n_merged;
    bool is_stored;
    struct view_submit submit;
    bool awaits_answer;
    bool is_resent; /* the log may have it already */
    int status;
    enum verdict verdict;
};

struct lane {
    struct commits *commits;
    struct list queued, storing, sent;
    unsigned n_puts, n_unanswered;
    unsigned n_log_failures;             /* since its last complete commit */
    bool waits_for_store, waits_for_log; /* until the timer fires */
};

struct commits {
    struct node *node;
    char *channel;
    int64_t worker_epoch;
    struct commits_events events;
    struct lane lanes[COMMIT_LANES];
    size_t bytes;
    unsigned n;
    bool is_freed, is_shedding, is_pausing;
    uint64_t next_no_space_ns;
    struct env_timer pause;
    struct metric *parts;
};

static struct commit *commit_of(struct list *link)
{
    return list_entry(link, struct commit, link);
}

static bool is_part(const struct commit *m)
{
    return m->record->body_case == WEIR__LIFECYCLE_RECORD__BODY_PART_COMMITTED;
}

static bool is_start(const struct commit *m)
{
    return m->record->body_case == WEIR__LIFECYCLE_RECORD__BODY_RENDITION_START;
}

static bool is_division(const struct commit *m)
{
    return m->record->body_case == WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_DIVIDE;
}

int commits_new(struct node *node, const char *channel, int64_t worker_epoch,
                const struct commits_events *events, struct commits **ret_commits)
{
    struct commits *c = calloc(1, sizeof(*c));
    if (c == NULL || (c->channel = strdup(channel)) == NULL ||
        env_timer_init(node->env, &c->pause) != 0) {
        free(c != NULL ? c->channel : NULL);
        free(c);
        return WEIR_ENOMEM;
    }
    c->pause.data = c;
    c->node = node;
    c->worker_epoch = worker_epoch;
    c->events = *events;
    for (struct lane *lane = c->lanes; lane < c->lanes + COMMIT_LANES; lane++) {
        lane->commits = c;
        list_init(&lane->queued);
        list_init(&lane->storing);
        list_init(&lane->sent);
    }
    c->parts = commit_parts_metric();
    *ret_commits = c;
    return 0;
}

static void commit_free(struct commit *m)
{
    struct commits *c = m->lane->commits;
    assert(!m->awaits_answer);
    if (m->put != NULL) {
        store_replication_cancel(m->put);
    }
    c->n--;
    c->bytes -= m->is_stored ? 0 : m->bytes;
    list_remove(&m->link);
    weir__lifecycle_record__free_unpacked(m->record, NULL);
    http_body_unref(m->body);
    free(m);
}

/* Those that await an answer are freed when it comes. */
static void drop_all(struct list *commits)
{
    LIST_FOREACH_SAFE(it, next, commits)
    {
        if (!commit_of(it)->awaits_answer) {
            commit_free(commit_of(it));
        }
    }
}

static void free_if_idle(struct commits *c)
{
    if (commits_idle(c)) {
        free(c->channel);
        free(c);
    }
}

void commits_free(struct commits *c)
{
    if (c == NULL) {
        return;
    }
    c->is_freed = true;
    env_timer_close(&c->pause);
    for (struct lane *lane = c->lanes; lane < c->lanes + COMMIT_LANES; lane++) {
        drop_all(&lane->queued);
        drop_all(&lane->storing);
        drop_all(&lane->sent);
    }
    free_if_idle(c);
}

void commits_shed(struct commits *c)
{
    unsigned before = c->n;
    c->is_shedding = true;
    for (unsigned i = 0; i < COMMIT_LANES; i++) {
        drop_all(&c->lanes[i].queued);
    }
    metric_add(shed_total, before - c->n);
}

size_t commits_bytes(const struct commits *c)
{
    return c->bytes;
}

bool commits_idle(const struct commits *c)
{
    return c->n == 0;
}

static uint64_t earlier_start(const struct list *commits, uint64_t ns)
{
    return list_empty(commits) ? ns : MIN(ns, commit_of(commits->next)->started_ns);
}

uint64_t commits_lag_ns(const struct commits *c)
{
    uint64_t now_ns = env_now_ns(c->node->env), oldest_ns = now_ns;
    for (const struct lane *lane = c->lanes; lane < c->lanes + COMMIT_LANES; lane++) {
        oldest_ns = earlier_start(&lane->queued, oldest_ns);
        oldest_ns = earlier_start(&lane->storing, oldest_ns);
        oldest_ns = earlier_start(&lane->sent, oldest_ns);
    }
    return now_ns - oldest_ns;
}

/* --- Waiting --- */

static int start_puts(struct lane *lane);
static int send_records(struct lane *lane);

static bool is_permanent(int status)
{
    return status == WEIR_EINVAL || status == WEIR_ETOOBIG;
}

/* False: the stream has ended, and the lane is gone. */
static bool advance(struct lane *lane)
{
    const struct commits_events *events = &lane->commits->events;
    int rc = start_puts(lane);
    if (rc == 0) {
        rc = send_records(lane);
    }
    if (rc != 0) {
        events->failed(events->data, rc, error_name(rc));
    }
    return rc == 0;
}

static void on_pause_over(struct env_timer *timer)
{
    struct commits *c = timer->data;
    c->is_pausing = false;
    for (struct lane *lane = c->lanes; lane < c->lanes + COMMIT_LANES; lane++) {
        lane->waits_for_store = lane->waits_for_log = false;
        if (!advance(lane)) {
            return;
        }
    }
}

static void start_pause(struct commits *c, uint64_t us)
{
    if (!c->is_pausing) {
        c->is_pausing = true;
        env_timer_start(&c->pause, us, on_pause_over);
    }
}

static void wait_for_log(struct lane *lane)
{
    lane->waits_for_log = true;
    start_pause(lane->commits, backoff(PAUSE_US, lane->n_log_failures++, PAUSE_MAX_US));
}

/* --- Records --- */

enum outcome { OUTCOME_OPEN, OUTCOME_COMPLETE, OUTCOME_RESEND, OUTCOME_REFUSED };

/* Of the first sent commit. The log has all its predecessors. */
static enum outcome outcome_of(const struct commit *m)
{
    if (m->awaits_answer) {
        return OUTCOME_OPEN;
    }
    if (is_permanent(m->status)) {
        return OUTCOME_REFUSED;
    }
    if (is_division(m)) { /* a fenced worker fails at its next part */
        return m->status == 0 ? OUTCOME_COMPLETE : OUTCOME_RESEND;
    }
    if (m->status != 0) {
        /* Other nodes may list a record whose verdict is late here. And a thumbnail may be lost,
         * but must not count twice. */
        bool is_in_log = m->submit.offset >= 0;
        return is_in_log || !(is_part(m) || is_start(m)) ? OUTCOME_COMPLETE : OUTCOME_RESEND;
    }
    bool is_second_copy = m->is_resent && m->verdict == VERDICT_ORDER;
    return m->verdict == VERDICT_OK || is_second_copy ? OUTCOME_COMPLETE : OUTCOME_REFUSED;
}

static enum outcome first_outcome(const struct lane *lane)
{
    return list_empty(&lane->sent) ? OUTCOME_OPEN : outcome_of(commit_of(lane->sent.next));
}

static void complete_first(struct lane *lane)
{
    const struct commits *c = lane->commits;
    struct commit *m = commit_of(list_pop(&lane->sent));
    if (is_part(m)) {
        metric_add(c->parts, 1);
        metric_observe_us(commit_time, (env_now_ns(c->node->env) - m->started_ns) / 1000);
    }
    lane->n_log_failures = 0;
    commit_free(m);
}

static void rewind_lane(struct lane *lane)
{
    while (!list_empty(&lane->sent)) {
        struct commit *m = commit_of(lane->sent.prev);
        m->is_resent = true;
        list_remove(&m->link);
        list_push_front(&lane->storing, &m->link);
    }
    wait_for_log(lane);
}

static void report_refusal(const struct commit *m)
{
    const struct commits_events *events = &m->lane->commits->events;
    if (m->status != 0) {
        events->failed(events->data, m->status, error_name(m->status));
        return;
    }
    int status = m->verdict == VERDICT_FENCED ? WEIR_EFENCED : WEIR_EPROTO;
    events->failed(events->data, status, verdict_name(m->verdict));
}

/* Answers may come in any order, and are judged in that of the lane. */
static void settle(struct lane *lane)
{
    const struct commits *c = lane->commits;
    unsigned n_before = c->n;
    while (first_outcome(lane) == OUTCOME_COMPLETE) {
        complete_first(lane);
    }
    if (first_outcome(lane) == OUTCOME_REFUSED) {
        report_refusal(commit_of(lane->sent.next));
        return;
    }
    if (first_outcome(lane) == OUTCOME_RESEND && lane->n_unanswered == 0) {
        rewind_lane(lane);
    }
    if (advance(lane) && c->n < n_before) {
        c->events.done(c->events.data);
    }
}

static void on_folded(struct view_submit *submit, int status, enum verdict verdict)
{
    struct commit *m = submit->data;
    struct lane *lane = m->lane;
    struct commits *c = lane->commits;
    lane->n_unanswered--;
    m->awaits_answer = false;
    m->status = status;
    m->verdict = verdict;
    if (c->is_freed) {
        commit_free(m);
        free_if_idle(c);
    } else if (is_division(m) && outcome_of(m) == OUTCOME_COMPLETE) {
        complete_first(lane);
        /* A duplicate is the second copy of this record. */
        c->events.divided(c->events.data, verdict == VERDICT_OK || verdict == VERDICT_DUPLICATE);
    } else {
        settle(lane);
    }
}

/* A start goes alone: the fold may accept it without its predecessors, or parts without it. A log
 * that has failed gets one record at a time. */
static bool may_send(const struct lane *lane, const struct commit *m)
{
    if (!m->is_stored || lane->waits_for_log) {
        return false;
    }
    if (list_empty(&lane->sent)) {
        return true;
    }
    return !is_start(m) && !is_start(commit_of(lane->sent.next)) && lane->n_log_failures == 0 &&
           first_outcome(lane) == OUTCOME_OPEN;
}

static int send_records(struct lane *lane)
{
    const struct commits *c = lane->commits;
    while (!list_empty(&lane->storing) && may_send(lane, commit_of(lane->storing.next))) {
        struct commit *m = commit_of(lane->storing.next);
        m->submit = (struct view_submit){.data = m, .offset = -1};
        int rc = views_submit_message(c->node->views, VIEW_LIFECYCLE, c->channel, &m->record->base,
                                      &m->submit, on_folded);
        if (rc != 0) {
            wait_for_log(lane);
            return is_permanent(rc) ? rc : 0;
        }
        m->awaits_answer = true;
        lane->n_unanswered++;
        list_push_back(&lane->sent, list_pop(&lane->storing));
    }
    return 0;
}

/* --- Bytes --- */

static int set_nodes(struct commit *m, const char *const *nodes, unsigned n)
{
    char **copy = calloc(n, sizeof(*copy));
    if (copy == NULL) {
        return WEIR_ENOMEM;
    }
    /* The record owns these from here on and frees them. */
    switch (m->record->body_case) {
    case WEIR__LIFECYCLE_RECORD__BODY_RENDITION_START:
        m->record->rendition_start->init_nodes = copy;
        m->record->rendition_start->n_init_nodes = n;
        break;
    case WEIR__LIFECYCLE_RECORD__BODY_PART_COMMITTED:
        m->record->part_committed->nodes = copy;
        m->record->part_committed->n_nodes = n;
        break;
    default:
        m->record->thumbnail->nodes = copy;
        m->record->thumbnail->n_nodes = n;
    }
    for (unsigned i = 0; i < n; i++) {
        copy[i] = strdup(nodes[i]);
        if (copy[i] == NULL) {
            return WEIR_ENOMEM;
        }
    }
    return 0;
}

static void on_stored(void *data, int status, const char *const *nodes, unsigned n)
{
    struct commit *first = data;
    struct lane *lane = first->lane;
    struct commits *c = lane->commits;
    struct list *it = &first->link;
    first->put = NULL;
    lane->n_puts--;
    for (unsigned i = 0; status == 0 && i < first->n_merged; i++, it = it->next) {
        struct commit *m = commit_of(it);
        m->is_stored = true;
        c->bytes -= m->bytes;
        status = set_nodes(m, nodes, n);
    }
    if (status != 0) {
        c->events.failed(c->events.data, status, error_name(status));
        return;
    }
    (void)advance(lane);
}

static void on_lacks_space(void *data)
{
    struct commits *c = ((struct commit *)data)->lane->commits;
    uint64_t now_ns = env_now_ns(c->node->env);
    if (now_ns >= c->next_no_space_ns) {
        c->next_no_space_ns = now_ns + NO_SPACE_NS;
        c->events.lacks_space(c->events.data);
    }
}

/* The queued parts of one segment share a put, so a backlog needs fewer requests and syncs than
 * the live stream did. NULL: out of memory. */
static struct http_body *merge_queued(const struct lane *lane, unsigned *ret_n)
{
    const struct commit *first = commit_of(lane->queued.next);
    size_t len = first->bytes;
    unsigned n = 1;
    for (struct list *it = first->link.next; it != &lane->queued; it = it->next, n++) {
        const struct commit *m = commit_of(it);
        if (strcmp(m->object, first->object) != 0 || m->position != first->position + len ||
            len + m->bytes > MERGED_BYTES_MAX) {
            break;
        }
        len += m->bytes;
    }
    *ret_n = n;
    if (n == 1) {
        return http_body_ref(first->body);
    }
    uint8_t *bytes = malloc(len + 1); /* not 0 */
    if (bytes == NULL) {
        return NULL;
    }
    for (struct list *it = lane->queued.next; n > 0; it = it->next, n--) {
        const struct commit *m = commit_of(it);
        memcpy(bytes + (m->position - first->position), m->body->data, m->bytes);
    }
    return http_body_new(bytes, len);
}

static int start_put(struct lane *lane)
{
    const struct commits *c = lane->commits;
    struct commit *first = commit_of(lane->queued.next);
    const struct store_put put = {.channel = c->channel,
                                  .object = first->object,
                                  .position = first->position,
                                  .bytes = merge_queued(lane, &first->n_merged),
                                  .cb = on_stored,
                                  .lacks_space = on_lacks_space,
                                  .data = first};
    if (put.bytes == NULL) {
        return WEIR_ENOMEM;
    }
    int rc = store_replicate_live(c->node->store_cluster, &put, &first->put, NULL);
    http_body_unref(put.bytes);
    if (rc != 0) {
        return rc;
    }
    lane->n_puts++;
    for (unsigned i = 0; i < first->n_merged; i++) {
        struct commit *m = commit_of(list_pop(&lane->queued));
        http_body_unref(m->body);
        m->body = NULL;
        list_push_back(&lane->storing, &m->link);
    }
    return 0;
}

static int start_puts(struct lane *lane)
{
    while (!list_empty(&lane->queued) && !lane->waits_for_store &&
           (lane->n_puts < COMMIT_PUTS_MAX || fault_on("put_repeats"))) {
        int rc = start_put(lane);
        if (is_permanent(rc)) {
            return rc;
        }
        if (rc != 0) {
            lane->waits_for_store = true;
            start_pause(lane->commits, PAUSE_MAX_US);
        }
    }
    return 0;
}

/* --- New commits --- */

/* Packs and unpacks: a copy that owns all it points to. */
static Weir__LifecycleRecord *record_copy(const struct commits *c, const ProtobufCMessage *message)
{
    Weir__LifecycleRecord *copy = NULL;
    char key[RECORD_KEY_MAX];
    struct bytes packed;
    bytes_init(&packed, RECORD_BYTES_MAX);
    record_pack(VIEW_LIFECYCLE, c->channel, message, &packed, key);
    if (bytes_error(&packed) == 0) {
        copy = weir__lifecycle_record__unpack(NULL, packed.len, packed.data);
    }
    bytes_close(&packed);
    return copy;
}

/* NULL: out of memory. */
static struct commit *commit_new(struct lane *lane, const ProtobufCMessage *message)
{
    struct commits *c = lane->commits;
    struct commit *m = calloc(1, sizeof(*m));
    if (m == NULL || (m->record = record_copy(c, message)) == NULL) {
        free(m);
        return NULL;
    }
    m->lane = lane;
    m->started_ns = env_now_ns(c->node->env);
    c->n++;
    return m;
}

int commits_add(struct commits *c, unsigned lane, const char *object, uint64_t position,
                struct http_body *body, const ProtobufCMessage *message, struct error *err)
{
    if (c->is_shedding) {
        metric_add(shed_total, 1);
        http_body_unref(body);
        return 0;
    }
    struct commit *m = body != NULL ? commit_new(&c->lanes[lane], message) : NULL;
    if (m == NULL) {
        http_body_unref(body);
        return error_set(err, WEIR_ENOMEM, "commit of %s: out of memory", object);
    }
    m->body = body;
    m->bytes = body->len;
    m->position = position;
    (void)snprintf(m->object, sizeof(m->object), "%s", object);
    c->bytes += m->bytes;
    list_push_back(&m->lane->queued, &m->link);
    int rc = start_puts(m->lane);
    return rc == 0 ? 0 : error_set(err, rc, "commit of %s: %s", object, error_name(rc));
}

int commits_divide(struct commits *c, uint64_t new_broadcast)
{
    Weir__BroadcastDivide divide = WEIR__BROADCAST_DIVIDE__INIT;
    assert(commits_idle(c) && !c->is_shedding);
    divide.worker_epoch = c->worker_epoch;
    divide.broadcast_id = new_broadcast;
    struct commit *m = commit_new(&c->lanes[0], &divide.base);
    if (m == NULL) {
        return WEIR_ENOMEM;
    }
    m->is_stored = true; /* it has no bytes */
    list_push_back(&m->lane->storing, &m->link);
    return send_records(m->lane);
}

struct metric *commit_parts_metric(void)
{
    return metric_counter("weir_transcode_parts_total", "", "Parts committed by this node.");
}
