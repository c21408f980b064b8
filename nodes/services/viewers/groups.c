#include "nodes/services/viewers/groups.h"

#include <stdlib.h>
#include <string.h>

#include "base/grow.h"

void viewer_groups_add(struct viewer_groups *groups, const char *key, const uint64_t *values,
                       size_t n)
{
    Weir__ViewerGroup **at = grow((void *)groups->at, groups->n, &groups->cap, sizeof(void *));
    if (at == NULL) {
        return;
    }
    groups->at = at;
    size_t key_size = strlen(key) + 1;
    Weir__ViewerGroup *group = malloc(sizeof(*group) + n * sizeof(*values) + key_size);
    if (group == NULL) {
        return;
    }
    weir__viewer_group__init(group);
    group->n_value = n;
    group->value = memcpy(group + 1, values, n * sizeof(*values));
    group->key = memcpy(group->value + n, key, key_size);
    groups->at[groups->n++] = group;
}

void viewer_groups_add_sketch(struct viewer_groups *groups, const char *key,
                              const struct sketch *sketch, uint64_t limit)
{
    uint64_t hashes[SKETCH_MAX] = {0};
    size_t n = 0;
    for (; n < sketch->n && sketch->least[n] <= limit; n++) {
        hashes[n] = sketch->least[n] >> 1;
    }
    viewer_groups_add(groups, key, hashes, n);
}

void viewer_groups_close(struct viewer_groups *groups)
{
    for (size_t i = 0; i < groups->n; i++) {
        free(groups->at[i]);
    }
    free((void *)groups->at);
    *groups = (struct viewer_groups){0};
}

void viewer_group_read(const Weir__ViewerGroup *group, struct sketch *into)
{
    struct sketch received = {0};
    for (size_t i = 0; i < group->n_value; i++) {
        if (group->value[i] << 1 != 0) {
            sketch_add(&received, group->value[i] << 1);
        }
    }
    sketch_merge(into, &received);
    sketch_close(&received);
}
