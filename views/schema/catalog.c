#include "views/schema/catalog.h"

#include "base/text/strbuf.h"
#include "views/priv.h"
#include "views/schema/tables.h"

const struct view_table *schema_table(enum view_topic topic, size_t index)
{
    const struct view_table *const *lists[] = {view_ops_all[topic]->tables, engine_tables};
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        for (const struct view_table *const *table = lists[i]; *table != NULL; table++) {
            if (index-- == 0) {
                return *table;
            }
        }
    }
    return NULL;
}

size_t schema_index(enum view_topic topic, const struct view_table *table)
{
    const struct view_table *const *lists[] = {view_ops_all[topic]->tables, engine_tables};
    size_t index = 0;
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        for (const struct view_table *const *other = lists[i]; *other != NULL; other++, index++) {
            if (*other == table) {
                return index;
            }
        }
    }
    return SCHEMA_TABLES_MAX;
}

static bool decode_in(const struct view_table *const *tables, const uint8_t *data, size_t len,
                      struct decoded_key *ret_key)
{
    for (; *tables != NULL; tables++) {
        if (key_decode(*tables, data, len, ret_key)) {
            return true;
        }
    }
    return false;
}

bool schema_decode(enum view_topic topic, const uint8_t *data, size_t len,
                   struct decoded_key *ret_key)
{
    return decode_in(view_ops_all[topic]->tables, data, len, ret_key) ||
           decode_in(engine_tables, data, len, ret_key);
}

int stored_channel(const struct stored_key *kv, char ret_channel[NAME_LEN_MAX + 1])
{
    const struct view_table *table = kv->parts->table;
    ret_channel[0] = '\0';
    if (table->channel_of != NULL) {
        return table->channel_of(kv, ret_channel);
    }
    const struct key_value *channel = key_find(kv->parts, "channel");
    if (channel != NULL && !str_copy(ret_channel, NAME_LEN_MAX + 1, channel->data)) {
        return WEIR_ECORRUPT;
    }
    return 0;
}
