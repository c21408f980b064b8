#include "nodes/broker/cluster/site.h"

#include "config/records_only.h"
#include "nodes/broker/topics/names.h"

bool cluster_is_site(const struct cluster *c)
{
    for (unsigned i = 0; i < c->n_topics; i++) {
        if (config_is_site_topic(c->topics[i].name)) {
            return true;
        }
    }
    return false;
}

const char *cluster_site_obstacle(const struct cluster *c)
{
    if (cluster_is_site(c)) {
        return NULL;
    }
    for (uint32_t i = 0; i < c->created.n_slots; i++) {
        const struct created_topic *t = c->created.slots[i].topic;
        if (t != NULL && topic_name_is_own(NAMES_OF_SITE, t->name)) {
            return t->name;
        }
    }
    return NULL;
}
