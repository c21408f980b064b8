#include "nodes/api/owned_list.h"

int owned_list_add(struct owned_list *list, json_t *item)
{
    if (json_array_append_new(list->items, item) != 0) {
        return WEIR_ENOMEM;
    }
    size_t n = json_array_size(list->items);
    return n % OWNED_SLICE_ITEMS == 0 || n == list->max;
}

struct user_slice owned_list_slice(struct owned_list *list)
{
    return (struct user_slice){list->req->user.name, &list->in_index, OWNED_SLICE_ITEMS};
}
