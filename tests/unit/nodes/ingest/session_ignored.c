/* For the linker: the calls of a session that its tests ignore. */
#include "media/rtmp/rtmp.h"
#include "nodes/ingest/feed.h"

__typeof__(rtmp_free) __wrap_rtmp_free;
void __wrap_rtmp_free(struct rtmp *rtmp)
{
    (void)rtmp;
}

__typeof__(rtmp_set_pool) __wrap_rtmp_set_pool;
void __wrap_rtmp_set_pool(struct rtmp *rtmp, struct pool *pool)
{
    (void)rtmp;
    (void)pool;
}

__typeof__(feed_free) __wrap_feed_free;
void __wrap_feed_free(struct feed *f)
{
    (void)f;
}

void __wrap_outputs_tick(void *outputs);
void __wrap_outputs_tick(void *outputs)
{
    (void)outputs;
}

__typeof__(feed_gap) __wrap_feed_gap;
enum lifecycle_gap_reason __wrap_feed_gap(const struct feed *f)
{
    (void)f;
    return GAP_NONE;
}

__typeof__(feed_working_node) __wrap_feed_working_node;
uint32_t __wrap_feed_working_node(const struct feed *f)
{
    (void)f;
    return 1;
}

__typeof__(feed_skip_ahead) __wrap_feed_skip_ahead;
void __wrap_feed_skip_ahead(struct feed *f)
{
    (void)f;
}

__typeof__(views_rules) __wrap_views_rules;
uint32_t __wrap_views_rules(const struct views *views, enum view_topic topic, uint32_t partition)
{
    (void)views;
    (void)topic;
    (void)partition;
    return VIEW_RULES_15;
}
