#include "nodes/services/forwarding/stopped.h"

#include <stdio.h>
#include <string.h>

#include "media/package/path.h"
#include "net/http/relayed.h"
#include "net/http/streamed.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/site/audience/right.h"
#include "nodes/upstream/control/scope.h"
#include "nodes/upstream/forward/outbound.h"

#define HEADERS "Cache-Control: no-store\r\n" HTTP_OPEN

void stopped_refuse(const struct node *node, struct http_exchange *ex, const struct view_stop *stop)
{
    char json[VIEW_STOP_TEXT_SIZE + 64];
    if (stop->is_local && home_is_forwarded(node, ex)) {
        home_refuse_misdirected(ex);
        return;
    }
    /* A relay must not take this node for failed, because other channels would move too. For a link
     * of instant mode, only 403 says so. */
    bool is_final = !stop->is_local && http_is_relayed(ex);
    int status = is_final && http_request_head(ex)->upgrade ? 403 : 503;
    (void)snprintf(json, sizeof(json), "{\"error\":\"unavailable\",\"message\":\"%s\"}",
                   stop->text);
    http_respond(ex, status, "application/json",
                 is_final ? HEADERS OUTBOUND_PASSED_ON_HEADER ": 1\r\n" : HEADERS,
                 http_body_copy(json, strlen(json)));
}

static const struct view_stop *stop_of_scope(const struct node *node, unsigned scope)
{
    if (scope == SCOPE_PRIVATE) {
        return views_stop_of(node->views, VIEW_PRIVATE, 0);
    }
    if (scope >= SCOPE_LIFECYCLE && node_serves(node, VIEW_LIFECYCLE, scope - SCOPE_LIFECYCLE)) {
        return views_stop_of(node->views, VIEW_LIFECYCLE, scope - SCOPE_LIFECYCLE);
    }
    return NULL;
}

bool stopped_admit(const struct node *node, struct http_exchange *ex)
{
    struct edge_path video;
    if (views_next_stop(node->views, NULL) == NULL) {
        return true;
    }
    const struct view_stop *stop =
        stop_of_scope(node, scope_of_request(ex, views_partitions(node->views, VIEW_LIFECYCLE)));
    if (stop == NULL && edge_path_parse(http_path(ex), &video)) {
        stop =
            watch_stopped_fold(node->views, video.channel,
                               node_serves_channel(node, video.channel) ? &video.broadcast : NULL);
    }
    if (stop != NULL) {
        stopped_refuse(node, ex, stop);
    }
    return stop == NULL;
}

bool stopped_chat_runs_elsewhere(const struct views *views)
{
    for (const struct view_stop *stop = NULL; (stop = views_next_stop(views, stop)) != NULL;) {
        if (stop->is_local && (stop->topic == VIEW_CHAT || stop->topic == VIEW_ACCOUNTS)) {
            return true;
        }
    }
    return false;
}
