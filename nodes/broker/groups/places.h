/* Which user has opened each group with members, so that no user takes all places (usage.h). A new
 * coordinator takes the users from the stored groups. Loop thread. */
#ifndef NODES_BROKER_GROUPS_PLACES_H
#define NODES_BROKER_GROUPS_PLACES_H

#include "base/map.h"
#include "nodes/broker/groups/usage.h"

struct groups_part;

/* Begins zeroed. */
struct group_places {
    struct map by_group;
    uint32_t n_of_user[GROUP_USERS];
    uint64_t sweep_at_ns;
};

/* Before a member joins. WEIR_EBUSY: the group has no members, and the user's share has no room
 * for it or its offsets. WEIR_ENOMEM. */
int part_take_place(struct groups_part *part, const struct access_session *session,
                    const char *group);
/* Without a check of the share. Replaces the group's user. WEIR_ENOMEM. */
int group_places_add(struct group_places *places, uint16_t user, const char *group);
/* Frees the places of groups without members. */
void part_places_sweep(struct groups_part *part, uint64_t now_ns);
void group_places_close(struct group_places *places);

#endif
