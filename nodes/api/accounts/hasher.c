#include "nodes/api/accounts/hasher.h"

#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/logging.h"
#include "nodes/runtime/children/child.h"

struct hasher {
    struct env *env;
    struct child child; /* starts with the first job */
    struct list sent;   /* jobs, in the order of their replies */
    unsigned n_sent;
};

static void complete(struct hasher *h, int status, const char *hash)
{
    struct hasher_job *job = list_entry(list_pop(&h->sent), struct hasher_job, link);
    h->child.is_awaited = --h->n_sent > 0;
    sodium_memzero(job->password, sizeof(job->password));
    if (hash != NULL) {
        memcpy(job->hash, hash, sizeof(job->hash));
    }
    job->cb(job, status);
}

static void on_output(void *data)
{
    struct hasher *h = data;
    struct hasher_reply reply;
    while (h->child.output.len >= sizeof(reply) && !list_empty(&h->sent)) {
        memcpy(&reply, h->child.output.data, sizeof(reply));
        bytes_consume(&h->child.output, sizeof(reply));
        complete(h, reply.status, reply.hash);
    }
}

static void send_job(struct hasher *h, const struct hasher_job *job)
{
    struct hasher_request request = {.verify = job->verifies};
    memcpy(request.password, job->password, sizeof(request.password));
    memcpy(request.hash, job->hash, sizeof(request.hash));
    child_send(&h->child, &request, sizeof(request));
    sodium_memzero(&request, sizeof(request));
    h->child.is_awaited = true;
}

static void repeat_jobs(void *data)
{
    struct hasher *h = data;
    LIST_FOREACH(it, &h->sent)
    {
        send_job(h, list_entry(it, struct hasher_job, link));
    }
}

static void fail_all(struct hasher *h, int status)
{
    while (!list_empty(&h->sent)) {
        complete(h, status, NULL);
    }
}

static void on_ended(void *data)
{
    struct hasher *h = data;
    child_log_end(&h->child, LOG_WARN, "hasher_exited");
    if (child_keeps_failing(CHILD_HASHER)) {
        fail_all(h, WEIR_EUNAVAILABLE);
    }
}

int hasher_new(struct env *env, struct hasher **ret_hasher, struct error *err)
{
    struct hasher *h = calloc(1, sizeof(*h));
    if (h == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for passwords");
    }
    h->env = env;
    list_init(&h->sent);
    *ret_hasher = h;
    return 0;
}

void hasher_free(struct hasher *h)
{
    if (h != NULL) {
        child_close(&h->child);
        fail_all(h, WEIR_ECLOSED);
        free(h);
    }
}

static int start(struct hasher *h, struct hasher_job *job, bool verify, hasher_cb cb)
{
    const struct child_options options = {CHILD_HASHER,
                                          .restarts = true,
                                          .output_max =
                                              HASHER_WAITING_MAX * sizeof(struct hasher_reply),
                                          .data = h,
                                          .started = repeat_jobs,
                                          .output = on_output,
                                          .ended = on_ended};
    if (h->n_sent >= HASHER_WAITING_MAX) {
        return WEIR_EBUSY;
    }
    if (!h->child.is_started && child_start(&h->child, h->env, &options) != 0) {
        return WEIR_ENOMEM;
    }
    job->cb = cb;
    job->verifies = verify;
    list_push_back(&h->sent, &job->link);
    h->n_sent++;
    send_job(h, job);
    return 0;
}

int hasher_make(struct hasher *h, struct hasher_job *job, hasher_cb cb)
{
    return start(h, job, false, cb);
}

int hasher_verify(struct hasher *h, struct hasher_job *job, hasher_cb cb)
{
    return start(h, job, true, cb);
}
