/* Read your own writes: produce, then wait until this node has folded it. */
#include <string.h>

#include "views/priv.h"
#include "views/rules.h"

static struct view_submit *submit_of(struct list *link)
{
    return list_entry(link, struct view_submit, link);
}

static void submit_finish(struct view_submit *req, struct view_partition *p)
{
    if (req->offset < p->results_from) { /* folded so long ago that the result was dropped */
        req->cb(req, WEIR_EUNKNOWN, VERDICT_OK);
        return;
    }
    const struct view_result *result = &p->results[req->offset & (VIEW_RESULTS - 1)];
    req->detail = result->detail;
    req->cb(req, 0, result->verdict);
}

void submit_folded(struct view_partition *p)
{
    struct list done;
    list_init(&done);
    LIST_FOREACH_SAFE(it, next, &p->waiting)
    {
        if (submit_of(it)->offset < p->next) {
            list_remove(it);
            list_push_back(&done, it);
        }
    }
    for (struct list *it = list_pop(&done); it != NULL; it = list_pop(&done)) {
        submit_finish(submit_of(it), p);
    }
}

void views_submit_decided(struct view_submit *req, int status, enum verdict verdict, int64_t detail)
{
    req->detail = detail;
    req->cb(req, status, verdict);
}

static void ask_others(struct view_submit *req)
{
    const struct view_division *division = req->views->division;
    if (division == NULL || division->ask_verdict(division->data, req) != 0) {
        req->cb(req, WEIR_EUNKNOWN, VERDICT_OK);
    }
}

void submit_ask_others(struct view_partition *p)
{
    for (struct list *it = list_pop(&p->waiting); it != NULL; it = list_pop(&p->waiting)) {
        ask_others(submit_of(it));
    }
}

static void await_fold(struct view_submit *req, struct view_partition *p)
{
    if (req->offset < p->next) {
        submit_finish(req, p);
        return;
    }
    req->deadline_ns = env_now_ns(p->views->env) + VIEWS_SUBMIT_FOLD_MS * 1000000ull;
    list_push_back(&p->waiting, &req->link);
}

int views_await(struct views *views, enum view_topic topic, uint32_t partition, int64_t offset,
                struct view_submit *req, view_submit_cb cb)
{
    if (views->closing || !views_hold(views, topic, partition) ||
        views_stop_of(views, topic, partition) != NULL) {
        return WEIR_EUNAVAILABLE;
    }
    *req = (struct view_submit){.data = req->data,
                                .cb = cb,
                                .partition = partition,
                                .offset = offset,
                                .views = views,
                                .topic = topic};
    list_init(&req->link);
    await_fold(req, view_partition_get(views, topic, partition));
    return 0;
}

/* A partition that is set aside may be far behind. */
static bool folds_soon(const struct view_partition *p)
{
    return (p->hold == VIEW_HELD && !p->stop.is_stopped) ||
           views_partition_caught_up(p->views, p->topic, p->partition);
}

static void submit_on_produced(struct weir_produce *produce, int status)
{
    struct view_submit *req = produce->data;
    struct views *views = req->views;
    struct view_partition *p =
        status == 0 ? view_partition_get(views, (enum view_topic)req->topic, produce->partition)
                    : NULL;
    req->partition = produce->partition;
    req->offset = produce->offset;
    if (p != NULL) {
        commit_pace_see(&p->pace, req->sent_ns, env_now_ns(views->env));
    }
    if (p == NULL || views->closing) {
        req->cb(req, status == 0 ? WEIR_EUNKNOWN : status, VERDICT_OK);
    } else if (folds_soon(p)) {
        await_fold(req, p);
    } else {
        ask_others(req);
    }
    views_client_done(views);
}

static int produce(struct view_submit *req, uint32_t partition, const char *key, const void *value,
                   size_t len)
{
    struct views *views = req->views;
    req->produce.data = req;
    req->sent_ns = env_now_ns(views->env);
    list_init(&req->link);
    int rc = weir_produce(views->client, view_topic_names[req->topic], partition, key, strlen(key),
                          value, len, &req->produce, submit_on_produced);
    if (rc == 0) {
        views->in_client++;
    }
    return rc;
}

static int prepare(struct views *views, enum view_topic topic, const struct view_stop *stop,
                   struct view_submit *req, view_submit_cb cb)
{
    if (views->client == NULL || views->closing) {
        return WEIR_ECLOSED;
    }
    /* A worker here can go on with the verdicts of another home. */
    if (stop != NULL && !(topic == VIEW_LIFECYCLE && stop->is_local)) {
        return WEIR_EUNAVAILABLE;
    }
    req->cb = cb;
    req->views = views;
    req->topic = topic;
    return 0;
}

int views_submit(struct views *views, enum view_topic topic, const char *key, const void *value,
                 size_t len, struct view_submit *req, view_submit_cb cb)
{
    int rc = prepare(views, topic, views_stop_of_key(views, topic, key), req, cb);
    return rc == 0 ? produce(req, WEIR_PARTITION_BY_KEY, key, value, len) : rc;
}

int views_submit_rules(struct views *views, enum view_topic topic, uint32_t partition,
                       const void *value, size_t len, struct view_submit *req, view_submit_cb cb)
{
    if (views_stop_of(views, topic, partition) != NULL) {
        return WEIR_EUNAVAILABLE;
    }
    int rc = prepare(views, topic, NULL, req, cb);
    return rc == 0 ? produce(req, partition, VIEW_RULES_KEY, value, len) : rc;
}

bool views_commits_are_slow(const struct views *views, enum view_topic topic, const char *key)
{
    if (views->client == NULL || views_partitions(views, topic) == 0) {
        return false;
    }
    const struct view_partition *p =
        view_partition_get(views, topic, views_partition(views, topic, key));
    return commit_pace_is_slow(&p->pace, env_now_ns(views->env));
}

static void submit_collect(struct views *views, uint64_t deadline_ns, struct list *out)
{
    for (unsigned t = 0; t < VIEW_TOPICS; t++) {
        for (uint32_t i = 0; i < views->view[t].n_partitions; i++) {
            LIST_FOREACH_SAFE(it, next, &views->view[t].partitions[i].waiting)
            {
                if (submit_of(it)->deadline_ns <= deadline_ns) {
                    list_remove(it);
                    list_push_back(out, it);
                }
            }
        }
    }
}

static void submit_fail(struct views *views, uint64_t deadline_ns, int status)
{
    struct list late;
    list_init(&late);
    submit_collect(views, deadline_ns, &late);
    for (struct list *it = list_pop(&late); it != NULL; it = list_pop(&late)) {
        submit_of(it)->cb(submit_of(it), status, VERDICT_OK);
    }
}

void submit_tick(struct views *views)
{
    submit_fail(views, env_now_ns(views->env), WEIR_EUNKNOWN);
}

void submit_fail_all(struct views *views, int status)
{
    submit_fail(views, UINT64_MAX, status);
}
