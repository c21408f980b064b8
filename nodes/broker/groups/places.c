#include "nodes/broker/groups/places.h"

#include <stdlib.h>
#include <string.h>

#include "nodes/broker/groups/summary.h"

#define SWEEP_NS    1000000000U
#define COMPLAIN_NS 10000000000U

struct place {
    struct map_link link;
    uint16_t user;
    char group[];
};

static bool is_active(struct groups_part *part, const char *group)
{
    struct group_summary s;
    return part_summary(part, group, &s) && (s.n_members > 0 || s.classic != NULL);
}

static int check_share(struct groups_part *part, uint16_t user, const char *group,
                       struct error *why)
{
    size_t n_active = part_groups_max(part) - part->view.groups.n;
    uint32_t own = part->places.n_of_user[user];
    if (!group_share_allows(own, n_active, 1, GROUP_ACTIVE_MAX)) {
        return error_set(why, WEIR_EBUSY, "too many groups have members, %u of this user", own);
    }
    if (group_view_find(&part->view, group) != NULL) {
        return 0;
    }
    return group_view_check_room(&part->view, user, group, 1, 0, why);
}

int part_take_place(struct groups_part *part, const struct access_session *session,
                    const char *group)
{
    struct group_places *places = &part->places;
    struct error why = {0};
    uint16_t user = group_user_of(session);
    const struct place *place = MAP_GET(&places->by_group, group, struct place, group);
    if ((place != NULL && place->user == user) || is_active(part, group)) {
        return 0;
    }
    if (check_share(part, user, group, &why) != 0) {
        uint64_t now_ns = env_now_ns(part->coordinator->broker->env);
        if (log_throttle_pass(&part->refusals, now_ns, COMPLAIN_NS)) {
            log_warn("group_refused", "group=" LOG_Q " reason=" LOG_Q, group, why.text);
        }
        return WEIR_EBUSY;
    }
    return group_places_add(places, user, group);
}

static void release(struct group_places *places, struct place *place)
{
    places->n_of_user[place->user]--;
    map_remove(&places->by_group, &place->link);
    free(place);
}

int group_places_add(struct group_places *places, uint16_t user, const char *group)
{
    struct place *former = MAP_GET(&places->by_group, group, struct place, group);
    if (former != NULL) {
        release(places, former);
    }
    size_t size = strlen(group) + 1;
    struct place *place = calloc(1, sizeof(*place) + size);
    if (place == NULL) {
        return WEIR_ENOMEM;
    }
    place->user = user;
    memcpy(place->group, group, size);
    map_add(&places->by_group, &place->link, map_hash_text(group));
    places->n_of_user[user]++;
    return 0;
}

void part_places_sweep(struct groups_part *part, uint64_t now_ns)
{
    if (now_ns < part->places.sweep_at_ns) {
        return;
    }
    part->places.sweep_at_ns = now_ns + SWEEP_NS;
    MAP_FOREACH(it, &part->places.by_group)
    {
        struct place *place = container_of(it, struct place, link);
        if (!is_active(part, place->group)) {
            release(&part->places, place);
        }
    }
}

void group_places_close(struct group_places *places)
{
    MAP_FOREACH(it, &places->by_group)
    {
        release(places, container_of(it, struct place, link));
    }
}
