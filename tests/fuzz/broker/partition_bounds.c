/* No PartitionBounds message lowers a bound, or makes a lag negative. */
#include <assert.h>

#include "nodes/broker/broker_priv.h"
#include "proto/lag.h"

static struct replica replica;

__typeof__(broker_replica_of_group) __wrap_broker_replica_of_group;
struct replica *__wrap_broker_replica_of_group(struct broker *b, uint32_t group_id)
{
    (void)b;
    return group_id == 1024 ? &replica : NULL;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    replica.bounds = (struct partition_bounds){.start = 1, .end = 2};
    (void)bounds_take_from_shard(NULL, data, size);
    assert(replica.bounds.start >= 1 && replica.bounds.end >= 2);
    assert(lag_between(0, replica.bounds.start, replica.bounds.end) >= 0);
    return 0;
}
