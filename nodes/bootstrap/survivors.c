#include "nodes/bootstrap/survivors.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/system/files.h"
#include "log/begin.h"
#include "log/control.h"
#include "log/dump.h"
#include "log/records/entry.h"
#include "log/records/pack.h"
#include "nodes/bootstrap/folder.h"
#include "nodes/broker/cluster/file.h"
#include "nodes/homes/table.h"

#define FILLED 1 /* ends a walk over the backup */

/* As the folder of a partition that only the backup has. */
static const char only_backup[] = "the backup";

static const char *replica_path(const char *folder, const struct survivor_partition *p,
                                char path[FOLDER_PATH_SIZE])
{
    return folder_of_replica(path, folder, p->topic, p->number, p->partition);
}

/* Damage before a readable entry shows as missing offsets. */
static void ignore_damage(void *data, const char *file, uint64_t at, uint64_t next,
                          const char *what)
{
    (void)data;
    (void)file;
    (void)at;
    (void)next;
    (void)what;
}

/* An absent replica has no entries. */
static int read_replica(struct env *env, const char *dir, const struct dump_events *events,
                        struct error *err)
{
    return folder_has(dir, ".") ? log_dump(env, dir, 0, events, err) : WEIR_ENOTFOUND;
}

static int each_entry(struct env *env, const char *dir,
                      void (*entry)(void *data, const struct dump_entry *entry), void *data,
                      struct error *err)
{
    const struct dump_events events = {.data = data, .entry = entry, .damage = ignore_damage};
    return read_replica(env, dir, &events, err);
}

static bool is_good_batch(const struct dump_entry *e, struct entry_info *ret_info)
{
    return e->frame.type == LOG_ENTRY_BATCH &&
           entry_check(e->payload, e->frame.len, ret_info, NULL) == 0;
}

/* --- Nodes and topics --- */

static void fold_entry(void *data, const struct dump_entry *e)
{
    struct cluster *c = data;
    struct entry_info info;
    struct batch_iter it;
    struct batch_record record;
    if (!is_good_batch(e, &info) || batch_iter_init(&it, e->payload, e->frame.len, NULL) != 0) {
        return;
    }
    while (batch_iter_next(&it, &record, NULL) == 1) {
        if (record.offset.v >= c->next) {
            (void)cluster_fold(c, &record);
        }
    }
}

static int read_cluster(const struct survivors *s, const char *folder, struct cluster *c,
                        struct error *err)
{
    char path[FOLDER_PATH_SIZE];
    uint64_t learned_id = 0;
    int rc = cluster_bootstrap(c, s->config, err);
    if (rc != 0) {
        return rc;
    }
    rc = cluster_file_load(s->env, folder_path(path, folder, "cluster"), c, &learned_id, err);
    if (rc != 0 && rc != WEIR_ENOTFOUND && rc != WEIR_ECORRUPT) {
        return rc;
    }
    rc = each_entry(s->env, folder_of_replica(path, folder, CONFIG_TOPIC_META, 0, 0), fold_entry, c,
                    err);
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

static int add_topic(struct survivors *s, const char *name, uint32_t partitions, struct error *err)
{
    if (strcmp(name, CONFIG_TOPIC_META) == 0) {
        return 0;
    }
    if (s->n_topics == CONFIG_TOPICS_MAX) {
        return error_set(err, WEIR_ETOOBIG, "the cluster has more than %d topics",
                         CONFIG_TOPICS_MAX);
    }
    struct config_topic *t = &s->topics[s->n_topics++];
    *t = (struct config_topic){.partitions = partitions};
    memcpy(t->name, name, strlen(name) + 1);
    return 0;
}

static int take_cluster(struct survivors *s, struct cluster *c, struct error *err)
{
    int rc = 0;
    former_free(s->former);
    s->former = former_of(c);
    if (s->former == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the topics");
    }
    home_table_free(s->homes);
    s->homes = c->homes;
    c->homes = NULL;
    s->cluster = (struct founding_cluster){.id = c->id,
                                           .has_new_defaults = c->has_new_defaults,
                                           .replicas = c->replicas,
                                           .meta_offset = LOG_OFFSET(c->next),
                                           .homes = s->homes};
    s->former_id = c->former_id;
    s->n_members = 0;
    s->n_topics = 0;
    for (unsigned i = 0; i < c->n_nodes && s->n_members < CONFIG_NODES_MAX; i++) {
        if (c->nodes[i].state != CLUSTER_REMOVED) {
            s->members[s->n_members++] = c->nodes[i].node;
        }
    }
    for (unsigned i = 0; rc == 0 && i < c->n_topics; i++) {
        rc = add_topic(s, c->topics[i].name, c->topics[i].partitions, err);
    }
    return rc;
}

static int identify_folder(struct survivors *s, const char *folder, struct error *err)
{
    struct cluster *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the cluster");
    }
    int rc = read_cluster(s, folder, c, err);
    if (rc == 0 && c->id != 0 && s->cluster.id != 0 && c->id != s->cluster.id) {
        rc = error_set(err, WEIR_ECONFIG, "%.100s belongs to another cluster than %.100s", folder,
                       s->folders[0]);
    }
    if (rc == 0 && c->id != 0 && c->next > s->cluster.meta_offset.v) {
        rc = take_cluster(s, c, err);
    }
    cluster_close(c);
    free(c);
    return rc;
}

int survivors_identify(struct survivors *s, struct error *err)
{
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < s->n_folders; i++) {
        rc = identify_folder(s, s->folders[i], err);
    }
    /* Without `meta`, only the configuration knows the topics. */
    for (uint32_t i = 0; rc == 0 && s->cluster.id == 0 && i < s->config->n_topics; i++) {
        rc = add_topic(s, s->config->topics[i].name, s->config->topics[i].partitions, err);
    }
    return rc;
}

/* --- The newest replica --- */

struct replica_summary {
    uint64_t term, index; /* of the last entry */
    int64_t start, end, newest_ms, tombstones_ms;
    int64_t missing;
    bool has_damaged_end;
};

static void summarise_damage(void *data, const char *file, uint64_t at, uint64_t next,
                             const char *what)
{
    struct replica_summary *r = data;
    (void)file;
    (void)at;
    (void)next;
    (void)what;
    r->has_damaged_end = true; /* unless an entry follows */
}

static void summarise_entry(void *data, const struct dump_entry *e)
{
    struct replica_summary *r = data;
    struct entry_info info;
    struct control control;
    int64_t base = e->frame.base_offset.v;
    bool is_good = is_good_batch(e, &info);
    r->term = e->frame.term.v;
    r->index = frame_last(&e->frame);
    r->has_damaged_end = e->frame.type == LOG_ENTRY_BATCH && !is_good;
    if (base > r->end) {
        r->missing += base - r->end;
        r->end = base;
    }
    if (is_good && entry_end(&info) > r->end) {
        r->end = entry_end(&info);
        r->newest_ms = info.batch.record_count > 0 ? info.append_ms : r->newest_ms;
    }
    if (e->frame.type != LOG_ENTRY_CONTROL ||
        control_decode(e->payload, e->frame.len, &control, NULL) != 0) {
        return;
    }
    if (control.kind == CONTROL_START) {
        r->start = MAX(r->start, control.offset.v);
    } else if (control.kind == CONTROL_COMPACT) {
        r->tombstones_ms = MAX(r->tombstones_ms, control.time_ms);
    }
}

/* An absent or damaged file gives 0: offsets before the first entry then count as missing. */
static int read_start(struct env *env, const char *dir, int64_t *ret_start, struct error *err)
{
    char path[FOLDER_PATH_SIZE];
    uint8_t data[BEGIN_FILE_SIZE];
    struct begin begin;
    size_t n = 0;
    bool damaged = false;
    int rc = file_read_start(env, folder_path(path, dir, BEGIN_NAME), data, sizeof(data), &n, err);
    *ret_start = rc == 0 && begin_decode(data, n, &begin, &damaged) ? begin.start_offset.v : 0;
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

static int summarise(const struct survivors *s, const char *dir, struct replica_summary *r,
                     struct error *err)
{
    const struct dump_events events = {
        .data = r, .entry = summarise_entry, .damage = summarise_damage};
    *r = (struct replica_summary){0};
    int rc = read_start(s->env, dir, &r->start, err);
    r->end = r->start;
    rc = rc == 0 ? read_replica(s->env, dir, &events, err) : rc;
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

struct count {
    struct survivor_partition *partition;
    int64_t next;
};

static void skip_to(struct count *c, int64_t offset)
{
    struct survivor_partition *p = c->partition;
    if (offset > c->next) {
        p->first_missing = p->missing == 0 ? c->next : p->first_missing;
        p->missing += offset - c->next;
        p->missing_to = offset;
    }
}

static int count_missing(void *data, const uint8_t *batch, size_t len, struct error *err)
{
    struct count *c = data;
    struct entry_info info;
    int rc = entry_parse(batch, len, &info, err);
    if (rc == 0) {
        skip_to(c, info.batch.base_offset.v);
        c->next = entry_end(&info);
        if (info.batch.record_count > 0) {
            c->partition->newest_ms = MAX(c->partition->newest_ms, info.append_ms);
        }
    }
    return rc;
}

static int find_missing(const struct survivors *s, struct survivor_partition *p, struct error *err)
{
    struct count c = {.partition = p, .next = p->start};
    p->missing = p->first_missing = p->missing_to = 0;
    int rc = survivors_read(s, p, count_missing, &c, err);
    skip_to(&c, p->end);
    return rc;
}

static int scan_partition(struct survivors *s, struct survivor_partition *p, struct error *err)
{
    struct replica_summary best = {0};
    for (unsigned i = 0; i < s->n_folders; i++) {
        char dir[FOLDER_PATH_SIZE];
        struct replica_summary r;
        int rc = summarise(s, replica_path(s->folders[i], p, dir), &r, err);
        if (rc != 0) {
            return rc;
        }
        if (r.term > best.term || (r.term == best.term && r.index > best.index)) {
            best = r;
            p->folder = s->folders[i];
        }
    }
    s->term.v = best.term > s->term.v ? best.term : s->term.v;
    p->start = best.start;
    p->end = best.end;
    p->newest_ms = best.newest_ms;
    p->tombstones_ms = best.tombstones_ms;
    p->has_damaged_end = best.has_damaged_end;
    return best.missing > 0 ? find_missing(s, p, err) : 0;
}

int survivors_add_backup(const struct survivors *s, struct survivor_partition *p, int64_t start,
                         int64_t end, struct error *err)
{
    if (p->folder == NULL && end <= p->start) {
        return 0;
    }
    p->folder = p->folder != NULL ? p->folder : only_backup;
    p->start = MAX(p->start, start);
    p->end = MAX(p->end, end);
    int rc = find_missing(s, p, err);
    const int64_t missing_before = p->missing;
    p->uses_backup = true;
    if (rc == 0) {
        rc = find_missing(s, p, err);
    }
    p->restored = missing_before - p->missing;
    return rc;
}

static int scan_topic(struct survivors *s, const struct former_topic *t, struct error *err)
{
    int rc = 0;
    for (uint32_t k = 0; rc == 0 && k < t->partitions; k++) {
        struct survivor_partition *p = &s->partitions[s->n_partitions++];
        *p = (struct survivor_partition){
            .topic = t->name, .number = t->number, .partition = k, .partitions = t->partitions};
        rc = scan_partition(s, p, err);
    }
    return rc;
}

int survivors_scan(struct survivors *s, struct error *err)
{
    struct former_topic t;
    size_t n = s->former != NULL ? former_cluster(s->former)->created.n_partitions : 0;
    int rc = 0;
    for (unsigned i = 0; i < s->n_topics; i++) {
        n += s->topics[i].partitions;
    }
    s->partitions = calloc(n + 1, sizeof(*s->partitions));
    if (s->partitions == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for %zu partitions", n);
    }
    for (unsigned i = 0; rc == 0 && i < s->n_topics; i++) {
        t = (struct former_topic){.name = s->topics[i].name, .partitions = s->topics[i].partitions};
        rc = scan_topic(s, &t, err);
    }
    for (uint32_t at = 0; rc == 0 && former_next_topic(s->former, &at, &t);) {
        rc = scan_topic(s, &t, err);
    }
    return rc;
}

void survivors_close(struct survivors *s)
{
    home_table_free(s->homes);
    s->cluster.homes = s->homes = NULL;
    former_free(s->former);
    s->former = NULL;
    free(s->partitions);
    s->partitions = NULL;
    s->n_partitions = 0;
}

/* --- Batches --- */

struct reading {
    const struct survivors *survivors;
    const struct survivor_partition *partition;
    int64_t next;         /* first offset that was not delivered */
    int64_t upto;         /* end of the range that another replica fills */
    struct log_term term; /* of the entry behind that range */
    bool has_term;        /* the other replica has an entry of that term */
    survivors_batch_cb cb;
    void *data;
    int status;
    struct error *err;
};

static void deliver(struct reading *r, const struct dump_entry *e, const struct entry_info *info)
{
    r->status = r->cb(r->data, e->payload, e->frame.len, r->err);
    r->next = entry_end(info);
}

static void fill_entry(void *data, const struct dump_entry *e)
{
    struct reading *r = data;
    struct entry_info info;
    if (r->status != 0 || e->frame.term.v > r->term.v || !is_good_batch(e, &info)) {
        return;
    }
    int64_t base = e->frame.base_offset.v;
    int64_t end = MIN(entry_end(&info), r->upto);
    if (base >= r->next && entry_end(&info) <= r->upto) {
        deliver(r, e, &info);
    } else if (e->frame.more > 0 && MAX(base, r->next) < end) { /* replicas pack differently */
        uint8_t blank[BATCH_HEADER_SIZE];
        blank_clip(e->payload, r->next, end, blank);
        r->status = r->cb(r->data, blank, sizeof(blank), r->err);
        r->next = end;
    }
}

static void find_term(void *data, const struct dump_entry *e)
{
    struct reading *r = data;
    r->has_term = r->has_term || e->frame.term.v == r->term.v;
}

/* Two logs with entries of one term agree up to the last of those that both have. A log without one
 * may have other records at the same offsets, which a deposed leader never committed. */
static int fill_from(struct reading *r, const char *dir)
{
    struct env *env = r->survivors->env;
    r->has_term = false;
    int rc = each_entry(env, dir, find_term, r, r->err);
    if (rc == 0 && r->has_term) {
        rc = each_entry(env, dir, fill_entry, r, r->err);
    }
    return rc;
}

static int fill_batch(void *data, const uint8_t *batch, size_t len, struct error *err)
{
    struct reading *r = data;
    struct entry_info info;
    int rc = entry_parse(batch, len, &info, err);
    if (rc != 0 || entry_end(&info) > r->upto) {
        return rc != 0 ? rc : FILLED;
    }
    if (info.batch.base_offset.v >= r->next || r->next == r->partition->start) {
        r->status = r->cb(r->data, batch, len, err);
        r->next = entry_end(&info);
    }
    return r->status != 0 ? FILLED : 0;
}

static void fill_from_backup(struct reading *r)
{
    const struct survivors_backup *backup = &r->survivors->backup;
    if (r->status == 0 && r->next < r->upto && r->partition->uses_backup) {
        int rc = backup->read(backup->data, r->partition, r->next, fill_batch, r, r->err);
        r->status = rc < 0 ? rc : r->status;
    }
}

/* Fills the offsets that are missing before this entry of the newest replica. */
static void fill(struct reading *r, const struct dump_entry *behind)
{
    const struct survivors *s = r->survivors;
    const struct survivor_partition *p = r->partition;
    r->upto = behind->frame.base_offset.v;
    r->term = behind->frame.term;
    for (unsigned i = 0; r->status == 0 && r->next < r->upto && i < s->n_folders; i++) {
        char dir[FOLDER_PATH_SIZE];
        if (s->folders[i] == p->folder) {
            continue;
        }
        replica_path(s->folders[i], p, dir);
        int rc = fill_from(r, dir);
        r->status = r->status == 0 && rc != WEIR_ENOTFOUND ? rc : r->status;
    }
    fill_from_backup(r);
}

static void read_entry(void *data, const struct dump_entry *e)
{
    struct reading *r = data;
    struct entry_info info;
    fill(r, e);
    if (r->status == 0 && is_good_batch(e, &info) && entry_end(&info) > r->next) {
        deliver(r, e, &info);
    }
}

static int read_all(const struct survivors *s, const struct survivor_partition *p,
                    survivors_batch_cb cb, void *data, struct error *err)
{
    char dir[FOLDER_PATH_SIZE];
    struct reading r = {
        .survivors = s, .partition = p, .next = p->start, .cb = cb, .data = data, .err = err};
    if (p->folder == NULL) {
        return 0;
    }
    int rc = 0;
    if (p->folder != only_backup) {
        rc = each_entry(s->env, replica_path(p->folder, p, dir), read_entry, &r, err);
    }
    if (rc == 0) {
        r.upto = p->end;
        fill_from_backup(&r);
    }
    return r.status != 0 ? r.status : rc;
}

struct filtering {
    const struct entry_filter *filter;
    struct bytes thinned;
    survivors_batch_cb cb;
    void *data;
};

static int filter_batch(void *data, const uint8_t *batch, size_t len, struct error *err)
{
    struct filtering *f = data;
    struct entry_info info;
    uint32_t n_removed = 0;
    int rc = entry_parse(batch, len, &info, err);
    if (rc != 0) {
        return rc;
    }
    if (info.batch.record_count > 0 && (info.batch.attributes & BATCH_ATTRIBUTE_CONTROL) == 0) {
        bytes_reset(&f->thinned);
        rc = entry_thin(batch, len, f->filter, &f->thinned, &n_removed, err);
    }
    if (rc != 0) {
        return rc;
    }
    return n_removed > 0 ? f->cb(f->data, f->thinned.data, f->thinned.len, err)
                         : f->cb(f->data, batch, len, err);
}

int survivors_read(const struct survivors *s, const struct survivor_partition *p,
                   survivors_batch_cb cb, void *data, struct error *err)
{
    if (p->filter == NULL) {
        return read_all(s, p, cb, data, err);
    }
    struct filtering f = {.filter = p->filter, .cb = cb, .data = data};
    bytes_init(&f.thinned, 2 * (size_t)BATCH_PLAIN_MAX); /* compressors reserve that much */
    const int rc = read_all(s, p, filter_batch, &f, err);
    bytes_close(&f.thinned);
    return rc;
}
