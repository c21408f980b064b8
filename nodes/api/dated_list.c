#include "nodes/api/dated_list.h"

#include <inttypes.h>
#include <sys/param.h>

#include "nodes/runtime/conventions.h"

bool dated_list_begin(struct api_request *req, struct dated_list *list)
{
    /* A step at a home has no row that declares it. */
    const struct field limit_field = LIMIT_FIELD((int64_t)MAX(list->max, PAGE_LIMIT_MAX));
    const json_t *limit = api_query_field(req, &limit_field);
    const char *after = api_query(req, "after");
    uint64_t after_ms = 0;
    if (after != NULL && after[0] != '\0' && !api_number_parse(after, INT64_MAX - 1, &after_ms)) {
        API_MALFORMED(req, "after", "the `next` of a page was expected");
    }
    list->after_ms = (int64_t)after_ms;
    list->is_page = after != NULL || limit != NULL;
    if (limit != NULL) {
        list->max = MIN((size_t)json_integer_value(limit), list->max);
    }
    list->items = api_own_json(req, json_array());
    return !req->answered;
}

static int64_t time_of(const struct dated_list *list, const json_t *item)
{
    return json_integer_value(json_object_get(item, list->time_member));
}

static int64_t time_at(const struct dated_list *list, size_t place)
{
    return time_of(list, json_array_get(list->items, place));
}

static bool precedes(const struct dated_list *list, int64_t a_ms, int64_t b_ms)
{
    return list->is_ascending ? a_ms < b_ms : a_ms > b_ms;
}

bool dated_list_is_full(const struct dated_list *list)
{
    return json_array_size(list->items) >= list->max;
}

bool dated_list_is_before(const struct dated_list *list, int64_t time_ms)
{
    return list->after_ms != 0 && !precedes(list, list->after_ms, time_ms);
}

bool dated_list_is_beyond(const struct dated_list *list, int64_t time_ms)
{
    return dated_list_is_full(list) && precedes(list, time_at(list, list->max - 1), time_ms);
}

static size_t place_of(const struct dated_list *list, int64_t time_ms)
{
    size_t low = 0, high = json_array_size(list->items);
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int64_t other_ms = time_at(list, middle);
        if (precedes(list, time_ms, other_ms) || (list->later_first && time_ms == other_ms)) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return low;
}

int dated_list_add(const struct dated_list *list, json_t *item)
{
    int64_t time_ms = time_of(list, item);
    if (item != NULL && dated_list_is_before(list, time_ms)) {
        json_decref(item);
        return 0;
    }
    if (json_array_insert_new(list->items, place_of(list, time_ms), item) != 0) {
        return WEIR_ENOMEM;
    }
    for (size_t last = json_array_size(list->items) - 1; last >= list->max; last--) {
        if (list->is_page && !dated_list_is_beyond(list, time_at(list, last))) {
            break;
        }
        (void)json_array_remove(list->items, last);
    }
    return 0;
}

json_t *dated_list_next(const struct dated_list *list)
{
    if (!list->is_page) {
        return NULL;
    }
    if (!dated_list_is_full(list)) {
        return json_null();
    }
    return json_sprintf("%" PRId64, time_at(list, list->max - 1));
}
