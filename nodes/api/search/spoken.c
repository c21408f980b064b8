#include "nodes/api/search/spoken.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "nodes/api/slices.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/directory/findable.h"
#include "nodes/services/transcripts/transcripts.h"
#include "nodes/services/video/thumbnail.h"
#include "nodes/site/audience/right.h"
#include "nodes/site/channel_look.h"

#define TIME_NS 20000000 /* of the processor, for one home's index */

/* A question is {"q": TEXT, "limit": N, "by_date": BOOL, "groups": [[PARTITION]]}. A home is called
 * for the first partition of a group, and searches the whole group. It answers with its newest
 * videos, and with how much it has searched: {"spoken": [VIDEO], "coverage": N}. */
enum coverage { COVERS_NONE, COVERS_SOME, COVERS_ALL };
static const char *const coverage_names[] = {"none", "some", "all"};

/* --- At a home --- */

struct home_search {
    struct api_request *req;
    bool is_asked[CONFIG_PARTITIONS_MAX]; /* of the homes' partitions, those that it serves */
    bool lacks_some;
    struct transcript_query query;
    struct transcript_hits hits;
    struct passage_finder finder;
};

static void add_partition(struct home_search *s, json_int_t partition)
{
    const struct node *node = s->req->node;
    const uint32_t n = views_partitions(node->views, VIEW_LIFECYCLE);
    if (partition < 0 || partition >= homes_partitions(node->homes) ||
        !homes_serves(node->homes, (uint32_t)partition)) {
        s->lacks_some = true;
        return;
    }
    s->is_asked[partition] = true;
    for (uint32_t q = (uint32_t)partition % n; q < n; q += homes_partitions(node->homes)) {
        s->lacks_some |= !transcripts_know_channels(node->transcripts, q);
    }
}

static void read_group(struct home_search *s)
{
    const json_t *groups = json_object_get(s->req->body, "groups");
    for (size_t i = 0; i < json_array_size(groups); i++) {
        const json_t *group = json_array_get(groups, i);
        if (json_integer_value(json_array_get(group, 0)) != s->req->partition) {
            continue;
        }
        for (size_t k = 0; k < json_array_size(group); k++) {
            add_partition(s, json_integer_value(json_array_get(group, k)));
        }
    }
}

static bool wants_channel(void *search, const char *channel)
{
    const struct home_search *s = search;
    const struct node *node = s->req->node;
    return s->is_asked[homes_partition(node->homes, channel)] &&
           watch_lists_channel(node, channel, s->req->who.user);
}

static void on_hits(void *search, struct transcript_hits *hits, uint64_t took_ns)
{
    struct home_search *s = search;
    s->hits = *hits;
    s->req->work_ns += took_ns;
    api_resume(s->req);
}

static bool await_hits(struct home_search *s)
{
    struct transcript_search *search = NULL;
    if (!api_wait(s->req)) {
        return false;
    }
    if (transcripts_search(s->req->node->transcripts, &s->query, on_hits, s, &search) != 0) {
        s->lacks_some = true;
        api_resume(s->req);
    }
    return api_await(s->req, "index");
}

static json_t *video_json(struct views *views, const struct recording *r,
                          const Weir__RecordingDetails *details)
{
    struct account_channel channel;
    struct account_user owner;
    struct lifecycle_info info;
    char thumbnail[THUMBNAIL_PATH_SIZE];
    const bool has_owner = accounts_channel(views, r->channel, &channel) == 0 &&
                           accounts_user(views, channel.owner, &owner) == 0;
    const bool has_thumbnail = thumbnail_path(r, details, thumbnail);
    (void)lifecycle_info(views, r->channel, r->id, &info);
    json_t *video = JSON_OBJECT(
        JSON_TEXT("channel", r->channel),
        JSON_TEXT("display_name", has_owner ? owner.display_name : r->channel),
        JSON_TAKE("broadcast", json_sprintf("%016" PRIx64, r->id)), JSON_TEXT("title", info.title),
        JSON_TEXT("category", info.category), JSON_INT("started_ms", r->broadcast.started_ms),
        JSON_INT("duration_ms", r->broadcast.duration_us / 1000),
        JSON_TEXT_OR_NULL("thumbnail", has_thumbnail ? thumbnail : NULL),
        JSON_WHEN(details->date_ms != 0, JSON_INT("date_ms", details->date_ms)));
    return channel_byline_add(views, r->channel, video);
}

/* WEIR_ENOTFOUND: it is no recording that the user finds. */
static int read_video(const struct api_request *req, const char *channel, uint64_t broadcast,
                      json_t **ret_video)
{
    Weir__RecordingDetails *details = NULL;
    struct recording r;
    uint32_t reach = 0;
    if (!watch_lists_broadcast(req->node, channel, broadcast, req->who.user) ||
        !watch_lists_channel(req->node, channel, req->who.user) ||
        !findable_video_reach(req->views, channel, broadcast, &reach)) {
        return WEIR_ENOTFOUND;
    }
    int rc = recording_open_listed(req->views, channel, broadcast, &r);
    if (rc == 0) {
        rc = lifecycle_is_recording(&r.broadcast) ? recording_details_get(&r, &details)
                                                  : WEIR_ENOTFOUND;
    }
    if (rc == 0) {
        *ret_video = video_json(req->views, &r, details);
    }
    recording_close(&r);
    return rc;
}

static int add_video(struct home_search *s, const struct transcript_hit *hit, json_t *videos)
{
    const char *channel = s->query.channels[hit->channel];
    json_t *video = NULL, *passages = NULL;
    int rc = read_video(s->req, channel, hit->broadcast, &video);
    if (rc == 0) {
        rc = passages_of_video(&s->finder, s->req->views, channel, hit, &passages);
    }
    if (rc != 0) {
        json_decref(video);
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    video = json_with_field(video, "passages", passages);
    return json_array_append_new(videos, video) == 0 ? 0 : WEIR_ENOMEM;
}

static int compare_hits(const void *left, const void *right)
{
    const struct transcript_hit *a = left, *b = right;
    return (a->started_ms < b->started_ms) - (a->started_ms > b->started_ms);
}

/* The hits then sort by their videos' dates. False: the request is answered. */
static bool date_hits(struct home_search *s)
{
    for (size_t i = 0; i < s->hits.n; i++) {
        struct transcript_hit *hit = &s->hits.at[i];
        const int64_t date_ms =
            recording_date_ms(s->req->views, s->query.channels[hit->channel], hit->broadcast);
        hit->started_ms = search_date_ms(hit->started_ms, date_ms);
        if (!api_yield(s->req)) {
            return false;
        }
    }
    return true;
}

/* It adds one more than the page takes, so that the caller learns of further ones. */
static void add_newest(struct home_search *s, size_t limit, json_t *videos)
{
    struct api_request *req = s->req;
    int rc = passage_finder_open(&s->finder, transcripts_text(req->node->transcripts),
                                 s->query.text, TRANSCRIPT_PREFIX_LETTERS);
    if (s->hits.n > 0) {
        qsort(s->hits.at, s->hits.n, sizeof(s->hits.at[0]), compare_hits);
    }
    for (size_t i = 0; rc == 0 && i < s->hits.n && json_array_size(videos) <= limit; i++) {
        rc = add_video(s, &s->hits.at[i], videos);
        if (!api_yield(req)) {
            break;
        }
    }
    passage_finder_close(&s->finder);
    s->lacks_some |= rc != 0 || s->hits.is_incomplete;
}

static void answer_spoken(struct api_request *req)
{
    const char *text = json_string_value(json_object_get(req->body, "q"));
    const size_t limit = (size_t)json_integer_value(json_object_get(req->body, "limit"));
    struct home_search *s = api_alloc(req, sizeof(*s));
    json_t *videos = api_own_json(req, json_array());
    if (s == NULL || videos == NULL || req->node->transcripts == NULL || text == NULL ||
        !str_copy(s->query.text, sizeof(s->query.text), text)) {
        (void)api_check(req, WEIR_EUNAVAILABLE, "search");
        return;
    }
    s->req = req;
    s->query.ignores_chapters = true;
    s->query.time_ns = TIME_NS;
    read_group(s);
    if (!transcripts_choose_channels(req->node->transcripts, &s->query, wants_channel, s)) {
        api_prepare(req, 200, JSON_OBJECT(JSON_INT("coverage", COVERS_NONE)));
        return;
    }
    const bool is_by_date = json_is_true(json_object_get(req->body, "by_date"));
    if (s->query.n_channels > 0 && await_hits(s) && (!is_by_date || date_hits(s))) {
        add_newest(s, MIN(limit, TRANSCRIPTS_PAGE_MAX), videos);
    }
    free(s->hits.at);
    api_prepare(req, 200,
                JSON_OBJECT(JSON_SHARE("spoken", videos),
                            JSON_INT("coverage", s->lacks_some ? COVERS_SOME : COVERS_ALL)));
}

const struct api_home_step home_search_spoken = {.name = "search_spoken", .run = answer_spoken};

/* --- Asking --- */

/* The node that a call for the partition tries first. NULL: this one, or none. */
static const struct config_node *first_home(const struct node *node, uint32_t partition)
{
    struct home_list others;
    if (homes_serves(node->homes, partition)) {
        return NULL;
    }
    homes_route(node->homes, partition, NULL, &others);
    return others.n > 0 ? others.at[0] : NULL;
}

/* Groups the partitions by their first homes. WEIR_ETOOBIG: these are too many. WEIR_ENOMEM. */
static int group_partitions(const struct node *node, json_t *groups, json_t *firsts)
{
    const struct config_node *homes[SPOKEN_HOMES_MAX];
    size_t n = 0;
    for (uint32_t partition = 0; partition < homes_partitions(node->homes); partition++) {
        const struct config_node *home = first_home(node, partition);
        size_t i = 0;
        while (i < n && homes[i] != home) {
            i++;
        }
        if (i == SPOKEN_HOMES_MAX) {
            return WEIR_ETOOBIG;
        }
        if (i == n) {
            homes[n++] = home;
            if (json_array_append_new(groups, json_array()) != 0 ||
                json_array_append_new(firsts, json_integer(partition)) != 0) {
                return WEIR_ENOMEM;
            }
        }
        if (json_array_append_new(json_array_get(groups, i), json_integer(partition)) != 0) {
            return WEIR_ENOMEM;
        }
    }
    return 0;
}

static json_int_t time_ms_of(const json_t *video, enum search_order order)
{
    const json_int_t started_ms = json_integer_value(json_object_get(video, "started_ms"));
    const json_int_t date_ms = json_integer_value(json_object_get(video, "date_ms"));
    return order == SEARCH_BY_DATE ? search_date_ms(started_ms, date_ms) : started_ms;
}

/* Moves the newest of the homes' videos to the page. False: none is left, or no memory. */
static bool take_newest(const json_t *answers, enum search_order order, json_t *page)
{
    json_t *best = NULL;
    for (size_t i = 0; i < json_array_size(answers); i++) {
        json_t *videos = json_object_get(json_array_get(answers, i), "spoken");
        const json_t *first = json_array_get(videos, 0);
        if (first != NULL && (best == NULL || time_ms_of(first, order) >
                                                  time_ms_of(json_array_get(best, 0), order))) {
            best = videos;
        }
    }
    return best != NULL && json_array_append(page, json_array_get(best, 0)) == 0 &&
           json_array_remove(best, 0) == 0;
}

/* A home that has not answered, such as one of 0.5, has searched nothing. */
static enum coverage coverage_of(const json_t *answers, const json_t *firsts)
{
    bool has_some = false, lacks_some = false;
    for (size_t i = 0; i < json_array_size(firsts); i++) {
        const size_t partition = (size_t)json_integer_value(json_array_get(firsts, i));
        const json_t *answer = json_array_get(answers, partition);
        const json_int_t coverage = json_integer_value(json_object_get(answer, "coverage"));
        has_some |= coverage != COVERS_NONE;
        lacks_some |= coverage != COVERS_ALL ||
                      json_array_size(json_object_get(answer, "spoken")) > 0; /* left over */
    }
    if (!has_some) {
        return COVERS_NONE;
    }
    return lacks_some ? COVERS_SOME : COVERS_ALL;
}

json_t *search_ask_spoken(struct api_request *req, const char *text, enum search_order order,
                          unsigned limit)
{
    json_t *groups = api_own_json(req, json_array());
    json_t *firsts = api_own_json(req, json_array());
    json_t *page = api_own_json(req, json_array());
    const json_t *answers = NULL;
    const int rc = group_partitions(req->node, groups, firsts);
    limit = MIN(limit, TRANSCRIPTS_PAGE_MAX);
    if (rc != WEIR_ETOOBIG && api_check(req, rc, "search")) {
        const bool was_incomplete = req->is_incomplete; /* `captions` tells of these homes */
        req->body = api_own_json(req, JSON_OBJECT(JSON_TEXT("q", text), JSON_INT("limit", limit),
                                                  JSON_FLAG("by_date", order == SEARCH_BY_DATE),
                                                  JSON_SHARE("groups", groups)));
        answers = api_try_partitions(req, &home_search_spoken, firsts);
        req->is_incomplete = was_incomplete;
    }
    while (json_array_size(page) < limit && take_newest(answers, order, page)) {}
    const enum coverage coverage = coverage_of(answers, firsts);
    json_t *fields =
        api_own_json(req, JSON_OBJECT(JSON_SHARE("spoken", page),
                                      JSON_TEXT("captions", coverage_names[coverage])));
    const int built = fields != NULL ? 0 : WEIR_ENOMEM;
    return api_check(req, built, "search") ? fields : NULL;
}
