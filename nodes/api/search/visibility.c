#include "nodes/api/search/visibility.h"

#include <string.h>

#include "nodes/runtime/json/build.h"
#include "nodes/services/directory/directory.h"
#include "nodes/site/audience/right.h"
#include "nodes/site/audience/standing.h"
#include "nodes/site/channel_look.h"

/* A question to the homes is {CHANNEL: {BROADCAST: true}}. The answer has the same form, and only
 * what the user may see. In it, STREAM has the fields `live` and `rerun` of the channel's row. */
#define STREAM  "stream"  /* as a BROADCAST: the live audience */
#define REFUSED "refused" /* in the answer: the reaches of the videos that the user may not see */

static const char *text_of(const json_t *row, const char *field)
{
    const char *text = json_string_value(json_object_get(row, field));
    return text != NULL ? text : "";
}

const char *search_row_channel(enum search_list list, const json_t *row)
{
    return text_of(row, list == SEARCH_CHANNELS ? "name" : "channel");
}

static const char *broadcast_of(enum search_list list, const json_t *row)
{
    return list == SEARCH_CHANNELS ? STREAM : text_of(row, "broadcast");
}

/* --- At a home --- */

static json_t *stream_json(struct views *views, const char *channel)
{
    const struct lifecycle_channel *live = lifecycle_live(views, channel);
    bool is_rerun = live != NULL && lifecycle_is_rerun(&live->broadcast);
    return JSON_OBJECT(JSON_FLAG("live", live != NULL),
                       JSON_WHEN(is_rerun, JSON_FLAG("rerun", true)));
}

/* A broadcast that is gone would be judged by the live audience. */
static bool has_video(const struct api_request *req, const char *channel, uint64_t broadcast)
{
    struct recording r;
    bool exists =
        recording_open(req->views, channel, broadcast, &r) == 0 && (!r.deleted || r.n_clips > 0);
    recording_close(&r);
    return exists;
}

/* Equal lists of guests may then mean the user, or the name's earlier holder. */
static bool may_have_reused_name(const struct api_request *req)
{
    struct account_user user;
    return accounts_user(req->views, req->who.user, &user) != 0 || user.reused;
}

static json_t *judge_video(const struct api_request *req, const char *channel,
                           const char *broadcast, json_t *granted)
{
    const uint64_t id = node_id_parse(broadcast);
    uint32_t reach = 0;
    if (!has_video(req, channel, id)) {
        return granted;
    }
    if (watch_lists_broadcast(req->node, channel, id, req->who.user)) {
        granted = json_with_field(granted, broadcast, json_true());
    } else if (!may_have_reused_name(req) &&
               findable_video_reach(req->views, channel, id, &reach)) {
        granted = json_unless_failed(
            granted, json_array_append_new(json_object_get(granted, REFUSED), json_integer(reach)));
    }
    return granted;
}

static json_t *granted_json(const struct api_request *req, const char *channel, json_t *asked)
{
    json_t *granted = JSON_OBJECT(JSON_TAKE(REFUSED, json_array()));
    for (void *it = json_object_iter(asked); it != NULL; it = json_object_iter_next(asked, it)) {
        const char *broadcast = json_object_iter_key(it);
        bool is_stream = strcmp(broadcast, STREAM) == 0;
        if (is_stream && watch_lists_live(req->node, channel, req->who.user)) {
            granted = json_with_field(granted, STREAM, stream_json(req->views, channel));
        } else if (!is_stream) {
            granted = judge_video(req, channel, broadcast, granted);
        }
    }
    return granted;
}

static void answer_rights(struct api_request *req)
{
    const char *channel = NULL;
    json_t *asked = NULL;
    json_object_foreach(req->body, channel, asked)
    {
        if (name_valid(channel) && api_covers(req, channel) &&
            watch_lists_channel(req->node, channel, req->who.user)) {
            if (json_object_set_new(req->prepared, channel, granted_json(req, channel, asked)) !=
                0) {
                (void)api_check(req, WEIR_ENOMEM, "rights");
            }
        }
    }
}

const struct api_home_step home_search_rights = {.name = "search_rights", .run = answer_rights};

/* --- Asking --- */

static int add_question(json_t *questions, json_t *channels, enum search_list list,
                        const json_t *row)
{
    const char *channel = search_row_channel(list, row);
    if (json_object_get(questions, channel) == NULL &&
        (json_object_set_new(questions, channel, json_object()) != 0 ||
         api_add_name(channels, channel) != 0)) {
        return WEIR_ENOMEM;
    }
    json_t *asked = json_object_get(questions, channel);
    return json_object_set_new(asked, broadcast_of(list, row), json_true()) == 0 ? 0 : WEIR_ENOMEM;
}

bool search_ask_rights(struct api_request *req, const struct search_query *query,
                       const json_t *answer, struct search_rights *ret_rights)
{
    json_t *channels = api_own_json(req, json_array());
    int rc = 0;
    req->body = api_own_json(req, json_object());
    *ret_rights = (struct search_rights){.questions = req->body};
    for (enum search_list list = 0; list < SEARCH_LISTS; list++) {
        const json_t *rows = json_object_get(answer, search_list_names[list]);
        for (size_t i = 0; rc == 0 && i < json_array_size(rows); i++) {
            const struct search_note *note = &query->notes[list][i];
            if (note->is_protected || note->has_stream) {
                rc = add_question(req->body, channels, list, json_array_get(rows, i));
            }
        }
    }
    if (api_check(req, rc, "search") && json_array_size(channels) > 0) {
        ret_rights->answers = api_ask_homes_of(req, &home_search_rights, channels);
    }
    return !req->answered;
}

/* --- Deciding --- */

/* NULL: no home has admitted the user to the channel. */
static json_t *granted_in(const struct search_rights *rights, const char *channel)
{
    json_t *granted = NULL;
    for (size_t i = 0; granted == NULL && i < json_array_size(rights->answers); i++) {
        granted = json_object_get(json_array_get(rights->answers, i), channel);
    }
    return granted;
}

bool search_refuses_channel(const struct search_rights *rights, const char *channel)
{
    return json_object_get(rights->questions, channel) != NULL &&
           granted_in(rights, channel) == NULL;
}

void search_note_refusals(const struct search_rights *rights, const char *channel,
                          struct search_refusals *refusals)
{
    const json_t *reaches = json_object_get(granted_in(rights, channel), REFUSED);
    for (size_t i = 0; i < json_array_size(reaches); i++) {
        const json_int_t reach = json_integer_value(json_array_get(reaches, i));
        search_refusals_add(refusals, channel, (uint32_t)reach);
    }
}

/* Of a channel's two rows, the reader gets one. */
static bool admit_channel(struct api_request *req, const struct search_rights *rights,
                          const char *channel, const struct search_note *note, json_t *row)
{
    const json_t *granted = granted_in(rights, channel);
    json_t *stream = json_object_get(granted, STREAM);
    if (note->has_stream && note->is_stream != (stream != NULL)) {
        return false;
    }
    if (note->is_protected) {
        if (stream != NULL && json_object_update(row, stream) != 0) {
            (void)api_check(req, WEIR_ENOMEM, "search");
        }
        return granted != NULL;
    }
    const Weir__DirectoryEntry *live = directory_live(req->node->live_channels, channel);
    if (live != NULL && live->is_rerun && json_is_true(json_object_get(row, "live")) &&
        json_object_set_new(row, "rerun", json_true()) != 0) {
        (void)api_check(req, WEIR_ENOMEM, "search");
    }
    return watch_site_lists_channel(req->views, channel);
}

/* Only rows of clips have a maker. */
static bool has_hidden_maker(struct views *views, const char *channel, const json_t *row)
{
    const char *maker = json_string_value(json_object_get(row, "by"));
    int64_t created_ms = json_integer_value(json_object_get(row, "created_ms"));
    return maker != NULL && standing_hides_title(views, channel, maker, created_ms);
}

static bool shows_video(const struct api_request *req, const struct search_rights *rights,
                        const char *channel, const struct search_note *note, const json_t *row)
{
    const char *broadcast = text_of(row, "broadcast");
    int64_t started_ms = json_integer_value(json_object_get(row, "started_ms"));
    if (!directory_follows_videos_of(req->node->live_channels, channel) ||
        has_hidden_maker(req->views, channel, row)) {
        return false;
    }
    if (note->is_protected) {
        return json_object_get(granted_in(rights, channel), broadcast) != NULL;
    }
    return watch_site_lists_channel(req->views, channel) &&
           watch_broadcast_is_public(req->views, channel, node_id_parse(broadcast), started_ms);
}

static bool shows_row(struct api_request *req, const struct search_rights *rights,
                      enum search_list list, const struct search_note *note, json_t *row)
{
    const char *channel = search_row_channel(list, row);
    return list == SEARCH_CHANNELS ? admit_channel(req, rights, channel, note, row)
                                   : shows_video(req, rights, channel, note, row);
}

bool search_admit_public_row(struct api_request *req, enum search_list list, json_t *row)
{
    return shows_row(req, &(struct search_rights){0}, list, &(struct search_note){0}, row);
}

bool search_admit_row(struct api_request *req, const struct search_rights *rights,
                      enum search_list list, const struct search_note *note, json_t *row)
{
    if (list == SEARCH_CATEGORIES) {
        return true;
    }
    if (!shows_row(req, rights, list, note, row)) {
        return false;
    }
    const char *channel = search_row_channel(list, row);
    json_t *whole = channel_byline_add(req->views, channel, json_incref(row));
    const int rc = whole != NULL ? 0 : WEIR_ENOMEM;
    json_decref(whole);
    return api_check(req, rc, "search");
}
