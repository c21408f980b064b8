#include "nodes/homes/wire.h"

#include <assert.h>
#include <sys/param.h>

#include "base/crc32c.h"
#include "base/text/strbuf.h"
#include "proto/messages.h"

#define FILE_MAGIC       0x4d4f4857U /* "WHOM" */
#define FILE_HEADER_SIZE 12

/* --- Records --- */

void home_front_to_message(const struct home_front *front, struct home_front_message *ret)
{
    const struct config_node *node = &front->front.node;
    Weir__HomesFront *m = &ret->front;
    weir__homes_front__init(m);
    m->slot = front->slot;
    m->version = front->version;
    m->state = front->state;
    m->id = node->id;
    m->name = message_text(node->name);
    m->zone = message_text(front->front.zone);
    m->roles = front->front.roles;
    m->may_be_home = front->may_be_home;
    m->rules = front->rules;
    m->down_ms = front->down_ms;
    m->public_url = message_text(node->public_url);
    for (unsigned i = 0; i < NODE_ADDRESSES; i++) {
        const struct config_address *at = node_address(node, i);
        if (at->port != 0) {
            message_set_text(&m->base, node_addresses[i].name,
                             address_write(ret->addresses[i], at->host, at->port));
        }
    }
}

void home_partition_to_message(const struct home_partition *partition,
                               struct home_partition_message *ret)
{
    assert(partition->n_places <= HOME_PLACES_MAX); /* a derived table is never sent */
    weir__homes_partition__init(&ret->partition);
    ret->partition.index = partition->index;
    ret->partition.version = partition->version;
    ret->partition.partitions = partition->n_partitions;
    ret->partition.epoch = partition->epoch;
    ret->partition.places = ret->list;
    ret->partition.n_places = partition->n_places;
    for (unsigned i = 0; i < partition->n_places; i++) {
        weir__homes_place__init(&ret->places[i]);
        ret->places[i].id = partition->places[i].id;
        ret->places[i].state = partition->places[i].state;
        ret->places[i].lacks_media = partition->places[i].lacks_media;
        ret->list[i] = &ret->places[i];
    }
}

int home_front_from_message(const Weir__HomesFront *m, struct home_front *ret_front)
{
    struct home_front front = {.front.roles = m->roles,
                               .state = (enum front_state)m->state,
                               .may_be_home = m->may_be_home != 0,
                               .rules = m->rules,
                               .down_ms = m->down_ms,
                               .slot = m->slot,
                               .version = m->version};
    struct config_node *node = &front.front.node;
    bool good = m->id != 0 && m->name[0] != '\0' && m->slot < HOMES_NODES_MAX &&
                str_copy(node->name, sizeof(node->name), m->name) &&
                str_copy(front.front.zone, sizeof(front.front.zone), m->zone) &&
                str_copy(node->public_url, sizeof(node->public_url), m->public_url);
    for (unsigned i = 0; good && i < NODE_ADDRESSES; i++) {
        const char *text = message_get_text(&m->base, node_addresses[i].name);
        good = text[0] == '\0' || config_address_parse(text, node_address_at(node, i), NULL) == 0;
    }
    if (!good || node->http.port == 0) {
        return WEIR_EINVAL;
    }
    node->id = m->id;
    node->no_log = (m->roles & CONFIG_ROLE_LOG) == 0;
    if (m->state == FRONT_DRAINING) {
        node->standing = CONFIG_NODE_DRAINING;
    } else if (m->state == FRONT_REMOVED) {
        node->standing = CONFIG_NODE_GONE;
    }
    *ret_front = front;
    return 0;
}

int home_fold_front(struct home_table *table, const Weir__HomesFront *m)
{
    struct home_front front;
    if (m->version == 0 || m->state < FRONT_ACTIVE || m->state > FRONT_REMOVED) {
        return WEIR_EINVAL;
    }
    int rc = home_front_from_message(m, &front);
    return rc == 0 ? home_table_set_front(table, &front) : rc;
}

int home_fold_partition(struct home_table *table, const Weir__HomesPartition *m)
{
    struct home_partition partition = {
        .index = m->index, .n_partitions = m->partitions, .version = m->version, .epoch = m->epoch};
    if (m->version == 0 || m->partitions == 0 || m->partitions > CONFIG_PARTITIONS_MAX ||
        m->index > m->partitions || m->n_places > HOME_PLACES_MAX ||
        (table->n_partitions != 0 && m->partitions % table->n_partitions != 0)) {
        return WEIR_EINVAL;
    }
    for (size_t i = 0; i < m->n_places; i++) {
        const Weir__HomesPlace *place = m->places[i];
        if (place->id == 0 || place->state < HOME_JOINING || place->state > HOME_LEAVING ||
            home_partition_place(&partition, place->id) != NULL) {
            return WEIR_EINVAL;
        }
        partition.places[partition.n_places++] =
            (struct home_place){place->id, (enum home_state)place->state, place->lacks_media != 0};
    }
    home_table_set_partition(table, &partition);
    return 0;
}

/* --- Changes --- */

/* Packed messages that follow each other are read as one, so each record is packed by itself. */
void home_changes_put(const struct home_table *table, uint64_t cluster_id, uint64_t since,
                      struct bytes *out)
{
    Weir__HomesChanges head = WEIR__HOMES_CHANGES__INIT;
    head.cluster_id = cluster_id;
    head.version = home_table_version(table);
    head.is_whole = since == 0;
    message_pack(out, &head.base);
    if (head.version <= since) {
        return;
    }
    for (uint32_t slot = 0; slot < table->n_slots; slot++) {
        if (table->fronts[slot] != NULL && table->fronts[slot]->version > since) {
            Weir__HomesChanges one = WEIR__HOMES_CHANGES__INIT;
            struct home_front_message m;
            home_front_to_message(table->fronts[slot], &m);
            one.fronts = (Weir__HomesFront *[]){&m.front};
            one.n_fronts = 1;
            message_pack(out, &one.base);
        }
    }
    for (uint32_t i = 0; i < home_table_size(table); i++) {
        if (table->partitions[i].version > since) {
            Weir__HomesChanges one = WEIR__HOMES_CHANGES__INIT;
            struct home_partition_message m;
            home_partition_to_message(&table->partitions[i], &m);
            one.partitions = (Weir__HomesPartition *[]){&m.partition};
            one.n_partitions = 1;
            message_pack(out, &one.base);
        }
    }
}

int home_changes_apply(struct home_table *table, const Weir__HomesChanges *m)
{
    int rc = 0;
    if (m->is_whole) {
        home_table_clear(table);
    }
    for (size_t i = 0; i < m->n_fronts && rc == 0; i++) {
        rc = home_fold_front(table, m->fronts[i]);
    }
    for (size_t i = 0; i < m->n_partitions && rc == 0; i++) {
        rc = home_fold_partition(table, m->partitions[i]);
    }
    if (rc != 0) {
        table->version = 0;
    }
    return rc;
}

/* --- Reports --- */

void home_ready_put(const struct home_partition *partition, uint32_t duties, struct bytes *out)
{
    Weir__HomesRequest one = WEIR__HOMES_REQUEST__INIT;
    Weir__HomesReady ready = WEIR__HOMES_READY__INIT;
    ready.index = partition->index;
    ready.epoch = partition->epoch;
    ready.duties = duties;
    one.ready = (Weir__HomesReady *[]){&ready};
    one.n_ready = 1;
    message_pack(out, &one.base);
}

void home_usage_put(const struct home_usage *usage, struct bytes *out)
{
    Weir__HomesRequest one = WEIR__HOMES_REQUEST__INIT;
    Weir__HomesUsage m = WEIR__HOMES_USAGE__INIT;
    m.is_full = usage->is_full;
    m.spare_mib = usage->spare_mib;
    m.has_cpu = usage->has_cpu;
    m.cpu_permille = usage->cpu_permille;
    one.usage = &m;
    message_pack(out, &one.base);
}

void home_partition_usage_put(uint32_t index, const struct home_partition_usage *usage,
                              struct bytes *out)
{
    Weir__HomesRequest one = WEIR__HOMES_REQUEST__INIT;
    Weir__HomesPartitionUsage m = WEIR__HOMES_PARTITION_USAGE__INIT;
    m.index = index;
    m.media_mib = usage->media_mib;
    m.cpu_permille = usage->cpu_permille;
    one.partition_usage = (Weir__HomesPartitionUsage *[]){&m};
    one.n_partition_usage = 1;
    message_pack(out, &one.base);
}

struct home_usage home_usage_from_message(const Weir__HomesUsage *m)
{
    if (m == NULL) {
        return (struct home_usage){0};
    }
    return (struct home_usage){.is_known = true,
                               .is_full = m->is_full != 0,
                               .spare_mib = m->spare_mib,
                               .has_cpu = m->has_cpu != 0,
                               .cpu_permille = MIN(m->cpu_permille, 1000)};
}

uint32_t home_down_checksum(const uint32_t *ids, size_t n)
{
    return n > 0 ? crc32c(0, ids, n * sizeof(ids[0])) : 0;
}

/* --- The file --- */

void home_file_encode(const struct home_table *table, uint64_t cluster_id, struct bytes *out)
{
    size_t start = out->len;
    bytes_put_le32(out, 0);
    bytes_put_le32(out, FILE_MAGIC);
    bytes_put_le32(out, HOME_FILE_VERSION);
    home_changes_put(table, cluster_id, 0, out);
    if (bytes_error(out) == 0) {
        store_le32(out->data + start, crc32c(0, out->data + start + 4, out->len - start - 4));
    }
}

int home_file_decode(struct home_table *table, const void *data, size_t len,
                     uint64_t *ret_cluster_id, struct error *err)
{
    const uint8_t *file = data;
    home_table_clear(table);
    if (len < FILE_HEADER_SIZE || load_le32(file + 4) != FILE_MAGIC) {
        return error_set(err, WEIR_ECORRUPT, "homes file: wrong magic number, or truncated");
    }
    if (load_le32(file) != crc32c(0, file + 4, len - 4)) {
        return error_set(err, WEIR_ECORRUPT, "homes file: bad checksum");
    }
    if (load_le32(file + 8) != HOME_FILE_VERSION) {
        return error_set(err, WEIR_EVERSION, "homes file: version %u, this program supports %d",
                         load_le32(file + 8), HOME_FILE_VERSION);
    }
    Weir__HomesChanges *m =
        weir__homes_changes__unpack(NULL, len - FILE_HEADER_SIZE, file + FILE_HEADER_SIZE);
    int rc = m != NULL ? home_changes_apply(table, m) : WEIR_EINVAL;
    if (rc == 0) {
        *ret_cluster_id = m->cluster_id;
    }
    weir__homes_changes__free_unpacked(m, NULL);
    if (rc != 0) {
        home_table_clear(table);
        return error_set(err, rc == WEIR_ENOMEM ? rc : WEIR_ECORRUPT,
                         "homes file: a record can't be read");
    }
    return 0;
}
