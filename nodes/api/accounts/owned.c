/* Walks over the tables of owned_user.c and owned_channel.c. */
#include "nodes/api/accounts/owned.h"

#include <assert.h>

#include "nodes/api/channels/channels.h"
#include "nodes/api/homes.h"
#include "nodes/api/jobs.h"
#include "nodes/api/limits.h"
#include "nodes/api/slices.h"

#define FINISH_AFTER_MS 5000 /* by then, a request without a failure has ended */

struct owned_walk {
    const struct owned_kind *row; /* the next one; NULL: no table has begun */
    json_t *channels;             /* that are left */
    size_t n_hidden;              /* of them */
    json_t *answer;               /* of an export */
    struct owned_list list;       /* of `row`; without items before its first slice */
    bool erases, erases_user, with_user;
    bool has_task; /* that finishes the deletion */
};

int owned_list_add(struct owned_list *list, json_t *item)
{
    if (json_array_append_new(list->items, item) != 0) {
        return WEIR_ENOMEM;
    }
    size_t n = json_array_size(list->items);
    return n % OWNED_SLICE_ITEMS == 0 || n == list->req->owned->row->exported_max;
}

struct user_slice owned_list_slice(struct owned_list *list)
{
    return (struct user_slice){list->req->user.name, &list->in_index, OWNED_SLICE_ITEMS};
}

static bool set_member(struct api_request *req, json_t *answer, json_t *value)
{
    const char *name = req->owned->row->name;
    return api_check(req, json_object_set_new(answer, name, value) == 0 ? 0 : WEIR_ENOMEM, name);
}

/* Exports the walk's row, or a slice of it. True: the row is complete. */
static bool export_row(struct api_request *req, json_t *answer)
{
    const struct owned_kind *row = req->owned->row;
    struct owned_list *list = &req->owned->list;
    if (row->export_slice == NULL) {
        return row->export == NULL || set_member(req, answer, row->export(req));
    }
    if (list->items == NULL) {
        *list = (struct owned_list){.req = req, .items = json_array(), .before = INT64_MAX};
        if (!set_member(req, answer, list->items)) {
            return false;
        }
    }
    int rc = row->export_slice(list);
    bool is_full = row->exported_max > 0 && json_array_size(list->items) >= row->exported_max;
    if (!api_check(req, rc, "export") || (rc > 0 && !is_full)) {
        return false;
    }
    list->items = NULL;
    return true;
}

/* Sets req->name. False: none is left. */
static bool take_channel(struct api_request *req, struct owned_walk *w)
{
    if (json_array_size(w->channels) == 0) {
        return false;
    }
    api_name_parse(json_string_value(json_array_get(w->channels, 0)), req->name);
    (void)json_array_remove(w->channels, 0);
    return true;
}

/* --- The export --- */

/* One row or slice. Of the user's table, the homes export the rows that are in channels. */
static bool export_next(struct api_request *req)
{
    struct owned_walk *w = req->owned;
    bool is_wanted = !w->with_user || w->row->is_in_channels == (req->home_step != NULL);
    if (!is_wanted || export_row(req, w->answer)) {
        w->row++;
    }
    return w->row->name != NULL;
}

static void export_rows(struct api_request *req)
{
    api_old_in_slices(req, export_rows, export_next);
}

static void export_table(struct api_request *req, const struct owned_kind *table, json_t *answer)
{
    req->owned = api_alloc(req, sizeof(*req->owned));
    if (req->owned != NULL) {
        *req->owned = (struct owned_walk){
            .row = table, .answer = answer, .with_user = table == owned_by_user};
        API_STEPS(req, export_rows);
    }
}

static void export_user_at_home(struct api_request *req)
{
    API_STEPS(req, owned_export_user_entries);
    export_table(req, owned_by_user, req->prepared);
}

static void export_channel_at_home(struct api_request *req)
{
    API_STEPS(req, owned_export_channel_entries);
    export_table(req, owned_by_channel, req->prepared);
}

const struct api_home_step home_export_user = {
    .name = "export_user", .run = export_user_at_home, .freshness = FRESH_PARTITION};
const struct api_home_step home_export_channel = {.name = "export_channel",
                                                  .run = export_channel_at_home,
                                                  .freshness = FRESH_ACCOUNTS,
                                                  .is_slow = true};

static void join_partitions(struct api_request *req)
{
    for (const struct owned_kind *row = owned_by_user; row->name != NULL; row++) {
        if (row->is_in_channels && json_object_set_new(req->owned->answer, row->name,
                                                       api_old_joined(req, row->name)) != 0) {
            (void)api_check(req, WEIR_ENOMEM, row->name);
        }
    }
    owned_join_entries(req, req->owned->answer);
}

static void add_channel(struct api_request *req)
{
    json_t *all = json_object_get(req->owned->answer, "channel_data");
    owned_take_incomplete(req, req->remote, req->owned->answer);
    (void)api_check(req, json_object_set(all, req->name, req->remote) == 0 ? 0 : WEIR_ENOMEM,
                    "export");
}

static void ask_next_channel(struct api_request *req)
{
    if (take_channel(req, req->owned)) {
        API_STEPS(req, add_channel, ask_next_channel);
        api_old_ask_home(req, &home_export_channel, req->name);
    }
}

static void fetch_next_row(struct api_request *req);

static void add_fetched(struct api_request *req)
{
    struct owned_walk *w = req->owned;
    if (set_member(req, w->answer, json_incref(json_object_get(req->remote, w->row->name)))) {
        w->row++;
        API_STEPS(req, fetch_next_row);
    }
}

static void fetch_next_row(struct api_request *req)
{
    struct owned_walk *w = req->owned;
    while (w->row->name != NULL && w->row->fetch == NULL) {
        w->row++;
    }
    if (w->row->name != NULL) {
        API_STEPS(req, w->row->fetch, add_fetched);
    }
}

static void ask_homes(struct api_request *req)
{
    req->owned->channels = api_own_json(req, json_array());
    channels_owned(req, req->owned->channels);
    req->owned->row = owned_by_user;
    API_STEPS(req, join_partitions, fetch_next_row, ask_next_channel);
    (void)api_old_ask_partitions(req, &home_export_user);
}

void owned_export(struct api_request *req, json_t *answer)
{
    (void)json_object_set_new(answer, "channel_data", json_object());
    API_STEPS(req, ask_homes);
    export_table(req, owned_by_user, answer);
    /* Bans and clips have no index across partitions, so each export costs all homes some work. */
    if (api_needs_other_homes(req)) {
        api_old_limit_rate(req, LIMIT_EXPORTS, req->user.name, NULL);
    }
}

/* --- Erasing and suspending --- */

const struct api_home_step home_erase_channel = {.name = "erase_channel",
                                                 .run = owned_erase_channel,
                                                 .freshness = FRESH_PARTITION,
                                                 .is_slow = true};
const struct api_home_step home_suspend_channel = {
    .name = "suspend_channel", .run = owned_suspend_channel, .freshness = FRESH_PARTITION};

/* False: there is none. */
static bool begin_table(struct api_request *req, struct owned_walk *w)
{
    if (take_channel(req, w)) {
        w->row = owned_by_channel;
        return true;
    }
    w->row = w->with_user ? owned_by_user : NULL;
    w->with_user = false;
    return w->row != NULL;
}

static void see_changes_of_home(struct api_request *req)
{
    api_old_catch_up(req, VIEW_ACCOUNTS, NULL);
    api_old_catch_up(req, VIEW_PRIVATE, NULL);
}

/* Another request may have reused the name, while this node lagged or during the walk. */
static bool has_new_owner(const struct api_request *req)
{
    struct account_user now;
    return accounts_user(req->views, req->user.name, &now) == 0 && now.reused &&
           now.created_ms != req->user.created_ms;
}

static void run_row(struct api_request *req)
{
    struct owned_walk *w = req->owned;
    if (w->erases_user && has_new_owner(req)) {
        api_error(req, 409, "exists", "the name %s has a new user", req->user.name);
        return;
    }
    if ((w->row == NULL || w->row->name == NULL) && !begin_table(req, w)) {
        return;
    }
    if (w->row == owned_by_channel && req->home_step == NULL) {
        w->row = NULL;
        API_STEPS(req, see_changes_of_home, run_row);
        api_old_ask_home(req, w->erases ? &home_erase_channel : &home_suspend_channel, req->name);
        return;
    }
    if (w->erases && w->row->personal != 0) {
        api_old_clear_personal(req, w->row->personal);
    }
    api_step step = w->erases ? w->row->erase : w->row->suspend;
    w->row++;
    API_STEPS(req, run_row);
    if (step != NULL) {
        API_STEPS(req, step);
    }
}

static void hide_next_channel(struct api_request *req)
{
    struct owned_walk *w = req->owned;
    const char *name = json_string_value(json_array_get(w->channels, w->n_hidden++));
    if (name != NULL && !has_new_owner(req)) {
        api_name_parse(name, req->name);
        API_STEPS(req, channel_begin_erasure, hide_next_channel);
    }
}

static void hide_channels(struct api_request *req)
{
    assert(json_array_size(req->owned->channels) == 0);
    channels_owned(req, req->owned->channels);
    req->owned->n_hidden = 0;
    API_STEPS(req, hide_next_channel);
}

void owned_close_channels(struct api_request *req)
{
    API_STEPS(req, hide_channels);
    api_old_catch_up(req, VIEW_ACCOUNTS, NULL);
}

static void list_channels(struct api_request *req)
{
    struct owned_walk *w = req->owned;
    if (w->erases_user) {
        hide_channels(req);
    } else if (w->with_user) {
        channels_owned(req, w->channels);
    } else if (json_array_append_new(w->channels, json_string(req->name)) != 0) {
        (void)api_check(req, WEIR_ENOMEM, "channel");
    }
}

/* This node must first know everything that the walk changes. */
static void walk(struct api_request *req, bool erases, bool with_user)
{
    req->owned = api_alloc(req, sizeof(*req->owned));
    if (req->owned == NULL) {
        return;
    }
    *req->owned = (struct owned_walk){.channels = api_own_json(req, json_array()),
                                      .erases = erases,
                                      .erases_user = erases && with_user,
                                      .with_user = with_user};
    API_STEPS(req, list_channels, run_row);
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        api_old_catch_up(req, topic, NULL);
    }
}

/* Nothing is erased unless all partitions can be reached. */
void owned_erase_user(struct api_request *req)
{
    walk(req, true, true);
    (void)api_old_ask_partitions(req, &home_reach);
}

static void note_task(struct api_request *req)
{
    req->owned->has_task = true;
}

void owned_ensure_end(struct api_request *req)
{
    if (req->task == NULL && req->user.created_ms != 0 &&
        views_support(req->views, VIEW_LIFECYCLE, req->user.name, VIEW_RULES_9)) {
        API_STEPS(req, note_task);
        api_old_job_request(req, &job_delete_user, req->user.name, (uint64_t)req->user.created_ms,
                            FINISH_AFTER_MS);
    }
}

bool owned_end_is_ensured(const struct api_request *req)
{
    return req->owned != NULL && req->owned->has_task;
}

void owned_erase_channel(struct api_request *req)
{
    walk(req, true, false);
}

void owned_suspend_user(struct api_request *req)
{
    walk(req, false, true);
}

void owned_suspend_channel(struct api_request *req)
{
    walk(req, false, false);
}

/* --- What a closed channel has left --- */

static void confirm_state(struct api_request *req)
{
    api_old_catch_up(req, VIEW_ACCOUNTS, req->name);
}

/* A transfer may reopen the channel meanwhile. It has then made a sweep of its own. */
static void sweep_row(struct api_request *req)
{
    struct account_channel ch;
    const struct owned_kind *row = req->owned->row++;
    if (row->name == NULL || !api_find_channel(req, &ch) || !ch.closed) {
        return;
    }
    API_STEPS(req, sweep_row);
    if (row->erase != NULL && !row->is_erased_once) {
        API_STEPS(req, row->erase, confirm_state);
    }
}

void owned_sweep_channel(struct api_request *req)
{
    req->owned = api_alloc(req, sizeof(*req->owned));
    if (req->owned == NULL) {
        return;
    }
    *req->owned = (struct owned_walk){.row = owned_by_channel};
    API_STEPS(req, sweep_row);
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        api_old_catch_up(req, topic, topic == VIEW_PRIVATE ? NULL : req->name);
    }
}
