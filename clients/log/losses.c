#include "clients/log/losses.h"

#include "clients/log/client_priv.h"
#include "clients/log/losses_priv.h"

void consumer_fail_at_losses(struct weir_consumer *c)
{
    consumer_loss_of(c)->policy = AT_LOSS_FAIL;
}

void consumer_skip_losses(struct weir_consumer *c)
{
    consumer_loss_of(c)->policy = AT_LOSS_SKIP;
}

bool consumer_has_met_loss(struct weir_consumer *c, int64_t *ret_end)
{
    const struct consumer_loss *loss = consumer_loss_of(c);
    *ret_end = loss->end;
    return loss->policy == AT_LOSS_FAIL && loss->is_certain;
}

bool client_has_one_replica(struct weir_client *client, const char *topic, uint32_t partition)
{
    const struct client_topic *t = client_topic_get(client, topic);
    return t != NULL && partition < t->n_partitions && t->partitions[partition]->n_replicas == 1;
}
