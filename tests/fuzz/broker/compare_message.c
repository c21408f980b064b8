/* Any bytes as a Compare message, whose type is the first byte. A node that lacks the replica
 * answers only questions, and casts no vote. */
#include <assert.h>

#include "nodes/broker/broker_priv.h"
#include "nodes/broker/compare/compare.h"

#define PEER_ID 2

static struct broker broker;
static unsigned n_answers;

__typeof__(broker_replica_of_group) __wrap_broker_replica_of_group;
struct replica *__wrap_broker_replica_of_group(struct broker *b, uint32_t group_id)
{
    (void)b;
    (void)group_id;
    return NULL;
}

__typeof__(report_send) __wrap_report_send;
void __wrap_report_send(struct broker *b, uint32_t to, enum report_message type,
                        const ProtobufCMessage *message)
{
    const Weir__CompareAnswer *answer = (const Weir__CompareAnswer *)message;
    (void)b;
    assert(to == PEER_ID && type == REPORT_COMPARE_ANSWER);
    assert(answer->term == 0 && answer->hash.len == 0);
    n_answers++;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    bool is_question = false;
    if (size == 0) {
        return 0;
    }
    n_answers = 0;
    if (data[0] == REPORT_COMPARE_ANSWER) {
        (void)compare_take_answer(&broker, PEER_ID, data + 1, size - 1);
    } else if (data[0] == REPORT_COMPARE_VERDICT) {
        (void)compare_take_verdict(&broker, PEER_ID, data + 1, size - 1);
    } else {
        is_question = compare_take_question(&broker, PEER_ID, data + 1, size - 1);
    }
    assert(n_answers == (is_question ? 1 : 0));
    return 0;
}
