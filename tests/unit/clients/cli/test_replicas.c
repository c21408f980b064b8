/* Two nodes report one partition, which moves to the second one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "clients/cli/replicas.h"

#define NODES     2
#define COMMITTED 700

static Weir__BrokerReplicaStatus at_node[NODES];

__typeof__(ask_all) __wrap_ask_all;
void __wrap_ask_all(struct ask *a, enum message_type type, const ProtobufCMessage *question,
                    enum message_type expected)
{
    (void)type;
    (void)question;
    (void)expected;
    for (unsigned k = 0; k < NODES; k++) {
        Weir__BrokerStatus status = WEIR__BROKER_STATUS__INIT;
        Weir__BrokerReplicaStatus *replica = &at_node[k];
        uint8_t packed[256];
        status.replicas = &replica;
        status.n_replicas = 1;
        size_t n = protobuf_c_message_pack(&status.base, packed);
        a->nodes[k].answer = protobuf_c_message_unpack(status.base.descriptor, NULL, n, packed);
    }
}

__typeof__(blocking_sleep) __wrap_blocking_sleep;
void __wrap_blocking_sleep(uint64_t ms)
{
    (void)ms;
    at_node[1].commit_index += COMMITTED / 2;
}

static void replica_that_appears_later__is_waited_for(void **state)
{
    static struct ask ask = {.n_nodes = NODES};
    static struct replicas all;
    (void)state;
    for (unsigned k = 0; k < NODES; k++) {
        weir__broker_replica_status__init(&at_node[k]);
    }
    at_node[0].commit_index = COMMITTED;
    at_node[1].absent = true;
    assert_int_equal(replicas_check(&all, &ask), 0);

    at_node[1].absent = false;
    assert_int_equal(replicas_refresh(&all, NULL), 0);
    assert_int_equal(replicas_status(&all, 1, 0)->commit_index, COMMITTED);
    replicas_close(&all);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(replica_that_appears_later__is_waited_for),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
