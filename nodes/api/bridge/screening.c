#include "nodes/api/bridge/screening.h"

#include <string.h>

#include "base/fiber/fiber.h"
#include "nodes/api/shared_bans.h"
#include "nodes/runtime/json/build.h"

struct screening {
    const struct bridge_event *event;
    bool is_banned;
};

bool screening_is_needed(const struct node *node, const struct bridge_event *event)
{
    return event->actors[0][0] != '\0' && shared_bans_are_away(node, event->room);
}

static void judge(struct api_request *req, void *screening)
{
    struct screening *s = screening;
    const struct bridge_event *event = s->event;
    if (!shared_bans_ask_about(
            req, req->name,
            JSON_LIST(JSON_TEXT(NULL, event->actors[0]), JSON_TEXT(NULL, event->actors[1])))) {
        return;
    }
    for (unsigned i = 0; i < BRIDGE_ACTORS; i++) {
        s->is_banned = s->is_banned || shared_bans_refuse(req, req->name, event->actors[i]);
    }
}

int screening_hide_if_banned(struct api *api, struct bridge_event *event)
{
    struct screening screening = {.event = event};
    struct api_request *req = api_request_new(api, &api_no_route);
    if (req == NULL) {
        return WEIR_ENOMEM;
    }
    memcpy(req->name, event->room, sizeof(req->name));
    (void)api_request_run_here(req, judge, &screening);
    if (fiber_is_cancelled() || api->stopping) { /* the lists may not have been asked */
        return WEIR_ECLOSED;
    }
    return screening.is_banned ? bridge_source_hide(event) : 0;
}
