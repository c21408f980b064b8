/* Reads that must include other nodes' acknowledged writes: asks the leader for the end of the log,
 * then waits until this node has folded up to there. */
#include <stdlib.h>

#include "clients/log/overload.h"
#include "views/priv.h"

#define LATE_US 50000

/* The client uses `offsets` until it answers, so this can outlive an answered request. */
struct catch_up {
    struct weir_offsets_req offsets;
    struct views *views;
    struct view_catch_up *req; /* NULL: answered */
    enum view_topic topic;
    uint32_t partition;
    int64_t end; /* -1: still unknown */
    bool accepts_screened;
    uint64_t deadline_ns;
    struct list link; /* in views->catching_up until it is answered */
};

static void answer(struct catch_up *c, int status)
{
    struct view_catch_up *req = c->req;
    list_remove(&c->link);
    c->req = NULL;
    if (c->end >= 0) {
        free(c);
    }
    req->cb(req, status);
}

static bool is_folded(const struct catch_up *c)
{
    const struct view_partition *p = view_partition_get(c->views, c->topic, c->partition);
    return c->end >= 0 && p != NULL &&
           (c->accepts_screened ? view_screened_end(p) : p->next) >= c->end;
}

static bool is_stopped(const struct catch_up *c)
{
    return !c->accepts_screened && views_stop_of(c->views, c->topic, c->partition) != NULL;
}

static void on_offsets(struct weir_offsets_req *offsets, int status)
{
    struct catch_up *c = offsets->data;
    struct views *views = c->views;
    c->end = offsets->high_watermark < 0 || status != 0 ? 0 : offsets->high_watermark;
    if (c->req == NULL) {
        free(c);
    } else {
        c->req->has_leader = status == 0;
        if (status != 0 || is_folded(c)) {
            answer(c, status);
        }
    }
    views_client_done(views);
}

/* Callbacks may start other requests, so the finished ones leave the list first. */
static void answer_done(struct views *views, uint64_t now_ns, int late)
{
    struct list done;
    list_init(&done);
    LIST_FOREACH_SAFE(it, next, &views->catching_up)
    {
        struct catch_up *c = list_entry(it, struct catch_up, link);
        if (is_folded(c) || is_stopped(c) || c->deadline_ns <= now_ns) {
            list_remove(it);
            list_push_back(&done, it);
        }
    }
    while (!list_empty(&done)) {
        struct catch_up *c = list_entry(done.next, struct catch_up, link);
        answer(c, is_folded(c) ? 0 : late);
    }
}

static void on_late(struct env_timer *timer)
{
    struct views *views = timer->data;
    answer_done(views, env_now_ns(views->env), WEIR_ETIMEOUT);
    if (!list_empty(&views->catching_up)) {
        env_timer_start(timer, LATE_US, on_late);
    }
}

int views_catch_up(struct views *views, enum view_topic topic, const char *key,
                   struct view_catch_up *req, view_catch_up_cb cb)
{
    return views_catch_up_partition(views, topic, views_partition(views, topic, key), req, cb);
}

static int start(struct views *views, enum view_topic topic, uint32_t partition,
                 bool accepts_screened, struct view_catch_up *req, view_catch_up_cb cb)
{
    if (views->client == NULL || views->closing) {
        return WEIR_ECLOSED;
    }
    if (!views_hold(views, topic, partition)) {
        return WEIR_EUNAVAILABLE;
    }
    struct catch_up *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    req->cb = cb;
    req->has_leader = false;
    c->offsets.data = c;
    c->views = views;
    c->req = req;
    c->topic = topic;
    c->partition = partition;
    c->end = -1;
    c->accepts_screened = accepts_screened;
    uint64_t patience_ms = req->patience_ms != 0 ? req->patience_ms : VIEWS_CATCH_UP_MS;
    c->deadline_ns = env_now_ns(views->env) + patience_ms * 1000000;
    int rc = weir_offsets(views->client, view_topic_names[topic], c->partition, true, &c->offsets,
                          on_offsets);
    if (rc != 0) {
        free(c);
        return rc;
    }
    offsets_set_deadline(&c->offsets, c->deadline_ns);
    if (list_empty(&views->catching_up)) {
        views->late_timer.data = views;
        env_timer_start(&views->late_timer, LATE_US, on_late);
    }
    list_push_back(&views->catching_up, &c->link);
    views->in_client++;
    return 0;
}

int views_catch_up_partition(struct views *views, enum view_topic topic, uint32_t partition,
                             struct view_catch_up *req, view_catch_up_cb cb)
{
    if (views_stop_of(views, topic, partition) != NULL) {
        return WEIR_EUNAVAILABLE;
    }
    return start(views, topic, partition, false, req, cb);
}

int views_catch_up_screened(struct views *views, uint32_t partition, struct view_catch_up *req,
                            view_catch_up_cb cb)
{
    return start(views, VIEW_ACCOUNTS, partition, true, req, cb);
}

void catch_up_folded(struct views *views)
{
    answer_done(views, 0, WEIR_EUNAVAILABLE);
}

void catch_up_fail_all(struct views *views, int status)
{
    answer_done(views, UINT64_MAX, status);
}
