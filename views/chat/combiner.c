#include "views/chat/combiner.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/map.h"

#define WATCH_NS (CHAT_COMBINED_WATCH_MS * UINT64_C(1000000))
#define BURST_NS UINT64_C(20000000) /* relays send many claims of watch time at once */

struct entry {
    struct view_submit *req;
    Weir__ChatEntry message;
    union {
        Weir__ChatVote vote;
        Weir__ChatWatch watch;
    };
    char room[NAME_LEN_MAX + 1], user[NAME_LEN_MAX + 1];
    struct chat_entry_result result;
};

/* The entries of one record. */
struct group {
    struct queue *queue; /* NULL: the combiner has closed */
    struct list link;
    uint64_t id;
    bool has_vote;
    bool has_results;
    struct view_submit submit;
    struct env_defer failure;
    int failure_status;
    unsigned n;
    struct entry entries[CHAT_COMBINED_MAX];
};

/* One partition. */
struct queue {
    struct combiner *combiner;
    struct map_link link; /* its hash is the partition */
    struct group *waiting;
    struct list in_flight;
    unsigned n_in_flight, n_with_votes;
    uint64_t watch_due_ns;
    struct env_timer timer;
};

struct combiner {
    struct env *env;
    struct views *views;
    struct view_listener listener;
    struct map queues;
};

static void send_if_due(struct queue *q, uint64_t now_ns);

static struct queue *queue_find(const struct combiner *c, uint32_t partition)
{
    struct map_link *link = map_find(&c->queues, NULL, partition);
    return link != NULL ? container_of(link, struct queue, link) : NULL;
}

static struct queue *queue_get(struct combiner *c, uint32_t partition)
{
    struct queue *q = queue_find(c, partition);
    if (q != NULL) {
        return q;
    }
    q = calloc(1, sizeof(*q));
    if (q == NULL || env_timer_init(c->env, &q->timer) != 0) {
        free(q);
        return NULL;
    }
    q->combiner = c;
    q->timer.data = q;
    list_init(&q->in_flight);
    map_add(&c->queues, &q->link, partition);
    return q;
}

/* --- Results --- */

/* The fold may come before the acknowledgement, so a record is recognised by its id. */
static void on_event(void *data, const struct view_event *event)
{
    const Weir__ChatRecord *r = event->record;
    const struct chat_outcome *outcome = event->outcome;
    if (r == NULL || r->body_case != CHAT_BODY(COMBINED) || event->verdict != VERDICT_OK) {
        return;
    }
    struct queue *q = queue_find(data, event->partition);
    if (q == NULL) {
        return;
    }
    LIST_FOREACH(it, &q->in_flight)
    {
        struct group *g = list_entry(it, struct group, link);
        if (g->id == r->combined->id && g->n == r->combined->n_entries && !g->has_results) {
            for (unsigned i = 0; i < g->n; i++) {
                g->entries[i].result = outcome->entries[i];
            }
            g->has_results = true;
        }
    }
}

static void complete_entry(const struct group *g, unsigned i, int status, enum verdict verdict)
{
    const struct entry *e = &g->entries[i];
    bool is_refused = ((uint64_t)g->submit.detail >> i & 1) != 0;
    e->req->partition = g->submit.partition;
    e->req->offset = g->submit.offset;
    e->req->detail = 0;
    if (status != 0 || verdict != VERDICT_OK) {
        e->req->cb(e->req, status, verdict);
    } else if (g->has_results) {
        e->req->detail = e->result.detail;
        e->req->cb(e->req, 0, e->result.verdict);
    } else {
        e->req->cb(e->req, is_refused ? WEIR_EUNKNOWN : 0, VERDICT_OK);
    }
}

static void on_submitted(struct view_submit *submit, int status, enum verdict verdict)
{
    struct group *g = submit->data;
    struct queue *q = g->queue;
    if (q != NULL) {
        list_remove(&g->link);
        q->n_in_flight--;
        q->n_with_votes -= g->has_vote;
        send_if_due(q, env_now_ns(q->combiner->env));
    }
    for (unsigned i = 0; i < g->n; i++) {
        complete_entry(g, i, status, verdict);
    }
    free(g);
}

static void on_failure(struct env_defer *defer)
{
    struct group *g = defer->data;
    on_submitted(&g->submit, g->failure_status, VERDICT_OK);
}

/* --- Sending --- */

static void send_waiting(struct queue *q)
{
    const struct combiner *c = q->combiner;
    struct group *g = q->waiting;
    Weir__ChatEntry *entries[CHAT_COMBINED_MAX];
    struct chat_draft d;
    if (g == NULL) {
        return;
    }
    q->waiting = NULL;
    list_push_back(&q->in_flight, &g->link);
    q->n_in_flight++;
    q->n_with_votes += g->has_vote;
    q->watch_due_ns = env_now_ns(c->env) + WATCH_NS;
    env_timer_stop(&q->timer);

    for (unsigned i = 0; i < g->n; i++) {
        entries[i] = &g->entries[i].message;
    }
    chat_draft(&d, g->entries[0].room, CHAT_BODY(COMBINED));
    d.combined.id = g->id;
    d.combined.entries = entries;
    d.combined.n_entries = g->n;
    g->failure_status = views_submit_message(c->views, VIEW_CHAT, d.record.room, &d.record.base,
                                             &g->submit, on_submitted);
    if (g->failure_status != 0) {
        env_defer(c->env, &g->failure, on_failure);
    }
}

static void on_timer(struct env_timer *timer)
{
    send_if_due(timer->data, env_now_ns(timer->env));
}

static void send_if_due(struct queue *q, uint64_t now_ns)
{
    const struct group *g = q->waiting;
    if (g == NULL || q->n_in_flight >= CHAT_COMBINED_IN_FLIGHT_MAX) {
        return;
    }
    bool is_due = g->has_vote ? q->n_with_votes == 0 : now_ns >= q->watch_due_ns;
    if (is_due || g->n == CHAT_COMBINED_MAX) {
        send_waiting(q);
    } else if (!g->has_vote) {
        env_timer_start(&q->timer, (q->watch_due_ns - now_ns) / 1000 + 1, on_timer);
    }
}

static struct group *group_new(struct queue *q)
{
    struct group *g = calloc(1, sizeof(*g));
    if (g != NULL) {
        g->queue = q;
        g->id = env_random_u64(q->combiner->env);
        g->submit.data = g;
        g->failure.data = g;
    }
    return g;
}

static const char *user_of(const Weir__ChatRecord *r)
{
    return r->body_case == CHAT_BODY(VOTE) ? r->vote->user : r->watch->user;
}

static void group_add(struct group *g, const Weir__ChatRecord *r, struct view_submit *req)
{
    struct entry *e = &g->entries[g->n++];
    e->req = req;
    memcpy(e->room, r->room, strlen(r->room) + 1);
    memcpy(e->user, user_of(r), strlen(user_of(r)) + 1);
    weir__chat_entry__init(&e->message);
    e->message.room = e->room;
    if (r->body_case == CHAT_BODY(VOTE)) {
        e->vote = *r->vote;
        e->vote.user = e->user;
        e->message.vote = &e->vote;
        g->has_vote = true;
    } else {
        e->watch = *r->watch;
        e->watch.user = e->user;
        e->message.watch = &e->watch;
    }
}

bool combiner_takes(const struct combiner *c, const Weir__ChatRecord *r)
{
    return (r->body_case == CHAT_BODY(VOTE) || r->body_case == CHAT_BODY(WATCH)) &&
           views_support(c->views, VIEW_CHAT, r->room, VIEW_RULES_9);
}

int combiner_submit(struct combiner *c, const Weir__ChatRecord *r, struct view_submit *req,
                    view_submit_cb cb)
{
    if (strlen(r->room) > NAME_LEN_MAX || strlen(user_of(r)) > NAME_LEN_MAX) {
        return WEIR_EINVAL;
    }
    struct queue *q = queue_get(c, chat_partition(c->views, r->room));
    if (q != NULL && q->waiting == NULL) {
        q->waiting = group_new(q);
    }
    if (q == NULL || q->waiting == NULL) {
        return WEIR_ENOMEM;
    }
    if (q->waiting->n == CHAT_COMBINED_MAX) {
        return WEIR_EBUSY;
    }
    req->cb = cb;
    group_add(q->waiting, r, req);
    uint64_t now_ns = env_now_ns(c->env);
    if (q->waiting->n == 1) {
        q->watch_due_ns = MAX(q->watch_due_ns, now_ns + BURST_NS);
    }
    send_if_due(q, now_ns);
    return 0;
}

void combiner_flush(struct combiner *c, const char *room)
{
    struct queue *q = queue_find(c, chat_partition(c->views, room));
    if (q != NULL) {
        send_waiting(q);
    }
}

/* --- Opening and closing --- */

int combiner_open(struct env *env, struct views *views, struct combiner **ret_combiner)
{
    struct combiner *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    c->env = env;
    c->views = views;
    c->listener = (struct view_listener){.data = c, .event = on_event};
    views_listen(views, VIEW_CHAT, &c->listener);
    *ret_combiner = c;
    return 0;
}

void combiner_close(struct combiner *c)
{
    if (c == NULL) {
        return;
    }
    MAP_FOREACH(it, &c->queues)
    {
        struct queue *q = container_of(it, struct queue, link);
        send_waiting(q);
        for (struct list *sent = NULL; (sent = list_pop(&q->in_flight)) != NULL;) {
            list_entry(sent, struct group, link)->queue = NULL;
        }
        env_timer_close(&q->timer);
        map_remove(&c->queues, &q->link);
        free(q);
    }
    views_unlisten(&c->listener);
    free(c);
}
