/* Members whose offsets are committed by transactions.
 *
 * After a failed commit, a member may not know where the group stands. So it releases those
 * partitions. The coordinator assigns them again when their offsets are no longer pending. */
#include "clients/log/group_priv.h"

static bool has_offsets(const struct weir_group *g)
{
    LIST_FOREACH(it, &g->held)
    {
        if (list_entry(it, struct held, link)->in_transaction) {
            return true;
        }
    }
    return false;
}

void groups_follow_transaction(struct weir_client *c)
{
    LIST_FOREACH(it, &c->groups)
    {
        struct weir_group *g = list_entry(it, struct weir_group, link);
        if (g->is_transactional) {
            group_set_paused(g);
        }
    }
}

static void on_stored(struct broker_request *req, int status, const struct frame *reply,
                      const ProtobufCMessage *head)
{
    struct weir_group *g = req->data;
    (void)reply;
    if (status == 0) {
        g->has_pending = true;
    } else if (status == WEIR_EFENCED || status == WEIR_ETIMEOUT || status == WEIR_EAUTH ||
               status == WEIR_EINVAL || status == WEIR_ETOOBIG || status == WEIR_ERANGE ||
               status == WEIR_ENOSPC) {
        transaction_fail(g->client, status, ((const Weir__BrokerError *)head)->text);
    } else {
        g->commit_retry_ns = env_now_ns(g->client->env) + GROUP_BACKOFF_MIN_NS;
    }
    transaction_kick(g->client);
}

bool groups_flush_offsets(struct weir_client *c)
{
    bool has_all = true;
    LIST_FOREACH(it, &c->groups)
    {
        struct weir_group *g = list_entry(it, struct weir_group, link);
        if (g->has_pending || !has_offsets(g)) {
            continue;
        }
        has_all = false;
        struct client_broker *broker = group_coordinator(g);
        if (broker != NULL && group_known(g) && !g->commit.active &&
            env_now_ns(c->env) >= g->commit_retry_ns) {
            Weir__BrokerTransactionId id = transaction_id(c);
            c->transaction.has_writes = true;
            (void)group_send_offsets(g, broker, &id, on_stored); /* or at the next tick */
        }
    }
    return has_all;
}

static void end_transaction(struct weir_group *g, bool is_committed)
{
    bool rewinds = !is_committed && has_offsets(g);
    if (g->commit.cb == on_stored) {
        broker_request_cancel(&g->commit);
    }
    g->has_pending = false;
    LIST_FOREACH(it, &g->held)
    {
        struct held *h = list_entry(it, struct held, link);
        if (h->in_transaction && is_committed) {
            h->committed = h->delivered;
        } else if (h->in_transaction) {
            h->unwanted = true;
        }
        h->in_transaction = false;
    }
    if (rewinds) {
        group_revoke_unwanted(g);
        group_drop_revoked(g);
        group_report_again(g);
    }
    group_step_soon(g);
}

void groups_end_transaction(struct weir_client *c, bool is_committed)
{
    LIST_FOREACH(it, &c->groups)
    {
        struct weir_group *g = list_entry(it, struct weir_group, link);
        if (g->is_transactional) {
            end_transaction(g, is_committed);
        }
    }
}

int weir_group_join_transactional(struct weir_client *client,
                                  const struct weir_group_options *options,
                                  const struct weir_group_events *events,
                                  struct weir_group **ret_group, struct error *err)
{
    if (client->named.name == NULL) {
        return error_set(err, WEIR_EINVAL, "transactions need a client with a producer_name");
    }
    if (options->manual) {
        return error_set(err, WEIR_EINVAL, "a transactional member can't be manual");
    }
    int rv = weir_group_join(client, options, events, ret_group, err);
    if (rv == 0) {
        (*ret_group)->is_transactional = true;
    }
    return rv;
}
