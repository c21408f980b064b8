#include "nodes/broker/groups/share.h"

#include <assert.h>

#include "nodes/broker/groups/classic/consumer.h"
#include "nodes/broker/topics/names.h"

static_assert(CONFIG_PARTITIONS_MAX <= TOPIC_PARTITIONS_MAX, "a share has room for any topic");

static bool includes(const struct group_share *share, const struct group_slot *s)
{
    if (share->kind == SHARE_TARGET) {
        return s->target == share->member;
    }
    return s->holder == share->member && (share->kind == SHARE_HELD || !s->is_revoking);
}

bool group_share_next(struct group_share *share)
{
    const struct group_state *g = share->member->group;
    uint32_t i = share->next_slot;
    while (i < g->n_slots && !includes(share, &g->slots[i])) {
        i++;
    }
    if (i == g->n_slots) {
        return false;
    }
    share->topic = &g->topics[g->slots[i].topic];
    share->next_slot = share->topic->first_slot + share->topic->n_partitions;
    for (share->n = 0; i < share->next_slot; i++) {
        if (includes(share, &g->slots[i])) {
            share->partitions[share->n++] = g->slots[i].partition;
        }
    }
    return true;
}

uint32_t group_share_count_topics(const struct membership *m, enum share_kind kind)
{
    struct group_share share = {.member = m, .kind = kind};
    uint32_t n = 0;
    while (group_share_next(&share)) {
        n++;
    }
    return n;
}

void group_share_encode(const struct membership *m, enum share_kind kind, struct bytes *out)
{
    struct group_share share = {.member = m, .kind = kind};
    consumer_put_begin(out, group_share_count_topics(m, kind));
    while (group_share_next(&share)) {
        consumer_put_topic(out, topic_public_name(share.topic->name));
        bytes_put_be32(out, share.n);
        for (uint32_t i = 0; i < share.n; i++) {
            bytes_put_be32(out, share.partitions[i]);
        }
    }
    consumer_put_end(out);
}
