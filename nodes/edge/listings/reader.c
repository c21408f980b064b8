#include "nodes/edge/listings/reader.h"

#include "net/json/grow.h"
#include "nodes/services/admission/guard.h"
#include "nodes/services/relays/relays.h"
#include "nodes/site/audience/paywall.h"

bool list_reader_open(const struct endpoint_call *call, struct list_reader *ret_reader)
{
    const struct edge *e = call->role;
    *ret_reader = (struct list_reader){.node = e->node,
                                       .channel = call->name,
                                       .is_closed = watch_is_closed(e->node->views, call->name)};
    ret_reader->is_confined =
        watch_is_confined(e->node, call->ex, call->name, &ret_reader->sole_broadcast);
    if (http_query(call->ex, "personal") == NULL) {
        return true;
    }
    http_keep_private(call->ex);
    watch_user_of(e->node, call->ex, ret_reader->user);
    ret_reader->sees_all = http_header(call->ex, "x-weir-secret") != NULL;
    if (ret_reader->sees_all) {
        return node_authorised(e->node, call->ex);
    }
    return ret_reader->user[0] == '\0' || e->node->relays == NULL ||
           relays_node_knows_rights(e->node->relays, call->ex, call->name);
}

bool list_reader_sees(struct list_reader *reader, uint64_t broadcast)
{
    if (reader->is_closed) {
        return false;
    }
    if (reader->is_confined && (broadcast == WATCH_LIVE || broadcast != reader->sole_broadcast)) {
        return false;
    }
    bool sees = reader->sees_all ||
                watch_lists_broadcast(reader->node, reader->channel, broadcast, reader->user);
    reader->has_left_out |= !sees;
    return sees;
}

bool list_reader_has_paywall(const struct list_reader *reader)
{
    return !reader->is_closed && !reader->is_confined &&
           paywall_is_shown(reader->node, reader->channel);
}

json_t *list_reader_mark(const struct list_reader *reader, json_t *answer)
{
    if (reader->has_left_out) {
        answer = json_with_field(answer, "is_partial", json_true());
    }
    return answer;
}
