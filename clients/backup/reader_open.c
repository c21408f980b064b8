/* Opens a backup and its shares, and describes them. reader.c reads their contents. */
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "clients/backup/files.h"
#include "clients/backup/reader_priv.h"

static int add_size(void *data, const struct extent *e)
{
    *(uint64_t *)data += e->size;
    return 0;
}

static int describe(struct backup *b, struct error *err)
{
    const struct manifest *m = &b->m;
    b->partitions = calloc(m->n_streams + 1, sizeof(*b->partitions));
    b->recordings = calloc(m->n_recordings + 1, sizeof(*b->recordings));
    b->starts = calloc(m->n_streams + 1, sizeof(*b->starts));
    if (b->partitions == NULL || b->starts == NULL || b->recordings == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    b->info = (struct backup_info){.cluster_id = m->cluster_id,
                                   .oldest_ms = m->oldest_ms,
                                   .newest_ms = m->newest_ms,
                                   .cut_ms = m->cut_ms,
                                   .gap_ms = m->gap_ms,
                                   .has_media = m->media_ms != 0 || m->n_recordings > 0,
                                   .media_ms = m->media_ms,
                                   .partitions = b->partitions,
                                   .n_partitions = (unsigned)m->n_streams};
    (void)manifest_each_extent(m, add_size, &b->info.record_bytes);
    for (size_t i = 0; i < m->n_streams; i++) {
        b->partitions[i] = m->streams[i].p;
        if (b->partitions[i].partition == 0) {
            b->starts[i].first = &b->partitions[i];
            map_add(&b->starts_by_name, &b->starts[i].link, map_hash_text(b->partitions[i].topic));
        }
    }
    for (size_t i = 0; i < m->n_recordings; i++) {
        b->recordings[b->n_recordings++] = m->recordings[i]->id;
        b->info.media_bytes += m->recordings[i]->bytes;
        b->info.media_files += m->recordings[i]->files;
    }
    return 0;
}

static int describe_shares(struct backup *b, struct error *err)
{
    b->summaries = calloc(b->m.n_shares, sizeof(*b->summaries));
    if (b->summaries == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    int rc = summary_load_shares(b->target, b->m.id, 0, b->m.n_shares, b->summaries, err);
    const struct summary total = summary_total(b->summaries, b->m.n_shares);
    b->info.shares = b->summaries;
    b->info.n_shares = b->m.n_shares;
    b->info.has_media = true;
    b->info.media_ms = total.media_ms;
    b->info.media_bytes = total.bytes;
    b->info.media_files = total.files;
    return rc;
}

static void keep_cut(struct backup *b)
{
    b->late = b->m.late;
    b->m.late = (struct serials){0};
    if (b->m.uncut_ms != 0) {
        b->copies_until_ms = b->m.uncut_ms - 1;
    } else if (manifest_has_transactions(&b->m)) {
        b->copies_until_ms = manifest_newest_point_ms(&b->m);
    } else {
        b->copies_until_ms = BACKUP_NEWEST;
    }
}

static int load(struct backup *b, struct error *err)
{
    int rc = files_load_manifest(b->target, &b->m, err);
    if (rc == 0) {
        rc = files_check_share(b->target, &b->m, 0, SHARE_NONE, err);
    }
    if (rc != 0) {
        return rc;
    }
    const char *path =
        target_path(b->target, files_manifest_name(b->m.numbered, b->m.sequence).text);
    if (b->has_key && memcmp(b->key.public_key, b->m.public_key, BACKUP_KEY_BYTES) != 0) {
        return error_set(err, WEIR_EAUTH, "%s: this backup is encrypted to another key", path);
    }
    if (b->m.newest_ms == 0 || b->m.settings.n == 0) {
        return error_set(err, WEIR_ENOTFOUND,
                         "%s: the first pass is not complete; let `weir backup run` continue it",
                         path);
    }
    keep_cut(b);
    rc = describe(b, err);
    return rc == 0 && b->m.n_shares != 0 ? describe_shares(b, err) : rc;
}

int backup_open(const struct target_options *target, const struct backup_key *key,
                struct backup **ret_backup, struct error *err)
{
    struct backup *b = calloc(1, sizeof(*b));
    if (b == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    b->time_ms = BACKUP_NEWEST;
    if (key != NULL) {
        b->key = *key;
        b->has_key = true;
    }
    int rc = target_open(target, &b->target, err);
    if (rc == 0) {
        rc = load(b, err);
    }
    if (rc != 0) {
        backup_close(b);
        return rc;
    }
    *ret_backup = b;
    return 0;
}

static void close_one(struct backup *b)
{
    target_close(b->target);
    manifest_close(&b->m);
    sodium_memzero(&b->key, sizeof(b->key));
    map_close(&b->starts_by_name);
    serials_close(&b->late);
    free(b->starts);
    free(b->partitions);
    free(b->recordings);
    free(b->summaries);
    free(b);
}

static void close_share(struct backup *b)
{
    if (b->share != NULL) {
        b->bytes_read += b->share->bytes_read;
        close_one(b->share);
        b->share = NULL;
    }
}

void backup_close(struct backup *b)
{
    if (b != NULL) {
        close_share(b);
        close_one(b);
    }
}

static int open_share(struct backup *b, uint32_t number, struct error *err)
{
    struct backup *share = b->share = malloc(sizeof(*share));
    if (share == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    *share = (struct backup){.key = b->key, .has_key = b->has_key};
    int rc = files_open_share(b->target, number, &share->target, err);
    if (rc != 0) {
        return rc;
    }
    rc = files_load_manifest(share->target, &share->m, err);
    if (rc == WEIR_ENOTFOUND) {
        return error_set(err, WEIR_ECORRUPT,
                         "%.150s is missing: it is lost, or no home has written it",
                         share->target->root);
    }
    if (rc == 0 && files_check_share(share->target, &share->m, b->m.id, number, NULL) != 0) {
        return files_refuse(share->target, "", WEIR_ECORRUPT, err);
    }
    return rc == 0 ? describe(share, err) : rc;
}

int backup_media_of(struct backup *b, uint32_t partition, struct backup **ret_media,
                    struct error *err)
{
    if (b->info.n_shares == 0) {
        *ret_media = b;
        return 0;
    }
    close_share(b);
    int rc = open_share(b, partition % b->info.n_shares, err);
    if (rc == 0) {
        *ret_media = b->share;
    }
    return rc;
}

const struct backup_info *backup_info(const struct backup *b)
{
    return &b->info;
}

const struct backup_partition *backup_partition(const struct backup *b, const char *topic,
                                                uint32_t partition)
{
    MAP_FIND(it, &b->starts_by_name, map_hash_text(topic))
    {
        const struct backup_partition *first = container_of(it, struct topic_start, link)->first;
        if (strcmp(first->topic, topic) == 0) {
            return partition < first->n_partitions ? first + partition : NULL;
        }
    }
    return NULL;
}

struct target *backup_target(const struct backup *b)
{
    return b->target;
}

int backup_check_present(struct backup *b, struct error *err)
{
    struct manifest m = {0};
    int rc = files_load_manifest(b->target, &m, err);
    manifest_close(&m);
    return rc;
}

uint64_t backup_bytes_read(const struct backup *b)
{
    return b->bytes_read + (b->share != NULL ? b->share->bytes_read : 0);
}
