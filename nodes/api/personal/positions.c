/* Where the user has stopped watching. The homes of the user's name have that. No request looks up
 * the recording, so none reveals whether it exists. */
#include "views/positions/positions.h"

#include <inttypes.h>

#include "nodes/api/homes.h"
#include "nodes/api/limits.h"
#include "nodes/runtime/json/build.h"
#include "views/stop/stop.h"

#define DURATION_MS_MAX INT32_MAX

extern const struct api_home_step home_positions, home_history;

/* --- The user's choice, at the home --- */

/* False also if the request was answered. */
static bool has_history(struct api_request *req)
{
    bool is_enabled = req->node->config->accounts_watch_history != 0;
    int rc = positions_choice(req->views, req->user.name, &is_enabled);
    return api_check(req, rc == WEIR_ENOTFOUND ? 0 : rc, "history") && is_enabled;
}

static void choice_at_home(struct api_request *req)
{
    if (!api_try_catch_up(req, VIEW_LIFECYCLE, req->user.name)) {
        return;
    }
    bool is_enabled = has_history(req);
    if (!req->answered) {
        api_prepare(req, 200, JSON_OBJECT(JSON_FLAG("enabled", is_enabled)));
    }
}

const struct api_home_step home_history = {.name = "history", .run = choice_at_home};

/* --- The list --- */

static json_t *list_json(const struct api_request *req, json_t *list, bool is_enabled)
{
    return JSON_OBJECT(JSON_SHARE("positions", list), JSON_FLAG("enabled", is_enabled),
                       JSON_INT("keep_days", req->node->config->accounts_watch_history_days));
}

static int add_position(void *list, uint64_t broadcast, const Weir__StoredPosition *p)
{
    json_t *json =
        JSON_OBJECT(JSON_TEXT("channel", p->channel),
                    JSON_TAKE("broadcast", json_sprintf("%016" PRIx64, broadcast)),
                    JSON_INT("position_ms", p->position_ms),
                    JSON_INT("duration_ms", p->duration_ms), JSON_INT("watched_ms", p->watched_ms));
    return json_array_append_new(list, json) == 0 ? 0 : WEIR_ENOMEM;
}

/* Another device may have written through another home. A stopped partition would show an old list
 * for long, also with deleted positions. */
static bool catch_up_list(struct api_request *req)
{
    if (views_stop_of_key(req->views, VIEW_LIFECYCLE, req->user.name) != NULL) {
        return api_catch_up(req, VIEW_LIFECYCLE, req->user.name);
    }
    return api_try_catch_up(req, VIEW_LIFECYCLE, req->user.name);
}

static void list_at_home(struct api_request *req)
{
    if (!catch_up_list(req)) {
        return;
    }
    json_t *list = api_own_json(req, json_array());
    bool is_enabled = has_history(req);
    if (!req->answered &&
        api_check(req, positions_of(req->views, req->user.name, add_position, list), "positions")) {
        api_prepare(req, 200, list_json(req, list, is_enabled));
    }
}

const struct api_home_step home_positions = {.name = "positions", .run = list_at_home};

static void get_positions(struct api_request *req)
{
    if (!api_find_self(req)) {
        return;
    }
    if (!views_support_all(req->views, VIEW_ACCOUNTS, POSITIONS_RULES)) {
        bool is_enabled = req->node->config->accounts_watch_history != 0;
        api_reply(req, 200, list_json(req, api_own_json(req, json_array()), is_enabled));
    } else if (!api_hand_to_home(req, &home_positions, req->user.name)) {
        list_at_home(req);
    }
}

/* --- Changes --- */

/* False: the request was answered. */
static bool may_change(struct api_request *req, uint32_t level)
{
    return api_find_self(req) && api_require_rules(req, VIEW_LIFECYCLE, req->user.name, level);
}

static bool may_change_position(struct api_request *req)
{
    return api_check(req, node_id_parse(req->id) != 0 ? 0 : WEIR_ENOTFOUND, "broadcast") &&
           may_change(req, POSITIONS_RULES);
}

static Weir__PositionSet position_of(struct api_request *req)
{
    Weir__PositionSet m = WEIR__POSITION_SET__INIT;
    m.channel = message_text(api_text(req, "channel"));
    m.broadcast_id = node_id_parse(req->id);
    m.position_ms = api_number64(req, "position_ms", 0);
    m.duration_ms = api_number64(req, "duration_ms", 0);
    if (m.position_ms > m.duration_ms) {
        m.position_ms = m.duration_ms;
    }
    return m;
}

static void reply_position(struct api_request *req, bool is_stored)
{
    api_reply(req, 200,
              JSON_OBJECT(JSON_TEXT("broadcast", req->id), JSON_FLAG("stored", is_stored)));
}

/* A refused record would stay in the log, so none is written without a history. */
static void store_position(struct api_request *req, bool is_enabled)
{
    if (!is_enabled) {
        reply_position(req, false);
        return;
    }
    const Weir__PositionSet m = position_of(req);
    if (api_submit(req, "position", VIEW_LIFECYCLE, req->user.name, &m.base, ACCEPT(PAUSED))) {
        reply_position(req, req->verdict == VERDICT_OK);
    }
}

static void put_position(struct api_request *req)
{
    if (!name_valid(position_of(req).channel)) {
        API_MALFORMED(req, "channel", "the name of a channel was expected");
    }
    if (!may_change_position(req)) {
        return;
    }
    if (!views_support(req->views, VIEW_LIFECYCLE, req->user.name, HISTORY_RULES)) {
        store_position(req, req->node->config->accounts_watch_history != 0);
        return;
    }
    const json_t *choice = api_ask_home(req, &home_history, req->user.name);
    if (choice != NULL) {
        store_position(req, json_is_true(json_object_get(choice, "enabled")));
    }
}

static void delete_position(struct api_request *req)
{
    Weir__PositionDelete m = WEIR__POSITION_DELETE__INIT;
    m.broadcast_id = node_id_parse(req->id);
    if (may_change_position(req) &&
        api_submit(req, "position", VIEW_LIFECYCLE, req->user.name, &m.base, 0)) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("broadcast", req->id)));
    }
}

static void delete_positions(struct api_request *req)
{
    const Weir__PositionsClear m = WEIR__POSITIONS_CLEAR__INIT;
    if (may_change(req, HISTORY_RULES) &&
        api_submit(req, "history", VIEW_LIFECYCLE, req->user.name, &m.base, 0)) {
        api_reply(req, 200, JSON_OBJECT(JSON_FLAG("cleared", true)));
    }
}

static void put_history(struct api_request *req)
{
    Weir__HistoryChoice m = WEIR__HISTORY_CHOICE__INIT;
    m.enabled = api_flag(req, "enabled", false);
    if (!req->answered && may_change(req, HISTORY_RULES) &&
        api_submit(req, "history", VIEW_LIFECYCLE, req->user.name, &m.base, 0)) {
        api_reply(req, 200, JSON_OBJECT(JSON_FLAG("enabled", m.enabled)));
    }
}

const struct endpoint api_positions[] = {
    API_ROW("GET", "/api/me/positions", API_USER, AT_CHOSEN, UNCACHED, get_positions, NULL,
            "Positions", "where the user has stopped in the last 300 recordings",
            .ignores_private = true),
    API_ROW("PUT", "/api/me/positions/ID", API_USER, AT_ANY, NO_PURGE, put_position,
            TAKES(REQUIRED("channel", STRING),
                  REQUIRED("position_ms", INTEGER, .max = DURATION_MS_MAX),
                  REQUIRED("duration_ms", INTEGER, .min = 1, .max = DURATION_MS_MAX)),
            "{broadcast, stored: bool}",
            "stores the user's position in a recording, unless the watch history is off",
            .pass = true, .limit = LIMIT_POSITIONS, .ignores_private = true),
    API_ROW("DELETE", "/api/me/positions/ID", API_USER, AT_ANY, NO_PURGE, delete_position, NULL,
            "{broadcast}", "removes the user's position in a recording", .pass = true,
            .limit = LIMIT_POSITIONS, .ignores_private = true),
    API_ROW("DELETE", "/api/me/positions", API_USER, AT_ANY, NO_PURGE, delete_positions, NULL,
            "{cleared: bool}", "clears the user's watch history", .limit = LIMIT_POSITIONS,
            .ignores_private = true),
    API_ROW("PUT", "/api/me/history", API_USER, AT_ANY, NO_PURGE, put_history,
            TAKES(REQUIRED("enabled", FLAG)), "{enabled: bool}",
            "turns the user's watch history on, or clears it and turns it off",
            .limit = LIMIT_POSITIONS, .ignores_private = true),
    {0},
};
