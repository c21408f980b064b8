#include "views/start/lag.h"

#include "views/priv.h"

#define FIRST_CONTACT_TICKS (3000000 / VIEW_TICK_US)

bool views_lag_since_start(const struct views *views, enum view_topic topic, const char *key)
{
    const bool expects_contact = views->client != NULL && views->ticks < FIRST_CONTACT_TICKS;
    const struct view_partition *p =
        view_partition_get(views, topic, views_partition(views, topic, key));
    if (p == NULL) {
        return expects_contact;
    }
    if (p->hold != VIEW_HELD || p->stop.is_stopped) {
        return false;
    }
    return p->loading || (p->target < 0 ? expects_contact : p->next < p->target);
}
