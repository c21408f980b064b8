#include "media/worker/crew.h"

/* With the lock. */
static void work(struct crew *c)
{
    while (c->waiting > 0) {
        unsigned i = --c->waiting;
        pthread_mutex_unlock(&c->lock);
        c->job(c->data, i);
        pthread_mutex_lock(&c->lock);
        if (--c->open == 0) {
            pthread_cond_signal(&c->done);
        }
    }
}

static void *help(void *arg)
{
    struct crew *c = arg;
    pthread_mutex_lock(&c->lock);
    for (work(c); !c->stop; work(c)) {
        pthread_cond_wait(&c->begun, &c->lock);
    }
    pthread_mutex_unlock(&c->lock);
    return NULL;
}

void crew_init(struct crew *c, unsigned helpers, void (*job)(void *data, unsigned i), void *data)
{
    *c = (struct crew){.job = job, .data = data};
    pthread_mutex_init(&c->lock, NULL);
    pthread_cond_init(&c->begun, NULL);
    pthread_cond_init(&c->done, NULL);
    while (c->n_threads < helpers && c->n_threads < CREW_MAX &&
           pthread_create(&c->threads[c->n_threads], NULL, help, c) == 0) {
        c->n_threads++;
    }
}

void crew_close(struct crew *c)
{
    pthread_mutex_lock(&c->lock);
    c->stop = true;
    pthread_cond_broadcast(&c->begun);
    pthread_mutex_unlock(&c->lock);
    for (unsigned i = 0; i < c->n_threads; i++) {
        pthread_join(c->threads[i], NULL);
    }
    pthread_cond_destroy(&c->done);
    pthread_cond_destroy(&c->begun);
    pthread_mutex_destroy(&c->lock);
}

void crew_run(struct crew *c, unsigned n)
{
    pthread_mutex_lock(&c->lock);
    c->waiting = c->open = n;
    pthread_cond_broadcast(&c->begun);
    work(c);
    while (c->open > 0) {
        pthread_cond_wait(&c->done, &c->lock);
    }
    pthread_mutex_unlock(&c->lock);
}
