#include "nodes/api/bridge/screening.h"

#include <stdlib.h>
#include <string.h>

#include "nodes/api/moderation/shared_bans.h"
#include "nodes/runtime/json/build.h"

struct screening {
    struct env *env;
    struct env_defer end;
    char actors[BRIDGE_ACTORS][NAME_LEN_MAX + 1];
    bool is_asking, is_banned;
    void (*cb)(void *data, bool is_banned); /* NULL: cancelled */
    void *data;
};

bool screening_is_needed(const struct node *node, const struct bridge_event *event)
{
    return event->actors[0][0] != '\0' && shared_bans_are_away(node, event->room);
}

static void on_end(struct env_defer *defer)
{
    const struct screening s = *(struct screening *)defer->data;
    free(defer->data);
    s.cb(s.data, s.is_banned);
}

static void on_request_freed(void *screening)
{
    struct screening *s = screening;
    s->is_asking = false;
    if (s->cb == NULL) {
        free(s);
    } else {
        env_defer(s->env, &s->end, on_end);
    }
}

static void judge(struct api_request *req, void *screening)
{
    struct screening *s = screening;
    if (!shared_bans_ask_about(
            req, req->name,
            JSON_LIST(JSON_TEXT(NULL, s->actors[0]), JSON_TEXT(NULL, s->actors[1])))) {
        return;
    }
    for (unsigned i = 0; i < BRIDGE_ACTORS; i++) {
        s->is_banned = s->is_banned || shared_bans_refuse(req, req->name, s->actors[i]);
    }
}

int screening_start(struct api *api, const struct bridge_event *event,
                    void (*cb)(void *data, bool is_banned), void *data,
                    struct screening **ret_screening)
{
    struct screening *s = malloc(sizeof(*s));
    struct api_request *req = s != NULL ? api_request_new(api, &api_no_route) : NULL;
    if (req == NULL) {
        free(s);
        return WEIR_ENOMEM;
    }
    *s = (struct screening){
        .env = api->node->env, .end.data = s, .is_asking = true, .cb = cb, .data = data};
    memcpy(s->actors, event->actors, sizeof(s->actors));
    memcpy(req->name, event->room, sizeof(req->name));
    *ret_screening = s;
    (void)api_own(req, s, on_request_freed);
    api_request_start_with(req, judge, s);
    return 0;
}

void screening_cancel(struct screening *s)
{
    if (s == NULL) {
        return;
    }
    s->cb = NULL;
    if (!s->is_asking) {
        env_defer_cancel(&s->end);
        free(s);
    }
}
