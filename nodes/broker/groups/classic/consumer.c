#include "nodes/broker/groups/classic/consumer.h"

#include <string.h>

#include "base/murmur2.h"

void consumer_read_subscription(struct consumer_reader *r, struct classic_data data)
{
    cursor_init(&r->cursor, data.data, data.len);
    (void)cursor_be16(&r->cursor);
    r->left = cursor_be32(&r->cursor);
    r->is_assignment = false;
}

void consumer_read_assignment(struct consumer_reader *r, struct classic_data data)
{
    consumer_read_subscription(r, data);
    r->is_assignment = true;
}

bool consumer_next_topic(struct consumer_reader *r, struct consumer_topic *ret_topic)
{
    struct consumer_topic t = {0};
    if (r->left == 0 || !cursor_ok(&r->cursor)) {
        return false;
    }
    r->left--;
    t.name_len = cursor_be16(&r->cursor);
    t.name = (const char *)cursor_take(&r->cursor, t.name_len);
    if (r->is_assignment) {
        t.n_partitions = cursor_be32(&r->cursor);
        t.partitions = cursor_take(&r->cursor, (size_t)t.n_partitions * sizeof(uint32_t));
    }
    if (!cursor_ok(&r->cursor)) {
        return false;
    }
    *ret_topic = t;
    return true;
}

void consumer_read_owned(struct consumer_reader *r, struct classic_data subscription)
{
    struct consumer_topic t;
    consumer_read_subscription(r, subscription);
    while (consumer_next_topic(r, &t)) {}
    if (!cursor_ok(&r->cursor) || load_be16(subscription.data) == 0) {
        return;
    }
    int32_t user_len = (int32_t)cursor_be32(&r->cursor);
    if (user_len > 0) {
        (void)cursor_take(&r->cursor, (size_t)user_len);
    }
    /* Some clients state version 1 and end here. */
    r->left = cursor_left(&r->cursor) > 0 ? cursor_be32(&r->cursor) : 0;
    r->is_assignment = true;
}

static uint64_t sum_topics(struct classic_data subscription)
{
    struct consumer_reader r;
    struct consumer_topic t;
    uint64_t sum = 0;
    consumer_read_subscription(&r, subscription);
    for (unsigned n = 0; n < CONSUMER_TOPICS_MAX && consumer_next_topic(&r, &t); n++) {
        sum += (uint32_t)murmur2(t.name, t.name_len);
    }
    return sum;
}

bool consumer_same_topics(struct classic_data a, struct classic_data b)
{
    return sum_topics(a) == sum_topics(b);
}

void consumer_put_begin(struct bytes *out, uint32_t n_topics)
{
    bytes_put_be16(out, 0);
    bytes_put_be32(out, n_topics);
}

void consumer_put_topic(struct bytes *out, const char *name)
{
    bytes_put_be16(out, (uint16_t)strlen(name));
    bytes_put(out, name, strlen(name));
}

void consumer_put_end(struct bytes *out)
{
    bytes_put_be32(out, 0); /* no user data */
}
