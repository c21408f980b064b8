#include "nodes/api/accounts/hasher.h"

#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/bytes.h"
#include "base/logging.h"
#include "base/process.h"

struct hasher {
    struct env *env;
    struct process *process; /* NULL: starts with the next job */
    struct list sent;        /* jobs, in the order of their replies */
    unsigned n_sent;
    struct bytes in;
};

static void complete(struct hasher *h, int status, const char *hash)
{
    struct hasher_job *job = list_entry(list_pop(&h->sent), struct hasher_job, link);
    h->n_sent--;
    if (hash != NULL) {
        memcpy(job->hash, hash, sizeof(job->hash));
    }
    job->cb(job, status);
}

static void on_read(void *data, const uint8_t *bytes, size_t n)
{
    struct hasher *h = data;
    struct hasher_reply reply;
    bytes_put(&h->in, bytes, n);
    while (h->in.len >= sizeof(reply) && !list_empty(&h->sent)) {
        memcpy(&reply, h->in.data, sizeof(reply));
        bytes_consume(&h->in, sizeof(reply));
        complete(h, reply.status, reply.hash);
    }
}

static void on_drained(void *data)
{
    (void)data;
}

static void fail_all(struct hasher *h, int status)
{
    while (!list_empty(&h->sent)) {
        complete(h, status, NULL);
    }
}

static void on_exited(void *data, int status, int signal)
{
    struct hasher *h = data;
    log_warn("hasher_exited", "status=%d signal=%d", status, signal);
    process_free(h->process);
    h->process = NULL;
    bytes_reset(&h->in);
    fail_all(h, WEIR_EUNAVAILABLE);
}

int hasher_new(struct env *env, struct hasher **ret_hasher, struct error *err)
{
    struct hasher *h = calloc(1, sizeof(*h));
    if (h == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for passwords");
    }
    h->env = env;
    list_init(&h->sent);
    bytes_init(&h->in, HASHER_WAITING_MAX * sizeof(struct hasher_reply));
    *ret_hasher = h;
    return 0;
}

void hasher_free(struct hasher *h)
{
    if (h != NULL) {
        process_free(h->process);
        fail_all(h, WEIR_ECLOSED);
        bytes_close(&h->in);
        free(h);
    }
}

static int start(struct hasher *h, struct hasher_job *job, bool verify, hasher_cb cb)
{
    const struct process_events events = {
        .data = h, .read = on_read, .drained = on_drained, .exited = on_exited};
    struct hasher_request request = {.verify = verify};
    struct error err = {0};
    if (h->n_sent >= HASHER_WAITING_MAX) {
        return WEIR_EBUSY;
    }
    int rc = h->process == NULL ? process_spawn(h->env, "hasher", &events, &h->process, &err) : 0;
    if (rc == 0) {
        memcpy(request.password, job->password, sizeof(request.password));
        memcpy(request.hash, job->hash, sizeof(request.hash));
        rc = process_write(h->process, (const uint8_t *)&request, sizeof(request));
        sodium_memzero(&request, sizeof(request));
    }
    if (rc == 0) {
        sodium_memzero(job->password, sizeof(job->password));
        job->cb = cb;
        list_push_back(&h->sent, &job->link);
        h->n_sent++;
    }
    return rc;
}

int hasher_make(struct hasher *h, struct hasher_job *job, hasher_cb cb)
{
    return start(h, job, false, cb);
}

int hasher_verify(struct hasher *h, struct hasher_job *job, hasher_cb cb)
{
    return start(h, job, true, cb);
}
