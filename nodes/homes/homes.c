#include "nodes/homes/homes.h"

#include <stdlib.h>
#include <string.h>

#include "clients/log/weir_log.h"

struct homes {
    struct list listeners;
};

int homes_new(struct env *env, const struct config *config, struct weir_client *client,
              struct homes **ret_homes, struct error *err)
{
    (void)env, (void)config, (void)client;
    struct homes *h = calloc(1, sizeof(*h));
    if (h == NULL) {
        return error_set(err, WEIR_ENOMEM, "homes: out of memory");
    }
    list_init(&h->listeners);
    *ret_homes = h;
    return 0;
}

void homes_free(struct homes *h)
{
    free(h);
}
bool homes_are_known(const struct homes *h)
{
    (void)h;
    return true;
}
bool homes_are_divided(const struct homes *h)
{
    (void)h;
    return false;
}
uint32_t homes_partitions(const struct homes *h)
{
    (void)h;
    return 1;
}
uint32_t homes_partition(const struct homes *h, const char *channel)
{
    return weir_partition_for_key(channel, strlen(channel), homes_partitions(h));
}
enum home_state homes_state(const struct homes *h, uint32_t partition)
{
    (void)h, (void)partition;
    return HOME_SERVING;
}
bool homes_serves(const struct homes *h, uint32_t partition)
{
    enum home_state state = homes_state(h, partition);
    return state == HOME_SERVING || state == HOME_LEAVING;
}
bool homes_serves_channel(const struct homes *h, const char *channel)
{
    return (homes_are_known(h) && !homes_are_divided(h)) ||
           homes_serves(h, homes_partition(h, channel));
}
uint32_t homes_rank(const struct homes *h, uint32_t partition, uint64_t turn)
{
    (void)h, (void)partition, (void)turn;
    return 0;
}
uint64_t homes_epoch(const struct homes *h, uint32_t partition)
{
    (void)h, (void)partition;
    return 0;
}
void homes_report_ready(struct homes *h, uint32_t partition, enum home_duty duty, uint64_t epoch)
{
    (void)h, (void)partition, (void)duty, (void)epoch;
}
void homes_report_kept(struct homes *h, uint32_t n_partitions)
{
    (void)h, (void)n_partitions;
}
void homes_route(const struct homes *h, uint32_t partition, const char *key, struct home_list *ret)
{
    (void)h, (void)partition, (void)key;
    ret->n = 0;
}
void homes_failed(struct homes *h, uint32_t node_id)
{
    (void)h, (void)node_id;
}
void homes_targets(const struct homes *h, uint32_t partition, struct home_list *ret)
{
    (void)h, (void)partition;
    ret->n = 0;
}
void homes_holders(const struct homes *h, uint32_t partition, struct home_list *ret)
{
    (void)h, (void)partition;
    ret->n = 0;
}
uint32_t homes_fronts(const struct homes *h)
{
    (void)h;
    return 0;
}
const struct front_node *homes_front_at(const struct homes *h, uint32_t index)
{
    (void)h, (void)index;
    return NULL;
}
const struct front_node *homes_front(const struct homes *h, uint32_t node_id)
{
    (void)h, (void)node_id;
    return NULL;
}
const struct front_node *homes_front_named(const struct homes *h, const char *name)
{
    (void)h, (void)name;
    return NULL;
}
uint32_t homes_rules_known(const struct homes *h)
{
    (void)h;
    return 0;
}
void homes_listen(struct homes *h, struct homes_listener *listener)
{
    list_init(&listener->link);
    if (h != NULL) {
        list_push_back(&h->listeners, &listener->link);
    }
}
void homes_unlisten(struct homes_listener *listener)
{
    list_remove(&listener->link);
}
void homes_report_rules(struct homes *h, uint32_t newest, bool may_divide)
{
    (void)h, (void)newest, (void)may_divide;
}
