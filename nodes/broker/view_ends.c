#include "nodes/broker/view_ends.h"

#include <assert.h>
#include <stdatomic.h>
#include <string.h>

#include "config/config.h"

#define TOPICS_MAX 8

enum state { ENDS_NONE, ENDS_EXPECTED, ENDS_PUBLISHED };

static _Atomic enum state state; /* the following don't change once they are published */
static uint64_t views_cluster_id;
static struct topic_ends {
    const char *name;
    uint32_t n;
    int64_t ends[CONFIG_PARTITIONS_MAX];
} topics[TOPICS_MAX];
static unsigned n_topics;

/* NULL: there is none. */
static struct topic_ends *find(const char *name)
{
    for (unsigned i = 0; i < n_topics; i++) {
        if (strcmp(topics[i].name, name) == 0) {
            return &topics[i];
        }
    }
    return NULL;
}

void view_ends_expect(void)
{
    state = ENDS_EXPECTED;
}

void view_ends_add(const char *topic, int64_t end)
{
    assert(state == ENDS_EXPECTED);
    struct topic_ends *t = find(topic);
    if (t == NULL) {
        assert(n_topics < TOPICS_MAX);
        t = &topics[n_topics++];
        t->name = topic;
    }
    if (t->n < CONFIG_PARTITIONS_MAX) {
        t->ends[t->n++] = end;
    }
}

void view_ends_publish(uint64_t cluster_id)
{
    views_cluster_id = cluster_id;
    state = ENDS_PUBLISHED;
}

bool view_ends_are_expected(void)
{
    return state == ENDS_EXPECTED;
}

int64_t view_ends_get(uint64_t cluster_id, const char *topic, uint32_t partition)
{
    if (state != ENDS_PUBLISHED) {
        return 0;
    }
    if (cluster_id != 0 && views_cluster_id != 0 && cluster_id != views_cluster_id) {
        return 0;
    }
    const struct topic_ends *t = find(topic);
    return t != NULL && partition < t->n ? t->ends[partition] : 0;
}
