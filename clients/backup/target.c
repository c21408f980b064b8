#include "clients/backup/target.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "clients/backup/environment/folder_place.h"

#define PREFETCHED_FILES_MAX 1024
#define PREFETCHED_BYTES_MAX (2ULL * TARGET_WINDOW_BYTES)

struct queued {
    struct target_job job;
    struct list link;
    uint64_t size;
    struct bytes contents; /* of a prefetched file */
};

/* --- Jobs --- */

static struct target_job job_for(enum target_verb verb, const char *name)
{
    struct target_job job = {.verb = verb};
    (void)str_print(job.name, sizeof(job.name), "%s", name);
    return job;
}

void target_start(struct target *t, struct target_job *job)
{
    job->done = false;
    job->status = job->error.code = 0;
    t->ops->start(t, job);
}

int target_wait(struct target *t, struct target_job *job, struct error *err)
{
    if (!job->done) {
        t->ops->wait(t, job);
    }
    if (job->status != 0 && job->error.code != 0 && err != NULL) {
        *err = job->error;
    }
    return job->status;
}

void target_cancel(struct target *t, struct target_job *job)
{
    if (!job->done) {
        t->ops->cancel(job);
    }
}

static int run(struct target *t, struct target_job *job, struct error *err)
{
    target_start(t, job);
    return target_wait(t, job, err);
}

/* --- Queues --- */

static bool has_background(const struct target *t)
{
    return t->ops->wait != NULL;
}

/* False: out of memory. */
static bool queue_start(struct target *t, struct target_queue *queue, const struct target_job *job,
                        uint64_t size)
{
    struct queued *q = malloc(sizeof(*q));
    if (q == NULL) {
        return false;
    }
    *q = (struct queued){.job = *job, .size = size};
    bytes_init(&q->contents, TARGET_WINDOW_BYTES);
    q->job.out = &q->contents;
    list_push_back(&queue->jobs, &q->link);
    queue->n++;
    queue->bytes += size;
    target_start(t, &q->job);
    return true;
}

static struct queued *queue_oldest(const struct target_queue *queue)
{
    return list_entry(queue->jobs.next, struct queued, link);
}

static void queue_drop(struct target *t, struct target_queue *queue, struct queued *q)
{
    target_cancel(t, &q->job);
    list_remove(&q->link);
    queue->n--;
    queue->bytes -= q->size;
    bytes_close(&q->contents);
    free(q);
}

static void queue_clear(struct target *t, struct target_queue *queue)
{
    while (queue->n > 0) {
        queue_drop(t, queue, queue_oldest(queue));
    }
}

/* --- Writes in the background --- */

static int finish_oldest_write(struct target *t, struct error *err)
{
    struct queued *q = queue_oldest(&t->writes);
    int rc = target_wait(t, &q->job, err);
    if (rc != 0 && q->job.verb == TARGET_PUT && t->failed_upload.code == 0) {
        t->failed_upload = q->job.error;
    }
    queue_drop(t, &t->writes, q);
    return rc;
}

static int finish_writes(struct target *t, struct error *err)
{
    int first = 0;
    while (t->writes.n > 0) {
        int rc = finish_oldest_write(t, first == 0 ? err : NULL);
        if (first == 0) {
            first = rc;
        }
    }
    return first;
}

static int check_uploads(const struct target *t, struct error *err)
{
    if (t->failed_upload.code != 0 && err != NULL) {
        *err = t->failed_upload;
    }
    return t->failed_upload.code;
}

static struct queued *queue_find(struct target_queue *queue, const char *name)
{
    LIST_FOREACH(it, &queue->jobs)
    {
        struct queued *q = list_entry(it, struct queued, link);
        if (strcmp(q->job.name, name) == 0) {
            return q;
        }
    }
    return NULL;
}

/* Two writes of one file keep their order. */
static bool must_wait(struct target_queue *writes, const struct target_job *job)
{
    return writes->n >= TARGET_WINDOW_FILES || writes->bytes + job->size > TARGET_WINDOW_BYTES ||
           queue_find(writes, job->name) != NULL;
}

static int start_write(struct target *t, struct target_job *job, struct error *err)
{
    if (!has_background(t)) {
        return run(t, job, err);
    }
    while (t->writes.n > 0 && must_wait(&t->writes, job)) {
        int rc = finish_oldest_write(t, err);
        if (rc != 0) {
            return rc;
        }
    }
    if (!queue_start(t, &t->writes, job, job->size)) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    return 0;
}

int target_put_start(struct target *t, const char *name, const void *data, size_t len,
                     struct error *err)
{
    struct target_job job = job_for(TARGET_PUT, name);
    job.contents = data;
    job.size = len;
    int rc = check_uploads(t, err);
    return rc == 0 ? start_write(t, &job, err) : rc;
}

int target_delete_start(struct target *t, const char *name, struct error *err)
{
    struct target_job job = job_for(TARGET_DELETE, name);
    return start_write(t, &job, err);
}

int target_flush(struct target *t, struct error *err)
{
    int rc = finish_writes(t, err);
    return rc == 0 ? check_uploads(t, err) : rc;
}

void target_reset(struct target *t)
{
    (void)finish_writes(t, NULL);
    t->failed_upload.code = 0;
    queue_clear(t, &t->prefetched);
}

/* --- Reads in the background --- */

void target_prefetch(struct target *t, const char *name, uint64_t size)
{
    struct target_queue *queue = &t->prefetched;
    if (!has_background(t) || size > TARGET_WINDOW_BYTES || queue_find(&t->writes, name) != NULL) {
        return;
    }
    struct queued *known = queue_find(queue, name);
    if (known != NULL) {
        list_remove(&known->link);
        list_push_back(&queue->jobs, &known->link);
        return;
    }
    while (queue->n >= PREFETCHED_FILES_MAX || queue->bytes + size > PREFETCHED_BYTES_MAX) {
        queue_drop(t, queue, queue_oldest(queue));
    }
    const struct target_job job = job_for(TARGET_GET, name);
    (void)queue_start(t, queue, &job, size);
}

static int get_prefetched(struct target *t, struct queued *q, const struct target_job *get,
                          struct error *err)
{
    int rc = target_wait(t, &q->job, err);
    if (rc == 0 && get->position < q->contents.len) {
        uint64_t len = q->contents.len - get->position;
        if (get->size != 0) {
            len = MIN(len, get->size);
        }
        bytes_put(get->out, q->contents.data + get->position, len);
        rc = bytes_error(get->out);
        if (rc != 0) {
            (void)error_set(err, rc, "%s: %s", target_path(t, get->name), error_name(rc));
        }
    }
    if (rc != 0 || get->size == 0) {
        queue_drop(t, &t->prefetched, q);
    }
    return rc;
}

/* --- The target --- */

void target_init(struct target *t, const struct target_ops *ops, struct env *env)
{
    *t = (struct target){.ops = ops, .env = env, .waits = true};
    list_init(&t->writes.jobs);
    list_init(&t->prefetched.jobs);
}

int target_open(const struct target_options *options, struct target **ret_target, struct error *err)
{
    struct target_options folder = *options;
    if (sodium_init() < 0) {
        return error_set(err, WEIR_EUNAVAILABLE, "libsodium can't start");
    }
    if (options->location[0] == '\0') {
        return error_set(err, WEIR_EINVAL, "the target is empty: give a folder or a bucket");
    }
    if (strncasecmp(options->location, "file:///", strlen("file:///")) == 0) {
        folder.location += strlen("file://");
    } else if (strstr(options->location, "://") != NULL) {
        return target_bucket_open(options, ret_target, err);
    }
    int rc = folder_place_check_name(folder.location, err);
    return rc == 0 ? target_folder_open(&folder, ret_target, err) : rc;
}

int target_open_below(struct target *t, const char *folder, struct target **ret_target,
                      struct error *err)
{
    char root[sizeof(t->root)];
    if (!str_copy(root, sizeof(root), target_path(t, folder))) {
        return error_set(err, WEIR_EINVAL, "%.150s: the target's name is too long", t->root);
    }
    struct target *below = t->ops->new_below(t, folder);
    if (below == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    target_init(below, t->ops, t->env);
    below->remote = t->remote;
    memcpy(below->root, root, sizeof(root));
    *ret_target = below;
    return 0;
}

void target_close(struct target *t)
{
    if (t != NULL) {
        t->waits = false;
        target_reset(t);
        t->ops->close(t);
    }
}

const char *target_path(struct target *t, const char *name)
{
    (void)snprintf(t->path, sizeof(t->path), "%s%s%.*s", t->root, name[0] != '\0' ? "/" : "",
                   TARGET_NAME_MAX, name);
    return t->path;
}

int target_get(struct target *t, const char *name, uint64_t position, uint64_t size,
               struct bytes *out, struct error *err)
{
    struct target_job job = job_for(TARGET_GET, name);
    job.position = position;
    job.size = size;
    job.out = out;
    bytes_reset(out);
    struct queued *q = queue_find(&t->prefetched, name);
    if (q != NULL) {
        int rc = get_prefetched(t, q, &job, err);
        if (rc != WEIR_ETOOBIG) { /* else it was larger than announced */
            return rc;
        }
        bytes_reset(out);
    }
    int rc = target_flush(t, err);
    return rc == 0 ? run(t, &job, err) : rc;
}

int target_put(struct target *t, const char *name, const void *data, size_t len, struct error *err)
{
    struct target_job job = job_for(TARGET_PUT, name);
    job.contents = data;
    job.size = len;
    queue_clear(t, &t->prefetched);
    int rc = target_flush(t, err);
    return rc == 0 ? run(t, &job, err) : rc;
}

int target_delete(struct target *t, const char *name, struct error *err)
{
    int rc = target_delete_start(t, name, err);
    return rc == 0 ? finish_writes(t, err) : rc;
}

struct listing {
    target_list_cb cb;
    void *data;
};

static int pass_name(void *data, const char *name, uint64_t size)
{
    const struct listing *l = data;
    (void)size;
    return l->cb(l->data, name);
}

int target_list_after(struct target *t, const char *folder, const char *after, target_list_cb cb,
                      void *data, struct error *err)
{
    struct listing listing = {cb, data};
    struct target_job job = job_for(TARGET_LIST, folder);
    (void)str_print(job.after, sizeof(job.after), "%s", after);
    job.listed = pass_name;
    job.data = &listing;
    int rc = target_flush(t, err);
    return rc == 0 ? run(t, &job, err) : rc;
}

int target_list(struct target *t, const char *folder, target_list_cb cb, void *data,
                struct error *err)
{
    return target_list_after(t, folder, "", cb, data, err);
}

int target_require_room(struct target *t, uint64_t bytes, struct error *err)
{
    return t->ops->require_room != NULL ? t->ops->require_room(t, bytes, err) : 0;
}

void target_prune(struct target *t, const char *folder)
{
    if (t->ops->prune != NULL) {
        t->ops->prune(t, folder);
    }
}

int target_lock(struct target *t, struct error *err)
{
    int rc = target_flush(t, err);
    return rc == 0 ? t->ops->lock(t, err) : rc;
}

void target_unlock(struct target *t)
{
    if (t->ops->unlock != NULL) {
        t->ops->unlock(t);
    }
}

void target_set_waiting(struct target *t, bool waits)
{
    t->waits = waits;
}

void target_interrupt(struct target *t)
{
    t->interrupted = 1;
}
