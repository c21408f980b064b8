#include "nodes/api/search/search.h"

#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "base/text/strbuf.h"
#include "nodes/api/homes.h"
#include "nodes/api/search/feed.h"
#include "nodes/api/subject.h"
#include "nodes/services/directory/directory.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/site/audience/right.h"
#include "nodes/site/audience/standing.h"
#include "nodes/site/channel_look.h"
#include "nodes/site/shown_name.h"

#define LIMIT_DEFAULT 10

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

static void account_for(const struct search_job *job, struct api_request *req)
{
    if (job->status != 0 && job->err.text[0] != '\0' && job->status != WEIR_ECLOSED) {
        log_warn("search_failed", "reason=\"%s\"", job->err.text);
    }
    if (req->ex != NULL) {
        http_charge(req->ex, job->took_ns);
    }
}

/* --- GET /api/search --- */

/* True: the row, of `broadcasts` or `clips`, belongs to a broadcast that is not listed. */
static bool has_hidden_broadcast(struct views *views, const char *channel, const json_t *row)
{
    const char *id = json_string_value(json_object_get(row, "broadcast"));
    int64_t started_ms = json_integer_value(json_object_get(row, "started_ms"));
    return id != NULL && !watch_broadcast_is_public(views, channel, node_id_parse(id), started_ms);
}

/* Only rows of clips have a maker. */
static bool has_hidden_maker(struct views *views, const char *channel, const json_t *row)
{
    const char *maker = json_string_value(json_object_get(row, "by"));
    int64_t created_ms = json_integer_value(json_object_get(row, "created_ms"));
    return maker != NULL && standing_hides_title(views, channel, maker, created_ms);
}

static bool is_hidden(struct views *views, const char *channel)
{
    return channel == NULL || !watch_site_lists_channel(views, channel);
}

/* The index keeps the videos of a suspended channel, so they are not indexed again later. It
 * follows a change of an audience only a little later. */
static void drop_hidden(struct views *views, json_t *rows, const char *member)
{
    for (size_t i = json_array_size(rows); i > 0; i--) {
        const json_t *row = json_array_get(rows, i - 1);
        const char *channel = json_string_value(json_object_get(row, member));
        if (is_hidden(views, channel) || has_hidden_broadcast(views, channel, row) ||
            has_hidden_maker(views, channel, row)) {
            (void)json_array_remove(rows, i - 1);
        }
    }
}

/* `member` names a row's channel. */
static void finish_list(struct views *views, json_t *answer, const char *list, const char *member)
{
    json_t *rows = json_object_get(answer, list);
    drop_hidden(views, rows, member);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        channel_byline_add(views, json_string_value(json_object_get(row, member)), row);
    }
}

static void mark_reruns(const struct node *node, const json_t *channels)
{
    for (size_t i = 0; i < json_array_size(channels); i++) {
        json_t *row = json_array_get(channels, i);
        const Weir__DirectoryEntry *live =
            directory_live(node->live_channels, json_string_value(json_object_get(row, "name")));
        if (live != NULL && live->is_rerun && json_is_true(json_object_get(row, "live"))) {
            (void)json_object_set_new(row, "rerun", json_true());
        }
    }
}

static void finish_meant(struct views *views, json_t *answer)
{
    if (is_hidden(views, json_string_value(json_object_get(answer, SEARCH_MEANT_CHANNEL)))) {
        (void)json_object_set_new(answer, "meant", json_null());
    }
    (void)json_object_del(answer, SEARCH_MEANT_CHANNEL);
}

static void on_answer(struct search_job *job)
{
    struct api_request *req = job->data;
    account_for(job, req);
    finish_list(req->views, job->answer, "channels", "name");
    finish_list(req->views, job->answer, "broadcasts", "channel");
    finish_list(req->views, job->answer, "clips", "channel");
    mark_reruns(req->node, json_object_get(job->answer, "channels"));
    finish_meant(req->views, job->answer);
    bool failed = job->status != 0 && job->status != WEIR_ECLOSED;
    api_reply_query(req, failed ? WEIR_EUNAVAILABLE : job->status, "search", job->answer);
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

/* True: another node answers. A home of the directory may still fill its index. */
static bool hand_over(struct api_request *req)
{
    if (is_ready(req->api) || req->ex == NULL || !others_can_search(req->node)) {
        return api_hand_to_directory(req);
    }
    home_forward_to_other(req->node, api_take_exchange(req), HOMES_DIRECTORY);
    return true;
}

static void get_search(struct api_request *req)
{
    const char *query = api_query_text(req, "q");
    unsigned limit = (unsigned)api_query_number(req, "limit", LIMIT_DEFAULT);
    struct search_job *job = req->answered || hand_over(req) ? NULL : api_alloc(req, sizeof(*job));
    if (job == NULL || !api_wait(req)) {
        return;
    }
    *job = (struct search_job){.data = req, .cb = on_answer, .limit = limit};
    memcpy(job->query, query, strlen(query) + 1);
    int rc = req->api->search != NULL ? search_worker_ask(req->api->search->worker, job)
                                      : WEIR_EUNAVAILABLE;
    if (rc == WEIR_EBUSY) {
        api_error(req, 503, "busy", "too many searches at once; try again");
    } else if (rc != 0) {
        api_error(req, 503, "unavailable", "this node cannot search yet; try again");
    }
    if (rc != 0) {
        api_resume(req);
    }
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
    account_for(job, req);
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

bool search_names_in_language(struct api_request *req, const char *language, const char *after,
                              struct search_names *ret_names)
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
        .data = req, .cb = on_names, .is_of_language = true, .limit = SEARCH_NAMES_MAX};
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

const struct endpoint api_search[] = {
    API_ROW("GET", "/api/search", API_ANYONE, AT_CHOSEN, UNCACHED, get_search,
            TAKES(REQUIRED("q", STRING, .max = SEARCH_QUERY_MAX), LIMIT_FIELD(SEARCH_RESULTS_MAX)),
            "Found", "channels, categories, broadcasts and clips that match"),
    {0},
};

const struct api_subject api_subject_search = {
    .endpoints = API_ENDPOINTS(api_search),
    .start = search_start,
    .stop = search_stop,
};
