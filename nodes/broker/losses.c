#include "nodes/broker/losses.h"

#include <inttypes.h>
#include <string.h>

#include "base/system/lost_records.h"
#include "base/text/strbuf.h"
#include "consensus/outage.h"
#include "log/damage.h"
#include "nodes/broker/groups/coordinator_priv.h"
#include "nodes/broker/view_ends.h"

static bool may_be_behind_view(const struct replica *r)
{
    return r->topic->own && group_is_alone(r->group);
}

int64_t losses_end_of_view(const struct replica *r)
{
    if (!may_be_behind_view(r)) {
        return 0;
    }
    const uint64_t cluster_id = r->broker->cluster_view.cluster.id;
    const int64_t end = view_ends_get(cluster_id, r->topic->name, r->partition);
    return end > partition_end_offset(group_partition(r->group)).v ? end : 0;
}

bool losses_partition_waits(const struct replica *r)
{
    return group_outage(r->group) != OUTAGE_NONE || losses_end_of_view(r) != 0;
}

/* The gap may hold any group's newest offsets, or the fence of a producer. So none can continue. */
static bool stops_groups(const struct replica *r)
{
    const struct coordinator *co = r->broker->coordinator;
    return strcmp(r->topic->name, CONFIG_TOPIC_GROUPS) == 0 && co != NULL &&
           r->partition < co->n_parts && co->parts[r->partition].fold_failed;
}

/* Relative to the data folder, because clients and /readyz get it too. */
static void put_folder(struct strbuf *b, const struct replica *r)
{
    char dir[BROKER_DIR_MAX];
    replica_dir(r, dir, sizeof(dir));
    strbuf_put(b, dir + strlen(r->broker->config->data_dir) + 1);
}

static void put_gap(struct strbuf *b, const struct replica *r, const struct partition_loss *loss)
{
    put_folder(b, r);
    strbuf_printf(b, "/%s has lost the ", loss->file);
    if (loss->end.v - loss->first.v == 1) {
        strbuf_printf(b, "record at offset %" PRId64, loss->first.v);
    } else {
        strbuf_printf(b, "records at offsets %" PRId64 " to %" PRId64, loss->first.v,
                      loss->end.v - 1);
    }
}

/* Returns the offset behind the last lost record; 0: the gaps have none. */
static int64_t put_gaps(struct strbuf *b, const struct replica *r)
{
    const struct partition *p = group_partition(r->group);
    struct partition_loss loss;
    if (!partition_next_loss(p, partition_start_offset(p), &loss)) {
        put_folder(b, r);
        strbuf_put(b, " has damaged entries without readable records");
        return 0;
    }
    put_gap(b, r, &loss);
    unsigned n_more = 0;
    while (partition_next_loss(p, loss.end, &loss)) {
        n_more++;
    }
    if (n_more > 0) {
        strbuf_printf(b, ", and its log has more gaps (%u)", n_more);
    }
    return loss.end.v;
}

/* Returns the same as put_gaps. */
static int64_t put_loss(struct strbuf *b, const struct replica *r)
{
    const enum group_outage outage = group_outage(r->group);
    int64_t end = 0;
    if (outage == OUTAGE_NO_LOG) {
        put_folder(b, r);
        strbuf_put(b, " has lost all its records");
    } else if (outage == OUTAGE_END_LOST) {
        put_folder(b, r);
        strbuf_printf(
            b, " is cut short or an old copy, and has lost any records from offset %" PRId64 " on",
            partition_end_offset(group_partition(r->group)).v);
    } else if (losses_end_of_view(r) != 0) {
        put_folder(b, r);
        strbuf_printf(
            b, " is an old copy, and has lost the records at offsets %" PRId64 " to %" PRId64,
            partition_end_offset(group_partition(r->group)).v, losses_end_of_view(r) - 1);
    } else {
        end = put_gaps(b, r);
    }
    if (losses_partition_waits(r)) {
        strbuf_put(b, ", so the partition waits");
    } else if (stops_groups(r)) {
        strbuf_put(b, ", so its consumer groups and transactions wait");
    }
    return end;
}

static void put_remedy(struct strbuf *b, const struct replica *r)
{
    const struct cluster_view *view = &r->broker->cluster_view;
    uint32_t ids[CLUSTER_NODES_MAX];
    if (cluster_log_nodes(&view->cluster, ids) > 1) {
        strbuf_put(b, "start the nodes that are down, restore a backup, or accept the loss with "
                      "`weir cluster recover`");
    } else if (r == view->meta) {
        strbuf_put(b, "stop the node and run `weir cluster recover`");
    } else {
        lost_records_put_remedy(b, r->topic->name, r->partition);
    }
}

void losses_update(const struct replica *r)
{
    if (!group_is_beyond_repair(r->group) && losses_end_of_view(r) == 0) {
        lost_records_drop(r);
        return;
    }
    struct lost_records lost = {.partition = r->partition};
    struct strbuf b = strbuf_over(lost.text, sizeof(lost.text));
    (void)str_shorten(lost.topic, sizeof(lost.topic), "%s", r->topic->name);
    lost.end = put_loss(&b, r);
    strbuf_put(&b, "; ");
    put_remedy(&b, r);
    lost_records_put(r, &lost);
}

int losses_check_known(const struct replica *r, struct error *err)
{
    if (view_ends_are_expected() && may_be_behind_view(r)) {
        return error_set(err, WEIR_EUNAVAILABLE, "this node is still starting");
    }
    return 0;
}

int losses_check_append(const struct replica *r, struct error *err)
{
    const int rv = losses_check_known(r, err);
    if (rv != 0 || losses_end_of_view(r) == 0) {
        return rv;
    }
    char text[ERROR_TEXT_MAX];
    struct strbuf b = strbuf_over(text, sizeof(text));
    (void)put_loss(&b, r);
    return error_set(err, WEIR_EUNAVAILABLE, "%s", text);
}

bool losses_refuse_fetch(struct conn *c, uint64_t correlation, const struct replica *r,
                         struct log_offset offset)
{
    Weir__BrokerError m = WEIR__BROKER_ERROR__INIT;
    struct partition_loss loss;
    char text[ERROR_TEXT_MAX];
    struct strbuf b = strbuf_over(text, sizeof(text));
    if (losses_partition_waits(r)) {
        (void)put_loss(&b, r);
    } else if (partition_next_loss(group_partition(r->group), offset, &loss) &&
               loss.first.v == offset.v) {
        put_gap(&b, r, &loss);
        m.lost_to = loss.end.v;
    } else {
        return false;
    }
    m.code = WEIR_EUNAVAILABLE; /* another replica may have the records */
    m.text = text;
    m.leader_id = replica_leader(r);
    m.term = replica_term(r);
    m.is_only_replica = group_is_alone(r->group);
    broker_conn_reply(c, BROKER_ERROR, correlation, &m.base);
    return true;
}
