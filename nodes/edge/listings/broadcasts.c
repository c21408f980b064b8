/* The page's API: the broadcasts of a channel. */
#include <inttypes.h>
#include <stdio.h>

#include "net/json/grow.h"
#include "nodes/edge/library/list.h"
#include "nodes/edge/listings/json.h"
#include "nodes/edge/listings/reader.h"
#include "nodes/runtime/conventions.h"
#include "nodes/services/video/broadcast_json.h"
#include "nodes/services/viewers/unconfirmed.h"
#include "nodes/site/audience/right.h"

#define READ_MAX 1000 /* per answer: many may have nothing to show */

struct broadcasts {
    struct views *views;
    const char *channel;
    struct list_reader reader;
    json_t *list;
    uint64_t max;
    unsigned n_read;
    int64_t before, next; /* start offsets; next 0: there are no older ones */
};

static int add_broadcast(void *data, const struct lifecycle_broadcast *b)
{
    struct broadcasts *l = data;
    bool live = b->ended_ms == 0;
    if (json_array_size(l->list) == l->max || l->n_read++ == READ_MAX) {
        l->next = l->before;
        return 1;
    }
    l->before = b->start_offset;
    if (!live && !lifecycle_is_recording(b)) {
        return 0;
    }
    if (!list_reader_sees(&l->reader, b->id)) {
        return 0;
    }
    json_t *o = broadcast_json(l->views, l->channel, b);
    return o == NULL || json_array_append_new(l->list, o) != 0 ? WEIR_ENOMEM : 0;
}

bool edge_api_page(const struct endpoint_call *call, uint64_t *max, int64_t *ret_before)
{
    const char *after = http_query(call->ex, "after");
    uint64_t before = INT64_MAX;
    if (!edge_check_query(call)) {
        return false;
    }
    if (after != NULL && !edge_number_parse(after, INT64_MAX, &before)) {
        edge_error(call->ex, 400, "after: `next` of the page before was expected\n");
        return false;
    }
    if (http_query(call->ex, "limit") != NULL) {
        *max = endpoint_limit(call, EDGE_LIST_MAX);
    }
    *ret_before = (int64_t)before;
    return true;
}

static void list_by_start(const struct endpoint_call *call)
{
    struct http_exchange *ex = call->ex;
    struct edge *e = call->role;
    const char *channel = call->name;
    struct broadcasts l = {.views = e->node->views, .channel = channel, .max = EDGE_LIST_MAX};
    bool page = http_query(ex, "limit") != NULL || http_query(ex, "after") != NULL;
    if (!edge_api_page(call, &l.max, &l.before) || !list_reader_open(call, &l.reader)) {
        return;
    }
    l.list = json_array();
    int rc = l.list == NULL ? WEIR_ENOMEM
                            : lifecycle_broadcasts_before(e->node->views, channel, l.before,
                                                          add_broadcast, &l);
    if (rc < 0) {
        json_decref(l.list);
        edge_fail(ex, rc, "broadcasts");
        return;
    }
    bool live =
        lifecycle_live(e->node->views, channel) != NULL && list_reader_sees(&l.reader, WATCH_LIVE);
    json_t *answer =
        json_pack("{s:s, s:b, s:o}", "channel", channel, "live", live, "broadcasts", l.list);
    if (page && answer != NULL) {
        char next[24];
        (void)snprintf(next, sizeof(next), "%" PRId64, l.next);
        answer = json_with_field(answer, "next", l.next > 0 ? json_string(next) : json_null());
    }
    edge_answer_json(ex, list_reader_mark(&l.reader, answer));
}

void edge_api_channels(const struct endpoint_call *call)
{
    if (library_list_is_asked(call)) {
        library_list_serve(call);
    } else {
        list_by_start(call);
    }
}

void edge_api_broadcast(const struct endpoint_call *call)
{
    const struct edge *e = call->role;
    struct views *views = e->node->views;
    struct lifecycle_broadcast b;
    int rc = recordings_are_known(e->node, call->name)
                 ? lifecycle_broadcast(views, call->name, node_id_parse(call->id), &b)
                 : WEIR_EUNAVAILABLE;
    if (rc == 0 && b.ended_ms != 0 && b.duration_us == 0) {
        rc = WEIR_ENOTFOUND; /* nothing was committed */
    }
    if (rc != 0) {
        edge_fail(call->ex, rc, "broadcast");
    } else {
        edge_answer_json(call->ex, broadcast_details_json(views, call->name, &b));
    }
}
