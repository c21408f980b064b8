/* Any stored generation of Kafka's members loads or is refused. A loaded one is written and read
 * again, and ends when its sessions do. The input is also read as a consumer's assignment. */
#include <assert.h>
#include <stddef.h>
#include <stdint.h>

#include "nodes/broker/groups/classic/classic.h"
#include "nodes/broker/groups/classic/consumer.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_assignment(const uint8_t *data, size_t size)
{
    struct consumer_reader r;
    struct consumer_topic t;
    consumer_read_assignment(&r, (struct classic_data){data, size});
    while (consumer_next_topic(&r, &t)) {
        assert(t.partitions + (size_t)t.n_partitions * sizeof(uint32_t) <= data + size);
    }
}

static void check_topic(void *data, const char *topic, size_t len)
{
    (void)data;
    assert(topic != NULL && len <= UINT16_MAX);
}

static void check_loaded(struct classic_group *g)
{
    struct bytes record;
    struct classic_group *copy = classic_new(g->host, g->name);
    bytes_init(&record, 64U << 20);
    classic_encode(g, &record);
    int rv = classic_decode(copy, record.data, record.len, 0);
    assert(rv == 0 && copy->n_members == g->n_members && copy->bytes == g->bytes);
    classic_free(copy);
    bytes_close(&record);
    (void)classic_each_topic(g, check_topic, NULL);
    classic_tick(g, UINT64_MAX / 2);
    assert(g->state == CLASSIC_EMPTY);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct classic_host host = {0};
    struct classic_group *g = classic_new(&host, "g");
    if (classic_decode(g, data, size, 0) == 0) {
        check_loaded(g);
    }
    classic_free(g);
    assert(host.bytes == 0);
    read_assignment(data, size);
    return 0;
}
