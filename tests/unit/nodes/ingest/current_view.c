#include "current_view.h"

#include "views/stop/stop.h"

enum other_folds other_folds;

__typeof__(views_caught_up) __wrap_views_caught_up;
bool __wrap_views_caught_up(const struct views *views, enum view_topic topic, const char *key)
{
    (void)views;
    (void)topic;
    (void)key;
    return true;
}

__typeof__(views_partition) __wrap_views_partition;
uint32_t __wrap_views_partition(const struct views *views, enum view_topic topic, const char *key)
{
    (void)views;
    (void)topic;
    (void)key;
    return 0;
}

__typeof__(views_offset) __wrap_views_offset;
int64_t __wrap_views_offset(const struct views *views, enum view_topic topic, uint32_t partition)
{
    (void)views;
    (void)topic;
    (void)partition;
    return INT64_MAX;
}

__typeof__(views_ready) __wrap_views_ready;
bool __wrap_views_ready(const struct views *views)
{
    (void)views;
    return other_folds == FOLDS_CURRENT;
}

__typeof__(views_running_are_ready) __wrap_views_running_are_ready;
bool __wrap_views_running_are_ready(const struct views *views)
{
    (void)views;
    return other_folds != FOLDS_BEHIND;
}
