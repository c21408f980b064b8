#include "net/transfer/thread.h"

#include <assert.h>

#define POLL_MS 60000

/* --- The thread --- */

static void try_end(struct transfer_thread *self, struct transfer *t, CURLcode code)
{
    (void)curl_multi_remove_handle(self->multi, t->curl);
    transfer_curl_close(t, code);
    list_remove(&t->thread_link);
    env_post(self->env, &t->done, self->tried);
}

static void try_begin(struct transfer_thread *self, struct transfer *t, struct list *running)
{
    if (!transfer_curl_open(t)) {
        env_post(self->env, &t->done, self->tried);
        return;
    }
    list_push_back(running, &t->thread_link);
    if (atomic_load(&t->aborted) || curl_multi_add_handle(self->multi, t->curl) != CURLM_OK) {
        try_end(self, t, CURLE_ABORTED_BY_CALLBACK);
    }
}

static void end_aborted(struct transfer_thread *self, struct list *running)
{
    LIST_FOREACH_SAFE(it, next, running)
    {
        struct transfer *t = list_entry(it, struct transfer, thread_link);
        if (atomic_load(&t->aborted)) {
            try_end(self, t, CURLE_ABORTED_BY_CALLBACK);
        }
    }
}

static void *run(void *data)
{
    struct transfer_thread *self = data;
    struct list fresh, running;
    int n = 0;
    list_init(&fresh);
    list_init(&running);
    for (bool stopping = false; !stopping;) {
        (void)curl_multi_poll(self->multi, NULL, 0, POLL_MS, NULL);
        pthread_mutex_lock(&self->lock);
        list_move_all(&fresh, &self->queue);
        bool any_aborted = self->any_aborted;
        self->any_aborted = false;
        stopping = self->stopping;
        pthread_mutex_unlock(&self->lock);
        while (!list_empty(&fresh)) {
            try_begin(self, list_entry(list_pop(&fresh), struct transfer, thread_link), &running);
        }
        if (any_aborted) {
            end_aborted(self, &running);
        }
        (void)curl_multi_perform(self->multi, &n);
        for (const CURLMsg *m; (m = curl_multi_info_read(self->multi, &n)) != NULL;) {
            char *transfer = NULL;
            (void)curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, &transfer);
            try_end(self, (void *)transfer, m->data.result);
        }
    }
    assert(list_empty(&running));
    (void)curl_multi_cleanup(self->multi);
    if (self->ended_cb != NULL) {
        env_post(self->env, &self->ended, self->ended_cb);
    }
    return NULL;
}

/* --- The loop --- */

bool transfer_thread_start(struct transfer_thread *self, struct env *env,
                           void (*tried)(struct env_post *done))
{
    *self = (struct transfer_thread){
        .env = env, .tried = tried, .multi = curl_multi_init(), .lock = PTHREAD_MUTEX_INITIALIZER};
    list_init(&self->queue);
    if (self->multi == NULL || pthread_create(&self->thread, NULL, run, self) != 0) {
        (void)curl_multi_cleanup(self->multi);
        return false;
    }
    return true;
}

void transfer_thread_add(struct transfer_thread *self, struct transfer *t)
{
    pthread_mutex_lock(&self->lock);
    list_push_back(&self->queue, &t->thread_link);
    pthread_mutex_unlock(&self->lock);
    (void)curl_multi_wakeup(self->multi);
}

void transfer_thread_check_aborted(struct transfer_thread *self)
{
    pthread_mutex_lock(&self->lock);
    self->any_aborted = true;
    pthread_mutex_unlock(&self->lock);
    (void)curl_multi_wakeup(self->multi);
}

void transfer_thread_stop(struct transfer_thread *self, void (*cb)(struct env_post *ended),
                          void *data)
{
    pthread_mutex_lock(&self->lock);
    self->ended.data = data;
    self->ended_cb = cb;
    self->stopping = true;
    (void)curl_multi_wakeup(self->multi); /* after the unlock, the thread frees it */
    pthread_mutex_unlock(&self->lock);
}

void transfer_thread_join(struct transfer_thread *self)
{
    (void)pthread_join(self->thread, NULL);
}
