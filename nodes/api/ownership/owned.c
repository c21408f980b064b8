/* Walks over the tables of owned_user.c and owned_channel.c. */
#include "nodes/api/ownership/owned.h"

#include "nodes/api/channels/channels.h"
#include "nodes/api/homes.h"
#include "nodes/api/jobs.h"
#include "nodes/api/limits.h"
#include "nodes/api/slices.h"

#define FINISH_AFTER_MS 5000 /* by then, a request without a failure has ended */

/* --- The export --- */

/* Takes the value. */
static bool set_member(struct api_request *req, json_t *answer, const char *name, json_t *value)
{
    return api_check(req, json_object_set_new(answer, name, value) == 0 ? 0 : WEIR_ENOMEM, name);
}

static bool export_list(struct api_request *req, const struct owned_kind *row, json_t *answer)
{
    struct owned_list list = {
        .req = req, .items = json_array(), .max = row->exported_max, .before = INT64_MAX};
    if (!set_member(req, answer, row->name, list.items)) {
        return false;
    }
    bool has_more = true;
    while (has_more) {
        int rc = row->export_slice(&list);
        if (!api_check(req, rc, "export") || !api_yield(req)) {
            return false;
        }
        has_more = rc > 0 && (list.max == 0 || json_array_size(list.items) < list.max);
    }
    return true;
}

static bool export_row(struct api_request *req, const struct owned_kind *row, json_t *answer)
{
    if (row->export_slice != NULL) {
        return export_list(req, row, answer);
    }
    if (row->export == NULL) {
        return true;
    }
    return set_member(req, answer, row->name, row->export(req)) && api_yield(req);
}

/* Of the user's table, the homes export the rows that are in channels. */
static bool export_table(struct api_request *req, const struct owned_kind *table, json_t *answer)
{
    for (const struct owned_kind *row = table; row->name != NULL; row++) {
        bool is_wanted = table != owned_by_user || row->is_in_channels == api_is_at_home(req);
        if (is_wanted && !export_row(req, row, answer)) {
            return false;
        }
    }
    return true;
}

static void export_user_at_home(struct api_request *req)
{
    if (export_table(req, owned_by_user, req->prepared)) {
        owned_export_user_entries(req);
    }
}

static void export_channel_at_home(struct api_request *req)
{
    if (export_table(req, owned_by_channel, req->prepared)) {
        owned_export_channel_entries(req);
    }
}

const struct api_home_step home_export_user = {.name = "export_user",
                                               .run = export_user_at_home,
                                               .has_large_answer = true,
                                               .freshness = FRESH_PARTITION};
const struct api_home_step home_export_channel = {.name = "export_channel",
                                                  .run = export_channel_at_home,
                                                  .has_large_answer = true,
                                                  .freshness = FRESH_ACCOUNTS,
                                                  .is_slow = true};

/* The names of the channels that req->user owns now. The array belongs to the request. */
static const json_t *list_channels(struct api_request *req)
{
    json_t *channels = api_own_json(req, json_array());
    channels_owned(req, channels);
    return channels;
}

/* Sets req->name. */
static void choose_channel(struct api_request *req, const json_t *channels, size_t i)
{
    api_name_parse(json_string_value(json_array_get(channels, i)), req->name);
}

static bool export_partitions(struct api_request *req, json_t *answer)
{
    const json_t *parts = api_ask_partitions(req, &home_export_user);
    if (parts == NULL) {
        return false;
    }
    for (const struct owned_kind *row = owned_by_user; row->name != NULL; row++) {
        if (row->is_in_channels &&
            !set_member(req, answer, row->name, api_joined(parts, row->name))) {
            return false;
        }
    }
    owned_join_entries(req, parts, answer);
    return !req->answered;
}

static bool export_fetched_rows(struct api_request *req, json_t *answer)
{
    for (const struct owned_kind *row = owned_by_user; row->name != NULL; row++) {
        if (row->fetch == NULL) {
            continue;
        }
        const json_t *fetched = row->fetch(req);
        if (fetched == NULL ||
            !set_member(req, answer, row->name, json_incref(json_object_get(fetched, row->name)))) {
            return false;
        }
    }
    return true;
}

static bool export_channels(struct api_request *req, const json_t *channels, json_t *answer)
{
    json_t *all = json_object_get(answer, "channel_data");
    for (size_t i = 0; i < json_array_size(channels); i++) {
        choose_channel(req, channels, i);
        json_t *part = api_ask_home(req, &home_export_channel, req->name);
        if (part == NULL) {
            return false;
        }
        owned_take_incomplete(req, part, answer);
        if (!api_check(req, json_object_set(all, req->name, part) == 0 ? 0 : WEIR_ENOMEM,
                       "export")) {
            return false;
        }
    }
    return true;
}

bool owned_export(struct api_request *req, json_t *answer)
{
    if (json_object_set_new(answer, "channel_data", json_object()) != 0) {
        return api_check(req, WEIR_ENOMEM, "export");
    }
    /* Bans and clips have no index across partitions, so each export costs all homes some work. */
    if (api_needs_other_homes(req)) {
        api_start_limit_rate(req, LIMIT_EXPORTS, req->user.name, NULL);
    }
    if (!api_await(req, "limit") || !export_table(req, owned_by_user, answer)) {
        return false;
    }
    const json_t *channels = list_channels(req);
    return export_partitions(req, answer) && export_fetched_rows(req, answer) &&
           export_channels(req, channels, answer);
}

/* --- Erasing and suspending a channel --- */

/* This node must first know everything that a walk changes. */
static void start_catching_up(struct api_request *req)
{
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        api_start_catch_up(req, topic, NULL);
    }
}

static bool catch_up(struct api_request *req)
{
    start_catching_up(req);
    return api_await(req, "views");
}

static bool erase_row(struct api_request *req, const struct owned_kind *row)
{
    if (row->personal != 0 && !api_clear_personal(req, row->personal)) {
        return false;
    }
    return row->erase == NULL || row->erase(req);
}

static bool erase_channel_rows(struct api_request *req)
{
    for (const struct owned_kind *row = owned_by_channel; row->name != NULL; row++) {
        if (!erase_row(req, row)) {
            return false;
        }
    }
    return true;
}

static bool suspend_rows(struct api_request *req, const struct owned_kind *table)
{
    for (const struct owned_kind *row = table; row->name != NULL; row++) {
        if (row->suspend != NULL && !row->suspend(req)) {
            return false;
        }
    }
    return true;
}

/* Runs the step for the channel req->name, and waits until this node has its changes. */
static bool change_at_home(struct api_request *req, const struct api_home_step *step)
{
    if (api_ask_home(req, step, req->name) == NULL) {
        return false;
    }
    api_start_catch_up(req, VIEW_ACCOUNTS, NULL);
    api_start_catch_up(req, VIEW_PRIVATE, NULL);
    return api_await(req, "views");
}

bool owned_erase_channel(struct api_request *req)
{
    if (!catch_up(req)) {
        return false;
    }
    if (!api_is_at_home(req)) {
        return change_at_home(req, &home_erase_channel);
    }
    return erase_channel_rows(req);
}

bool owned_suspend_channel(struct api_request *req)
{
    if (!catch_up(req)) {
        return false;
    }
    if (!api_is_at_home(req)) {
        return change_at_home(req, &home_suspend_channel);
    }
    return suspend_rows(req, owned_by_channel);
}

static void erase_channel_at_home(struct api_request *req)
{
    (void)owned_erase_channel(req);
}

static void suspend_channel_at_home(struct api_request *req)
{
    (void)owned_suspend_channel(req);
}

const struct api_home_step home_erase_channel = {.name = "erase_channel",
                                                 .run = erase_channel_at_home,
                                                 .freshness = FRESH_PARTITION,
                                                 .is_slow = true};
const struct api_home_step home_suspend_channel = {
    .name = "suspend_channel", .run = suspend_channel_at_home, .freshness = FRESH_PARTITION};

/* A transfer may reopen the channel meanwhile. It has then made a sweep of its own. */
bool owned_sweep_channel(struct api_request *req)
{
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        api_start_catch_up(req, topic, topic == VIEW_PRIVATE ? NULL : req->name);
    }
    if (!api_await(req, "views")) {
        return false;
    }
    for (const struct owned_kind *row = owned_by_channel; row->name != NULL; row++) {
        struct account_channel ch;
        if (!api_find_channel(req, &ch) || !ch.closed) {
            break;
        }
        if (row->erase == NULL || row->is_erased_once) {
            continue;
        }
        if (!row->erase(req) || !api_catch_up(req, VIEW_ACCOUNTS, req->name)) {
            return false;
        }
    }
    return !req->answered;
}

/* --- Erasing and suspending a user --- */

/* Another request may have reused the name, while this node lagged or during the walk. */
static bool require_same_user(struct api_request *req)
{
    struct account_user now;
    if (accounts_user(req->views, req->user.name, &now) == 0 && now.reused &&
        now.created_ms != req->user.created_ms) {
        api_error(req, 409, "exists", "the name %s has a new user", req->user.name);
    }
    return !req->answered;
}

/* Hides all channels that req->user owns now, and then erases them. */
static bool erase_channels(struct api_request *req)
{
    const json_t *channels = list_channels(req);
    for (size_t i = 0; i < json_array_size(channels); i++) {
        choose_channel(req, channels, i);
        if (!require_same_user(req) || !channel_begin_erasure(req)) {
            return false;
        }
    }
    for (size_t i = 0; i < json_array_size(channels); i++) {
        choose_channel(req, channels, i);
        if (!require_same_user(req) || !change_at_home(req, &home_erase_channel)) {
            return false;
        }
    }
    return require_same_user(req);
}

/* Requests the task that finishes the deletion after a failure. */
static bool ensure_end(struct api_request *req, void (*on_ensured)(struct api_request *req))
{
    if (req->task != NULL || req->user.created_ms == 0 ||
        !views_support(req->views, VIEW_LIFECYCLE, req->user.name, VIEW_RULES_9)) {
        return true;
    }
    if (!api_job_request(req, &job_delete_user, req->user.name, (uint64_t)req->user.created_ms,
                         FINISH_AFTER_MS)) {
        return false;
    }
    if (on_ensured != NULL) {
        on_ensured(req);
    }
    return true;
}

bool owned_erase_user_with(struct api_request *req, void (*on_ensured)(struct api_request *req))
{
    /* Nothing is erased unless all partitions can be reached. */
    start_catching_up(req);
    if (api_ask_partitions(req, &home_reach) == NULL || !erase_channels(req)) {
        return false;
    }
    for (const struct owned_kind *row = owned_by_user; row->name != NULL; row++) {
        if (row->ensures_end && !ensure_end(req, on_ensured)) {
            return false;
        }
        if (!erase_row(req, row) || !require_same_user(req)) {
            return false;
        }
    }
    /* Channels may have been created or received during the deletion. */
    return api_catch_up(req, VIEW_ACCOUNTS, NULL) && erase_channels(req);
}

bool owned_erase_user(struct api_request *req)
{
    return owned_erase_user_with(req, NULL);
}

bool owned_suspend_user(struct api_request *req)
{
    if (!catch_up(req)) {
        return false;
    }
    const json_t *channels = list_channels(req);
    for (size_t i = 0; i < json_array_size(channels); i++) {
        choose_channel(req, channels, i);
        if (!change_at_home(req, &home_suspend_channel)) {
            return false;
        }
    }
    return !req->answered && suspend_rows(req, owned_by_user);
}
