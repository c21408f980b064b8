#include "clients/log/binding.h"

#include <inttypes.h>

static void note_leaders(struct broker_identity *broker, Weir__BrokerLeader **leaders, size_t n)
{
    for (size_t i = 0; i < n && !broker->knows_leader; i++) {
        broker->knows_leader = leaders[i]->leader_id != 0;
    }
}

static void note_frame(struct broker_identity *broker, const ProtobufCMessage *head)
{
    if (head->descriptor == &weir__broker_welcome__descriptor) {
        broker->cluster_id = ((const Weir__BrokerWelcome *)head)->cluster_id;
    } else if (head->descriptor == &weir__broker_metadata__descriptor) {
        const Weir__BrokerMetadata *m = (const Weir__BrokerMetadata *)head;
        if (m->cluster_id != 0) {
            broker->cluster_id = m->cluster_id;
        }
        note_leaders(broker, m->leaders, m->n_leaders);
    } else if (head->descriptor == &weir__broker_leaders__descriptor) {
        const Weir__BrokerLeaders *m = (const Weir__BrokerLeaders *)head;
        note_leaders(broker, m->leaders, m->n_leaders);
    }
}

int cluster_binding_check(struct cluster_binding *binding, struct broker_identity *broker,
                          const ProtobufCMessage *head, struct error *err)
{
    if (head != NULL) {
        note_frame(broker, head);
    }
    if (broker->cluster_id == 0 || broker->cluster_id == binding->id) {
        return 0;
    }
    if (binding->id != 0) {
        binding->n_refusals++;
        return error_set(err, WEIR_ECONFIG,
                         "it belongs to cluster %016" PRIx64 ", and this client to %016" PRIx64,
                         broker->cluster_id, binding->id);
    }
    if (broker->knows_leader) { /* a forgotten node of a former cluster knows none */
        binding->id = broker->cluster_id;
        if (binding->bound != NULL) {
            binding->bound(binding->data);
        }
    }
    return 0;
}
