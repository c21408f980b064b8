/* Proves equal state at equal offsets, with the hash of views/state_hash.h. */
#include <stdlib.h>

#include "views/priv.h"
#include "views/state_hash.h"

#define HASH_SLICE_KEYS 512

struct hash_job {
    struct view_cursor *cursor;
    struct state_hash hash;
};

static int job_open(struct views *views, const struct view_partition *p, struct hash_job *job)
{
    uint8_t prefix[VIEW_PREFIX_SIZE];
    view_prefix(prefix, p->topic, p->partition);
    job->cursor = view_cursor_new(views->store, prefix, sizeof(prefix));
    if (job->cursor == NULL) {
        return WEIR_ENOMEM;
    }
    state_hash_begin(&job->hash);
    view_cursor_seek(job->cursor, prefix, sizeof(prefix), false);
    return 0;
}

static int job_close(struct hash_job *job, uint8_t ret_hash[32], struct error *err)
{
    int rc = view_cursor_error(job->cursor, err);
    state_hash_end(&job->hash, ret_hash);
    view_cursor_free(job->cursor);
    return rc;
}

int views_hash(struct views *views, enum view_topic topic, uint32_t partition, uint8_t ret_hash[32],
               struct error *err)
{
    struct hash_job job;
    const struct view_partition *p = view_partition_get(views, topic, partition);
    if (p == NULL || p->loading || views->store == NULL) {
        return error_set(err, WEIR_EUNAVAILABLE, "views: no partition %u of topic %s", partition,
                         view_topic_names[topic]);
    }
    int rc = job_open(views, p, &job);
    if (rc != 0) {
        return error_set(err, rc, "views: hash");
    }
    while (!state_hash_walk(&job.hash, job.cursor, HASH_SLICE_KEYS)) {}
    return job_close(&job, ret_hash, err);
}

static void hash_finish(struct view_hash *req, int status)
{
    struct hash_job *job = req->impl;
    int rc = job_close(job, req->hash, NULL);
    req->keys = job->hash.keys;
    req->impl = NULL;
    free(job);
    req->cb(req, status == 0 ? rc : status);
}

static void hash_slice(struct work *work)
{
    struct views *views = work->data;
    struct list *it = list_pop(&views->hashes);
    if (it == NULL) {
        return;
    }
    struct view_hash *req = list_entry(it, struct view_hash, link);
    struct hash_job *job = req->impl;
    bool done = state_hash_walk(&job->hash, job->cursor, HASH_SLICE_KEYS);
    if (!done) {
        list_push_back(&views->hashes, it);
    }
    if (!done || !list_empty(&views->hashes)) {
        work_start(work, 0, hash_slice);
    }
    if (done) {
        hash_finish(req, 0);
    }
}

int views_hash_start(struct views *views, enum view_topic topic, uint32_t partition,
                     struct view_hash *req, view_hash_cb cb)
{
    const struct view_partition *p = view_partition_get(views, topic, partition);
    if (p == NULL || p->loading || views->store == NULL || views->closing) {
        return WEIR_EUNAVAILABLE;
    }
    struct hash_job *job = calloc(1, sizeof(*job));
    if (job == NULL) {
        return WEIR_ENOMEM;
    }
    int rc = job_open(views, p, job);
    if (rc != 0) {
        free(job);
        return rc;
    }
    req->cb = cb;
    req->impl = job;
    req->offset = p->next;
    list_push_back(&views->hashes, &req->link);
    views->hashing.data = views;
    work_start(&views->hashing, 0, hash_slice);
    return 0;
}

void hash_fail_all(struct views *views, int status)
{
    struct list all;
    list_init(&all);
    list_move_all(&all, &views->hashes);
    for (struct list *it = list_pop(&all); it != NULL; it = list_pop(&all)) {
        hash_finish(list_entry(it, struct view_hash, link), status);
    }
}
