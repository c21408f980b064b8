#include "clients/backup/shares/local_homes.h"

#include "base/grow.h"
#include "clients/backup/pages.h"

static int add_home(void *data, const json_t *row)
{
    struct local_homes *homes = data;
    const char *address = json_string_value(json_object_get(row, "at"));
    const json_t *rank = json_object_get(row, "rank");
    struct local_home home = {.partition =
                                  (uint32_t)json_integer_value(json_object_get(row, "partition")),
                              .node_id = (uint32_t)json_integer_value(json_object_get(row, "node")),
                              .may_write = json_is_integer(rank),
                              .rank = (uint32_t)json_integer_value(rank)};
    if (address == NULL || config_address_parse(address, &home.at, NULL) != 0 ||
        home.partition >= CONFIG_PARTITIONS_MAX) {
        return WEIR_EPROTO;
    }
    struct local_home *at = grow(homes->at, homes->n, &homes->cap, sizeof(*at));
    if (at == NULL) {
        return WEIR_ENOMEM;
    }
    homes->at = at;
    at[homes->n++] = home;
    return 0;
}

int local_homes_ask(struct source *source, uint32_t node_id, struct local_homes *homes,
                    struct error *err)
{
    char path[64];
    struct error why;
    (void)snprintf(path, sizeof(path), "/internal/media-homes?node=%u", node_id);
    homes->n = 0;
    int rc = pages_each_row(source, path, NULL, add_home, homes, &why);
    if (rc != 0) {
        return error_set(
            err, rc, "this machine's partitions are unknown; do nodes of 0.4 or later run? %.170s",
            why.text);
    }
    return 0;
}
