#include "nodes/api/search/search.h"

#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "base/text/strbuf.h"
#include "nodes/api/homes.h"
#include "nodes/api/search/details.h"
#include "nodes/api/search/feed.h"
#include "nodes/api/search/spoken.h"
#include "nodes/api/search/visibility.h"
#include "nodes/api/subject.h"
#include "nodes/services/forwarding/forward.h"

struct search {
    struct api *api;
    struct search_feed *feed;
    struct search_worker *worker; /* the feed's */
};

/* --- The service --- */

/* Without memory or threads the node starts all the same, and api->search stays NULL. */
static int search_start(struct api *api, struct error *err)
{
    struct error why = {0};
    struct search *s = calloc(1, sizeof(*s));
    (void)err;
    if (s == NULL || search_feed_new(api->node, &s->feed, &why) != 0) {
        log_warn("search_unavailable", "reason=\"%s\"", s != NULL ? why.text : "out of memory");
        free(s);
        return 0;
    }
    s->api = api;
    s->worker = search_feed_worker(s->feed);
    api->search = s;
    return 0;
}

static void on_feed_closed(void *data)
{
    struct search *s = data;
    api_release(s->api);
    free(s);
}

static void search_stop(struct api *api)
{
    struct search *s = api->search;
    if (s != NULL) {
        api_hold(s->api);
        search_feed_free(s->feed, on_feed_closed, s);
    }
}

/* --- Jobs --- */

static bool is_ready(const struct api *api)
{
    return api->search != NULL && !api->stopping && search_worker_ready(api->search->worker);
}

static void account_for(const struct search_job *job)
{
    if (job->status != 0 && job->err.text[0] != '\0' && job->status != WEIR_ECLOSED) {
        log_warn("search_failed", "reason=\"%s\"", job->err.text);
    }
    http_payer_charge(job->payer, job->took_ns);
}

/* --- Queries --- */

static void on_answer(struct search_job *job)
{
    struct api_request *req = job->data;
    account_for(job);
    job->answer = api_own_json(req, job->answer);
    bool failed = job->status != 0 && job->status != WEIR_ECLOSED;
    (void)api_check(req, failed ? WEIR_EUNAVAILABLE : job->status, "search");
    api_resume(req);
}

static bool others_can_search(const struct node *node)
{
    struct home_list others;
    homes_route(node->homes, HOMES_DIRECTORY, NULL, &others);
    for (unsigned i = 0; i < others.n; i++) {
        if ((homes_front(node->homes, others.at[i]->id)->roles & CONFIG_ROLE_API) == 0) {
            return false;
        }
    }
    /* Nodes before 0.3 take no forwarded requests. */
    return others.n > 0 && homes_rules_known(node->homes) >= VIEW_RULES_9;
}

/* A home of the directory may still fill its index. */
bool search_hand_over(struct api_request *req)
{
    if (is_ready(req->api) || req->ex == NULL || !others_can_search(req->node)) {
        return api_hand_to_directory(req);
    }
    home_forward_to_other(req->node, api_take_exchange(req), HOMES_DIRECTORY);
    return true;
}

bool search_lacks_partition(const struct api *api)
{
    return !is_ready(api) || search_feed_lacks_partition(api->search->feed);
}

static bool await_job(struct api_request *req, struct search_job *job)
{
    if (!api_wait(req)) {
        return false;
    }
    job->data = req;
    job->payer = http_payer_of(req->ex);
    job->cb = on_answer;
    int rc =
        is_ready(req->api) ? search_worker_ask(req->api->search->worker, job) : WEIR_EUNAVAILABLE;
    if (rc == WEIR_EBUSY) {
        api_error(req, 503, "busy", "too many searches at once; try again");
    } else if (rc != 0) {
        api_error(req, 503, "unavailable", "this node cannot search yet; try again");
    }
    if (rc != 0) {
        api_resume(req);
    }
    return api_await(req, "index");
}

bool search_ask(struct api_request *req, struct search_query *query, struct search_job *job)
{
    *job = (struct search_job){.query = query};
    return await_job(req, job);
}

json_t *search_ask_map(struct api_request *req, struct search_map *map)
{
    struct search_job job = {.map = map};
    return await_job(req, &job) ? job.answer : NULL;
}

/* --- The channels of a language --- */

struct names_job {
    struct search_job job;
    struct search_names *result;
};

static void on_names(struct search_job *job)
{
    struct api_request *req = job->data;
    struct search_names *result = container_of(job, struct names_job, job)->result;
    account_for(job);
    result->names = job->answer;
    result->has_failed = job->status != 0;
    api_resume(req);
}

/* Homes that are down come last. */
static bool is_other_home_up(const struct node *node)
{
    struct home_list others;
    homes_route(node->homes, HOMES_DIRECTORY, NULL, &others);
    return others.n > 0 && homes_front(node->homes, others.at[0]->id)->is_live;
}

static bool hand_over_list(struct api_request *req)
{
    if (req->ex == NULL || home_is_forwarded(req->node, req->ex) || !others_can_search(req->node) ||
        !is_other_home_up(req->node)) {
        return false;
    }
    home_forward_to_other(req->node, api_take_exchange(req), HOMES_DIRECTORY);
    return true;
}

bool search_start_names_in_language(struct api_request *req, const char *language,
                                    const char *after, struct search_names *ret_names)
{
    if (!is_ready(req->api)) {
        ret_names->has_failed = true;
        return hand_over_list(req);
    }
    struct names_job *names = api_alloc(req, sizeof(*names));
    if (names == NULL || !api_wait(req)) {
        return true;
    }
    struct search_job *job = &names->job;
    *job = (struct search_job){
        .data = req, .payer = http_payer_of(req->ex), .cb = on_names, .limit = SEARCH_NAMES_MAX};
    names->result = ret_names;
    (void)str_shorten(job->page.language, sizeof(job->page.language), "%s", language);
    (void)str_shorten(job->page.after, sizeof(job->page.after), "%s", after);
    job->page.partition = after[0] != '\0' ? views_partition(req->views, VIEW_ACCOUNTS, after) : 0;
    if (search_worker_ask(req->api->search->worker, job) != 0) {
        ret_names->has_failed = true;
        api_resume(req);
    }
    return true;
}

const struct api_subject api_subject_search = {
    .home_steps = API_HOME_STEPS(&home_search_rights, &home_search_details, &home_search_spoken),
    .start = search_start,
    .stop = search_stop,
};
