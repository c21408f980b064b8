/* Private to the files of the real env: env_uv.c (loop, timers), disk.c (files),
 * direct.c (writes past the page cache), io.c (threads), net.c (sockets), resolver.c (names). */
#ifndef BASE_UV_PRIV_H
#define BASE_UV_PRIV_H

#include <pthread.h>
#include <semaphore.h>
#include <uv.h>

#include "base/env_ops.h"
#include "base/env_uv.h"
#include "base/system/call_keys.h"
#include "base/uv/direct.h"
#include "base/uv/resolver.h"

/* Threads that write and sync; several, so that the partitions of a node sync in parallel. */
#define IO_THREADS     4
#define IO_THREADS_MAX (CALL_KEYS_LIVE + CALL_THREADS)
#define IO_CALL_QUEUES 61 /* calls are spread over them by their keys */

struct env_uv_file {
    struct env_file base;
    int fd;
    bool has_calls;        /* no file: its requests are those of base/env_call.h */
    struct direct *direct; /* NULL: writes go through the page cache */
    /* Under the pool's lock: */
    struct list queue; /* env_io, in order */
    struct list ready; /* in the pool's list while it has requests and no thread works on it */
    bool running;
};

struct io_thread {
    struct io_pool *pool;
    pthread_t id;
    sem_t wake;
};

struct io_pool {
    struct env_uv *env;
    pthread_mutex_t lock;
    pthread_cond_t idle;      /* a file has nothing left to do */
    struct list ready;        /* env_uv_file */
    struct list done;         /* env_io */
    struct env_uv_file dirs;  /* queue of all directory syncs */
    struct env_uv_file names; /* queue of requests by name, which must not delay those */
    struct env_uv_file calls[IO_CALL_QUEUES + CALL_KEYS_SLOW];
    struct io_thread *sleeping[IO_THREADS_MAX]; /* a stack */
    unsigned n_sleeping;
    struct io_thread threads[IO_THREADS_MAX];
    unsigned n_threads;
    unsigned threads_min, threads_max; /* from the first request on; when all are busy */
    bool stopping;
};

#define READ_BUFFER_SIZE 65536

struct env_uv {
    struct env base;
    uv_loop_t *loop;
    uv_prepare_t prepare;
    uv_check_t check;
    uv_idle_t idle; /* active while calls are deferred: the loop then does not block */
    uv_async_t async;
    unsigned n_handles;    /* open, of all kinds */
    bool in_timer;         /* a timer's callback runs */
    uint64_t stall_end_ms; /* the loop's time when it last found a timer overdue */
    struct list deferred;
    struct list ended_sends; /* env_defer; see net.c */
    pthread_mutex_t post_lock;
    struct list posts;
    struct io_pool pool;
    struct io_pool live_pool; /* for the keys of call_key_live and call_key_thread */
    struct resolver resolver;
    uint8_t read_buffer[READ_BUFFER_SIZE];
};

static inline struct env_uv *env_uv_of(struct env *env)
{
    return container_of(env, struct env_uv, base);
}

/* The loop does not block before `deferred` and `ended_sends` are empty. */
void env_uv_stay_awake(struct env_uv *e);
/* Converts a libuv status to an error code. */
int env_uv_status(int uv_status);

/* disk.c: the operations on files, and those that the threads carry out. */
int disk_open(struct env *env, const char *path, int flags, struct env_file **ret_file,
              struct error *err);
void disk_close(struct env_file *file);
int disk_size(struct env_file *file, uint64_t *ret_size, struct error *err);
int disk_pread(struct env_file *file, void *buf, size_t n, uint64_t offset, size_t *ret_n,
               struct error *err);
int disk_pwrite(struct env_file *file, const void *buf, size_t n, uint64_t offset,
                struct error *err);
int disk_sync(struct env_file *file, struct error *err);
int disk_truncate(struct env_file *file, uint64_t size, struct error *err);
int disk_allocate(struct env_file *file, uint64_t size, struct error *err);
void disk_uncache(struct env_file *file, uint64_t end);
int disk_punch(struct env_file *file, uint64_t offset, uint64_t n);
ssize_t disk_write_blocks(struct env_file *file, const struct iovec *iov, unsigned n,
                          uint64_t offset);
int disk_dir_make(struct env *env, const char *path, struct error *err);
int disk_dir_sync(struct env *env, const char *path, struct error *err);
int disk_dir_list(struct env *env, const char *path, env_dir_cb cb, void *data, struct error *err);
int disk_dir_free_bytes(struct env *env, const char *path, uint64_t *ret_bytes, struct error *err);
int disk_dir_total_bytes(struct env *env, const char *path, uint64_t *ret_bytes, struct error *err);
int disk_rename(struct env *env, const char *from, const char *to, struct error *err);
int disk_unlink(struct env *env, const char *path, struct error *err);
/* Executes a request on an io thread, by its kind; returns its status. `is_busy`: all io threads
 * have work. */
int disk_perform(struct env_uv_file *file, struct env_io *io, bool is_busy);

/* io.c */
void io_pool_init(struct io_pool *pool, struct env_uv *env, unsigned threads_min,
                  unsigned threads_max);
/* Stops and joins the threads. No request may be left. */
void io_pool_close(struct io_pool *pool);
void io_pool_start(struct env *env, struct env_file *file, const char *path, struct env_io *io,
                   enum env_io_kind kind);
void io_pool_call(struct env *env, uint64_t key, struct env_io *io);
void io_pool_wait(struct env_file *file);
/* On the loop: runs the callbacks of completed requests. */
void io_pool_reap(struct io_pool *pool);

/* shared_ports.c */
/* Makes `listener` the one of an inherited socket, and returns that; -1: the port has none. */
int shared_ports_attach(const char *host, uint16_t port, struct env_listener *listener);
void shared_ports_detach(const struct env_listener *listener);
/* True: another process serves the connection, and the caller closes its descriptor. */
bool shared_ports_give_away(uint16_t port, int fd);

/* net.c */
#define LISTEN_BACKLOG 4096
/* Returns a libuv status. */
int net_local_address(const char *host, uint16_t port, struct sockaddr_storage *ret_addr);
uint16_t net_port_of(const struct sockaddr_storage *addr);
/* Takes a connection that another process has accepted. */
void net_listener_adopt(struct env_listener *listener, int fd);
/* For the listener of an inherited socket. Returns a libuv status. */
int net_listener_start(struct env_listener *listener);
/* Accepts no more. The listener must still be closed. */
void net_listener_stop(struct env_listener *listener);
int net_listen(struct env *env, const char *host, uint16_t port, env_accept_cb cb, void *data,
               struct env_listener **ret_listener, struct error *err);
void net_listener_close(struct env_listener *listener);
int net_connect(struct env *env, const char *host, uint16_t port, env_connect_cb cb, void *data,
                struct env_stream **ret_stream, struct error *err);
int net_connect_with_small_packets(struct env *env, const char *host, uint16_t port,
                                   env_connect_cb cb, void *data, struct env_stream **ret_stream,
                                   struct error *err);
int net_send_small_packets(struct env_stream *stream);
void net_read_start(struct env_stream *stream, env_read_cb cb);
void net_read_stop(struct env_stream *stream);
void net_read_now(struct env_stream *stream, env_read_cb cb);
void net_send(struct env_stream *stream, struct env_send *send, const struct iovec *iov,
              unsigned n_iov);
ssize_t net_try_send(struct env_stream *stream, const struct iovec *iov, unsigned n_iov);
size_t net_try_send_file(struct env_stream *stream, const struct iovec *head,
                         const struct env_file_part *part);
size_t net_queued_bytes(const struct env_stream *stream);
void net_stream_close(struct env_stream *stream, env_close_cb cb, void *data);
int net_detach_fd(struct env_stream *stream);

#endif
