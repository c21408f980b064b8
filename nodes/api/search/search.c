#include "nodes/api/search/search.h"

#include <stdlib.h>
#include <string.h>

#include "base/backoff.h"
#include "base/logging.h"
#include "base/scheduler.h"
#include "nodes/api/homes.h"
#include "nodes/api/search/worker.h"
#include "nodes/common/directory/directory.h"
#include "nodes/common/homes/forward.h"
#include "proto/accounts.pb-c.h"
#include "proto/lifecycle.pb-c.h"
#include "views/accounts/standing.h"

#define SLICE_ITEMS   32 /* read from the views at once: about a third of a millisecond */
#define POLL_US       250000
#define FULL_US       2000
#define CHANGES_MAX   256   /* waiting for the worker */
#define EVENTS_MAX    65536 /* waiting to be read; more fill the index again */
#define RETRY_US      1000000
#define RETRY_MAX_US  600000000
#define LIMIT_DEFAULT 10

/* What a record changed. Its state is read later, outside of the listener. */
struct search_event {
    struct list link;
    enum { CHANNEL_CHANGED, USER_CHANGED, BROADCAST_CHANGED } kind;
    char name[NAME_LEN_MAX + 1];
    uint64_t broadcast;
};

struct search {
    struct api *api;
    struct views *views;
    struct search_worker *worker;
    struct work work;
    struct view_listener accounts, lifecycle;
    struct node_directory *directory;
    struct directory_reader reader;
    struct homes_listener homes;
    bool is_divided;
    bool has_index;
    enum { WAITING, CHANNELS, BROADCASTS, FOLLOWING } stage;
    unsigned left; /* of this slice */
    char channel[NAME_LEN_MAX + 1];
    struct lifecycle_place place;
    struct list events;
    unsigned n_events;
    unsigned failures; /* in a row */
};

static void on_slice(struct work *work);

/* --- Starting again --- */

static void events_clear(struct search *s)
{
    for (struct list *it = list_pop(&s->events); it != NULL; it = list_pop(&s->events)) {
        free(list_entry(it, struct search_event, link));
    }
    s->n_events = 0;
}

static void restart(struct search *s, const char *why)
{
    uint64_t retry_us = backoff(RETRY_US, s->failures++, RETRY_MAX_US);
    log_warn("search_index_failed", "reason=\"%s\" retry_ms=%llu", why,
             (unsigned long long)retry_us / 1000);
    events_clear(s);
    s->stage = WAITING;
    work_start(&s->work, retry_us, on_slice);
}

static void on_index_failed(void *data, const struct error *why)
{
    struct search *s = data;
    if (s->stage != WAITING && !s->api->stopping) {
        restart(s, why->text);
    }
}

/* --- From the views to the worker --- */

static struct search_change *change_new(int kind)
{
    struct search_change *c = calloc(1, sizeof(*c));
    if (c != NULL) {
        c->kind = kind;
    }
    return c;
}

static int send_mark(struct search *s, int kind)
{
    struct search_change *c = change_new(kind);
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    search_worker_change(s->worker, c);
    return 0;
}

/* "": the user does not exist. */
static int display_name_read(struct search *s, const char *user, char ret_name[NAME_LEN_MAX + 1])
{
    struct account_user u;
    int rc = accounts_user(s->views, user, &u);
    ret_name[0] = '\0';
    if (rc == 0) {
        memcpy(ret_name, u.display_name, sizeof(u.display_name));
    }
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

static int send_channel(struct search *s, const struct account_channel *channel)
{
    struct search_change *c = change_new(SEARCH_SET_CHANNEL);
    int rc = c == NULL ? WEIR_ENOMEM : display_name_read(s, channel->owner, c->display_name);
    if (rc != 0) {
        free(c);
        return rc;
    }
    c->channel = *channel;
    c->live = s->is_divided ? directory_live(s->directory, channel->name) != NULL
                            : lifecycle_live(s->views, channel->name) != NULL;
    search_worker_change(s->worker, c);
    return 0;
}

static int send_owner(struct search *s, const char *user)
{
    struct search_change *c = change_new(SEARCH_SET_OWNER);
    int rc = c == NULL ? WEIR_ENOMEM : display_name_read(s, user, c->display_name);
    if (rc != 0) {
        free(c);
        return rc;
    }
    memcpy(c->channel.owner, user, sizeof(c->channel.owner));
    search_worker_change(s->worker, c);
    return 0;
}

/* `b` NULL, or not a past broadcast with pictures: it leaves the index. */
static int send_broadcast(struct search *s, const char *channel, uint64_t id,
                          const struct lifecycle_broadcast *b)
{
    bool past = b != NULL && b->ended_ms != 0 && b->duration_us != 0;
    struct search_change *c = change_new(past ? SEARCH_SET_BROADCAST : SEARCH_DELETE_BROADCAST);
    struct lifecycle_info info = {.views = 0};
    int rc = c == NULL ? WEIR_ENOMEM : past ? lifecycle_info(s->views, channel, id, &info) : 0;
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        free(c);
        return rc;
    }
    (void)snprintf(c->broadcast.channel, sizeof(c->broadcast.channel), "%s", channel);
    c->broadcast.id = id;
    if (past) {
        c->broadcast.started_ms = b->started_ms;
        c->broadcast.duration_ms = b->duration_us / 1000;
        c->broadcast.has_thumbnail = b->thumbnail.object.size > 0;
        memcpy(c->broadcast.title, info.title, sizeof(info.title));
        memcpy(c->broadcast.category, info.category, sizeof(info.category));
    }
    search_worker_change(s->worker, c);
    return 0;
}

/* --- Reading the views in slices --- */

static int on_channel(void *data, const struct account_channel *channel)
{
    struct search *s = data;
    if (s->left == 0) {
        return 1;
    }
    s->left--;
    memcpy(s->channel, channel->name, sizeof(s->channel));
    return send_channel(s, channel);
}

static int on_broadcast(void *data, const char *channel, const struct lifecycle_broadcast *b)
{
    struct search *s = data;
    return b->ended_ms == 0 || b->trash.offset != 0 ? 0 : send_broadcast(s, channel, b->id, b);
}

static int event_read(struct search *s, const struct search_event *e)
{
    struct account_channel channel;
    struct lifecycle_broadcast b;
    int rc = 0;
    switch (e->kind) {
    case CHANNEL_CHANGED:
        rc = accounts_channel(s->views, e->name, &channel);
        return rc == 0 ? send_channel(s, &channel) : rc == WEIR_ENOTFOUND ? 0 : rc;
    case USER_CHANGED:
        return send_owner(s, e->name);
    case BROADCAST_CHANGED:
        rc = lifecycle_broadcast(s->views, e->name, e->broadcast, &b);
        return rc == 0 || rc == WEIR_ENOTFOUND
                   ? send_broadcast(s, e->name, e->broadcast, rc == 0 ? &b : NULL)
                   : rc;
    }
    return rc;
}

static int events_read(struct search *s)
{
    int rc = 0;
    for (; s->left > 0 && rc == 0 && s->n_events > 0; s->left--) {
        struct search_event *e = list_entry(list_pop(&s->events), struct search_event, link);
        s->n_events--;
        rc = event_read(s, e);
        free(e);
    }
    return rc != 0 ? rc : s->n_events > 0;
}

static int on_entry(void *data, const Weir__DirectoryEntry *entry)
{
    struct search *s = data;
    if (!entry->is_past) {
        struct search_event changed = {.kind = CHANNEL_CHANGED};
        (void)snprintf(changed.name, sizeof(changed.name), "%s", entry->channel);
        return event_read(s, &changed);
    }
    struct search_change *c =
        change_new(entry->is_gone ? SEARCH_DELETE_BROADCAST : SEARCH_SET_BROADCAST);
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    struct search_broadcast *b = &c->broadcast;
    *b = (struct search_broadcast){.id = entry->broadcast,
                                   .started_ms = entry->started_ms,
                                   .duration_ms = entry->duration_ms,
                                   .has_thumbnail = entry->has_thumbnail != 0};
    (void)snprintf(b->channel, sizeof(b->channel), "%s", entry->channel);
    (void)snprintf(b->title, sizeof(b->title), "%s", entry->title);
    (void)snprintf(b->category, sizeof(b->category), "%s", entry->category);
    search_worker_change(s->worker, c);
    return 0;
}

static int entries_read(struct search *s)
{
    int rc = 1;
    for (; s->left > 0 && rc == 1; s->left--) {
        rc = directory_read(s->directory, on_entry, s);
    }
    return rc;
}

/* 1: there is more to read; 0: events will tell; negative: failed. */
static int slice(struct search *s)
{
    int rc = 0;
    s->left = SLICE_ITEMS;
    switch (s->stage) {
    case WAITING:
        s->stage = CHANNELS;
        s->has_index = true;
        s->channel[0] = '\0';
        s->place = (struct lifecycle_place){.partition = 0};
        if (s->is_divided) {
            directory_rewind(s->directory);
        }
        rc = send_mark(s, SEARCH_RESET);
        return rc == 0 ? 1 : rc;
    case CHANNELS:
        rc = accounts_channels_after(s->views, s->channel, on_channel, s);
        s->stage = rc == 0 ? BROADCASTS : CHANNELS;
        return rc == 0 ? 1 : rc;
    case BROADCASTS:
        rc = s->is_divided ? entries_read(s)
                           : lifecycle_listed(s->views, &s->place, SLICE_ITEMS, on_broadcast, s);
        if (rc == 0) {
            s->stage = FOLLOWING;
            rc = send_mark(s, SEARCH_COMPLETE);
            rc = rc == 0 ? 1 : rc;
        }
        return rc;
    case FOLLOWING:
        if (search_worker_ready(s->worker)) {
            s->failures = 0;
        }
        rc = events_read(s);
        return rc == 0 && s->is_divided ? entries_read(s) : rc;
    }
    return rc;
}

static void on_slice(struct work *work)
{
    struct search *s = work->data;
    if (s->is_divided && !directory_is_kept(s->directory)) {
        if (s->has_index && send_mark(s, SEARCH_RESET) == 0) {
            s->has_index = false;
        }
        events_clear(s);
        s->stage = WAITING;
        return;
    }
    if (!views_ready(s->views) || (s->is_divided && !directory_is_filled(s->directory))) {
        work_start(work, POLL_US, on_slice);
        return;
    }
    if (search_worker_changes(s->worker) >= CHANGES_MAX) {
        work_start(work, FULL_US, on_slice);
        return;
    }
    int rc = slice(s);
    if (rc < 0) {
        restart(s, error_name(rc));
    } else if (rc > 0) {
        work_start(work, 0, on_slice);
    }
}

/* --- Events --- */

/* Before the first slice there is nothing to change: it reads the newest state. */
static void event_add(struct search *s, int kind, const char *name, uint64_t broadcast)
{
    if (s->stage == WAITING) {
        return;
    }
    struct search_event *e = s->n_events < EVENTS_MAX ? calloc(1, sizeof(*e)) : NULL;
    if (e == NULL) {
        restart(s, s->n_events < EVENTS_MAX ? "out of memory" : "too many changes at once");
        return;
    }
    e->kind = kind;
    e->broadcast = broadcast;
    (void)snprintf(e->name, sizeof(e->name), "%s", name);
    list_push_back(&s->events, &e->link);
    if (s->n_events++ == 0 && s->stage == FOLLOWING) {
        work_start(&s->work, 0, on_slice);
    }
}

static void fill_again(struct search *s)
{
    events_clear(s);
    s->stage = WAITING;
    work_start(&s->work, 0, on_slice);
}

static void on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    struct search *s = data;
    (void)partition;
    if (topic == VIEW_ACCOUNTS || !s->is_divided) {
        fill_again(s);
    }
}

static void on_homes_changed(void *data)
{
    struct search *s = data;
    if (!s->is_divided && homes_are_divided(s->api->node->homes)) {
        s->is_divided = true;
        directory_set_reader(s->directory, &s->reader);
        fill_again(s);
    }
}

/* The pause after a failure stays. */
static void on_directory_changed(void *data)
{
    struct search *s = data;
    if (s->stage != WAITING || !s->has_index || !directory_is_kept(s->directory)) {
        work_start(&s->work, 0, on_slice);
    }
}

static bool is_filling(void *data)
{
    struct search *s = data;
    return s->failures == 0 && !search_worker_ready(s->worker);
}

static void on_accounts(void *data, const struct view_event *event)
{
    const Weir__AccountsRecord *record = event->record;
    const struct account_outcome *outcome = event->outcome;
    if (event->verdict != VERDICT_OK || record == NULL) {
        return;
    }
    if (record->body_case == WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_CREATE) {
        event_add(data, CHANNEL_CHANGED, record->channel_create->name, 0);
    } else if (record->body_case == WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_UPDATE) {
        event_add(data, CHANNEL_CHANGED, record->channel_update->name, 0);
    } else if (outcome->standing_changed && outcome->channel != NULL) {
        event_add(data, CHANNEL_CHANGED, outcome->channel, 0);
    } else if (record->body_case == WEIR__ACCOUNTS_RECORD__BODY_USER_CREATE) {
        event_add(data, USER_CHANGED, record->user_create->name, 0);
    } else if (record->body_case == WEIR__ACCOUNTS_RECORD__BODY_USER_DELETE) {
        event_add(data, USER_CHANGED, record->user_delete->user, 0);
    }
}

static void on_lifecycle(void *data, const struct view_event *event)
{
    const Weir__LifecycleRecord *record = event->record;
    const struct lifecycle_outcome *outcome = event->outcome;
    const struct search *s = data;
    if (event->verdict != VERDICT_OK || record == NULL || outcome == NULL || s->is_divided) {
        return;
    }
    bool claim = record->body_case == WEIR__LIFECYCLE_RECORD__BODY_SESSION_CLAIM;
    bool info = record->body_case == WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_INFO;
    if (claim || outcome->ended) {
        event_add(data, CHANNEL_CHANGED, record->channel, 0);
    }
    if (info) {
        event_add(data, BROADCAST_CHANGED, record->channel, record->broadcast_info->broadcast_id);
    } else if (outcome->ended || outcome->deleted || outcome->removed) {
        event_add(data, BROADCAST_CHANGED, record->channel, outcome->broadcast);
    }
}

/* --- The service --- */

int search_new(struct api *api, struct search **ret_search, struct error *err)
{
    struct error why = {0};
    struct search *s = calloc(1, sizeof(*s));
    (void)err;
    *ret_search = NULL;
    if (s == NULL || work_init(api->node->env, &s->work) != 0 ||
        search_worker_new(api->node->env, on_index_failed, s, &s->worker, &why) != 0) {
        log_warn("search_unavailable", "reason=\"%s\"",
                 why.text[0] != '\0' ? why.text : "out of memory");
        if (s != NULL) {
            work_close(&s->work);
        }
        free(s);
        return 0;
    }
    s->api = api;
    s->views = api->node->views;
    s->work.data = s;
    list_init(&s->events);
    s->accounts = (struct view_listener){.data = s, .event = on_accounts, .skipped = on_skipped};
    s->lifecycle = (struct view_listener){.data = s, .event = on_lifecycle, .skipped = on_skipped};
    views_listen(s->views, VIEW_ACCOUNTS, &s->accounts);
    views_listen(s->views, VIEW_LIFECYCLE, &s->lifecycle);
    s->directory = api->node->live_channels;
    s->reader = (struct directory_reader){
        .data = s, .wake = on_directory_changed, .is_filling = is_filling};
    s->homes = (struct homes_listener){.data = s, .changed = on_homes_changed};
    homes_listen(api->node->homes, &s->homes);
    on_homes_changed(s);
    work_start(&s->work, 0, on_slice);
    *ret_search = s;
    return 0;
}

static void on_worker_closed(void *data)
{
    struct search *s = data;
    api_release(s->api);
    free(s);
}

void search_free(struct search *s)
{
    if (s == NULL) {
        return;
    }
    if (s->is_divided) {
        directory_set_reader(s->directory, NULL);
    }
    homes_unlisten(&s->homes);
    views_unlisten(&s->accounts);
    views_unlisten(&s->lifecycle);
    work_close(&s->work);
    events_clear(s);
    api_hold(s->api);
    search_worker_free(s->worker, on_worker_closed, s);
}

/* --- GET /api/search --- */

/* The index also has what is suspended, so that nothing has to be indexed again when that ends. */
static void drop_inactive(struct views *views, json_t *answer, const char *list, const char *member)
{
    json_t *rows = json_object_get(answer, list);
    for (size_t i = json_array_size(rows); i > 0; i--) {
        const char *channel =
            json_string_value(json_object_get(json_array_get(rows, i - 1), member));
        if (accounts_channel_state_of(views, channel) != ACCOUNT_ACTIVE) {
            (void)json_array_remove(rows, i - 1);
            (void)json_object_set_new(answer, "meant", json_null());
        }
    }
}

static void on_answer(struct search_job *job)
{
    struct api_request *req = job->data;
    if (job->status != 0 && job->err.text[0] != '\0' && job->status != WEIR_ECLOSED) {
        log_warn("search_failed", "reason=\"%s\"", job->err.text);
    }
    if (req->ex != NULL) {
        http_charge(req->ex, job->took_ns);
    }
    drop_inactive(req->views, job->answer, "channels", "name");
    drop_inactive(req->views, job->answer, "broadcasts", "channel");
    bool failed = job->status != 0 && job->status != WEIR_ECLOSED;
    api_reply_query(req, failed ? WEIR_EUNAVAILABLE : job->status, "search", job->answer);
    api_resume(req);
}

/* True: another node answers. A home of the directory may still fill its index. */
static bool hand_over(struct api_request *req)
{
    const struct search *s = req->api->search;
    struct home_list others;
    homes_route(req->node->homes, HOMES_DIRECTORY, NULL, &others);
    if (others.n == 0 || req->ex == NULL || (s != NULL && search_worker_ready(s->worker))) {
        return api_hand_to_directory(req);
    }
    home_forward_to_other(req->node, api_take_exchange(req), HOMES_DIRECTORY);
    return true;
}

static void get_search(struct api_request *req)
{
    const char *query = api_query(req, "q");
    struct endpoint_page page = {.limit = LIMIT_DEFAULT};
    if (query == NULL || strlen(query) > SEARCH_QUERY_MAX) {
        api_error(req, 400, "malformed", "q: text of at most %d bytes was expected",
                  SEARCH_QUERY_MAX);
        return;
    }
    if (!endpoint_page_parse(req->ex, SEARCH_RESULTS_MAX, &page)) {
        api_error(req, 400, "malformed", "limit: a whole number from 1 to %d was expected",
                  SEARCH_RESULTS_MAX);
    }
    struct search_job *job = req->answered || hand_over(req) ? NULL : api_alloc(req, sizeof(*job));
    if (job == NULL || !api_wait(req)) {
        return;
    }
    *job = (struct search_job){.data = req, .cb = on_answer, .limit = (unsigned)page.limit};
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

const struct endpoint api_search[] = {
    API_ROW("GET", "/api/search", API_ANYONE, get_search, "q, limit?",
            "channels, categories and broadcasts that match"),
    {0},
};
