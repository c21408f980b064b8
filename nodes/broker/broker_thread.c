#include "nodes/broker/broker_thread.h"

#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/env_loop.h"
#include "base/logging.h"
#include "config/shard.h"
#include "net/tls.h"
#include "nodes/broker/broker.h"
#include "nodes/broker/bus.h"
#include "nodes/broker/transactions/moves.h"
#include "nodes/detour/sockets.h"

struct broker_thread {
    const struct config *config;
    struct bus *bus; /* NULL: the only one */
    uint32_t shard;
    pthread_t thread;
    struct env *env;
    struct env_post stop, reload, renew;
    struct tls_net *tls, *kafka_tls;       /* NULL: plain */
    struct broker_certificate certificate; /* under `lock`; "": none */
    struct detour_table *detours;          /* NULL: peers are always dialled directly */
    struct detour_sockets *sockets;
    struct broker *broker;
    struct txn_drain drain;
    bool closed;
    pthread_mutex_t lock;
    /* Reports the result to the thread that started this one. */
    pthread_barrier_t started;
    int status;
    struct error error;
};

struct broker_threads {
    struct bus *bus;
    struct detour_table *detours;
    uint32_t n;
    struct broker_thread *at[SHARDS_MAX];
};

static void report_start(struct broker_thread *t, int status, const struct error *err)
{
    t->status = status;
    t->error = *err;
    (void)pthread_barrier_wait(&t->started);
}

static void on_closed(void *data)
{
    struct broker_thread *t = data;
    t->closed = true;
}

static void stop(struct broker_thread *t)
{
    if (t->broker != NULL) {
        broker_close(t->broker, on_closed, t);
    } else {
        t->closed = true;
    }
}

static void on_drained(struct txn_drain *drain)
{
    stop(container_of(drain, struct broker_thread, drain));
}

static void on_stop(struct env_post *post)
{
    struct broker_thread *t = post->data;
    if (!txn_drain_start(t->broker, &t->drain, on_drained)) {
        stop(t);
    }
}

static int open_broker(struct broker_thread *t, const struct broker_options *options,
                       struct error *err)
{
    struct env *sockets = t->tls != NULL ? tls_net_env(t->tls) : t->env;
    if (t->detours != NULL) {
        int rv = detour_sockets_new(t->env, sockets, t->detours, &t->sockets, err);
        if (rv != 0) {
            return rv;
        }
        sockets = detour_sockets_env(t->sockets);
    }
    return broker_open(t->env, sockets, t->config, options, &t->broker, err);
}

static void *run(void *arg)
{
    struct broker_thread *t = arg;
    struct error err = {0};
    struct env_loop *loop;
    struct broker_options options = {.bus = t->bus, .shard = t->shard, .detours = t->detours};
    int rv = env_loop_new(&loop, &err);
    if (rv != 0) {
        report_start(t, rv, &err);
        return NULL;
    }
    t->env = env_loop_env(loop);
    if (config_has_tls(t->config)) {
        const struct tls_files files = {t->config->tls_ca, t->config->tls_cert, t->config->tls_key};
        rv = tls_net_new(t->env, &files, &t->tls, &err);
    }
    if (rv == 0 && t->certificate.cert[0] != '\0') {
        const struct tls_files files = {NULL, t->certificate.cert, t->certificate.key};
        rv = tls_net_new(t->env, &files, &t->kafka_tls, &err);
        options.kafka_tls = rv == 0 ? tls_net_env(t->kafka_tls) : NULL;
    }
    if (rv == 0) {
        rv = open_broker(t, &options, &err);
    }
    if (rv != 0) {
        stop(t);
    } else {
        report_start(t, 0, &err);
    }
    env_loop_run_until(loop, &t->closed);
    detour_sockets_free(t->sockets);
    env_loop_free(loop);
    tls_net_free(t->tls);
    tls_net_free(t->kafka_tls);
    if (rv != 0) {
        report_start(t, rv, &err);
    }
    return NULL;
}

static void thread_free(struct broker_thread *t)
{
    pthread_barrier_destroy(&t->started);
    pthread_mutex_destroy(&t->lock);
    free(t);
}

static int thread_start(struct broker_thread *t, struct error *err)
{
    char name[16];
    sigset_t all, before;
    /* The front loop handles signals. */
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    int rc = pthread_create(&t->thread, NULL, run, t);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (rc != 0) {
        return error_set(err, error_from_errno(rc), "can't start the broker's thread: %s",
                         strerrordesc_np(rc));
    }
    if (t->bus != NULL) {
        (void)snprintf(name, sizeof(name), "shard %u", t->shard);
        (void)pthread_setname_np(t->thread, name);
    }
    (void)pthread_barrier_wait(&t->started);
    if (t->status != 0) {
        (void)pthread_join(t->thread, NULL);
        return error_set(err, t->status, "%s", t->error.text);
    }
    return 0;
}

static void on_reload(struct env_post *post)
{
    const struct broker_thread *t = post->data;
    struct error err = {0};
    if (t->tls == NULL) {
        return;
    }
    if (tls_net_reload(t->tls, &err) == 0) {
        log_info("tls_reloaded", "links=log");
    } else {
        log_error("tls_reload_failed", "links=log reason=\"%s\"", err.text);
    }
}

void broker_reload(struct broker_threads *all)
{
    for (uint32_t i = 0; i < all->n; i++) {
        env_post(all->at[i]->env, &all->at[i]->reload, on_reload);
    }
}

static void on_renew(struct env_post *post)
{
    struct broker_thread *t = post->data;
    struct error err = {0};
    pthread_mutex_lock(&t->lock);
    const struct broker_certificate certificate = t->certificate;
    pthread_mutex_unlock(&t->lock);
    const struct tls_files files = {NULL, certificate.cert, certificate.key};
    if (t->kafka_tls != NULL && tls_net_use(t->kafka_tls, &files, &err) != 0) {
        log_error("tls_reload_failed", "links=kafka reason=\"%s\"", err.text);
    }
}

void broker_use_certificate(struct broker_threads *all,
                            const struct broker_certificate *certificate)
{
    for (uint32_t i = 0; i < all->n; i++) {
        struct broker_thread *t = all->at[i];
        pthread_mutex_lock(&t->lock);
        t->certificate = *certificate;
        pthread_mutex_unlock(&t->lock);
        env_post(t->env, &t->renew, on_renew);
    }
}

static int shard_start(struct broker_threads *all, const struct config *config,
                       const struct broker_certificate *certificate, struct error *err)
{
    struct broker_thread *t = calloc(1, sizeof(*t));
    if (t == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the broker");
    }
    t->stop.data = t->reload.data = t->renew.data = t;
    if (certificate != NULL) {
        t->certificate = *certificate;
    }
    t->config = config;
    t->bus = all->bus;
    t->detours = all->detours;
    t->shard = all->n;
    pthread_mutex_init(&t->lock, NULL);
    pthread_barrier_init(&t->started, NULL, 2);
    int rv = thread_start(t, err);
    if (rv != 0) {
        thread_free(t);
        return rv;
    }
    all->at[all->n++] = t;
    return 0;
}

int broker_start(const struct config *config, struct broker_threads **ret_threads,
                 struct error *err)
{
    return broker_start_with(config, NULL, NULL, ret_threads, err);
}

int broker_start_with(const struct config *config, const struct broker_certificate *certificate,
                      struct detour_table *detours, struct broker_threads **ret_threads,
                      struct error *err)
{
    uint32_t shards = config->log_shards;
    struct broker_threads *all = calloc(1, sizeof(*all));
    if (all == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the broker");
    }
    all->detours = detours;
    int rv = shards > 1 ? bus_new(shards, &all->bus, err) : 0;
    /* One after the other: the first shard provides the cluster view. */
    do {
        rv = rv == 0 ? shard_start(all, config, certificate, err) : rv;
    } while (rv == 0 && all->n < shards);
    if (rv != 0) {
        broker_stop(all);
        return rv;
    }
    *ret_threads = all;
    return 0;
}

void broker_stop(struct broker_threads *all)
{
    /* All at once: each hands over its partitions. */
    for (uint32_t i = 0; i < all->n; i++) {
        env_post(all->at[i]->env, &all->at[i]->stop, on_stop);
    }
    for (uint32_t i = 0; i < all->n; i++) {
        (void)pthread_join(all->at[i]->thread, NULL);
        thread_free(all->at[i]);
    }
    bus_free(all->bus);
    free(all);
}
