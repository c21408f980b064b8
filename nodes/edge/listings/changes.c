#include "nodes/edge/listings/changes.h"

#include <inttypes.h>
#include <stdio.h>

#include "nodes/edge/edge.h"
#include "nodes/edge/listings/kept.h"
#include "nodes/services/directory/directory.h"
#include "nodes/services/directory/live_set.h"

#define NAME    "stream changes"
#define HEADERS "Cache-Control: public, max-age=5, " EDGE_FRESH "\r\n" EDGE_CORS
/* The newest ones. Pages learn of others at their next refresh, and do not all ask at once. */
#define CHANGES_MAX 10000
#define TEXT_MAX    (CHANGES_MAX * (NAME_LEN_MAX + 3) + 128)

/* Names need no escapes. */
static void put_names(const struct live_set *set, bool has_ended, struct bytes *out)
{
    const char *separator = "";
    const struct live_channel *ch = live_set_recent(set, NULL);
    for (unsigned i = 0; ch != NULL && i < CHANGES_MAX; i++, ch = live_set_recent(set, ch)) {
        if (ch->has_ended == has_ended) {
            bytes_printf(out, "%s\"%s\"", separator, ch->name);
            separator = ",";
        }
    }
}

/* Without the set, the window is empty. After a 503, a relay would avoid this node. */
static void render(const struct live_set *set, bool is_incomplete, struct bytes *out)
{
    if (set == NULL) {
        bytes_printf(out, "{\"window_ms\":0,\"began\":[],\"ended\":[]}");
        return;
    }
    bytes_printf(out, "{\"window_ms\":%d,\"began\":[", LIVE_SET_RECENT_MS);
    put_names(set, false, out);
    bytes_printf(out, "],\"ended\":[");
    put_names(set, true, out);
    bytes_printf(out, "]%s}", is_incomplete ? ",\"incomplete\":true" : "");
}

void edge_api_stream_changes(const struct endpoint_call *call)
{
    struct edge *e = call->role;
    const struct node_directory *d = e->node->live_channels;
    const struct live_set *set = NULL;
    const bool is_incomplete = directory_lacks_channels(d);
    char state[EDGE_STATE_MAX] = "unknown";
    if (directory_is_filled(d) || directory_has_live_copy(d)) {
        set = directory_live_set(d);
        (void)snprintf(state, sizeof(state), "%" PRIu64 " %d", set->version, is_incomplete);
    }
    struct http_body *body = edge_kept_find(&e->kept, NAME, state);
    if (body == NULL) {
        struct bytes out;
        bytes_init(&out, TEXT_MAX);
        render(set, is_incomplete, &out);
        body = edge_rendered(call->ex, 0, NAME, &out);
        if (body == NULL) {
            return;
        }
        edge_kept_add(&e->kept, NAME, state, body);
    }
    const struct http_entity entity = {
        .body = body, .content_type = "application/json", .headers = HEADERS, .compress = true};
    http_respond_entity(call->ex, &entity);
}
