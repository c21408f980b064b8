#include "nodes/broker/access/groups.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/utf8.h"

/* The first position in `sorted` whose name is not before `name`. */
static uint32_t position_of(const struct access_groups *all, const char *name)
{
    uint32_t low = 0, high = all->n;
    while (low < high) {
        uint32_t middle = (low + high) / 2;
        if (strcmp(all->slots[all->sorted[middle]].name, name) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

const struct access_group *access_groups_find(const struct access_groups *all, const char *name)
{
    uint32_t at = position_of(all, name);
    if (at == all->n || strcmp(all->slots[all->sorted[at]].name, name) != 0) {
        return NULL;
    }
    return &all->slots[all->sorted[at]];
}

void access_groups_set(struct access_groups *all, uint32_t slot, const struct access_group *group)
{
    assert(slot < all->n_slots);
    if (all->slots[slot].name[0] != '\0') {
        uint32_t at = position_of(all, all->slots[slot].name);
        while (all->sorted[at] != slot) { /* the fold of a compacted log can have a name twice */
            at++;
        }
        all->n--;
        memmove(&all->sorted[at], &all->sorted[at + 1], (all->n - at) * sizeof(all->sorted[0]));
    }
    all->slots[slot] = *group;
    if (group->name[0] != '\0') {
        uint32_t at = position_of(all, group->name);
        memmove(&all->sorted[at + 1], &all->sorted[at], (all->n - at) * sizeof(all->sorted[0]));
        all->sorted[at] = (uint16_t)slot;
        all->n++;
    }
}

void access_groups_clear(struct access_groups *all)
{
    free(all->slots);
    *all = (struct access_groups){0};
}

bool access_group_from_message(const Weir__AccessGroup *m, struct access_group *ret_group)
{
    size_t len = strlen(m->name);
    if (len >= ACCESS_GROUP_NAME_SIZE || !utf8_valid(m->name, len) || m->session_ms > INT32_MAX ||
        m->heartbeat_ms > INT32_MAX) {
        return false;
    }
    *ret_group =
        (struct access_group){.session_ms = m->session_ms, .heartbeat_ms = m->heartbeat_ms};
    memcpy(ret_group->name, m->name, len + 1);
    return true;
}
