/* Where the user has stopped watching. The homes of the user's name have that. No request looks up
 * the recording, so none reveals whether it exists. */
#include "views/positions/positions.h"

#include <inttypes.h>

#include "nodes/api/homes.h"
#include "nodes/api/limits.h"

#define DURATION_MS_MAX INT32_MAX

extern const struct api_home_step home_positions;

static int add_position(void *list, uint64_t broadcast, const Weir__StoredPosition *p)
{
    json_t *json = json_pack("{s:s, s:o, s:I, s:I, s:I}", "channel", p->channel, "broadcast",
                             json_sprintf("%016" PRIx64, broadcast), "position_ms",
                             (json_int_t)p->position_ms, "duration_ms", (json_int_t)p->duration_ms,
                             "watched_ms", (json_int_t)p->watched_ms);
    return json_array_append_new(list, json) == 0 ? 0 : WEIR_ENOMEM;
}

static void prepare_list(struct api_request *req)
{
    json_t *list = api_own_json(req, json_array());
    if (api_check(req, positions_of(req->views, req->user.name, add_position, list), "positions")) {
        api_prepare(req, 200, json_pack("{s:O}", "positions", list));
    }
}

/* Another device may have written through another home. */
static void list_at_home(struct api_request *req)
{
    API_STEPS(req, prepare_list);
    api_try_catch_up(req, VIEW_LIFECYCLE, req->user.name);
}

const struct api_home_step home_positions = {.name = "positions", .run = list_at_home};

static void get_positions(struct api_request *req)
{
    if (!api_find_self(req)) {
        return;
    }
    if (!views_support_all(req->views, VIEW_ACCOUNTS, POSITIONS_RULES)) {
        api_reply(req, 200, json_pack("{s:[]}", "positions"));
    } else if (!api_hand_to_home(req, &home_positions, req->user.name)) {
        list_at_home(req);
    }
}

static void submit_change(struct api_request *req, const ProtobufCMessage *change)
{
    if (api_check(req, node_id_parse(req->id) != 0 ? 0 : WEIR_ENOTFOUND, "broadcast") &&
        api_find_self(req) &&
        api_require_rules(req, VIEW_LIFECYCLE, req->user.name, POSITIONS_RULES)) {
        api_prepare(req, 200, json_pack("{s:s}", "broadcast", req->id));
        api_submit(req, "position", VIEW_LIFECYCLE, req->user.name, change, 0);
    }
}

static void put_position(struct api_request *req)
{
    Weir__PositionSet m = WEIR__POSITION_SET__INIT;
    m.channel = message_text(api_text(req, "channel"));
    m.broadcast_id = node_id_parse(req->id);
    m.position_ms = api_number64(req, "position_ms", 0);
    m.duration_ms = api_number64(req, "duration_ms", 0);
    if (m.position_ms > m.duration_ms) {
        m.position_ms = m.duration_ms;
    }
    if (!name_valid(m.channel)) {
        API_MALFORMED(req, "channel", "the name of a channel was expected");
    }
    submit_change(req, &m.base);
}

static void delete_position(struct api_request *req)
{
    Weir__PositionDelete m = WEIR__POSITION_DELETE__INIT;
    m.broadcast_id = node_id_parse(req->id);
    submit_change(req, &m.base);
}

const struct endpoint api_positions[] = {
    API_ROW("GET", "/api/me/positions", API_USER, AT_CHOSEN, UNCACHED, get_positions, NULL,
            "Positions", "where the user has stopped in the last 300 recordings",
            .ignores_private = true),
    API_ROW("PUT", "/api/me/positions/ID", API_USER, AT_ANY, NO_PURGE, put_position,
            TAKES(REQUIRED("channel", STRING),
                  REQUIRED("position_ms", INTEGER, .max = DURATION_MS_MAX),
                  REQUIRED("duration_ms", INTEGER, .min = 1, .max = DURATION_MS_MAX)),
            "{broadcast}", "stores the user's position in a recording", .pass = true,
            .limit = LIMIT_POSITIONS, .ignores_private = true),
    API_ROW("DELETE", "/api/me/positions/ID", API_USER, AT_ANY, NO_PURGE, delete_position, NULL,
            "{broadcast}", "removes the user's position in a recording", .pass = true,
            .limit = LIMIT_POSITIONS, .ignores_private = true),
    {0},
};
