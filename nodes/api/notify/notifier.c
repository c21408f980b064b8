#include "nodes/api/notify/notifier.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/logging.h"
#include "base/murmur2.h"
#include "nodes/api/notify/job.h"
#include "nodes/api/record.h"
#include "views/accounts/private.h"

#define TICK_US  1000000
#define IDLE_US  50000
#define REST     2 /* pause after a slice, in its durations */
#define RANK_NS  2000000000ull
#define LEASE_NS (NOTIFIER_LEASE_MS * 1000000ull)
#define LATE_MS  1800000 /* later, nobody is notified of a broadcast any more */
#define JOBS_MAX 256
#define BUCKETS  256u

/* A live channel whose broadcast is new. */
struct live {
    struct list link;
    char channel[NAME_LEN_MAX + 1];
    uint64_t broadcast;
    bool done, present;
    uint32_t sender;        /* of the newest record about this broadcast; 0: there is none */
    uint64_t changed_ns;    /* when this node saw it */
    struct notify_job *job; /* on this node; NULL: none */
};

struct notifier {
    struct api *api;
    struct notify_send *send;
    struct env_timer tick, work;
    struct view_listener listener;
    struct list lives[BUCKETS];
    struct live *jobs[JOBS_MAX];
    unsigned n_jobs, next_job, idle;
};

const char *notifier_push_key(const struct notifier *n)
{
    return notify_send_key(n->send);
}

bool notifier_is_live(const struct lifecycle_channel *channel)
{
    return channel->part_ms != 0;
}

void notifier_channel(struct api *api, const char *name, struct notify_channel *ret_channel)
{
    struct account_channel ch;
    struct account_user owner;
    struct views *views = api->node->views;
    *ret_channel = (struct notify_channel){0};
    (void)snprintf(ret_channel->display_name, sizeof(ret_channel->display_name), "%s", name);
    if (accounts_channel(views, name, &ch) != 0) {
        return;
    }
    (void)snprintf(ret_channel->title, sizeof(ret_channel->title), "%s", ch.title);
    (void)snprintf(ret_channel->category, sizeof(ret_channel->category), "%s", ch.category);
    if (accounts_user(views, ch.owner, &owner) == 0 && strcasecmp(owner.display_name, name) == 0) {
        (void)snprintf(ret_channel->display_name, sizeof(ret_channel->display_name), "%s",
                       owner.display_name);
    }
}

/* --- Live channels --- */

static struct list *bucket_of(struct notifier *n, const char *channel)
{
    return &n->lives[murmur2(channel, strlen(channel)) % BUCKETS];
}

static struct live *live_find(struct notifier *n, const char *channel)
{
    LIST_FOREACH(it, bucket_of(n, channel))
    {
        struct live *l = list_entry(it, struct live, link);
        if (strcmp(l->channel, channel) == 0) {
            return l;
        }
    }
    return NULL;
}

/* The record about a channel; NULL: none. The caller frees it. */
static Weir__PrivateRecord *record_of(struct notifier *n, const char *channel)
{
    Weir__PrivateRecord *r = NULL;
    (void)private_get(n->api->node->views, WEIR__PRIVATE_RECORD__BODY_LIVE, channel, &r);
    return r;
}

/* A broadcast is seen for the first time. */
static void live_begin(struct notifier *n, struct live *l, uint64_t broadcast)
{
    Weir__PrivateRecord *r = record_of(n, l->channel);
    bool same = r != NULL && r->live->broadcast == broadcast;
    l->broadcast = broadcast;
    l->sender = same ? r->live->sender : 0;
    l->done = same && r->live->done;
    l->changed_ns = env_now_ns(n->api->node->env);
    weir__private_record__free_unpacked(r, NULL);
}

/* --- Claiming --- */

/* Ranks rotate: each broadcast starts with another node. */
static uint64_t rank_ns(const struct notifier *n, uint64_t broadcast)
{
    const struct config *config = n->api->node->config;
    uint32_t own = 0, first = (uint32_t)(broadcast % config->n_nodes);
    for (uint32_t i = 0; i < config->n_nodes; i++) {
        own = config->nodes[i].id == n->api->node->self->id ? i : own;
    }
    return (own + config->n_nodes - first) % config->n_nodes * RANK_NS;
}

static void on_work(struct env_timer *timer);

static void job_begin(struct notifier *n, struct live *l, const struct lifecycle_channel *c)
{
    Weir__PrivateRecord *r = record_of(n, l->channel);
    bool same = r != NULL && r->live->broadcast == l->broadcast;
    l->job = notify_job_new(n->api, n->send, c, same ? r->live : NULL);
    weir__private_record__free_unpacked(r, NULL);
    if (l->job != NULL) {
        log_event(LOG_INFO, "notifying", "channel=%s broadcast=%016llx", l->channel,
                  (unsigned long long)l->broadcast);
        n->jobs[n->n_jobs++] = l;
        env_timer_start(&n->work, 0, on_work);
    }
}

static int see_live(void *data, const struct lifecycle_channel *c)
{
    struct notifier *n = data;
    struct live *l = live_find(n, c->name);
    struct env *env = n->api->node->env;
    if (!notifier_is_live(c) || env_wall_ms(env) - c->broadcast.started_ms > LATE_MS) {
        return 0;
    }
    if (l == NULL) {
        l = calloc(1, sizeof(*l));
        if (l == NULL) {
            return WEIR_ENOMEM;
        }
        (void)snprintf(l->channel, sizeof(l->channel), "%s", c->name);
        list_push_back(bucket_of(n, c->name), &l->link);
    }
    bool same = l->broadcast == c->broadcast.id;
    l->present = l->job == NULL || same; /* else on_tick ends the old job first */
    if (l->job != NULL || (same && l->done)) {
        return 0;
    }
    if (l->broadcast != c->broadcast.id) {
        live_begin(n, l, c->broadcast.id);
    }
    uint64_t wait_ns = rank_ns(n, l->broadcast) + (l->sender != 0 ? LEASE_NS : 0);
    if (!l->done && n->n_jobs < JOBS_MAX && env_now_ns(env) - l->changed_ns >= wait_ns) {
        job_begin(n, l, c);
    }
    return 0;
}

static void on_tick(struct env_timer *timer)
{
    struct notifier *n = timer->data;
    struct views *views = n->api->node->views;
    env_timer_start_aligned(timer, TICK_US, on_tick);
    if (!views_current(views) || views_partitions(views, VIEW_PRIVATE) == 0) {
        return;
    }
    (void)lifecycle_live_each(views, see_live, n);
    for (unsigned i = 0; i < BUCKETS; i++) {
        LIST_FOREACH_SAFE(it, next, &n->lives[i])
        {
            struct live *l = list_entry(it, struct live, link);
            if (l->present) {
                l->present = false;
            } else if (l->job != NULL) {
                notify_job_stop(l->job);
            } else {
                list_remove(&l->link);
                free(l);
            }
        }
    }
}

static void ignore(void *data, int status, enum verdict verdict)
{
    (void)data;
    (void)status;
    (void)verdict;
}

static void write_done(struct notifier *n, const struct live *l)
{
    Weir__PrivateLive m = WEIR__PRIVATE_LIVE__INIT;
    Weir__PrivateRecord r = WEIR__PRIVATE_RECORD__INIT;
    m.broadcast = l->broadcast;
    m.sender = l->sender;
    m.done = 1;
    r.name = message_text(l->channel);
    r.body_case = WEIR__PRIVATE_RECORD__BODY_LIVE;
    r.live = &m;
    (void)api_record_private(n->api, &r, ignore, NULL);
}

/* Records of this and other nodes, in the order of the log. A late one can follow the last record
 * of a broadcast. The node that wrote that one then repeats it: otherwise a node that starts now
 * would notify everybody again. */
static void on_private(void *data, const struct view_event *event)
{
    struct notifier *n = data;
    const Weir__PrivateRecord *r = event->record;
    if (event->verdict != VERDICT_OK || r == NULL ||
        r->body_case != WEIR__PRIVATE_RECORD__BODY_LIVE) {
        return;
    }
    struct live *l = live_find(n, r->name);
    if (l == NULL || r->live->broadcast != l->broadcast) {
        return;
    }
    uint32_t self = n->api->node->self->id;
    if (l->job != NULL) {
        notify_job_seen(l->job, r->live->sender == self);
    }
    if (!l->done) {
        l->sender = r->live->sender;
        l->done = r->live->done != 0;
        l->changed_ns = env_now_ns(n->api->node->env);
    } else if (!r->live->done && l->sender == self) {
        write_done(n, l);
    }
}

/* --- Working --- */

/* One slice of the next job. Video does not wait for it. */
static void on_work(struct env_timer *timer)
{
    struct notifier *n = timer->data;
    struct env *env = n->api->node->env;
    uint64_t begin_ns = env_now_ns(env);
    if (n->n_jobs == 0) {
        return;
    }
    n->next_job = n->next_job < n->n_jobs ? n->next_job : 0;
    struct live *l = n->jobs[n->next_job];
    int rc = notify_job_step(l->job);
    n->idle = rc == 0 ? n->idle + 1 : 0;
    if (rc < 0) {
        notify_job_free(l->job);
        l->job = NULL;
        n->jobs[n->next_job] = n->jobs[--n->n_jobs];
    } else {
        n->next_job++;
    }
    uint64_t took_us = (env_now_ns(env) - begin_ns) / 1000;
    env_timer_start(timer, n->idle >= n->n_jobs ? IDLE_US : took_us * REST, on_work);
}

/* --- Begin and end --- */

int notifier_new(struct api *api, struct notifier **ret_notifier, struct error *err)
{
    struct notifier *n = calloc(1, sizeof(*n));
    if (n == NULL) {
        return error_set(err, WEIR_ENOMEM, "notifications");
    }
    n->api = api;
    for (unsigned i = 0; i < BUCKETS; i++) {
        list_init(&n->lives[i]);
    }
    int rc = notify_send_new(api, &n->send, err);
    if (rc == 0 && (env_timer_init(api->node->env, &n->tick) != 0 ||
                    env_timer_init(api->node->env, &n->work) != 0)) {
        rc = error_set(err, WEIR_ENOMEM, "notifications");
    }
    if (rc != 0) {
        env_timer_close(&n->tick);
        notify_send_free(n->send);
        free(n);
        return rc;
    }
    n->tick.data = n->work.data = n->listener.data = n;
    n->listener.event = on_private;
    views_listen(api->node->views, VIEW_PRIVATE, &n->listener);
    env_timer_start(&n->tick, TICK_US, on_tick);
    *ret_notifier = n;
    return 0;
}

void notifier_free(struct notifier *n)
{
    if (n == NULL) {
        return;
    }
    views_unlisten(&n->listener);
    env_timer_close(&n->tick);
    env_timer_close(&n->work);
    notify_send_free(n->send); /* before the jobs, which own the messages */
    for (unsigned i = 0; i < BUCKETS; i++) {
        for (struct list *it = list_pop(&n->lives[i]); it != NULL; it = list_pop(&n->lives[i])) {
            struct live *l = list_entry(it, struct live, link);
            if (l->job != NULL) {
                notify_job_free(l->job);
            }
            free(l);
        }
    }
    free(n);
}
