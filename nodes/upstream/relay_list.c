#include "nodes/upstream/relay_list.h"

#include <stdlib.h>
#include <string.h>

#include "config/relay.h"
#include "net/json/grow.h"
#include "nodes/upstream/link.h"

/* --- Entries --- */

/* NULL leaves the member out. */
static json_t *flag_json(bool is_set)
{
    return is_set ? json_true() : NULL;
}

/* Relays of 0.3 know no drain, but steer nobody to an unlinked relay. */
json_t *relay_entry_json(const struct relay_entry *e)
{
    json_t *json =
        json_pack("{s:s, s:s, s:s, s:s, s:s, s:i, s:b, s:o*, s:o*, s:o*, s:o*, s:o*}", "name",
                  e->name, "region", e->region, "upstream_region", e->upstream_region, "public",
                  e->public_url, "announcement", e->announcement, "load", e->load, "overloaded",
                  e->overloaded, "unlinked", flag_json(e->unlinked || relay_is_draining(e)),
                  "unreachable", flag_json(e->unreachable), "trusted", flag_json(e->trusted),
                  "drained", flag_json(e->drained), "stopping", flag_json(e->stopping));
    if (e->uplink_mbit > 0) {
        json = json_with_field(json, "uplink_mbit", json_integer(e->uplink_mbit));
    }
    return json;
}

bool relay_entry_parse(const json_t *json, struct relay_entry *ret_entry)
{
    struct relay_entry e = {.load = (uint8_t)link_number(json, "load", 100),
                            .uplink_mbit =
                                (uint32_t)link_number(json, "uplink_mbit", CONFIG_UPLINK_MBIT_MAX),
                            .overloaded = json_is_true(json_object_get(json, "overloaded")),
                            .trusted = json_is_true(json_object_get(json, "trusted")),
                            .drained = json_is_true(json_object_get(json, "drained")),
                            .stopping = json_is_true(json_object_get(json, "stopping")),
                            .unreachable = json_is_true(json_object_get(json, "unreachable"))};
    e.unlinked = json_is_true(json_object_get(json, "unlinked")) && !relay_is_draining(&e);
    bool valid = link_text(json, "name", e.name, sizeof(e.name)) && e.name[0] != '\0' &&
                 link_text(json, "region", e.region, sizeof(e.region)) &&
                 link_text(json, "upstream_region", e.upstream_region, sizeof(e.upstream_region)) &&
                 link_text(json, "public", e.public_url, sizeof(e.public_url)) &&
                 link_text(json, "announcement", e.announcement, sizeof(e.announcement));
    if (valid) {
        *ret_entry = e;
    }
    return valid;
}

static bool entry_equal(const struct relay_entry *a, const struct relay_entry *b)
{
    return strcmp(a->name, b->name) == 0 && strcmp(a->region, b->region) == 0 &&
           strcmp(a->upstream_region, b->upstream_region) == 0 &&
           strcmp(a->public_url, b->public_url) == 0 &&
           strcmp(a->announcement, b->announcement) == 0 && a->load == b->load &&
           a->overloaded == b->overloaded && a->unlinked == b->unlinked &&
           a->unreachable == b->unreachable && a->trusted == b->trusted &&
           a->drained == b->drained && a->stopping == b->stopping &&
           a->uplink_mbit == b->uplink_mbit;
}

/* --- Lists --- */

void relay_list_close(struct relay_list *list)
{
    free(list->entries);
    list->entries = NULL;
    list->n = 0;
}

/* The position of the first entry that does not sort before the name. */
static unsigned position_of(const struct relay_list *list, const char *name)
{
    unsigned low = 0;
    for (unsigned high = list->n; low < high;) {
        unsigned middle = low + (high - low) / 2;
        if (strcmp(list->entries[middle].name, name) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

const struct relay_entry *relay_list_find(const struct relay_list *list, const char *name)
{
    unsigned at = position_of(list, name);
    return at < list->n && strcmp(list->entries[at].name, name) == 0 ? &list->entries[at] : NULL;
}

bool relay_list_equal(const struct relay_list *a, const struct relay_list *b)
{
    bool equal = a->n == b->n;
    for (unsigned i = 0; equal && i < a->n; i++) {
        equal = entry_equal(&a->entries[i], &b->entries[i]);
    }
    return equal;
}

json_t *relay_list_changes(const struct relay_list *old, const struct relay_list *list)
{
    json_t *changed = json_array();
    json_t *gone = json_array();
    bool failed = false;
    for (unsigned i = 0; i < list->n; i++) {
        const struct relay_entry *entry = &list->entries[i];
        const struct relay_entry *before = old != NULL ? relay_list_find(old, entry->name) : NULL;
        if (before == NULL || !entry_equal(before, entry)) {
            failed |= json_array_append_new(changed, relay_entry_json(entry)) != 0;
        }
    }
    for (unsigned i = 0; old != NULL && i < old->n; i++) {
        if (relay_list_find(list, old->entries[i].name) == NULL) {
            failed |= json_array_append_new(gone, json_string(old->entries[i].name)) != 0;
        }
    }
    json_t *changes =
        json_pack("{s:b, s:o, s:o}", "whole", old == NULL, "relays", changed, "gone", gone);
    if (failed) {
        json_decref(changes);
        return NULL;
    }
    return changes;
}

static void remove_entry(struct relay_list *list, const char *name)
{
    if (relay_list_find(list, name) != NULL) {
        unsigned at = position_of(list, name);
        list->n--;
        memmove(&list->entries[at], &list->entries[at + 1],
                (list->n - at) * sizeof(list->entries[0]));
    }
}

/* The list has room for it. */
static void put_entry(struct relay_list *list, const struct relay_entry *entry)
{
    unsigned at = position_of(list, entry->name);
    if (relay_list_find(list, entry->name) == NULL) {
        memmove(&list->entries[at + 1], &list->entries[at], (list->n - at) * sizeof(*entry));
        list->n++;
    }
    list->entries[at] = *entry;
}

static bool apply_to_copy(struct relay_list *copy, const json_t *changed, const json_t *gone)
{
    for (size_t i = 0; i < json_array_size(gone); i++) {
        const char *name = json_string_value(json_array_get(gone, i));
        if (name == NULL) {
            return false;
        }
        remove_entry(copy, name);
    }
    for (size_t i = 0; i < json_array_size(changed); i++) {
        struct relay_entry entry;
        if (!relay_entry_parse(json_array_get(changed, i), &entry)) {
            return false;
        }
        put_entry(copy, &entry);
    }
    return copy->n <= RELAY_LIST_MAX;
}

int relay_list_apply(struct relay_list *list, const json_t *changes)
{
    const json_t *changed = json_object_get(changes, "relays");
    if (!json_is_array(changed) || json_array_size(changed) > RELAY_LIST_MAX) {
        return WEIR_EPROTO;
    }
    struct relay_list copy = {.n = json_is_true(json_object_get(changes, "whole")) ? 0 : list->n,
                              .generation = list->generation + 1};
    copy.entries = calloc(copy.n + json_array_size(changed) + 1, sizeof(copy.entries[0]));
    if (copy.entries == NULL) {
        return WEIR_ENOMEM;
    }
    if (copy.n > 0) {
        memcpy(copy.entries, list->entries, copy.n * sizeof(copy.entries[0]));
    }
    bool valid = apply_to_copy(&copy, changed, json_object_get(changes, "gone"));
    if (valid && !relay_list_equal(list, &copy)) {
        relay_list_close(list);
        *list = copy;
    } else {
        relay_list_close(&copy);
    }
    return valid ? 0 : WEIR_EPROTO;
}
